/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Makes sightings of what a witness has seen. See sightings.h. */

#include "basic/names.h"
#include "policy/sightings.h"

static PolicyDomain domain_of(const WorkerRecord *d) {
        return (PolicyDomain){ d->name, d->uuid, d->labels };
}

static bool runs(const WorkerRecord *d) {
        return d->state == WORKER_STATE_RUNNING;
}

static size_t count_cards(const WorkerRecord *d) {
        size_t n = 0;

        while (n < WORKER_MACS_MAX && !mac_is_zero(&d->macs[n]))
                n++;
        return n;
}

static bool has_mac(const WorkerRecord *d, const struct ether_addr *mac) {
        for (size_t i = count_cards(d); i-- > 0;)
                if (mac_equal(&d->macs[i], mac))
                        return true;
        return false;
}

static bool may_fence(const Testimony *t, const WorkerRecord *d) {
        const PolicyDomain domain = domain_of(d);

        return requester_may_fence(t->policy, t->requester, &domain);
}

/* True if a fence of that node is meant for this domain. Of a device with a map, the host knows only what Nodes= says. */
static bool is_paired(const Testimony *t, const NodeNames *names, const WorkerRecord *d, const char *node) {
        const PolicyDomain domain = domain_of(d);
        const char *name = t->by_names ? node_name_of(names, &domain) : node_pair_of(names, &domain);

        return name && strcasecmp(name, node) == 0 && may_fence(t, d);
}

static Sighting sighting_new(
        SightingKind kind, const PolicyDomain *domain, const char *node, uint64_t usec) {
        Sighting s = { kind, .usec = usec };

        COPY_STRING(s.node, node);
        COPY_STRING(s.name, domain->name);
        COPY_STRING(s.uuid, domain->uuid);
        COPY_STRING(s.labels, domain->labels);
        return s;
}

static Sighting with_other(Sighting s, const WorkerRecord *other) {
        COPY_STRING(s.other_name, other->name);
        COPY_STRING(s.other_uuid, other->uuid);
        return s;
}

static bool was_stopped_at(const DomainStop *stop, uint64_t usec) {
        return stop->since_usec != 0 && stop->since_usec < usec &&
               usec - stop->since_usec > SIGHTING_MARGIN_USEC;
}

Sighting sighting_of_life(
        const PolicyDomain *domain, const char *node, const DomainStop *stop, uint64_t usec) {
        return stop->counts_as_off && was_stopped_at(stop, usec)
                       ? sighting_new(SIGHTING_ELSEWHERE, domain, node, usec)
                       : (Sighting){};
}

bool testimony_needs_stop(const Testimony *t, const Sightings *all, const WorkerRecord *d) {
        const NodeNames names = node_names_for(t->policy, t->requester);
        const PolicyDomain domain = domain_of(d);

        for (size_t i = 0; i < t->report->n; i++)
                if (t->report->nodes[i].sign != NODE_SIGN_NONE &&
                        is_paired(t, &names, d, t->report->nodes[i].name))
                        return true;
        for (size_t i = 0; i < all->n; i++) {
                const Sighting *s = &all->list[i];

                if (s->kind == SIGHTING_ELSEWHERE && sighting_is_about(s, &domain))
                        return may_fence(t, d);
                if (s->kind == SIGHTING_UNADDED && uuid_equal(s->other_uuid, d->uuid))
                        return true;
        }
        return false;
}

static const WorkerRecord *find_running(const Testimony *t, const char *uuid) {
        for (const WorkerRecord *d = t->domains; uuid[0] && d < t->domains + t->n; d++)
                if (runs(d) && uuid_equal(d->uuid, uuid))
                        return d;
        return NULL;
}

/* An address that two running members have does not tell which of them has answered. */
static bool has_twin(const Testimony *t, const WorkerRecord *member, const struct ether_addr *mac) {
        for (const WorkerRecord *d = t->domains; d < t->domains + t->n; d++)
                if (runs(d) && has_mac(d, mac) && !uuid_equal(d->uuid, member->uuid) && may_fence(t, d))
                        return true;
        return false;
}

/* The guests of two labs on separate networks may have the same MAC addresses. The one that contradicts least is taken. */
static const WorkerRecord *find_by_mac(
        const Testimony *t, const NodeNames *names, const ReportedNode *node) {
        const WorkerRecord *best = NULL;

        for (const WorkerRecord *d = t->domains; d < t->domains + t->n; d++) {
                if (!runs(d) || !has_mac(d, &node->mac))
                        continue;
                if (is_paired(t, names, d, node->name))
                        return d;
                if (!best || (may_fence(t, d) && !may_fence(t, best)))
                        best = d;
        }
        return best && has_twin(t, best, &node->mac) ? NULL : best;
}

/* The kernel knows which domain has sent a request over its channel. */
static bool is_requester(const Testimony *t, const ReportedNode *node) {
        return node->sign == NODE_SIGN_SELF && t->requester->uuid[0];
}

static const WorkerRecord *find_seen(const Testimony *t, const NodeNames *names, const ReportedNode *node) {
        if (node->sign == NODE_SIGN_NONE)
                return NULL;
        return is_requester(t, node) ? find_running(t, t->requester->uuid) : find_by_mac(t, names, node);
}

