/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The record at the start of each file in INTENT_LOG_DIR. Workers write it (fenced-worker/intent-file.h); the executor
 * only reads it. */

#include "ipc/worker-protocol.h"
#include "state/directories.h"
#include "worker/stored-result.h"

/* Change this whenever IntentRecord changes. Files of other versions are ignored. */
#define INTENT_LOG_VERSION "fence-virt 6"

/* One instance of a domain, identified by its QEMU process. The start time guards against PID reuse. Zero for none. */
typedef struct DomainInstance {
        int32_t pid;
        uint64_t started_usec; /* CLOCK_BOOTTIME */
} DomainInstance;

/* off: KILL, COMPLETED. reboot: KILL, START, COMPLETED. on: START, COMPLETED. The next holder of the lock resumes an operation
 * that it finds in KILL or START. */
typedef enum IntentPhase : uint32_t {
        INTENT_NONE = 0, /* no operation yet */
        INTENT_KILL, /* `run` is being killed */
        INTENT_START, /* the domain is being started */
        INTENT_COMPLETED, /* the audit record is written */
} IntentPhase;

/* How far a kill has come; see fenced-worker/rules/kill.h. */
typedef struct StoredProgress {
        uint8_t stage, doubt, origin;
} StoredProgress;

/* The proof of a kill that libvirt has not answered. */
#define PROOF_SIGNAL_NAME "signal"

typedef struct IntentRecord {
        char version[16];
        char uri[256]; /* of the hypervisor */
        IntentPhase phase;
        FenceRequest request;
        /* INTENT_KILL: the target. From the start on: when that began and, once it has ended, the new PID or -1 */
        DomainInstance run;
        char labels[WORKER_LABELS_SIZE];
        char proof[WORKER_PROOF_SIZE];
        /* CLOCK_BOOTTIME: when the last kill was verified; 0: never */
        uint64_t dead_usec;
        uint8_t dead_request_id[16]; /* the ID of the request that caused it */
        uint8_t dead_idempotency_key[16]; /* of that request */
        bool started; /* by a request, since that kill */
        bool only_here; /* no other host can run the domain */
        /* the result has not reached a requester: mirrors a file that the executor removes on delivery */
        bool undelivered;
        StoredProgress progress; /* INTENT_KILL */
        /* Of the last target */
        bool was_transient; /* so its definition was saved, even for an off request */
        uint8_t has_local_disks; /* Presence; only for a start, or a transient domain */
        StoredResult result; /* INTENT_COMPLETED */
} IntentRecord;

/* All zero if the file is empty, truncated or of another version. */
void intent_log_read(int fd, IntentRecord *ret);

/* The same for the file of a domain, without taking its lock. */
void intent_log_peek(const char *uuid, IntentRecord *ret);

/* True if a kill of the domain for an attempt of this request has begun, and its result is not recorded yet. */
bool intent_log_is_killing_for(const char *uuid, const FenceRequest *request);

typedef enum RequesterState { REQUESTER_ALIVE = 0, REQUESTER_BEING_FENCED, REQUESTER_FENCED } RequesterState;

/* Tells whether the requester's own domain is being fenced or has been, also by an earlier executor process. */
RequesterState intent_log_requester_state(const FenceRequest *request);

/* The part of the intent log that is indexed by idempotency key: the requests that have fenced a domain within
 * REPEAT_USEC. An agent repeats a request when it misses the reply. That must neither fail nor fence again, even if the
 * executor was restarted or other requests have changed the domain since. Workers and the executor write these files. */

typedef struct CompletedRequest {
        char version[16];
        uint64_t usec; /* CLOCK_BOOTTIME */
        uint8_t id[16]; /* FENCE_REQUEST_ID */
        uint32_t
                is_final; /* otherwise one instance was terminated, and other hosts may still have to be checked */
        char backend[16];
        StoredResult result; /* name, uuid, labels, proof and migration */
} CompletedRequest;

/* Also removes expired files. Nothing is recorded or found if the directory is NULL, or its parent is missing. */
void completed_request_write(
        StateDir dir, const FenceRequest *request, const WorkerEvent *result, bool is_final);

bool completed_request_find(StateDir dir, const FenceRequest *request, CompletedRequest *ret);
