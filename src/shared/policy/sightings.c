/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/sightings.h"
#include "basic/names.h"

#include <stdio.h>

enum { SHOWN = 63 }; /* bytes of a name in a description */

bool sighting_is_valid(const Sighting *s) {
        return s->kind > SIGHTING_NONE && s->kind < N_SIGHTING_KINDS && IS_TEXT(s->node) &&
               IS_TEXT(s->name) && IS_TEXT(s->labels) && IS_TEXT(s->other_name) && wire_is_uuid(s->uuid) &&
               (s->node[0] || s->kind == SIGHTING_ELSEWHERE) &&
               (s->other_uuid[0] ? wire_is_uuid(s->other_uuid) &&
                                           (s->kind == SIGHTING_NOT_NODE || s->kind == SIGHTING_UNADDED)
                                 : s->kind != SIGHTING_NOT_NODE);
}

void sightings_done(Sightings *all) {
        free(all->list);
        *all = (Sightings){};
}

int sightings_append(Sightings *all, const Sighting *s) {
        Sighting *list = reallocarray(all->list, all->n + 1, sizeof(*list));

        if (!list)
                return -ENOMEM;
        all->list = list;
        list[all->n++] = *s;
        return 0;
}

/* The last one takes its place, so callers go through the table backwards. */
static void drop(Sightings *all, size_t i) {
        all->has_changed = true;
        all->list[i] = all->list[--all->n];
}

bool requester_may_fence(const Policy *policy, const Requester *requester, const PolicyDomain *domain) {
        return policy_check(policy, requester, ACTION_OFF, domain, NULL) == VERDICT_ALLOW ||
               policy_check(policy, requester, ACTION_REBOOT, domain, NULL) == VERDICT_ALLOW;
}

/* The domain that is the node may have been given the name of the one that is not. */
bool sighting_is_about(const Sighting *s, const PolicyDomain *domain) {
        if (sighting_is_remark(s))
                return false;
        if (uuid_equal(s->uuid, domain->uuid))
                return true;
        return s->kind != SIGHTING_IS_NODE && streq(s->name, domain->name) &&
               !uuid_equal(s->other_uuid, domain->uuid);
}

static bool has_node(const Sighting *s, const char *node) {
        return strcasecmp(s->node, node) == 0;
}

static bool is_kept(const Sighting *s) {
        return s->life != SIGHTING_EXPIRES;
}

static bool has_expired(const Sighting *s, uint64_t now_usec) {
        return !is_kept(s) && (now_usec > s->usec + SIGHTING_USEC || now_usec + SIGHTING_USEC < s->usec);
}

/* A device with a map may know a node by another name than Nodes= does, and has no use for the name of a domain without a pair. */
static const char *configured_node(const Sighting *s, const Policy *policy) {
        const NodeNames names = node_names_of(policy, SIGHTING_DOMAIN(s));

        return s->by_names ? node_name_of(&names, SIGHTING_DOMAIN(s))
                           : node_pair_of(&names, SIGHTING_DOMAIN(s));
}

static bool differs_from_policy(const Sighting *s, const Policy *policy) {
        if (s->kind == SIGHTING_ELSEWHERE || sighting_is_remark(s) ||
                !policy_is_fenceable(policy, SIGHTING_DOMAIN(s)))
                return false;
        const char *node = configured_node(s, policy);
        if (s->kind == SIGHTING_NOT_NODE)
                return node && has_node(s, node);
        return s->by_names && node && !has_node(s, node);
}

bool sighting_contradicts(const Sighting *s, const Policy *policy, uint64_t now_usec) {
        return !has_expired(s, now_usec) && differs_from_policy(s, policy);
}

static bool outdates(const Sighting *s, const Sighting *old) {
        bool is_same_domain = sighting_is_about(old, SIGHTING_DOMAIN(s));

        if (s->kind == SIGHTING_ELSEWHERE)
                return is_same_domain && old->kind == SIGHTING_ELSEWHERE;
        if (s->kind == SIGHTING_NOT_NODE)
                return is_same_domain && (old->kind == SIGHTING_NOT_NODE ||
                                                 (old->kind == SIGHTING_IS_NODE && has_node(old, s->node)));
        if (is_same_domain)
                return old->kind != SIGHTING_NOT_NODE || has_node(old, s->node);
        /* Only with node names is a name unique among the domains that a requester may fence. */
        return old->kind == SIGHTING_IS_NODE && s->by_names && old->by_names && has_node(old, s->node);
}

static bool repeats(const Sighting *s, const Sighting *old) {
        return !is_kept(s) && !is_kept(old) && s->kind == old->kind && s->by_names == old->by_names &&
               uuid_equal(s->uuid, old->uuid) && has_node(old, s->node) &&
               s->usec - old->usec < SIGHTING_RENEW_USEC;
}

