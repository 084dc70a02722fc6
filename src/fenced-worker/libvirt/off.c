/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Destroys a domain and proves that it has terminated. The steps of libvirt_off():
 *
 *   settle    wait for an incoming migration. If the domain is not running, verify that instead of the next three steps
 *   begin     open the QEMU process, get the grant, and record INTENT_KILL. A resumed kill starts after this step
 *   kill      abort an outgoing migration and destroy; repeated after a change of state or a lost connection (kill.c)
 *   prove     all processes have exited, and the domain has not migrated away first (kill.c)
 *   clean up  set the managed save image aside; back to "begin" if the domain has been restored from it. A quiet domain has none
 *
 * Without libvirt, the domain must be quiet, and gets signals. */

#include "basic/names.h"
#include "gate/saved-image.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "libvirt/kill.h"
#include "qemu/hook-state.h"

/* A guest that runs on two hosts is assumed to be noticed within this time. */
#define NOTICED_USEC (600 * USEC_PER_SEC)
/* A save that has written its image before the destroy reports that shortly after it. */
#define SAVE_EVENT_USEC (200 * USEC_PER_MSEC)

static bool was_cold_boot(const Kill *kill) {
        QemuDomain qemu = libvirt_qemu_domain(kill->job);

        return kill->pidfd >= 0 && qemu_is_cold_boot(&qemu, kill->process.instance.pid);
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
                (void) libvirt_note_fence(kill->request->uuid, virDomainGetName(kill->domain));
        if (has_image == 0 || (has_image < 0 && means_no_image(libvirt_error_code())))
                return 0;
        if (libvirt_is_lost(kill->libvirt))
                return kill_reconnect(kill) ? remove_managed_save(kill) : -EIO;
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
static OffResult ensure_no_managed_save(Kill *kill, OffResult result) {
        for (bool checks_again = true;;) {
                int removed = remove_managed_save(kill);

                if (removed < 0)
                        return OFF_FAILED;
                switch (kill->domain
                                ? libvirt_settle(kill->libvirt, kill->job, kill->domain, &kill->watch, false)
                                : SETTLED_GONE) {
                case SETTLED_FAILED:
                        return OFF_FAILED;
                case SETTLED_GONE:
                        return result;
                case SETTLED_LOST:
                        if (!kill_reconnect(kill))
                                return OFF_FAILED;
                        continue;
                case SETTLED_INACTIVE:
                        if (removed == 0 && !(TAKE(checks_again, false) && was_saved_meanwhile(kill)))
                                return result;
                        continue;
                case SETTLED_ACTIVE:
                        break;
                }
                kill_open_process(kill);
                if (is_new_boot(kill, removed > 0))
                        return result;
                /* libvirt restored the domain before we removed the image: kill it again */
                if (libvirt_begin(kill->libvirt, kill->job) < 0)
                        return OFF_FAILED;
                record_intent(kill);
                result = kill_through_libvirt(kill);
                if (result != OFF_TERMINATED)
                        return result;
        }
}

static bool is_exclusive_off(const Kill *kill) {
        return kill->request->action == ACTION_OFF && kill->request->exclusive;
}

/* libvirt reports the domain as off, but may have given up on a process that would not exit. That process must be gone. Its
 * exit says nothing about other hosts, where the domain may have been started as soon as libvirt reported it as off. */
static OffResult verify_already_off(Kill *kill) {
        QemuDomain qemu = libvirt_qemu_domain(kill->job);
        QemuFound found = QEMU_NONE;
        pid_t pid = 0;

        job_trace(kill->job, "The domain is not running; waiting for any QEMU process that it has left.");
        if (kill->job->result.power == POWER_OFF && kill->libvirt->proof_method == PROOF_BY_PIDFD)
                found = qemu_wait_for_exit(&qemu, NULL, kill->job->input.deadline_usec, &pid);
        if (found != QEMU_NONE) {
                (void) libvirt_fail_found(kill->job, found, pid);
                return OFF_FAILED;
        }
        if (kill->job->result.power == POWER_OFF && !is_exclusive_off(kill))
                libvirt_check_shut_off(
                        kill->libvirt, kill->job, kill->domain, false, &kill->intent->content);
        if (kill->job->result.power != POWER_OFF) {
                kill->job->result.result = WORKER_FAILED; /* the message is set */
                return OFF_FAILED;
        }
        COPY_STRING(kill->job->result.proof,
                kill->libvirt->proof_method == PROOF_BY_STATE ? "state" : "no-process");
        return ensure_no_managed_save(kill, OFF_ALREADY);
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
static OffResult leave_later_instance(Kill *kill, const DirectDomain *direct) {
        Job *job = kill->job;

        if (!(job->input.flags & WORKER_JOB_ONLY_HOST) &&
                (direct ? libvirt_definition_is_shared(kill->libvirt, direct->xml)
                        : libvirt_is_shared(kill->libvirt, kill->domain))) {
                job_fail(job,
                        "Nothing was done: the domain was restarted after this request. Retry to fence the new instance");
                return OFF_FAILED;
        }
        OffResult result = direct ? OFF_ALREADY : ensure_no_managed_save(kill, OFF_ALREADY);
        if (result != OFF_ALREADY)
                return result;
        COPY_STRING(job->result.proof, "no-process");
        return OFF_SUPERSEDED;
}

/* Notes the fence, in case of an image that was not seen. The hook may have yet to run. */
static OffResult note_fence(const Kill *kill, OffResult result, Presence image) {
        if (libvirt_note_fence(kill->request->uuid, kill->request->name) >= 0 || image == PRESENCE_NO)
                return result;
        job_fail(kill->job, "Shut off, but may resume from a managed save image, since " IMAGE_QUEUE_DIR
                            " cannot be written");
        return OFF_FAILED;
}

/* Returns the domain if it has no image to resume from, or NULL like direct_refuse(). */
static const DirectDomain *read_without_image(Kill *kill, DirectDomains *domains) {
        if (direct_read(kill->libvirt, kill->request->uuid, READ_IMAGES, domains) < 0)
                return NULL;
        const DirectDomain *domain = direct_find(domains, kill->request->uuid);
        if (!domain || direct_check_image(kill->job, domain) < 0)
                return NULL;
        kill->image = (Presence) domain->report.image;
        return domain;
}

/* Resumes the kill of a worker that died. The process may still exist. */
static OffResult resume_kill(Kill *kill) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};
        const IntentRecord *record = &kill->intent->content;
        QemuDomain qemu = qemu_domain(record->request.name, record->request.uuid);

        kill->was_incoming = kill->may_be_saving = true; /* unknown by now, so assume it */
        kill->process.instance = record->run;
        kill->unidentified = record->run.pid <= 0;
        kill->pidfd = qemu_instance_open(&qemu, &record->run);
        if (!kill->libvirt->is_direct)
                return kill_through_libvirt(kill);
        return read_without_image(kill, &domains) ? kill_by_signals(kill) : OFF_NEEDS_LIBVIRT;
}

