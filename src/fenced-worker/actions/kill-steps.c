/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "actions/kill-steps.h"

#include "actions/images.h"
#include "basic/log.h"
#include "basic/names.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "qemu/hook-state.h"
#include "qemu/hung-qemu.h"
#include "qemu/procfs.h"
#include "sources/evaluate.h"
#include "sources/files.h"
#include "sources/writes.h"

/* Not every step of a migration emits an event. */
#define POLL_USEC (50 * USEC_PER_MSEC)
/* libvirt emits the stop event shortly after virDomainDestroy() returns. */
#define STOP_EVENT_USEC       (5 * USEC_PER_SEC)
#define STOP_EVENT_BRIEF_USEC USEC_PER_SEC
/* fenced-change has sent SIGKILL to a quiet domain by then, unless libvirt holds it up. */
#define QUIET_KILL_USEC (HUNG_QEMU_FLUSH_USEC + 3 * USEC_PER_SEC)
/* A save that has written its image before the destroy reports that shortly after it. */
#define SAVE_EVENT_USEC (200 * USEC_PER_MSEC)

static ActionOutcome report(Observer *o, ActionOutcome outcome, const char *error) {
        COPY_STRING(o->error, error);
        return outcome;
}

static ActionOutcome wait_briefly(Observer *o) {
        /* Before the grant, the next look at the domain begins anew. */
        if (!o->job->granted)
                o->facts.events = (Events){ .are_unsupported = o->facts.events.are_unsupported };
        (void) loop_wait(-1, &o->got_event, now_monotonic() + POLL_USEC);
        o->got_event = false;
        /* The wait for a migration is needed for the proof, and is not charged to the budget. */
        o->libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        return OUTCOME_DONE;
}

static ActionOutcome await_stop(Observer *o, uint64_t usec) {
        job_trace(o->job, "Waiting for libvirt to report why the domain has stopped.");
        (void) libvirt_await_destroy(o->libvirt, o->job->input.deadline_usec);
        (void) loop_wait(-1, &o->facts.events.has_stopped, now_monotonic() + (o->watch >= 0 ? usec : 0));
        return OUTCOME_DONE;
}

static ActionOutcome get_grant(Observer *o) {
        uint64_t asked_usec = now_monotonic();

        observer_identify(o); /* the executor checks the labels again */
        if (libvirt_begin(o->libvirt, o->job) < 0)
                return report(o, OUTCOME_REFUSED, o->job->result.message);
        o->libvirt->budget_end_usec += now_monotonic() - asked_usec;
        return OUTCOME_DONE;
}

/* So that another worker can resume the kill. */
static void record_intent(const KillActions *actions, const KillProgress *progress) {
        IntentRecord *record = &actions->intent->content;
        const Observer *o = actions->observer;

        record->phase = INTENT_KILL;
        record->progress = kill_progress_store(progress);
        record->request = o->job->input.request;
        record->run = o->target.process.instance;
        COPY_STRING(record->uri, o->libvirt->uri);
        COPY_STRING(record->labels, o->labels);
        intent_save(actions->intent);
}

static ActionOutcome begin_kill(KillActions *actions, const KillProgress *progress) {
        bool is_first_target = actions->intent->content.phase != INTENT_KILL;
        Observer *o = actions->observer;

        if (get_grant(o) != OUTCOME_DONE)
                return OUTCOME_REFUSED;
        safe_close(o->target.pidfd);
        o->target = TAKE(o->emulator, (OpenInstance){ .pidfd = -1 });
        if (is_first_target) {
                actions->intent->content.only_here = false;
                intent_set_delayed(actions->intent->uuid, false);
        }
        record_intent(
                actions, progress); /* now: a restarted executor must see that this domain is being fenced */
        observer_record_disks(o);
        if (!is_first_target)
                return OUTCOME_DONE;
        if (progress->stage == KILL_AFTER_QUIET_BEGIN)
                call_limit_begin(CALL_LIMIT_USEC, UINT64_MAX);
        actions->definition = definition_query(o, actions->intent);
        return OUTCOME_DONE;
}

