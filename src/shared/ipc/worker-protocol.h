/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol between the executor and its workers: fixed structs over a SOCK_STREAM socketpair. A worker has one
 * hypervisor connection and runs one job at a time. The executor sends a WorkerJob; the worker replies with a
 * WorkerEvent of kind WORKER_EVENT_RESULT and n_records WorkerRecords.
 *
 * A worker may change a domain only after a WorkerGrant. It requests one with WORKER_EVENT_READY before its first
 * change, and with WORKER_EVENT_DEAD before a reboot restarts the domain. Until the grant, the executor can cancel the
 * job by killing the worker. After the grant the worker finishes the job even if the executor has exited, and writes
 * the audit record before it replies.
 *
 * The executor shuts down its sending side if the requester of a granted "on" has gone. A worker exits
 * when its socketpair is closed. The receiver validates every field. The backends of other hosts have the
 * same results, which peers/link/message.c translates. */

#include "audit/fence-request.h"
#include "ipc/ipc.h"
#include "protocol/action.h"

#include <net/ethernet.h>

enum {
        WORKER_NAME_SIZE = DOMAIN_NAME_SIZE, /* libvirt names are longer than the wire's 63 bytes */
        WORKER_UUID_SIZE = DOMAIN_UUID_SIZE,
        WORKER_MESSAGE_SIZE = 256,
        WORKER_PROOF_SIZE = 32,
        WORKER_PORT_SIZE = 16, /* name of a network interface */
        WORKER_MACS_MAX = 8, /* of a domain; further interfaces are left out */
        WORKER_LABELS_SIZE = DOMAIN_LABELS_SIZE, /* see labels.h */
        WORKER_DOMAINS_MAX = 16384, /* in a list */
        WORKER_RECORDS_MAX = 2 * WORKER_DOMAINS_MAX, /* a domain may have several ports */
        WORKER_FD = 3, /* the worker's end of the socketpair */
};

/* How long a worker waits for a call to qemu:///system before it does without libvirt. */
#define CALL_LIMIT_USEC USEC_PER_SEC
/* How long the reply to a reboot waits for the start, unless WorkerGrant.wait_msec says otherwise. Not zero, because all callers but Pacemaker
 * expect a running domain afterwards, and an ordinary start takes a second. */
#define SLOW_START_USEC (5 * USEC_PER_SEC)

typedef enum WorkerJobKind : uint32_t {
        /* Checks that the backend's daemon responds. With WORKER_OK, a `message` says that it does not, but that fences work */
        WORKER_JOB_PING = 1,
        /* Looks up the domain with the name or UUID `target`, and its power state. If it is off and there are no peers, also returns a record
         * for each of its interfaces */
        WORKER_JOB_RESOLVE,
        /* Executes `request` and verifies the result */
        WORKER_JOB_ACT,
        /* Lists all domains, in a constant number of round trips */
        WORKER_JOB_LIST,
        /* Finds the running domain with the PID `subject` and a channel at the socket path `target` */
        WORKER_JOB_IDENTIFY_PROCESS,
        /* Finds the running domain with the vsock CID `subject` */
        WORKER_JOB_IDENTIFY_CID,
        /* Finds the running domain attached to the host interface `target` */
        WORKER_JOB_IDENTIFY_PORT,
        /* Finds the running domain with the MAC address `target`, which is twelve hexadecimal digits */
        WORKER_JOB_IDENTIFY_MAC,
        /* Lists the host interfaces that running domains are attached to */
        WORKER_JOB_LIST_PORTS,
        /* Finishes the operations of dead workers. FAILED: other workers are still busy with some */
        WORKER_JOB_FINISH,
        /* Like LIST, but only domains that could also run on another host */
        WORKER_JOB_LIST_SHARED,
        /* Confirms that the domain with the UUID `target` is not running here, by ABSENT. After the grant, returns
         * NOT_FOUND if it has not run in between either, else FAILED */
        WORKER_JOB_ABSENCE,
        _WORKER_JOB_MAX,
} WorkerJobKind;

