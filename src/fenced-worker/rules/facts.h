/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a worker has observed about one domain, as a plain value. The zero of each field asserts nothing, so a source that does not answer
 * in time leaves its fields zero. Fields of one byte hold the enum that their comment names.
 *
 * Facts are gathered on demand. A rule reads them through the functions at the end of this file, which note the first source that has not
 * been asked yet. The caller then discards the rule's result, asks that source, and evaluates the rule again. So sources are asked in the
 * order in which a rule reads them, and the world may move in between. */

#include "qemu/quiet.h"

/* How the termination of a domain on this connection is proven. */
typedef enum ProofMethod : uint8_t {
        /* QEMU other than the local qemu:///system, with a libvirt too old to report a failed kill */
        PROOF_UNAVAILABLE = 0,
        /* The exit of the processes. Only with this method do files, markers and processes say anything. */
        PROOF_BY_PIDFD,
        PROOF_BY_STATE, /* the domain state, queried again after the kill */
} ProofMethod;

/* What does not change during a job. */
typedef struct Site {
        ProofMethod method;
        bool is_only_host; /* OnlyHost=yes */
        bool has_peers;
        bool has_one_connection; /* root has opened it, so a query that may hang cannot get another one */
} Site;

typedef enum Source {
        SOURCE_NONE = 0,
        /* libvirt */
        SOURCE_LIBVIRT,
        SOURCE_JOB,
        SOURCE_MONITOR,
        SOURCE_LAST_JOB,
        SOURCE_IMAGE,
        SOURCE_PERSISTENCE,
        SOURCE_DAEMON,
        /* libvirt's files */
        SOURCE_DEFINITION, /* must not answer for SOURCE_STATUS, which counts only after the PID file */
        SOURCE_STATUS,
        SOURCE_IMAGE_FILE,
        SOURCE_LOG,
        /* the kernel */
        SOURCE_PID_FILE,
        SOURCE_PROCESSES,
        SOURCE_TARGET,
        SOURCE_EXIT, /* waits for it */
        SOURCE_COROSYNC,
        /* our own records */
        SOURCE_MARKERS,
        SOURCE_STARTS,
        SOURCE_INTENT,
        /* the disks */
        SOURCE_STORAGE,
        SOURCE_WRITES,
        _SOURCE_MAX,
} Source;

typedef enum Lookup : uint8_t {
        LOOKUP_UNANSWERED = 0,
        LOOKUP_ERROR, /* libvirt answers, but with an error */
        LOOKUP_FOUND,
        LOOKUP_NOT_FOUND,
        LOOKUP_AMBIGUOUS, /* the target is the UUID of one domain, and the name of another */
        LOOKUP_UUID_AS_NAME, /* it is only such a name */
        _LOOKUP_MAX,
} Lookup;

/* libvirt's state and reason, as far as the rules tell them apart. */
typedef enum Condition : uint8_t {
        CONDITION_UNKNOWN = 0,

        CONDITION_SHUT_OFF,
        CONDITION_SHUT_OFF_MIGRATED,
        CONDITION_SHUT_OFF_SAVED,

        CONDITION_RUNNING,
        CONDITION_RUNNING_CANCELLED, /* resumed after a migration that had paused it */
        CONDITION_RUNNING_POST_COPY,
        CONDITION_RUNNING_POST_COPY_FAILED,
        CONDITION_RUNNING_OTHER, /* a reason that we do not know */

        CONDITION_PAUSED, /* for a reason that does not concern its memory */
        CONDITION_PAUSED_STARTING, /* a boot, a restore and an incoming migration alike */
        CONDITION_PAUSED_SAVE, /* also an internal snapshot */
        CONDITION_PAUSED_MIGRATION, /* also restored paused */
        CONDITION_PAUSED_POST_COPY,
        CONDITION_PAUSED_POST_COPY_FAILED,
        CONDITION_PAUSED_OTHER, /* a reason that we do not know */

        CONDITION_HALTED, /* shutting down, crashed or suspended to RAM */
        CONDITION_ACTIVE_OTHER, /* a state that we do not know */
        _CONDITION_MAX,
} Condition;

static inline bool condition_is_shut_off(Condition c) {
        return c >= CONDITION_SHUT_OFF && c <= CONDITION_SHUT_OFF_SAVED;
}

static inline bool condition_is_active(Condition c) {
        return c >= CONDITION_RUNNING;
}

static inline bool condition_is_running(Condition c) {
        return c >= CONDITION_RUNNING && c <= CONDITION_RUNNING_OTHER;
}

static inline bool condition_is_paused(Condition c) {
        return c >= CONDITION_PAUSED && c <= CONDITION_PAUSED_OTHER;
}

/* Its CPUs have stopped for a reason of its own. It keeps that reason through a migration, which emits no event. */
static inline bool condition_is_idle(Condition c) {
        return c == CONDITION_PAUSED || c == CONDITION_HALTED;
}

