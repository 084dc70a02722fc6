/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Whether the members' requests can reach the network listeners. path.h finds the obstacles, and this decides what they mean. */

#include "health/rules/path.h"
#include "health/rules/rules.h"

/* Longer than the default lifetime of an IGMP membership. */
#define MEMBERSHIP_USEC (10 * 60 * USEC_PER_SEC)

static const UnitId listeners[] = { UNIT_TCP, UNIT_MULTICAST };

typedef enum Weight {
        WEIGHT_REMARK, /* the guests have another way, or may have */
        WEIGHT_LIMIT, /* a member probably has none */
        WEIGHT_FAILURE,
} Weight;

typedef struct Obstruction {
        Path path;
        const MemberFacts *member; /* the first that it weighs on most, or NULL */
        Weight weight;
} Obstruction;

typedef struct Obstructions {
        const HostFacts *facts;
        PathCache cache;
        Obstruction *list;
        size_t n;
        const Link **multicast_links; /* on which requests are expected */
        size_t n_multicast_links;
} Obstructions;

static void obstructions_done(Obstructions *s) {
        path_cache_done(&s->cache);
        free(s->list);
        free(s->multicast_links);
}

static bool is_firewall(Obstacle obstacle) {
        return obstacle == OBSTACLE_FIREWALLD || obstacle == OBSTACLE_NFTABLES ||
               obstacle == OBSTACLE_IPTABLES;
}

static void note_multicast_link(Obstructions *s, const Link *link) {
        for (size_t i = 0; i < s->n_multicast_links; i++)
                if (s->multicast_links[i] == link)
                        return;
        s->multicast_links =
                must(array_grow(s->multicast_links, s->n_multicast_links, sizeof(const Link *)));
        s->multicast_links[s->n_multicast_links++] = link;
}

static bool is_same_domain(const MemberFacts *a, const MemberFacts *b) {
        return a && b && streq(a->uuid, b->uuid);
}

/* An obstacle is reported once for all members behind it. But macvtap is a property of the member. */
static void note_path(Obstructions *s, const Path *path, const MemberFacts *member, Weight weight) {
        const Obstruction found = { *path, member, weight };

        if (path->obstacle == OBSTACLE_NONE) {
                if (path->listener == UNIT_MULTICAST && path->link)
                        note_multicast_link(s, path->link);
                return;
        }
        for (size_t i = 0; i < s->n; i++) {
                Obstruction *known = &s->list[i];

                if (known->path.obstacle != path->obstacle || known->path.link != path->link ||
                        known->path.listener != path->listener)
                        continue;
                if (path->obstacle == OBSTACLE_MACVTAP && !is_same_domain(known->member, member))
                        continue;
                if (weight > known->weight)
                        *known = found;
                return;
        }
        s->list = must(array_grow(s->list, s->n, sizeof(*s->list)));
        s->list[s->n++] = found;
}

/* The best that one of its interfaces has. */
static Path find_path(Obstructions *s, const MemberFacts *member, UnitId listener) {
        Path best = {};

        for (size_t i = 0; i < member->domain.n_interfaces; i++) {
                const Path path = path_follow(s->facts, &s->cache, &member->domain.interfaces[i], listener);

                if (i == 0 || path_is_better(&path, &best))
                        best = path;
        }
        return best;
}

/* What it means if a member has no better path. With LocalGuestsOnly=no, another host may serve it, or this one the guests of others. */
static Weight weigh(const HostFacts *f, const Path *path) {
        bool serves_others = facts_are_local_only(f, path->listener) == PRESENCE_NO;
        bool may_ask_peer = serves_others && f->executor.n_hosts > 1;

        if (path->obstacle == OBSTACLE_NONE)
                return WEIGHT_REMARK;
        if (path->obstacle == OBSTACLE_MACVTAP && path->listener == UNIT_MULTICAST && serves_others)
                return WEIGHT_REMARK;
        if (may_ask_peer)
                return (is_firewall(path->obstacle) || path->obstacle == OBSTACLE_LOOPBACK) &&
                                       path->is_certain
                               ? WEIGHT_LIMIT
                               : WEIGHT_REMARK;
        return path->is_certain ? WEIGHT_FAILURE : WEIGHT_LIMIT;
}

