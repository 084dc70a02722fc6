/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Announces maintenance once no fenceable domain is running on this host. */

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "basic/wait.h"
#include "ipc/host-command.h"
#include "qemu/domain-files.h"
#include "qemu/hook-state.h"
#include "qemu/procfs.h"
#include "qemu/relabel.h"
#include "state/files.h"
#include "verbs.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/file.h>

/* For QEMU processes to exit after their managers have stopped. */
#define EXIT_USEC (5 * USEC_PER_SEC)
#define POLL_USEC (250 * USEC_PER_MSEC)
enum { REPLY_SEC = 3, ATTEMPTS = 4 };

typedef struct Scan {
        const Gate *gate;
        FILE *unrelated; /* collects the UUIDs of the active domains that cannot be fenced */
        char member[DOMAIN_NAME_SIZE]; /* an active domain that can be fenced, or "" */
        char obstacle[300];
} Scan;

static bool may_be_starting(void) {
        _cleanup_listing_ StateListing listing = state_list(DIR_STARTING);

        return listing.error < 0 || state_next(&listing);
}

static int collect_unrelated(const char *name, int fd, void *userdata) {
        Scan *s = userdata;
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;
        int r = domain_file_read(fd, &xml, &size);

        if (r < 0)
                return r;
        const GateDomain d = gate_match(s->gate, name, xml, size);
        if (d.fenceable)
                COPY_STRING(s->member, name);
        else if (d.uuid[0])
                (void) fprintf(s->unrelated, "%s\n", d.uuid);
        return 0;
}

/* libvirt passes "-uuid UUID". A QEMU that is exiting has no arguments any more, but still its name. */
static bool may_be_fenceable(int proc, pid_t pid, const char *unrelated) {
        char path[32], uuid[PROCESS_ARGUMENT_SIZE];
        ProcessStat stat = {};

        (void) snprintf(path, sizeof(path), "%d/cmdline", (int) pid);
        int r = process_get_uuid(proc, path, uuid);
        if (r > 0)
                return !text_has_line(unrelated, "", uuid);
        if (r == -ENODATA)
                r = process_stat(proc, pid, &stat);
        return r < 0 ? r != -ENOENT && r != -ESRCH : process_is_qemu(&stat);
}

/* Does not ask libvirt, which may have stopped, or lost a QEMU process. */
static bool is_evacuated(Scan *s) {
        _cleanup_(closedirp) DIR *proc = opendir("/proc");
        _cleanup_free_ char *unrelated = NULL;
        char uuid[WIRE_UUID_SIZE + 1];
        const struct dirent *e;
        size_t size;

        (void) snprintf(
                s->obstacle, sizeof(s->obstacle), "a domain in " GATE_STARTING_DIR " is being started");
        if (may_be_starting())
                return false;
        COPY_STRING(s->obstacle, "the processes cannot be listed");
        s->member[0] = '\0';
        s->unrelated = open_memstream(&unrelated, &size);
        if (!s->unrelated)
                return false;
        (void) domain_files_each(LIBVIRT_STATUS_DIR, collect_unrelated, s);
        if (text_stream_close(s->unrelated) < 0 || !proc || access("/proc/1/cmdline", R_OK) < 0)
                return false;
        while ((e = readdir(proc)))
                if (e->d_name[0] >= '1' && e->d_name[0] <= '9' &&
                        may_be_fenceable(dirfd(proc), (pid_t) strtol(e->d_name, NULL, 10), unrelated)) {
                        if (s->member[0])
                                (void) snprintf(s->obstacle, sizeof(s->obstacle),
                                        "the fenceable domain %s is still running", s->member);
                        else
                                (void) snprintf(s->obstacle, sizeof(s->obstacle),
                                        "process %s is a fenceable domain", e->d_name);
                        return false;
                }
        /* The peers would let the guest start, and it would then lose its image. */
        if (!relabel_find_pending(uuid))
                return true;
        (void) snprintf(
                s->obstacle, sizeof(s->obstacle), "libvirt has yet to clean up after the domain %s", uuid);
        return false;
}

/* Unit ordering cannot replace this wait: at boot, it would make libvirt wait for corosync. */
static bool wait_until_evacuated(Scan *s, Systemd *systemd, bool shutdown) {
        static const char *const managers[] = { "pacemaker.service", "libvirt-guests.service",
                "libvirtd.service", "virtqemud.service" };
        uint64_t deadline = shutdown ? now_monotonic() + EXIT_USEC : 0;

        while (!is_evacuated(s)) {
                for (size_t i = 0; i < ELEMENTSOF(managers); i++)
                        if (systemd_has_job(systemd, managers[i], "stop") > 0)
                                deadline = now_monotonic() + EXIT_USEC;
                if (!wait_interval(POLL_USEC, deadline))
                        return false;
        }
        return true;
}

static int refuse(const char *why) {
        log_notice(
                "Not announcing maintenance: %s. Once this host is powered off, confirm that on another host, with the command that fence-virtctl prints there.",
                why);
        return 0;
}

/* Checks against the declaration as it is now. Returns NULL, or why the host is not in maintenance. */
static const char *announce(Scan *s, bool shutdown, HostReply *reply) {
        _cleanup_(gate_done) Gate gate = {};

        *reply = (HostReply){};
        if (!gate_load(&gate))
                return "this host has no start gate";
        const Gate *earlier = TAKE(s->gate, &gate);
        bool evacuated = is_evacuated(s);
        s->gate = earlier;
        if (!evacuated)
                return s->obstacle;
        HostCommand leave = { HOST_LEAVE, shutdown ? LEAVE_SHUTDOWN : 0 };
        (void) snprintf(leave.name, sizeof(leave.name), "%" PRIu64, gate.digest);
        if (host_command(&leave, REPLY_SEC, reply) < 0)
                return EXECUTOR_UNIT " does not reply";
        return reply->error != 0 ? reply->text : NULL;
}

int gate_leave(const Gate *gate, Systemd *systemd) {
        bool shutdown = systemd_has_job(systemd, "shutdown.target", "start") > 0;
        Scan s = { .gate = gate };
        HostReply reply;

        if (!shutdown && systemd_has_job(systemd, "corosync.service", "stop") <= 0)
                return 0;
        if (!gate)
                return refuse("this host has no start gate");
        if (hook_state(&hook_paths) != HOOK_ACTIVE)
                return refuse("libvirt does not call the hook; see fence-virtctl doctor");
        if (!wait_until_evacuated(&s, systemd, shutdown))
                return refuse(s.obstacle);

        _cleanup_close_ int lock = state_dir_open(DIR_GATE);
        int r = lock < 0 ? lock : lock_within(lock, LOCK_EX, LOCK_WAIT_USEC);
        if (r < 0)
                return log_error_errno(r, "Failed to lock " GATE_DIR ": %m");
        const char *why = announce(&s, shutdown, &reply);
        for (unsigned i = 1; reply.error == ESTALE && i < ATTEMPTS; i++) {
                sleep_usec(POLL_USEC);
                why = announce(&s, shutdown, &reply);
        }
        if (why)
                return refuse(why);
        if (reply.text[0])
                log_warning("Warning: %s", reply.text);
        if (host_command(&(HostCommand){ HOST_SETTLED }, REPLY_SEC, &reply) < 0 || reply.error != 0)
                log_warning("Announced maintenance, but not every connected host has acknowledged it.");
        else
                log_notice("Announced maintenance. The start gate stays closed until this host rejoins.");
        return 0;
}
