/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The problems of the members that cannot be fenced, now or after a crash. */

#include "health/rules/member-problems.h"
#include "health/rules/rules.h"
#include "health/rules/spelling.h"

/* Members of one kind that get a problem of their own, or are named in a common one. */
enum { NAMED_MAX = 10 };

static const struct {
        ProblemKey problem; /* PROBLEM_UNKNOWN if another problem covers it */
        const char *reason; /* precedes the detail */
} causes[_MEMBER_CAUSE_MAX] = {
        [MEMBER_CAUSE_NONE] = { .reason = "" },
        [MEMBER_CAUSE_ABSENT] = { PROBLEM_MEMBER_ABSENT, "no such domain" },
        [MEMBER_CAUSE_AMBIGUOUS] = { PROBLEM_MEMBER_AMBIGUOUS, "" },
        [MEMBER_CAUSE_DENIED] = { PROBLEM_MEMBER_DENIED, "" },
        [MEMBER_CAUSE_LABELS] = { PROBLEM_MEMBER_LABELS, "" },
        [MEMBER_CAUSE_DENIED_BY_PEER] = { PROBLEM_MEMBER_DENIED_BY_PEER,
                "it is in no group, or protected by Never=, on its host" },
        [MEMBER_CAUSE_STATE_UNKNOWN] = { PROBLEM_MEMBER_STATE_UNKNOWN_NO_CONTACT, "its state is unknown" },
        [MEMBER_CAUSE_OFF_UNTRUSTED] = { PROBLEM_MEMBER_STATE_UNKNOWN_OFF_UNTRUSTED, "" },
        [MEMBER_CAUSE_STRAY_PROCESS] = { PROBLEM_MEMBER_STATE_UNKNOWN_STRAY_PROCESS, "" },
        [MEMBER_CAUSE_PENDING_WRITE] = { PROBLEM_MEMBER_STATE_UNKNOWN_PENDING_WRITE, "" },
        [MEMBER_CAUSE_RUNS_ELSEWHERE] = { PROBLEM_MEMBER_RUNS_ELSEWHERE, "" },
        [MEMBER_CAUSE_MIGRATING] = { PROBLEM_MEMBER_MIGRATING, "" },
        [MEMBER_CAUSE_MIGRATED_AWAY] = { PROBLEM_MEMBER_STATE_UNKNOWN_MIGRATED_AWAY,
                "it has migrated away from this host, and no connected host has reported its arrival" },
        [MEMBER_CAUSE_UNGATED] = { PROBLEM_MEMBER_UNGATED,
                "a host that is down has not declared that its start gate holds it" },
        [MEMBER_CAUSE_UNREACHABLE] = { PROBLEM_MEMBER_UNREACHABLE, "it may run where there is no answer" },
        [MEMBER_CAUSE_SHARED_STORAGE] = { PROBLEM_SHARED_STORAGE,
                "once stopped, it may run on a host that shares its disks" },
        [MEMBER_CAUSE_MAY_HAVE_MIGRATED] = { PROBLEM_SHARED_STORAGE_MIGRATED, "" },
        [MEMBER_CAUSE_OPEN_MIGRATION] = { PROBLEM_MEMBER_STATE_UNKNOWN_OPEN_MIGRATION,
                "its log shows a migration that has not completed, so it would count as migrated" },
        [MEMBER_CAUSE_TRANSIENT] = { PROBLEM_MEMBER_TRANSIENT,
                "it is transient, so libvirt forgets it when it stops" },
        [MEMBER_CAUSE_ELSEWHERE] = { .reason = "it is not on this host, as AllowAbsent= permits" },
        [MEMBER_CAUSE_READ_ONLY] = { .reason = "its backend cannot stop a domain" },
        [MEMBER_CAUSE_GROUP_DIFFERS] = { .reason =
                                                 "its group differs on its host, which may deny the request" },
        [MEMBER_CAUSE_NO_REQUESTER] = { .reason = "no requester of its group can reach a listener" },
        [MEMBER_CAUSE_HOST_FAILURE] = { .reason = "a failure of its host may need a manual confirmation" },
        [MEMBER_CAUSE_OTHER] = { .reason = "" },
};

char *member_describe_cause(const HealthMember *member) {
        const char *reason = member->is_uncreated ? "it does not exist yet, as AllowAbsent= permits"
                                                  : causes[member->verdict.cause].reason;
        const char *detail = member->verdict.detail;
        _cleanup_free_ char *text = text_format("%s%s%s", reason, *reason && *detail ? ": " : "", detail);

        if (*member->nearest)
                return text_format("%s. Did you mean %s?", text, member->nearest);
        return TAKE(text, NULL);
}

