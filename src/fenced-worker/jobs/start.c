/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "jobs/start.h"

#include "basic/ellipsize.h"
#include "basic/log.h"
#include "gate/start-domain.h"
#include "gate/start-lock.h"
#include "jobs/permit.h"
#include "libvirt/event-loop.h"
#include "state/files.h"

HeldStart start_record_of(const IntentRecord *record) {
        const FenceRequest *request = &record->request;
        bool is_on = request->action == ACTION_ON;
        HeldStart held = { is_on ? HELD_ON : HELD_RESTART,
                .id = is_on ? record->run.started_usec : record->dead_usec,
                .is_transient = record->was_transient };

        COPY_STRING(held.uuid, request->uuid);
        COPY_STRING(held.name, request->name);
        held.accepted_usec = clock_usec(CLOCK_REALTIME) - (now_boottime() - held.id);
        return held;
}

static bool start_is_recorded(const Libvirt *libvirt, const HeldStart *held) {
        return has_starter(libvirt) &&
               ((state_exists(DIR_HELD, held->uuid) && held_read(held->uuid).id == held->id) ||
                       held_last_progress(held->uuid).id == held->id);
}

bool start_find_recorded(const Libvirt *libvirt, HeldStart *held) {
        if (!start_is_recorded(libvirt, held))
                return false;
        const HeldStart recorded = held_read(held->uuid);
        if (recorded.id == held->id)
                *held = recorded;
        return true;
}

bool start_hold(const Libvirt *libvirt, Job *job, const HeldStart *held) {
        if (!has_starter(libvirt))
                return false;
        int r = start_is_recorded(libvirt, held) ? 0 : held_add(held);
        if (r < 0)
                job_set_message(job, "cannot write to " GATE_HELD_DIR ": %s", strerror(-r));
        return r >= 0;
}

static StartEnd end_because(Job *job, StartEnd end, const char *reason) {
        size_t n = strlen(reason);

        job_set_message(job, "%.*s", (int) (n > 0 && reason[n - 1] == '.' ? n - 1 : n), reason);
        return end;
}

typedef struct WaitDecision {
        const HeldStart *held;
        StartWait wait;
        WaitStep step;
} WaitDecision;

static void decide_wait(PendingEvaluation *e, void *userdata) {
        WaitDecision *decision = userdata;

        decision->step = start_wait_decide(e, decision->held, decision->wait);
}

static bool end_permit(HeldStart held) {
        held.permit_end_usec = now_boottime();
        return held_add(&held) >= 0;
}

static const char *explain_end(
        const HeldStart *held, WaitReason reason, char reported[static HELD_REASON_SIZE]) {
        if (reason == WAIT_REASON_CANCELLED)
                return "an off request has ended the start, or it was cancelled";
        if (reason == WAIT_REASON_NO_REQUESTER)
                return "its requester has stopped waiting";
        /* A request that has come too late waits only briefly, and the service may be slow to start. */
        if (!reported[0] && held->permit == PERMIT_KILL && held->permit_end_usec == 0)
                ellipsize(reported, HELD_REASON_SIZE, "%s" START_ONLY_HOST_ADVICE,
                        start_cause_text(START_CAUSE_TOO_LATE));
        return reported[0] ? reported : start_cause_text(START_CAUSE_NONE);
}

static StartEnd await_starter(Libvirt *libvirt, Job *job, const HeldStart *held, uint64_t until_usec) {
        PendingObserver o = { libvirt, job, held };
        WaitDecision decision = { held,
                start_wait_begin(held, job->input.request.action == ACTION_ON, now_boottime(), until_usec) };
        const WaitStep *step = &decision.step;
        char reported[HELD_REASON_SIZE] = "";

        job_trace(job, "Waiting for fence-virt-start.service to start the domain.");
        for (;;) {
                pending_evaluate(&o, decide_wait, &decision);
                if (!decision.wait.has_given_up) /* later reports tell only of that */
                        COPY_STRING(reported, o.reason);
                decision.wait = step->wait;
                switch (step->kind) {
                case WAIT_STEP_PAUSE:
                        loop_sleep(step->pause_usec);
                        break;
                case WAIT_STEP_END_PERMIT:
                        decision.wait.has_failed = !end_permit(*held);
                        break;
                case WAIT_STEP_RELEASE_REPLY:
                        job_release_reply(job);
                        break;
                case WAIT_STEP_END:
                        return step->end == START_END_RUNNING
                                       ? step->end
                                       : end_because(
                                                 job, step->end, explain_end(held, step->reason, reported));
                }
        }
}

