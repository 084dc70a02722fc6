/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "state-file.h"
#include "basic/log.h"
#include "state/files.h"

#define FILE_NAME "state"

void state_save(const State *s) {
        int r = state_write_bytes(
                DIR_OUTAGE, FILE_NAME, &(FileContents){ .bytes = s, .size = sizeof(*s) }, 0);

        if (r < 0)
                log_warning_errno(r, "Cannot write %s/" FILE_NAME ": %m", state_dir_path(DIR_OUTAGE));
}

void state_restore(State *s) {
        State old = {};
        ssize_t size = state_read_bytes(DIR_OUTAGE, FILE_NAME, &old, sizeof(old));
        bool is_complete = old.version == STATE_VERSION && size == sizeof(old);

        if (!is_complete || old.history.ring != s->history.ring || old.ring_node != s->ring_node ||
                old.history.n > HISTORY_NODES_MAX)
                return;
        s->history = old.history;
        s->sbd = old.sbd;
}
