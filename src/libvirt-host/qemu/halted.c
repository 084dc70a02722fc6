/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The note is an empty file PID.STARTED. */

#include "qemu/halted.h"

#include "qemu/procfs.h"
#include "state/files.h"

#include <inttypes.h>
#include <stdio.h>

enum { NOTE_NAME_SIZE = 40 };

static int identify(int proc, pid_t pid, ProcessStat *ret_stat, char ret_name[static NOTE_NAME_SIZE]) {
        int r = process_stat(proc, pid, ret_stat);

        if (r >= 0)
                (void) snprintf(ret_name, NOTE_NAME_SIZE, "%d.%" PRIu64, (int) pid, ret_stat->started_usec);
        return r;
}

static void forget_exited(int proc) {
        _cleanup_listing_ StateListing listing = state_list(DIR_MAY_HALT);

        for (const char *name; (name = state_next(&listing));)
                if (process_stat(proc, (pid_t) strtol(name, NULL, 10), &(ProcessStat){}) == -ENOENT)
                        (void) state_remove(DIR_MAY_HALT, name);
}

int qemu_may_halt(const char *proc, pid_t pid) {
        _cleanup_close_ int dir = open_readonly(AT_FDCWD, proc, O_DIRECTORY);
        char name[NOTE_NAME_SIZE];
        int r = dir < 0 ? dir : identify(dir, pid, &(ProcessStat){}, name);

        if (r < 0)
                return r == -ENOENT || r == -ESRCH ? 0 : r;
        if (state_exists(DIR_MAY_HALT, name))
                return 0;
        forget_exited(dir);
        return state_touch(DIR_MAY_HALT, name, 0);
}

bool qemu_is_halted(const char *proc, pid_t pid) {
        _cleanup_close_ int dir = open_readonly(AT_FDCWD, proc, O_DIRECTORY);
        char name[NOTE_NAME_SIZE];
        ProcessStat stat = {};

        return dir >= 0 && identify(dir, pid, &stat, name) >= 0 && process_is_doomed(dir, pid, &stat) &&
               state_exists(DIR_MAY_HALT, name);
}