/* Any call that needs an ordinary thread of libvirtd belongs here, before the grant: without an answer, the job does without libvirt. */
static bool is_quiet(Kill *kill) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};

        if (kill->pidfd < 0 || !watch_is_quiet(&kill->watch) ||
                direct_read(kill->libvirt, kill->job->result.name, READ_STATUS, &domains) < 0)
                return false;
        const DirectDomain *domain = direct_find(&domains, kill->request->uuid);
        return domain && domain->report.activity == ACTIVITY_QUIET &&
               domain->report.pid == kill->process.instance.pid &&
               virDomainHasManagedSaveImage(kill->domain, 0) == 0;
}

static OffResult end_through_libvirt(Kill *kill) {
        kill->intent->content.only_here = false; /* query_definition() and use_definition() set it */
        switch (libvirt_settle(kill->libvirt, kill->job, kill->domain, &kill->watch, false)) {
        case SETTLED_FAILED:
                return OFF_FAILED;
        case SETTLED_GONE:
                return OFF_VANISHED;
        case SETTLED_LOST:
                return OFF_NEEDS_LIBVIRT;
        case SETTLED_INACTIVE:
                return verify_already_off(kill);
        case SETTLED_ACTIVE:
                break;
        }
        kill->split_brain =
                migration_state_read(&marker_paths, kill->request->uuid, NULL) == MIGRATION_SPLIT_BRAIN;
        kill_open_process(kill);
        if (started_after_request(kill))
                return leave_later_instance(kill, NULL);
        kill->was_incoming = kill->libvirt->proof_method == PROOF_BY_PIDFD && !was_cold_boot(kill);
        uint64_t asked_usec = now_monotonic();
        kill->is_quiet = is_quiet(kill);
        kill->image = PRESENCE_NO;
        if (libvirt_begin(kill->libvirt, kill->job) < 0)
                return OFF_FAILED;
        /* The wait for the grant is needed. */
        kill->libvirt->budget_end_usec += now_monotonic() - asked_usec;
        record_intent(kill); /* now: a restarted executor must see that this domain is being fenced */
        if (kill->is_quiet)
                call_limit_begin(CALL_LIMIT_USEC, UINT64_MAX);
        query_definition(kill);
        record_intent(kill);
        OffResult result = kill_through_libvirt(kill);
        use_definition(kill);
        return result;
}

