/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A domain runs nowhere when it runs on none of its hosts at the same moment. Each host looks before that moment and after it, and has a
 * watch on new QEMU processes in between. */

#include "event-loop.h"
#include "libvirt-backend.h"
#include "names.h"
#include "procfs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>

/* No domain arrives and leaves within this time. */
#define CHECK_MAX_USEC (200 * USEC_PER_MSEC)

/* libvirt writes to the pid file of a domain before its QEMU begins. */
static int watch_pid_files(void) {
        _cleanup_close_ int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);

        if (fd < 0 ||
                inotify_add_watch(fd, QEMU_PIDS_DIR, IN_CREATE | IN_MODIFY | IN_MOVED_TO | IN_ONLYDIR) < 0)
                return -errno;
        return TAKE(fd, -1);
}

/* Is this the pid file of another domain, which runs? */
static bool is_of_other(const char *file, const char *uuid) {
        char path[PATH_MAX];
        pid_t pid;

        (void) snprintf(path, sizeof(path), QEMU_PIDS_DIR "/%s", file);
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        if (fd < 0 || process_read_pid(fd, &pid) < 0)
                return false;
        (void) snprintf(path, sizeof(path), PROC_DIR "/%d/cmdline", (int) pid);
        return process_has_uuid(AT_FDCWD, path, uuid) == 0;
}

/* May the domain have come and gone? */
static bool may_have_started(int watch, const char *uuid) {
        union {
                struct inotify_event event;
                char bytes[4096];
        } buffer;
        ssize_t n;

        while ((n = read(watch, &buffer, sizeof(buffer))) > 0)
                for (const char *p = buffer.bytes; p < buffer.bytes + n;) {
                        const struct inotify_event *e = (const void *) p;
                        const char *end = e->len > 0 ? strrchr(e->name, '.') : NULL;

                        if (!end || (strcmp(end, ".pid") == 0 && !is_of_other(e->name, uuid)))
                                return true;
                        p += sizeof(*e) + e->len;
                }
        return n == 0 || errno != EAGAIN;
}

/* What libvirt says. 1: it does not run. 0: it does, or may; the answer is set. Negative errno: as
 * libvirt_lookup(). */
static int is_off(Libvirt *l, Job *j, virDomainPtr d) {
        int r = virDomainIsActive(d);

        if (r < 0)
                return libvirt_fail(l, j, "Cannot ask whether the domain runs");
        if (r > 0)
                return job_fail(j, "It runs");
        r = virDomainHasManagedSaveImage(d, 0);
        if (r < 0 && libvirt_error_code() != VIR_ERR_NO_SUPPORT)
                return libvirt_fail(l, j, "Cannot ask for saved memory");
        return r > 0 ? job_fail(
                               j, "Saved memory would bring it back as it was. Try virsh managedsave-remove")
                     : 1;
}

/* The same, with what the kernel says. libvirt removes the pid file of a domain before it forgets the domain,
 * so the name of a domain that it does not know is not needed. */
static int is_absent(Libvirt *l, Job *j) {
        QemuDomain p = { PROC_DIR, QEMU_PIDS_DIR, "", j->request.target };
        _cleanup_domain_ virDomainPtr d = NULL;
        pid_t pid = 0;

        int r = libvirt_lookup(l, j, virDomainLookupByUUIDString, j->request.target, &d);
        if (r > 0)
                r = is_off(l, j, d);
        else if (r == 0)
                r = 1;
        if (r <= 0)
                return r;
        if (l->proof_method != PROOF_BY_PIDFD)
                return 1;
        if (d)
                p.name = virDomainGetName(d);
        QemuFound found = qemu_find(&p, &pid);
        return found == QEMU_NONE ? 1 : libvirt_fail_found(j, found, pid);
}

/* 1: it does not run, and did not before the other hosts have looked either. Else as is_absent(). */
static int check_twice(Libvirt *l, Job *j) {
        int r = is_absent(l, j);

        if (r <= 0)
                return r;
        if (!job_wait_for_others(j))
                return 0;
        r = is_absent(l, j);
        /* another try would not have seen the same */
        return r < 0 ? job_fail(j, "libvirt was lost meanwhile") : r;
}

/* While we have the file of the domain, no order of ours can start it. */
static int check_by_process(Libvirt *l, Job *j) {
        bool lock_start = j->request.flags & WORKER_JOB_LOCK_START;
        _cleanup_close_ int watch = watch_pid_files();
        IntentFile f;

        if (watch < 0)
                return job_fail(j, "Cannot watch " QEMU_PIDS_DIR ": %s", strerror(-watch));
        int r = intent_open(INTENT_LOG_DIR, j->request.target, false, &f);
        if (r < 0 || intent_is_unfinished(&f.content, l->uri))
                r = job_fail(j, "It is being killed, or started again");
        else if (lock_start && (r = intent_take_start_lock(&f)) < 0)
                r = job_fail(j, "Cannot keep others from starting it here: %s", strerror(-r));
        else
                r = check_twice(l, j);
        if (r > 0 && may_have_started(watch, j->request.target))
                r = job_fail(j, "It may have been started meanwhile");
        if (r <= 0 && lock_start)
                intent_drop_start_lock(&f);
        intent_close(&f);
        return r;
}

/* Without a process to look at: nothing comes and goes as fast as this. */
static int check_by_state(Libvirt *l, Job *j) {
        uint64_t begin = now_monotonic();

        if (l->proof_method == PROOF_UNAVAILABLE)
                return job_fail(j, "Nobody can prove that a domain of %s does not run", l->uri);
        int r = check_twice(l, j);
        return r > 0 && now_monotonic() > begin + CHECK_MAX_USEC
                       ? job_fail(j, "It took too long to see that it does not run")
                       : r;
}

int libvirt_absence(Libvirt *l, Job *j) {
        int r = l->proof_method == PROOF_BY_PIDFD ? check_by_process(l, j) : check_by_state(l, j);

        if (r > 0)
                j->result.result = WORKER_NOT_FOUND;
        return r < 0 ? r : 0;
}
