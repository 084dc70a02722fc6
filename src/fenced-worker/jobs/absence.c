/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* This host's part of proving that a domain is not running on any host at one common moment. Each host checks before
 * and after that moment, and watches for new QEMU processes in between. */

#include "actions/images.h"
#include "basic/file-io.h"
#include "basic/names.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "jobs/handlers.h"
#include "qemu/procfs.h"
#include "sources/evaluate.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/inotify.h>

/* No domain can migrate in and out again within this time. */
#define CHECK_MAX_USEC (200 * USEC_PER_MSEC)

/* libvirt writes a domain's PID file before it executes QEMU. */
static int watch_pid_files(void) {
        _cleanup_close_ int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);

        if (fd < 0 || inotify_add_watch(
                              fd, LIBVIRT_STATUS_DIR, IN_CREATE | IN_MODIFY | IN_MOVED_TO | IN_ONLYDIR) < 0)
                return -errno;
        return TAKE(fd, -1);
}

/* True if this PID file belongs to another running domain. */
static bool belongs_to_other_domain(const char *file, const char *uuid) {
        const QemuDomain qemu = qemu_domain("", uuid);
        char path[PATH_MAX];
        pid_t pid;

        (void) snprintf(path, sizeof(path), LIBVIRT_STATUS_DIR "/%s", file);
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        return fd >= 0 && process_read_pid(fd, &pid) >= 0 && qemu_has_uuid(&qemu, pid) == 0;
}

/* True if the domain may have started, and possibly stopped again, since the watch was set up. */
static bool may_have_started(int watch, const char *uuid) {
        union {
                struct inotify_event event;
                char bytes[4096];
        } buffer;
        ssize_t n;

        if (watch == -ENOENT) /* libvirt had not run in this boot */
                return path_may_exist(LIBVIRT_STATUS_DIR);
        while ((n = read(watch, &buffer, sizeof(buffer))) > 0)
                for (const char *p = buffer.bytes; p < buffer.bytes + n;) {
                        const struct inotify_event *event = (const void *) p;
                        const char *suffix = event->len > 0 ? strrchr(event->name, '.') : NULL;

                        if (!suffix ||
                                (streq(suffix, ".pid") && !belongs_to_other_domain(event->name, uuid)))
                                return true;
                        p += sizeof(*event) + event->len;
                }
        return n == 0 || errno != EAGAIN;
}

typedef struct AbsenceCheck {
        AbsenceQuestion question;
        Cause obstacle;
} AbsenceCheck;

static void check_absence(Evaluation *e, void *userdata) {
        AbsenceCheck *check = userdata;

        check->obstacle = domain_absence(e, check->question);
}

/* Returns 1 if the domain is absent, or else like a job handler. */
static int check_once(Libvirt *libvirt, Job *job, bool is_final) {
        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_UUID, job->input.target);
        AbsenceCheck check = { { .fences = job->input.flags & WORKER_JOB_FENCES,
                .locks_start = job->input.flags & WORKER_JOB_LOCK_START } };
        int r = observer_evaluate(&o, check_absence, &check);

        if (r < 0)
                return r;
        observer_trace(&o, NULL, check.obstacle ? "present" : "absent", check.obstacle);
        if (cause_needs_libvirt(check.obstacle))
                observer_identify(&o);
        if (check.obstacle != CAUSE_NONE)
                return observer_fail(&o, check.obstacle);
        /* Also for a domain that is not defined here, since "virsh restore" needs no definition. */
        if (!is_final || !check.question.fences || o.site.method != PROOF_BY_PIDFD ||
                libvirt_note_fence(job->input.target, o.name) >= 0)
                return 1;
        /* Nothing keeps the hook from restoring an image now, so there must be none. */
        check.question.fences = false;
        r = observer_evaluate(&o, check_absence, &check);
        return r < 0 ? r : check.obstacle != CAUSE_NONE ? observer_fail(&o, check.obstacle) : 1;
}

/* Like check_once(), but both before and after the other hosts have done their first check. */
static int check_twice(Libvirt *libvirt, Job *job) {
        int r = check_once(libvirt, job, false);

        if (r <= 0)
                return r;
        if (!job_wait_for_peers(job))
                return 0;
        /* Before the second check, which sees a start that the hook has already admitted. */
        r = job->input.flags & WORKER_JOB_CANCELS_START ? held_cancel(job->input.target) : 0;
        if (r < 0)
                return job_fail(job, "Cannot cancel the held start of the domain: %s", strerror(-r));
        r = check_once(libvirt, job, true);
        if (r > 0 && job->input.flags & WORKER_JOB_CANCELS_START)
                (void) dropped_remove(job->input.target);
        /* a retry would not cover the same interval */
        return r < 0 ? job_fail(job, "Lost the connection to libvirt during the check") : r;
}

/* While we hold the intent file's lock, none of our operations can start the domain. */
static int check_by_process(Libvirt *libvirt, Job *job) {
        bool lock_start = job->input.flags & WORKER_JOB_LOCK_START;
        _cleanup_close_ int watch = watch_pid_files();
        _cleanup_(intent_close) IntentFile intent = INTENT_FILE_CLOSED;

        if (watch < 0 && watch != -ENOENT)
                return job_fail(job, "Cannot watch " LIBVIRT_STATUS_DIR ": %s", strerror(-watch));
        int r = intent_open(job->input.target, &intent);
        if (r < 0 || intent_is_unfinished(&intent.content, libvirt->uri))
                return job_fail(job, "The domain is being destroyed or restarted");
        uint64_t locked_usec = start_lock_time(intent.uuid);
        if (lock_start && (r = start_lock_take(intent.uuid)) < 0)
                r = job_fail(job, "Cannot take the start lock: %s", strerror(-r));
        /* fenced-gate writes its lease, and then looks for a lock. */
        else if (lock_start && start_lease_read(DIR_LEASES, job->input.target).is_held)
                r = job_fail(job, "The domain is being started");
        else
                r = check_twice(libvirt, job);
        if (r > 0 && may_have_started(watch, job->input.target))
                r = job_fail(job, "The domain may have been started during the check");
        if (r <= 0 && lock_start)
                start_lock_restore(intent.uuid, locked_usec);
        return r;
}

/* Without processes to watch, both checks must be too close together for the domain to have run in between. */
static int check_by_state(Libvirt *libvirt, Job *job) {
        uint64_t began_usec = now_monotonic();

        if (libvirt->proof_method == PROOF_UNAVAILABLE)
                return job_fail(job, "Cannot prove that a domain of %s is not running", libvirt->uri);
        int r = check_twice(libvirt, job);
        if (r > 0 && now_monotonic() > began_usec + CHECK_MAX_USEC)
                return job_fail(job, "Checking that the domain is not running took too long");
        return r;
}

int libvirt_absence(Libvirt *libvirt, Job *job) {
        int r = libvirt->proof_method == PROOF_BY_PIDFD ? check_by_process(libvirt, job)
                                                        : check_by_state(libvirt, job);

        if (r > 0)
                job->result.result = WORKER_NOT_FOUND;
        return r < 0 ? r : 0;
}