/* Like wait_briefly(), a wait with a deadline of its own is not charged to the budget. */
static ChangeReply ask_to_abort(Observer *o, uint64_t answer_deadline_usec) {
        Libvirt *libvirt = o->libvirt;

        if (answer_deadline_usec <= libvirt->budget_end_usec)
                return libvirt_change(libvirt, o->uuid, CHANGE_ABORT_MIGRATION);
        call_limit_end(); /* the domain may have been quiet when the kill began */
        libvirt->budget_end_usec = min_usec(answer_deadline_usec, o->job->input.deadline_usec);
        const ChangeReply reply = libvirt_change(libvirt, o->uuid, CHANGE_ABORT_MIGRATION);
        libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        return reply;
}

static ActionOutcome abort_migration(Observer *o, const KillStep *step) {
        /* An abort that hangs keeps the domain's job, and with it the definition. */
        if (step->progress.abort == ABORT_NONE && o->job->input.request.action == ACTION_REBOOT)
                (void) libvirt_change(o->libvirt, o->uuid, CHANGE_KEEP_DEFINITION);
        const ChangeReply reply = ask_to_abort(o, step->answer_deadline_usec);

        switch (reply.error) {
        case 0:
                return reply.detail == CHANGE_ABORTED_EARLY ? OUTCOME_EARLY : OUTCOME_DONE;
        case VIR_ERR_OPERATION_TIMEOUT:
                return OUTCOME_STUCK;
        default:
                return report(o, reply.error == VIR_ERR_OPERATION_INVALID ? OUTCOME_REFUSED : OUTCOME_FAILED,
                        reply.message);
        }
}

/* Unless the domain is quiet, this blocks as long as libvirt does: usually 0.2 s, and up to 0.8 s for a process that does not exit on SIGTERM
 * (hung-qemu.h). VIR_DOMAIN_DESTROY_GRACEFUL would not help: libvirt 9.0 eventually kills anyway, and later versions give up. */
static ActionOutcome destroy_domain(Observer *o, bool is_quiet) {
        ChangeKind kind = definition_is_needed(o, o->intent) ? CHANGE_KILL_FOR_REBOOT : CHANGE_KILL;

        (void) loop_wait(-1, NULL, 0); /* dispatches the events that have arrived */
        o->facts.events.has_stopped = false;
        observer_explain_wait(o, CAUSE_NOT_EXITED); /* the request may have little time left */
        const ChangeReply reply =
                is_quiet ? libvirt_kill_quiet(o->libvirt, o->uuid, kind, now_monotonic() + QUIET_KILL_USEC)
                         : libvirt_change(o->libvirt, o->uuid, kind);
        if (is_quiet && reply.error != 0)
                observer_explain_wait(o, CAUSE_NOT_EXITED);
        switch (reply.error) {
        case 0:
                return reply.detail == CHANGE_EXITED ? OUTCOME_EXITED : OUTCOME_DONE;
        case VIR_ERR_ACCESS_DENIED:
        case VIR_ERR_OPERATION_DENIED:
        case VIR_ERR_NO_SUPPORT:
                return report(o, OUTCOME_REFUSED, reply.message);
        default:
                return report(o, OUTCOME_FAILED, reply.message);
        }
}

static ActionOutcome signal_domain(Observer *o) {
        ChangeRequest request = { .kind = definition_is_needed(o, o->intent) ? CHANGE_SIGNAL_FOR_REBOOT
                                                                             : CHANGE_SIGNAL };

        request.trace = trace_pass_on(o->libvirt->trace);
        COPY_STRING(request.uuid, o->uuid);
        job_trace(o->job, "Waiting for fenced-change to end QEMU with signals.");
        observer_explain_wait(o, CAUSE_NOT_EXITED);
        ChangeReply reply = libvirt_ask_helper(o->libvirt, &request, NULL);
        if (reply.error == VIR_ERR_SYSTEM_ERROR &&
                !process_exits_within(o->target.pidfd, 0)) /* fenced-change has died */
                reply = libvirt_ask_helper(o->libvirt, &request, NULL);
        if (reply.error == 0)
                return OUTCOME_DONE;
        return report(o, reply.error == VIR_ERR_OPERATION_FAILED ? OUTCOME_UNPROVEN : OUTCOME_REFUSED,
                reply.message);
}