static OffResult verify_off_without_libvirt(Kill *kill, const DirectDomain *domain) {
        if (kill->job->result.power == POWER_OFF && !is_exclusive_off(kill))
                direct_check_shut_off(kill->libvirt, kill->job, domain, &kill->intent->content);
        if (kill->job->result.power != POWER_OFF) {
                kill->job->result.result = WORKER_FAILED; /* the message is set */
                return OFF_FAILED;
        }
        COPY_STRING(kill->job->result.proof, "no-process");
        return note_fence(kill, OFF_ALREADY, kill->image);
}

static OffResult end_without_libvirt(Kill *kill) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};
        const DirectDomain *domain = read_without_image(kill, &domains);
        Job *job = kill->job;

        if (!domain && domains.buffer && domains.n == 0)
                return OFF_VANISHED;
        if (!domain || direct_describe(kill->libvirt, job, domain) < 0)
                return OFF_NEEDS_LIBVIRT;
        if (job->result.power != POWER_ON)
                return verify_off_without_libvirt(kill, domain);
        kill_open_process(kill);
        const char *obstacle = domain->report.activity != ACTIVITY_QUIET
                                       ? activity_describe((Activity) domain->report.activity)
                               : kill->pidfd < 0 || kill->process.instance.pid != domain->report.pid
                                       ? "its PID file does not name its QEMU"
                               : !domains.can_signal ? CHANGE_CANNOT_SIGNAL
                                                     : NULL;
        if (obstacle) {
                (void) direct_refuse(job, obstacle);
                return OFF_NEEDS_LIBVIRT;
        }
        if (started_after_request(kill))
                return leave_later_instance(kill, domain);
        kill->was_incoming = !was_cold_boot(kill);
        if (libvirt_begin(kill->libvirt, job) < 0)
                return OFF_FAILED;
        kill->intent->content.only_here = !domain->report.is_persistent &&
                                          (job->input.flags & WORKER_JOB_ONLY_HOST ||
                                                  !libvirt_definition_is_shared(kill->libvirt, domain->xml));
        intent_remove_xml(kill->intent);
        record_intent(kill);
        return kill_by_signals(kill) == OFF_TERMINATED ? OFF_TERMINATED : OFF_FAILED;
}

static OffResult after_exit(Kill *kill) {
        if (!kill->split_brain)
                stale_marker_record(STALE_MARKER_DIR, &marker_paths, kill->request->uuid);
        if (kill->skips_cleanup)
                return note_fence(kill, OFF_TERMINATED, kill->image);
        call_limit_end();
        OffResult result = ensure_no_managed_save(kill, OFF_TERMINATED);
        if (result != OFF_TERMINATED || !kill->split_brain)
                return result;
        job_fail(kill->job,
                "Destroyed here, but a migration had failed after all memory was sent. Check for a second instance on the destination");
        return OFF_FAILED;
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

OffResult libvirt_off(Libvirt *libvirt, Job *job, virDomainPtr domain, IntentFile *intent) {
        Kill kill = { .libvirt = libvirt,
                .job = job,
                .request = &job->input.request,
                .intent = intent,
                .domain = domain,
                .watch = { .id = -1 },
                .pidfd = -1 };

        if (libvirt->proof_method == PROOF_UNAVAILABLE) {
                job_fail(job,
                        "Nothing was done: termination of a domain of %s cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there",
                        libvirt->uri);
                return OFF_FAILED;
        }
        if (domain && virDomainRef(domain) < 0)
                return libvirt_fail(libvirt, job, "Cannot use the domain") == -ENOTCONN ? OFF_NEEDS_LIBVIRT
                                                                                        : OFF_FAILED;
        libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        if (domain)
                libvirt_watch(libvirt, domain, &kill.watch);
        OffResult result = intent->content.phase == INTENT_KILL ? resume_kill(&kill)
                           : libvirt->is_direct                 ? end_without_libvirt(&kill)
                                                                : end_through_libvirt(&kill);
        job->result.migration =
                result == OFF_TERMINATED ? migration_of_instance(&kill) : WORKER_MIGRATION_NONE;
        if (result == OFF_TERMINATED)
                result = after_exit(&kill);
        assert(result == OFF_FAILED || result == OFF_NEEDS_LIBVIRT || result == OFF_VANISHED ||
                job->result.proof[0]);
        libvirt_unwatch(libvirt, &kill.watch);
        libvirt_abandon(libvirt, kill.definition);
        if (job->granted)
                call_limit_end();
        safe_close(kill.pidfd);
        if (kill.domain)
                (void) virDomainFree(kill.domain);
        return result;
}
