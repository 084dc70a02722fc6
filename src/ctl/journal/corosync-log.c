/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/corosync-log.h"
#include "basic/base.h"

#include <systemd/sd-journal.h>

enum { RECORDS_MAX = 20000 };

static bool field_has(sd_journal *j, const char *name, const char *text) {
        const void *data;
        size_t size;

        return sd_journal_get_data(j, name, &data, &size) >= 0 && memmem(data, size, text, strlen(text));
}

typedef enum RecordKind {
        RECORD_OTHER,
        RECORD_ORDINARY, /* of a priority at which corosync also logs its reloads */
        RECORD_REQUEST,
        RECORD_REFUSAL,
        RECORD_NEEDS_RESTART,
        RECORD_ACCEPTANCE,
} RecordKind;

static RecordKind classify(sd_journal *j) {
        if (field_has(j, "PRIORITY", "=3"))
                return field_has(j, "MESSAGE", "[CFG ") ? RECORD_REFUSAL : RECORD_OTHER;
        if (!field_has(j, "PRIORITY", "=5") && !field_has(j, "PRIORITY", "=6"))
                return RECORD_OTHER;
        if (field_has(j, "MESSAGE", "Config reload requested"))
                return RECORD_REQUEST;
        if (field_has(j, "MESSAGE", "cannot be changed at run-time"))
                return RECORD_NEEDS_RESTART;
        /* corosync sets up its links once it has accepted the files. */
        return field_has(j, "MESSAGE", "Configuring link ") ? RECORD_ACCEPTANCE : RECORD_ORDINARY;
}

/* corosync often loses records of a reload, because that also reconfigures its logging. So either the acceptance counts, or a request that
 * no refusal follows. */
CorosyncLoad corosync_log_find_load(uint64_t started_usec, uint64_t changed_usec) {
        _cleanup_(sd_journal_closep) sd_journal *j = NULL;
        bool is_loaded = false, is_refused = false, needs_restart = false;
        uint64_t usec = 0;

        /* Its records may lack the unit: see move_to_root_cgroup in corosync.conf(5). */
        if (sd_journal_open(&j, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_SYSTEM) < 0 ||
                sd_journal_add_match(j, "_COMM=corosync", 0) < 0 ||
                sd_journal_add_match(j, "_UID=0", 0) < 0 || sd_journal_seek_tail(j) < 0)
                return LOAD_UNKNOWN;
        for (size_t n = 0; n < RECORDS_MAX && sd_journal_previous(j) > 0; n++) {
                if (sd_journal_get_realtime_usec(j, &usec) < 0 || usec < started_usec)
                        break;
                RecordKind kind = classify(j);
                if (usec < changed_usec) {
                        if (is_loaded)
                                break;
                        if (kind != RECORD_OTHER && kind != RECORD_REFUSAL)
                                return LOAD_MISSING;
                } else if (kind == RECORD_REFUSAL)
                        is_refused = true;
                else if (kind == RECORD_NEEDS_RESTART)
                        needs_restart = true;
                else if (kind == RECORD_ACCEPTANCE || (kind == RECORD_REQUEST && !TAKE(is_refused, false)))
                        is_loaded = true;
        }
        return !is_loaded ? LOAD_UNKNOWN : needs_restart ? LOAD_PARTIAL : LOAD_COMPLETE;
}
