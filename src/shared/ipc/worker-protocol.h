/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Between the executor and its workers (fenced-worker): fixed structs over a SOCK_STREAM
 * socketpair. Each worker has one hypervisor connection, and does one job at a time. The executor
 * sends a WorkerJob. The worker answers with a WorkerEvent of kind WORKER_EVENT_RESULT and
 * n_records WorkerRecords.
 *
 * A worker may change a domain only after a WorkerGrant. It asks with WORKER_EVENT_READY before its
 * first change, and with WORKER_EVENT_DEAD before a reboot starts the domain again. Until the
 * grant, the executor can cancel the job by killing the worker. After the grant the worker finishes
 * the job, even if the executor is gone, and writes the record in the journal before it answers.
 *
 * A worker exits when its socketpair is closed. The receiver checks every field.
 *
 * The values of WorkerJobKind, WorkerResult and WorkerMigration are also wire numbers of
 * docs/peer-protocol.md, and never change. */

#include "action.h"
#include "fence-request.h"
#include "ipc.h"

enum {
        WORKER_NAME_SIZE = DOMAIN_NAME_SIZE, /* libvirt names are longer than the wire's 63 bytes */
        WORKER_UUID_SIZE = DOMAIN_UUID_SIZE,
        WORKER_MESSAGE_SIZE = 256,
        WORKER_PORT_SIZE = 16, /* name of a network interface */
        WORKER_LABELS_SIZE = DOMAIN_LABELS_SIZE, /* separated by single blanks */
        WORKER_DOMAINS_MAX = 16384, /* in a list */
        WORKER_RECORDS_MAX = 2 * WORKER_DOMAINS_MAX,
        WORKER_FD = 3, /* the worker's end of the socketpair */
};

typedef enum WorkerJobKind {
        /* Does the hypervisor's manager answer? */
        WORKER_JOB_PING = 1,
        /* Which domain has the name or UUID `target`, and does it run? */
        WORKER_JOB_RESOLVE = 2,
        /* Carries out `order`, with proof */
        WORKER_JOB_ACT = 3,
        /* Lists all domains, in a constant number of round trips */
        WORKER_JOB_LIST = 4,
        /* Which running domain has the pid `subject`, and a channel at the socket path `target`? */
        WORKER_JOB_IDENTIFY_PROCESS = 5,
        /* Which running domain has the vsock CID `subject`? */
        WORKER_JOB_IDENTIFY_CID = 6,
        /* Which running domain is at the host's network interface `target`? If libvirt protects the
         * interface against spoofing, there is a record for each interface that is protected */
        WORKER_JOB_IDENTIFY_PORT = 7,
        /* Lists the host's interfaces that running domains are at */
        WORKER_JOB_LIST_PORTS = 8,
        /* Finishes orders of workers that died. FAILED: other workers are still busy with some */
        WORKER_JOB_FINISH = 9,
        /* Like LIST, but only domains that could also run on another host */
        WORKER_JOB_LIST_SHARED = 10,
        /* Does the domain with the UUID `target` not run here? READY when it does not. After the grant:
         * NOT_FOUND if it has not run in between either, else FAILED */
        WORKER_JOB_ABSENCE = 11,
        _WORKER_JOB_MAX,
} WorkerJobKind;

typedef enum WorkerJobFlags {
        WORKER_JOB_LABELS = 1 << 0, /* RESOLVE, LIST, IDENTIFY: labels, too; one call for each */
        WORKER_JOB_ONLY_HOST = 1 << 1, /* OnlyHost=yes: no other host runs these domains */
        WORKER_JOB_LOCK_START =
                1 << 2, /* ABSENCE: another host is about to start it, so nobody may start it here */
        WORKER_JOB_HAS_PEERS = 1 << 3, /* a reboot needs the start lock of the other hosts */
        _WORKER_JOB_FLAGS_ALL =
                WORKER_JOB_HAS_PEERS | WORKER_JOB_LABELS | WORKER_JOB_ONLY_HOST | WORKER_JOB_LOCK_START,
} WorkerJobFlags;

typedef struct WorkerJob {
        uint32_t kind; /* WorkerJobKind */
        uint32_t flags; /* WorkerJobFlags */
        uint64_t id; /* each event has the same */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; nothing may begin later */
        uint64_t subject; /* see IDENTIFY, else 0 */
        uint64_t ended_here_usec; /* [Libvirt] EndedHereSec= */
        char target[WORKER_NAME_SIZE];
        /* IDENTIFY_PORT, IDENTIFY_CID: the UUID of the domain to try first, or "" */
        char domain[WORKER_UUID_SIZE];
        FenceRequest request; /* ACT */
} WorkerJob;

/* Whether a reboot starts the domain again. */
typedef enum Restart {
        RESTART_UNWANTED = 0, /* another request wants it off */
        RESTART_YES = 1,
        RESTART_UNLOCKED = 2, /* the start lock was not obtained */
} Restart;