typedef enum WorkerJobFlags {
        WORKER_JOB_LABELS = 1 << 0, /* RESOLVE, LIST, IDENTIFY: labels, too; one call for each */
        WORKER_JOB_ONLY_HOST = 1 << 1, /* OnlyHost=yes: no other host runs these domains */
        WORKER_JOB_LOCK_START = 1 << 2, /* ABSENCE: take the start lock for another host */
        WORKER_JOB_HAS_PEERS = 1 << 3, /* a reboot needs the start lock of the other hosts */
        /* LIST: if libvirt could not destroy a domain, `message` says why. RESOLVE: see OBSTACLE_MIGRATING */
        WORKER_JOB_CHECK_CHANGE = 1 << 4,
        WORKER_JOB_FENCES = 1 << 5, /* ABSENCE: for an off or reboot, so no earlier image may be restored */
        WORKER_JOB_CANCELS_START = 1 << 6, /* ABSENCE: for an off, so a held start is dropped */
        WORKER_JOB_MAY_BE_ABSENT = 1 << 7, /* RESOLVE, ACT: AllowAbsent= has the domain */
        /* LIST: the MAC addresses of the running domains, too; one call for each. RESOLVE: the interfaces of any stopped domain */
        WORKER_JOB_MACS = 1 << 8,
        _WORKER_JOB_FLAGS_ALL = WORKER_JOB_MACS | WORKER_JOB_MAY_BE_ABSENT | WORKER_JOB_FENCES |
                                WORKER_JOB_CANCELS_START | WORKER_JOB_CHECK_CHANGE | WORKER_JOB_HAS_PEERS |
                                WORKER_JOB_LABELS | WORKER_JOB_ONLY_HOST | WORKER_JOB_LOCK_START,
} WorkerJobFlags;

typedef struct WorkerJob {
        WorkerJobKind kind;
        uint32_t flags; /* WorkerJobFlags */
        uint64_t id; /* echoed in each event */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; nothing may start later */
        uint64_t subject; /* see IDENTIFY, else 0 */
        uint64_t ended_here_usec; /* [Libvirt] EndedHereSec= */
        char target[WORKER_NAME_SIZE];
        /* IDENTIFY, unless by process: the UUID of the domain to try first, or "" */
        char domain[WORKER_UUID_SIZE];
        FenceRequest request; /* ACT; for the other kinds, only its trace */
} WorkerJob;

/* Whether a reboot starts the domain again. */
typedef enum Restart {
        RESTART_UNWANTED = 0, /* another request wants it off */
        RESTART_YES = 1,
        RESTART_UNLOCKED = 2, /* the start lock was not obtained */
} Restart;

/* The answer to READY, ABSENT and DEAD. The executor refuses the first two by killing the worker. */
typedef struct WorkerGrant {
        uint64_t id; /* of the job */
        uint32_t restart; /* for DEAD: a Restart */
        /* for DEAD of a shared domain, on a single host: the executor reports no success for this long. Otherwise 0 */
        uint32_t wait_msec;
} WorkerGrant;

typedef enum WorkerEventKind : uint32_t {
        WORKER_EVENT_READY = 1, /* ACT: asks for the grant */
        WORKER_EVENT_ABSENT, /* ABSENCE: the first check is done, and the second waits for those of the other hosts */
        WORKER_EVENT_DEAD, /* ACT reboot: the kill is proven, and the worker asks whether to restart the domain */
        WORKER_EVENT_PERMIT_ENDED, /* ACT reboot: no start can begin any more, so WorkerGrant.wait_msec no longer applies */
        WORKER_EVENT_START_RECORDED, /* ACT reboot with `wants_early_reply`: the executor may reply */
        WORKER_EVENT_WAITING, /* ACT: `message` says why it has not ended, should a deadline pass */
        WORKER_EVENT_RESULT,
        /* Only from fenced-worker --events, which has no job */
        WORKER_EVENT_DOMAIN, /* its one record has changed */
        WORKER_EVENT_ANY_DOMAIN, /* any domain may have changed */
        _WORKER_EVENT_MAX,
} WorkerEventKind;

