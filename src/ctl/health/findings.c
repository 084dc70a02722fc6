/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the problems of the health model: in the replies of systemd and the executor, and among the members and hosts. */

#include "health/findings.h"
#include "health/bus.h"
#include "health/imported.h"
#include "health/site.h"
#include "qemu/domain-lock.h"

/* Members of one kind that get a problem of their own, or are named in a common one. */
enum { NAMED_MAX = 10 };

static bool is_not_set_up(const Health *h) {
        _cleanup_(group_files_done) GroupFiles groups = {};

        return h->bus && h->n_transports == 0 && streq(h->storage->unit_state, "inactive") &&
               group_files_load(GROUP_FILES_DIR, &groups) >= 0 && groups.n == 0;
}

void health_add_executor_problem(Health *h, int bus_error) {
        const HealthStorage *s = h->storage;
        const sd_bus_error *error = &s->health.error;
        bool is_off_bus =
                sd_bus_error_has_names(error, SD_BUS_ERROR_SERVICE_UNKNOWN, SD_BUS_ERROR_NAME_HAS_NO_OWNER);
        bool is_stopped = is_off_bus && !streq(s->unit_state, "active");

        if (!s->units.message)
                problem_add(&h->problems, "executor-not-running/no-bus", EXECUTOR_UNIT, "error",
                        bus_error < 0 ? strerror(-bus_error) : "neither systemd nor the executor replied");
        else if (is_stopped && starts_with(s->status, STATUS_NOT_READY))
                problem_add(&h->problems, "executor-not-running/rejected", EXECUTOR_UNIT, "error",
                        s->status + strlen(STATUS_NOT_READY));
        else if (is_stopped && is_not_set_up(h))
                problem_add(&h->problems, "executor-not-running/not-set-up", EXECUTOR_UNIT);
        else if (is_stopped)
                problem_add(&h->problems, "executor-not-running", EXECUTOR_UNIT, "state", s->unit_state);
        else if (is_off_bus)
                problem_add(&h->problems, "executor-not-answering/no-name", EXECUTOR_UNIT);
        else if (sd_bus_error_has_name(error, BUS_ERROR_BUSY))
                problem_add(&h->problems, "executor-not-answering/busy", EXECUTOR_UNIT);
        else if (sd_bus_error_has_name(error, SD_BUS_ERROR_UNKNOWN_METHOD))
                problem_add(&h->problems, "executor-not-answering/outdated", EXECUTOR_UNIT);
        else
                problem_add(&h->problems, "executor-not-answering", EXECUTOR_UNIT, "error",
                        error->message ?: "no reply arrived in time");
}

void health_add_listener_problem(Health *h) {
        if (h->bus && h->n_transports == 0 && !is_not_set_up(h)) {
                const char *imported = health_stopped_imported_socket(h);

                problem_add(&h->problems, imported ? "no-listener/imported" : "no-listener", "", "unit",
                        imported);
        } else if (!h->bus && h->executor_answered)
                problem_add(&h->problems, "no-listener/unknown", "");
        if (health_has_transport(h, "multicast") &&
                health_service_errno(h, MULTICAST_SERVICE_UNIT) == ENODEV) {
                Problem *p = problem_add(
                        &h->problems, "multicast-interface/none", "", "service", MULTICAST_SERVICE_UNIT);

                if (health_has_transport(h, "serial") || health_has_transport(h, "tcp") ||
                        health_has_transport(h, "vsock"))
                        p->severity = SEVERITY_WARN;
        }
}

/* A service with an instance for each connection or domain is started anew by the next one. */
static const char *failed_unit_problem(const char *unit) {
        if (strchr(unit, '@') && streq(strrchr(unit, '.') ?: "", ".service") &&
                !starts_with(unit, "fence-virt-listen@"))
                return "unit-failed/instance";
        return starts_with(unit, "fence-virt-metrics.") ? "unit-failed/metrics" : "unit-failed";
}

