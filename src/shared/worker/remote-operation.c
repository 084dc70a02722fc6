/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "remote-operation.h"

#include "file-io.h"
#include "log.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>

static int open_record(const char *directory, const FenceRequest *request, int flags) {
        char path[256];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, request->uuid);
        return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

void fence_record_write(const char *directory, const FenceRequest *request) {
        _cleanup_close_ int fd = open_record(directory, request, O_WRONLY | O_CREAT);
        FenceRecord k = { .dead_usec = now_boottime() };

        memcpy(k.id, request->id, sizeof(k.id));
        memcpy(k.idempotency_key, request->idempotency_key, sizeof(k.idempotency_key));
        if (fd < 0 || pwrite(fd, &k, sizeof(k), 0) != sizeof(k))
                log_warning("Cannot write to %s. A repeated request would fence %s again", directory,
                        request->uuid);
}

bool fence_record_find(const char *directory, const FenceRequest *request, FenceRecord *ret) {
        _cleanup_close_ int fd = open_record(directory, request, O_RDONLY);
        FenceRecord k;

        if (fd < 0 || pread(fd, &k, sizeof(k), 0) != sizeof(k))
                return false;
        *ret = k;
        return k.dead_usec > request->received_usec ||
               fence_request_repeats(request, k.idempotency_key, k.dead_usec);
}

/* fence_record_find() for a job, whose result is set to this proof on true. */
static bool fence_record_satisfies(const char *directory, Job *j, const char *proof) {
        char id[AUDIT_ID_SIZE];
        FenceRecord k;

        if (!fence_record_find(directory, &j->request.request, &k))
                return false;
        audit_id_text(k.id, id);
        job_succeed(j, WORKER_ALREADY_FENCED, proof);
        job_set_message(j, "Already killed for the request %s", id);
        return true;
}

/* Change this whenever Progress changes. Files of other versions are ignored. */
#define PROGRESS_VERSION "remote 1"
#define LOCK_SUFFIX      ".lock"

/* How long a resumed operation may retry its action. */
#define RETRY_USEC           (30 * USEC_PER_SEC)
#define SEARCH_INTERVAL_USEC (10 * USEC_PER_SEC)

typedef enum Phase {
        PHASE_NONE = 0,
        PHASE_GRANTED, /* the action may have been submitted */
        PHASE_DEAD, /* the machine was running, and is confirmed off */
        PHASE_RESTARTING, /* the start may have been submitted */
        PHASE_RECORDED,
} Phase;

typedef struct Progress {
        char version[16];
        uint32_t phase; /* Phase */
        uint32_t ran;
        FenceRequest request;
        WorkerEvent result; /* PHASE_RECORDED */
} Progress;

struct RemoteOperation {
        int fd; /* locked */
        Progress progress;
};

const char *remote_directory(const char *fallback) {
        const char *directory = getenv("RUNTIME_DIRECTORY");

        return directory ? directory : fallback;
}

static void operation_close(RemoteOperation *op) {
        op->fd = safe_close(op->fd);
}

/* how: for flock(). */
static int operation_open(const char *directory, const char *uuid, int how, RemoteOperation *ret) {
        char path[PATH_MAX];
        Progress p;

        (void) snprintf(path, sizeof(path), "%s/%.36s" LOCK_SUFFIX, directory, uuid);
        _cleanup_close_ int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
        if (fd < 0 || TEMP_FAILURE_RETRY(flock(fd, how)) < 0)
                return -errno;
        if (pread(fd, &p, sizeof(p), 0) != sizeof(p) ||
                memcmp(p.version, PROGRESS_VERSION, sizeof(PROGRESS_VERSION)) != 0 ||
                p.phase > PHASE_RECORDED)
                p = (Progress){};
        *ret = (RemoteOperation){ .fd = TAKE(fd, -1), .progress = p };
        return 0;
}

/* A failure must not prevent fencing. It only loses the ability to resume. */
static void save(RemoteOperation *op, Phase phase) {
        Progress *p = &op->progress;

        p->phase = phase;
        memcpy(p->version, PROGRESS_VERSION, sizeof(PROGRESS_VERSION));
        if (pwrite(op->fd, p, sizeof(*p), 0) != sizeof(*p))
                log_warning("Cannot save the progress of the operation on %s. Check the free space of /run",
                        p->request.uuid);
}

static bool is_unfinished(const RemoteOperation *op) {
        return op->progress.phase != PHASE_NONE && op->progress.phase != PHASE_RECORDED;
}

int remote_begin(RemoteOperation *op, Job *j, bool ran) {
        int r = job_begin(j);

        if (r < 0 || op->progress.phase != PHASE_NONE)
                return r;
        op->progress = (Progress){ .ran = ran, .request = j->request.request };
        save(op, PHASE_GRANTED);
        return 0;
}

static void change_power(const RemoteBackend *b, RemoteOperation *op, Job *j) {
        bool was_running = op->progress.ran; /* when a dead worker began */

        b->act(b->state, j, op);
        if (!j->granted || (j->result.result != WORKER_OFF_PROVEN && j->result.result != WORKER_ALREADY_OFF))
                return;
        /* Never written in a later phase, when it would also cover requests for the restarted machine. */
        fence_record_write(b->directory, &j->request.request);
        if (was_running || j->result.result == WORKER_OFF_PROVEN)
                save(op, PHASE_DEAD);
}

