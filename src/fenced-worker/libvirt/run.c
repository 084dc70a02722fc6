/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Chooses who serves a job. For qemu:///system, these are tried in turn:
 *
 *   libvirt   as long as it answers each call within CALL_LIMIT_USEC
 *   direct    from its files and the kernel, if they suffice
 *   libvirt   again, until the deadline. If it stays silent, the reply is the reason why they did not suffice */

#include "basic/hash.h"
#include "basic/marker.h"
#include "basic/names.h"
#include "libvirt/backend.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "protocol/wire.h"
#include "qemu/daemon-uri.h"

#include <stdio.h>

/* Its files say when libvirt was last silent at all, and about which domains. A call that was cut off keeps a thread of libvirtd, so such a
 * domain is served directly for a while. Other jobs, like the later ones of the same request, do not wait as long meanwhile. */
#define SILENT_DIR           EXEC_RUN_DIR "/silent"
#define SILENT_AT_ALL        "any"
#define SILENT_RECENTLY_USEC (5 * USEC_PER_SEC)
#define SILENT_LIMIT_USEC    (250 * USEC_PER_MSEC)
#define HOOK_POLL_USEC       (100 * USEC_PER_MSEC)
/* libvirt notices an exit within 200 ms. */
#define CLEANUP_USEC (600 * USEC_PER_MSEC)
/* The executor gives up on a job at its deadline. */
#define REPLY_MARGIN_USEC (150 * USEC_PER_MSEC)

#define SILENT "libvirt does not answer"

enum { SILENT_FILES_MAX = 1024, SILENT_FILE_SIZE = 16 };

typedef int (*JobHandler)(Libvirt *libvirt, Job *job);

static int libvirt_ping(Libvirt *libvirt, Job *job) {
        unsigned long version;

        if (virConnectGetLibVersion(libvirt->connection, &version) < 0)
                return libvirt_fail(libvirt, job, "Cannot get the libvirt version");
        job->result.result = WORKER_OK;
        return 0;
}

/* Succeeds if a fence of a quiet domain would. */
static int direct_ping(Libvirt *libvirt, Job *job) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};

        if (direct_read(libvirt, "/", READ_DEFINITIONS, &domains) < 0 ||
                !domains.can_signal) /* no domain has that name */
                return -ENOTCONN;
        return job_set_result(job, WORKER_OK, SILENT "; fences use signals");
}

static const struct {
        JobHandler libvirt, direct;
} handlers[_WORKER_JOB_MAX] = {
        [WORKER_JOB_PING] = { libvirt_ping, direct_ping },
        [WORKER_JOB_RESOLVE] = { libvirt_resolve, direct_resolve },
        [WORKER_JOB_ACT] = { libvirt_act, libvirt_act },
        [WORKER_JOB_LIST] = { libvirt_list, direct_list },
        [WORKER_JOB_IDENTIFY_PROCESS] = { libvirt_identify_process, direct_identify_process },
        [WORKER_JOB_IDENTIFY_CID] = { libvirt_identify_cid, direct_identify_cid },
        [WORKER_JOB_IDENTIFY_PORT] = { libvirt_identify_port, direct_identify_port },
        [WORKER_JOB_LIST_PORTS] = { libvirt_list_ports },
        [WORKER_JOB_FINISH] = { libvirt_finish, libvirt_finish },
        [WORKER_JOB_LIST_SHARED] = { libvirt_list_shared },
        [WORKER_JOB_ABSENCE] = { libvirt_absence, libvirt_absence },
};