/* Zero is a failure, so that a cleared struct never reports success. StoredResult has these numbers. */
typedef enum WorkerResult : uint32_t {
        WORKER_FAILED = 0, /* `message` says why; the domain has probably not changed */
        WORKER_UNREACHABLE = 1, /* the backend's daemon does not respond; nothing was started */
        WORKER_OK = 2, /* PING, FINISH, the LISTs */
        WORKER_NOT_FOUND = 3, /* no such domain. IDENTIFY: no eligible one; see `message` */
        WORKER_AMBIGUOUS = 4, /* RESOLVE: the UUID of one domain is the name of another */
        WORKER_FOUND = 5, /* RESOLVE, IDENTIFY: name, uuid and power are set */
        /* ACT off, reboot: it was running, and its termination was verified. With POWER_ON, it is being started again */
        WORKER_OFF_PROVEN = 6,
        WORKER_ALREADY_OFF = 7, /* ACT off, reboot: it was not running. A reboot did not start it */
        WORKER_ALREADY_FENCED = 8, /* ACT off, reboot: another request killed that instance */
        WORKER_ON = 9, /* ACT on: it was started */
        WORKER_ALREADY_ON = 10, /* ACT on: it was already running */
        WORKER_REBOOTED = 11, /* ACT reboot: terminated and restarted */
        WORKER_OFF_START_FAILED = 12, /* ACT reboot: terminated, but failed to start; see `message` */
        WORKER_CANCELLED = 13, /* ACT: not started, and never will be; `message` says why */
        WORKER_UNFINISHED = 14, /* ACT: set by the executor at the deadline; a record follows */
        _WORKER_RESULT_MAX,
} WorkerResult;

/* Long enough for a cluster to notice that a guest has stopped, and too short for a copy on another host to boot, rejoin and fail. */
#define JUST_STOPPED_USEC (10 * USEC_PER_SEC)

/* Why a fence of a domain that was found would fail. `message` says more. */
typedef enum Obstacle : uint32_t {
        OBSTACLE_NONE = 0,
        OBSTACLE_STRAY_PROCESS, /* libvirt reports it as shut off, but a process of it is left */
        OBSTACLE_MIGRATING, /* only with CHECK_CHANGE: a migration prevents the proof */
        OBSTACLE_OFF_UNTRUSTED, /* it can be fenced only while it is running */
        OBSTACLE_UNFENCEABLE, /* not even then */
        OBSTACLE_WRITES, /* of an instance that has stopped */
        N_OBSTACLES,
} Obstacle;

/* Of RESOLVE. The flags are 0 or 1, and independent of each other. */
typedef struct ResolveReport {
        Obstacle obstacle;
        /* With HAS_PEERS, unless it runs here: how long ago it was last started here. Also with WORKER_NOT_FOUND. 0 if unknown */
        uint32_t started_msec;
        uint32_t
                stopped_sec; /* with its interfaces: it has not run here since then (CLOCK_REALTIME, rounded up). 0 if unknown */
        /* Its CPUs run. Unlike POWER_ON, that is never true for both ends of a migration at once */
        uint8_t is_executing;
        /* It may be migrating in and still running on the source; or, if it is not running here, it has migrated out or was on another host
         * before, and may be running there */
        uint8_t may_have_twin;
        uint8_t is_arriving; /* its QEMU is the destination of a migration, and not only being started */
        uint8_t is_saved; /* with HAS_PEERS: it is not running, but has a managed save image */
        uint8_t has_just_stopped; /* it is off, and has stopped here within JUST_STOPPED_USEC */
} ResolveReport;

/* Whether a domain was killed after an incoming migration or the start of an outgoing one, so that libvirt may have left a duplicate
 * instance on the other host. StoredResult has these numbers. */
