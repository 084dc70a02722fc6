/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Destroys a domain and proves that it has terminated. */

#include "event-loop.h"
#include "libvirt-backend.h"
#include "migration-state.h"
#include "names.h"
#include "stale-marker.h"

#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>

#define POLL_USEC (100 * USEC_PER_MSEC)
/* libvirt emits the stop event shortly after virDomainDestroy() returns. */
#define STOP_EVENT_USEC (5 * USEC_PER_SEC)
/* It may emit none for a domain that was still starting. */
#define STOP_EVENT_BOOTING_USEC USEC_PER_SEC
/* A guest that runs on two hosts is assumed to be noticed within this time. */
#define NOTICED_USEC (600 * USEC_PER_SEC)
/* libvirt 9.0 returns the XML of a running domain even if QEMU hangs; 11.3 blocks. */
#define VERSION_WAITS_FOR_COMMANDS 9001000UL
#define MONITOR_BUSY_USEC          (200 * USEC_PER_MSEC)

/* A kill in progress. */
typedef struct Kill {
        Libvirt *l;
        Job *j;
        IntentFile *f;
        virDomainPtr d; /* owned */
        Watch watch;
        int pidfd; /* with PROOF_BY_PIDFD; -1: the process was gone before */
        DomainInstance run;
        bool was_incoming; /* migrated in, or restored from an image */
        bool split_brain; /* a second instance may be running on another host */
        ChangeKind kind; /* CHANGE_KILL or CHANGE_KILL_FOR_REBOOT */
} Kill;

static void set_proof(Job *j, const char *proof) {
        (void) snprintf(j->result.proof, sizeof(j->result.proof), "%s", proof);
}

/* Waits until the process and all its threads are gone. */
static bool has_exited(const Kill *k, uint64_t deadline_usec) {
        return k->pidfd < 0 || loop_wait(k->pidfd, NULL, deadline_usec) == 1;
}

static int still_exists(const Kill *k) {
        return job_fail(k->j, "QEMU process %d still exists after the domain was stopped", (int) k->run.pid);
}

/* Opens a pidfd for the QEMU process, before anything is done to the domain. */
static int open_process(Kill *k) {
        QemuDomain p = libvirt_qemu_domain(k->j);
        pid_t pid = 0;
        int r;

        if (k->l->proof_method != PROOF_BY_PIDFD)
                return 0;
        k->pidfd = qemu_pidfd_open(&p, &pid);
        r = k->pidfd < 0 ? k->pidfd : qemu_instance(&p, pid, &k->run);
        if (r < 0)
                (void) job_fail(k->j,
                        "Nothing was done: cannot find the QEMU process through " QEMU_PIDS_DIR ": %s",
                        strerror(-r));
        return r;
}

/* Reconnects and looks up the domain, retrying until the deadline. k->d is NULL if it no longer exists. */
static int find_again(Kill *k) {
        Job *j = k->j;

        libvirt_unwatch(k->l, &k->watch);
        if (k->d)
                (void) virDomainFree(TAKE(k->d, NULL));
        for (;;) {
                int r = -ENOTCONN;

                if (libvirt_is_lost(k->l))
                        libvirt_disconnect(k->l);
                if (libvirt_connect(k->l, j) >= 0)
                        r = libvirt_lookup(
                                k->l, j, virDomainLookupByUUIDString, j->request.request.uuid, &k->d);
                if (r >= 0) {
                        if (k->d)
                                libvirt_watch(k->l, k->d, &k->watch);
                        return 0;
                }
                if (now_monotonic() >= j->request.deadline_usec)
                        return -ETIME;
                (void) loop_wait(-1, NULL, now_monotonic() + 100 * USEC_PER_MSEC);
        }
}

/* The process has exited. That proves termination only if the domain was not seen to migrate away. */
static int conclude(Kill *k, const char *proof) {
        if (k->watch.migrated) {
                k->j->result.power = POWER_NOT_HERE;
                return job_fail(k->j,
                        "The domain migrated to another host just before it was destroyed, and is running there");
        }
        set_proof(k->j, proof);
        return OFF_TERMINATED;
}

