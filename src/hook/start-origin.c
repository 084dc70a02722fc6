/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "start-origin.h"

#include "domain-files.h"
#include "file-io.h"
#include "gate-held.h"
#include "procfs.h"
#include "text-file.h"

#include <limits.h>

/* libvirt-guests.sh removes this file after it has tried to start every UUID in it. */
#define LIBVIRT_GUESTS_LIST "/var/lib/libvirt/libvirt-guests"

static bool has_link(const char *name, const char *suffix) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), LIBVIRT_DEFINITION_DIR "/autostart/%s%s", name, suffix);
        return access(path, F_OK) == 0;
}

bool domain_has_autostart(const char *name) {
        return has_link(name, ".xml");
}

/* The daemon autostarts domains in its thread "daemon-init", whose last act is to admit clients. */
static bool daemon_is_initializing(void) {
        _cleanup_close_ int pid_file = open_readonly(AT_FDCWD, LIBVIRT_STATUS_DIR "/driver.pid", 0);
        char path[64];
        ProcessStat thread;
        pid_t pid;

        if (pid_file < 0 || process_read_pid(pid_file, &pid) < 0)
                return false;
        (void) snprintf(path, sizeof(path), "/proc/%d/task", (int) pid);
        _cleanup_(closedirp) DIR *threads = opendir(path);
        while (threads && process_next(threads, &pid) > 0)
                if (process_stat(dirfd(threads), pid, &thread) >= 0 &&
                        strcmp(thread.comm, "daemon-init") == 0)
                        return true;
        return false;
}

static bool libvirt_guests_is_starting(const char *uuid) {
        _cleanup_free_ char *list = NULL;

        return uuid[0] && access(GATE_GUESTS_PATH, F_OK) == 0 &&
               text_file_read(LIBVIRT_GUESTS_LIST, &list) >= 0 && strstr(list, uuid);
}

StartOrigin start_origin(const char *name, const char *uuid) {
        bool once = has_link(name, ".xml.once");

        if ((once || domain_has_autostart(name)) && daemon_is_initializing())
                return once ? ORIGIN_AUTOSTART_ONCE : ORIGIN_AUTOSTART;
        return libvirt_guests_is_starting(uuid) ? ORIGIN_LIBVIRT_GUESTS : ORIGIN_CLIENT;
}
