/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The requests that have not succeeded. The status shows those that will keep a cluster from fencing, until something has settled them. No
 * other sender may turn it red, so doctor alone shows the rest. */

#include "conf/suggestion.h"
#include "health/rules/rules.h"
#include "health/rules/wrong-nodes.h"
#include "protocol/wire.h"
#include "util/host-map.h"

#include <assert.h>
#include <strings.h>

#define DOCTOR_USEC (3600 * USEC_PER_SEC)
/* An agent sends a copy from each of its addresses, and only one is served. */
#define COPIES_USEC (3 * USEC_PER_SEC)

typedef enum Bearing {
        BEARS_ON_NOBODY = 0, /* anybody can cause it, or the denial is intended */
        BEARS_ON_PATH, /* on every request of the sender, if that is a member */
        BEARS_ON_NAMES, /* on every fence of that target, until somebody corrects a name */
        BEARS_ON_ATTEMPT, /* on that fence. The next may succeed */
} Bearing;

static const struct {
        Bearing bearing;
        ProblemKey cure;
} causes[_FENCE_CAUSE_MAX] = {
        [FENCE_CAUSE_UNKNOWN_KEY] = { BEARS_ON_NOBODY, PROBLEM_ANY_UNKNOWN_KEY },
        [FENCE_CAUSE_DIFFERENT_KEY] = { BEARS_ON_NOBODY, PROBLEM_ANY_DIFFERENT_KEY },
        [FENCE_CAUSE_WEAK_HASH] = { BEARS_ON_NOBODY, PROBLEM_ANY_WEAK_HASH },
        [FENCE_CAUSE_NOT_LOCAL] = { BEARS_ON_PATH, PROBLEM_ANY_NOT_LOCAL },
        [FENCE_CAUSE_NO_CHALLENGE] = { BEARS_ON_PATH, PROBLEM_ANY_NO_CHALLENGE },
        [FENCE_CAUSE_NO_GROUP] = { BEARS_ON_PATH, PROBLEM_ANY_NO_GROUP },
        [FENCE_CAUSE_NO_ACTION] = { BEARS_ON_NOBODY, PROBLEM_ANY_NO_ACTION },
        [FENCE_CAUSE_PROTECTED] = { BEARS_ON_NOBODY, PROBLEM_ANY_PROTECTED },
        [FENCE_CAUSE_UNKNOWN_NODE] = { BEARS_ON_NAMES, PROBLEM_ANY_UNKNOWN_NODE },
        [FENCE_CAUSE_UNKNOWN_DOMAIN] = { BEARS_ON_NAMES, PROBLEM_ANY_UNKNOWN_DOMAIN },
        [FENCE_CAUSE_NODE_CONFLICT] = { BEARS_ON_NAMES, PROBLEM_ANY_NODE_CONFLICT },
        [FENCE_CAUSE_RATE_LIMIT] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_RATE_LIMIT },
        [FENCE_CAUSE_UNIDENTIFIED] = { BEARS_ON_NOBODY, PROBLEM_ANY_UNIDENTIFIED },
        [FENCE_CAUSE_NOT_FOUND] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_UNKNOWN_DOMAIN },
        [FENCE_CAUSE_AMBIGUOUS] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_AMBIGUOUS },
        [FENCE_CAUSE_DISPUTED] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_UNREACHABLE },
        [FENCE_CAUSE_WRONG_NODE] = { BEARS_ON_NAMES, PROBLEM_ANY_WRONG_NODE },
        [FENCE_CAUSE_UNREACHABLE] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_UNREACHABLE },
        [FENCE_CAUSE_UNPROVEN] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_NOT_OFF },
        [FENCE_CAUSE_OPERATION] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_NOT_OFF },
        [FENCE_CAUSE_BUSY] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_UNREACHABLE },
        [FENCE_CAUSE_TIMEOUT] = { BEARS_ON_ATTEMPT, PROBLEM_ANY_TIMEOUT },
        [FENCE_CAUSE_REQUESTER_FENCED] = { BEARS_ON_NOBODY, PROBLEM_ANY_REQUESTER_FENCED },
};

#define FOR_EACH_REQUEST(request, f)                       \
        for (const SeenRequest *(request) = (f)->requests; \
                (request) && (request) < (f)->requests + (f)->n_requests; (request)++)

