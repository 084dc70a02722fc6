/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks in the journal for what only the guests can get wrong: they never ask, or ask for the wrong thing. */

#include "doctor/checks.h"

#include <string.h>

#define RECENT_USEC (3600 * USEC_PER_SEC)

/* The first row whose text is in the reason applies. */
static const struct {
        const char *reason, *cure;
} cures[] = {
        { "no key verifies",
                "copy the key to /etc/cluster/fence_xvm.key in that guest again. fence-virtctl key list shows this host's keys" },
        { "different key", "use the same key and the same -C hash in the guest as on this host" },
        { "1229/tcp", "open 1229/tcp in the firewall of the guest" },
        { "LocalGuestsOnly", "use a channel or TCP, or see LocalGuestsOnly= in fence-virt.conf(5)" },
        { "MinimumHash", "upgrade the agent in the guest, or see MinimumHash= in fence-virt.conf(5)" },
        { "requester's groups",
                "if the cluster names the wrong domain, correct pcmk_host_map of its fence device. Otherwise add the domain with fence-virtctl add" },
        { "not a source", "if it should fence, add the guest or its key to a group with fence-virtctl add" },
        { "", "fence-virtctl explain shows the rule that applies, and journalctl -t fence-virt all records" },
};

static bool last_record(const Doctor *d, const char *const matches[], HistoryRecord *ret) {
        return history_select(d->history, matches) >= 0 && history_previous(d->history, ret) > 0;
}

/* True if the same requester has been allowed the same since. */
static bool is_resolved(const Doctor *d, const HistoryRecord *r) {
        _cleanup_free_ char *source = text_format("FENCE_SOURCE=%s", r->source),
                            *target = text_format("FENCE_TARGET=%s", r->target);
        bool by_target = *r->target && strcmp(r->decision, "deny") == 0;
        HistoryRecord later;

        return last_record(d,
                       (const char *const[]){
                               "FENCE_DECISION=allow", source, by_target ? target : NULL, NULL },
                       &later) &&
               later.usec > r->usec;
}

static void check_rejection(Doctor *d, const char *match, const char *id, const char *verb) {
        uint64_t now = clock_usec(CLOCK_REALTIME);
        char ago[AGO_SIZE];
        HistoryRecord r;
        size_t i = 0;

        if (!last_record(d, (const char *const[]){ match, NULL }, &r) || r.usec + RECENT_USEC < now ||
                is_resolved(d, &r) ||
                (d->group && !doctor_find_member(d, r.source_uuid) && !doctor_find_member(d, r.target)))
                return;
        while (!strstr(r.reason, cures[i].reason))
                i++;
        if (strcmp(r.result, "cancelled") == 0 &&
                !*cures[i].reason) /* with multicast, each host but one cancels */
                return;
        history_format_ago(r.usec, ago);
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, id, r.source,
                "a request from %s%s%s%s%s was %s %s", *r.source ? r.source : "an unknown client",
                *r.action ? " for " : "", r.action, *r.target ? " " : "", r.target, verb, ago);
        problem_cause(p, "%s", r.reason);
        problem_cure(p, "%s", cures[i].cure);
}

static void check_heard(Doctor *d, const HealthMember *m, const MemberHistory *h) {
        const ProbedDomain *domain = domain_probe_find(d->domains, m->uuid);

        /* Over other transports, a record may not identify the guest. */
        if (h->asked_usec > 0 || !domain || !domain->running ||
                !(domain->live || (domain->has_vsock && health_has_transport(&d->health, "vsock"))) ||
                doctor_find_member(d, m->uuid) != m)
                return;
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, "never-heard", m->name,
                "no request from %s is in the journal", m->name);
        problem_cause(p,
                "the agent is not installed there, or the cluster has no fence device, or monitors it from another node");
        problem_cure(p, "run in %s: fence_virt -o monitor", m->name);
}

static void check_group(Doctor *d, const HealthMember *members, size_t n) {
        uint64_t proven = 0, fenced = 0;
        const char *group = members->group;
        char ago[AGO_SIZE];

        for (size_t i = 0; i < n; i++) {
                MemberHistory h = history_of_member(d->history, members[i].uuid);

                check_heard(d, &members[i], &h);
                proven = h.proven_usec > proven ? h.proven_usec : proven;
                fenced = h.fenced_usec > fenced ? h.fenced_usec : fenced;
        }
        if (!*group)
                return;
        if (proven > 0 || fenced > 0) {
                history_format_ago(proven > 0 ? proven : fenced, ago);
                problem_add(&d->checks, SEVERITY_OK, "proven", group,
                        proven > 0 ? "fencing in group %s was proven %s"
                                   : "a member of group %s was fenced %s",
                        group, ago);
                return;
        }
        _cleanup_free_ char *quoted = shell_quote(group);
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, "never-proven", group,
                "fencing in group %s was never proven", group);
        problem_cause(p,
                "this host has no record of a fence. Only a real one shows that the cluster maps its nodes to the right domains");
        problem_cure(p, "when a member may be power-cycled, run: fence-virtctl test %s --real", quoted);
}

void doctor_check_activity(Doctor *d) {
        if (!d->history)
                return;
        check_rejection(d, "FENCE_DECISION=deny", "request-denied", "denied");
        check_rejection(d, "FENCE_DECISION=refuse", "request-refused", "refused");
        check_rejection(d, "FENCE_RESULT=cancelled", "request-refused", "not completed");
        for (size_t i = 0, n; i < d->health.n_members; i += n) {
                n = doctor_group_size(d, i);
                if (doctor_wants_group(d, d->health.members[i].group))
                        check_group(d, &d->health.members[i], n);
        }
}