/* Blocks as long as libvirt does: usually 0.2 s, 0.6 s for a stopped process (hung-qemu.h), and 10 s for one that takes
 * SIGTERM without exiting. The process often exits earlier, but only libvirt knows whether the domain was terminated or
 * migrated away at that moment.
 * VIR_DOMAIN_DESTROY_GRACEFUL would not help: libvirt 9.0 eventually kills anyway, and later versions give up. Returns
 * -EAGAIN if the state must be checked again. */
static int destroy(Kill *k) {
        Job *j = k->j;
        /* if so, it was not on another host before */
        bool is_cold_boot =
                k->watch.state == VIR_DOMAIN_PAUSED && k->watch.reason == VIR_DOMAIN_PAUSED_STARTING_UP;

        /* All memory was sent, but the destination never confirmed, so the domain may be running there too. */
        if (k->watch.state == VIR_DOMAIN_RUNNING && k->watch.reason == VIR_DOMAIN_RUNNING_MIGRATION_CANCELED)
                k->split_brain = true;
        ChangeReply a = libvirt_change(k->l, j->request.request.uuid, k->kind);

        if (a.error != 0) {
                (void) job_fail(j, "Destroy failed: %s", a.message);
                if (a.error == VIR_ERR_ACCESS_DENIED || a.error == VIR_ERR_OPERATION_DENIED ||
                        a.error == VIR_ERR_NO_SUPPORT)
                        return OFF_REPLIED;
                return -EAGAIN; /* the domain or libvirtd has exited, or the domain hangs */
        }
        if (k->l->proof_method == PROOF_BY_STATE) {
                (void) loop_wait(
                        -1, &k->watch.stopped, now_monotonic() + (k->watch.id >= 0 ? STOP_EVENT_USEC : 0));
                return -EAGAIN; /* the proof is the state, which is queried next */
        }
        if (!has_exited(k, j->request.deadline_usec))
                return still_exists(k);
        /* Events are ordered: once the stop event has arrived, so have all earlier ones. */
        uint64_t timeout = is_cold_boot ? STOP_EVENT_BOOTING_USEC : STOP_EVENT_USEC;
        (void) loop_wait(-1, &k->watch.stopped, now_monotonic() + (k->watch.id >= 0 ? timeout : 0));
        if (!k->watch.stopped && k->watch.id >= 0 && !is_cold_boot && !libvirt_is_lost(k->l))
                return job_fail(j,
                        "QEMU exited, but libvirt did not report whether the domain had migrated away first");
        return conclude(k, "pidfd");
}

/* libvirt reports the domain as off after a kill; verify that. */
static int verify_stopped(Kill *k, int reason) {
        Job *j = k->j;
        uint64_t when;

        if (reason == VIR_DOMAIN_SHUTOFF_MIGRATED)
                k->watch.migrated = true;
        if (k->l->proof_method == PROOF_BY_STATE)
                return conclude(k, "state");
        if (!has_exited(k, j->request.deadline_usec))
                return still_exists(k);
        /* a restarted libvirtd no longer knows that the domain migrated away */
        if (migration_state_read(&marker_paths, j->request.request.uuid, &when) == MIGRATION_OTHER_HOST &&
                !k->split_brain)
                k->watch.migrated = true;
        return conclude(k, "pidfd");
}

/* One attempt: waits for or aborts any migration, checks that the state is unchanged, and destroys the domain. */
static int kill_once(Kill *k) {
        int reason = 0, r;

        if (!k->d)
                return verify_stopped(k, VIR_DOMAIN_SHUTOFF_UNKNOWN);
        r = libvirt_settle(k->l, k->j, k->d, &k->watch, true);
        if (r <= 0)
                return r;
        libvirt_watch_reset(&k->watch);
        r = libvirt_describe(k->l, k->j, k->d, &reason);
        if (r < 0)
                return r == -EIO ? OFF_REPLIED : r;
        if (k->j->result.power != POWER_ON)
                return verify_stopped(k, reason);
        if ((int) k->j->result.state != k->watch.state || reason != k->watch.reason)
                return -EAGAIN; /* the state has changed */
        /* the target instance has exited; leave the new one alone */
        if (k->l->proof_method == PROOF_BY_PIDFD && has_exited(k, 0))
                return conclude(k, k->pidfd < 0 ? "no-process" : "pidfd");
        return destroy(k);
}

