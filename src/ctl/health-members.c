/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Explains why members cannot be fenced, and turns that into problems. */

#include "health-private.h"

/* Members of one kind that get a problem of their own, or are named in a common one. */
enum { NAMED_MAX = 10 };

typedef struct Kind {
        const char *cause; /* in GetHealth */
        const char *id; /* of the problem; NULL if another problem covers it */
        const char *reason; /* precedes the detail */
        const char *common; /* the summary of one problem for all members; NULL: one for each */
        const char *cure;
} Kind;

static const Kind kinds[] = {
        { "absent", "member-absent", "no such domain", NULL,
                "correct Members=, or define the domain, or remove the member with fence-virtctl remove" },
        { "ambiguous", "member-ambiguous", "", NULL,
                "rename one of the domains, or name the member by its UUID, here and in the cluster's host map" },
        { "denied", "member-denied", "", NULL,
                "remove it from Never=, or add off to Actions=. If it only sends requests, move its UUID from Members= to Sources=" },
        { "labels", "member-labels", "", NULL,
                "see METADATA in fence-virt-groups(5). Alternatively, replace each metadata: entry of Never= by names or UUIDs" },
        { "denied-by-peer", "member-denied-by-peer",
                "it is in no group, or protected by Never=, on its host", NULL,
                "give that host the same group files and Never=, then reload there" },
        { "state-unknown", "member-state-unknown", "its state is unknown", NULL,
                "restore the backend's contact with the machine. If the backend is only slow, run: fence-virtctl status --timeout=30" },
        { "off-untrusted", "member-state-unknown", "", NULL,
                "see what the agent's \"off\" proves in fenced-delegate(8)" },
        { "stray-process", "member-state-unknown", "", NULL,
                "libvirt no longer controls that process. Kill it, and check its storage if it survives SIGKILL" },
        { "migrating", "member-migrating", "", NULL,
                "wait for the migration to end. If it has failed, check the other host, and destroy the instance that you do not want. If the one here is left, run virsh suspend and virsh resume on it, or shut it down and start it" },
        { "ungated", "member-ungated", "a host that is down has not declared that its start gate holds it",
                NULL,
                "make sure that the host is powered off, then confirm it: fence-virtctl host NAME off" },
        { "unreachable", "member-unreachable", "it may run where there is no answer",
                "these members depend on a backend or host that does not answer",
                "see the problem of that backend or host" },
        { "shared-storage", "shared-storage", "once stopped, it may run on a host that shares its disks",
                "off cannot be confirmed without OnlyHost= when these guests have stopped",
                "if no other host can run them, set OnlyHost=yes in [Libvirt] of fence-virt.conf(5) and reload. Otherwise connect the hosts with Backend=cluster or amqp" },
        { "read-only", NULL, "its backend cannot stop a domain" },
        { "group-differs", NULL, "its group differs on its host, which may deny the request" },
        { "no-requester", NULL, "no requester of its group can reach a listener" },
        { "transient", NULL, "it is transient, so it cannot be confirmed off after a crash" },
        { "host-failure", NULL, "a failure of its host may need a manual confirmation" },
};

static const Kind *kind_of(const HealthMember *m) {
        static const Kind other = { "", "member-state-unknown", "", NULL,
                "see journalctl -u " EXECUTOR_UNIT };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                if (streq(m->cause, kinds[i].cause))
                        return &kinds[i];
        return &other;
}

char *health_member_reason(const HealthMember *m) {
        const char *reason = kind_of(m)->reason;

        return text_format("%s%s%s%s%s%s", reason, reason[0] && m->detail[0] ? ": " : "", m->detail,
                m->nearest[0] ? ". Did you mean " : "", m->nearest, m->nearest[0] ? "?" : "");
}

/* Default=allow covers templates and other domains that no cluster fences. */
static bool is_failure(const HealthMember *m) {
        return m->fenceable != HEALTH_YES && m->group[0];
}

/* A domain is named once, however many groups it is in. */
typedef struct Affected {
        const HealthMember *named[NAMED_MAX];
        size_t n_named, n_more;
} Affected;

static Affected find_affected(const Health *h, const Kind *kind, bool failures) {
        Affected a = {};

        for (const HealthMember *m = h->members; m && m < h->members + h->n_members; m++) {
                bool wanted = m->cause[0] && kind_of(m) == kind && is_failure(m) == failures &&
                              (m->fenceable != HEALTH_YES || m->fenceable_if_crashed == HEALTH_NO);

                for (size_t i = 0; wanted && i < a.n_named; i++)
                        wanted = !streq(a.named[i]->name, m->name);
                if (wanted && a.n_named < NAMED_MAX)
                        a.named[a.n_named++] = m;
                else if (wanted)
                        a.n_more++;
        }
        return a;
}

static void add_common(Health *h, const Kind *kind, Severity severity, const Affected *a) {
        _cleanup_free_ char *names = text_format("%s", a->named[0]->name);

        for (size_t i = 1; i < a->n_named; i++)
                free(TAKE(names, text_format("%s, %s", names, a->named[i]->name)));
        if (a->n_more > 0)
                free(TAKE(names, text_format("%s and %zu more", names, a->n_more)));
        Problem *p = problem_add(&h->problems, severity, kind->id, "", "%s: %s", kind->common, names);
        problem_cause(p, "%s: %s", a->named[0]->name, a->named[0]->reason);
        problem_cure(p, "%s", kind->cure);
}

static void add_each(Health *h, const Kind *kind, Severity severity, const Affected *a) {
        for (size_t i = 0; i < a->n_named; i++) {
                const HealthMember *m = a->named[i];
                Problem *p = problem_add(&h->problems, severity, kind->id, m->name,
                        "%s%s%s cannot be %s: %s", m->name, m->group[0] ? " of group " : "", m->group,
                        m->fenceable == HEALTH_YES ? "confirmed off after a crash" : "fenced", m->reason);

                problem_cause(p, "%s", m->reason);
                problem_cure(p, "%s", kind->cure);
        }
        if (a->n_more > 0) {
                Problem *p = problem_add(&h->problems, severity, kind->id, "",
                        "%zu more members have the same problem", a->n_more);

                problem_cause(p, "fence-virtctl status --json has the reason for each");
                problem_cure(p, "%s", kind->cure);
        }
}

static bool has_failure(const Health *h) {
        return problems_count(&h->problems, SEVERITY_FAIL) > 0;
}

void health_add_member_problems(Health *h) {
        for (Severity severity = SEVERITY_FAIL; severity <= SEVERITY_WARN; severity++)
                for (const Kind *kind = kinds; kind < kinds + ELEMENTSOF(kinds) && kind->id; kind++) {
                        const Affected a = find_affected(h, kind, severity == SEVERITY_FAIL);

                        if (a.n_named > 0)
                                (kind->common ? add_common : add_each)(h, kind, severity, &a);
                }
        /* Whatever the cause, even one of a newer executor, such a member rules out "Ready". */
        for (const HealthMember *m = h->members; m && m < h->members + h->n_members; m++)
                if (is_failure(m) && !has_failure(h))
                        add_each(h, kind_of(&(HealthMember){ .cause = "" }), SEVERITY_FAIL,
                                &(Affected){ { m }, 1 });
}