static bool has_remark(const Sightings *all, const Sighting *remark) {
        for (size_t i = 0; i < all->n; i++) {
                const Sighting *s = &all->list[i];

                if (s->kind == remark->kind && has_node(s, remark->node) && streq(s->uuid, remark->uuid) &&
                        streq(s->other_uuid, remark->other_uuid))
                        return true;
        }
        return false;
}

static int add_remark(Sightings *all, Sighting remark) {
        if (remark.kind == SIGHTING_REPORT || has_remark(all, &remark))
                return 0;
        remark.life = SIGHTING_KEPT;
        all->has_changed = true;
        return sightings_append(all, &remark);
}

int sightings_add(Sightings *all, const Policy *policy, const Requester *requester, const Sighting *s) {
        Sighting added = *s;
        bool is_known = false, is_repeated = false;

        if (!sighting_is_valid(s))
                return 0;
        if (requester ? !requester_may_fence(policy, requester, SIGHTING_DOMAIN(s))
                      : !policy_is_fenceable(policy, SIGHTING_DOMAIN(s)))
                return 0;
        if (sighting_is_remark(s))
                return add_remark(all, *s);
        added.life = s->kind == SIGHTING_ELSEWHERE || differs_from_policy(s, policy) ? SIGHTING_KEPT
                                                                                     : SIGHTING_EXPIRES;
        for (size_t i = all->n; i-- > 0;) {
                const Sighting *old = &all->list[i];

                if (repeats(&added, old)) {
                        is_repeated = true;
                        continue;
                }
                if (!outdates(s, old) ||
                        (requester && !requester_may_fence(policy, requester, SIGHTING_DOMAIN(old))))
                        continue;
                is_known = is_known || (is_kept(old) && old->kind == s->kind);
                drop(all, i);
        }
        if (is_repeated || (!is_kept(&added) && s->kind != SIGHTING_IS_NODE))
                return 0;
        all->has_changed = true;
        return sightings_append(all, &added) ?: is_kept(&added) && !is_known;
}

static bool has_run_since(const Sighting *s, const DomainStop *stop) {
        return stop->ran_usec >= s->usec;
}

void sightings_review_stop(Sightings *all, const PolicyDomain *domain, const DomainStop *stop) {
        for (size_t i = all->n; i-- > 0;) {
                const Sighting *s = &all->list[i];

                if (s->kind == SIGHTING_ELSEWHERE && sighting_is_about(s, domain) && has_run_since(s, stop))
                        drop(all, i);
        }
}

typedef struct Presences {
        bool exists, runs, other_exists;
} Presences;

static Presences find_in_list(const Sighting *s, const WorkerRecord *domains, size_t n) {
        Presences p = {};

        for (const WorkerRecord *d = domains; d && d < domains + n; d++) {
                p.other_exists = p.other_exists || uuid_equal(s->other_uuid, d->uuid);
                if (!uuid_equal(s->uuid, d->uuid) &&
                        !sighting_is_about(s, &(PolicyDomain){ d->name, d->uuid, d->labels }))
                        continue;
                p.exists = true;
                p.runs = p.runs || d->state == WORKER_STATE_RUNNING;
        }
        return p;
}

/* That the other domain has stopped ends nothing: that may be the failure for which its node is fenced. Once it is undefined, as a transient one
 * is then, only a running domain needs protection. */
static bool has_ended(const Sighting *s, Presences p, bool is_complete) {
        if (s->kind == SIGHTING_ELSEWHERE && p.runs)
                return true;
        if (!is_complete)
                return false;
        return is_kept(s) && (s->kind != SIGHTING_NOT_NODE || p.other_exists) ? !p.exists : !p.runs;
}

/* NULL unless every host that has the UUID has it under another name, or with other labels. labels: NULL for any. */
static const WorkerRecord *find_changed(
        const char *uuid, const char *name, const char *labels, const WorkerRecord *domains, size_t n) {
        const WorkerRecord *changed = NULL;

        for (const WorkerRecord *d = domains; d && d < domains + n; d++) {
                if (!uuid_equal(d->uuid, uuid))
                        continue;
                if (streq(d->name, name) &&
                        (!labels || streq(d->labels, labels) || labels_flaw(d->labels) != LABELS_COMPLETE))
                        return NULL;
                changed = d;
        }
        return changed;
}

static bool follow_changes(Sighting *s, const WorkerRecord *domains, size_t n) {
        const WorkerRecord *domain = find_changed(s->uuid, s->name, s->labels, domains, n),
                           *other = find_changed(s->other_uuid, s->other_name, NULL, domains, n);

        if (domain) {
                COPY_STRING(s->name, domain->name);
                COPY_STRING(s->labels, domain->labels);
        }
        if (other)
                COPY_STRING(s->other_name, other->name);
        return domain || other;
}