static int kill_it(Kill *k) {
        for (;;) {
                int r = kill_once(k);

                if (r >= 0)
                        return r;
                if (r == -EAGAIN)
                        (void) loop_wait(-1, &k->watch.got_event, now_monotonic() + POLL_USEC);
                else
                        r = find_again(k);
                if (r == -ETIME || now_monotonic() >= k->j->request.deadline_usec) {
                        k->j->result.result = WORKER_FAILED; /* the message is set */
                        return OFF_REPLIED;
                }
        }
}

/* Removes the managed save image. Returns 1 if removed, 0 if there is none, or -EIO with the result set. */
static int remove_managed_save(Kill *k) {
        int has = k->d ? virDomainHasManagedSaveImage(k->d, 0) : 0,
            code = has < 0 ? libvirt_error_code() : VIR_ERR_OK;
        ChangeReply a = {};

        if (has == 0 || code == VIR_ERR_NO_DOMAIN || code == VIR_ERR_NO_SUPPORT)
                return 0;
        if (libvirt_is_lost(k->l))
                return find_again(k) < 0 ? -EIO : remove_managed_save(k);
        if (has > 0 && libvirt_begin(k->l, k->j) < 0)
                return -EIO;
        if (has > 0)
                a = libvirt_change(k->l, k->j->request.request.uuid, CHANGE_REMOVE_MANAGED_SAVE);
        if (has > 0 && a.error == 0)
                return 1;
        (void) job_fail(k->j,
                "Shut off, but would resume from its managed save image, which cannot be removed (%s). Try virsh managedsave-remove",
                has > 0 ? a.message : libvirt_error());
        return -EIO;
}

/* Records that the kill is in progress, so that another worker can resume it. */
static void record_intent(Kill *k) {
        IntentRecord *b = &k->f->content;

        b->phase = INTENT_KILL;
        b->request = k->j->request.request;
        b->run = k->run;
        (void) snprintf(b->uri, sizeof(b->uri), "%s", k->l->uri);
        (void) snprintf(b->labels, sizeof(b->labels), "%s", k->j->result.labels);
        intent_save(k->f);
}

/* True if the domain was cold-booted rather than restored from the image, which is acceptable. */
static bool is_new_boot(const Kill *k, bool removed) {
        QemuDomain p = libvirt_qemu_domain(k->j);

        return k->l->proof_method == PROOF_BY_PIDFD ? qemu_is_cold_boot(&p, k->run.pid) : !removed;
}

/* The domain is off. Ensures that it cannot be restored from a managed save image, and has not just been. */
static int ensure_no_managed_save(Kill *k, int off) {
        for (;;) {
                int removed = remove_managed_save(k), r;

                if (removed < 0)
                        return OFF_REPLIED;
                r = k->d ? libvirt_settle(k->l, k->j, k->d, &k->watch, false) : -ENOENT;
                if (r == -ENOENT || (r == SETTLED_INACTIVE && removed == 0))
                        return off;
                if (r == SETTLED_FAILED || (r == -ENOTCONN && find_again(k) < 0))
                        return OFF_REPLIED;
                if (r != SETTLED_ACTIVE)
                        continue;
                k->pidfd = safe_close(k->pidfd);
                if (open_process(k) < 0)
                        return OFF_REPLIED;
                if (is_new_boot(k, removed > 0))
                        return off;
                /* libvirt restored the domain before we removed the image: kill it again */
                if (libvirt_begin(k->l, k->j) < 0)
                        return OFF_REPLIED;
                record_intent(k);
                off = kill_it(k);
                if (off <= OFF_REPLIED)
                        return off;
        }
}