/* Returns the weight of its obstacles, which is that of its best path. */
static Weight survey_member(Obstructions *s, const MemberFacts *member) {
        const HostFacts *f = s->facts;
        bool needs_network = !facts_member_needs_no_network(f, member);
        Weight weight = needs_network ? WEIGHT_FAILURE : WEIGHT_REMARK;
        Path paths[ELEMENTSOF(listeners)];
        size_t n = 0;

        for (size_t i = 0; i < ELEMENTSOF(listeners); i++)
                if (facts_have_transport(f, listeners[i]))
                        paths[n++] = find_path(s, member, listeners[i]);
        for (size_t i = 0; i < n; i++)
                if (weigh(f, &paths[i]) < weight)
                        weight = weigh(f, &paths[i]);
        for (size_t i = 0; i < n; i++) {
                /* TCP is the usual answer to macvtap. */
                bool is_beside_tcp =
                        paths[i].listener == UNIT_MULTICAST && facts_have_transport(f, UNIT_TCP);

                if (paths[i].obstacle != OBSTACLE_MACVTAP || (needs_network && !is_beside_tcp))
                        note_path(s, &paths[i], member, weight);
        }
        return weight;
}

/* False if no member has an interface here. */
static bool survey_members(Obstructions *s) {
        const HostFacts *f = s->facts;
        bool has_any = false, can_any_ask = false;

        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (member->domain.n_interfaces == 0 || !facts_want_group(f, member->group))
                        continue;
                has_any = true;
                if (survey_member(s, member) == WEIGHT_REMARK)
                        can_any_ask = true;
        }
        /* Default=allow also covers domains that are in no cluster. */
        for (size_t i = 0; f->executor.n_groups == 0 && can_any_ask && i < s->n; i++)
                s->list[i].weight = WEIGHT_REMARK;
        return has_any;
}

/* It is not known where the requesters are. False if there is no guest on a bridge. */
static bool survey_bridges(Obstructions *s, UnitId listener) {
        const NetworkFacts *network = &s->facts->network;
        bool has_any = false;

        for (size_t i = 0; i < network->n_links; i++) {
                const Link *port = &network->links[i], *bridge = network_find_link(network, port->master);

                if (port->kind != LINK_TAP || !bridge || bridge->kind != LINK_BRIDGE)
                        continue;
                const Path path =
                        path_follow(s->facts, &s->cache, &(GuestInterface){ port->name, "" }, listener);
                note_path(s, &path, NULL, WEIGHT_REMARK);
                has_any = true;
        }
        return has_any;
}

static void survey_connected_links(Obstructions *s, UnitId listener) {
        const NetworkFacts *network = &s->facts->network;

        for (size_t i = 0; i < network->n_links; i++) {
                if (!link_is_connected(network, &network->links[i]))
                        continue;
                const Path path = path_enter(s->facts, &network->links[i], listener);
                if (is_firewall(path.obstacle))
                        note_path(s, &path, NULL, WEIGHT_REMARK);
        }
}

