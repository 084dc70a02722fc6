/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/remote-operation.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "state/files.h"
#include "worker/stored-result.h"

#include <stdio.h>
#include <sys/file.h>
#include <sys/socket.h>

void fence_record_write(StateDir directory, const FenceRequest *request) {
        _cleanup_close_ int fd = state_open(directory, request->uuid, O_WRONLY | O_CREAT);
        FenceRecord record = { .dead_usec = now_boottime() };

        memcpy(record.id, request->id, sizeof(record.id));
        memcpy(record.idempotency_key, request->idempotency_key, sizeof(record.idempotency_key));
        if (fd < 0 || pwrite(fd, &record, sizeof(record), 0) != sizeof(record))
                log_warning("Cannot write to %s. A repeated request would fence %s again",
                        state_dir_path(directory), request->uuid);
}

bool fence_record_find(StateDir directory, const FenceRequest *request, FenceRecord *ret) {
        _cleanup_close_ int fd = state_open(directory, request->uuid, O_RDONLY);
        FenceRecord record;

        if (fd < 0 || pread(fd, &record, sizeof(record), 0) != sizeof(record))
                return false;
        *ret = record;
        return record.dead_usec > request->received_usec ||
               fence_request_repeats(request, record.idempotency_key, record.dead_usec);
}

/* fence_record_find() for a job, whose result is set to this proof on true. */
static bool fence_record_satisfies(StateDir directory, Job *job, const char *proof) {
        char id[AUDIT_ID_SIZE];
        FenceRecord record;

        if (!fence_record_find(directory, &job->input.request, &record))
                return false;
        audit_id_text(record.id, id);
        job_succeed(job, WORKER_ALREADY_FENCED, proof);
        job_set_message(job, "Already killed for the request %s", id);
        return true;
}

/* Change this whenever Progress changes. Files of other versions are ignored. */
#define PROGRESS_VERSION "remote 1"
#define LOCK_SUFFIX      ".lock"

/* How long a resumed operation may retry its action. */
#define RETRY_USEC           (30 * USEC_PER_SEC)
#define SEARCH_INTERVAL_USEC (10 * USEC_PER_SEC)

/* on and off: GRANTED, DEAD (if it has stopped a machine), RECORDED. A reboot passes through RESTARTING before RECORDED. */
typedef enum RemotePhase {
        PHASE_NONE = 0,
        PHASE_GRANTED, /* the action may have been submitted */
        PHASE_DEAD, /* the machine was running, and is confirmed off */
        PHASE_RESTARTING, /* the start may have been submitted */
        PHASE_RECORDED,
} RemotePhase;

typedef struct Progress {
        char version[16];
        uint32_t phase; /* RemotePhase */
        uint32_t ran;
        FenceRequest request;
        StoredResult result; /* PHASE_RECORDED */
} Progress;

struct RemoteOperation {
        int fd; /* locked */
        Progress progress;
};

StateDir remote_directory(StateDir dir) {
        state_dir_relocate(dir, getenv("RUNTIME_DIRECTORY"));
        return dir;
}

static void operation_close(RemoteOperation *op) {
        op->fd = safe_close(op->fd);
}

/* how: for flock(). */
static int operation_open(StateDir directory, const char *uuid, int how, RemoteOperation *ret) {
        char name[WIRE_UUID_SIZE + sizeof(LOCK_SUFFIX)];
        Progress progress;

        (void) snprintf(name, sizeof(name), "%.36s" LOCK_SUFFIX, uuid);
        _cleanup_close_ int fd = state_open(directory, name, O_RDWR | O_CREAT);
        if (fd < 0)
                return fd;
        if (TEMP_FAILURE_RETRY(flock(fd, how)) < 0)
                return -errno;
        if (pread(fd, &progress, sizeof(progress), 0) != sizeof(progress) ||
                memcmp(progress.version, PROGRESS_VERSION, sizeof(PROGRESS_VERSION)) != 0 ||
                progress.phase > PHASE_RECORDED)
                progress = (Progress){};
        *ret = (RemoteOperation){ .fd = TAKE(fd, -1), .progress = progress };
        return 0;
}

/* A failure must not prevent fencing. It only loses the ability to resume. */
static void save_phase(RemoteOperation *op, RemotePhase phase) {
        Progress *progress = &op->progress;

        progress->phase = phase;
        memcpy(progress->version, PROGRESS_VERSION, sizeof(PROGRESS_VERSION));
        if (pwrite(op->fd, progress, sizeof(*progress), 0) != sizeof(*progress))
                log_warning("Cannot save the progress of the operation on %s. Check the free space of /run",
                        progress->request.uuid);
}

static bool is_unfinished(const RemoteOperation *op) {
        return op->progress.phase != PHASE_NONE && op->progress.phase != PHASE_RECORDED;
}

int remote_begin(RemoteOperation *op, Job *job, bool ran) {
        int r = job_begin(job);

        if (r < 0 || op->progress.phase != PHASE_NONE)
                return r;
        op->progress = (Progress){ .ran = ran, .request = job->input.request };
        save_phase(op, PHASE_GRANTED);
        return 0;
}

static void change_power(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        bool was_running = op->progress.ran; /* when a dead worker began */

        backend->act(backend->state, job, op);
        if (!job->granted ||
                (job->result.result != WORKER_OFF_PROVEN && job->result.result != WORKER_ALREADY_OFF))
                return;
        /* Never written in a later phase, when it would also cover requests for the restarted machine. */
        fence_record_write(backend->directory, &job->input.request);
        if (was_running || job->result.result == WORKER_OFF_PROVEN)
                save_phase(op, PHASE_DEAD);
}

