/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Decides how long a job waits for libvirt. For qemu:///system, its handler runs up to three times:
 *
 *   with libvirt   as long as that answers each call within CALL_LIMIT_USEC
 *   without it     so that the rules have only its files and the kernel
 *   with it again  if those did not suffice, until the deadline. If it stays silent, the reply is the reason why they did not */

#include "jobs/run.h"

#include "basic/names.h"
#include "intent-file.h"
#include "jobs/handlers.h"
#include "libvirt/call-limit.h"
#include "libvirt/cleanup.h"
#include "libvirt/lookup.h"
#include "libvirt/reports.h"
#include "libvirt/silence.h"
#include "protocol/wire.h"
#include "qemu/daemon-uri.h"

#include <stdio.h>

/* A call that has exceeded its limit still occupies a thread of libvirtd. While silence_is_recent(), jobs for
 * the domain of that call therefore begin without libvirt, and all other jobs limit their calls to this. */
#define SILENT_LIMIT_USEC (250 * USEC_PER_MSEC)
/* libvirt notices an exit within 200 ms. */
#define CLEANUP_USEC (600 * USEC_PER_MSEC)
/* The executor gives up on a job at its deadline. */
#define REPLY_MARGIN_USEC (150 * USEC_PER_MSEC)

#define SILENT "libvirt does not answer"

/* Succeeds if the fence of a quiet domain would. */
static int libvirt_ping(Libvirt *libvirt, Job *job) {
        _cleanup_(reports_done) Reports none = {}; /* no domain has the name "/" */
        unsigned long version;

        if (!libvirt->connection)
                return reports_read(libvirt, "/", READ_DEFINITIONS, &none) >= 0 && none.can_signal
                               ? job_set_result(job, WORKER_OK, SILENT "; fences use signals")
                               : -ENOTCONN;
        if (virConnectGetLibVersion(libvirt->connection, &version) < 0)
                return libvirt_fail(libvirt, job, "Cannot get the libvirt version");
        job->result.result = WORKER_OK;
        return 0;
}

static const struct {
        int (*run)(Libvirt *libvirt, Job *job);
        bool needs_libvirt;
} handlers[_WORKER_JOB_MAX] = {
        [WORKER_JOB_PING] = { libvirt_ping },
        [WORKER_JOB_RESOLVE] = { libvirt_resolve },
        [WORKER_JOB_ACT] = { libvirt_act },
        [WORKER_JOB_LIST] = { libvirt_list },
        [WORKER_JOB_IDENTIFY_PROCESS] = { libvirt_identify_process },
        [WORKER_JOB_IDENTIFY_CID] = { libvirt_identify_cid },
        [WORKER_JOB_IDENTIFY_PORT] = { libvirt_identify_port },
        [WORKER_JOB_IDENTIFY_MAC] = { libvirt_identify_mac },
        [WORKER_JOB_LIST_PORTS] = { libvirt_list_ports, true },
        [WORKER_JOB_FINISH] = { libvirt_finish },
        [WORKER_JOB_LIST_SHARED] = { libvirt_list_shared, true },
        [WORKER_JOB_ABSENCE] = { libvirt_absence },
};

/* The status is to show that libvirt is down. */
static bool needs_libvirt(const Job *job) {
        return job->input.flags & WORKER_JOB_CHECK_CHANGE || handlers[job->input.kind].needs_libvirt;
}

static void clear_result(Libvirt *libvirt, Job *job) {
        domain_list_done(&libvirt->listed);
        job_done(job);
        job_reset(job);
}

/* The name of the domain that the job is about, if it is known without libvirt. A domain that was killed is in the intent log. */
static void find_target_name(const Job *job, char ret[static WORKER_NAME_SIZE]) {
        const char *name = job->input.kind == WORKER_JOB_ACT ? job->input.request.name : "";
        IntentRecord record;

        if (job->input.kind == WORKER_JOB_RESOLVE || job->input.kind == WORKER_JOB_ABSENCE)
                name = job->input.target;
        if (wire_is_uuid(name)) {
                intent_log_peek(name, &record);
                name = record.request.name;
        }
        (void) snprintf(ret, WORKER_NAME_SIZE, "%s", name);
}

typedef enum Attempt {
        ATTEMPT_UNREACHABLE = 0, /* the result says why */
        ATTEMPT_SILENT, /* a call was cut off */
        ATTEMPT_AVOIDED, /* no call about the domain was made, since it would block */
        ATTEMPT_SERVED, /* the result is final */
} Attempt;

static Attempt give_up_waiting(Libvirt *libvirt, Job *job, Attempt attempt) {
        clear_result(libvirt, job);
        job_set_result(job, WORKER_UNREACHABLE, SILENT);
        return attempt;
}

/* After a libvirtd restart, an idle connection is only found to be dead when it is used. So if the connection is lost
 * before anything was changed, the handler is retried on a new one. cleaned_up: NULL, or the name of a domain to wait for. */
