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
 * when its socketpair is closed. The receiver validates every field. The values of WorkerJobKind,
 * WorkerResult and WorkerMigration are also wire numbers of docs/peer-protocol.md, and never change. */

#include "audit/fence-request.h"
#include "ipc/ipc.h"
#include "protocol/action.h"

enum {
        WORKER_NAME_SIZE = DOMAIN_NAME_SIZE, /* libvirt names are longer than the wire's 63 bytes */
        WORKER_UUID_SIZE = DOMAIN_UUID_SIZE,
        WORKER_MESSAGE_SIZE = 256,
        WORKER_PORT_SIZE = 16, /* name of a network interface */
        WORKER_LABELS_SIZE = DOMAIN_LABELS_SIZE, /* see labels.h */
        WORKER_DOMAINS_MAX = 16384, /* in a list */
        WORKER_RECORDS_MAX = 2 * WORKER_DOMAINS_MAX,
        WORKER_FD = 3, /* the worker's end of the socketpair */
};

/* How long a worker waits for a call to qemu:///system before it does without libvirt. */
#define CALL_LIMIT_USEC USEC_PER_SEC
/* How long the reply to a reboot waits for the start, unless WorkerGrant.wait_msec says otherwise. Not zero, because all callers but Pacemaker
 * expect a running domain afterwards, and an ordinary start takes a second. */
#define SLOW_START_USEC (5 * USEC_PER_SEC)

typedef enum WorkerJobKind {
        /* Checks that the backend's daemon responds. With WORKER_OK, a `message` says that it does not, but that fences work */
        WORKER_JOB_PING = 1,
        /* Looks up the domain with the name or UUID `target`, and its power state */
        WORKER_JOB_RESOLVE = 2,
        /* Executes `request` and verifies the result */
        WORKER_JOB_ACT = 3,
        /* Lists all domains, in a constant number of round trips */
        WORKER_JOB_LIST = 4,
        /* Finds the running domain with the PID `subject` and a channel at the socket path `target` */
        WORKER_JOB_IDENTIFY_PROCESS = 5,
        /* Finds the running domain with the vsock CID `subject` */
        WORKER_JOB_IDENTIFY_CID = 6,
        /* Finds the running domain attached to the host interface `target`. If libvirt protects that interface against
         * spoofing, also returns a record for each protected interface. See also WORKER_MAC_PORT */
        WORKER_JOB_IDENTIFY_PORT = 7,
        /* Lists the host interfaces that running domains are attached to */
        WORKER_JOB_LIST_PORTS = 8,
        /* Finishes the operations of dead workers. FAILED: other workers are still busy with some */
        WORKER_JOB_FINISH = 9,
        /* Like LIST, but only domains that could also run on another host */
        WORKER_JOB_LIST_SHARED = 10,
        /* Confirms that the domain with the UUID `target` is not running here, by READY. After the grant, returns
         * NOT_FOUND if it has not run in between either, else FAILED */
        WORKER_JOB_ABSENCE = 11,
        _WORKER_JOB_MAX,
} WorkerJobKind;

/* In `target` of IDENTIFY_PORT, before the twelve digits of a MAC address: finds the domain that has it. No interface has this in its name. */
#define WORKER_MAC_PORT ":"

