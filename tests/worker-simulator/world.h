/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One domain on this host, with libvirt, QEMU, a helper process, the hook, their files, a worker, and a second host. The rules are the real
 * ones; all I/O is imitated.
 *
 * The model assumes:
 *   - The connection is the local qemu:///system, without OnlyHost=yes. No request is exclusive, and the grant is never refused.
 *   - Of the status, the log and the hook, at most one is stale, rotated, unreadable or inactive. The hook changes only between requests.
 *   - Nobody starts a guest here while another host has it, or while a process of it is left. The second host starts it only from shared
 *     disks, while libvirt reports it as shut off here, and either through corosync or after EndedHereSec=.
 *   - A QEMU that is launched during one decision of the worker begins no job before that decision ends.
 *   - SOURCE_EXIT covers all processes of the domain, except those of a live successor of the target.
 *   - SOURCE_WRITES covers all instances that have ended here. Its wait is the time before the observation, and a write may outlast that.
 *   - A save or a migration completes the guest's writes.
 *   - STEP_RECORD_END records nothing unless the last instance is the target.
 *
 * It leaves out these cases, in which the rules can give a false "off":
 *   - A guest that runs on both hosts is paused, saved, migrated or shut down here. libvirt then forgets "migration canceled".
 *   - The client of a migration dies, or the destination's reply is lost, and the log misses that migration, of which it is the only record.
 *   - A guest was paused before its migration, and all memory is sent. Then the destination's reply is lost, or libvirtd restarts while the
 *     hook or the status fails. That looks like a cancelled migration.
 *   - The last memory is sent between the job statistics and our abort, and the destination's reply is lost before the worker's next
 *     decision has ended. That looks like an early abort.
 *   - After the worker has found the guest off, it is restored and saved again, and its QEMU is killed just before that save ends. */

#include "rules/trace.h"

#include <stdio.h>

/* libvirt's state and reason. */
typedef enum State {
        STATE_OFF = 0,
        STATE_OFF_MIGRATED,
        STATE_OFF_SAVED,
        STATE_RUNNING,
        STATE_RUNNING_CANCELLED,
        STATE_RUNNING_POST_COPY,
        STATE_RUNNING_POST_COPY_FAILED,
        STATE_PAUSED_USER,
        STATE_PAUSED_STARTING,
        STATE_PAUSED_SAVE,
        STATE_PAUSED_MIGRATION,
        STATE_PAUSED_POST_COPY,
        STATE_PAUSED_POST_COPY_FAILED,
        STATE_PAUSED_API_ERROR,
        STATE_SUSPENDED,
        STATE_SHUTDOWN,
        _STATE_MAX,
} State;

/* libvirt's asynchronous job, and how far it has come. */
typedef enum Phase {
        PHASE_NONE = 0,
        PHASE_START_PREPARING, /* there is no QEMU yet */
        PHASE_START_LAUNCHED,
        PHASE_IN_PREPARING,
        PHASE_IN_LAUNCHED,
        PHASE_IN_RECEIVING,
        PHASE_IN_POST_COPY,
        PHASE_OUT_BEGUN,
        PHASE_OUT_COPYING,
        PHASE_OUT_SWITCHOVER,
        PHASE_OUT_SENT,
        PHASE_OUT_POST_COPY,
        PHASE_OUT_CONFIRMED,
        PHASE_SAVE_WRITING,
        PHASE_SAVE_WRITTEN,
        PHASE_SNAPSHOT,
        _PHASE_MAX,
} Phase;

/* Why libvirt will clean up. */
typedef enum Stop {
        STOP_NONE = 0,
        STOP_CRASHED,
        STOP_SHUTDOWN,
        STOP_DESTROYED,
        STOP_FAILED,
        STOP_SAVED,
        STOP_DEPARTED
} Stop;

typedef enum Daemon {
        DAEMON_SERVING = 0,
        DAEMON_BUSY, /* it answers no query of ours, but goes on for others */
        DAEMON_FROZEN,
        DAEMON_DOWN,
} Daemon;

typedef enum Qemu { QEMU_ABSENT = 0, QEMU_ALIVE, QEMU_STUCK /* killed, but still in the kernel */ } Qemu;
typedef enum Image { IMAGE_ABSENT = 0, IMAGE_PARTIAL, IMAGE_COMPLETE } Image;

/* Our call of virDomainDestroy(). */
typedef enum Call { CALL_NONE = 0, CALL_SENT, CALL_EXECUTING, CALL_SUCCEEDED, CALL_FAILED } Call;

/* It stays open until something depends on it, which spares the search a factor of three. */
typedef enum Sharing {
        SHARING_OPEN = 0,
        SHARING_LOCAL,
        SHARING_DISKS,
        SHARING_COROSYNC,
        _SHARING_MAX
} Sharing;

