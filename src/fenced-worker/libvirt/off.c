/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Destroys a domain and proves that it has terminated. The steps of libvirt_off():
 *
 *   settle    wait for an incoming migration. If the domain is not running, verify that instead of the next three steps
 *   begin     open the QEMU process, get the grant, and record INTENT_KILL. A resumed kill starts after this step
 *   kill      abort an outgoing migration and destroy; repeated after a change of state or a lost connection
 *   prove     all processes have exited, and the domain has not migrated away first
 *   clean up  set the managed save image aside; back to "begin" if the domain has been restored from it */

#include "basic/names.h"
#include "gate/saved-image.h"
#include "libvirt/backend.h"
#include "libvirt/event-loop.h"
#include "qemu/hook-state.h"
#include "qemu/procfs.h"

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
        Libvirt *libvirt;
        Job *job;
        const FenceRequest *request; /* of the job */
        IntentFile *intent;
        virDomainPtr domain; /* owned */
        DomainWatch watch;
        int pidfd; /* with PROOF_BY_PIDFD; -1: the process was gone before, or is unidentified */
        bool unidentified; /* the PID file does not name its process, so only the process table can prove the exit */
        QemuKilled process;
        TimedCall *definition; /* see query_definition() */
        bool transient;
        bool may_be_saving; /* it was paused at some time; see may_have_unreported_image() */
        bool was_incoming; /* migrated in, or restored from an image */
        bool split_brain; /* a second instance may be running on another host */
} Kill;

/* Waits until the process and all its threads are gone. */
static bool has_exited(const Kill *kill, uint64_t deadline_usec) {
        return kill->pidfd < 0 || loop_wait(kill->pidfd, NULL, deadline_usec) == 1;
}

/* The same for every process of the domain. On false the result is set. */
static bool all_have_exited(const Kill *kill) {
        const QemuDomain qemu = qemu_domain(
                kill->domain ? virDomainGetName(kill->domain) : kill->request->name, kill->request->uuid);
        uint64_t deadline = kill->job->input.deadline_usec;
        pid_t pid = kill->process.instance.pid;

        job_trace(kill->job, "Waiting for QEMU (process %d) and all its threads to exit.", (int) pid);
        QemuFound found = has_exited(kill, deadline) ? qemu_wait_for_exit(&qemu, &kill->process, deadline,
                                                               &pid, &(bool){ false })
                                                     : QEMU_RUNNING;

        if (found == QEMU_UNKNOWN)
                (void) libvirt_fail_found(kill->job, found, pid);
        else if (found != QEMU_NONE)
                job_fail(kill->job, "QEMU process %d still exists after the domain was stopped", (int) pid);
        return found == QEMU_NONE;
}

/* Opens a pidfd for the QEMU process, before anything is done to the domain. */
static void open_process(Kill *kill) {
        QemuDomain qemu = libvirt_qemu_domain(kill->job);
        pid_t pid = 0;

        if (kill->libvirt->proof_method != PROOF_BY_PIDFD)
                return;
        kill->process = (QemuKilled){};
        safe_close(kill->pidfd);
        kill->pidfd = qemu_pidfd_open(&qemu, &pid);
        kill->unidentified = kill->pidfd < 0 || qemu_instance(&qemu, pid, &kill->process.instance) < 0;
        if (kill->unidentified)
                kill->pidfd = safe_close(kill->pidfd);
        else
                kill->process.had_vcpu = process_has_vcpu(qemu.proc, pid);
}

static bool was_cold_boot(const Kill *kill) {
        QemuDomain qemu = libvirt_qemu_domain(kill->job);

        return kill->pidfd >= 0 && qemu_is_cold_boot(&qemu, kill->process.instance.pid);
}

/* Reconnects and looks up the domain, retrying until the deadline. kill->domain is NULL if it no longer exists. */
static int reconnect_and_find(Kill *kill) {
        Job *job = kill->job;

        libvirt_unwatch(kill->libvirt, &kill->watch);
        kill->may_be_saving = true; /* events are missed */
        if (kill->domain)
                (void) virDomainFree(TAKE(kill->domain, NULL));
        for (;;) {
                int r = -ENOTCONN;

                if (libvirt_is_lost(kill->libvirt))
                        libvirt_disconnect(kill->libvirt);
                if (libvirt_connect(kill->libvirt, job) >= 0)
                        r = libvirt_lookup_target(kill->libvirt, job, &kill->domain);
                if (r >= 0) {
                        if (kill->domain)
                                libvirt_watch(kill->libvirt, kill->domain, &kill->watch);
                        return 0;
                }
                if (now_monotonic() >= job->input.deadline_usec)
                        return -ETIME;
                loop_sleep(100 * USEC_PER_MSEC);
        }
}

