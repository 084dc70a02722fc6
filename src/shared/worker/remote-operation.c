/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/remote-operation.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "state/files.h"
#include "worker/stored-result.h"

#include <limits.h>
#include <signal.h>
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

/* Change this whenever Progress or LateStop changes. Files of other versions are ignored. */
#define PROGRESS_VERSION "remote 1"

#define LOCK_SUFFIX       ".lock"
#define LEFT_OFF_SUFFIX   ".off" /* has remote_left_off_usec() */
#define STARTING_SUFFIX   ".starting" /* has the time of remote_expect_start() */
#define STOPPING_SUFFIX   ".stopping" /* has a LateStop; locked by the worker that watches the machine */
#define UNANSWERED_SUFFIX ".unanswered" /* exists until a requester has learnt of the stop for a reboot */

/* How long a resumed operation may retry its action. */
#define RETRY_USEC           (30 * USEC_PER_SEC)
#define SEARCH_INTERVAL_USEC (10 * USEC_PER_SEC)
#define POLL_USEC            (100 * USEC_PER_MSEC)

/* How long a reboot that has lost its requester leaves the machine off for the cluster's next attempt. That attempt would otherwise
 * have to stop the new instance, and would time out like the first. */
#define NEXT_ATTEMPT_USEC (60 * USEC_PER_SEC)

/* The pause between two attempts at a start doubles from the first to the second. */
#define START_PAUSE_MIN_USEC USEC_PER_SEC
#define START_PAUSE_MAX_USEC (8 * USEC_PER_SEC)
/* No attempt begins later than this after the first. An "off" through another host cannot end the attempts, and would be undone. */
#define START_REPEAT_USEC (60 * USEC_PER_SEC)

/* How long and how often a machine is watched after a reboot has failed with its stop still in progress. */
#define LATE_STOP_USEC       (600 * USEC_PER_SEC)
#define LATE_STOP_POLL_USEC  (10 * USEC_PER_SEC)
#define LATE_STOP_QUERY_USEC (150 * USEC_PER_SEC)

/* A request announces itself with a read lock on this byte of the lock file, which ends with its process. */
typedef enum LockWaiter {
        WAITER_OFF,
        WAITER_START, /* "on", or a reboot of the new instance */
} LockWaiter;

/* on and off: GRANTED, DEAD (if it has stopped a machine), RECORDED. A reboot passes through RESTARTING before RECORDED. */
typedef enum RemotePhase : uint32_t {
        PHASE_NONE = 0,
        PHASE_GRANTED, /* the action may have been submitted */
        PHASE_DEAD, /* the machine was running, and is confirmed off */
        PHASE_RESTARTING, /* the start may have been submitted */
        PHASE_RECORDED,
} RemotePhase;

typedef struct Progress {
        char version[16];
        RemotePhase phase;
        uint32_t ran;
        FenceRequest request;
        StoredResult result; /* PHASE_RECORDED */
} Progress;

typedef struct LateStop {
        char version[16];
        uint64_t failed_usec; /* CLOCK_BOOTTIME */
        FenceRequest request;
} LateStop;

struct RemoteOperation {
        StateDir directory;
        int fd; /* the lock file */
        Progress progress;
        uint64_t
                start_usec; /* when a start was last under way (CLOCK_BOOTTIME); follows the progress in the file */
};

StateDir remote_directory(StateDir dir) {
        state_dir_relocate(dir, getenv("RUNTIME_DIRECTORY"));
        return dir;
}

static void operation_close(RemoteOperation *op) {
        op->fd = safe_close(op->fd);
}

static const char *file_name(const char *uuid, const char *suffix, char ret[static NAME_MAX]) {
        (void) snprintf(ret, NAME_MAX, "%.36s%s", uuid, suffix);
        return ret;
}
#define FILE_NAME(uuid, suffix) file_name(uuid, suffix, (char[NAME_MAX]){})

/* 0 if there is no such file. */
static uint64_t read_time(StateDir directory, const char *name) {
        _cleanup_close_ int fd = state_open(directory, name, O_RDONLY);
        uint64_t usec;

        if (fd < 0)
                return 0;
        return pread(fd, &usec, sizeof(usec), 0) == sizeof(usec) ? usec : REMOTE_LEFT_OFF_UNDATED;
}