typedef enum Fault {
        FAULT_BUSY = 1 << 0,
        FAULT_FROZEN = 1 << 1,
        FAULT_RESTART = 1 << 2,
        FAULT_STATUS_STALE = 1 << 3,
        FAULT_STATUS_UNREADABLE = 1 << 4,
        FAULT_LOG_STALE = 1 << 5,
        FAULT_LOG_ROTATED = 1 << 6,
        FAULT_LOG_UNREADABLE = 1 << 7,
        FAULT_HOOK = 1 << 8,
        FAULT_WORKER = 1 << 9,
        FAULT_STUCK_HELPER = 1 << 10,
        FAULT_STUCK_QEMU = 1 << 11,
        FAULT_DESTROY = 1 << 12, /* the same, and libvirt reports that as an error */
        FAULT_MONITOR = 1 << 13,
        FAULT_CLIENT = 1 << 14,
        FAULT_FINISH = 1 << 15,
        FAULT_WRITE = 1 << 16,
        _FAULT_MAX,
} Fault;

enum { FAULTS_OF_LOG = FAULT_LOG_STALE | FAULT_LOG_ROTATED | FAULT_LOG_UNREADABLE };

/* Times count the starts and migrations, and PIDs are the time of the start. Fields of one byte hold the enum of the same name. */

typedef struct StatusFile {
        bool exists, is_complete;
        uint8_t state, phase, pid, time;
} StatusFile;

typedef struct LogFile {
        uint8_t start, migration, stop;
        bool is_incoming, has_signal;
} LogFile;

typedef struct Files {
        StatusFile status;
        LogFile log;
        uint8_t away; /* the stamp of MARKER_OTHER_HOST, or 0 */
        bool is_split;
} Files;

typedef struct Records {
        bool hook_is_active, hook_has_seen, has_stopped, has_departed, is_refuted;
        bool has_expired; /* EndedHereSec= has passed since the last stop */
        uint8_t n_stamps, accounted, aborted, killed_pid;
} Records;

typedef struct Domain {
        uint8_t state, phase, stop, qemu, pid, image, call;
        bool has_helper, is_incoming, has_pid_file, is_complete;
        bool has_write; /* of an instance that has ended, and it can still reach a shared disk */
        bool has_no_devices; /* then its status never looks complete */
        bool is_live, is_aborted, was_running; /* of the job */
        bool was_terminated; /* QEMU has announced its exit, and libvirt has yet to read that */
        bool is_cleaning_up; /* libvirt holds the domain's lock */
        bool last_job_was_out, has_image_flag, image_is_paused, image_is_noted;
} Domain;

typedef enum Question {
        QUESTION_NONE = 0,
        QUESTION_OFF,
        QUESTION_STATUS,
        QUESTION_ABSENCE,
        QUESTION_START,
        QUESTION_LIST,
        QUESTION_PREDICTION
} Question;

typedef struct Worker {
        Facts facts;
        KillProgress progress;
        Events emitted; /* what facts.events will be when all have arrived */
        StoredProgress stored;
        uint8_t question;
        uint8_t missing; /* Source */
        bool has_step;
        uint8_t step, part; /* that it is executing */
        uint8_t target; /* 0: unidentified */
        uint8_t n_long_waits;
        bool has_intent, is_connected, was_connected, target_is_gone;
        bool was_quiet, saw_memory; /* in fenced-change */
        Files before;
} Worker;

/* What only the checks know. All of it refers to the current request. */
typedef struct Truth {
        bool here_is_later, there_is_later, image_is_later; /* it stems from a boot after the request */
        bool process_is_later, write_is_later;
        bool is_young; /* QEMU was launched since the first observation of the current decision */
        bool was_true; /* a confirmation, at some moment and apart from the writes */
        bool has_drained; /* no write was left, at that moment or a later one */
        bool is_excused;
} Truth;

/* Compared and hashed as bytes. */
typedef struct World {
        Worker worker;
        Domain domain;
        Files files;
        Records records;
        Truth truth;
        bool lives_there; /* the second host has all memory of the guest */
        uint8_t daemon, sharing, time, n_operations, n_faults, n_requests;
        uint32_t faults; /* that have occurred */
} World;

typedef enum Beginning {
        BEGINNING_RUNNING,
        BEGINNING_PAUSED,
        BEGINNING_STOPPED,
        BEGINNING_SAVED,
        BEGINNING_DEPARTED,
        _BEGINNING_MAX
} Beginning;