typedef enum WorkerJobFlags {
        WORKER_JOB_LABELS = 1 << 0, /* RESOLVE, LIST, IDENTIFY: labels, too; one call for each */
        WORKER_JOB_ONLY_HOST = 1 << 1, /* OnlyHost=yes: no other host runs these domains */
        WORKER_JOB_LOCK_START = 1 << 2, /* ABSENCE: take the start lock for another host */
        WORKER_JOB_HAS_PEERS = 1 << 3, /* a reboot needs the start lock of the other hosts */
        /* LIST: if libvirt could not destroy a domain, `message` says why. RESOLVE: see WORKER_MIGRATING */
        WORKER_JOB_CHECK_CHANGE = 1 << 4,
        WORKER_JOB_FENCES = 1 << 5, /* ABSENCE: for an off or reboot, so no earlier image may be restored */
        WORKER_JOB_CANCELS_START = 1 << 6, /* ABSENCE: for an off, so a held start is dropped */
        WORKER_JOB_MAY_BE_ABSENT = 1 << 7, /* RESOLVE, ACT: AllowAbsent= has the domain */
        _WORKER_JOB_FLAGS_ALL = WORKER_JOB_MAY_BE_ABSENT | WORKER_JOB_FENCES | WORKER_JOB_CANCELS_START |
                                WORKER_JOB_CHECK_CHANGE | WORKER_JOB_HAS_PEERS | WORKER_JOB_LABELS |
                                WORKER_JOB_ONLY_HOST | WORKER_JOB_LOCK_START,
} WorkerJobFlags;

typedef struct WorkerJob {
        uint32_t kind; /* WorkerJobKind */
        uint32_t flags; /* WorkerJobFlags */
        uint64_t id; /* echoed in each event */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; nothing may start later */
        uint64_t subject; /* see IDENTIFY, else 0 */
        uint64_t ended_here_usec; /* [Libvirt] EndedHereSec= */
        char target[WORKER_NAME_SIZE];
        /* IDENTIFY_PORT, IDENTIFY_CID: the UUID of the domain to try first, or "" */
        char domain[WORKER_UUID_SIZE];
        FenceRequest request; /* ACT; for the other kinds, only its trace */
} WorkerJob;

/* Whether a reboot starts the domain again. */
typedef enum Restart {
        RESTART_UNWANTED = 0, /* another request wants it off */
        RESTART_YES = 1,
        RESTART_UNLOCKED = 2, /* the start lock was not obtained */
} Restart;

/* In `proof` of RESOLVE and of a lifecycle event: the domain is not running, but has a managed save image. */
#define WORKER_SAVED "managed-save"
/* In `proof` of RESOLVE: the domain has stopped here within JUST_STOPPED_USEC. That is long enough for a cluster to notice,
 * and too short for a copy on another host to boot, rejoin and fail. */
#define WORKER_JUST_STOPPED "just-stopped"
#define JUST_STOPPED_USEC   (10 * USEC_PER_SEC)
/* In `proof` of RESOLVE: the domain can be fenced only while it is running; `message` says why. */
#define WORKER_OFF_UNTRUSTED "off-untrusted"
/* In `proof` of RESOLVE: it cannot be fenced even while it is running; `message` says why. */
#define WORKER_UNFENCEABLE "unfenceable"
/* In `proof` of RESOLVE with CHECK_CHANGE: a migration prevents the proof; `message` says why. */
#define WORKER_MIGRATING "migrating"
/* In `proof` of RESOLVE: its QEMU is the destination of a migration. `migration` is also set for one that is only being started. */
#define WORKER_ARRIVING "arriving"
/* In `proof` of LIST_SHARED, with EndedHereSec=: corosync is not running on this host. */
#define WORKER_NO_COROSYNC "no-corosync"
/* In `proof` of a peer's RESOLVE, which has no `state`: see worker_event_is_executing(). */
#define WORKER_EXECUTING "executing"

typedef struct WorkerGrant {
        uint64_t id; /* of the job */
        uint32_t granted; /* READY: 1. DEAD: a Restart */
        /* DEAD of a shared domain, on a single host: the executor reports no success for this long. 0 up to release 0.5.0 */
        uint32_t wait_msec;
} WorkerGrant;

typedef enum WorkerEventKind {
        WORKER_EVENT_READY = 1, /* ACT: requests the grant. ABSENCE: waits for the other hosts */
        /* ACT reboot: asks to restart; has the proof. POWER_OFF if no other host has its disks. Repeated with that value, it ends the wait
         * of WorkerGrant.wait_msec. Repeated with POWER_ON, only for `wants_early_reply`: the start is recorded, so the executor may reply */
        WORKER_EVENT_DEAD,
        WORKER_EVENT_RESULT,
        _WORKER_EVENT_MAX,
} WorkerEventKind;