void health_add_unit_problems(Health *h) {
        bool started = false;

        for (const char *unit; (unit = health_next_failed_unit(h->storage, &started));)
                if (!streq(unit, EXECUTOR_UNIT))
                        problem_add(&h->problems, failed_unit_problem(unit), unit);
}

/* fenced-amqp tells systemd why it has no connection. */
static const char *broker_variant(const Health *h) {
        switch (health_service_errno(h, "fence-virt-amqp.service")) {
        case EACCES:
                return "broker-login";
        case EKEYREJECTED:
                return "broker-certificate";
        case EHOSTUNREACH:
                return "broker-connection";
        case EPERM:
                return "broker-permission";
        default:
                return "";
        }
}

static bool libvirt_waits_for_hook(void) {
        const QemuDomain any = qemu_domain("", "");

        return qemu_waits_for_hook(&any, HOOKS_ALL);
}

static const char *peer_variant(const Health *h, const char *name) {
        for (const HealthHost *host = h->hosts + 1; host < h->hosts + h->n_hosts; host++) {
                if (streq(host->name, name) && health_host_is_up(host))
                        return "backend";
                if (streq(host->name, name) && streq(host->silence, "no-executor"))
                        return "no-executor";
        }
        return streq(h->backend, "amqp") ? broker_variant(h) : "";
}

/* If the table has no such variant, the row of the ID applies. */
static const char *finding_variant(const Health *h, const Finding *finding) {
        if (streq(finding->id, "keys-differ") && streq(finding->hint, "missing") &&
                health_peer_has_removed_key(h, finding->subject, finding->detail))
                return "removed";
        if (streq(finding->id, "groups-differ") || streq(finding->id, "keys-differ") ||
                (streq(finding->id, "backend-unreachable") && finding->hint[0]))
                return finding->hint;
        if (streq(finding->id, "hook-inactive"))
                return finding->detail;
        if (streq(finding->id, "key-duplicate") && streq(finding->hint, "fence_xvm"))
                return "legacy";
        if (streq(finding->id, "never-unmatched") && finding->hint[0])
                return "misspelled";
        if (streq(finding->id, "backend-unreachable") && streq(finding->subject, "qemu:///system") &&
                libvirt_waits_for_hook())
                return "hook";
        if (streq(finding->id, "backend-unreachable"))
                return health_backend_is_engine(h) ? "ovirt" : h->backend;
        if (streq(finding->id, "backend-read-only") && strstr(finding->subject, ":///") &&
                !health_has_active_unit(h->storage, "fence-virt-change.socket"))
                return "socket";
        if (streq(finding->id, "peer-unreachable") && h->n_hosts > 1)
                return peer_variant(h, finding->subject);
        return "";
}

/* The units through which the executor uses its backend, without their suffix; or NULL. */
static const char *helper_of(const Health *h, const Finding *finding) {
        if (streq(finding->id, "backend-read-only") && strstr(finding->subject, ":///"))
                return "fence-virt-change";
        if (!streq(finding->id, "backend-unreachable"))
                return NULL;
        return health_backend_is_engine(h)     ? "fence-virt-manager"
               : streq(h->backend, "delegate") ? "fence-virt-delegate"
                                               : NULL;
}

/* The executor sees only a connection that fails. systemd has no state for a template, but loads any instance of it. */
static void explain_mask(const Health *h, Problem *p, const char *helper) {
        _cleanup_free_ char *socket = text_format("%s.socket", helper),
                            *service = text_format("%s@.service", helper),
                            *instance = text_format("%s@status.service", helper);
        const char *masked = health_unit_state(h, instance).masked ? service
                             : health_unit_state(h, socket).masked ? socket
                                                                   : NULL;

        if (masked)
                problem_amend(p, "any/helper-masked", "unit", masked, "socket", socket, "service", service);
}

