/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "test-real.h"
#include "host-map.h"
#include "log.h"
#include "test-verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

typedef struct Watch {
        Doctor *doctor;
        const RealTest *options;
        const HealthMember *members, *target;
        size_t n_members;
        uint64_t started_usec; /* CLOCK_REALTIME, like the records */
} Watch;

/* Prints a line of progress, with the time of the event unless that is 0. */
_printf_(3, 4) static void say(const Watch *w, uint64_t usec, const char *format, ...) {
        char when[32] = "";
        va_list arguments;

        va_start(arguments, format);
        _cleanup_free_ char *text = text_vformat(format, arguments);
        va_end(arguments);
        if (usec > 0)
                (void) snprintf(when, sizeof(when), "%6.1f s  ",
                        usec > w->started_usec ? (double) (usec - w->started_usec) / USEC_PER_SEC : 0);
        if (w->options->json)
                log_info("%s%s", when, text);
        else
                output_line("%s%s", when, text);
}

static const char *node_of(const HealthMember *m) {
        return *m->node ? m->node : m->name;
}

static bool is_on(const HealthMember *m) {
        return strcmp(m->state, "on") == 0;
}

static bool is_local(const Watch *w, const HealthMember *m) {
        return w->doctor->health.n_hosts <= 1 || strcmp(m->host, w->doctor->health.host) == 0;
}

static Problem *fail(const Watch *w, const char *id, const char *summary) {
        return problem_add(&w->doctor->checks, SEVERITY_FAIL, id,
                w->target ? w->target->name : w->members->group, "%s", summary);
}

/* Only the hosts of the requester and of the target record a request, and the cluster chooses the requester. */
static const HealthMember *choose_target(const Watch *w) {
        const char *wanted = w->options->target;
        const HealthMember *best = NULL;
        uint64_t oldest = UINT64_MAX;

        for (const HealthMember *m = w->members; m && m < w->members + w->n_members; m++) {
                uint64_t proven = history_of_member(NULL, m->uuid).proven_usec;

                if (is_on(m) && is_local(w, m) && proven <= oldest &&
                        (!wanted || strcmp(wanted, m->name) == 0 || strcasecmp(wanted, m->uuid) == 0)) {
                        best = m;
                        oldest = proven;
                }
        }
        return best;
}

static bool confirm(const Watch *w) {
        _cleanup_free_ char *answer = NULL;
        const char *name = wire_target_is_valid(w->target->name) ? w->target->name : w->target->uuid;

        if (w->options->confirmed)
                return true;
        (void) fprintf(stderr, "This power-cycles %s. Type its name to go on: ", name);
        if (getline(&answer, &(size_t){ 0 }, stdin) < 0) {
                (void) fputc('\n', stderr);
                return false;
        }
        answer[strcspn(answer, "\n")] = '\0';
        return strcmp(answer, name) == 0;
}

static void instruct(const Watch *w) {
        _cleanup_free_ char *node = shell_quote(node_of(w->target));
        const char *where = "another node of the cluster";

        for (size_t i = w->n_members; i-- > 0;)
                if (&w->members[i] != w->target && is_on(&w->members[i]))
                        where = node_of(&w->members[i]);
        say(w, 0, "Now run on %s:  pcs stonith fence %s   (or: crm node fence %s)", where, node, node);
}

static void suggest_host_map(const Watch *w, Problem *p) {
        _cleanup_free_ HostMapEntry *entries = must(calloc(w->n_members, sizeof(*entries)));
        bool has_nodes = false;
        char device[DEVICE_ID_SIZE];

        for (size_t i = 0; i < w->n_members; i++) {
                const HealthMember *m = &w->members[i];

                entries[i] = (HostMapEntry){ *m->node ? m->node : NULL, m->name, *m->uuid ? m->uuid : NULL };
                has_nodes |= *m->node != '\0';
        }
        _cleanup_free_ char *map = must(host_map_format(entries, w->n_members));
        host_map_device_id(w->target->group, device);
        problem_cure(p, "on a cluster node%s: pcs stonith update %s pcmk_host_map=\"%s\"",
                has_nodes ? "" : ", with the node's name before each colon", device, map);
}

static const char *requester_of(const HistoryRecord *r) {
        return *r->source ? r->source : "an unknown client";
}

static void report_wrong_target(const Watch *w, const HistoryRecord *r) {
        Problem *p = fail(w, "wrong-target",
                history_record_is_fence(r) ? "the cluster fenced the wrong domain"
                                           : "the cluster asked for the wrong domain");

        problem_cause(p, "%s asked for %s, so the cluster does not map %s to %s", requester_of(r), r->target,
                node_of(w->target), w->target->name);
        suggest_host_map(w, p);
}

static void report_silence(const Watch *w, const HistoryRecord *suspect) {
        say(w, clock_usec(CLOCK_REALTIME), "no request for %s was completed", w->target->name);
        Problem *p = fail(w, "not-asked", "the cluster did not fence the domain in time");

        if (suspect->usec > 0)
                problem_cause(p, "the last request was from %s for %s: %s", requester_of(suspect),
                        *suspect->target ? suspect->target : "an unknown domain", suspect->reason);
        else
                problem_cause(p,
                        "the command was not run, the fence device is not started, or the cluster does not map %s to %s",
                        node_of(w->target), w->target->name);
        suggest_host_map(w, p);
}