static Attempt ask_libvirt(Libvirt *libvirt, Job *job, const char *cleaned_up) {
        for (int tries = 0; tries < 2; tries++) {
                clear_result(libvirt, job);
                bool is_connected = libvirt_connect(libvirt, job) >= 0;
                if (is_connected && cleaned_up &&
                        !cleanup_await(job, cleaned_up, now_monotonic() + CLEANUP_USEC))
                        return give_up_waiting(libvirt, job, ATTEMPT_AVOIDED);
                libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
                int r = is_connected ? handlers[job->input.kind].run(libvirt, job) : -ENOTCONN;

                /* The handler may have taken a call that was cut off for an answer. */
                if (call_limit_is_exceeded() && !job->has_asked)
                        return give_up_waiting(libvirt, job, ATTEMPT_SILENT);
                if (r != -ENOTCONN)
                        return ATTEMPT_SERVED;
                if (!is_connected)
                        return ATTEMPT_UNREACHABLE;
                libvirt_disconnect(libvirt);
        }
        job->result.result = WORKER_UNREACHABLE;
        return ATTEMPT_UNREACHABLE;
}

/* usec: UINT64_MAX for all the time that is left. */
static Attempt ask_libvirt_within(Libvirt *libvirt, Job *job, uint64_t usec, const char *cleaned_up) {
        call_limit_begin(
                usec, usec == UINT64_MAX ? job->input.deadline_usec - REPLY_MARGIN_USEC : UINT64_MAX);
        Attempt attempt = ask_libvirt(libvirt, job, cleaned_up);
        call_limit_end();
        if (call_limit_is_exceeded())
                silence_suspect_hook();
        if (attempt != ATTEMPT_SERVED || call_limit_is_exceeded())
                libvirt_disconnect(libvirt);
        return attempt;
}

/* Returns false if the job needs libvirt after all. Its result is then the handler's reason for that, or the
 * earlier failure to reach libvirt if the handler gives none. */
static bool serve_without_libvirt(Libvirt *libvirt, Job *job) {
        const WorkerEvent failure = job->result;

        job_trace(job, "Doing without libvirt: %s.", failure.message);
        clear_result(libvirt, job);
        assert(!libvirt->connection);
        libvirt->is_read_only = true;
        libvirt->proof_method = PROOF_BY_PIDFD;
        int r = handlers[job->input.kind].run(libvirt, job);
        call_limit_end();
        if (r == -ENOTCONN && job->result.result != WORKER_UNREACHABLE)
                job->result = failure;
        return r != -ENOTCONN;
}

/* A survey has twice the time that it waits. */
static uint64_t limit_of_needed_libvirt(const Job *job) {
        uint64_t now = now_monotonic(), deadline_usec = job->input.deadline_usec;

        return job->input.flags & WORKER_JOB_CHECK_CHANGE && deadline_usec > now + CALL_LIMIT_USEC
                       ? (deadline_usec - now) / 5 * 2
                       : UINT64_MAX;
}

static Attempt ask_libvirt_first(Libvirt *libvirt, Job *job) {
        const char *target = job->input.kind == WORKER_JOB_ACT ? job->input.request.uuid : job->input.target;
        bool was_silent = silence_is_recent();
        char name[WORKER_NAME_SIZE];

        find_target_name(job, name);
        if (was_silent && (silence_was_about(target) || silence_was_about(name))) {
                libvirt_disconnect(libvirt);
                return give_up_waiting(libvirt, job, ATTEMPT_AVOIDED);
        }
        Attempt attempt =
                ask_libvirt_within(libvirt, job, was_silent ? SILENT_LIMIT_USEC : CALL_LIMIT_USEC, name);
        if (attempt == ATTEMPT_SILENT)
                silence_record(target);
        return attempt;
}

static void run_locally(Libvirt *libvirt, Job *job) {
        if (needs_libvirt(job)) {
                (void) ask_libvirt_within(libvirt, job, limit_of_needed_libvirt(job), NULL);
                return;
        }
        Attempt attempt = ask_libvirt_first(libvirt, job);
        libvirt->is_unreachable = attempt == ATTEMPT_UNREACHABLE;
        /* A start can wait for a libvirt that is busy, but one that is stopped needs the administrator. */
        if (libvirt->is_unreachable && job->input.kind == WORKER_JOB_ACT &&
                job->input.request.action == ACTION_ON)
                return;
        if (attempt == ATTEMPT_SERVED || job->has_asked || serve_without_libvirt(libvirt, job) ||
                attempt == ATTEMPT_UNREACHABLE || job->has_asked)
                return;
        const WorkerEvent refusal = job->result;
        job_trace(job, "Waiting for libvirt: %s", refusal.message);
        silence_suspect_hook();
        if (ask_libvirt_within(libvirt, job, UINT64_MAX, NULL) != ATTEMPT_SERVED)
                job->result = refusal;
}

void libvirt_run(Libvirt *libvirt, Job *job) {
        libvirt->trace = fence_request_trace(&job->input.request);
        if (uri_is_local_qemu(libvirt->uri))
                run_locally(libvirt, job);
        else
                (void) ask_libvirt(libvirt, job, NULL);
}
