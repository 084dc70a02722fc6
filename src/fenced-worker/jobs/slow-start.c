/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Serves requests for a domain that is being started, which may take minutes or hang. Avoids libvirt meanwhile:
 * while a hook script runs, a lookup of the domain blocks, and holds a lock that the start of any other domain needs. */

#include "jobs/slow-start.h"

#include "basic/file-io.h"
#include "basic/names.h"
#include "jobs/permit.h"
#include "jobs/start.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "libvirt/reports.h"
#include "protocol/wire.h"
#include "rules/start-meet.h"
#include "state/files.h"

/* Shorter than the executor's wait for a start. */
#define SLOW_USEC (4 * USEC_PER_SEC)
#define POLL_USEC PENDING_SLOW_POLL_USEC

/* An autostart has no intent, and a cancelled start no record. */
static bool identify_start(Libvirt *libvirt, const char *uuid, WorkerEvent *ret) {
        _cleanup_(reports_done) Reports domains = {};
        IntentRecord record;

        COPY_STRING(ret->uuid, uuid);
        intent_log_peek(uuid, &record);
        if (streq(record.uri, libvirt->uri) && !held_has_instance_since(uuid, "", record.run.started_usec)) {
                COPY_STRING(ret->name, record.request.name);
                memcpy(ret->labels, record.labels, sizeof(ret->labels));
                return true;
        }
        const ReportedDomain *domain = reports_read(libvirt, uuid, READ_DEFINITIONS, &domains) < 0
                                               ? NULL
                                               : reports_find(&domains, uuid);
        if (!domain)
                return false;
        COPY_STRING(ret->name, domain->report.name);
        COPY_STRING(ret->labels, domain->report.labels);
        return true;
}

static bool find_start(Libvirt *libvirt, const char *target, WorkerEvent *ret) {
        _cleanup_listing_ StateListing leases = state_list(DIR_LEASES);

        for (const char *uuid; (uuid = state_next(&leases));) {
                if (!start_is_being_attempted(libvirt, uuid))
                        continue;
                const HeldStart held = held_read(uuid);
                if (wire_is_uuid(target) ? !uuid_equal(target, uuid)
                                         : held.name[0] && !streq(held.name, target))
                        continue;
                if (identify_start(libvirt, uuid, ret) && (wire_is_uuid(target) || streq(ret->name, target)))
                        return true;
        }
        return false;
}

bool libvirt_resolve_slow_start(Libvirt *libvirt, Job *job) {
        WorkerEvent found = job->result;

        if (!find_start(libvirt, job->input.target, &found))
                return false;
        job_trace(job, "Waiting for a start of the domain that is in progress.");
        while (now_boottime() < held_last_progress(found.uuid).attempt_usec + SLOW_USEC &&
                now_monotonic() + 2 * POLL_USEC < job->input.deadline_usec &&
                start_is_being_attempted(libvirt, found.uuid))
                loop_sleep(POLL_USEC / 10);
        if (!start_is_being_attempted(libvirt, found.uuid))
                return false;
        job->result = found;
        job->result.result = WORKER_FOUND;
        job->result.power = POWER_ON;
        return true;
}

typedef struct MeetDecision {
        MeetStep (*rule)(PendingEvaluation *e, const Meeting *m);
        Meeting meeting;
        MeetStep step;
} MeetDecision;

static void decide_meeting(PendingEvaluation *e, void *userdata) {
        MeetDecision *decision = userdata;

        decision->step = decision->rule(e, &decision->meeting);
}

static MeetStep meet(Libvirt *libvirt, Job *job, const IntentRecord *last,
        MeetStep (*rule)(PendingEvaluation *e, const Meeting *m)) {
        const FenceRequest *request = &job->input.request;
        MeetDecision decision = { rule,
                { .action = (Action) request->action,
                        .wants_off = fence_request_wish(request) == ACTION_OFF,
                        .received_usec = request->received_usec,
                        .has_peers = job->input.flags & WORKER_JOB_HAS_PEERS,
                        .is_only_host = job->input.flags & WORKER_JOB_ONLY_HOST,
                        .has_libvirt = libvirt->connection,
                        .killed_usec = last->dead_usec,
                        .began_usec =
                                last->request.action == ACTION_ON ? last->run.started_usec : last->dead_usec,
                        .is_repeated = intent_is_repeated(last, libvirt->uri, request),
                        .may_hold_reply = permit_may_be_kill(job, last),
                        .is_unfinished = intent_is_unfinished(last, libvirt->uri),
                        .is_last_kill = intent_may_be_last(last, libvirt->uri) } };

        pending_evaluate(&(PendingObserver){ libvirt, job, .last = last }, decide_meeting, &decision);
        return decision.step;
}

static LockResult lock_result_of(MeetStep step) {
        return step == MEET_REPORT_OFF     ? LOCK_NOT_NEEDED
               : step == MEET_NEED_LIBVIRT ? LOCK_NEEDS_LIBVIRT
                                           : LOCK_TAKEN;
}

/* One look at the other worker's start. Returns LOCK_TAKEN to go on waiting. */
static LockResult meet_start(Libvirt *libvirt, Job *job, const IntentRecord *other, HeldStart *cancelled) {
        MeetStep step = meet(libvirt, job, other, start_meet_awaited);

        if (step == MEET_CANCEL_START) {
                int r = start_cancel(libvirt, job, cancelled);

                return r > 0 ? LOCK_TAKEN : r == 0 ? LOCK_FAILED : LOCK_NEEDS_LIBVIRT;
        }
        return lock_result_of(step);
}

LockResult libvirt_await_held_start(Libvirt *libvirt, Job *job, const IntentRecord *last) {
        MeetStep step;

        while ((step = meet(libvirt, job, last, start_meet_held)) == MEET_PAUSE) {
                job_reset(job);
                loop_sleep(POLL_USEC);
        }
        return lock_result_of(step);
}

LockResult libvirt_lock_domain(Libvirt *libvirt, Job *job, IntentFile *ret, HeldStart *cancelled) {
        const FenceRequest *request = &job->input.request;
        int r;

        job_trace(job, "Taking the lock of the domain, which another worker may hold.");
        while ((r = intent_open(request->uuid, ret)) == -EAGAIN) {
                IntentRecord *other = &ret->content;

                intent_log_peek(request->uuid, other);
                if (call_limit_is_exceeded() && !job->granted)
                        return LOCK_NEEDS_LIBVIRT;
                LockResult step = other->phase == INTENT_START && streq(other->uri, libvirt->uri)
                                          ? meet_start(libvirt, job, other, cancelled)
                                          : LOCK_TAKEN;
                if (step == LOCK_FAILED)
                        return step;
                job_reset(job);
                if (step != LOCK_TAKEN)
                        return step;
                loop_sleep(POLL_USEC);
        }
        if (r >= 0)
                return libvirt_await_held_start(libvirt, job, &ret->content);
        job_fail(job, "Cannot lock the intent file of the domain: %s", strerror(-r));
        return LOCK_FAILED;
}