static void report_request(const Watch *w, const HistoryRecord *r) {
        const char *target = *r->target ? r->target : "a domain";

        say(w, r->usec - r->duration_usec, "%s asks for %s of %s", requester_of(r),
                strcmp(r->action, "off") == 0 ? "a power-off" : "a reboot", target);
        if (!history_record_is_fence(r)) {
                say(w, r->usec, "%s%s%s", *r->result ? r->result : "refused", *r->reason ? ": " : "",
                        r->reason);
                return;
        }
        say(w, r->usec, "%s is off: %s", target,
                strcmp(r->proof, "pidfd") == 0 ? "its QEMU process has exited" : "the backend confirms it");
        if (strcmp(r->result, "rebooted") == 0)
                say(w, r->usec, "%s is started again", target);
}

static void report_journal_error(const Watch *w, int error) {
        problem_cause(fail(w, "fence-not-observed", "cannot follow the journal"), "%s", strerror(-error));
}

/* True if the target was fenced; *r is then the record. */
static bool await_fence(const Watch *w, HistoryRecord *r) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        HistoryRecord suspect = {};
        Problem *p;
        int k;

        while ((k = history_next(w->doctor->history, deadline, r)) > 0) {
                TestVerdict verdict = test_verdict(r, w->target, w->members, w->n_members, w->started_usec);

                if (verdict != TEST_UNRELATED)
                        report_request(w, r);
                switch (verdict) {
                case TEST_UNRELATED:
                        break;
                case TEST_PENDING:
                case TEST_SUSPECT:
                        suspect = *r;
                        break;
                case TEST_WRONG_TARGET:
                        report_wrong_target(w, r);
                        return false;
                case TEST_FAILED:
                        p = fail(w, "fence-failed", "the cluster's request failed");
                        problem_cause(p, "%s", r->reason);
                        problem_cure(p, "run fence-virtctl doctor, and correct what it reports");
                        return false;
                case TEST_NO_PROOF:
                        p = fail(w, "fence-not-observed", "the request proves nothing");
                        problem_cause(p, "%s %s", w->target->name,
                                history_record_is_fence(r) ? "fenced itself" : "was already off");
                        problem_cure(p,
                                "repeat the test while %s runs, and give the command on another node",
                                w->target->name);
                        return false;
                case TEST_FENCED:
                        return true;
                }
        }
        if (k < 0)
                report_journal_error(w, k);
        else
                report_silence(w, &suspect);
        return false;
}

/* A request of the old instance is recorded before its fence is, or is cancelled. */
static void await_return(const Watch *w, uint64_t fenced_usec) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        const char *name = w->target->name;
        HistoryRecord r;

        say(w, 0, "Waiting for a request from %s. The proof is saved, so you may press Ctrl-C.", name);
        while (history_next(w->doctor->history, deadline, &r) > 0)
                if (strcmp(r.source_uuid, w->target->uuid) == 0 && strcmp(r.decision, "allow") == 0 &&
                        r.usec - r.duration_usec > fenced_usec) {
                        say(w, r.usec, "%s asks again", name);
                        return;
                }
        Problem *p = problem_add(&w->doctor->checks, SEVERITY_WARN, "not-returned", name,
                "%s has sent no request since it was started", name);
        problem_cause(p,
                "it is still booting, its cluster services do not start at boot, or another node monitors the fence device");
        problem_cure(p, "check that %s has rejoined its cluster", node_of(w->target));
}

static void conclude(const Watch *w, const HistoryRecord *r, bool is_identified) {
        const char *name = w->target->name;
        Problems *checks = &w->doctor->checks;
        int k = history_add_proof(w->target->uuid, requester_of(r));

        if (k < 0)
                problem_cause(problem_add(checks, SEVERITY_WARN, "proof-not-saved", name,
                                      "cannot save the proof in " PROOF_DIR),
                        "%s", strerror(-k));
        if (strcmp(r->result, "rebooted") != 0) {
                Problem *p =
                        problem_add(checks, SEVERITY_WARN, "not-returned", name, "%s is still off", name);

                problem_cause(p, "%s",
                        strcmp(r->action, "off") == 0 ? "the cluster asked for a power-off, not for a reboot"
                                                      : r->reason);
                problem_cure(p, "start it");
        } else if (is_identified && k >= 0)
                await_return(w, r->usec);
        problem_add(checks, SEVERITY_OK, "fence-proven", name, "%s can fence %s", requester_of(r), name);
}

void test_real(Doctor *d, const HealthMember *members, size_t n, const RealTest *options) {
        Watch w = { .doctor = d, .options = options, .members = members, .n_members = n };
        HistoryRecord record;

        w.target = choose_target(&w);
        if (!w.target) {
                Problem *p = fail(&w, "no-target", "there is no domain to fence");

                problem_cause(p, "%s%s runs on this host",
                        options->target ? "no member called " : "no member",
                        options->target ? options->target : "");
                problem_cure(p, "start the member, or run this command on its host");
                return;
        }
        if (!confirm(&w)) {
                problem_cure(fail(&w, "not-confirmed", "the test was not confirmed"),
                        "type the domain's name, or use --yes");
                return;
        }
        bool is_identified = history_of_member(d->history, w.target->uuid).asked_usec > 0;
        int r = d->history ? history_follow(d->history) : -ENODATA;
        if (r < 0) {
                report_journal_error(&w, r);
                return;
        }
        w.started_usec = clock_usec(CLOCK_REALTIME);
        instruct(&w);
        if (await_fence(&w, &record))
                conclude(&w, &record, is_identified);
}