typedef enum WorkerMigration : uint32_t {
        WORKER_MIGRATION_NONE = 0,
        WORKER_MIGRATION_RECENT = 1,
        WORKER_MIGRATION_OLD = 2, /* so long ago that a duplicate would have been noticed */
        _WORKER_MIGRATION_MAX,
} WorkerMigration;

/* Of ACT. */
typedef struct ActReport {
        WorkerMigration migration;
        uint8_t recorded; /* the journal has the record */
        uint8_t is_shared; /* DEAD: another host may have its disks */
        uint8_t is_explained; /* set by the executor: WORKER_UNFINISHED has the message of WORKER_EVENT_WAITING */
        uint8_t was_cut_off; /* set by the executor: the peer has disconnected before its result */
        char proof[WORKER_PROOF_SIZE]; /* FENCE_PROOF: how termination was verified, such as "pidfd" */
} ActReport;

/* Why an oVirt engine cannot be used. */
typedef enum EngineProblem : uint32_t {
        ENGINE_PROBLEM_NONE = 0,
        ENGINE_PROBLEM_CONNECTION,
        ENGINE_PROBLEM_CERTIFICATE,
        ENGINE_PROBLEM_LOGIN,
        N_ENGINE_PROBLEMS,
} EngineProblem;

/* Of PING, LIST and LIST_SHARED. */
typedef struct BackendReport {
        EngineProblem problem; /* if the job has failed */
        uint8_t lacks_corosync; /* LIST_SHARED, with EndedHereSec=: corosync is not running on this host */
} BackendReport;

typedef struct WorkerEvent {
        WorkerEventKind kind;
        WorkerJobKind job; /* which selects the report */
        uint64_t id; /* of the job */
        WorkerResult result;
        uint32_t n_records;
        char message[WORKER_MESSAGE_SIZE]; /* printable, for the journal */

        /* The domain that RESOLVE, IDENTIFY or ACT has found */
        PowerState power;
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char labels[WORKER_LABELS_SIZE]; /* read only with WORKER_JOB_LABELS */

        union {
                ActReport act; /* the first and the largest, so that an initializer without any clears all */
                ResolveReport resolve;
                BackendReport backend;
        };
} WorkerEvent;

/* The numbers of virDomainState, which the list for a guest has too. */
typedef enum WorkerState : uint8_t {
        WORKER_STATE_UNCHANGED = 0, /* WORKER_EVENT_DOMAIN: it was defined or undefined */
        WORKER_STATE_RUNNING = 1,
        WORKER_STATE_SHUTOFF = 5,
} WorkerState;

/* A domain in a list, or with LIST_PORTS and RESOLVE one of its interfaces. The flags are 0 or 1. */
typedef struct WorkerRecord {
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];

        char labels[WORKER_LABELS_SIZE]; /* read only with WORKER_JOB_LABELS */
        WorkerState state;
        uint8_t saved; /* with HAS_PEERS: it has a managed save image */
        uint8_t transient; /* with HAS_PEERS or CHECK_CHANGE */
        uint8_t ungated; /* between hosts: the sender's groups cannot fence it */

        char port[WORKER_PORT_SIZE]; /* RESOLVE: the bridge of the interface, or "" */
        struct ether_addr macs[WORKER_MACS_MAX]; /* those that are unused are zero */
} WorkerRecord;

static_assert(sizeof(ActReport) >= sizeof(ResolveReport) && sizeof(ActReport) >= sizeof(BackendReport),
        "see WorkerEvent");
static_assert(sizeof(WorkerGrant) == 16, "see IPC_VERSION");
static_assert(sizeof(WorkerRecord) == 489, "see IPC_VERSION");
/* i386 pads these less. */
static_assert(_Alignof(uint64_t) < 8 || sizeof(WorkerJob) == 1536, "see IPC_VERSION");
static_assert(_Alignof(uint64_t) < 8 || sizeof(WorkerEvent) == 752, "see IPC_VERSION");