/* The process has exited. That proves termination only if the domain was not seen to migrate away. */
static int conclude_kill(Kill *kill, const char *proof) {
        if (kill->watch.migrated) {
                kill->job->result.power = POWER_NOT_HERE;
                return job_fail(kill->job,
                        "The domain migrated to another host just before it was destroyed, and is running there");
        }
        if (kill->watch.may_migrate) {
                kill->job->result.power = POWER_NOT_HERE;
                return job_fail(kill->job,
                        "Destroyed here, but a migration of the paused domain was not ruled out. Check that it runs on no other host");
        }
        job_trace(kill->job, "The domain has terminated; the proof is \"%s\".", proof);
        COPY_STRING(kill->job->result.proof, proof);
        return OFF_TERMINATED;
}

static void wait_for_stop_event(Kill *kill, uint64_t timeout_usec) {
        job_trace(kill->job, "Waiting for libvirt to report why the domain has stopped.");
        (void) loop_wait(
                -1, &kill->watch.stopped, now_monotonic() + (kill->watch.id >= 0 ? timeout_usec : 0));
}

/* Blocks as long as libvirt does: usually 0.2 s, and up to 0.8 s for a process that does not exit on SIGTERM (HungQemu).
 * The process often exits earlier, but only libvirt knows whether the domain was terminated or migrated away at that moment.
 * VIR_DOMAIN_DESTROY_GRACEFUL would not help: libvirt 9.0 eventually kills anyway, and later versions give up. Returns
 * -EAGAIN if the state must be checked again. */
static int destroy_domain(Kill *kill) {
        Job *job = kill->job;
        /* if so, it was not on another host before */
        bool is_starting = kill->watch.state == VIR_DOMAIN_PAUSED &&
                           kill->watch.reason == VIR_DOMAIN_PAUSED_STARTING_UP;

        /* All memory was sent, but the destination never confirmed, so the domain may be running there too. */
        if (kill->watch.state == VIR_DOMAIN_RUNNING &&
                kill->watch.reason == VIR_DOMAIN_RUNNING_MIGRATION_CANCELED)
                kill->split_brain = true;
        assert(job->granted);
        ChangeReply reply = libvirt_change(kill->libvirt, kill->request->uuid,
                fence_request_wish(kill->request) == ACTION_REBOOT ? CHANGE_KILL_FOR_REBOOT : CHANGE_KILL);

        if (reply.error != 0) {
                job_fail(job, "Destroy failed: %s", reply.message);
                bool is_refused = reply.error == VIR_ERR_ACCESS_DENIED ||
                                  reply.error == VIR_ERR_OPERATION_DENIED ||
                                  reply.error == VIR_ERR_NO_SUPPORT;

                /* Otherwise the domain or libvirtd has exited, or the domain hangs. */
                return is_refused ? OFF_REPLIED : -EAGAIN;
        }
        if (kill->libvirt->proof_method == PROOF_BY_STATE) {
                wait_for_stop_event(kill, STOP_EVENT_USEC);
                return -EAGAIN; /* the proof is the state, which is queried next */
        }
        if (!all_have_exited(kill))
                return OFF_REPLIED;
        /* Events are ordered: once the stop event has arrived, so have all earlier ones. */
        wait_for_stop_event(kill, is_starting ? STOP_EVENT_BOOTING_USEC : STOP_EVENT_USEC);
        bool lacks_stop_event = !kill->watch.stopped && kill->watch.id >= 0 && !is_starting;

        if (lacks_stop_event && !libvirt_is_lost(kill->libvirt))
                return job_fail(job,
                        "QEMU exited, but libvirt did not report whether the domain had migrated away first");
        return conclude_kill(kill, "pidfd");
}

