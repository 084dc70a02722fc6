/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs the ACT jobs of fenced-manager and fenced-delegate: one at a time for each machine, and to the end even if the
 * worker dies. The file UUID.lock is the machine's lock, and holds the progress of its last operation.
 *
 * An interrupted operation is resumed by the next process that takes the lock: the worker to which the executor gives
 * the job again, a worker with another request for that machine, or any worker that has become idle.
 *
 * A reboot keeps the lock during its restart, but delays no other request: an "off" or "on" that waits for the lock ends
 * the repetition of a refused start, and a reboot that finds the machine still off needs no lock. */

#include "state/directories.h"
#include "worker/job.h"

#define REMOTE_RESUME_USEC (300 * USEC_PER_SEC)

typedef struct RemoteOperation RemoteOperation;

typedef enum RemoteStart {
        REMOTE_START_FAILED = 0, /* a repetition would not help */
        REMOTE_START_UNCONFIRMED, /* the machine's state is unknown, or it is still starting */
        REMOTE_START_PENDING, /* the machine is confirmed to be still off, but the start may yet come */
        REMOTE_START_REFUSED, /* the machine is confirmed to be still off */
        REMOTE_START_DONE,
} RemoteStart;

typedef struct RemoteBackend {
        StateDir directory; /* shared by all workers */
        const char *proof; /* FENCE_PROOF */
        uint64_t
                resume_usec; /* this long after its deadline, an operation is recorded as failed instead of resumed */
        void *state;
        /* Powers the machine on, or off for "off" and "reboot", and sets the result. Calls remote_begin() before any change. */
        void (*act)(void *state, Job *job, RemoteOperation *op);
        /* One attempt at the start of a reboot; the machine may already be starting. Sets the job's message unless that is done. */
        RemoteStart (*start)(void *state, Job *job);
        /* The machine's state at a time after the request was received. Called without the lock. */
        PowerState (*get_power)(void *state, Job *job);
        /* After remote_expect_stop(): true if the machine is off now, and nothing shows that somebody else wants that. Called without the lock. */
        bool (*has_stopped)(void *state, Job *job);
} RemoteBackend;

/* RuntimeDirectory= of the unit, or else the fallback. */
StateDir remote_directory(StateDir dir);

/* Executes and records an ACT job. */
void remote_act(const RemoteBackend *backend, Job *job);

/* Like job_begin(), and saves the request. ran: the machine may be running. */
int remote_begin(RemoteOperation *op, Job *job, bool ran);

/* For a stop that may have taken effect, but has no proof: if it was for a reboot, starts the machine, so that the next attempt can fence it.
 * True if the machine runs. */
bool remote_undo_stop(const RemoteBackend *backend, RemoteOperation *op, Job *job);

/* For a stop that the platform may still execute after the operation has failed. If it was for a reboot, an idle worker watches the machine for
 * ten minutes, and restarts it once it is off. An "off" ends that, and so does a later reboot that stops the machine. */
void remote_expect_stop(const RemoteOperation *op, const Job *job);

/* True if another operation may have started the machine since that time (CLOCK_BOOTTIME). */
bool remote_was_started_since(const RemoteOperation *op, uint64_t usec);

/* True if a request waits for the machine's lock, and would undo or repeat a start. */
bool remote_is_awaited(StateDir directory, const char *uuid);

/* When the machine, which fence-virt has stopped and not started since, was last confirmed off (CLOCK_BOOTTIME). Otherwise 0. */
uint64_t remote_left_off_usec(StateDir directory, const char *uuid);
#define REMOTE_LEFT_OFF_UNDATED UINT64_C(1) /* the time is unknown */
/* For a backend that has seen such a machine still off. */
void remote_mark_left_off(StateDir directory, const char *uuid);
/* For a backend that has seen the machine running. */
void remote_forget_left_off(StateDir directory, const char *uuid);

/* A platform executes a start even if nobody waits for it, and reports the machine as off until then. Such a start is pending from
 * remote_expect_start() until remote_forget_start(), or for this many minutes. Meanwhile, that report is no proof for an "off". */
#define REMOTE_PENDING_START_MIN 5
void remote_expect_start(StateDir directory, const char *uuid);
void remote_forget_start(StateDir directory, const char *uuid);
bool remote_start_is_pending(StateDir directory, const char *uuid);

/* Resumes the operations of dead workers, and watches the machines of remote_expect_stop(). */
void remote_finish(const RemoteBackend *backend, Audit *audit);

/* For WorkerBackend.idle. If there is such an operation, disconnects from the executor, so that no job waits for this process,
 * and resumes it. *next_usec limits the rate of the search, and is 0 initially and after an ACT job. */
void remote_idle(const RemoteBackend *backend, uint64_t *next_usec);

/* Records completed fences, for backends that cannot tell instances of a machine apart. A record satisfies requests
 * that were received before the machine went down, and a request that is repeated after an executor restart. Nothing is
 * recorded if the directory is missing. */

typedef struct FenceRecord {
        uint64_t dead_usec; /* CLOCK_BOOTTIME, when the machine was confirmed down */
        uint8_t id[16]; /* of the request */
        uint8_t idempotency_key[16];
} FenceRecord;

/* Records that the request's target is down. */
void fence_record_write(StateDir directory, const FenceRequest *request);

/* True if the instance that the request refers to was already killed. */
bool fence_record_find(StateDir directory, const FenceRequest *request, FenceRecord *ret);
