/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "start-gate.h"

#include "domain-files.h"
#include "gate.h"
#include "text-file.h"
#include "wire.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

/* Pacemaker starts a domain as soon as it has fenced the peer, just before the gate opens. "virsh list" blocks while a
 * hook waits, so after one timeout further starts are refused at once. */
#define WAIT_USEC   (3 * USEC_PER_SEC)
#define WAITED_PATH HOOK_RUN_DIR "/waited"
enum { WAIT_INTERVAL_SEC = 10, POLL_MSEC = 50 };

static void touch(const char *path) {
        (void) safe_close(open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644));
}

static void mark(const char *directory, const char *uuid, bool set) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, uuid);
        if (set)
                touch(path);
        else
                (void) unlink(path);
}

static bool is_open(void) {
        _cleanup_close_ int dir = open(GATE_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        return dir >= 0 && flock(dir, LOCK_SH | LOCK_NB) >= 0 && faccessat(dir, GATE_OPEN, F_OK, 0) >= 0;
}

static bool wait_until_open(void) {
        uint64_t deadline = now_monotonic() + WAIT_USEC;
        struct stat st;

        if (stat(WAITED_PATH, &st) >= 0 && llabs(time(NULL) - st.st_mtime) < WAIT_INTERVAL_SEC)
                return false;
        while (now_monotonic() < deadline) {
                (void) poll(NULL, 0, POLL_MSEC);
                if (is_open())
                        return true;
        }
        touch(WAITED_PATH);
        return false;
}

static bool has_autostart(const char *name) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), LIBVIRT_DEFINITION_DIR "/autostart/%s.xml", name);
        return access(path, F_OK) == 0;
}

static void explain(bool autostart) {
        _cleanup_free_ char *reason = NULL;

        if (text_file_read(GATE_DIR "/" GATE_REASON, &reason) >= 0)
                utf8_make_printable(reason, strlen(reason));
        (void) fprintf(stderr, "fence-virt: the start gate is closed: %.500s. %s" GATE_OVERRIDE_HINT "\n",
                reason ? reason
                       : "waiting for " EXECUTOR_UNIT " to contact the other hosts; see fence-virtctl",
                autostart ? "The domain will be started when the gate opens. " : "");
}

void start_gate_end_start(const char *uuid) {
        mark(GATE_STARTING_DIR, uuid, false);
}

bool start_gate_admits(const Gate *gate, const char *name, const char *xml, size_t size) {
        const GateDomain d = gate_match(gate, name, xml, size);

        /* Both markers are set before the gate is read, so that fenced-gate sees them if it closes or opens the gate now. */
        mark(GATE_STARTING_DIR, d.uuid, d.fenceable);
        if (!d.fenceable)
                return true;
        bool autostart = has_autostart(name);
        mark(GATE_HELD_DIR, d.uuid, autostart);
        /* libvirt serves no client before it has processed all autostart domains. */
        if (is_open() || (!autostart && wait_until_open())) {
                mark(GATE_HELD_DIR, d.uuid, false);
                return true;
        }
        mark(GATE_STARTING_DIR, d.uuid, false);
        explain(autostart);
        return false;
}