/* libvirt reports the domain as off after a kill; verify that. */
static int verify_stopped(Kill *kill, int reason) {
        if (reason == VIR_DOMAIN_SHUTOFF_MIGRATED)
                kill->watch.migrated = true;
        if (kill->libvirt->proof_method == PROOF_BY_STATE)
                return conclude_kill(kill, "state");
        if (!all_have_exited(kill))
                return OFF_REPLIED;
        /* a restarted libvirtd no longer knows that the domain migrated away */
        if (migration_state_read(&marker_paths, kill->request->uuid, NULL) == MIGRATION_OTHER_HOST &&
                !kill->split_brain)
                kill->watch.migrated = true;
        return conclude_kill(kill, "pidfd");
}

/* One attempt: waits for or aborts any migration, checks that the state is unchanged, and destroys the domain. */
static int kill_once(Kill *kill) {
        bool may_have_migrated = kill->watch.may_migrate; /* during an earlier attempt */
        int reason = 0, r;

        if (!kill->domain)
                return verify_stopped(kill, VIR_DOMAIN_SHUTOFF_UNKNOWN);
        r = libvirt_settle(kill->libvirt, kill->job, kill->domain, &kill->watch, true);
        if (r <= 0)
                return r;
        kill->watch.may_migrate = kill->watch.may_migrate || (r == SETTLED_INACTIVE && may_have_migrated);
        kill->may_be_saving =
                kill->may_be_saving || kill->watch.state != VIR_DOMAIN_RUNNING || kill->watch.suspended;
        libvirt_watch_reset(&kill->watch);
        r = libvirt_describe(kill->libvirt, kill->job, kill->domain, &reason);
        if (r < 0)
                return r == -EIO ? OFF_REPLIED : r;
        if (kill->job->result.power != POWER_ON)
                return verify_stopped(kill, reason);
        if ((int) kill->job->result.state != kill->watch.state || reason != kill->watch.reason)
                return -EAGAIN; /* the state has changed */
        /* the target instance has exited; leave the new one alone */
        if (kill->libvirt->proof_method == PROOF_BY_PIDFD && !kill->unidentified && has_exited(kill, 0))
                return all_have_exited(kill) ? conclude_kill(kill, kill->pidfd < 0 ? "no-process" : "pidfd")
                                             : OFF_REPLIED;
        return destroy_domain(kill);
}

static int kill_with_retries(Kill *kill) {
        for (;;) {
                int r = kill_once(kill);

                if (r >= 0)
                        return r;
                if (r == -EAGAIN)
                        (void) loop_wait(-1, &kill->watch.got_event, now_monotonic() + POLL_USEC);
                else
                        r = reconnect_and_find(kill);
                if (r == -ETIME || now_monotonic() >= kill->job->input.deadline_usec) {
                        kill->job->result.result = WORKER_FAILED; /* the message is set */
                        return OFF_REPLIED;
                }
        }
}

/* A save pauses the domain, and libvirt reports its image only when the job ends, which can be after a destroy has
 * returned. The file is there from the beginning. So after the kill of a paused domain, it is removed without asking. */
static bool may_have_unreported_image(Kill *kill) {
        bool was_paused = TAKE(kill->may_be_saving, false);

        was_paused = TAKE(kill->watch.suspended, false) || was_paused;
        if (!was_paused || !kill->job->granted || virDomainIsPersistent(kill->domain) == 0)
                return false;
        /* If the job ends after the removal, libvirt reports an image that does not exist. */
        if (kill->watch.id >= 0)
                (void) loop_wait(-1, &kill->watch.saved, now_monotonic() + SAVE_EVENT_USEC);
        return true;
}

static bool means_no_image(int error) {
        return error == VIR_ERR_NO_DOMAIN || error == VIR_ERR_NO_SUPPORT;
}

static int fail_image_remains(Job *job, const char *why) {
        return job_fail_errno(job, -EIO,
                "Shut off, but would resume from its managed save image, which cannot be set aside (%s). To delete it, run: virsh managedsave-remove %s",
                why, domain_in_command(job->input.request.name));
}

/* Returns like remove_managed_save(). */
static int set_image_aside(Kill *kill) {
        bool was_reported = virDomainHasManagedSaveImage(kill->domain, 0) != 0;
        int r = libvirt_discard_image(kill->job, kill->domain);

        if (r >= 0)
                return was_reported;
        /* The hook refuses an image that libvirt has yet to report. */
        if (r == -ETIME && !was_reported && hook_report_read(HOOK_REPORT_PATH).state == HOOK_ACTIVE)
                return 0;
        return fail_image_remains(kill->job,
                r == -ETIME ? "fence-virt-gate.service does not answer" : "see journalctl -t fenced-gate");
}