void health_add_finding(Health *h, const Finding *finding) {
        _cleanup_free_ char *key = text_format("%s/%s", finding->id, finding_variant(h, finding));
        const char *helper = helper_of(h, finding);

        Problem *p = problem_add(&h->problems, problem_type_find(key) ? key : finding->id, finding->subject,
                "id", finding->id, "detail", finding->detail, "hint", finding->hint, "backend", h->backend);
        if (helper)
                explain_mask(h, p, helper);
}

/* Why a member cannot be fenced. */
typedef struct MemberCause {
        const char *name; /* in GetHealth */
        const char *problem; /* NULL if another problem covers it */
        const char *reason; /* precedes the detail */
        bool is_common; /* one problem names all these members */
} MemberCause;

static const MemberCause member_causes[] = {
        { "absent", "member-absent", "no such domain" },
        { "ambiguous", "member-ambiguous", "" },
        { "denied", "member-denied", "" },
        { "labels", "member-labels", "" },
        { "denied-by-peer", "member-denied-by-peer",
                "it is in no group, or protected by Never=, on its host" },
        { "state-unknown", "member-state-unknown/no-contact", "its state is unknown" },
        { "off-untrusted", "member-state-unknown/off-untrusted", "" },
        { "stray-process", "member-state-unknown/stray-process", "" },
        { "migrating", "member-migrating", "" },
        { "migrated-away", "member-state-unknown/migrated-away",
                "it has migrated away from this host, and no connected host has reported its arrival" },
        { "ungated", "member-ungated", "a host that is down has not declared that its start gate holds it" },
        { "unreachable", "member-unreachable", "it may run where there is no answer", true },
        { "shared-storage", "shared-storage", "once stopped, it may run on a host that shares its disks",
                true },
        { "may-have-migrated", "shared-storage/migrated", "" },
        { "open-migration", "member-state-unknown/open-migration",
                "its log shows a migration that has not completed, so it would count as migrated" },
        { "transient", "member-transient", "it is transient, so libvirt forgets it when it stops" },
        { "elsewhere", NULL, "it is not on this host, as AllowAbsent= permits" },
        { "read-only", NULL, "its backend cannot stop a domain" },
        { "group-differs", NULL, "its group differs on its host, which may deny the request" },
        { "no-requester", NULL, "no requester of its group can reach a listener" },
        { "host-failure", NULL, "a failure of its host may need a manual confirmation" },
};

static const MemberCause other_cause = { "", "member-state-unknown", "" };

static const MemberCause *cause_of(const HealthMember *member) {
        for (size_t i = 0; i < ELEMENTSOF(member_causes); i++)
                if (streq(member->cause, member_causes[i].name))
                        return &member_causes[i];
        return &other_cause;
}

static bool has_cause(const HealthMember *member, const MemberCause *cause) {
        return streq(cause->name, "shared-storage") ? health_member_has_shared_storage(member)
                                                    : member->cause[0] && cause_of(member) == cause;
}

static bool is_member(const Health *h, const char *word) {
        for (size_t i = 0; i < h->n_members; i++)
                if (streq(h->members[i].name, word) || streq(h->members[i].uuid, word))
                        return true;
        return false;
}

void health_check_elsewhere(Health *h) {
        for (size_t i = 0; i < h->n_members; i++) {
                HealthMember *member = &h->members[i];

                if (!health_member_is_elsewhere(member) || !member->nearest[0])
                        continue;
                if (is_member(h, member->nearest))
                        member->nearest = "";
                else
                        problem_add(&h->problems, "member-absent/elsewhere", member->name, "meant",
                                member->nearest);
        }
}

char *health_member_reason(const HealthMember *member) {
        const char *reason = cause_of(member)->reason;

        return text_format("%s%s%s%s%s%s", reason, reason[0] && member->detail[0] ? ": " : "",
                member->detail, member->nearest[0] ? ". Did you mean " : "", member->nearest,
                member->nearest[0] ? "?" : "");
}

/* Default=allow covers templates and other domains that no cluster fences. */
static bool is_failure(const HealthMember *member) {
        return member->fenceable != HEALTH_YES && member->group[0] && !health_member_is_elsewhere(member);
}