static bool write_time(StateDir directory, const char *name) {
        _cleanup_close_ int fd = state_open(directory, name, O_WRONLY | O_CREAT);
        uint64_t usec = now_boottime();

        return fd >= 0 && pwrite(fd, &usec, sizeof(usec), 0) == sizeof(usec);
}

uint64_t remote_left_off_usec(StateDir directory, const char *uuid) {
        return read_time(directory, FILE_NAME(uuid, LEFT_OFF_SUFFIX));
}

void remote_mark_left_off(StateDir directory, const char *uuid) {
        if (!write_time(directory, FILE_NAME(uuid, LEFT_OFF_SUFFIX)))
                log_warning("Cannot note that %s is off. Check the free space of /run", uuid);
}

void remote_forget_left_off(StateDir directory, const char *uuid) {
        (void) state_remove(directory, FILE_NAME(uuid, LEFT_OFF_SUFFIX));
}

void remote_expect_start(StateDir directory, const char *uuid) {
        if (!write_time(directory, FILE_NAME(uuid, STARTING_SUFFIX)))
                log_warning("Cannot note that %s may be starting. Check the free space of /run", uuid);
}

void remote_forget_start(StateDir directory, const char *uuid) {
        (void) state_remove(directory, FILE_NAME(uuid, STARTING_SUFFIX));
}

bool remote_start_is_pending(StateDir directory, const char *uuid) {
        uint64_t usec = read_time(directory, FILE_NAME(uuid, STARTING_SUFFIX));

        return usec > 0 && now_boottime() < usec + REMOTE_PENDING_START_MIN * 60 * USEC_PER_SEC;
}

static struct flock waiter_lock(LockWaiter waiter, short type) {
        return (struct flock){ .l_type = type, .l_whence = SEEK_SET, .l_start = waiter, .l_len = 1 };
}

static void announce_waiter(int fd, LockWaiter waiter) {
        struct flock lock = waiter_lock(waiter, F_RDLCK);

        if (fcntl(fd, F_OFD_SETLK, &lock) < 0)
                (void) log_warning_errno(errno, "Cannot announce a request to the earlier operation: %m");
}

/* Also sees the announcement of this process, which may be finishing the operation of a dead worker. */
static bool has_waiter(StateDir directory, const char *uuid, LockWaiter waiter) {
        _cleanup_close_ int fd = state_open(directory, FILE_NAME(uuid, LOCK_SUFFIX), O_RDWR);
        struct flock lock = waiter_lock(waiter, F_WRLCK);

        return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) >= 0 && lock.l_type != F_UNLCK;
}

bool remote_is_awaited(StateDir directory, const char *uuid) {
        return has_waiter(directory, uuid, WAITER_OFF) || has_waiter(directory, uuid, WAITER_START);
}

static Progress read_progress(int fd) {
        Progress progress;

        if (pread(fd, &progress, sizeof(progress), 0) != sizeof(progress) ||
                memcmp(progress.version, PROGRESS_VERSION, sizeof(PROGRESS_VERSION)) != 0 ||
                progress.phase > PHASE_RECORDED)
                return (Progress){};
        return progress;
}

static int operation_open(StateDir directory, const char *uuid, RemoteOperation *op) {
        int fd = state_open(directory, FILE_NAME(uuid, LOCK_SUFFIX), O_RDWR | O_CREAT);

        if (fd < 0)
                return fd;
        *op = (RemoteOperation){ .directory = directory, .fd = fd };
        return 0;
}

/* -EWOULDBLOCK: another process has the lock. */
static int operation_try_lock(RemoteOperation *op) {
        if (flock(op->fd, LOCK_EX | LOCK_NB) < 0)
                return -errno;
        op->progress = read_progress(op->fd);
        if (pread(op->fd, &op->start_usec, sizeof(op->start_usec), sizeof(Progress)) !=
                sizeof(op->start_usec))
                op->start_usec = 0;
        return 0;
}