/* The status is to show that libvirt is down, and only libvirt can start a domain. */
static JobHandler find_direct_handler(const Job *job) {
        bool is_start = job->input.kind == WORKER_JOB_ACT && job->input.request.action == ACTION_ON;

        return is_start || job->input.flags & WORKER_JOB_CHECK_CHANGE ? NULL
                                                                      : handlers[job->input.kind].direct;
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
                intent_log_peek(INTENT_LOG_DIR, name, &record);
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
                int r = is_connected ? handlers[job->input.kind].libvirt(libvirt, job) : -ENOTCONN;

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

static Attempt ask_libvirt_within(Libvirt *libvirt, Job *job, uint64_t usec, const char *cleaned_up) {
        call_limit_begin(usec, job->input.deadline_usec - REPLY_MARGIN_USEC);
        Attempt attempt = ask_libvirt(libvirt, job, cleaned_up);
        call_limit_end();
        if (attempt != ATTEMPT_SERVED || call_limit_is_exceeded())
                libvirt_disconnect(libvirt);
        return attempt;
}

/* If it is not served, the result is the better of the two reasons. */
static bool serve_directly(Libvirt *libvirt, Job *job, JobHandler handler) {
        const WorkerEvent failure = job->result;

        job_trace(job, "Doing without libvirt: %s.", failure.message);
        clear_result(libvirt, job);
        libvirt->is_direct = libvirt->is_read_only = true;
        libvirt->proof_method = PROOF_BY_PIDFD;
        int r = handler(libvirt, job);
        call_limit_end();
        libvirt->is_direct = false;
        if (r == -ENOTCONN && job->result.result != WORKER_UNREACHABLE)
                job->result = failure;
        return r != -ENOTCONN;
}

/* A survey has twice the time that it waits. */
static uint64_t limit_without_direct(const Job *job) {
        uint64_t now = now_monotonic(), deadline_usec = job->input.deadline_usec;

        return job->input.flags & WORKER_JOB_CHECK_CHANGE && deadline_usec > now + CALL_LIMIT_USEC
                       ? (deadline_usec - now) / 5 * 2
                       : UINT64_MAX;
}

static bool was_silent(const char *file) {
        uint64_t usec = marker_time(SILENT_DIR, file), now = clock_usec(CLOCK_REALTIME);

        return usec <= now && now - usec < SILENT_RECENTLY_USEC;
}

/* Domains share the files, so that their number is limited. */
static const char *silent_file(const char *domain, char ret[static SILENT_FILE_SIZE]) {
        (void) snprintf(ret, SILENT_FILE_SIZE, "%u", node_number(domain) % SILENT_FILES_MAX);
        return ret;
}

static Attempt ask_libvirt_first(Libvirt *libvirt, Job *job) {
        const char *target = job->input.kind == WORKER_JOB_ACT ? job->input.request.uuid : job->input.target;
        bool is_in_trouble = was_silent(SILENT_AT_ALL);
        char name[WORKER_NAME_SIZE], file[SILENT_FILE_SIZE];

        find_target_name(job, name);
        if (is_in_trouble && ((target[0] && was_silent(silent_file(target, file))) ||
                                     (name[0] && was_silent(silent_file(name, file))))) {
                libvirt_disconnect(libvirt);
                return give_up_waiting(libvirt, job, ATTEMPT_AVOIDED);
        }
        Attempt attempt =
                ask_libvirt_within(libvirt, job, is_in_trouble ? SILENT_LIMIT_USEC : CALL_LIMIT_USEC, name);
        /* Otherwise a libvirt that is merely slow would never get the full time again. */
        if (attempt == ATTEMPT_SILENT && !is_in_trouble)
                (void) marker_touch(SILENT_DIR, SILENT_AT_ALL, false);
        if (attempt == ATTEMPT_SILENT && target[0])
                (void) marker_touch(SILENT_DIR, silent_file(target, file), false);
        return attempt;
}

/* A lookup would keep a thread of libvirtd for as long as the hook runs. False at the deadline. */
static bool await_site_hook(const Job *job) {
        const QemuDomain qemu = libvirt_qemu_domain(job);

        while (qemu.name[0] && qemu_hook_precedes_start(&qemu)) {
                if (now_monotonic() + HOOK_POLL_USEC + REPLY_MARGIN_USEC >= job->input.deadline_usec)
                        return false;
                loop_sleep(HOOK_POLL_USEC);
        }
        return true;
}

static void run_locally(Libvirt *libvirt, Job *job) {
        JobHandler direct = find_direct_handler(job);

        if (!direct) {
                (void) ask_libvirt_within(libvirt, job, limit_without_direct(job), NULL);
                return;
        }
        Attempt attempt = ask_libvirt_first(libvirt, job);
        if (attempt == ATTEMPT_SERVED || job->has_asked || serve_directly(libvirt, job, direct) ||
                attempt == ATTEMPT_UNREACHABLE || job->has_asked)
                return;
        const WorkerEvent refusal = job->result;
        job_trace(job, "Waiting for libvirt: %s", refusal.message);
        if (await_site_hook(job) && ask_libvirt_within(libvirt, job, UINT64_MAX, NULL) != ATTEMPT_SERVED)
                job->result = refusal;
}

void libvirt_run(Libvirt *libvirt, Job *job) {
        libvirt->trace = fence_request_trace(&job->input.request);
        if (uri_is_local_qemu(libvirt->uri))
                run_locally(libvirt, job);
        else
                (void) ask_libvirt(libvirt, job, NULL);
}