/* Returns 1 if libvirt had an image, 0 if not, or -EIO with the result set. libvirt reports a cached flag, but restores whatever file
 * it finds, so the fence is noted in any case. */
static int remove_managed_save(Kill *kill) {
        bool is_local = kill->libvirt->proof_method == PROOF_BY_PIDFD;

        if (!kill->domain)
                return 0;
        int has_image = may_have_unreported_image(kill) ? 1 : virDomainHasManagedSaveImage(kill->domain, 0);

        if (has_image == 0 && is_local)
                libvirt_note_fence(kill->domain);
        if (has_image == 0 || (has_image < 0 && means_no_image(libvirt_error_code())))
                return 0;
        if (libvirt_is_lost(kill->libvirt))
                return reconnect_and_find(kill) < 0 ? -EIO : remove_managed_save(kill);
        if (has_image < 0)
                return fail_image_remains(kill->job, libvirt_error());
        if (libvirt_begin(kill->libvirt, kill->job) < 0)
                return -EIO;
        if (is_local)
                return set_image_aside(kill);
        ChangeReply reply = libvirt_change(kill->libvirt, kill->request->uuid, CHANGE_REMOVE_MANAGED_SAVE);

        if (reply.error == 0)
                return !streq(reply.message, CHANGE_NO_IMAGE);
        return means_no_image(reply.error) ? 0 : fail_image_remains(kill->job, reply.message);
}

/* Records that the kill is in progress, so that another worker can resume it. */
static void record_intent(Kill *kill) {
        IntentRecord *record = &kill->intent->content;

        record->phase = INTENT_KILL;
        record->request = *kill->request;
        record->run = kill->process.instance;
        COPY_STRING(record->uri, kill->libvirt->uri);
        COPY_STRING(record->labels, kill->job->result.labels);
        intent_save(kill->intent);
}

/* True if the domain was cold-booted rather than restored from the image, which is acceptable. */
static bool is_new_boot(const Kill *kill, bool removed) {
        return kill->libvirt->proof_method == PROOF_BY_PIDFD ? was_cold_boot(kill) : !removed;
}

/* It may have been restored and saved again since remove_managed_save() found no image. */
static bool was_saved_meanwhile(const Kill *kill) {
        return kill->watch.reason == VIR_DOMAIN_SHUTOFF_SAVED &&
               virDomainHasManagedSaveImage(kill->domain, 0) > 0;
}

/* The domain is off. Ensures that it cannot be restored from a managed save image, and has not just been. */
static int ensure_no_managed_save(Kill *kill, int off_result) {
        for (bool checks_again = true;;) {
                int removed = remove_managed_save(kill), r;

                if (removed < 0)
                        return OFF_REPLIED;
                r = kill->domain
                            ? libvirt_settle(kill->libvirt, kill->job, kill->domain, &kill->watch, false)
                            : -ENOENT;
                bool is_off_without_image = r == SETTLED_INACTIVE && removed == 0;

                if (is_off_without_image && TAKE(checks_again, false) && was_saved_meanwhile(kill))
                        continue;
                if (r == -ENOENT || is_off_without_image)
                        return off_result;
                if (r == SETTLED_FAILED || (r == -ENOTCONN && reconnect_and_find(kill) < 0))
                        return OFF_REPLIED;
                if (r != SETTLED_ACTIVE)
                        continue;
                open_process(kill);
                if (is_new_boot(kill, removed > 0))
                        return off_result;
                /* libvirt restored the domain before we removed the image: kill it again */
                if (libvirt_begin(kill->libvirt, kill->job) < 0)
                        return OFF_REPLIED;
                record_intent(kill);
                off_result = kill_with_retries(kill);
                if (off_result <= OFF_REPLIED)
                        return off_result;
        }
}

/* libvirt reports the domain as off, but may have given up on a process that would not exit. Seeing that process exit
 * is proof even with shared storage. */