static void save_start_time(RemoteOperation *op) {
        op->start_usec = now_boottime();
        if (pwrite(op->fd, &op->start_usec, sizeof(op->start_usec), sizeof(Progress)) !=
                sizeof(op->start_usec))
                log_warning("Cannot save the time of the start of %s. Check the free space of /run",
                        op->progress.request.uuid);
}

bool remote_was_started_since(const RemoteOperation *op, uint64_t usec) {
        return op->start_usec >= usec;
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
        if (job->input.request.action == ACTION_ON)
                remote_forget_left_off(op->directory, job->input.request.uuid);
        return 0;
}

static void forget_late_stop(StateDir directory, const char *uuid) {
        (void) state_remove(directory, FILE_NAME(uuid, STOPPING_SUFFIX));
}

void remote_expect_stop(const RemoteOperation *op, const Job *job) {
        const LateStop stop = { PROGRESS_VERSION, now_boottime(), job->input.request };

        if (stop.request.action != ACTION_REBOOT)
                return;
        forget_late_stop(op->directory, stop.request.uuid); /* ends the watch for an earlier attempt */
        _cleanup_close_ int fd =
                state_open(op->directory, FILE_NAME(stop.request.uuid, STOPPING_SUFFIX), O_WRONLY | O_CREAT);
        if (fd < 0 || pwrite(fd, &stop, sizeof(stop), 0) != sizeof(stop))
                log_warning("Cannot note that %s needs a restart. Check the free space of /run",
                        stop.request.uuid);
}

static void change_power(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        const FenceRequest *request = &job->input.request;
        bool was_running = op->progress.ran; /* when a dead worker began */

        backend->act(backend->state, job, op);
        if (!job->granted)
                return;
        if (request->action == ACTION_ON)
                save_start_time(op);
        if (job->result.result != WORKER_OFF_PROVEN && job->result.result != WORKER_ALREADY_OFF)
                return;
        if (request->action == ACTION_REBOOT)
                (void) state_touch(backend->directory, FILE_NAME(request->uuid, UNANSWERED_SUFFIX), 0);
        remote_mark_left_off(backend->directory, request->uuid);
        /* Never written in a later phase, when it would also cover requests for the restarted machine. */
        fence_record_write(backend->directory, request);
        if (was_running || job->result.result == WORKER_OFF_PROVEN) {
                save_phase(op, PHASE_DEAD);
                forget_late_stop(backend->directory, request->uuid);
        }
}

/* Workers block SIGTERM during a job. */
static bool is_terminating(void) {
        sigset_t pending;

        return sigpending(&pending) >= 0 && sigismember(&pending, SIGTERM) > 0;
}

static void await_next_attempt(StateDir directory, Job *job) {
        const char *uuid = job->input.request.uuid;
        uint64_t end = now_monotonic() + NEXT_ATTEMPT_USEC;

        job_trace(job, "The requester has gone. Waiting for its next attempt before the restart.");
        while (state_exists(directory, FILE_NAME(uuid, UNANSWERED_SUFFIX)) &&
                !remote_is_awaited(directory, uuid) && !is_terminating() && wait_interval(POLL_USEC, end))
                ;
}

static bool may_restart(const RemoteBackend *backend, Job *job) {
        const FenceRequest *request = &job->input.request;

        if (has_waiter(backend->directory, request->uuid, WAITER_OFF) || !job_may_start_again(job))
                return false;
        if (job_has_lost_requester(job))
                await_next_attempt(backend->directory, job);
        /* On a slow platform, the wait for the start would use up the rest of the requester's time. */
        else if (now_boottime() > request->received_usec + 2 * SLOW_START_USEC)
                job_allow_early_reply(job);
        return !has_waiter(backend->directory, request->uuid, WAITER_OFF);
}

/* Returns false if there is to be no further attempt. */
static bool pause_before_start(StateDir directory, const Job *job, uint64_t began_usec, uint64_t usec) {
        uint64_t end = now_monotonic() + usec;

        do
                if (remote_is_awaited(directory, job->input.request.uuid) ||
                        now_monotonic() >= began_usec + START_REPEAT_USEC)
                        return false;
        while (wait_interval(POLL_USEC, end));
        return true;
}