typedef struct LibvirtFacts {
        Lookup lookup;
        Condition condition; /* with LOOKUP_FOUND */
} LibvirtFacts;

typedef enum MigrationJob : uint8_t {
        MIGRATION_JOB_UNKNOWN = 0,
        MIGRATION_JOB_NONE,
        MIGRATION_JOB_IN,
        MIGRATION_JOB_OUT,
        MIGRATION_JOB_ENDED, /* the domain has just stopped */
        _MIGRATION_JOB_MAX,
} MigrationJob;

/* The status file, judged by qemu/quiet.h. */
typedef struct StatusFacts {
        Presence exists; /* libvirt has started the domain, and not cleaned up since */
        Activity activity;
        StatusJob job;
        bool is_running; /* and not paused */
        bool is_incoming; /* it may still run on the source of a migration */
        bool is_being_destroyed; /* a destroy of ours or a clean-up has not ended, so libvirt begins no start */
        bool can_signal; /* fenced-change */
        int32_t pid;
} StatusFacts;

typedef struct LogFacts {
        LogEnd end; /* LOG_END_HERE without a log */
        bool is_accounted; /* the hook or a worker has recorded where the guest was after `mark` */
        uint64_t mark; /* log_mark() */
} LogFacts;

/* The process that the PID file names, if that is verified. */
typedef enum Emulator : uint8_t {
        EMULATOR_UNKNOWN = 0,
        EMULATOR_EXITED, /* libvirt has yet to clean up */
        EMULATOR_PREPARING, /* it is not QEMU yet, or the job does not need to know */
        EMULATOR_BOOTED,
        EMULATOR_INCOMING, /* its memory comes from a migration or an image */
        _EMULATOR_MAX,
} Emulator;

static inline bool emulator_exists(Emulator emulator) {
        return emulator >= EMULATOR_PREPARING;
}

typedef struct PidFileFacts {
        Emulator emulator;
        bool is_later; /* than the request; see instance_is_later() */
        bool is_restart; /* see instance_is_restart() */
        bool has_old_status; /* libvirt has not written the status for longer than it takes to launch QEMU */
        int32_t pid;
} PidFileFacts;

/* All processes that write for the guest. */
typedef enum Processes : uint8_t {
        PROCESSES_UNKNOWN = 0,
        PROCESSES_NONE,
        PROCESSES_RUNNING,
        PROCESSES_EXITING, /* a QEMU that can no longer be identified, or a helper that has outlived it */
        _PROCESSES_MAX,
} Processes;

/* What the instances that have exited on this host have left for disks that another machine can reach; see writes/write-rule.h. */
typedef enum Writes : uint8_t {
        WRITES_UNKNOWN = 0,
        WRITES_PENDING, /* one may still arrive */
        WRITES_ENDED,
        N_WRITES,
} Writes;

/* The QEMU of the instance that a kill is about. */
typedef enum TargetState : uint8_t {
        TARGET_UNIDENTIFIED = 0, /* so only the process table can prove its exit */
        TARGET_ALIVE,
        TARGET_EXITED,
        TARGET_GONE, /* before this worker has looked for it */
        _TARGET_STATE_MAX,
} TargetState;

typedef struct TargetFacts {
        TargetState state;
        int32_t pid;
} TargetFacts;

typedef struct MarkerFacts {
        MigrationState state; /* without a marker that a kill has shown to be stale */
        bool hook_is_active;
        bool has_stopped_recently; /* within EndedHereSec= */
        bool has_stayed_here; /* it has never been on another host; see migration_state_has_migrated() */
        bool is_accounted; /* a connected host has reported its arrival, if it has left */
} MarkerFacts;

/* Our last operation on the domain. */
typedef enum LastOperation : uint8_t {
        LAST_OPERATION_NONE = 0, /* or one that says nothing any more */
        LAST_OPERATION_UNFINISHED,
        LAST_OPERATION_KILL, /* whose reply can be repeated; see intent_was_killed() */
        LAST_OPERATION_LOCAL_KILL, /* the same, and no other host can run the domain */
        _LAST_OPERATION_MAX,
} LastOperation;

/* What has become of the domain's last instance on this host. */
typedef enum LastInstance : uint8_t {
        LAST_INSTANCE_UNKNOWN = 0,
        LAST_INSTANCE_KILLED, /* by us, within DEFINITION_KEEP_SEC */
        LAST_INSTANCE_KEPT, /* the same for a transient domain, whose definition was saved */
        LAST_INSTANCE_KEPT_LOCAL, /* the same, and no other host can run it */
        _LAST_INSTANCE_MAX,
} LastInstance;

typedef struct IntentFacts {
        LastOperation operation;
        int32_t recent_pid; /* of the instance that we have killed within EndedHereSec=, and not replaced */
        LastInstance last_instance;
} IntentFacts;