/* Who has asked */

/* NULL if it is not known as a member. */
static const MemberFacts *find_requester(const HostFacts *f, const SeenRequest *request) {
        for (size_t i = 0; i < f->n_members; i++)
                if (request_is_from(request, &f->members[i]) && facts_want_group(f, f->members[i].group))
                        return &f->members[i];
        return NULL;
}

static bool have_same_requester(const SeenRequest *a, const SeenRequest *b) {
        return *a->uuid && *b->uuid ? uuid_equal(a->uuid, b->uuid) : streq(a->source, b->source);
}

/* The first that has the key in its Sources=, or NULL. */
static const GroupFile *find_group_of_key(const HostFacts *f, const char *key) {
        const GroupFiles *groups = &f->configuration.groups;

        for (size_t i = 0; *key && i < groups->n; i++)
                if (group_file_key_source(&groups->list[i], key))
                        return &groups->list[i];
        return NULL;
}

/* "" if it is unknown. */
static const char *find_group(const HostFacts *f, const SeenRequest *request) {
        const MemberFacts *requester = find_requester(f, request);
        const GroupFile *group = find_group_of_key(f, request->key);

        return requester ? requester->group : group ? group->name : "";
}

static bool runs_here(const MemberFacts *member) {
        return member->answer.state == MEMBER_ON && member->domain.live.is_read;
}

/* The first member whose node has that name, or NULL. */
static const HealthMember *find_node(const HostFacts *f, const HealthMember *members, const char *node) {
        for (const HealthMember *member = members; member < members + f->n_members; member++)
                if (strcasecmp(health_member_node(member), node) == 0)
                        return member;
        return NULL;
}

/* The key is one of this host's, so its holder is no stranger, and no group has it, so it is not that of another cluster. Returns the
 * group of the target, or NULL. */
static const char *find_group_without_key(
        const HostFacts *f, const HealthMember *members, const SeenRequest *request) {
        const MemberFacts *domain = facts_find_member(f, request->target);
        const HealthMember *node = find_node(f, members, request->target);

        if (!*request->key || find_group_of_key(f, request->key) || find_requester(f, request) ||
                (request->cause != FENCE_CAUSE_NO_GROUP && request->cause != FENCE_CAUSE_UNKNOWN_NODE &&
                        request->cause != FENCE_CAUSE_UNKNOWN_DOMAIN))
                return NULL;
        return domain ? domain->group : node ? node->group : NULL;
}

/* What was meant */

static bool have_same_short_name(const char *a, const char *b) {
        size_t n = strcspn(a, ".");

        return n > 0 && strcspn(b, ".") == n && strncasecmp(a, b, n) == 0;
}

static const char *number_of(const char *name) {
        return name + strcspn(name, "0123456789");
}

/* A name with another number is that of another machine. */
static bool is_misspelling(const char *written, const char *name) {
        Suggestion suggestion = {};

        suggestion_consider(&suggestion, written, name);
        return *suggestion.name && streq(number_of(written), number_of(name));
}

static bool plausibly_names(const SeenRequest *request, const HealthMember *member) {
        const char *target = request->target;

        if (request->cause == FENCE_CAUSE_UNKNOWN_NODE)
                return !*member->node && host_map_is_plain(target) &&
                       strcasecmp(target, member->name) != 0 && have_same_short_name(target, member->name);
        return request->cause == FENCE_CAUSE_UNKNOWN_DOMAIN &&
               (have_same_short_name(target, member->name) || have_same_short_name(target, member->node) ||
                       is_misspelling(target, member->name));
}

/* The member of the requester's group that an unknown name stands for, or NULL. */
static const HealthMember *find_meant(
        const HostFacts *f, const HealthMember *members, const SeenRequest *request) {
        const char *group = find_group(f, request);

        for (const HealthMember *member = members; member < members + f->n_members; member++) {
                assert(member->group);
                if (streq(member->group, group) && plausibly_names(request, member))
                        return member;
        }
        return NULL;
}

static const Finding *find_unadded(const HostFacts *f, const SeenRequest *request) {
        if (request->cause != FENCE_CAUSE_UNKNOWN_NODE && request->cause != FENCE_CAUSE_NO_GROUP)
                return NULL;
        return unadded_node_find(f, find_group(f, request), request->target);
}

