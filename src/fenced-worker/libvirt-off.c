/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Destroys a domain and proves that it has terminated. */

#include "event-loop.h"
#include "libvirt-backend.h"
#include "migration-state.h"
#include "names.h"
#include "procfs.h"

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
/* A save that has written its image before the destroy reports that shortly after it. */
#define SAVE_EVENT_USEC (200 * USEC_PER_MSEC)

/* A kill in progress. */
typedef struct Kill {
        Libvirt *l;
        Job *j;
        IntentFile *f;
        virDomainPtr d; /* owned */
        Watch watch;
        int pidfd; /* with PROOF_BY_PIDFD; -1: the process was gone before, or is unidentified */
        bool unidentified; /* the PID file does not name its process, so only the process table can prove the exit */
        QemuKilled process;
        TimedCall *definition; /* see query_definition() */
        bool transient;
        bool may_be_saving; /* it was paused at some time; see may_have_unreported_image() */
        bool was_incoming; /* migrated in, or restored from an image */
        bool split_brain; /* a second instance may be running on another host */
} Kill;

static void set_proof(Job *j, const char *proof) {
        (void) snprintf(j->result.proof, sizeof(j->result.proof), "%s", proof);
}

/* Waits until the process and all its threads are gone. */
static bool has_exited(const Kill *k, uint64_t deadline_usec) {
        return k->pidfd < 0 || loop_wait(k->pidfd, NULL, deadline_usec) == 1;
}

/* The same for every process of the domain. On false the result is set. */
static bool all_have_exited(const Kill *k) {
        const FenceRequest *request = &k->j->request.request;
        const QemuDomain p = qemu_domain(k->d ? virDomainGetName(k->d) : request->name, request->uuid);
        uint64_t deadline = k->j->request.deadline_usec;
        pid_t pid = k->process.instance.pid;
        QemuFound found = has_exited(k, deadline)
                                  ? qemu_wait_for_exit(&p, &k->process, deadline, &pid, &(bool){ false })
                                  : QEMU_RUNNING;

        if (found == QEMU_UNKNOWN)
                (void) libvirt_fail_found(k->j, found, pid);
        else if (found != QEMU_NONE)
                job_fail(k->j, "QEMU process %d still exists after the domain was stopped", (int) pid);
        return found == QEMU_NONE;
}

/* Opens a pidfd for the QEMU process, before anything is done to the domain. */
static void open_process(Kill *k) {
        QemuDomain p = libvirt_qemu_domain(k->j);
        pid_t pid = 0;

        if (k->l->proof_method != PROOF_BY_PIDFD)
                return;
        k->process = (QemuKilled){};
        safe_close(k->pidfd);
        k->pidfd = qemu_pidfd_open(&p, &pid);
        k->unidentified = k->pidfd < 0 || qemu_instance(&p, pid, &k->process.instance) < 0;
        if (k->unidentified)
                k->pidfd = safe_close(k->pidfd);
        else
                k->process.had_vcpu = process_has_vcpu(p.proc, pid);
}

static bool was_cold_boot(const Kill *k) {
        QemuDomain p = libvirt_qemu_domain(k->j);

        return k->pidfd >= 0 && qemu_is_cold_boot(&p, k->process.instance.pid);
}

/* Reconnects and looks up the domain, retrying until the deadline. k->d is NULL if it no longer exists. */
static int find_again(Kill *k) {
        Job *j = k->j;

        libvirt_unwatch(k->l, &k->watch);
        k->may_be_saving = true; /* events are missed */
        if (k->d)
                (void) virDomainFree(TAKE(k->d, NULL));
        for (;;) {
                int r = -ENOTCONN;

                if (libvirt_is_lost(k->l))
                        libvirt_disconnect(k->l);
                if (libvirt_connect(k->l, j) >= 0)
                        r = libvirt_lookup_target(k->l, j, &k->d);
                if (r >= 0) {
                        if (k->d)
                                libvirt_watch(k->l, k->d, &k->watch);
                        return 0;
                }
                if (now_monotonic() >= j->request.deadline_usec)
                        return -ETIME;
                loop_sleep(100 * USEC_PER_MSEC);
        }
}

/* The process has exited. That proves termination only if the domain was not seen to migrate away. */
static int conclude(Kill *k, const char *proof) {
        if (k->watch.migrated) {
                k->j->result.power = POWER_NOT_HERE;
                return job_fail(k->j,
                        "The domain migrated to another host just before it was destroyed, and is running there");
        }
        if (k->watch.may_migrate) {
                k->j->result.power = POWER_NOT_HERE;
                return job_fail(k->j,
                        "Destroyed here, but a migration of the paused domain was not ruled out. Check that it runs on no other host");
        }
        set_proof(k->j, proof);
        return OFF_TERMINATED;
}