/* Of its definitions on several hosts, the one that runs, or else the one that was looked up and has stopped last. */
static const WorkerRecord *find_paired(const Testimony *t, const NodeNames *names, const char *node) {
        const WorkerRecord *found = NULL;

        for (const WorkerRecord *d = t->domains; d < t->domains + t->n; d++) {
                if (!is_paired(t, names, d, node))
                        continue;
                if (runs(d))
                        return d;
                if (!found || t->stops[d - t->domains].since_usec > t->stops[found - t->domains].since_usec)
                        found = d;
        }
        return found;
}

/* The groups whose pairs are meant for the requester's cluster. */
typedef struct Cluster {
        NodeNames names;
        bool is_certain; /* otherwise they may also be those of another cluster with the same key and node names */
} Cluster;

static bool narrow_to(NodeNames *names, const WorkerRecord *d) {
        if (!d)
                return false;
        const PolicyDomain domain = domain_of(d);
        return node_names_narrow(names, &domain);
}

static Cluster find_cluster(const Testimony *t) {
        Cluster cluster = { node_names_for(t->policy, t->requester), t->by_names };
        const WorkerRecord *own = find_running(t, requester_uuid(t->requester));

        for (const ReportedNode *node = t->report->nodes; !own && node < t->report->nodes + t->report->n;
                node++) {
                own = node->sign == NODE_SIGN_SELF ? find_by_mac(t, &cluster.names, node) : NULL;
                if (own && has_twin(t, own, &node->mac))
                        own = NULL;
        }
        if (!t->by_names)
                cluster.is_certain = narrow_to(&cluster.names, own);
        return cluster;
}

/* The node has run at that time or later. */
static uint64_t time_of_life(const Testimony *t, const ReportedNode *node) {
        return t->usec - node->age_sec * USEC_PER_SEC;
}

/* A domain that answers ARP for the nodes behind it has several cards, and is no member of their groups. */
static bool may_be_router(const Cluster *cluster, const ReportedNode *node, const WorkerRecord *seen) {
        NodeNames common = cluster->names;

        return node->sign != NODE_SIGN_SELF && count_cards(seen) > 1 && !narrow_to(&common, seen);
}

/* With the same MAC address, the packets may have been the paired domain's own. */
static bool is_other_domain(
        const Testimony *t, const ReportedNode *node, const WorkerRecord *seen, const WorkerRecord *paired) {
        if (was_stopped_at(&t->stops[paired - t->domains], time_of_life(t, node)) || is_requester(t, node))
                return true;
        return mac_is_zero(&paired->macs[0]) ? may_fence(t, seen) : !has_mac(paired, &node->mac);
}

static Sighting judge_paired(
        const Testimony *t, Cluster cluster, const ReportedNode *node, const WorkerRecord *seen) {
        NodeNames of_seen = node_names_for(t->policy, t->requester);

        if (!t->by_names && narrow_to(&of_seen, seen))
                cluster = (Cluster){ of_seen, true };
        const WorkerRecord *paired = find_paired(t, &cluster.names, node->name);
        if (!paired || (seen && is_paired(t, &cluster.names, seen, node->name)))
                return (Sighting){};
        const PolicyDomain domain = domain_of(paired);
        /* If the guests were saved together, the first to resume has no idea how long it has heard nothing. */
        const Sighting elsewhere = paired->saved && node->sign != NODE_SIGN_SELF
                                           ? (Sighting){}
                                           : sighting_of_life(&domain, node->name,
                                                     &t->stops[paired - t->domains], time_of_life(t, node));
        if (seen && may_be_router(&cluster, node, seen) &&
                (elsewhere.kind == SIGHTING_NONE || count_cards(seen) != count_cards(paired)))
                seen = NULL;
        if (seen && cluster.is_certain && is_other_domain(t, node, seen, paired))
                return with_other(sighting_new(SIGHTING_NOT_NODE, &domain, node->name, t->usec), seen);
        return has_mac(paired, &node->mac) || cluster.is_certain ? elsewhere : (Sighting){};
}

static int append(const Testimony *t, Sighting s, Sightings *all) {
        s.by_names = t->by_names;
        return s.kind == SIGHTING_NONE ? 0 : sightings_append(all, &s);
}

/* The remarks */

static const Sighting *find_remark(const Testimony *t, const Sightings *all, const char *node) {
        for (size_t i = 0; i < all->n; i++) {
                const Sighting *s = &all->list[i];

                if ((s->kind == SIGHTING_UNADDED || s->kind == SIGHTING_FOREIGN) &&
                        strcasecmp(s->node, node) == 0 &&
                        requester_may_fence(t->policy, t->requester, SIGHTING_DOMAIN(s)))
                        return s;
        }
        return NULL;
}