void sightings_review_list(Sightings *all, const Policy *policy, const WorkerRecord *domains, size_t n,
        bool is_complete, uint64_t now_usec) {
        bool has_followed = false;

        for (size_t i = all->n; i-- > 0;) {
                Sighting *s = &all->list[i];

                if (is_complete && follow_changes(s, domains, n))
                        has_followed = all->has_changed = true;
                const Presences p = find_in_list(s, domains, n);
                if (has_expired(s, now_usec) || has_ended(s, p, is_complete))
                        drop(all, i);
                else if (is_complete && s->kind == SIGHTING_UNADDED && s->other_uuid[0] && !p.other_exists) {
                        s->other_uuid[0] = s->other_name[0] = '\0';
                        s->usec = now_usec;
                        all->has_changed = true;
                }
        }
        if (has_followed)
                sightings_review_policy(all, policy);
}

/* The node's answer says nothing about a domain that is now paired with another. */
static bool has_lost_pair(const Sighting *s, const Policy *policy) {
        const char *node = configured_node(s, policy);

        return s->kind == SIGHTING_ELSEWHERE && s->node[0] && node && !has_node(s, node);
}

/* A domain that has joined by a label is noticed at the next report. */
static bool was_added(const Sighting *s, const Policy *policy) {
        if (s->kind != SIGHTING_UNADDED && s->kind != SIGHTING_FOREIGN)
                return false;
        NodeNames names = node_names_of(policy, SIGHTING_DOMAIN(s));
        NodeTarget target;
        if (s->other_uuid[0])
                return node_names_narrow(&names, &(PolicyDomain){ s->other_name, s->other_uuid, "" });
        return node_find_target(&names, s->node, &target, &(Reason){}) && target.is_member;
}

void sightings_review_policy(Sightings *all, const Policy *policy) {
        for (size_t i = all->n; i-- > 0;) {
                Sighting *s = &all->list[i];

                if (!policy_is_fenceable(policy, SIGHTING_DOMAIN(s)) || has_lost_pair(s, policy) ||
                        was_added(s, policy) ||
                        (s->kind == SIGHTING_NOT_NODE && !differs_from_policy(s, policy)))
                        drop(all, i);
                else if (s->kind == SIGHTING_IS_NODE && is_kept(s) && !differs_from_policy(s, policy)) {
                        s->life = SIGHTING_EXPIRES;
                        all->has_changed = true;
                }
        }
}

/* Two clusters with maps may share a group, so the report must have the domain of the remark. */
static bool is_withdrawn(const Sighting *remark, const Sightings *found) {
        bool is_complete = false, is_of_cluster = false;

        for (size_t i = 0; i < found->n; i++) {
                is_complete = is_complete || found->list[i].kind == SIGHTING_REPORT;
                is_of_cluster = is_of_cluster || streq(found->list[i].uuid, remark->uuid);
        }
        return is_complete && is_of_cluster && !has_remark(found, remark);
}

void sightings_review_report(
        Sightings *all, const Policy *policy, const Requester *requester, const Sightings *found) {
        for (size_t i = all->n; i-- > 0;) {
                const Sighting *s = &all->list[i];
                bool is_outdated = sighting_is_remark(s)
                                           ? is_withdrawn(s, found)
                                           : found->n > 0 && !is_kept(s) && differs_from_policy(s, policy);

                if ((is_outdated || s->life == SIGHTING_UNCONFIRMED) &&
                        requester_may_fence(policy, requester, SIGHTING_DOMAIN(s)))
                        drop(all, i);
        }
}

/* Another cluster may have a node of the same name, so that selects no objection. */
static bool has_name(const Sighting *s, const char *name) {
        if (streq(s->other_name, name) || uuid_equal(s->other_uuid, name))
                return true;
        return sighting_is_remark(s) ? has_node(s, name) : streq(s->name, name) || uuid_equal(s->uuid, name);
}

size_t sightings_dismiss(Sightings *all, const char *name, bool is_dry_run) {
        size_t n = 0;

        for (size_t i = all->n; name[0] && i-- > 0;) {
                if (!has_name(&all->list[i], name))
                        continue;
                n++;
                if (!is_dry_run)
                        drop(all, i);
        }
        return n;
}