/* A domain is named once, however many groups it is in. */
typedef struct Affected {
        const HealthMember *named[NAMED_MAX];
        size_t n_named, n_more;
} Affected;

static Affected find_affected(const Health *h, const MemberCause *cause, bool failures) {
        Affected affected = {};

        for (const HealthMember *member = h->members; member && member < h->members + h->n_members;
                member++) {
                bool wanted = has_cause(member, cause) && is_failure(member) == failures &&
                              (member->fenceable != HEALTH_YES || member->fenceable_if_crashed == HEALTH_NO);

                for (size_t i = 0; wanted && i < affected.n_named; i++)
                        wanted = !streq(affected.named[i]->name, member->name);
                if (wanted && affected.n_named < NAMED_MAX)
                        affected.named[affected.n_named++] = member;
                else if (wanted)
                        affected.n_more++;
        }
        return affected;
}

/* With Default=allow, it is only a warning even if a running domain cannot be fenced. */
static void set_severity(Problem *p, Severity severity, const HealthMember *member) {
        p->severity = severity;
        if (member->fenceable != HEALTH_YES && streq(member->state, "on"))
                p->limit = LIMIT_REQUEST;
}

static void add_common_problem(
        Health *h, const MemberCause *cause, Severity severity, const Affected *affected) {
        const HealthMember *first = affected->named[0];
        _cleanup_free_ char *names = NULL;

        for (size_t i = 0; i < affected->n_named; i++)
                text_append(&names, ", ", affected->named[i]->name);
        if (affected->n_more > 0)
                free(TAKE(names, text_format("%s and %zu more", names, affected->n_more)));

        Problem *p = problem_add(&h->problems, cause->problem, "", "members", names, "member", first->name,
                "reason", cause_of(first) == cause ? first->reason : cause->reason);
        set_severity(p, severity, first);
        if (streq(p->id, "shared-storage") && first->group[0] && first->group[0] != '-')
                problem_amend(p, "shared-storage/group", "group", first->group);
}

static void add_member_problem(
        Health *h, const MemberCause *cause, Severity severity, const HealthMember *member) {
        _cleanup_free_ char *shown =
                text_format("%s%s%s", member->name, member->group[0] ? " of group " : "", member->group);
        const char *outcome = member->fenceable == HEALTH_YES ? "confirmed off after a crash" : "fenced";

        Problem *p = problem_add(&h->problems, cause->problem, member->name, "member", shown, "outcome",
                outcome, "reason", member->reason, "detail", member->detail, "uuid", member->uuid);
        set_severity(p, severity, member);
}

static void add_problems_of_cause(Health *h, const MemberCause *cause, Severity severity) {
        const Affected affected = find_affected(h, cause, severity == SEVERITY_FAIL);

        if (affected.n_named > 0 && cause->is_common) {
                add_common_problem(h, cause, severity, &affected);
                return;
        }
        for (size_t i = 0; i < affected.n_named; i++)
                add_member_problem(h, cause, severity, affected.named[i]);
        if (affected.n_more > 0) {
                Problem *p = problem_add(&h->problems, cause->problem, "");

                set_severity(p, severity, affected.named[0]);
                problem_amend(p, "any/more-members", "count", DECIMAL(affected.n_more));
        }
}

void health_add_member_problems(Health *h) {
        for (Severity severity = SEVERITY_FAIL; severity <= SEVERITY_WARN; severity++)
                for (size_t i = 0; i < ELEMENTSOF(member_causes); i++)
                        if (member_causes[i].problem)
                                add_problems_of_cause(h, &member_causes[i], severity);
        /* Whatever the cause, even one of a newer executor, such a member rules out "Ready". */
        for (size_t i = 0; i < h->n_members; i++)
                if (is_failure(&h->members[i]) && problems_count(&h->problems, SEVERITY_FAIL) == 0)
                        add_member_problem(h, &other_cause, SEVERITY_FAIL, &h->members[i]);
}