static bool has_cause(const HealthMember *member, MemberCause cause) {
        if (member->verdict.fenceable == HEALTH_YES && member->verdict.fenceable_if_crashed != HEALTH_NO)
                return false;
        if (cause == MEMBER_CAUSE_SHARED_STORAGE)
                return health_member_has_shared_storage(member);
        return member->verdict.cause == cause;
}

/* Default=allow covers templates and other domains that no cluster fences. But a guest that runs elsewhere is none of those. */
static Severity severity_of(const HealthMember *member) {
        if (member->verdict.cause == MEMBER_CAUSE_RUNS_ELSEWHERE)
                return SEVERITY_FAIL;
        if (member->verdict.fenceable == HEALTH_YES || !*member->group || health_member_is_elsewhere(member))
                return SEVERITY_WARN;
        return SEVERITY_FAIL;
}

static void set_severity(Problem *p, const HealthMember *member) {
        bool fails_while_on = member->verdict.fenceable != HEALTH_YES && member->verdict.state == MEMBER_ON;

        if (severity_of(member) == SEVERITY_WARN)
                problem_set_warning(p, fails_while_on ? LIMIT_REQUEST : LIMIT_STOPPED_GUEST);
}

/* A domain is named once, however many groups it is in. */
typedef struct Affected {
        const HealthMember *named[NAMED_MAX];
        size_t n_named, n_more;
} Affected;

static bool is_named(const Affected *affected, const HealthMember *member) {
        for (size_t i = 0; i < affected->n_named; i++)
                if (streq(affected->named[i]->name, member->name))
                        return true;
        return false;
}

static Affected find_affected(const HealthMember *members, size_t n, MemberCause cause, Severity severity) {
        Affected affected = {};

        for (const HealthMember *member = members; member < members + n; member++) {
                if (!has_cause(member, cause) || severity_of(member) != severity ||
                        is_named(&affected, member))
                        continue;
                if (affected.n_named < NAMED_MAX)
                        affected.named[affected.n_named++] = member;
                else
                        affected.n_more++;
        }
        return affected;
}

static bool may_be_absent(const HostFacts *f, const HealthMember *member) {
        const GroupFile *file = group_files_find(&f->configuration.groups, member->group);

        return file && group_file_word(file, GROUP_ALLOW_ABSENT,
                               (Identity){ .name = member->name, .uuid = member->uuid });
}

static void add_common_problem(
        const HostFacts *f, MemberCause cause, const Affected *affected, Problems *out) {
        const HealthMember *first = affected->named[0];
        _cleanup_free_ char *names = NULL;

        for (size_t i = 0; i < affected->n_named; i++)
                text_append(&names, ", ", affected->named[i]->name);
        if (affected->n_more > 0)
                free(TAKE(names, text_format("%s and %zu more", names, affected->n_more)));

        bool only_if_crashed = cause == MEMBER_CAUSE_UNREACHABLE && first->verdict.fenceable == HEALTH_YES;
        ProblemKey key = only_if_crashed ? PROBLEM_MEMBER_UNREACHABLE_IF_CRASHED : causes[cause].problem;
        if (key == PROBLEM_SHARED_STORAGE && may_be_absent(f, first))
                key = PROBLEM_SHARED_STORAGE_ALLOW_ABSENT;
        Problem *p = problem_add(out, key, "", "members", names, "member", first->name, "reason",
                first->verdict.cause == cause ? first->reason : causes[cause].reason);
        set_severity(p, first);
        if (key == PROBLEM_SHARED_STORAGE && *first->group && *first->group != '-')
                problem_amend(p, PROBLEM_SHARED_STORAGE_GROUP, "group", first->group);
}

static Problem *add_member_problem(ProblemKey key, const HealthMember *member, Problems *out) {
        _cleanup_free_ char *shown =
                text_format("%s%s%s", member->name, *member->group ? " of group " : "", member->group);
        const char *outcome =
                member->verdict.fenceable == HEALTH_YES ? "confirmed off after a crash" : "fenced";

        Problem *p = problem_add(out, key, member->name, "member", shown, "outcome", outcome, "reason",
                member->reason, "detail", member->verdict.detail, "uuid", member->uuid, "host",
                *member->host ? member->host : "this host");
        set_severity(p, member);
        return p;
}

