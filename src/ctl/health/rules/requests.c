/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The members whose requests arrive, but are not served. No other sender may turn the status red, so a request counts only if it is authentic and
 * fresh, has come from the member while that ran here, and should have been served. */

#include "health/rules/rules.h"

/* Pacemaker repeats a failed monitor or fence much sooner. */
#define RECENT_USEC (10 * 60 * USEC_PER_SEC)
/* An agent sends a copy from each of its addresses, and only one is served. */
#define COPIES_USEC (3 * USEC_PER_SEC)

/* The guests of another cluster could send with the member's address. */
static bool is_key_of_others(const HostFacts *f, const MemberFacts *member, const char *key) {
        const GroupFiles *groups = &f->configuration.groups;
        const GroupFile *own = group_files_find(groups, member->group);

        if (own && group_file_key_source(own, key))
                return false;
        for (size_t i = 0; i < groups->n; i++)
                if (group_file_key_source(&groups->list[i], key))
                        return true;
        return false;
}

static bool is_in_group(const HostFacts *f, const char *group, const char *word) {
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (streq(member->group, group) &&
                        (streq(member->name, word) || uuid_equal(member->uuid, word)))
                        return true;
        }
        return false;
}

static bool should_be_served(const HostFacts *f, const MemberFacts *member, const SeenRequest *request) {
        if (!*request->key || is_key_of_others(f, member, request->key))
                return false;
        return !*request->target || is_in_group(f, member->group, request->target);
}

/* Earlier failures are outdated by a reload, by a request that was served, or by a change of the domain such as its arrival on this host. */
static uint64_t find_horizon(const HostFacts *f, const MemberFacts *member) {
        uint64_t horizon = f->now_usec - RECENT_USEC;

        if (f->executor.loaded_usec > horizon)
                horizon = f->executor.loaded_usec;
        if (member->domain.files.status_usec > horizon)
                horizon = member->domain.files.status_usec;
        for (size_t i = 0; i < f->network.n_requests; i++) {
                const SeenRequest *request = &f->network.requests[i];

                if (request->outcome == REQUEST_SERVED && request->arrival_usec + COPIES_USEC > horizon &&
                        request_is_from(request, member))
                        horizon = request->arrival_usec + COPIES_USEC;
        }
        return horizon;
}

/* The latest, or NULL. One callback also fails if the agent is ended just then. */
static const SeenRequest *find_failure(const HostFacts *f, const MemberFacts *member) {
        uint64_t horizon = find_horizon(f, member);
        const SeenRequest *latest = NULL;
        size_t n = 0;

        for (size_t i = 0; i < f->network.n_requests; i++) {
                const SeenRequest *request = &f->network.requests[i];

                if (request->outcome == REQUEST_SERVED || request->arrival_usec <= horizon)
                        continue;
                if (!request_is_from(request, member) || !should_be_served(f, member, request))
                        continue;
                if (!latest || request->arrival_usec > latest->arrival_usec)
                        latest = request;
                n++;
        }
        return n == 1 && latest->outcome == REQUEST_NO_CHALLENGE ? NULL : latest;
}

void judge_requests(const HostFacts *f, const HealthMember *members, Problems *out) {
        static const ProblemKey keys[] = {
                [REQUEST_NOT_LOCAL] = PROBLEM_REQUESTS_NOT_SERVED_NOT_LOCAL,
                [REQUEST_NO_CHALLENGE] = PROBLEM_REQUESTS_NOT_SERVED_NO_CHALLENGE,
                [REQUEST_NO_GROUP] = PROBLEM_REQUESTS_NOT_SERVED,
        };

        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (member->answer.state != MEMBER_ON || !member->domain.live.is_read ||
                        !facts_want_group(f, member->group))
                        continue;
                if (facts_member_needs_no_network(f, member) ||
                        problems_find(out, PROBLEM_REQUESTS_NOT_SERVED, member->name))
                        continue;
                const SeenRequest *failure = find_failure(f, member);
                if (failure)
                        problem_add(out, keys[failure->outcome], member->name, "transport",
                                transport_names[failure->listener], "reason", failure->reason, "group",
                                member->group);
        }
}