/* Blocks as long as libvirt does: usually 0.2 s, and up to 0.8 s for a process that does not exit on SIGTERM (HungQemu).
 * The process often exits earlier, but only libvirt knows whether the domain was terminated or migrated away at that moment.
 * VIR_DOMAIN_DESTROY_GRACEFUL would not help: libvirt 9.0 eventually kills anyway, and later versions give up. Returns
 * -EAGAIN if the state must be checked again. */
static int destroy(Kill *k) {
        Job *j = k->j;
        /* if so, it was not on another host before */
        bool is_starting =
                k->watch.state == VIR_DOMAIN_PAUSED && k->watch.reason == VIR_DOMAIN_PAUSED_STARTING_UP;

        /* All memory was sent, but the destination never confirmed, so the domain may be running there too. */
        if (k->watch.state == VIR_DOMAIN_RUNNING && k->watch.reason == VIR_DOMAIN_RUNNING_MIGRATION_CANCELED)
                k->split_brain = true;
        ChangeReply a = libvirt_change(k->l, j->request.request.uuid,
                j->request.request.action == ACTION_REBOOT ? CHANGE_KILL_FOR_REBOOT : CHANGE_KILL);

        if (a.error != 0) {
                job_fail(j, "Destroy failed: %s", a.message);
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
        if (!all_have_exited(k))
                return OFF_REPLIED;
        /* Events are ordered: once the stop event has arrived, so have all earlier ones. */
        uint64_t timeout = is_starting ? STOP_EVENT_BOOTING_USEC : STOP_EVENT_USEC;
        (void) loop_wait(-1, &k->watch.stopped, now_monotonic() + (k->watch.id >= 0 ? timeout : 0));
        if (!k->watch.stopped && k->watch.id >= 0 && !is_starting && !libvirt_is_lost(k->l))
                return job_fail(j,
                        "QEMU exited, but libvirt did not report whether the domain had migrated away first");
        return conclude(k, "pidfd");
}

/* libvirt reports the domain as off after a kill; verify that. */
static int verify_stopped(Kill *k, int reason) {
        Job *j = k->j;

        if (reason == VIR_DOMAIN_SHUTOFF_MIGRATED)
                k->watch.migrated = true;
        if (k->l->proof_method == PROOF_BY_STATE)
                return conclude(k, "state");
        if (!all_have_exited(k))
                return OFF_REPLIED;
        /* a restarted libvirtd no longer knows that the domain migrated away */
        if (migration_state_read(&marker_paths, j->request.request.uuid, NULL) == MIGRATION_OTHER_HOST &&
                !k->split_brain)
                k->watch.migrated = true;
        return conclude(k, "pidfd");
}

/* One attempt: waits for or aborts any migration, checks that the state is unchanged, and destroys the domain. */
static int kill_once(Kill *k) {
        bool may_have_migrated = k->watch.may_migrate; /* during an earlier attempt */
        int reason = 0, r;

        if (!k->d)
                return verify_stopped(k, VIR_DOMAIN_SHUTOFF_UNKNOWN);
        r = libvirt_settle(k->l, k->j, k->d, &k->watch, true);
        if (r <= 0)
                return r;
        k->watch.may_migrate = k->watch.may_migrate || (r == SETTLED_INACTIVE && may_have_migrated);
        k->may_be_saving = k->may_be_saving || k->watch.state != VIR_DOMAIN_RUNNING || k->watch.suspended;
        libvirt_watch_reset(&k->watch);
        r = libvirt_describe(k->l, k->j, k->d, &reason);
        if (r < 0)
                return r == -EIO ? OFF_REPLIED : r;
        if (k->j->result.power != POWER_ON)
                return verify_stopped(k, reason);
        if ((int) k->j->result.state != k->watch.state || reason != k->watch.reason)
                return -EAGAIN; /* the state has changed */
        /* the target instance has exited; leave the new one alone */
        if (k->l->proof_method == PROOF_BY_PIDFD && !k->unidentified && has_exited(k, 0))
                return all_have_exited(k) ? conclude(k, k->pidfd < 0 ? "no-process" : "pidfd") : OFF_REPLIED;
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

/* A save pauses the domain, and libvirt reports its image only when the job ends, which can be after a destroy has
 * returned. The file is there from the beginning. So after the kill of a paused domain, it is removed without asking. */
static bool may_have_unreported_image(Kill *k) {
        bool was_paused = TAKE(k->may_be_saving, false);

        was_paused = TAKE(k->watch.suspended, false) || was_paused;
        if (!was_paused || !k->j->granted || virDomainIsPersistent(k->d) == 0)
                return false;
        /* If the job ends after the removal, libvirt reports an image that does not exist. */
        if (k->watch.id >= 0)
                (void) loop_wait(-1, &k->watch.saved, now_monotonic() + SAVE_EVENT_USEC);
        return true;
}

/* Removes the managed save image. Returns 1 if removed, 0 if there is none, or -EIO with the result set. */
static int remove_managed_save(Kill *k) {
        if (!k->d)
                return 0;
        int has = may_have_unreported_image(k) ? 1 : virDomainHasManagedSaveImage(k->d, 0),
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
        if (has > 0 && (a.error == 0 || a.error == VIR_ERR_NO_DOMAIN || a.error == VIR_ERR_NO_SUPPORT))
                return a.error == 0 && strcmp(a.message, CHANGE_NO_IMAGE) != 0;
        return job_fail_errno(k->j, -EIO,
                "Shut off, but would resume from its managed save image, which cannot be removed (%s). Try virsh managedsave-remove",
                has > 0 ? a.message : libvirt_error());
}

/* Records that the kill is in progress, so that another worker can resume it. */
static void record_intent(Kill *k) {
        IntentRecord *b = &k->f->content;

        b->phase = INTENT_KILL;
        b->request = k->j->request.request;
        b->run = k->process.instance;
        (void) snprintf(b->uri, sizeof(b->uri), "%s", k->l->uri);
        (void) snprintf(b->labels, sizeof(b->labels), "%s", k->j->result.labels);
        intent_save(k->f);
}

/* True if the domain was cold-booted rather than restored from the image, which is acceptable. */
static bool is_new_boot(const Kill *k, bool removed) {
        return k->l->proof_method == PROOF_BY_PIDFD ? was_cold_boot(k) : !removed;
}

/* It may have been restored and saved again since remove_managed_save() found no image. */
static bool was_saved_meanwhile(const Kill *k) {
        return k->watch.reason == VIR_DOMAIN_SHUTOFF_SAVED && virDomainHasManagedSaveImage(k->d, 0) > 0;
}

/* The domain is off. Ensures that it cannot be restored from a managed save image, and has not just been. */
static int ensure_no_managed_save(Kill *k, int off) {
        for (bool checks_again = true;;) {
                int removed = remove_managed_save(k), r;

                if (removed < 0)
                        return OFF_REPLIED;
                r = k->d ? libvirt_settle(k->l, k->j, k->d, &k->watch, false) : -ENOENT;
                if (r == SETTLED_INACTIVE && removed == 0 && TAKE(checks_again, false) &&
                        was_saved_meanwhile(k))
                        continue;
                if (r == -ENOENT || (r == SETTLED_INACTIVE && removed == 0))
                        return off;
                if (r == SETTLED_FAILED || (r == -ENOTCONN && find_again(k) < 0))
                        return OFF_REPLIED;
                if (r != SETTLED_ACTIVE)
                        continue;
                open_process(k);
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
                found = qemu_wait_for_exit(&p, NULL, k->j->request.deadline_usec, &pid, &waited);
        if (found != QEMU_NONE)
                return libvirt_fail_found(k->j, found, pid);
        if (!waited && k->j->result.power == POWER_OFF && !discards)
                libvirt_check_shut_off(k->l, k->j, k->d, false, &k->f->content);
        if (k->j->result.power != POWER_OFF) {
                k->j->result.result = WORKER_FAILED; /* the message is set */
                return OFF_REPLIED;
        }
        set_proof(k->j, k->l->proof_method == PROOF_BY_STATE ? "state" : waited ? "pidfd" : "no-process");
        int r = ensure_no_managed_save(k, OFF_ALREADY);
        if (waited && r == OFF_ALREADY)
                intent_record_termination(k->f, k->l->uri, &k->j->request.request, "pidfd", INTENT_NONE);
        return r;
}

/* A request refers to the instance that existed when it was received. Restore and migration continue an instance. */
static bool started_after_request(const Kill *k) {
        return instance_is_later(&k->process.instance, &k->j->request.request, &k->f->content) &&
               was_cold_boot(k);
}

/* True if this worker restarts the domain itself. Otherwise fenced-change saves the definition. */
static bool needs_live_definition(const Kill *k) {
        return k->j->request.request.action == ACTION_REBOOT && !k->l->is_read_only;
}

/* Takes the answer to query_definition(), if there is one by the deadline. */
static void keep_definition(Kill *k, uint64_t deadline_usec) {
        Call *answer = timed_call_wait(k->definition, deadline_usec);

        if (!answer || !answer->xml || !needs_live_definition(k) || k->f->xml)
                return;
        char *copy = strdup(answer->xml);
        if (copy)
                intent_keep_xml(k->f, copy);
}

/* libvirt discards the live definition when a domain stops: the hot-plugged devices, and all of a transient domain.
 * Fencing proceeds even if it cannot be saved: a node that keeps running is worse than one that does not come back. */
static void query_definition(Kill *k) {
        /* That of an earlier instance may have a disk that belongs to another domain by now. */
        intent_remove_xml(k->f);
        if (k->j->request.request.action == ACTION_REBOOT)
                (void) libvirt_change(k->l, k->j->request.request.uuid, CHANGE_FORGET_DEFINITION);
        k->transient = virDomainIsPersistent(k->d) == 0;
        k->f->content.only_here = k->transient && k->j->request.flags & WORKER_JOB_ONLY_HOST;
        if (!k->transient && !needs_live_definition(k))
                return;
        k->definition = timed_call_get_xml(&(Call){ .domain = k->d,
                .read_only = k->l->is_read_only,
                .flags = needs_live_definition(k) ? LIVE_DEFINITION_FLAGS : VIR_DOMAIN_XML_INACTIVE });
        keep_definition(k, k->l->budget_end_usec);
}

/* Looks at the disks only after the kill, since their storage pool may hang. */
static void use_definition(Kill *k) {
        const Call *answer = timed_call_wait(k->definition, 0);

        keep_definition(k, 0); /* a late answer */
        if (answer && k->transient && !k->f->content.only_here)
                k->f->content.only_here = !libvirt_definition_is_shared(k->l, answer->xml);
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
        job_set_result(
                j, WORKER_ALREADY_OFF, "The domain was off, and was started again after this request");
        set_proof(j, "no-process");
        return OFF_REPLIED;
}

/* Resumes the kill of a worker that died. The process may still exist. */
static int resume(Kill *k) {
        const IntentRecord *b = &k->f->content;
        QemuDomain p = qemu_domain(b->request.name, b->request.uuid);
        DomainInstance now = {};

        k->was_incoming = k->may_be_saving = true; /* unknown by now, so assume it */
        k->process.instance = b->run;
        k->unidentified = b->run.pid <= 0;
        k->pidfd = b->run.pid > 0 ? pidfd_open(b->run.pid, 0) : -1;
        if (k->pidfd >= 0 &&
                (qemu_instance(&p, b->run.pid, &now) < 0 || now.started_usec != b->run.started_usec))
                k->pidfd = safe_close(k->pidfd); /* the pid now belongs to another process */
        return kill_it(k);
}

static int off(Kill *k) {

        int r;

        if (k->f->content.phase == INTENT_KILL)
                return resume(k);
        k->f->content.only_here = false; /* query_definition() and use_definition() set it */
        r = libvirt_settle(k->l, k->j, k->d, &k->watch, false);
        if (r <= 0)
                return r;
        if (r == SETTLED_INACTIVE)
                return verify_already_off(k);
        k->split_brain = migration_state_read(&marker_paths, k->j->request.request.uuid, NULL) ==
                         MIGRATION_SPLIT_BRAIN;
        open_process(k);
        if (started_after_request(k))
                return reply_instance_gone(k);
        k->was_incoming = k->l->proof_method == PROOF_BY_PIDFD && !was_cold_boot(k);
        uint64_t asked_usec = now_monotonic();
        if (libvirt_begin(k->l, k->j) < 0)
                return OFF_REPLIED;
        k->l->budget_end_usec += now_monotonic() - asked_usec; /* the wait for the grant is needed */
        record_intent(k); /* now: a restarted executor must see that this domain is being fenced */
        query_definition(k);
        record_intent(k);
        r = kill_it(k);
        use_definition(k);
        return r;
}

int libvirt_off(Libvirt *l, Job *j, virDomainPtr d, IntentFile *f) {
        Kill k = { .l = l, .j = j, .f = f, .d = d, .watch = { .id = -1 }, .pidfd = -1 };
        int r;

        if (l->proof_method == PROOF_UNAVAILABLE)
                return job_fail(j,
                        "Nothing was done: termination of a domain of %s cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there",
                        l->uri);
        if (d && virDomainRef(d) < 0)
                return libvirt_fail(l, j, "Cannot use the domain");
        l->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        if (d)
                libvirt_watch(l, d, &k.watch);
        r = off(&k);
        if (r == OFF_TERMINATED && (k.was_incoming || k.split_brain))
                j->result.migration =
                        !k.split_brain && !k.unidentified &&
                                        k.process.instance.started_usec + NOTICED_USEC < now_boottime()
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
        libvirt_abandon(l, k.definition);
        safe_close(k.pidfd);
        if (k.d)
                (void) virDomainFree(k.d);
        return r;
}