/* Zero is a failure, so that a cleared struct never reports success. */
typedef enum WorkerResult {
        WORKER_FAILED = 0, /* `message` says why; the domain has probably not changed */
        WORKER_UNREACHABLE = 1, /* the backend's daemon does not respond; nothing was started */
        WORKER_OK = 2, /* PING, FINISH, the LISTs */
        WORKER_NOT_FOUND = 3, /* no such domain. IDENTIFY: no eligible one; see `message` */
        WORKER_AMBIGUOUS = 4, /* RESOLVE: the UUID of one domain is the name of another */
        WORKER_FOUND = 5, /* RESOLVE, IDENTIFY: name, uuid, power, state are set */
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

/* RESOLVE: RECENT if the domain may be migrating in and still running on the source; or, if it is not running here, it
 * has migrated out or was on another host before, and may be running there. ACT: it was killed after an incoming
 * migration or the start of an outgoing one, so libvirt may have left a duplicate instance on the other host. */
typedef enum WorkerMigration {
        WORKER_MIGRATION_NONE = 0,
        WORKER_MIGRATION_RECENT = 1,
        WORKER_MIGRATION_OLD = 2, /* ACT: so long ago that a duplicate would have been noticed */
        _WORKER_MIGRATION_MAX,
} WorkerMigration;

typedef struct WorkerEvent {
        uint32_t kind; /* WorkerEventKind */
        uint32_t result; /* WorkerResult */
        uint64_t id;
        uint32_t power; /* PowerState */
        uint32_t state; /* virDomainState */
        uint32_t n_records;
        union {
                uint32_t recorded; /* ACT: 1 if the journal has the record */
                /* RESOLVE with HAS_PEERS, unless it runs here: how long ago it was last started here. 0 if unknown */
                uint32_t started_msec;
        };
        uint32_t migration; /* WorkerMigration */
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char labels[WORKER_LABELS_SIZE]; /* read only with WORKER_JOB_LABELS */
        char proof[32]; /* how termination was verified: "pidfd", "signal", "state" */
        char message[WORKER_MESSAGE_SIZE]; /* printable, for the journal */
} WorkerEvent;

/* With WORKER_JOB_LABELS, a LIST has an extra record after each domain that has labels, with this state and the labels
 * as its name. Larger records would slow down long lists. */
enum { WORKER_STATE_LABELS = UINT8_MAX };

/* virDomainState, for programs that do not link libvirt */
enum { WORKER_STATE_RUNNING = 1, WORKER_STATE_SHUTOFF = 5 };

/* For the result of RESOLVE: the domain's CPUs run. Unlike POWER_ON, that is never true for both ends of a migration at once. */
static inline bool worker_event_is_executing(const WorkerEvent *event) {
        return event->power == POWER_ON &&
               (event->state == WORKER_STATE_RUNNING || streq(event->proof, WORKER_EXECUTING));
}

typedef struct WorkerRecord {
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        union {
                char port[WORKER_PORT_SIZE]; /* LIST_PORTS, and alone with IDENTIFY_PORT */
                uint8_t saved; /* LIST with HAS_PEERS: 1 if the domain has a managed save image */
        };
        uint8_t state; /* LIST: virDomainState. LIST_PORTS: 1 if protected against spoofing */
        uint8_t transient; /* LIST with HAS_PEERS or CHECK_CHANGE: 1 if the domain is transient */
        uint8_t ungated; /* between hosts: 1 if the sender's groups cannot fence it */
} WorkerRecord;

static_assert(sizeof(WorkerGrant) == 16, "see IPC_VERSION");
static_assert(sizeof(WorkerRecord) == 312, "see IPC_VERSION");
/* i386 pads these less. */
static_assert(_Alignof(uint64_t) < 8 || sizeof(WorkerJob) == 1536, "see IPC_VERSION");
static_assert(_Alignof(uint64_t) < 8 || sizeof(WorkerEvent) == 752, "see IPC_VERSION");