typedef struct Scenario {
        Site site;
        Beginning beginning;
        bool is_transient, has_no_devices;
        bool has_early_events; /* otherwise they arrive as late as they can */
        bool checks_only_safety; /* and that requests end, but not that they succeed */
        bool decides_at_once; /* the world moves between and within steps, but not between observations */
        unsigned spared_faults; /* Fault */
        unsigned n_operations, n_faults, n_requests;
} Scenario;

typedef struct Coverage Coverage;

typedef struct Run {
        World world;
        const Scenario *scenario;
        Coverage *coverage; /* optional, as is the trace */
        FILE *trace;
        const char *violation;
        Knowledge answer; /* to the last request; STANDING_OFF for any confirmation */
} Run;

static inline bool state_is_active(State state) {
        return state >= STATE_RUNNING;
}

static inline bool phase_is_start(Phase phase) {
        return phase == PHASE_START_PREPARING || phase == PHASE_START_LAUNCHED;
}

static inline bool phase_is_in(Phase phase) {
        return phase >= PHASE_IN_PREPARING && phase <= PHASE_IN_POST_COPY;
}

static inline bool phase_is_out(Phase phase) {
        return phase >= PHASE_OUT_BEGUN && phase <= PHASE_OUT_CONFIRMED;
}

static inline bool has_processes(const World *w) {
        return w->domain.qemu != QEMU_ABSENT || w->domain.has_helper;
}

typedef enum MoveKind {
        MOVE_WORKER,
        MOVE_CAUSED, /* by a signal, a destroy or an abort; it happens soon */
        MOVE_DUE, /* it happens in the end, unless another one takes its place */
        MOVE_POSSIBLE,
        MOVE_OPERATION, /* these three are limited by the scenario */
        MOVE_FAULT,
        MOVE_REQUEST,
} MoveKind;

typedef struct Move { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        MoveKind kind;
        bool (*make)(Run *run); /* false, and nothing has changed, if it is impossible now */
        const char *text;
        Fault fault;
} Move;

/* moves.c */
enum { MOVES_MAX = 72 };
void run_begin(Run *run);
/* Returns the number of moves that the scenario still allows. They may be impossible nevertheless. */
size_t moves_list(const Run *run, uint8_t ret[static MOVES_MAX]);
MoveKind move_kind(uint8_t move);
bool move_make(Run *run, uint8_t move);
/* Makes the first possible move of that kind. */
bool move_make_any(Run *run, MoveKind kind);

/* libvirt.c, migrations.c and faults.c. Each list ends with an empty row. */
extern const Move libvirt_moves[], migration_moves[], fault_moves[], worker_moves[];
bool libvirt_works(const World *w);
bool libvirt_takes_job(const World *w);
bool libvirt_takes_start(const World *w);
void libvirt_set(World *w, State state, Phase phase);
void libvirt_pause(World *w, State state, Phase phase);
void libvirt_resume(World *w, State state);
void libvirt_launch(World *w, Phase phase);
void libvirt_stop(World *w, Stop stop);
void libvirt_recover(World *w);
void qemu_end(World *w, bool by_sigterm);
ActionOutcome libvirt_abort(World *w);

/* files.c */
Condition state_to_condition(State state);
void status_write(World *w);
bool log_is_writable(const World *w);
/* What fenced-change and the hook would read from these files now. */
void files_read(const World *w, const Files *files, DomainFiles *ret);
LogInstance log_read(const World *w, const LogFile *log);
uint64_t time_to_usec(uint8_t time);

/* hook.c */
void hook_prepare(World *w);
void hook_started(World *w);
void hook_stopped(World *w, bool has_job);
void hook_daemon_start(World *w);

/* sources.c */
bool source_needs_sharing(const World *w, Source source);
/* False if the source blocks for now. */
bool source_observe(Run *run, Source source);

/* change.c: one part of a step. False if it blocks for now. */
bool change_execute(World *w);

/* worker.c */
void worker_begin(Run *run, Question question);
void worker_end_step(World *w, ActionOutcome outcome);
void worker_receive_events(World *w);
void worker_disconnect(World *w);
void worker_replace(World *w);

/* checks.c */
void check_move(Run *run);
void check_step(Run *run, const KillStep *step);
void check_answer(Run *run);
/* Between requests: asks every question while the world stands still, and compares the answers. */
void check_agreement(Run *run);

/* coverage.c */
Coverage *coverage_new(void);
void coverage_add(Coverage *coverage, const Facts *facts);
/* Prints a PASS or FAIL line. */
bool coverage_includes_file(const Coverage *coverage, const char *path);

/* search.c: these print the trace of a violation. */
bool search_all(const Scenario *scenario, Coverage *coverage, uint64_t *n_states);
bool search_randomly(const Scenario *scenario, uint64_t seed, uint64_t *n_moves);