static int verify_already_off(Kill *kill) {
        QemuDomain qemu = libvirt_qemu_domain(kill->job);
        QemuFound found = QEMU_NONE;
        bool waited = false;
        bool is_exclusive_off = kill->request->action == ACTION_OFF && kill->request->exclusive;
        pid_t pid = 0;

        job_trace(kill->job, "The domain is not running; waiting for any QEMU process that it has left.");
        if (kill->job->result.power == POWER_OFF && kill->libvirt->proof_method == PROOF_BY_PIDFD)
                found = qemu_wait_for_exit(&qemu, NULL, kill->job->input.deadline_usec, &pid, &waited);
        if (found != QEMU_NONE)
                return libvirt_fail_found(kill->job, found, pid);
        if (!waited && kill->job->result.power == POWER_OFF && !is_exclusive_off)
                libvirt_check_shut_off(
                        kill->libvirt, kill->job, kill->domain, false, &kill->intent->content);
        if (kill->job->result.power != POWER_OFF) {
                kill->job->result.result = WORKER_FAILED; /* the message is set */
                return OFF_REPLIED;
        }
        const char *proof = waited ? "pidfd" : "no-process";

        COPY_STRING(
                kill->job->result.proof, kill->libvirt->proof_method == PROOF_BY_STATE ? "state" : proof);
        int r = ensure_no_managed_save(kill, OFF_ALREADY);
        if (waited && r == OFF_ALREADY)
                intent_record_termination(
                        kill->intent, kill->libvirt->uri, kill->request, "pidfd", INTENT_NONE);
        return r;
}

/* A request refers to the instance that existed when it was received. Restore and migration continue an instance. */
static bool started_after_request(const Kill *kill) {
        return instance_is_later(&kill->process.instance, kill->request, &kill->intent->content) &&
               was_cold_boot(kill);
}

/* True if this worker restarts the domain itself. Otherwise fenced-change saves the definition. */
static bool needs_live_definition(const Kill *kill) {
        return kill->request->action == ACTION_REBOOT && !kill->libvirt->is_read_only;
}

/* Takes the answer to query_definition(), if there is one by the deadline. */
static void keep_definition(Kill *kill, uint64_t deadline_usec) {
        LibvirtCall *answer = timed_call_wait(kill->definition, deadline_usec);

        if (!answer || !answer->xml || !needs_live_definition(kill) || kill->intent->xml)
                return;
        char *copy = strdup(answer->xml);
        if (copy)
                intent_keep_xml(kill->intent, copy);
}

/* libvirt discards the live definition when a domain stops: the hot-plugged devices, and all of a transient domain.
 * Fencing proceeds even if it cannot be saved: a node that keeps running is worse than one that does not come back. */
static void query_definition(Kill *kill) {
        /* That of an earlier instance may have a disk that belongs to another domain by now. */
        intent_remove_xml(kill->intent);
        if (fence_request_wish(kill->request) == ACTION_REBOOT)
                (void) libvirt_change(kill->libvirt, kill->request->uuid, CHANGE_FORGET_DEFINITION);
        kill->transient = virDomainIsPersistent(kill->domain) == 0;
        kill->intent->content.only_here = kill->transient && kill->job->input.flags & WORKER_JOB_ONLY_HOST;
        if (!kill->transient && !needs_live_definition(kill))
                return;
        kill->definition = timed_call_get_xml(&(LibvirtCall){ .domain = kill->domain,
                .read_only = kill->libvirt->is_read_only,
                .flags = needs_live_definition(kill) ? LIVE_DEFINITION_FLAGS : VIR_DOMAIN_XML_INACTIVE });
        keep_definition(kill, kill->libvirt->budget_end_usec);
}

/* Looks at the disks only after the kill, since their storage pool may hang. */
static void use_definition(Kill *kill) {
        const LibvirtCall *answer = timed_call_wait(kill->definition, 0);

        keep_definition(kill, 0); /* a late answer */
        if (answer && kill->transient && !kill->intent->content.only_here)
                kill->intent->content.only_here = !libvirt_definition_is_shared(kill->libvirt, answer->xml);
}

/* The requested instance has terminated, and the newer one is left alone. That proves that the guest was off only if no
 * other host can run the domain. */
static int reply_instance_gone(Kill *kill) {
        Job *job = kill->job;
        int r;

        if (!(job->input.flags & WORKER_JOB_ONLY_HOST) && libvirt_is_shared(kill->libvirt, kill->domain))
                return job_fail(job,
                        "Nothing was done: the domain was restarted after this request. Retry to fence the new instance");
        r = ensure_no_managed_save(kill, OFF_ALREADY);
        if (r != OFF_ALREADY)
                return r;
        job_set_result(
                job, WORKER_ALREADY_OFF, "The domain was off, and was started again after this request");
        COPY_STRING(job->result.proof, "no-process");
        return OFF_REPLIED;
}