static void restart(const RemoteBackend *b, RemoteOperation *op, Job *j, bool wanted_off) {
        char why[WORKER_MESSAGE_SIZE];

        if (op->progress.phase == PHASE_DEAD && (wanted_off || !job_may_start_again(j))) {
                job_set_message(j, "Not restarted: another request wants it off");
                return;
        }
        save(op, PHASE_RESTARTING);
        if (b->start(b->state, j)) {
                job_succeed(j, WORKER_REBOOTED, b->proof);
                return;
        }
        memcpy(why, j->result.message, sizeof(why));
        job_succeed(j, WORKER_OFF_START_FAILED, b->proof);
        job_set_message(j, "Powered off, but failed to restart: %s", why);
}

static void record(RemoteOperation *op, Job *j) {
        if (!j->granted)
                return;
        job_record(j);
        op->progress.result = j->result;
        save(op, PHASE_RECORDED);
}

/* Continues from the current phase. */
static void run(const RemoteBackend *b, RemoteOperation *op, Job *j, bool wanted_off) {
        if (op->progress.phase < PHASE_DEAD)
                change_power(b, op, j);
        if (op->progress.phase >= PHASE_DEAD) {
                job_succeed(j, WORKER_OFF_PROVEN, b->proof);
                if (j->request.request.action == ACTION_REBOOT)
                        restart(b, op, j, wanted_off);
        }
        record(op, j);
}

static void resume(const RemoteBackend *b, RemoteOperation *op, Job *j, bool wanted_off) {
        const FenceRequest *request = &j->request.request;

        if (job_begin(j) < 0)
                return;
        j->request.deadline_usec = now_monotonic() + RETRY_USEC;
        if (now_monotonic() > request->deadline_usec + b->resume_usec)
                job_fail(j,
                        "The worker died, and the operation was not resumed in time. Check the machine's state");
        else if (wanted_off && request->action == ACTION_ON)
                job_fail(j, "The worker died, and another request wants the machine off");
        else {
                run(b, op, j, wanted_off);
                return;
        }
        record(op, j);
}

/* Resumes an operation for which no executor is waiting. */
static void resume_abandoned(const RemoteBackend *b, RemoteOperation *op, Audit *audit, bool wanted_off) {
        Job j = { .fd = -1,
                .audit = audit,
                .request = { .kind = WORKER_JOB_ACT,
                        .deadline_usec = now_monotonic() + RETRY_USEC,
                        .request = op->progress.request } };

        job_reset(&j);
        if (job_check(&j))
                resume(b, op, &j, wanted_off);
        else
                save(op, PHASE_NONE);
}

static bool is_same_request(const FenceRequest *a, const FenceRequest *b) {
        return memcmp(a->id, b->id, sizeof(a->id)) == 0 && a->received_usec == b->received_usec;
}

void remote_act(const RemoteBackend *b, Job *j) {
        const FenceRequest *request = &j->request.request;
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        /* A request that waits here too long is no longer granted. */
        int r = operation_open(b->directory, request->uuid, LOCK_EX, &op);

        if (r < 0) {
                errno = -r;
                job_fail(j, "Cannot lock the domain in %s: %m", b->directory);
                return;
        }
        if (op.progress.phase != PHASE_NONE && is_same_request(request, &op.progress.request)) {
                if (is_unfinished(&op))
                        resume(b, &op, j, false);
                else {
                        j->result = op.progress.result;
                        j->result.id = j->request.id;
                }
                return;
        }
        if (is_unfinished(&op))
                resume_abandoned(b, &op, j->audit, request->action == ACTION_OFF);
        op.progress = (Progress){};
        if (request->action == ACTION_ON || !fence_record_satisfies(b->directory, j, b->proof))
                run(b, &op, j, false);
}

/* Opens the next unfinished operation that no process has locked. A worker that holds a lock completes the operation. */
static bool next_abandoned(const char *directory, DIR *dir, RemoteOperation *op) {
        for (const struct dirent *e; dir && (e = readdir(dir));) {
                operation_close(op);
                if (strlen(e->d_name) > WIRE_UUID_SIZE &&
                        strcmp(e->d_name + WIRE_UUID_SIZE, LOCK_SUFFIX) == 0 &&
                        operation_open(directory, e->d_name, LOCK_EX | LOCK_NB, op) >= 0 &&
                        is_unfinished(op))
                        return true;
        }
        return false;
}

void remote_finish(const RemoteBackend *b, Audit *audit) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        _cleanup_(closedirp) DIR *dir = opendir(b->directory);

        while (next_abandoned(b->directory, dir, &op))
                resume_abandoned(b, &op, audit, false);
}

static bool has_abandoned(const char *directory) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        _cleanup_(closedirp) DIR *dir = opendir(directory);

        return next_abandoned(directory, dir, &op);
}

void remote_idle(const RemoteBackend *b, uint64_t *next_usec) {
        _cleanup_(audit_freep) Audit *audit = NULL;

        if (now_monotonic() < *next_usec)
                return;
        *next_usec = now_monotonic() + SEARCH_INTERVAL_USEC;
        if (!has_abandoned(b->directory) || audit_new(NULL, NULL, &audit) < 0)
                return;
        (void) shutdown(WORKER_FD, SHUT_RDWR);
        remote_finish(b, audit);
}
