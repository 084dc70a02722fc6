/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The directories through which our processes cooperate. The table in directories.c says for each who owns it, who writes and reads it, and
 * how durable it is; state/files.h gives access to them. The paths here are for that table and for messages. */

#include "basic/base.h"
#include "basic/names.h"

#include <sys/types.h>

#define KEYS_DIR CONFDIR "/keys"

#define STATE_DIR        "/var/lib/fence-virt"
#define KILLED_DIR       STATE_DIR "/killed"
#define STALE_MARKER_DIR STATE_DIR "/refuted"
#define LAST_GOOD_CONF_DIR \
        STATE_DIR "/accepted" /* a link to the last valid copy of CONFDIR; see state_open_path() */

#define EXEC_RUN_DIR           "/run/fence-virt-exec"
#define COMPLETED_REQUESTS_DIR EXEC_RUN_DIR "/completed"
#define INTENT_LOG_DIR         EXEC_RUN_DIR "/orders"
#define SIGHTINGS_NAME         "node-identities"
#define SIGHTINGS_PATH         STATE_DIR "/" SIGHTINGS_NAME
#define NODE_DISPUTES_DIR      EXEC_RUN_DIR "/disputes"

#define GATE_DIR        "/run/fence-virt-gate"
#define IMAGE_QUEUE_DIR GATE_DIR "/images"

#define HOOK_RUN_DIR      "/run/fence-virt-hook"
#define GATE_HELD_DIR     HOOK_RUN_DIR "/held"
#define GATE_LEASE_DIR    HOOK_RUN_DIR "/leases"
#define GATE_RESUMING_DIR HOOK_RUN_DIR "/resuming"
#define GATE_STARTING_DIR HOOK_RUN_DIR "/starting"

#define HOOK_STATE_DIR     "/var/lib/fence-virt-hook"
#define FENCE_TIMES_DIR    HOOK_STATE_DIR "/fenced"
#define GATE_DROPPED_DIR   HOOK_STATE_DIR "/dropped"
#define GATE_HELD_ONCE_DIR HOOK_STATE_DIR "/held"
#define WATCHED_DIR        HOOK_STATE_DIR "/watched"

#define CHANGE_RUN_DIR    "/run/fence-virt-change"
#define PREPARED_DIR      "/run/fence-virt-key"
#define ROOT_ACCEPTED_DIR "/var/lib/fence-virt-accepted"
#define CTL_STATE_DIR     "/var/lib/fence-virtctl"
#define LEARNED_DIR       "/var/lib/fence-virt-power"

typedef enum StateDir {
        DIR_NONE = 0, /* has no files, and takes none */

        DIR_KEYS, /* fence-virt-keys(5) */
        DIR_SOCKETS, /* also the request for fence-virt-arm.service, and the markers of ctl/setup/channel-device.c */

        DIR_EXEC_STATE, /* "Files" in docs/internals/host-states.md, the replay cache, and LAST_GOOD_CONF_DIR */
        DIR_KILLED, /* qemu/migration-state.h */
        DIR_STALE_MARKERS, /* likewise */

        DIR_EXEC_RUN, /* the executor's state across its restarts */
        DIR_COMPLETED, /* worker/intent-log.h */
        DIR_DISPUTES, /* fenced-exec/request/node-disputes.h */
        DIR_INTENTS, /* fenced-worker/intent-file.h, and the locks of gate/start-lock.h */
        DIR_RENEWALS, /* gate/start-lock.h */
        DIR_SILENT, /* fenced-worker/libvirt/silence.h */

        DIR_GATE, /* gate/gate.h */
        DIR_IMAGE_JOBS, /* gate/saved-image.h */

        DIR_HOOK_RUN, /* qemu/hook-state.h */
        DIR_FENCE_TIMES_RUN, /* gate/saved-image.h */
        DIR_HELD, /* gate/held-start.h */
        DIR_LEASES, /* gate/start-lock.h */
        DIR_REPORTS, /* gate/held-start.h */
        DIR_RESUMING, /* gate/saved-image.h */
        DIR_SPLIT_BRAIN, /* qemu/migration-state.h */
        DIR_STARTED_RUN, /* gate/held-start.h */
        DIR_STARTING, /* gate/gate.h */
        DIR_STOPPED, /* qemu/migration-state.h */

        DIR_HOOK_STATE, /* qemu/migration-state.h */
        DIR_DEPARTED, /* likewise */
        DIR_DROPPED, /* gate/held-start.h */
        DIR_FENCE_TIMES, /* gate/saved-image.h */
        DIR_HELD_STORED, /* gate/held-start.h */
        DIR_MIGRATED, /* qemu/migration-state.h */
        DIR_OUTDATED, /* gate/saved-image.h */
        DIR_STARTED, /* gate/held-start.h */
        DIR_WATCHED, /* qemu/migration-state.h */

        DIR_CHANGE_RUN, /* the live definitions of transient domains (qemu/change.h), and libvirt's raised client limits */
        DIR_ABORTED, /* qemu/migration-state.h */
        DIR_PERSISTENT, /* the live definitions of persistent domains */
        DIR_HELPERS, /* qemu/helper-record.h and writes/disk-record.h */
        DIR_MAY_HALT, /* qemu/halted.h */
        DIR_RELABELLED,

        DIR_PREPARED, /* the results of fenced-exec --prepare, such as the executor's copy of corosync's key */
        DIR_ROOT_ACCEPTED, /* the last valid copies of channels.conf and of the files with passwords, and POWER_PAUSE_NAME */
        DIR_CTL_STATE, /* the proofs of real tests, the printed maps, and the removed keys */

        DIR_DELEGATE, /* worker/remote-operation.h */
        DIR_MANAGER, /* likewise */
        DIR_OUTAGE, /* fenced-outage/state-file.h */
        DIR_POWER, /* fenced-power/learned.h */
        _STATE_DIR_MAX,
} StateDir;