static void restart_machine(const RemoteBackend *backend, RemoteOperation *op, Job *job, bool wanted_off) {
        char why[WORKER_MESSAGE_SIZE];

        if (op->progress.phase == PHASE_DEAD && (wanted_off || !job_may_start_again(job))) {
                job_set_message(job, "Not restarted: another request wants it off");
                return;
        }
        save_phase(op, PHASE_RESTARTING);
        if (backend->start(backend->state, job)) {
                job_succeed(job, WORKER_REBOOTED, backend->proof);
                return;
        }
        memcpy(why, job->result.message, sizeof(why));
        job_succeed(job, WORKER_OFF_START_FAILED, backend->proof);
        job_set_message(job, "Powered off, but failed to restart: %s", why);
}

static void record_result(RemoteOperation *op, Job *job) {
        if (!job->granted)
                return;
        job_record(job);
        op->progress.result = result_store(&job->result);
        save_phase(op, PHASE_RECORDED);
}

/* Continues from the current phase. */
static void run_operation(const RemoteBackend *backend, RemoteOperation *op, Job *job, bool wanted_off) {
        if (op->progress.phase < PHASE_DEAD)
                change_power(backend, op, job);
        if (op->progress.phase >= PHASE_DEAD) {
                job_succeed(job, WORKER_OFF_PROVEN, backend->proof);
                if (job->input.request.action == ACTION_REBOOT)
                        restart_machine(backend, op, job, wanted_off);
        }
        record_result(op, job);
}

static void resume_operation(const RemoteBackend *backend, RemoteOperation *op, Job *job, bool wanted_off) {
        const FenceRequest *request = &job->input.request;

        if (job_begin(job) < 0)
                return;
        job->input.deadline_usec = now_monotonic() + RETRY_USEC;
        if (now_monotonic() > request->deadline_usec + backend->resume_usec)
                job_fail(job,
                        "The worker died, and the operation was not resumed in time. Check the machine's state");
        else if (wanted_off && request->action == ACTION_ON)
                job_fail(job, "The worker died, and another request wants the machine off");
        else {
                run_operation(backend, op, job, wanted_off);
                return;
        }
        record_result(op, job);
}

/* Resumes an operation for which no executor is waiting. */
static void resume_abandoned(
        const RemoteBackend *backend, RemoteOperation *op, Audit *audit, bool wanted_off) {
        Job job = { .fd = -1,
                .audit = audit,
                .input = { .kind = WORKER_JOB_ACT,
                        .deadline_usec = now_monotonic() + RETRY_USEC,
                        .request = op->progress.request } };

        job_reset(&job);
        if (job_check(&job))
                resume_operation(backend, op, &job, wanted_off);
        else
                save_phase(op, PHASE_NONE);
}

static bool is_same_request(const FenceRequest *a, const FenceRequest *b) {
        return memcmp(a->id, b->id, sizeof(a->id)) == 0 && a->received_usec == b->received_usec;
}

void remote_act(const RemoteBackend *backend, Job *job) {
        const FenceRequest *request = &job->input.request;
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        /* A request that waits here too long is no longer granted. */
        job_trace(job, "Taking the lock of the machine, which an earlier operation may hold.");
        int r = operation_open(backend->directory, request->uuid, LOCK_EX, &op);

        if (r < 0) {
                errno = -r;
                job_fail(job, "Cannot lock the domain in %s: %m", state_dir_path(backend->directory));
                return;
        }
        if (op.progress.phase != PHASE_NONE && is_same_request(request, &op.progress.request)) {
                if (is_unfinished(&op))
                        resume_operation(backend, &op, job, false);
                else
                        job->result = result_restore(&op.progress.result, job->input.id);
                return;
        }
        if (is_unfinished(&op))
                resume_abandoned(backend, &op, job->audit, request->action == ACTION_OFF);
        op.progress = (Progress){};
        if (request->action == ACTION_ON || !fence_record_satisfies(backend->directory, job, backend->proof))
                run_operation(backend, &op, job, false);
}

/* Opens the next unfinished operation that no process has locked. A worker that holds a lock completes the operation. */
static bool next_abandoned(StateListing *listing, RemoteOperation *op) {
        for (const char *name; (name = state_next(listing));) {
                operation_close(op);
                if (strlen(name) > WIRE_UUID_SIZE && streq(name + WIRE_UUID_SIZE, LOCK_SUFFIX) &&
                        operation_open(listing->dir, name, LOCK_EX | LOCK_NB, op) >= 0 && is_unfinished(op))
                        return true;
        }
        return false;
}

void remote_finish(const RemoteBackend *backend, Audit *audit) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        _cleanup_listing_ StateListing listing = state_list(backend->directory);

        while (next_abandoned(&listing, &op))
                resume_abandoned(backend, &op, audit, false);
}

static bool has_abandoned(StateDir directory) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        _cleanup_listing_ StateListing listing = state_list(directory);

        return next_abandoned(&listing, &op);
}

void remote_idle(const RemoteBackend *backend, uint64_t *next_usec) {
        _cleanup_(audit_freep) Audit *audit = NULL;

        if (now_monotonic() < *next_usec)
                return;
        *next_usec = now_monotonic() + SEARCH_INTERVAL_USEC;
        if (!has_abandoned(backend->directory) || audit_new(NULL, NULL, &audit) < 0)
                return;
        (void) shutdown(WORKER_FD, SHUT_RDWR);
        remote_finish(backend, audit);
}