static Problem *add_firewall_problem(const HostFacts *f, const Path *path, Problems *out) {
        const FirewalldVerdict *firewalld = &path->firewalld;
        const GuestPacket *packet = &path->packet;
        const char *subject = packet->interface;
        ProblemKey key = PROBLEM_FIREWALL_BLOCKS;

        if (path->obstacle == OBSTACLE_IPTABLES) {
                const char *rules =
                        packet->is_ipv6 ? f->network.firewall.ip6tables : f->network.firewall.iptables;
                bool has_ufw = strstr(rules, "-j ufw-") || strstr(rules, "-j ufw6-");

                key = has_ufw ? PROBLEM_FIREWALL_BLOCKS_UFW : PROBLEM_FIREWALL_BLOCKS_IPTABLES;
                subject = packet->is_ipv6 ? "ip6tables" : "iptables";
        } else if (path->obstacle == OBSTACLE_NFTABLES)
                key = PROBLEM_FIREWALL_BLOCKS_NFTABLES;
        else if (firewalld->rule)
                key = PROBLEM_FIREWALL_BLOCKS_RICH_RULE;
        else if (firewalld->policy)
                key = PROBLEM_FIREWALL_BLOCKS_POLICY;
        return problem_add(out, key, subject, "blocks", path->is_certain ? "blocks" : "may block", "port",
                DECIMAL(packet->port), "protocol", packet->protocol, "interface", packet->interface, "zone",
                firewalld->zone, "policy", firewalld->policy, "owner", firewalld->policy ?: firewalld->zone,
                "rule", firewalld->rule, "family", path->nftables.family, "table", path->nftables.table,
                "chain", path->nftables.chain);
}

static Problem *add_macvtap_problem(const HostFacts *f, const Obstruction *o, Problems *out) {
        assert(o->member); /* without members, only tap devices and firewalls are surveyed */
        const char *word = facts_member_word(f, o->member);
        Problem *p = problem_add(out,
                o->path.listener == UNIT_TCP ? PROBLEM_TCP_MACVTAP : PROBLEM_MULTICAST_MACVTAP,
                o->member->name, "interface", o->path.link->name);

        if (word)
                problem_command_add(p, o->member->group, word);
        return p;
}

static Problem *add_problem(const HostFacts *f, const Obstruction *o, Problems *out) {
        switch (o->path.obstacle) {
        case OBSTACLE_LOOPBACK:
                return problem_add(out, PROBLEM_TCP_LOOPBACK, unit_names[UNIT_TCP], "address",
                        facts_unit(f, UNIT_TCP)->address.host);
        case OBSTACLE_MACVTAP:
                return add_macvtap_problem(f, o, out);
        case OBSTACLE_NO_ADDRESS:
                return problem_add(out, PROBLEM_MULTICAST_NO_ADDRESS, o->path.link->name);
        case OBSTACLE_NOT_JOINED:
                return problem_add(out, PROBLEM_MULTICAST_INTERFACE, o->path.link->name, "address",
                        facts_unit(f, UNIT_MULTICAST)->address.host, "service", MULTICAST_SERVICE_UNIT);
        default:
                return add_firewall_problem(f, &o->path, out);
        }
}

static bool has_heard_multicast(const HostFacts *f) {
        for (size_t i = 0; i < f->n_requests; i++) {
                const SeenRequest *request = &f->requests[i];

                if (request->listener == UNIT_MULTICAST &&
                        request->arrival_usec + MEMBERSHIP_USEC > f->now_usec)
                        return true;
        }
        return false;
}

void judge_network(const HostFacts *f, const HealthMember *members, Problems *out) {
        _cleanup_(obstructions_done) Obstructions s = { f };

        if (!facts_have_ip_listener(f))
                return;
        bool knows_requesters = survey_members(&s);
        for (size_t i = 0; !knows_requesters && i < ELEMENTSOF(listeners); i++)
                if (facts_have_transport(f, listeners[i]) && !survey_bridges(&s, listeners[i]))
                        survey_connected_links(&s, listeners[i]);
        for (size_t i = 0; i < s.n; i++) {
                Problem *p = add_problem(f, &s.list[i], out);

                if (s.list[i].weight != WEIGHT_FAILURE)
                        problem_set_warning(
                                p, s.list[i].weight == WEIGHT_LIMIT ? LIMIT_REQUEST : LIMIT_NONE);
        }
        for (size_t i = 0; i < s.n_multicast_links; i++)
                if (s.multicast_links[i]->snoops_without_querier && !has_heard_multicast(f))
                        problem_add(out, PROBLEM_MULTICAST_SNOOPING, s.multicast_links[i]->name);
}