/* A platform refuses a start while it lacks memory or storage for the machine, or during its backup. */
static bool start_repeatedly(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        const char *uuid = job->input.request.uuid;
        uint64_t began_usec = now_monotonic();

        forget_late_stop(backend->directory, uuid);
        for (uint64_t usec = START_PAUSE_MIN_USEC;; usec = min_usec(2 * usec, START_PAUSE_MAX_USEC)) {
                RemoteStart start = backend->start(backend->state, job);

                if (start == REMOTE_START_REFUSED || start == REMOTE_START_PENDING)
                        remote_mark_left_off(backend->directory, uuid);
                else
                        remote_forget_left_off(backend->directory, uuid);
                if (start != REMOTE_START_REFUSED)
                        save_start_time(op);
                if (start == REMOTE_START_DONE || start == REMOTE_START_FAILED)
                        return start == REMOTE_START_DONE;
                if (usec == START_PAUSE_MIN_USEC)
                        log_warning("Failed to restart %s, trying again for up to a minute: %s",
                                job->input.request.name, job->result.message);
                if (!pause_before_start(backend->directory, job, began_usec, usec))
                        return false;
        }
}

bool remote_undo_stop(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        if (job->input.request.action != ACTION_REBOOT ||
                has_waiter(backend->directory, job->input.request.uuid, WAITER_OFF))
                return false;
        return start_repeatedly(backend, op, job);
}

