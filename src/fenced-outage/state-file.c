/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "state-file.h"
#include "basic/file-io.h"
#include "basic/log.h"

void state_save(const char *path, const State *s) {
        int r = write_file_atomic(path, &(FileContents){ .bytes = s, .size = sizeof(*s) });

        if (r < 0)
                log_warning_errno(r, "Cannot write %s: %m", path);
}

void state_restore(const char *path, State *s) {
        State old = {};
        ssize_t size = read_file(AT_FDCWD, path, 0, &old, sizeof(old));
        bool is_complete = (old.version == STATE_VERSION && size == sizeof(old)) ||
                           (old.version == 2 && size == offsetof(State, sbd));

        if (!is_complete || old.history.ring != s->history.ring || old.ring_node != s->ring_node ||
                old.history.n > HISTORY_NODES_MAX)
                return;
        s->history = old.history;
        s->sbd = old.sbd;
}
