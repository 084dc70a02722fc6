/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "state/directories.h"

#include "protocol/wire.h"

#include <assert.h>
#include <limits.h>

#define KIB ((size_t) 1024)
#define MIB (1024 * KIB)

/* tests/unit/shared/test-state-directories.c compares this with tmpfiles.d and the units. A row:
 *
 *   path, parent, creator,
 *   owner, group, mode, the mode of its files, durability, the names of its files, their size limit,
 *   writers, readers */
/* clang-format off */
static const StateDirRules table[_STATE_DIR_MAX] = {
        [DIR_KEYS] = { KEYS_DIR, DIR_NONE, MADE_BY_TMPFILES,
                EXEC_USER, EXEC_USER, 0700, 0600, SYNCED, NAMES_ANY, 4 * KIB,
                .writers = BY_OWNER | BY_CTL, .readers = BY_EXECUTOR | BY_CTL },
        [DIR_SOCKETS] = { EXEC_SOCKET_DIR, DIR_NONE, MADE_BY_WRITER,
                "root", "root", 0755, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_HOOK | BY_CTL, .readers = BY_HOOK | BY_CTL },

        [DIR_EXEC_STATE] = { STATE_DIR, DIR_NONE, MADE_BY_UNIT,
                EXEC_USER, EXEC_USER, 0700, 0600, SYNCED, NAMES_PLAIN, 256 * MIB,
                .writers = BY_EXECUTOR | BY_PREPARE, .readers = BY_EXECUTOR | BY_HOOK | BY_GATE | BY_PREPARE | BY_CTL },
        [DIR_KILLED] = { KILLED_DIR, DIR_EXEC_STATE, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, ON_DISK, NAMES_UUID, KIB,
                .writers = BY_WORKER, .readers = BY_WORKER },
        [DIR_STALE_MARKERS] = { STALE_MARKER_DIR, DIR_EXEC_STATE, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, ON_DISK, NAMES_UUID, KIB,
                .writers = BY_WORKER, .readers = BY_WORKER },

        [DIR_EXEC_RUN] = { EXEC_RUN_DIR, DIR_NONE, MADE_BY_UNIT,
                EXEC_USER, EXEC_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 256 * MIB,
                .writers = BY_EXECUTOR | BY_WORKER, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_COMPLETED] = { COMPLETED_REQUESTS_DIR, DIR_EXEC_RUN, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_EXECUTOR | BY_WORKER, .readers = BY_EXECUTOR },
        [DIR_DISPUTES] = { NODE_DISPUTES_DIR, DIR_EXEC_RUN, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_EXECUTOR, .readers = BY_EXECUTOR },
        [DIR_INTENTS] = { INTENT_LOG_DIR, DIR_EXEC_RUN, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, KIB,
                .writers = BY_EXECUTOR | BY_WORKER | BY_HOOK, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE },
        [DIR_RENEWALS] = { EXEC_RUN_DIR "/renewed", DIR_EXEC_RUN, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, UNTIL_BOOT, NAMES_UUID, KIB,
                .writers = BY_EXECUTOR, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE },
        [DIR_SILENT] = { EXEC_RUN_DIR "/silent", DIR_EXEC_RUN, MADE_BY_WRITER,
                EXEC_USER, EXEC_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_WORKER, .readers = BY_WORKER },

        [DIR_GATE] = { GATE_DIR, DIR_NONE, MADE_BY_TMPFILES,
                EXEC_USER, EXEC_USER, 0700, 0644, UNTIL_BOOT, NAMES_PLAIN, MIB,
                .writers = BY_EXECUTOR | BY_GATE, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_IMAGE_JOBS] = { IMAGE_QUEUE_DIR, DIR_GATE, MADE_BY_TMPFILES,
                EXEC_USER, EXEC_USER, 0700, 0644, UNTIL_BOOT, NAMES_PLAIN, KIB,
                .writers = BY_WORKER | BY_GATE, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },

        [DIR_HOOK_RUN] = { HOOK_RUN_DIR, DIR_NONE, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_PLAIN, KIB,
                .writers = BY_HOOK, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CHANGE | BY_CTL },
        [DIR_FENCE_TIMES_RUN] = { HOOK_RUN_DIR "/fenced", DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", "root", 0700, 0644, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_GATE, .readers = BY_HOOK | BY_GATE | BY_CTL },
        [DIR_HELD] = { GATE_HELD_DIR, DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", EXEC_USER, 0775, 0644, UNTIL_BOOT, NAMES_PLAIN, 4 * KIB,
                .writers = BY_WORKER | BY_HOOK | BY_GATE, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CHANGE | BY_CTL },
        [DIR_LEASES] = { GATE_LEASE_DIR, DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", EXEC_USER, 02750, 0640, UNTIL_BOOT, NAMES_UUID, KIB,
                .writers = BY_HOOK | BY_GATE, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE },
        [DIR_REPORTS] = { HOOK_RUN_DIR "/waiting", DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", EXEC_USER, 0775, 0644, UNTIL_BOOT, NAMES_UUID, 4 * KIB,
                .writers = BY_HOOK | BY_GATE, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_RESUMING] = { GATE_RESUMING_DIR, DIR_HOOK_RUN, MADE_BY_WRITER,
                "root", "root", 0700, 0640, UNTIL_BOOT, NAMES_UUID, KIB,
                .writers = BY_GATE, .readers = BY_HOOK | BY_GATE | BY_CTL },
        [DIR_SPLIT_BRAIN] = { HOOK_RUN_DIR "/torn", DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_UUID, 0,
                .writers = BY_HOOK, .readers = BY_WORKER | BY_HOOK | BY_CHANGE },
        [DIR_STARTED_RUN] = { HOOK_RUN_DIR "/started", DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_PLAIN, KIB,
                .writers = BY_HOOK, .readers = BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_STARTING] = { GATE_STARTING_DIR, DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_UUID, 0,
                .writers = BY_HOOK, .readers = BY_GATE },
        [DIR_STOPPED] = { HOOK_RUN_DIR "/ended", DIR_HOOK_RUN, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_UUID, KIB,
                .writers = BY_HOOK, .readers = BY_WORKER | BY_HOOK | BY_CHANGE },

        [DIR_HOOK_STATE] = { HOOK_STATE_DIR, DIR_NONE, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, SYNCED, NAMES_UUID, 0,
                .writers = BY_HOOK, .readers = BY_WORKER | BY_HOOK | BY_GATE | BY_CHANGE | BY_CTL },
        [DIR_DEPARTED] = { HOOK_STATE_DIR "/departed", DIR_HOOK_STATE, MADE_BY_TMPFILES,
                "root", EXEC_USER, 0775, 0644, SYNCED, NAMES_UUID, 0,
                .writers = BY_EXECUTOR | BY_HOOK, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_DROPPED] = { GATE_DROPPED_DIR, DIR_HOOK_STATE, MADE_BY_TMPFILES,
                "root", EXEC_USER, 0775, 0644, SYNCED, NAMES_UUID, 4 * KIB,
                .writers = BY_WORKER | BY_HOOK | BY_GATE, .readers = BY_HOOK | BY_GATE | BY_CHANGE | BY_CTL },
        [DIR_FENCE_TIMES] = { FENCE_TIMES_DIR, DIR_HOOK_STATE, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, SYNCED, NAMES_PLAIN, 0,
                .writers = BY_GATE, .readers = BY_HOOK | BY_GATE | BY_CTL },
        [DIR_HELD_STORED] = { GATE_HELD_ONCE_DIR, DIR_HOOK_STATE, MADE_BY_TMPFILES,
                "root", EXEC_USER, 0775, 0644, SYNCED, NAMES_UUID, 4 * KIB,
                .writers = BY_WORKER | BY_HOOK | BY_GATE, .readers = BY_EXECUTOR | BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_MIGRATED] = { HOOK_STATE_DIR "/moved", DIR_HOOK_STATE, MADE_BY_WRITER,
                "root", "root", 0755, 0644, ON_DISK, NAMES_UUID, 0,
                .writers = BY_HOOK, .readers = BY_WORKER },
        [DIR_OUTDATED] = { HOOK_STATE_DIR "/outdated", DIR_HOOK_STATE, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, SYNCED, NAMES_ANY, 0,
                .writers = BY_GATE, .readers = BY_HOOK | BY_GATE | BY_CTL },
        [DIR_STARTED] = { HOOK_STATE_DIR "/started", DIR_HOOK_STATE, MADE_BY_TMPFILES,
                "root", "root", 0755, 0644, ON_DISK, NAMES_PLAIN, 0,
                .writers = BY_HOOK, .readers = BY_WORKER | BY_HOOK | BY_GATE | BY_CTL },
        [DIR_WATCHED] = { WATCHED_DIR, DIR_HOOK_STATE, MADE_BY_WRITER,
                "root", "root", 0755, 0644, ON_DISK, NAMES_UUID, KIB,
                .writers = BY_HOOK, .readers = BY_WORKER },

        [DIR_CHANGE_RUN] = { CHANGE_RUN_DIR, DIR_NONE, MADE_BY_UNIT,
                "root", "root", 0711, 0600, UNTIL_BOOT, NAMES_PLAIN, 4 * MIB,
                .writers = BY_CHANGE, .readers = BY_HOOK | BY_GATE | BY_CHANGE | BY_CTL },
        [DIR_ABORTED] = { CHANGE_RUN_DIR "/aborted", DIR_CHANGE_RUN, MADE_BY_WRITER,
                "root", "root", 0700, 0644, UNTIL_BOOT, NAMES_ANY, KIB,
                .writers = BY_CHANGE, .readers = BY_HOOK | BY_CHANGE | BY_CTL },
        [DIR_PERSISTENT] = { CHANGE_RUN_DIR "/persistent", DIR_CHANGE_RUN, MADE_BY_WRITER,
                "root", "root", 0700, 0600, UNTIL_BOOT, NAMES_UUID, 4 * MIB,
                .writers = BY_CHANGE, .readers = BY_HOOK | BY_GATE | BY_CHANGE },
        [DIR_HELPERS] = { "/run/fence-virt-helpers", DIR_NONE, MADE_BY_UNIT,
                "root", "root", 0711, 0644, UNTIL_BOOT, NAMES_UUID, 0,
                .writers = BY_HOOK | BY_CHANGE, .readers = BY_WORKER | BY_HOOK | BY_CHANGE },
        [DIR_MAY_HALT] = { "/run/fence-virt-helpers/may-halt", DIR_HELPERS, MADE_BY_WRITER,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_HOOK | BY_CHANGE, .readers = BY_WORKER | BY_HOOK | BY_GATE | BY_CHANGE },
        [DIR_RELABELLED] = { "/run/fence-virt-helpers/relabelled", DIR_HELPERS, MADE_BY_WRITER,
                "root", "root", 0755, 0644, UNTIL_BOOT, NAMES_UUID, KIB,
                .writers = BY_HOOK | BY_CHANGE, .readers = BY_EXECUTOR | BY_GATE },

        [DIR_PREPARED] = { PREPARED_DIR, DIR_NONE, MADE_ONLY_BY_TMPFILES,
                "root", EXEC_USER, 0750, 0640, UNTIL_BOOT, NAMES_PLAIN, KIB,
                .writers = BY_PREPARE, .readers = BY_EXECUTOR },
        [DIR_ROOT_ACCEPTED] = { ROOT_ACCEPTED_DIR, DIR_NONE, MADE_ONLY_BY_TMPFILES,
                "root", EXEC_USER, 0750, 0640, SYNCED, NAMES_PLAIN, 16 * MIB,
                .writers = BY_PREPARE | BY_CTL, .readers = BY_EXECUTOR | BY_HOOK | BY_PREPARE | BY_CTL },
        [DIR_CTL_STATE] = { CTL_STATE_DIR, DIR_NONE, MADE_BY_WRITER,
                "root", "root", 0755, 0644, SYNCED, NAMES_PLAIN, 256 * MIB,
                .writers = BY_CTL, .readers = BY_CTL },

        [DIR_DELEGATE] = { "/run/fence-virt-delegate", DIR_NONE, MADE_BY_UNIT,
                DELEGATE_USER, DELEGATE_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_OWNER, .readers = BY_OWNER },
        [DIR_MANAGER] = { "/run/fence-virt-manager", DIR_NONE, MADE_BY_UNIT,
                MANAGER_USER, MANAGER_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_OWNER, .readers = BY_OWNER },
        [DIR_OUTAGE] = { "/run/fence-virt-outage", DIR_NONE, MADE_BY_UNIT,
                OUTAGE_USER, OUTAGE_USER, 0700, 0600, UNTIL_BOOT, NAMES_PLAIN, 0,
                .writers = BY_OWNER, .readers = BY_OWNER },
        [DIR_POWER] = { LEARNED_DIR, DIR_NONE, MADE_BY_TMPFILES,
                POWER_USER, POWER_USER, 0700, 0600, SYNCED, NAMES_PLAIN, MIB,
                .writers = BY_OWNER, .readers = BY_OWNER },
};
/* clang-format on */

static const char *relocated[STATE_INSTANCES_MAX * _STATE_DIR_MAX];

const StateDirRules *state_dir_rules(StateDir dir) {
        assert(dir % _STATE_DIR_MAX != DIR_NONE && dir < ELEMENTSOF(relocated));
        return &table[dir % _STATE_DIR_MAX];
}

bool state_dir_is_untrusted(StateDir dir) {
        return dir != DIR_NONE &&
               (!streq(state_dir_rules(dir)->owner, "root") || state_dir_rules(dir)->mode & 0022);
}

bool state_name_is_valid(StateDir dir, const char *name) {
        static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

        if (dir == DIR_NONE || !name[0] || streq(name, ".") || streq(name, "..") || strlen(name) > NAME_MAX)
                return false;
        switch (state_dir_rules(dir)->names) {
        case NAMES_UUID:
                return wire_is_uuid(name);
        case NAMES_PLAIN:
                return name[strspn(name, plain)] == '\0';
        case NAMES_ANY:
                return !strchr(name, '/');
        }
        return false;
}

const char *state_dir_path(StateDir dir) {
        return dir == DIR_NONE ? "" : relocated[dir] ?: state_dir_rules(dir)->path;
}

void state_dir_relocate(StateDir dir, const char *path) {
        assert(dir != DIR_NONE && dir < ELEMENTSOF(relocated));
        relocated[dir] = path;
}