static bool forbids(const Sighting *s, const SightingTarget *target, uint64_t now_usec) {
        if (!sighting_is_about(s, &target->domain) || has_expired(s, now_usec))
                return false;
        if (s->kind == SIGHTING_ELSEWHERE)
                return target->stop.counts_as_off && !has_run_since(s, &target->stop);
        if (s->kind == SIGHTING_NOT_NODE)
                return target->node[0] ? has_node(s, target->node) : target->is_from_guest;
        return target->node[0] && !has_node(s, target->node);
}

/* The node has been given to the target since. Only with node names is a name unique among the domains that a requester may fence. */
static bool shows_other_domain(const Sighting *s, const SightingTarget *target, uint64_t now_usec) {
        return target->requester && s->kind == SIGHTING_IS_NODE && s->by_names &&
               has_node(s, target->node) && sighting_contradicts(s, target->policy, now_usec) &&
               requester_may_fence(target->policy, target->requester, SIGHTING_DOMAIN(s));
}

const Sighting *sightings_object(const Sightings *all, const SightingTarget *target, uint64_t now_usec) {
        for (size_t i = 0; i < all->n; i++)
                if (forbids(&all->list[i], target, now_usec))
                        return &all->list[i];
        for (size_t i = 0; i < all->n; i++)
                if (shows_other_domain(&all->list[i], target, now_usec))
                        return &all->list[i];
        return NULL;
}

/* Without groups, the old copy of any guest would stop the devices of all clusters. */
static bool concerns(
        const Sighting *s, const Policy *policy, const Requester *requester, uint64_t now_usec) {
        bool is_fault = s->kind == SIGHTING_ELSEWHERE ? policy_n_groups(policy) > 0
                                                      : sighting_contradicts(s, policy, now_usec);

        return is_fault && requester_may_fence(policy, requester, SIGHTING_DOMAIN(s));
}

bool sightings_concern(
        const Sightings *all, const Policy *policy, const Requester *requester, uint64_t now_usec) {
        for (size_t i = 0; i < all->n; i++)
                if (concerns(&all->list[i], policy, requester, now_usec))
                        return true;
        return false;
}

/* Two clusters with maps may have one key. */
static bool is_of_other_cluster(const Sighting *s, const Testimony *t) {
        NodeNames names = node_names_for(t->policy, t->requester);

        for (const WorkerRecord *d = t->domains; !t->by_names && d < t->domains + t->n; d++)
                if (uuid_equal(d->uuid, requester_uuid(t->requester)) &&
                        node_names_narrow(&names, &(PolicyDomain){ d->name, d->uuid, d->labels }))
                        return !node_names_narrow(&names, SIGHTING_DOMAIN(s));
        return false;
}

static bool would_be_refused(const Sighting *s, const Testimony *t, uint64_t now_usec) {
        if (s->kind != SIGHTING_ELSEWHERE)
                return t->by_names || !s->by_names;
        for (size_t i = 0; i < t->n; i++) {
                const WorkerRecord *d = &t->domains[i];

                if (forbids(s, &(SightingTarget){ { d->name, d->uuid, d->labels }, "", .stop = t->stops[i] },
                            now_usec))
                        return true;
        }
        return false;
}

const Sighting *sightings_fail_monitor(const Sightings *all, const Testimony *t, uint64_t now_usec) {
        for (size_t i = 0; i < all->n; i++) {
                const Sighting *s = &all->list[i];

                if (concerns(s, t->policy, t->requester, now_usec) && !is_of_other_cluster(s, t) &&
                        would_be_refused(s, t, now_usec))
                        return s;
        }
        return NULL;
}

void sighting_describe(const Sighting *s, char ret[static SIGHTING_TEXT_SIZE]) {
        if (sighting_is_remark(s))
                (void) snprintf(ret, SIGHTING_TEXT_SIZE, "the cluster of the domain %.*s has the node %s",
                        SHOWN, s->name, s->node);
        else if (s->kind == SIGHTING_IS_NODE)
                (void) snprintf(ret, SIGHTING_TEXT_SIZE,
                        "the cluster has shown that the domain %.*s is the node %s", SHOWN, s->name,
                        s->node);
        else if (s->kind == SIGHTING_NOT_NODE)
                (void) snprintf(ret, SIGHTING_TEXT_SIZE,
                        "the cluster has shown that the node %s is the domain %.*s, not %.*s", s->node,
                        SHOWN, s->other_name, SHOWN, s->name);
        else if (s->node[0])
                (void) snprintf(ret, SIGHTING_TEXT_SIZE,
                        "the node %s was in the cluster while the domain %.*s was stopped", s->node, SHOWN,
                        s->name);
        else
                (void) snprintf(ret, SIGHTING_TEXT_SIZE,
                        "each MAC address of the domain %.*s was in use on its bridge while it was stopped",
                        SHOWN, s->name);
        utf8_make_printable(ret, strlen(ret));
}