/* libvirt reports the domain as off, but may have given up on a process that would not exit. Seeing that process exit
 * is proof even with shared storage. */
static int verify_already_off(Kill *k) {
        QemuDomain p = libvirt_qemu_domain(k->j);
        QemuFound found = QEMU_NONE;
        bool waited = false,
             discards = k->j->request.request.action == ACTION_OFF && k->j->request.request.exclusive;
        pid_t pid = 0;

        if (k->j->result.power == POWER_OFF && k->l->proof_method == PROOF_BY_PIDFD)
                found = qemu_wait_for_exit(&p, k->j->request.deadline_usec, &pid, &waited);
        if (found != QEMU_NONE)
                return libvirt_fail_found(k->j, found, pid);
        if (waited)
                intent_record_termination(k->f, k->l->uri, &k->j->request.request, "pidfd", INTENT_NONE);
        else if (k->j->result.power == POWER_OFF && !discards)
                libvirt_check_shut_off(k->l, k->j, k->d, false, &k->f->content);
        if (k->j->result.power != POWER_OFF) {
                k->j->result.result = WORKER_FAILED; /* the message is set */
                return OFF_REPLIED;
        }
        set_proof(k->j, k->l->proof_method == PROOF_BY_STATE ? "state" : waited ? "pidfd" : "no-process");
        return ensure_no_managed_save(k, OFF_ALREADY);
}

/* A request refers to the instance that existed when it was received. Restore and migration continue an instance. */
static bool started_after_request(const Kill *k) {
        QemuDomain p = libvirt_qemu_domain(k->j);

        return k->run.started_usec > k->j->request.request.received_usec + 20 * USEC_PER_MSEC &&
               qemu_is_cold_boot(&p, k->run.pid);
}

/* Waits briefly, because a monitor command of a healthy QEMU, such as a statistics query, looks like a hung one. */
static bool can_get_xml(const Kill *k) {
        uint64_t end = now_monotonic() + MONITOR_BUSY_USEC;

        while (k->l->version >= VERSION_WAITS_FOR_COMMANDS && libvirt_command_hangs(k->d)) {
                if (now_monotonic() >= end)
                        return false;
                (void) loop_wait(-1, NULL, now_monotonic() + POLL_USEC / 10);
        }
        return true;
}

/* libvirt discards the live definition when a domain stops: the hot-plugged devices, and all of a transient domain.
 * Fencing proceeds even if it cannot be saved: a node that keeps running is worse than one that does not come back. */
static void keep_definition(Kill *k) {
        bool reboot = k->j->request.request.action == ACTION_REBOOT,
             transient = virDomainIsPersistent(k->d) == 0;
        char *xml;

        /* That of an earlier instance may have a disk that belongs to another domain by now. */
        intent_remove_xml(k->f);
        if (reboot)
                (void) libvirt_change(k->l, k->j->request.request.uuid, CHANGE_FORGET_DEFINITION);
        if ((!reboot && !transient) || !can_get_xml(k))
                return;
        if (transient)
                k->f->content.only_here =
                        k->j->request.flags & WORKER_JOB_ONLY_HOST || !libvirt_is_shared(k->l, k->d);
        if (!reboot)
                return;
        if (k->l->is_read_only) {
                k->kind = CHANGE_KILL_FOR_REBOOT;
                return;
        }
        xml = change_live_definition(k->d);
        if (xml)
                intent_keep_xml(k->f, xml);
}

/* The requested instance has terminated, and the newer one is left alone. That proves that the guest was off only if no
 * other host can run the domain. */
static int reply_instance_gone(Kill *k) {
        Job *j = k->j;
        int r;

        if (!(j->request.flags & WORKER_JOB_ONLY_HOST) && libvirt_is_shared(k->l, k->d))
                return job_fail(j,
                        "Nothing was done: the domain was restarted after this request. Retry to fence the new instance");
        r = ensure_no_managed_save(k, OFF_ALREADY);
        if (r != OFF_ALREADY)
                return r;
        j->result.result = WORKER_ALREADY_OFF;
        job_set_message(j, "The domain was off, and was started again after this request");
        set_proof(j, "no-process");
        return OFF_REPLIED;
}

