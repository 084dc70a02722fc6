/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/requesters.h"
#include "health/rules/imported.h"
#include "health/rules/key-sources.h"
#include "health/rules/rules.h"

static bool has_stopped_network_listener(const HostFacts *f) {
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (transport_has_port(transport) && !facts_have_transport(f, transport) &&
                        facts_unit(f, transport)->is_enabled)
                        return true;
        return false;
}

/* The guests may ask another host, unless this one is set up to listen. */
static bool may_ask_peer(const HostFacts *f, const HealthGroup *group) {
        if (!group->has_network_sources || f->executor.n_hosts <= 1)
                return false;
        return facts_have_keys(f) && !has_stopped_network_listener(f);
}

static bool has_usable_source(const HealthGroup *group, bool has_network) {
        return group->has_guest_sources || (group->has_network_sources && has_network);
}

bool group_needs_identity(const HostFacts *f, const HealthGroup *group) {
        return !has_usable_source(group, facts_have_network(f)) && !may_ask_peer(f, group);
}

/* A peer that has sent no verdict may have one. */
static bool site_has_network(const HostFacts *f) {
        for (size_t i = 1; i < f->executor.n_hosts; i++) {
                const HealthHost *host = &f->executor.hosts[i];
                const SiteVerdict *verdict = executor_find_verdict(&f->executor, host->name);

                if (!health_host_is_up(host))
                        continue;
                if (!verdict || !verdict->document ||
                        json_object_get_boolean(json_object_object_get(verdict->document, "has_network")))
                        return true;
        }
        return facts_have_network(f);
}

/* Two members that can ask suffice, because each can fence all others. A stopped member needs to fence nobody. */
static Requesters count_members(const HostFacts *f, size_t first, bool with_peers) {
        size_t end = first + facts_group_size(f, first);
        Requesters found = {};

        for (size_t i = first; i < end; i++) {
                const MemberFacts *member = &f->members[i];

                if (member->answer.state == MEMBER_OFF || member->answer.state == MEMBER_ABSENT)
                        continue;
                if (member_is_mute(f, member, with_peers))
                        found.mute = found.mute ?: member;
                else if (found.asker)
                        return (Requesters){};
                else
                        found.asker = member;
        }
        found.state = found.mute ? REQUESTERS_LACKING : REQUESTERS_SUFFICE;
        return found;
}

/* Default=allow also covers domains that are in no cluster, so a single one that can ask suffices. */
static Requesters find_default_requesters(const HostFacts *f) {
        if (facts_have_network(f) || f->executor.n_hosts > 1)
                return (Requesters){};
        const Requesters found = count_members(f, 0, false);
        return found.asker ? (Requesters){} : found;
}

Requesters requesters_find(const HostFacts *f, size_t first, bool with_peers) {
        const HealthGroup *group = executor_find_group(&f->executor, f->members[first].group);

        if (f->scope < SCOPE_HOST || !f->systemd.has_answered)
                return (Requesters){};
        if (!with_peers && facts_count_transports(f) == 0)
                return (Requesters){ REQUESTERS_LACKING };
        if (!group)
                return f->executor.n_groups == 0 ? find_default_requesters(f) : (Requesters){};
        if (has_usable_source(group, with_peers ? site_has_network(f) : facts_have_network(f)))
                return (Requesters){};

        Requesters found = count_members(f, first, with_peers);
        if (found.state == REQUESTERS_LACKING && !with_peers && may_ask_peer(f, group))
                found.state = REQUESTERS_NEED_PEER;
        return found;
}

static const char *socket_to_enable(const HostFacts *f) {
        return imported_find_socket(f, false) ?: TCP_SOCKET_UNIT;
}

static Problem *add_no_requester(
        const HostFacts *f, ProblemKey key, const Requesters *found, Problems *out) {
        return problem_add(out, key, found->mute->group, "target",
                found->asker ? found->asker->name : "its members", "member", found->mute->name, "unit",
                socket_to_enable(f));
}

static ProblemKey key_for_network_sources(const HostFacts *f) {
        if (!facts_have_keys(f))
                return PROBLEM_NO_REQUESTER_NO_KEY;
        return facts_have_transport(f, UNIT_VSOCK) ? PROBLEM_NO_REQUESTER_VSOCK
                                                   : PROBLEM_NO_REQUESTER_NETWORK;
}

static void add_lack_of_channel(const HostFacts *f, const Requesters *found, Problems *out) {
        const MemberFacts *mute = found->mute;
        Problem *p = add_no_requester(f, PROBLEM_NO_REQUESTER, found, out);

        if (member_channel_awaits_power_off(mute))
                problem_amend(p, PROBLEM_ANY_CHANNEL_PENDING, "member", mute->name);
        else if (mute->domain.link == LINK_DISCONNECTED)
                problem_amend(p, PROBLEM_NO_REQUESTER_DISCONNECTED, "member", mute->name);
        else if (!key_source_offer(f, mute->group, p))
                problem_command_add(p, mute->group, mute->name);
}

void judge_requesters(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first)) {
                const HealthGroup *group = executor_find_group(&f->executor, f->members[first].group);
                const Requesters found = requesters_find(f, first, false);

                /* Without any listener, judge_listeners() has the problem. */
                if (!found.mute)
                        continue;
                if (!group)
                        (void) add_no_requester(f, PROBLEM_NO_REQUESTER_DEFAULT, &found, out);
                else if (found.state == REQUESTERS_NEED_PEER)
                        (void) add_no_requester(f, PROBLEM_NO_REQUESTER_PEER, &found, out);
                else if (group->has_network_sources)
                        (void) add_no_requester(f, key_for_network_sources(f), &found, out);
                else
                        add_lack_of_channel(f, &found, out);
        }
}

static bool is_reported(const Problems *all, const char *group) {
        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];

                if (p->kind == PROBLEM_NO_REQUESTER && p->severity == SEVERITY_FAIL &&
                        streq(p->subject, group))
                        return true;
        }
        return false;
}

void requesters_judge_site(const HostFacts *f, Problems *all) {
        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first)) {
                const HealthGroup *group = executor_find_group(&f->executor, f->members[first].group);
                const Requesters found = requesters_find(f, first, true);

                if (!group || !found.mute || is_reported(all, group->name))
                        continue;
                Problem *p = add_no_requester(f,
                        group->has_network_sources ? PROBLEM_NO_REQUESTER_NETWORK : PROBLEM_NO_REQUESTER,
                        &found, all);
                const char *word = facts_member_word(f, found.mute);
                if (!group->has_network_sources && !key_source_offer(f, group->name, p) && word)
                        problem_command_add(p, group->name, word);
                if (!streq(found.mute->host, f->executor.host))
                        p->host = must(strdup(found.mute->host));
        }
}