/* Pacemaker also asks for physical nodes, and for whatever name an administrator types. But a UUID comes from a map. */
static Bearing find_bearing(const HostFacts *f, const HealthMember *members, const SeenRequest *request) {
        bool is_unknown = request->cause == FENCE_CAUSE_UNKNOWN_NODE ||
                          (request->cause == FENCE_CAUSE_UNKNOWN_DOMAIN && !wire_is_uuid(request->target));

        if (find_unadded(f, request))
                return BEARS_ON_NAMES;
        if (find_group_without_key(f, members, request))
                return BEARS_ON_ATTEMPT;
        if (is_unknown && !find_meant(f, members, request))
                return BEARS_ON_NOBODY;
        return causes[request->cause].bearing;
}

/* Whether it still counts */

/* The guests of another cluster could send with the member's address. */
static bool should_be_served(const HostFacts *f, const MemberFacts *member, const SeenRequest *request) {
        const GroupFile *own = group_files_find(&f->configuration.groups, member->group);

        if (!*request->key ||
                (find_group_of_key(f, request->key) && !(own && group_file_key_source(own, request->key))))
                return false;
        for (const MemberFacts *target = f->members; target < f->members + f->n_members; target++)
                if (streq(target->group, member->group) &&
                        (streq(target->name, request->target) || uuid_equal(target->uuid, request->target)))
                        return true;
        return !*request->target;
}

/* A reload settles it, and so do a request that is served, and a change of the domain such as its arrival on this host. */
static bool has_closed_path(const HostFacts *f, const SeenRequest *request) {
        const MemberFacts *member = find_requester(f, request);
        size_t n_failures = 0;

        if (!member || !runs_here(member) || facts_member_needs_no_network(f, member) ||
                !should_be_served(f, member, request))
                return false;
        if (request->arrival_usec <= f->executor.loaded_usec ||
                request->arrival_usec <= member->domain.files.status_usec ||
                (!request->is_fence && request->arrival_usec + MONITOR_USEC <= f->now_usec))
                return false;
        FOR_EACH_REQUEST(other, f) {
                if (!request_is_from(other, member))
                        continue;
                if (other->outcome == REQUEST_SERVED &&
                        other->arrival_usec + COPIES_USEC >= request->arrival_usec)
                        return false;
                n_failures += other->cause == request->cause &&
                              other->arrival_usec + MONITOR_USEC > request->arrival_usec &&
                              other->arrival_usec <= request->arrival_usec;
        }
        /* One callback also fails if the agent is ended just then. */
        return n_failures > 1 || request->cause != FENCE_CAUSE_NO_CHALLENGE;
}

/* By a fence of the same requester, of the same target, or of the requester itself, as after a split. */
static bool was_followed_by_fence(const HostFacts *f, const SeenRequest *request, const char *target_uuid) {
        bool is_attempt = causes[request->cause].bearing == BEARS_ON_ATTEMPT;

        FOR_EACH_REQUEST(later, f) {
                if (!later->has_fenced || later->end_usec < request->arrival_usec)
                        continue;
                if (have_same_requester(later, request) && later->end_usec >= request->end_usec)
                        return true;
                /* Pacemaker has let each node try the same device. */
                if (request->cause == FENCE_CAUSE_WRONG_NODE && later->end_usec >= request->end_usec &&
                        streq(find_group(f, later), find_group(f, request)))
                        return true;
                if (*later->target_uuid &&
                        (uuid_equal(later->target_uuid, target_uuid) ||
                                (is_attempt && uuid_equal(later->target_uuid, request->uuid))))
                        return true;
        }
        return false;
}

static bool is_left_to_other_host(const MemberFacts *target) {
        return target->answer.cause == MEMBER_CAUSE_ELSEWHERE ||
               target->answer.cause == MEMBER_CAUSE_MAY_HAVE_MIGRATED;
}