/* For the drivers whose images fenced-gate cannot keep. */
static ActionOutcome delete_image(Observer *o) {
        const ChangeReply reply = libvirt_change(o->libvirt, o->uuid, CHANGE_REMOVE_MANAGED_SAVE);

        if (reply.error == 0)
                return reply.detail == CHANGE_NO_IMAGE ? OUTCOME_NEEDLESS : OUTCOME_DONE;
        return reply.error == VIR_ERR_NO_DOMAIN || reply.error == VIR_ERR_NO_SUPPORT
                       ? OUTCOME_NEEDLESS
                       : report(o, OUTCOME_FAILED, reply.message);
}

static ActionOutcome set_image_aside(Observer *o) {
        /* If a save ends after the removal, libvirt reports an image that does not exist. */
        if (o->facts.image != PRESENCE_YES && o->watch >= 0)
                (void) loop_wait(-1, &o->got_saved_event, now_monotonic() + SAVE_EVENT_USEC);
        o->facts.events.has_paused = o->facts.events.are_missing = false;
        if (o->site.method != PROOF_BY_PIDFD)
                return delete_image(o);
        bool was_reported = virDomainHasManagedSaveImage(o->domain, 0) != 0;
        int r = libvirt_discard_image(o->job, o->domain);

        if (r >= 0)
                return was_reported ? OUTCOME_DONE : OUTCOME_NEEDLESS;
        /* The job stays queued, so the hook refuses an image that libvirt has yet to report. */
        if (r == -ETIME && !was_reported && hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE)
                return OUTCOME_NEEDLESS;
        return report(o, OUTCOME_FAILED,
                r == -ETIME ? "fence-virt-gate.service does not answer" : "see journalctl -t fenced-gate");
}

static ActionOutcome record_end(Observer *o) {
        const QemuDomain qemu = observer_qemu(o);
        _cleanup_close_ int successor = qemu_pidfd_open(&qemu, &(pid_t){ 0 });

        /* The marker and the end of the log are then no longer about the target. */
        if (successor >= 0 && !process_exits_within(successor, 0))
                return OUTCOME_DONE;
        stale_marker_record(o->uuid);
        /* Before the clean-up, the log is left to the hook, which spares the usual fence a second fenced-change. */
        bool hook_is_due =
                !o->facts.events.has_stopped && hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE;
        if (o->site.method != PROOF_BY_PIDFD || hook_is_due)
                return OUTCOME_DONE;
        observe_log(o);
        int r = o->facts.log.end > LOG_END_HERE && !o->facts.log.is_accounted
                        ? log_mark_record(DIR_KILLED, o->uuid, o->facts.log.mark)
                        : 0;
        if (r < 0)
                log_warning_errno(r,
                        "Cannot record in " KILLED_DIR
                        " that %s was destroyed: %m. Until it is started here again, it is treated as possibly running on another host.",
                        o->name);
        return r < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

static ActionOutcome note_fence(const Observer *o) {
        return o->site.method != PROOF_BY_PIDFD || libvirt_note_fence(o->uuid, o->name) >= 0
                       ? OUTCOME_DONE
                       : OUTCOME_FAILED;
}

ActionOutcome kill_step_execute(KillActions *actions, const KillStep *step) {
        Observer *o = actions->observer;

        assert(o->job->granted || !step_needs_grant(step->kind));
        if (step->kind >= STEP_ABORT && step->kind <= STEP_SIGNAL)
                record_intent(actions, &step->progress);
        switch (step->kind) {
        case STEP_WAIT:
                return wait_briefly(o);
        case STEP_AWAIT_STOP:
                return await_stop(o, STOP_EVENT_USEC);
        case STEP_AWAIT_STOP_BRIEFLY:
                return await_stop(o, STOP_EVENT_BRIEF_USEC);
        case STEP_GRANT:
                return get_grant(o);
        case STEP_BEGIN:
                return begin_kill(actions, &step->progress);
        case STEP_ABORT:
                return abort_migration(o, step);
        case STEP_DESTROY:
        case STEP_DESTROY_QUIET:
                return destroy_domain(o, step->kind == STEP_DESTROY_QUIET);
        case STEP_SIGNAL:
                return signal_domain(o);
        case STEP_SET_ASIDE:
                return set_image_aside(o);
        case STEP_RECORD_END:
                return record_end(o);
        default:
                assert(step->kind == STEP_NOTE_FENCE);
                return note_fence(o);
        }
}
