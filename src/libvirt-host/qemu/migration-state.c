/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/migration-state.h"

#include "basic/log.h"
#include "protocol/wire.h"
#include "qemu/hook-state.h"
#include "state/files.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

enum { RECORD_SIZE = 512 }; /* of a stop marker, with its NUL */

static StateDir marker_dir(MigrationMarker marker) {
        if (marker & MARKER_OTHER_HOST)
                return DIR_HOOK_STATE;
        if (marker & MARKER_MIGRATED)
                return DIR_MIGRATED;
        if (marker & MARKER_DEPARTED)
                return DIR_DEPARTED;
        return marker & MARKER_SPLIT_BRAIN ? DIR_SPLIT_BRAIN : DIR_STOPPED;
}

/* Returns 0 if the stop time is unknown, or the hook has changed since. */
static uint64_t read_stop_time(const char *uuid) {
        const HookReport hook = hook_report_read(DIR_HOOK_RUN);
        _cleanup_free_ char *record = hook.state == HOOK_ACTIVE ? state_text(DIR_STOPPED, uuid) : NULL;
        char want[RECORD_SIZE];

        if (!record)
                return 0;
        uint64_t usec = strtoull(record, NULL, 10);
        int n = snprintf(want, sizeof(want), "%" PRIu64 "%s\n", usec, hook.fingerprint);
        return n < (int) sizeof(want) && streq(record, want) && usec <= now_boottime() ? usec : 0;
}

/* True if in doubt, which is safe because these markers only restrict. */
static bool has_marker(const char *uuid, MigrationMarker marker) {
        return !wire_is_uuid(uuid) || state_time(marker_dir(marker), uuid) != 0;
}

MigrationState migration_state_read(const char *uuid, uint64_t *ret_usec) {
        uint64_t stopped_usec = read_stop_time(uuid);

        if (ret_usec)
                *ret_usec = stopped_usec;
        if (has_marker(uuid, MARKER_SPLIT_BRAIN))
                return MIGRATION_SPLIT_BRAIN;
        if (has_marker(uuid, MARKER_OTHER_HOST))
                return MIGRATION_OTHER_HOST;
        return stopped_usec > 0 ? MIGRATION_STOPPED_HERE : MIGRATION_UNKNOWN;
}

bool migration_state_has_migrated(const char *uuid) {
        return has_marker(uuid, MARKER_MIGRATED) || hook_report_read(DIR_HOOK_RUN).state != HOOK_ACTIVE;
}

bool migration_state_is_unaccounted(const char *uuid) {
        return has_marker(uuid, MARKER_DEPARTED) && has_marker(uuid, MARKER_OTHER_HOST);
}

int migration_marker_stamp(const char *uuid, char ret[static MARKER_STAMP_SIZE]) {
        struct stat st;
        int r = wire_is_uuid(uuid) ? state_stat(DIR_HOOK_STATE, uuid, &st) : -EINVAL;

        if (r < 0)
                return r;
        (void) snprintf(ret, MARKER_STAMP_SIZE, "%ju %jd.%09ld", (uintmax_t) st.st_ino,
                (intmax_t) st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
        return 0;
}

int migration_marker_write_stop(const char *uuid, const char *script, uint64_t age_usec) {
        char record[RECORD_SIZE], hook[HOOK_FINGERPRINT_SIZE];
        uint64_t now_usec = now_boottime();
        int r = hook_fingerprint(script, hook);

        if (r < 0)
                return r;
        (void) snprintf(record, sizeof(record), "%" PRIu64 "%s\n",
                age_usec < now_usec ? now_usec - age_usec : 1, hook);
        return state_write(DIR_STOPPED, uuid, record, 0);
}

int migration_marker_write(const char *uuid, MigrationMarker marker, const char *text) {
        assert(!(marker & MARKER_STOPPED));
        return state_mark(marker_dir(marker), uuid, text, marker & MARKER_DURABLE ? 0 : STATE_NO_SYNC);
}

/* MARKER_OTHER_HOST becomes MARKER_MIGRATED, disk space permitting. */
static int remove_marker(const char *uuid, MigrationMarker marker) {
        if (!wire_is_uuid(uuid))
                return -EINVAL;
        if (marker == MARKER_OTHER_HOST && state_exists(DIR_HOOK_STATE, uuid) &&
                state_rename(DIR_HOOK_STATE, uuid, DIR_MIGRATED, uuid, 0) >= 0)
                return 0;
        return state_remove(marker_dir(marker), uuid);
}

int migration_marker_remove(const char *uuid, MigrationMarker markers) {
        static const MigrationMarker each[] = { MARKER_OTHER_HOST, MARKER_SPLIT_BRAIN, MARKER_STOPPED,
                MARKER_DEPARTED };
        int r = 0;

        for (size_t i = 0; i < ELEMENTSOF(each); i++) {
                int k = markers & each[i] ? remove_marker(uuid, each[i]) : 0;

                if (k < 0 && r >= 0)
                        r = k;
        }
        return r;
}

void stale_marker_record(const char *uuid) {
        char stamp[MARKER_STAMP_SIZE];

        if (migration_marker_stamp(uuid, stamp) < 0)
                return;
        int r = state_write(DIR_STALE_MARKERS, uuid, stamp, 0);
        if (r < 0)
                log_warning_errno(r,
                        "Cannot record in " STALE_MARKER_DIR
                        " that %s was destroyed: %m. Until it is started here again, it is treated as possibly running on another host.",
                        uuid);
}

bool stale_marker_is_recorded(const char *uuid) {
        _cleanup_free_ char *recorded = state_text(DIR_STALE_MARKERS, uuid);
        char stamp[MARKER_STAMP_SIZE];

        return recorded && migration_marker_stamp(uuid, stamp) == 0 && streq(recorded, stamp);
}

int log_mark_record(StateDir dir, const char *file, uint64_t mark) {
        char text[32];

        (void) snprintf(text, sizeof(text), "%" PRIu64 "\n", mark);
        return state_write(dir, file, text, 0);
}

uint64_t log_mark_read(StateDir dir, const char *file) {
        return state_read_number(dir, file);
}