static void restart_machine(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        char why[WORKER_MESSAGE_SIZE];

        if (op->progress.phase == PHASE_DEAD && !may_restart(backend, job)) {
                job_set_message(job, "Not restarted: another request wants it off");
                return;
        }
        save_phase(op, PHASE_RESTARTING);
        if (start_repeatedly(backend, op, job)) {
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
static void run_operation(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        if (op->progress.phase < PHASE_DEAD)
                change_power(backend, op, job);
        if (op->progress.phase >= PHASE_DEAD) {
                job_succeed(job, WORKER_OFF_PROVEN, backend->proof);
                if (job->input.request.action == ACTION_REBOOT)
                        restart_machine(backend, op, job);
        }
        record_result(op, job);
}

static void resume_operation(const RemoteBackend *backend, RemoteOperation *op, Job *job) {
        const FenceRequest *request = &job->input.request;

        job->granted = true; /* to the dead worker */
        job->input.deadline_usec = now_monotonic() + RETRY_USEC;
        if (now_monotonic() > request->deadline_usec + backend->resume_usec)
                job_fail(job,
                        "The worker died, and the operation was not resumed in time. Check the machine's state");
        else if (request->action == ACTION_ON && has_waiter(backend->directory, request->uuid, WAITER_OFF))
                job_fail(job, "The worker died, and another request wants the machine off");
        else {
                run_operation(backend, op, job);
                return;
        }
        record_result(op, job);
}

/* Resumes an operation for which no executor is waiting. */
static void resume_abandoned(const RemoteBackend *backend, RemoteOperation *op, Audit *audit) {
        Job job = { .fd = -1,
                .audit = audit,
                .input = { .kind = WORKER_JOB_ACT,
                        .deadline_usec = now_monotonic() + RETRY_USEC,
                        .request = op->progress.request } };

        job_reset(&job);
        if (job_check(&job))
                resume_operation(backend, op, &job);
        else
                save_phase(op, PHASE_NONE);
}

static bool is_same_request(const FenceRequest *a, const FenceRequest *b) {
        return memcmp(a->id, b->id, sizeof(a->id)) == 0 && a->received_usec == b->received_usec;
}

static void mark_answered(const RemoteBackend *backend, const Job *job) {
        (void) state_remove(backend->directory, FILE_NAME(job->input.request.uuid, UNANSWERED_SUFFIX));
}

/* For a reboot, while another one has stopped the machine and is left to restart it. Sets the result on true. */
static bool is_satisfied_by_holder(const RemoteBackend *backend, const RemoteOperation *op, Job *job,
        const Progress *holder, uint64_t *next_query_usec) {
        char id[AUDIT_ID_SIZE];

        if (fence_record_satisfies(backend->directory, job, backend->proof))
                return true;
        if (now_monotonic() < *next_query_usec)
                return false;
        PowerState power = backend->get_power(backend->state, job);
        *next_query_usec = now_monotonic() + USEC_PER_SEC;
        job_reset(job);
        if (power == POWER_ON)
                announce_waiter(op->fd, WAITER_START);
        if (power != POWER_OFF)
                return false;
        audit_id_text(holder->request.id, id);
        job_succeed(job, WORKER_ALREADY_FENCED, backend->proof);
        job_set_message(job, "Still off after the request %s, which will restart it", id);
        return true;
}

static bool is_restarting(const Progress *progress) {
        return progress->request.action == ACTION_REBOOT &&
               (progress->phase == PHASE_DEAD || progress->phase == PHASE_RESTARTING);
}

/* On false the job's result is set. */
static bool take_lock(const RemoteBackend *backend, Job *job, RemoteOperation *op) {
        const FenceRequest *request = &job->input.request;
        uint64_t next_query_usec = 0;
        int r = operation_open(backend->directory, request->uuid, op);

        job_trace(job, "Taking the lock of the machine, which an earlier operation may hold.");
        if (r >= 0 && request->action != ACTION_REBOOT)
                announce_waiter(op->fd, request->action == ACTION_OFF ? WAITER_OFF : WAITER_START);
        while (r >= 0 && (r = operation_try_lock(op)) == -EWOULDBLOCK) {
                const Progress holder = read_progress(op->fd);

                r = 0;
                /* The executor has granted this job before, so it waits for the result without a deadline. */
                if (is_same_request(request, &holder.request))
                        sleep_usec(POLL_USEC);
                else if (request->action == ACTION_REBOOT && is_restarting(&holder) &&
                         is_satisfied_by_holder(backend, op, job, &holder, &next_query_usec)) {
                        mark_answered(backend, job);
                        return false;
                } else if (job_is_abandoned(job) || !wait_interval(POLL_USEC, job->input.deadline_usec)) {
                        job_fail(job,
                                "An earlier operation on the machine did not end in time; nothing was started");
                        return false;
                }
        }
        if (r < 0) {
                errno = -r;
                job_fail(job, "Cannot lock the domain in %s: %m", state_dir_path(backend->directory));
        }
        return r >= 0;
}

static void withdraw_announcements(const RemoteOperation *op) {
        (void) fcntl(op->fd, F_OFD_SETLK, &(struct flock){ .l_type = F_UNLCK, .l_whence = SEEK_SET });
}

/* A reboot needs only the end of the old instance, but after an "off" the machine must not run. */
static bool is_already_fenced(const RemoteBackend *backend, Job *job) {
        const FenceRequest *request = &job->input.request;

        if (request->action == ACTION_ON ||
                (request->action == ACTION_OFF &&
                        (remote_left_off_usec(backend->directory, request->uuid) == 0 ||
                                remote_start_is_pending(backend->directory, request->uuid))))
                return false;
        return fence_record_satisfies(backend->directory, job, backend->proof);
}

void remote_act(const RemoteBackend *backend, Job *job) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };

        if (!take_lock(backend, job, &op))
                return;
        if (op.progress.phase != PHASE_NONE && is_same_request(&job->input.request, &op.progress.request)) {
                withdraw_announcements(&op);
                if (is_unfinished(&op))
                        resume_operation(backend, &op, job);
                else
                        job->result = result_restore(&op.progress.result, job->input.id);
                return;
        }
        if (is_unfinished(&op)) {
                announce_waiter(op.fd, WAITER_START); /* limits that operation to one attempt at a start */
                resume_abandoned(backend, &op, job->audit);
        }
        withdraw_announcements(&op);
        op.progress = (Progress){};
        if (job->input.request.action == ACTION_OFF)
                forget_late_stop(backend->directory, job->input.request.uuid);
        if (!is_already_fenced(backend, job))
                run_operation(backend, &op, job);
}

