/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/key-sources.h"
#include "policy/requester.h"
#include "util/output.h"

/* NULL unless it is from a member of this group. */
static const MemberFacts *find_member(const HostFacts *f, const char *group, const SeenRequest *request) {
        for (size_t i = 0; i < f->n_members; i++)
                if (streq(f->members[i].group, group) && request_is_from(request, &f->members[i]))
                        return &f->members[i];
        return NULL;
}

static bool is_allowed_by_a_group(const HostFacts *f, const SeenRequest *request) {
        const GroupFiles *groups = &f->configuration.groups;
        Requester requester = {};

        (void) requester_parse(request->source, &requester, &(const char *){ NULL });
        COPY_STRING(requester.key, request->key);
        for (size_t i = 0; i < groups->n; i++)
                if (group_file_next_source(&groups->list[i], &requester, NULL))
                        return true;
        return false;
}

/* The latest monitor or fence over the network from a member of the group, or from a domain in its Sources=. NULL if there is none. */
static const SeenRequest *find_latest(const HostFacts *f, const GroupFile *group) {
        for (size_t i = 0; i < f->n_requests; i++) {
                const SeenRequest *request = &f->requests[i];

                if ((request->listener != UNIT_TCP && request->listener != UNIT_MULTICAST) || !*request->key)
                        continue;
                if (request->outcome != REQUEST_SERVED && request->cause != FENCE_CAUSE_NO_GROUP)
                        continue;
                if (!request->is_fence && !streq(request->action, "monitor"))
                        continue;
                if (find_member(f, group->name, request) || group_file_uuid_source(group, request->uuid))
                        return request;
        }
        return NULL;
}

static bool is_without_channels(const HostFacts *f, const char *group) {
        bool has_member_here = false;

        for (size_t i = 0; i < f->n_members; i++) {
                const DomainFacts *domain = &f->members[i].domain;

                if (!streq(f->members[i].group, group))
                        continue;
                if (domain->live.has_channel || domain->stored.has_channel)
                        return false;
                has_member_here = has_member_here || domain->live.is_read || domain->stored.is_read;
        }
        return has_member_here;
}

/* "add" needs a member, and changes nothing about one that is named as in the file. key: NULL if it is not known. */
static void add_cure(const HostFacts *f, const GroupFile *group, const char *key, Problem *p) {
        const ConfWords *members = &group->words[GROUP_MEMBERS];

        if (!key || members->n == 0) {
                problem_amend(p, PROBLEM_ANY_NEEDS_SOME_KEY);
                return;
        }
        const char *member = members->list[0].text;
        _cleanup_free_ char *word = text_format("%s%s", member, strchr(member, '=') ? "=" : "");

        problem_amend(p, PROBLEM_ANY_NEEDS_KEY, "key", key, "group", group->name, "word", word, "options",
                f->executor.n_hosts > 1 ? " --no-channel --all-hosts" : " --no-channel");
}

bool key_source_offer(const HostFacts *f, const char *group, Problem *p) {
        const GroupFile *file = group_files_find(&f->configuration.groups, group);

        if (!file || !facts_have_network(f))
                return false;
        const SeenRequest *request = find_latest(f, file);
        if (!request && !is_without_channels(f, group))
                return false;
        add_cure(f, file, request ? request->key : f->configuration.only_key, p);
        return true;
}

static bool is_still_denied(const HostFacts *f, const SeenRequest *request) {
        return request->outcome != REQUEST_SERVED && request->end_usec > f->configuration.changed_usec &&
               request->end_usec + MONITOR_USEC > f->now_usec && !is_allowed_by_a_group(f, request);
}

static void judge_group(const HostFacts *f, const GroupFile *group, Problems *out) {
        const SeenRequest *request = find_latest(f, group);

        if (!request || !is_still_denied(f, request))
                return;
        const MemberFacts *member = find_member(f, group->name, request);

        /* A member that has no other way is the problem of judge_channels() and judge_requests(). */
        if (member && member->domain.live.is_read && !facts_member_needs_no_network(f, member))
                return;
        Problem *p = problem_add(out, PROBLEM_SOURCE_MISSING, group->name, "requester",
                member ? member->name : request->source, "transport", transport_names[request->listener],
                "key", request->key);
        add_cure(f, group, request->key, p);
}

void judge_key_sources(const HostFacts *f, const HealthMember *members, Problems *out) {
        const GroupFiles *groups = &f->configuration.groups;

        for (size_t i = 0; i < groups->n; i++)
                if (facts_want_group(f, groups->list[i].name))
                        judge_group(f, &groups->list[i], out);
}