/* The domain that an earlier report has shown, unless this one rules it out. It may have crashed just after it was heard. */
static const WorkerRecord *find_remembered(
        const Testimony *t, const Sighting *old, const ReportedNode *node) {
        const WorkerRecord *found = NULL;

        for (const WorkerRecord *d = t->domains; old && d < t->domains + t->n; d++) {
                if (!uuid_equal(d->uuid, old->other_uuid))
                        continue;
                if (node->sign != NODE_SIGN_NONE &&
                        was_stopped_at(&t->stops[d - t->domains], time_of_life(t, node)))
                        return NULL;
                if (runs(d) && !mac_is_zero(&node->mac) && !mac_is_zero(&d->macs[0]))
                        return NULL;
                found = d;
        }
        return found;
}

static size_t count_holders(const Testimony *t, const struct ether_addr *mac) {
        size_t n = 0;

        for (const WorkerRecord *d = t->domains; d < t->domains + t->n; d++)
                n += runs(d) && has_mac(d, mac);
        return n;
}

/* Whether the address of the node says which machine it is. The nodes of a cluster, and clones, usually have the same number of cards. */
static bool has_telling_mac(
        const Testimony *t, const Cluster *cluster, const ReportedNode *node, const WorkerRecord *member) {
        const WorkerRecord *seen = find_by_mac(t, &cluster->names, node);

        if (mac_is_zero(&node->mac) || count_holders(t, &node->mac) > 1)
                return false;
        return !seen || !may_be_router(cluster, node, seen) || count_cards(seen) == count_cards(member);
}

/* None if the requester can fence the node. member: any in its cluster. */
static Sighting judge_coverage(const Testimony *t, const Sightings *all, const Cluster *cluster,
        const ReportedNode *node, const WorkerRecord *member) {
        const WorkerRecord *paired = find_paired(t, &cluster->names, node->name);
        const Sighting *old = find_remark(t, all, node->name);
        const PolicyDomain domain = domain_of(member);
        Sighting remark = sighting_new(SIGHTING_UNADDED, &domain, node->name, 0);
        bool is_telling = is_requester(t, node) || has_telling_mac(t, cluster, node, paired ?: member);
        const WorkerRecord *d =
                (is_telling ? find_seen(t, &cluster->names, node) : NULL) ?: find_remembered(t, old, node);
        NodeTarget target;

        /* A clone with several cards is no ground for an objection, but is worth a warning. */
        if ((d && may_fence(t, d)) || (paired && !(d && may_be_router(cluster, node, d))))
                return (Sighting){};
        if (d && !policy_protects(t->policy, &(PolicyDomain){ d->name, d->uuid, d->labels }))
                return with_other(remark, d);
        /* A map may give the node any member, also one of an independent host. */
        if (paired || !t->by_names || !node_find_target(&cluster->names, node->name, &target, &(Reason){}) ||
                target.is_member)
                return (Sighting){};
        /* A transient domain is gone at its crash, while corosync still counts its node as heard. */
        if (d || (is_telling && (!old || old->usec < time_of_life(t, node))) ||
                (old && old->kind == SIGHTING_FOREIGN))
                remark.kind = SIGHTING_FOREIGN;
        return remark;
}

/* Any member that is in the requester's cluster, or NULL. */
static const WorkerRecord *find_any_member(const Testimony *t, const NodeNames *names) {
        for (const ReportedNode *node = t->report->nodes; node < t->report->nodes + t->report->n; node++) {
                const WorkerRecord *d = find_paired(t, names, node->name) ?: find_seen(t, names, node);

                if (d && may_fence(t, d))
                        return d;
        }
        return NULL;
}

static int append_remarks(const Testimony *t, const Sightings *all, const Cluster *cluster, Sightings *ret) {
        const WorkerRecord *member = find_any_member(t, &cluster->names);

        if (!member || t->report->end == REPORT_END_NONE || policy_n_groups(t->policy) == 0)
                return 0;
        const PolicyDomain domain = domain_of(member);
        const char *first = t->report->nodes[0].name;
        int r = append(t, sighting_new(SIGHTING_REPORT, &domain, first, t->usec), ret);
        if (r >= 0 && t->report->end == REPORT_END_NO_FENCING)
                r = append(t, sighting_new(SIGHTING_NO_FENCING, &domain, first, t->usec), ret);
        for (const ReportedNode *node = t->report->nodes; r >= 0 && node < t->report->nodes + t->report->n;
                node++)
                r = append(t, judge_coverage(t, all, cluster, node, member), ret);
        return r;
}

int testimony_judge(const Testimony *t, const Sightings *all, Sightings *ret) {
        const Cluster cluster = find_cluster(t);
        int r = append_remarks(t, all, &cluster, ret);

        for (size_t i = 0; i < t->report->n && r >= 0; i++) {
                const ReportedNode *node = &t->report->nodes[i];
                const WorkerRecord *seen = find_seen(t, &cluster.names, node);

                if (node->sign == NODE_SIGN_NONE)
                        continue;
                r = append(t, judge_paired(t, cluster, node, seen), ret);
                if (r < 0 || !seen || !may_fence(t, seen) || may_be_router(&cluster, node, seen))
                        continue;
                const PolicyDomain domain = domain_of(seen);
                r = append(t, sighting_new(SIGHTING_IS_NODE, &domain, node->name, t->usec), ret);
        }
        return r;
}
