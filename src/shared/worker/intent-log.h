/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The record at the start of each file in INTENT_LOG_DIR. Workers write it (fenced-worker/intent-file.h); the executor only reads. */

#include "worker-protocol.h"

/* Changes whenever Begun does. Files of other versions are ignored. */
#define INTENT_LOG_VERSION "fence-virt 6"

/* One run of a domain, identified by its QEMU process. The start time tells it from a later process
 * with the same pid. Zero for none. */
typedef struct DomainInstance {
        int32_t pid;
        uint64_t started_usec; /* CLOCK_BOOTTIME */
} DomainInstance;

typedef enum IntentPhase {
        INTENT_NONE = 0, /* no order yet */
        INTENT_KILL, /* `run` is being killed */
        INTENT_START, /* the domain is being started */
        INTENT_COMPLETED, /* the record is written */
} IntentPhase;

typedef struct IntentRecord {
        char version[16];
        char uri[256]; /* of the hypervisor */
        uint32_t phase; /* IntentPhase */
        FenceRequest request;
        DomainInstance run;
        char labels[WORKER_LABELS_SIZE];
        char proof[32];
        /* CLOCK_BOOTTIME: when the last death by an order was proven; 0: never */
        uint64_t dead_usec;
        uint8_t dead_for[16]; /* the id of that order */
        uint8_t dead_idempotency_key[16]; /* and its question */
        bool started; /* by an order, since that death */
        bool only_here; /* no other host can run the domain */
        /* nobody heard the answer: a file, which the executor removes when somebody did */
        bool undelivered;
        WorkerEvent result; /* INTENT_COMPLETED */
} IntentRecord;

/* All zero if the file is empty, truncated or of another version. */
void intent_log_read(int fd, IntentRecord *ret);

typedef enum RequesterState { REQUESTER_ALIVE = 0, REQUESTER_BEING_FENCED, REQUESTER_FENCED } RequesterState;

/* What has become of the domain that sent this request. Also covers the operations of an earlier executor. */
RequesterState intent_log_requester_state(const char *directory, const FenceRequest *request);