/* libvirt's lifecycle events during a kill. They arrive whenever the worker waits, and are not forgotten with the observations. */
typedef struct Events {
        bool are_missing; /* some may have been lost, with a connection or a worker */
        bool are_unsupported; /* by this driver */
        bool has_stopped; /* since our last destroy began */
        bool has_paused; /* or its CPUs have stopped otherwise */
        bool has_sent_memory; /* or was paused for that, and has not resumed here since */
        bool has_resumed_after_sending;
} Events;

/* What became of the last action. */
typedef enum ActionOutcome : uint8_t {
        OUTCOME_FAILED = 0, /* another attempt may work */
        OUTCOME_REFUSED, /* nothing was done */
        OUTCOME_DONE,
        OUTCOME_NEEDLESS, /* there was no image that libvirt knew of */
        OUTCOME_STUCK, /* libvirt is still trying to abort */
        OUTCOME_EARLY, /* aborted while memory remained to be sent */
        OUTCOME_EXITED, /* destroyed, and quiet until its exit; libvirt has yet to clean up */
        OUTCOME_UNPROVEN, /* ended by signals, but it has not stayed quiet */
        _OUTCOME_MAX,
} ActionOutcome;

typedef struct Facts {
        uint32_t observed; /* a bit for each Source that has been asked */

        LibvirtFacts libvirt;
        MigrationJob job;
        Presence monitor_answers; /* QEMU answers that query in the time that an abort would get */
        Presence last_job_was_out; /* libvirtd forgets it when it restarts */
        Presence image; /* of a managed save image, by libvirt's cached flag */
        Presence is_persistent;
        Presence daemon_answers; /* libvirt accepts a new connection */

        Lookup definition; /* among the definitions and status files */
        StatusFacts status;
        Presence image_file;
        LogFacts log;

        PidFileFacts pid_file;
        Processes processes;
        TargetFacts target;
        Processes exit; /* of the target, after waiting for them until the deadline */
        Presence corosync;

        MarkerFacts markers;
        Presence start; /* of a hook or lease that precedes a start */
        IntentFacts intent;

        bool has_local_storage; /* so no other host can reach a writable disk */
        Writes writes; /* after waiting for them until the deadline */

        /* These need no source. */
        Events events;
        ActionOutcome outcome;
        bool is_granted;
} Facts;

/* Drops the observations, which must not outlast a wait or an action. */
void facts_forget(Facts *facts);

/* One evaluation of a rule. */
typedef struct Evaluation {
        const Site *site;
        const Facts *facts;
        Source missing; /* unless this stays SOURCE_NONE, the result is void */
} Evaluation;

static inline const Facts *facts_from(Evaluation *e, Source source) {
        if (e->missing == SOURCE_NONE && !(e->facts->observed & 1U << source))
                e->missing = source;
        return e->facts;
}

/* A table of accessors, so that no fact can be read under the wrong source. */
#define DEFINE_FACT(type, field, source)                    \
        static inline type fact_##field(Evaluation *e) {    \
                return (type) facts_from(e, source)->field; \
        }

DEFINE_FACT(LibvirtFacts, libvirt, SOURCE_LIBVIRT)
DEFINE_FACT(MigrationJob, job, SOURCE_JOB)
DEFINE_FACT(Presence, monitor_answers, SOURCE_MONITOR)
DEFINE_FACT(Presence, last_job_was_out, SOURCE_LAST_JOB)
DEFINE_FACT(Presence, image, SOURCE_IMAGE)
DEFINE_FACT(Presence, is_persistent, SOURCE_PERSISTENCE)
DEFINE_FACT(Presence, daemon_answers, SOURCE_DAEMON)
DEFINE_FACT(Lookup, definition, SOURCE_DEFINITION)
DEFINE_FACT(StatusFacts, status, SOURCE_STATUS)
DEFINE_FACT(Presence, image_file, SOURCE_IMAGE_FILE)
DEFINE_FACT(LogFacts, log, SOURCE_LOG)
DEFINE_FACT(PidFileFacts, pid_file, SOURCE_PID_FILE)
DEFINE_FACT(Processes, processes, SOURCE_PROCESSES)
DEFINE_FACT(TargetFacts, target, SOURCE_TARGET)
DEFINE_FACT(Processes, exit, SOURCE_EXIT)
DEFINE_FACT(Presence, corosync, SOURCE_COROSYNC)
DEFINE_FACT(MarkerFacts, markers, SOURCE_MARKERS)
DEFINE_FACT(Presence, start, SOURCE_STARTS)
DEFINE_FACT(IntentFacts, intent, SOURCE_INTENT)
DEFINE_FACT(bool, has_local_storage, SOURCE_STORAGE)
DEFINE_FACT(Writes, writes, SOURCE_WRITES)

static inline bool is_local_qemu(const Evaluation *e) {
        return e->site->method == PROOF_BY_PIDFD;
}

static inline bool libvirt_answers(Evaluation *e) {
        return fact_libvirt(e).lookup != LOOKUP_UNANSWERED;
}

static inline Condition fact_condition(Evaluation *e) {
        return fact_libvirt(e).condition;
}