/* Opens the next unfinished operation that no process has locked. A worker that holds a lock completes the operation. */
static bool next_abandoned(StateListing *listing, RemoteOperation *op) {
        for (const char *name; (name = state_next(listing));) {
                operation_close(op);
                if (strlen(name) > WIRE_UUID_SIZE && streq(name + WIRE_UUID_SIZE, LOCK_SUFFIX) &&
                        operation_open(listing->dir, name, op) >= 0 && operation_try_lock(op) >= 0 &&
                        is_unfinished(op))
                        return true;
        }
        return false;
}

/* Returns the locked file of the next late stop that no process watches, or a negative errno. */
static int next_late_stop(StateListing *listing, LateStop *ret) {
        for (const char *name; (name = state_next(listing));) {
                if (strlen(name) <= WIRE_UUID_SIZE || !streq(name + WIRE_UUID_SIZE, STOPPING_SUFFIX))
                        continue;
                _cleanup_close_ int fd = state_open(listing->dir, name, O_RDWR);

                if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) >= 0 &&
                        pread(fd, ret, sizeof(*ret), 0) == sizeof(*ret) &&
                        memcmp(ret->version, PROGRESS_VERSION, sizeof(PROGRESS_VERSION)) == 0 &&
                        now_boottime() < ret->failed_usec + LATE_STOP_USEC)
                        return TAKE(fd, -1);
        }
        return -ENOENT;
}

/* For the file of a late stop, which a later operation removes. */
static bool is_linked(int fd) {
        struct stat st;

        return fstat(fd, &st) >= 0 && st.st_nlink > 0;
}

/* Does nothing while another operation is in progress. */
static void restart_after_late_stop(const RemoteBackend *backend, Job *job, int fd) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        const FenceRequest *request = &job->input.request;

        if (operation_open(backend->directory, request->uuid, &op) < 0 || operation_try_lock(&op) < 0 ||
                is_unfinished(&op) || !is_linked(fd) ||
                has_waiter(backend->directory, request->uuid, WAITER_OFF))
                return;
        if (start_repeatedly(backend, &op, job))
                log_notice("Restarted %s, which went off after its reboot had failed.", request->name);
        else
                log_warning("%s went off after its reboot had failed, and could not be restarted: %s",
                        request->name, job->result.message);
}

/* The machine's lock stays free meanwhile, so that the next attempt can stop it again. */
static void watch_late_stop(const RemoteBackend *backend, const LateStop *stop, int fd) {
        Job job = {
                .fd = -1, .granted = true, .input = { .kind = WORKER_JOB_ACT, .request = stop->request }
        };
        uint64_t next_query_usec = 0;

        for (; is_linked(fd) && !is_terminating() && now_boottime() < stop->failed_usec + LATE_STOP_USEC;
                sleep_usec(POLL_USEC)) {
                if (now_monotonic() < next_query_usec)
                        continue;
                job_reset(&job);
                job.input.deadline_usec = now_monotonic() + LATE_STOP_QUERY_USEC;
                if (job_check(&job) && backend->has_stopped(backend->state, &job))
                        restart_after_late_stop(backend, &job, fd);
                next_query_usec = now_monotonic() + LATE_STOP_POLL_USEC;
        }
}

static void watch_late_stops(const RemoteBackend *backend) {
        _cleanup_listing_ StateListing listing = state_list(backend->directory);
        LateStop stop;

        for (int fd; (fd = next_late_stop(&listing, &stop)) >= 0; safe_close(fd))
                watch_late_stop(backend, &stop, fd);
}

static bool has_late_stop(StateDir directory) {
        _cleanup_listing_ StateListing listing = state_list(directory);
        _cleanup_close_ int fd = next_late_stop(&listing, &(LateStop){});

        return fd >= 0;
}

void remote_finish(const RemoteBackend *backend, Audit *audit) {
        _cleanup_(operation_close) RemoteOperation op = { .fd = -1 };
        _cleanup_listing_ StateListing listing = state_list(backend->directory);

        while (next_abandoned(&listing, &op))
                resume_abandoned(backend, &op, audit);
        operation_close(&op);
        watch_late_stops(backend);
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
        if ((!has_abandoned(backend->directory) && !has_late_stop(backend->directory)) ||
                audit_new(NULL, NULL, &audit) < 0)
                return;
        (void) shutdown(WORKER_FD, SHUT_RDWR);
        remote_finish(backend, audit);
}