/* The programs that use a directory. */
typedef enum StateUsers {
        /* These run as the user fence-virt, or as one of their own. */
        BY_EXECUTOR = 1 << 0,
        BY_WORKER = 1 << 1,
        BY_OWNER = 1 << 2, /* the one service that runs as the owner */
        /* These run as root. */
        BY_HOOK = 1 << 3,
        BY_GATE = 1 << 4,
        BY_CHANGE = 1 << 5,
        BY_PREPARE = 1 << 6, /* fenced-exec --prepare */
        BY_CTL = 1 << 7,

        BY_SERVICE = BY_EXECUTOR | BY_WORKER | BY_OWNER,
        BY_ROOT = BY_HOOK | BY_GATE | BY_CHANGE | BY_PREPARE | BY_CTL,
} StateUsers;

typedef enum StateCreator {
        MADE_BY_WRITER = 1,
        MADE_BY_TMPFILES, /* or else by a writer, but then for nobody else to write */
        MADE_ONLY_BY_TMPFILES, /* its files get its group, which a writer cannot give it */
        MADE_BY_UNIT, /* RuntimeDirectory= or StateDirectory=; or else by a writer, if the owner is root */
} StateCreator;

typedef enum StateDurability {
        UNTIL_BOOT = 1,
        ON_DISK, /* a power cut can lose the last changes */
        SYNCED, /* a file is on disk when its write returns, unless that has STATE_NO_SYNC */
} StateDurability;

typedef enum StateNames {
        NAMES_UUID = 1,
        NAMES_PLAIN, /* letters, digits, ".", "_" and "-" */
        NAMES_ANY, /* made from the name of a domain or key: anything but a slash */
} StateNames;

typedef struct StateDirRules {
        const char *path;
        StateDir parent;
        StateCreator creator;
        const char *owner, *group;
        mode_t mode, file_mode;
        StateDurability durability;
        StateNames names;
        size_t size_max; /* of a file that is read as a text */
        StateUsers writers, readers;
} StateDirRules;

/* Not for DIR_NONE. */
const StateDirRules *state_dir_rules(StateDir dir);

/* True if a user other than root may write to it, so that root must trust none of its names and contents. False for DIR_NONE. */
bool state_dir_is_untrusted(StateDir dir);

bool state_name_is_valid(StateDir dir, const char *name);

/* "" for DIR_NONE. */
const char *state_dir_path(StateDir dir);

/* Gives the directory another path in this process, but not the directories below it. Borrows the path; NULL restores that of the table. */
void state_dir_relocate(StateDir dir, const char *path);

/* dir + N * _STATE_DIR_MAX is a further directory with the same rules and a path of its own, for tests that run several hosts in one process. */
enum { STATE_INSTANCES_MAX = 4 };