/* xml: the definition that this worker has kept. Otherwise fenced-change may have one. */
static ChangeReply ask_libvirt_to_start(
        Libvirt *libvirt, const HeldStart *held, const StartFacts *facts, const char *xml) {
        if (xml && (held->kind == HELD_RESTART || facts->domain == START_DOMAIN_UNDEFINED))
                return change_restart(libvirt->connection, held->uuid, xml);
        return libvirt_change(
                libvirt, held->uuid, held->kind == HELD_RESTART ? CHANGE_RESTART : CHANGE_START);
}

static StartProgress attempt(Libvirt *libvirt, Job *job, const IntentFile *intent, const HeldStart *held,
        const StartFacts *facts, StartProgress progress) {
        progress = start_attempt_begin(progress, now_boottime());
        const ChangeReply reply = ask_libvirt_to_start(libvirt, held, facts, intent->xml);
        bool is_connected = !libvirt_is_lost(libvirt) && (!libvirt->is_read_only || libvirt->change_fd >= 0);

        job_set_message(job, "%s", reply.message);
        return start_attempt_end(
                held, progress, start_result_of(&reply, is_connected, libvirt->version), now_boottime());
}

static StartDaemon connect_to_libvirt(Libvirt *libvirt, Job *job) {
        if (libvirt_is_lost(libvirt))
                libvirt_disconnect(libvirt);
        return libvirt_connect(libvirt, job) < 0 ? START_DAEMON_SILENT : START_DAEMON_ANSWERS;
}

/* A kill ends when a local QEMU has exited, and libvirt may report that instance as running for a while. Elsewhere only libvirt can tell. */
static bool finds_qemu(const Libvirt *libvirt, const FenceRequest *request, StartDomain domain) {
        return libvirt->proof_method == PROOF_BY_PIDFD ? request_has_qemu(request)
                                                       : domain >= START_DOMAIN_STARTING;
}

/* No other host can be asked after the request has taken its lock. */
static StartEnd start_directly(Libvirt *libvirt, Job *job, const IntentFile *intent, HeldStart held,
        StartProgress progress, uint64_t until_usec) {
        for (StartFacts facts = {};;) {
                facts.is_only_host = job->input.flags & WORKER_JOB_ONLY_HOST;
                facts.now_usec = now_boottime();
                const StartStep step = start_decide(&held, &progress, &facts);
                bool has_error = step.cause == START_CAUSE_FAILED || step.cause == START_CAUSE_INTERRUPTED;

                if (step.kind == START_STEP_CONNECT)
                        facts.daemon = connect_to_libvirt(libvirt, job);
                else if (step.kind == START_STEP_LOOK_UP) {
                        start_look_up(libvirt->connection, &held, &facts);
                        facts.has_qemu = finds_qemu(libvirt, &job->input.request, facts.domain);
                        facts.image = IMAGE_NONE; /* the kill has deleted it */
                } else if (step.kind == START_STEP_ATTEMPT) {
                        progress = attempt(libvirt, job, intent, &held, &facts, progress);
                        until_usec = start_wait_after_attempt(until_usec, now_boottime());
                        facts = (StartFacts){};
                } else if (step.kind == START_STEP_FINISH)
                        return START_END_RUNNING;
                else if (step.kind == START_STEP_WAIT &&
                         start_cause_class(step.cause) == START_WAITS_BRIEFLY &&
                         facts.now_usec < until_usec) {
                        loop_sleep(PENDING_SLOW_POLL_USEC);
                        facts = (StartFacts){};
                } else if (has_error || (progress.stage == START_STAGE_WAITING && progress.n_attempts > 0 &&
                                                !progress.is_unanswered))
                        return START_END_DROPPED; /* libvirt's error says more */
                else
                        return end_because(job, START_END_DROPPED, start_cause_text(step.cause));
        }
}