static bool has_failed_attempt(const HostFacts *f, const SeenRequest *request) {
        const MemberFacts *requester = find_requester(f, request),
                          *target = facts_find_member(
                                  f, *request->target_uuid ? request->target_uuid : request->target);

        /* A requester that has stopped or moved waits for nothing here. */
        if (requester &&
                (!runs_here(requester) || requester->domain.files.log.start_usec > request->end_usec))
                return false;
        if (target && is_left_to_other_host(target))
                return false;
        if (target && *target->uuid && request->cause == FENCE_CAUSE_NOT_FOUND &&
                target->answer.fenceable == HEALTH_YES)
                return false;
        /* Pacemaker has tried the next node, which has asked another host. */
        if (target && executor_last_fence(&f->executor, target->uuid, 0) > request->arrival_usec)
                return false;
        return request->end_usec > f->executor.loaded_usec &&
               !was_followed_by_fence(f, request, request->target_uuid);
}

/* This one outlasts a restart of the executor. The host of the requester has the later records. */
static bool has_wrong_name(const HostFacts *f, const HealthMember *members, const SeenRequest *request) {
        const MemberFacts *requester = find_requester(f, request),
                          *named = facts_find_member(f, request->target);
        const HealthMember *meant = find_meant(f, members, request);

        if (requester && !streq(requester->host, f->executor.host))
                return false;
        if (named && request->cause == FENCE_CAUSE_UNKNOWN_DOMAIN)
                return false;
        return request->end_usec > f->configuration.changed_usec &&
               !was_followed_by_fence(f, request, meant ? meant->uuid : "");
}

static bool blocks_cluster(const HostFacts *f, const HealthMember *members, const SeenRequest *request) {
        switch (find_bearing(f, members, request)) {
        case BEARS_ON_PATH:
                return has_closed_path(f, request);
        case BEARS_ON_NAMES:
                return request->is_fence && has_wrong_name(f, members, request);
        case BEARS_ON_ATTEMPT:
                return request->is_fence && has_failed_attempt(f, request);
        default:
                return false;
        }
}

/* The problems */

static char *format_map(const HostFacts *f, const HealthMember *members, const char *group) {
        _cleanup_free_ HostMapEntry *entries = must(calloc(f->n_members + 1, sizeof(*entries)));
        size_t n = 0;

        for (const HealthMember *member = members; member < members + f->n_members; member++)
                if (streq(member->group, group))
                        entries[n++] =
                                (HostMapEntry){ or_null(member->node), member->name, or_null(member->uuid) };
        return must(host_map_format(entries, n));
}

static void add_cure(
        const HostFacts *f, const HealthMember *members, const SeenRequest *request, Problem *p) {
        const HealthMember *meant = find_meant(f, members, request);
        const char *without_key = find_group_without_key(f, members, request),
                   *group = without_key ?: find_group(f, request);
        ProblemKey cure = without_key ? PROBLEM_ANY_NO_GROUP : causes[request->cause].cure;
        const Finding *unadded = find_unadded(f, request);
        char device[DEVICE_ID_SIZE];

        if (unadded && (*unadded->detail || !meant)) {
                unadded_node_cure(f, members, unadded, p);
                return;
        }
        if (cure == PROBLEM_ANY_UNKNOWN_NODE && meant && *group) {
                _cleanup_free_ char *pair = text_format(
                        "%s=%s", facts_member_word(f, meant->facts) ?: meant->name, request->target);

                problem_amend(p, PROBLEM_ANY_UNPAIRED_NODE, "target", request->target, "group", group,
                        "meant", meant->name, "pair", pair, "options",
                        f->executor.n_hosts > 1 ? " --no-channel --all-hosts" : " --no-channel");
                return;
        }
        /* Without a group, a map of this host's domains would lack the nodes on other hosts. */
        _cleanup_free_ char *map = *group ? format_map(f, members, group) : NULL;
        bool has_map = map && *map;
        if (cure == PROBLEM_ANY_UNKNOWN_DOMAIN && !has_map)
                cure = PROBLEM_ANY_UNKNOWN_DOMAIN_NO_MAP;
        if (cure == PROBLEM_ANY_WRONG_NODE && !has_map)
                cure = PROBLEM_ANY_WRONG_NODE_NO_MAP;
        host_map_device_id(group, device);
        _cleanup_free_ char *which_group = *group ? text_format("group %s", group) : NULL;
        problem_amend(p, cure, "target", request->target, "which_group", which_group ?: "that group",
                "device", device, "map", map);
}