/* Resumes the kill of a worker that died. The process may still exist. */
static int resume_kill(Kill *kill) {
        const IntentRecord *record = &kill->intent->content;
        QemuDomain qemu = qemu_domain(record->request.name, record->request.uuid);
        DomainInstance current = {};

        kill->was_incoming = kill->may_be_saving = true; /* unknown by now, so assume it */
        kill->process.instance = record->run;
        kill->unidentified = record->run.pid <= 0;
        kill->pidfd = record->run.pid > 0 ? pidfd_open(record->run.pid, 0) : -1;
        if (kill->pidfd >= 0 && (qemu_instance(&qemu, record->run.pid, &current) < 0 ||
                                        current.started_usec != record->run.started_usec))
                kill->pidfd = safe_close(kill->pidfd); /* the pid now belongs to another process */
        return kill_with_retries(kill);
}

static int ensure_terminated(Kill *kill) {
        int r;

        if (kill->intent->content.phase == INTENT_KILL)
                return resume_kill(kill);
        kill->intent->content.only_here = false; /* query_definition() and use_definition() set it */
        r = libvirt_settle(kill->libvirt, kill->job, kill->domain, &kill->watch, false);
        if (r <= 0)
                return r;
        if (r == SETTLED_INACTIVE)
                return verify_already_off(kill);
        kill->split_brain =
                migration_state_read(&marker_paths, kill->request->uuid, NULL) == MIGRATION_SPLIT_BRAIN;
        open_process(kill);
        if (started_after_request(kill))
                return reply_instance_gone(kill);
        kill->was_incoming = kill->libvirt->proof_method == PROOF_BY_PIDFD && !was_cold_boot(kill);
        uint64_t asked_usec = now_monotonic();
        if (libvirt_begin(kill->libvirt, kill->job) < 0)
                return OFF_REPLIED;
        /* The wait for the grant is needed. */
        kill->libvirt->budget_end_usec += now_monotonic() - asked_usec;
        record_intent(kill); /* now: a restarted executor must see that this domain is being fenced */
        query_definition(kill);
        record_intent(kill);
        r = kill_with_retries(kill);
        use_definition(kill);
        return r;
}

/* Whether the terminated instance came from another host, and how long ago. */
static uint32_t migration_of_instance(const Kill *kill) {
        if (kill->split_brain)
                return WORKER_MIGRATION_RECENT;
        if (!kill->was_incoming)
                return WORKER_MIGRATION_NONE;
        bool is_old =
                !kill->unidentified && kill->process.instance.started_usec + NOTICED_USEC < now_boottime();

        return is_old ? WORKER_MIGRATION_OLD : WORKER_MIGRATION_RECENT;
}

int libvirt_off(Libvirt *libvirt, Job *job, virDomainPtr domain, IntentFile *intent) {
        Kill kill = { .libvirt = libvirt,
                .job = job,
                .request = &job->input.request,
                .intent = intent,
                .domain = domain,
                .watch = { .id = -1 },
                .pidfd = -1 };
        int r;

        if (libvirt->proof_method == PROOF_UNAVAILABLE)
                return job_fail(job,
                        "Nothing was done: termination of a domain of %s cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there",
                        libvirt->uri);
        if (domain && virDomainRef(domain) < 0)
                return libvirt_fail(libvirt, job, "Cannot use the domain");
        libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        if (domain)
                libvirt_watch(libvirt, domain, &kill.watch);
        r = ensure_terminated(&kill);
        job->result.migration = r == OFF_TERMINATED ? migration_of_instance(&kill) : WORKER_MIGRATION_NONE;
        if (r == OFF_TERMINATED && !kill.split_brain)
                stale_marker_record(STALE_MARKER_DIR, &marker_paths, job->input.request.uuid);
        if (r == OFF_TERMINATED)
                r = ensure_no_managed_save(&kill, r);
        if (r == OFF_TERMINATED && kill.split_brain)
                r = job_fail(job,
                        "Destroyed here, but a migration had failed after all memory was sent. Check for a second instance on the destination");
        assert(r <= OFF_REPLIED || job->result.proof[0]);
        libvirt_unwatch(libvirt, &kill.watch);
        libvirt_abandon(libvirt, kill.definition);
        safe_close(kill.pidfd);
        if (kill.domain)
                (void) virDomainFree(kill.domain);
        return r;
}