/* In `proof` of RESOLVE: the domain is not running, but has a managed save image. */
#define WORKER_SAVED "managed-save"

typedef struct WorkerGrant {
        uint64_t id; /* of the job */
        uint32_t granted; /* READY: 1. DEAD: a Restart */
        uint32_t reserved;
} WorkerGrant;

typedef enum WorkerEventKind {
        WORKER_EVENT_READY =
                1, /* ACT: may I change the domain now? ABSENCE: does it run nowhere else either? */
        WORKER_EVENT_DEAD, /* ACT reboot: the domain is dead. May I start it again? POWER_OFF if no other host has its disks */
        WORKER_EVENT_RESULT,
        _WORKER_EVENT_MAX,
} WorkerEventKind;

/* Zero claims nothing. */
typedef enum WorkerResult {
        WORKER_FAILED = 0, /* `message` says why; the domain has probably not changed */
        WORKER_UNREACHABLE = 1, /* the hypervisor's manager does not answer; nothing was started */
        WORKER_OK = 2, /* PING, FINISH, the LISTs */
        WORKER_NOT_FOUND = 3, /* no such domain. IDENTIFY: none that may ask; see `message` */
        WORKER_AMBIGUOUS = 4, /* RESOLVE: the UUID of one domain is the name of another */
        WORKER_FOUND = 5, /* RESOLVE, IDENTIFY: name, uuid, power, state are set */
        WORKER_OFF_PROVEN = 6, /* ACT off, reboot: it ran, was seen to die, and is off */
        WORKER_ALREADY_OFF = 7, /* ACT off, reboot: it did not run. A reboot did not start it */
        WORKER_ALREADY_FENCED = 8, /* ACT off, reboot: another order killed that run */
        WORKER_ON = 9, /* ACT on: it was started */
        WORKER_ALREADY_ON = 10, /* ACT on: it ran already */
        WORKER_REBOOTED = 11, /* ACT reboot: seen to die, started again */
        WORKER_OFF_START_FAILED = 12, /* ACT reboot: seen to die, but did not start; see `message` */
        WORKER_CANCELLED = 13, /* ACT: it did not begin, and never will; `message` says why */
        WORKER_UNFINISHED = 14, /* ACT: busy at the deadline, says the executor; a record follows */
        _WORKER_RESULT_MAX,
} WorkerResult;

/* RESOLVE: ARRIVES if it may be arriving from another host, and run there; if it does not run here, it has left
 * or was on another host before, and may run there. ACT: it died, but had come from another host, or begun to
 * leave. Then libvirt may have left a copy there. */
typedef enum WorkerMigration {
        WORKER_MIGRATION_NONE = 0,
        WORKER_MIGRATION_RECENT = 1,
        WORKER_MIGRATION_OLD = 2, /* ACT: somebody would have noticed */
        _WORKER_MIGRATION_MAX,
} WorkerMigration;

typedef struct WorkerEvent {
        uint32_t kind; /* WorkerEventKind */
        uint32_t result; /* WorkerResult */
        uint64_t id;
        uint32_t power; /* PowerState */
        uint32_t state; /* virDomainState */
        uint32_t n_records;
        uint32_t recorded; /* ACT: 1 if the journal has the record */
        uint32_t migration; /* WorkerMigration */
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char labels[WORKER_LABELS_SIZE]; /* with WORKER_JOB_LABELS, else "" */
        char proof[32]; /* how death was seen: "pidfd", "state" */
        char message[WORKER_MESSAGE_SIZE]; /* printable, for the journal */
} WorkerEvent;

/* With WORKER_JOB_LABELS, a LIST has a second record behind each domain that has labels. Its state
 * is this, and its name is the labels. Larger records would slow long lists. */
enum { WORKER_STATE_LABELS = UINT8_MAX };

/* virDomainState, for who does not link libvirt */
enum { WORKER_STATE_RUNNING = 1, WORKER_STATE_SHUTOFF = 5 };

typedef struct WorkerRecord {
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char port[WORKER_PORT_SIZE]; /* LIST_PORTS, and alone with IDENTIFY_PORT */
        uint8_t state; /* LIST: virDomainState. LIST_PORTS: 1 if protected against spoofing */
        uint8_t transient; /* LIST: 1 if libvirt forgets it when it ends */
        uint8_t ungated; /* between hosts: 1 if the start gate does not hold it */
} WorkerRecord;

static_assert(sizeof(WorkerGrant) == 16, "see IPC_VERSION");
static_assert(sizeof(WorkerRecord) == 312, "see IPC_VERSION");
/* i386 pads these less. */
static_assert(_Alignof(uint64_t) < 8 || sizeof(WorkerJob) == 1536, "see IPC_VERSION");
static_assert(_Alignof(uint64_t) < 8 || sizeof(WorkerEvent) == 752, "see IPC_VERSION");
