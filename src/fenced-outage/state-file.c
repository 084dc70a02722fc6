/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "state-file.h"
#include "log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

void state_save(const char *path, const State *s) {
        char draft[PATH_MAX];

        (void) snprintf(draft, sizeof(draft), "%s~", path);
        _cleanup_close_ int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
        if (fd < 0 || write(fd, s, sizeof(*s)) != sizeof(*s) || rename(draft, path) < 0)
                log_warning_errno(errno, "Cannot write %s: %m", path);
}

void state_restore(const char *path, State *s) {
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
        State old;

        if (fd >= 0 && read(fd, &old, sizeof(old)) == sizeof(old) && old.version == STATE_VERSION &&
                old.history.ring == s->history.ring && old.ring_node == s->ring_node &&
                old.history.n <= HISTORY_NODES_MAX)
                s->history = old.history;
}