StartEnd start_and_wait(
        Libvirt *libvirt, Job *job, IntentFile *intent, const HeldStart *held, uint64_t until_usec) {
        IntentRecord *record = &intent->content;
        StartEnd end = START_END_DROPPED;
        pid_t pid = -1;

        assert(job->granted);
        /* After a kill, `run` is still its target. */
        bool is_resumed =
                job->fd < 0 && record->run.pid == 0 && record->run.started_usec > record->dead_usec;
        if (record->run.pid != 0 || record->run.started_usec == 0)
                record->run = (DomainInstance){ .started_usec = now_boottime() };
        intent_save(intent);
        if (held->permit != PERMIT_NONE)
                start_lock_remove(
                        intent->uuid, UINT64_MAX); /* left by another host's failed attempt to start it */
        if (!has_starter(libvirt))
                end = start_directly(libvirt, job, intent, *held,
                        (StartProgress){ held->id, .is_unanswered = is_resumed }, until_usec);
        else if (start_hold(libvirt, job, held)) {
                permit_early_reply(job, held);
                end = await_starter(libvirt, job, held, until_usec);
        }
        record->started = end == START_END_RUNNING;
        safe_close(request_open_qemu(&record->request, &pid));
        record->run.pid = pid;
        return end;
}

/* The fence of a running guest on a single host does not wait for its disk: a stored record would have ended with that start. */
static bool may_have_record(const Libvirt *libvirt, const Job *job) {
        const FenceRequest *request = &job->input.request;

        if (job->input.flags & WORKER_JOB_HAS_PEERS || start_is_being_attempted(libvirt, request->uuid) ||
                !request_has_qemu(request))
                return held_exists(request->uuid);
        return state_exists(DIR_HELD, request->uuid);
}

/* Ends a standby record, in the order of held_cancel(). That changes nothing about the guest, and so needs no grant. */
static bool has_start_to_cancel(const Libvirt *libvirt, const Job *job) {
        const char *uuid = job->input.request.uuid;

        if (may_have_record(libvirt, job) || start_is_being_attempted(libvirt, uuid))
                return true;
        return standby_remove(uuid) < 0 || state_exists(DIR_HELD, uuid);
}

int start_cancel(Libvirt *libvirt, Job *job, HeldStart *cancelled) {
        const FenceRequest *request = &job->input.request;

        if (!has_starter(libvirt) || !has_start_to_cancel(libvirt, job))
                return 1;
        if (!libvirt->connection && !job->granted && start_is_being_attempted(libvirt, request->uuid))
                return libvirt_fail_needed(job, "it is being started");
        if (libvirt_begin(libvirt, job) < 0)
                return 0;
        const HeldStart held = held_read(request->uuid);
        if (held.kind != HELD_NONE)
                *cancelled = held;
        int r = held_cancel(request->uuid);
        if (r < 0)
                return job_fail(job, "Nothing was done: cannot cancel the held start of the domain: %s",
                        strerror(-r));
        if (start_is_being_attempted(libvirt, request->uuid))
                job_trace(job, "Waiting for a start of the domain that is in progress.");
        while (start_is_being_attempted(libvirt, request->uuid) && !request_has_qemu(request))
                if (!loop_wait_interval(2 * PENDING_POLL_USEC, job->input.deadline_usec))
                        return job_fail(
                                job, "The start of the domain is cancelled, but libvirt does not end it");
        return 1;
}

void start_settle_off(const Libvirt *libvirt, const Job *job, const HeldStart *cancelled, bool is_off) {
        HeldStart held = *cancelled;

        if (!has_starter(libvirt))
                return;
        /* The start of a running guest has ended the warning, so its fence need not wait for the disk. */
        if (is_off && job->result.result != WORKER_OFF_PROVEN)
                (void) dropped_remove(job->input.request.uuid);
        /* With peers, an off request that has succeeded on another host meanwhile would not be seen here. */
        if (is_off || held.kind != HELD_RESTART || job->input.flags & WORKER_JOB_HAS_PEERS)
                return;
        /* Its reboot has replied by now, so only the warning is left of it. */
        if (held.permit == PERMIT_KILL)
                held.permit_end_usec = now_boottime();
        int r = held_add(&held);
        if (r < 0)
                log_warning_errno(r, "Failed to restore the held restart of %s: %m", held.name);
}