static void add_failure(
        const HostFacts *f, const HealthMember *members, const SeenRequest *request, Problems *out) {
        const MemberFacts *requester = find_requester(f, request);
        const char *subject = requester ? requester->name : request->source;
        Bearing bearing = find_bearing(f, members, request);
        char ago[AGO_SIZE];

        if (problems_find(out, PROBLEM_REQUESTS_NOT_SERVED, subject) ||
                problems_find(out, PROBLEM_LAST_FENCE_FAILED, subject))
                return;
        history_format_age(request->end_usec, f->now_usec, ago);
        Problem *p = problem_add(out,
                bearing == BEARS_ON_PATH    ? PROBLEM_REQUESTS_NOT_SERVED
                : bearing == BEARS_ON_NAMES ? PROBLEM_LAST_FENCE_FAILED
                                            : PROBLEM_LAST_FENCE_FAILED_ATTEMPT,
                subject, "transport",
                request->listener < _UNIT_TRANSPORT_MAX ? transport_names[request->listener] : "", "target",
                request->target, "ago", ago, "reason", request->reason);
        add_cure(f, members, request, p);
}

static bool concerns_group(const HostFacts *f, const SeenRequest *request) {
        return !f->group || streq(find_group(f, request), f->group) || facts_find_member(f, request->target);
}

void judge_requests(const HostFacts *f, const HealthMember *members, Problems *out) {
        FOR_EACH_REQUEST(request, f) {
                assert(request == f->requests || request[-1].end_usec >= request->end_usec);
                if (concerns_group(f, request) && blocks_cluster(f, members, request))
                        add_failure(f, members, request, out);
        }
}

/* For doctor */

static bool was_served_since(const HostFacts *f, const SeenRequest *request) {
        bool needs_target = *request->target && request->outcome == REQUEST_DENIED;

        for (const SeenRequest *later = f->requests; later < request; later++)
                if (later->outcome == REQUEST_SERVED && later->cause == FENCE_CAUSE_NONE &&
                        streq(later->source, request->source) &&
                        (!needs_target || streq(later->target, request->target)))
                        return true;
        return false;
}

static void add_rejection(
        const HostFacts *f, const HealthMember *members, const SeenRequest *request, Problems *out) {
        static const ProblemKey keys[_REQUEST_OUTCOME_MAX] = {
                [REQUEST_SERVED] = PROBLEM_REQUEST_REFUSED_CANCELLED,
                [REQUEST_DENIED] = PROBLEM_REQUEST_DENIED,
                [REQUEST_REFUSED] = PROBLEM_REQUEST_REFUSED,
                [REQUEST_CANCELLED] = PROBLEM_REQUEST_REFUSED_CANCELLED,
        };
        _cleanup_free_ char *text = text_format("%s%s%s%s%s",
                *request->source ? request->source : "an unknown client", *request->action ? " for " : "",
                request->action, *request->target ? " " : "", request->target);
        char ago[AGO_SIZE];

        history_format_age(request->end_usec, f->now_usec, ago);
        Problem *p = problem_add(out, keys[request->outcome], request->source, "request", text, "ago", ago,
                "reason", request->reason);
        if (request->cause != FENCE_CAUSE_NONE)
                add_cure(f, members, request, p);
}

/* With multicast, each host but one cancels, without a cause. */
static bool is_rejection(const SeenRequest *request) {
        if (request->outcome == REQUEST_DENIED || request->outcome == REQUEST_REFUSED)
                return true;
        return request->cause != FENCE_CAUSE_NONE && causes[request->cause].bearing != BEARS_ON_ATTEMPT;
}

/* The latest of each outcome, unless the status has it. */
void judge_rejections(const HostFacts *f, const HealthMember *members, Problems *out) {
        bool is_seen[_REQUEST_OUTCOME_MAX] = {};

        FOR_EACH_REQUEST(request, f) {
                if (!is_rejection(request) || request->end_usec + DOCTOR_USEC < f->now_usec ||
                        !concerns_group(f, request) || TAKE(is_seen[request->outcome], true))
                        continue;
                if (!was_served_since(f, request) && !blocks_cluster(f, members, request))
                        add_rejection(f, members, request, out);
        }
}
