/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "jobs/off.h"

#include "actions/kill-steps.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "qemu/domain-lock.h"
#include "rules/trace.h"
#include "sources/evaluate.h"

#define RECONNECT_USEC (100 * USEC_PER_MSEC)

typedef struct KillDecision {
        KillRequest request;
        KillProgress progress;
        KillStep step;
} KillDecision;

static void decide(Evaluation *e, void *userdata) {
        KillDecision *decision = userdata;

        decision->step = kill_decide(e, &decision->request, decision->progress, now_monotonic());
}

/* Before the grant, run.c limits the calls. After it, only the kill of a quiet domain can do without an answer. */
static void limit_calls(const Observer *o, bool can_do_without) {
        if (!o->job->granted)
                return;
        if (can_do_without && o->site.method == PROOF_BY_PIDFD && o->libvirt->connection)
                call_limit_begin(CALL_LIMIT_USEC, UINT64_MAX);
        else
                call_limit_end();
}

static bool is_quiet(const KillProgress *progress) {
        return progress->stage == KILL_QUIET || progress->stage == KILL_AFTER_QUIET_BEGIN;
}

/* False at the deadline. */
static bool reconnect(Observer *o) {
        call_limit_end();
        while (libvirt_connect(o->libvirt, o->job) < 0)
                if (!loop_wait_interval(RECONNECT_USEC, o->job->input.deadline_usec))
                        return false;
        return true;
}

/* For an off request that has got its grant to cancel a restart, and so cannot be tried again with libvirt. True if a hook of the domain
 * was running, and has ended while the requester still waits. */
static bool outlast_hook(const Observer *o) {
        const QemuDomain qemu = observer_qemu(o);

        if (!qemu_waits_for_hook(&qemu, HOOKS_ALL))
                return false;
        job_trace(o->job, "Waiting for a hook of the domain to end.");
        while (loop_wait_interval(
                RECONNECT_USEC, o->job->input.request.deadline_usec - KILL_REPLY_MARGIN_USEC))
                if (!qemu_waits_for_hook(&qemu, HOOKS_ALL))
                        return true;
        return false;
}

/* Returns with the final step in *decision, or like observer_evaluate(). */
static int run_steps(KillActions *actions, KillDecision *decision) {
        Observer *o = actions->observer;
        const KillStep *step = &decision->step;
        /* A job that began without libvirt is tried again with it. One that has lost it after the grant cannot be. */
        bool began_with_libvirt = o->libvirt->connection;

        for (;; decision->progress = step->progress, facts_forget(&o->facts)) {
                limit_calls(o, is_quiet(&decision->progress));
                int r = observer_evaluate(o, decide, decision);
                if (r < 0)
                        return r;
                observer_trace(o, &decision->progress, step_kind_to_string(step->kind), step->cause);
                if (step->kind == STEP_NEED_LIBVIRT && o->job->granted &&
                        (began_with_libvirt || (step->cause == CAUSE_LIBVIRT_BUSY && outlast_hook(o))) &&
                        reconnect(o))
                        continue;
                if (step->kind <= STEP_NEED_LIBVIRT)
                        return 0;
                if (step->kind == STEP_WAIT && now_monotonic() >= o->job->input.deadline_usec) {
                        decision->step.kind = STEP_FAIL;
                        return 0;
                }
                if (step->kind == STEP_WAIT) {
                        observer_explain(o, step->cause);
                        job_trace(o->job, "Waiting for the state of the domain to settle. %s",
                                o->job->result.message);
                }
                limit_calls(o, step->kind == STEP_DESTROY_QUIET);
                o->facts.outcome = kill_step_execute(actions, step);
        }
}

static int take_result(const Observer *o, const KillStep *step) {
        const DomainInstance *target = &o->target.process.instance;
        WorkerEvent *result = &o->job->result;

        observer_identify(o);
        result->act.migration =
                kill_migration(&step->progress, target->pid > 0 ? now_boottime() - target->started_usec : 0);
        result->power = step->kind == STEP_FAIL_ELSEWHERE ? POWER_NOT_HERE : POWER_UNKNOWN;
        if (step->progress.finding == FINDING_TERMINATED || step->kind == STEP_SUCCEED)
                COPY_STRING(result->act.proof, proof_to_string((Proof) step->progress.proof));
        if (step->kind == STEP_SUCCEED)
                return 0;
        int r = observer_fail(o, step->cause);
        if (step->kind == STEP_FAIL_UNDEFINED)
                result->result = WORKER_NOT_FOUND;
        return r;
}

int libvirt_off(Libvirt *libvirt, Job *job, IntentFile *intent, Finding *ret_finding) {
        const FenceRequest *request = &job->input.request;
        const IntentRecord *record = &intent->content;
        Observer o = observer_new(libvirt, job, SUBJECT_UUID, request->uuid);
        KillActions actions = { &o, intent };
        KillDecision decision = { .request = { .is_exclusive =
                                                       request->action == ACTION_OFF && request->exclusive,
                                          .deadline_usec = job->input.deadline_usec,
                                          .requester_deadline_usec = request->deadline_usec },
                .progress = KILL_PROGRESS_INITIAL };

        o.intent = record;
        if (record->phase == INTENT_KILL) {
                const QemuDomain qemu = observer_qemu(&o);

                decision.progress = kill_progress_resume(record->progress);
                o.target = (OpenInstance){ qemu_instance_open(&qemu, &record->run), { record->run } };
                o.facts.events.are_missing = true;
                memcpy(o.labels, record->labels, sizeof(o.labels));
        }
        libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        int r = run_steps(&actions, &decision);
        *ret_finding = r >= 0 && decision.step.kind == STEP_SUCCEED
                               ? (Finding) decision.step.progress.finding
                               : FINDING_NONE;
        if (r >= 0)
                r = take_result(&o, &decision.step);
        /* The result no longer depends on libvirt. */
        limit_calls(&o, true);
        definition_take(&o, intent, &actions.definition);
        observer_done(&o);
        limit_calls(&o, false);
        return r;
}