static bool awaits_transient_start(const HostFacts *f, const char *word) {
        for (size_t i = 0; i < f->n_starts; i++) {
                const HeldStart *held = &f->starts[i].held;

                if (held->is_transient && (streq(word, held->name) || uuid_equal(word, held->uuid)))
                        return true;
        }
        return false;
}

/* libvirt forgets a transient domain with its QEMU. That is no mistake in Members=. */
static void explain_absence(const HostFacts *f, const HealthMember *member, Problem *p) {
        if (p->severity == SEVERITY_FAIL && awaits_transient_start(f, member->name))
                problem_amend(p, PROBLEM_MEMBER_ABSENT_TRANSIENT);
        else
                spelling_explain_member(f, member, p);
}

/* The definition stays, since it may be the only one. */
static void offer_removal(const HostFacts *f, const HealthMember *member, Problem *p) {
        const char *word = facts_member_word(f, member->facts);

        if (word)
                problem_amend(p, PROBLEM_MEMBER_RUNS_ELSEWHERE_LISTED, "group", member->group, "word", word,
                        "all_hosts", f->executor.n_hosts > 1 ? " --all-hosts" : "");
}

static void add_problems_of_cause(const HostFacts *f, const HealthMember *members, MemberCause cause,
        Severity severity, Problems *out) {
        const Affected affected = find_affected(members, f->n_members, cause, severity);
        bool is_common = cause == MEMBER_CAUSE_UNREACHABLE || cause == MEMBER_CAUSE_SHARED_STORAGE;

        if (affected.n_named > 0 && is_common) {
                add_common_problem(f, cause, &affected, out);
                return;
        }
        for (size_t i = 0; i < affected.n_named; i++) {
                Problem *p = add_member_problem(causes[cause].problem, affected.named[i], out);

                if (cause == MEMBER_CAUSE_ABSENT)
                        explain_absence(f, affected.named[i], p);
                if (cause == MEMBER_CAUSE_RUNS_ELSEWHERE)
                        offer_removal(f, affected.named[i], p);
        }
        if (affected.n_more > 0) {
                Problem *p = problem_add(out, causes[cause].problem, "");

                set_severity(p, affected.named[0]);
                problem_amend(p, PROBLEM_ANY_MORE_MEMBERS, "count", DECIMAL(affected.n_more));
        }
}

/* AllowAbsent= for the guests of other hosts is consistent with OnlyHost=yes. For a guest of this host, it is not. */
static void check_only_host(const HostFacts *f, const HealthMember *members, Problems *out) {
        const Settings *settings = f->configuration.settings;

        if (!settings || !settings->only_host || f->executor.backend != BACKEND_LIBVIRT)
                return;
        for (size_t first = 0, n; first < f->n_members; first += n) {
                const GroupFile *file = group_files_find(&f->configuration.groups, members[first].group);

                n = facts_group_size(f, first);
                for (const HealthMember *member = members + first; file && member < members + first + n;
                        member++)
                        if (*member->uuid && !health_member_is_elsewhere(member) &&
                                may_be_absent(f, member)) {
                                problem_add(out, PROBLEM_ONLY_HOST_CONTRADICTED, file->path, "member",
                                        member->name, "origin", settings->only_host_origin);
                                break;
                        }
        }
}

void judge_members(const HostFacts *f, const HealthMember *members, Problems *out) {
        check_only_host(f, members, out);
        for (const HealthMember *member = members; member < members + f->n_members; member++)
                if (health_member_is_elsewhere(member) && *member->nearest)
                        problem_add(out,
                                member->is_uncreated ? PROBLEM_MEMBER_ABSENT_UNCREATED
                                                     : PROBLEM_MEMBER_ABSENT_ELSEWHERE,
                                member->name, "meant", member->nearest);
        for (Severity severity = SEVERITY_FAIL; severity <= SEVERITY_WARN; severity++)
                for (MemberCause cause = 0; cause < _MEMBER_CAUSE_MAX; cause++)
                        if (causes[cause].problem != PROBLEM_UNKNOWN)
                                add_problems_of_cause(f, members, cause, severity, out);
}

void members_explain_rest(const HealthMember *members, size_t n, Problems *all) {
        if (problems_count(all, SEVERITY_FAIL) > 0)
                return;
        for (const HealthMember *member = members; member < members + n; member++)
                if (severity_of(member) == SEVERITY_FAIL) {
                        (void) add_member_problem(PROBLEM_MEMBER_STATE_UNKNOWN, member, all);
                        return;
                }
}