/* Resumes the kill of a worker that died. The process may still exist. */
static int resume(Kill *k) {
        const IntentRecord *b = &k->f->content;
        QemuDomain p = { PROC_DIR, QEMU_PIDS_DIR, b->request.name, b->request.uuid };
        DomainInstance now = {};

        if (b->request.action == ACTION_REBOOT && k->d && can_get_xml(k))
                k->kind = CHANGE_KILL_FOR_REBOOT;
        k->was_incoming = true; /* unknown by now, so assume it */
        k->run = b->run;
        k->pidfd = b->run.pid > 0 ? pidfd_open(b->run.pid, 0) : -1;
        if (k->pidfd >= 0 &&
                (qemu_instance(&p, b->run.pid, &now) < 0 || now.started_usec != b->run.started_usec))
                k->pidfd = safe_close(k->pidfd); /* the pid now belongs to another process */
        return kill_it(k);
}

static int off(Kill *k) {
        QemuDomain p = libvirt_qemu_domain(k->j);
        uint64_t when;
        int r;

        if (k->f->content.phase == INTENT_KILL)
                return resume(k);
        k->f->content.only_here = false; /* keep_definition() sets it */
        r = libvirt_settle(k->l, k->j, k->d, &k->watch, false);
        if (r <= 0)
                return r;
        if (r == SETTLED_INACTIVE)
                return verify_already_off(k);
        k->split_brain = migration_state_read(&marker_paths, k->j->request.request.uuid, &when) ==
                         MIGRATION_SPLIT_BRAIN;
        if (open_process(k) < 0)
                return OFF_REPLIED;
        if (k->l->proof_method == PROOF_BY_PIDFD && started_after_request(k))
                return reply_instance_gone(k);
        k->was_incoming = k->l->proof_method == PROOF_BY_PIDFD && !qemu_is_cold_boot(&p, k->run.pid);
        if (libvirt_begin(k->l, k->j) < 0)
                return OFF_REPLIED;
        record_intent(k); /* now: a restarted executor must see that this domain is being fenced */
        keep_definition(k);
        record_intent(k);
        return kill_it(k);
}

int libvirt_off(Libvirt *l, Job *j, virDomainPtr d, IntentFile *f) {
        Kill k = { .l = l, .j = j, .f = f, .d = d, .watch = { .id = -1 }, .pidfd = -1, .kind = CHANGE_KILL };
        int r;

        if (l->proof_method == PROOF_UNAVAILABLE)
                return job_fail(j,
                        "Nothing was done: termination of a domain of %s cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there",
                        l->uri);
        if (d && virDomainRef(d) < 0)
                return libvirt_fail(l, j, "Cannot use the domain");
        if (d)
                libvirt_watch(l, d, &k.watch);
        r = off(&k);
        if (r == OFF_TERMINATED && (k.was_incoming || k.split_brain))
                j->result.migration = !k.split_brain && k.run.started_usec + NOTICED_USEC < now_boottime()
                                              ? WORKER_MIGRATION_OLD
                                              : WORKER_MIGRATION_RECENT;
        else
                j->result.migration = WORKER_MIGRATION_NONE;
        if (r == OFF_TERMINATED && !k.split_brain)
                stale_marker_record(STALE_MARKER_DIR, &marker_paths, j->request.request.uuid);
        if (r == OFF_TERMINATED)
                r = ensure_no_managed_save(&k, r);
        if (r == OFF_TERMINATED && k.split_brain)
                r = job_fail(j,
                        "Destroyed here, but a migration had failed after all memory was sent. Check for a second instance on the destination");
        libvirt_unwatch(l, &k.watch);
        safe_close(k.pidfd);
        if (k.d)
                (void) virDomainFree(k.d);
        return r;
}
