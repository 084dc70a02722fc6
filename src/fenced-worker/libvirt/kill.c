/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/kill.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "qemu/hung-qemu.h"
#include "qemu/procfs.h"

#define POLL_USEC (100 * USEC_PER_MSEC)
/* libvirt emits the stop event shortly after virDomainDestroy() returns. */
#define STOP_EVENT_USEC (5 * USEC_PER_SEC)
/* It may emit none for a domain that was still starting. */
#define STOP_EVENT_BOOTING_USEC USEC_PER_SEC
/* fenced-change has sent SIGKILL to a quiet domain by then, unless libvirt holds it up. */
#define QUIET_KILL_USEC (HUNG_QEMU_FLUSH_USEC + 3 * USEC_PER_SEC)

/* The outcome of one attempt. */
typedef enum KillStep {
        KILL_FAILED = 0, /* the result says why */
        KILL_AGAIN, /* the state must be checked again; the message is set */
        KILL_RECONNECT, /* the same, after a new lookup */
        KILL_TERMINATED,
} KillStep;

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
        QemuFound found = has_exited(kill, deadline)
                                  ? qemu_wait_for_exit(&qemu, &kill->process, deadline, &pid)
                                  : QEMU_RUNNING;

        if (found == QEMU_UNKNOWN)
                (void) libvirt_fail_found(kill->job, found, pid);
        else if (found != QEMU_NONE)
                job_fail(kill->job, "QEMU process %d still exists after the domain was stopped", (int) pid);
        return found == QEMU_NONE;
}

void kill_open_process(Kill *kill) {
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

bool kill_reconnect(Kill *kill) {
        Job *job = kill->job;

        if (call_limit_is_exceeded() && !job->has_asked)
                return false; /* the job begins anew */
        call_limit_end();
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
                        return true;
                }
                if (now_monotonic() >= job->input.deadline_usec)
                        return false;
                loop_sleep(100 * USEC_PER_MSEC);
        }
}

static KillStep fail_may_run_elsewhere(const Kill *kill, const char *why) {
        kill->job->result.power = POWER_NOT_HERE;
        job_fail(kill->job, "%s", why);
        return KILL_FAILED;
}

/* The process has exited. That proves termination only if the domain was not seen to migrate away. */
static KillStep conclude_kill(Kill *kill, const char *proof) {
        if (kill->watch.migrated)
                return fail_may_run_elsewhere(kill,
                        "The domain migrated to another host just before it was destroyed, and is running there");
        if (kill->watch.may_migrate)
                return fail_may_run_elsewhere(kill,
                        "Destroyed here, but a migration of the paused domain was not ruled out. Check that it runs on no other host");
        job_trace(kill->job, "The domain has terminated; the proof is \"%s\".", proof);
        COPY_STRING(kill->job->result.proof, proof);
        return KILL_TERMINATED;
}

static void wait_for_stop_event(Kill *kill, uint64_t timeout_usec) {
        job_trace(kill->job, "Waiting for libvirt to report why the domain has stopped.");
        (void) loop_wait(
                -1, &kill->watch.stopped, now_monotonic() + (kill->watch.id >= 0 ? timeout_usec : 0));
}

static bool is_for_reboot(const Kill *kill) {
        return fence_request_wish(kill->request) == ACTION_REBOOT;
}

static ChangeReply send_destroy(Kill *kill) {
        ChangeKind kind = is_for_reboot(kill) ? CHANGE_KILL_FOR_REBOOT : CHANGE_KILL;

        assert(kill->job->granted);
        if (kill->is_quiet)
                return libvirt_kill_quiet(
                        kill->libvirt, kill->request->uuid, kind, now_monotonic() + QUIET_KILL_USEC);
        return libvirt_change(kill->libvirt, kill->request->uuid, kind);
}

static void end_quiet(Kill *kill) {
        kill->is_quiet = false;
        call_limit_end();
}

/* Returns at the exit of a quiet domain. For any other, only libvirt knows whether it was terminated or migrated away at that moment, so
 * this blocks as long as libvirt does: usually 0.2 s, and up to 0.8 s for a process that does not exit on SIGTERM (hung-qemu.h).
 * VIR_DOMAIN_DESTROY_GRACEFUL would not help: libvirt 9.0 eventually kills anyway, and later versions give up. */
static KillStep destroy_domain(Kill *kill) {
        Job *job = kill->job;
        /* if so, it was not on another host before */
        bool is_starting = kill->watch.state == VIR_DOMAIN_PAUSED &&
                           kill->watch.reason == VIR_DOMAIN_PAUSED_STARTING_UP;

        /* All memory was sent, but the destination never confirmed, so the domain may be running there too. */
        if (kill->watch.state == VIR_DOMAIN_RUNNING &&
                kill->watch.reason == VIR_DOMAIN_RUNNING_MIGRATION_CANCELED)
                kill->split_brain = true;
        ChangeReply reply = send_destroy(kill);

        if (reply.error != 0) {
                job_fail(job, "Destroy failed: %s", reply.message);
                bool is_refused = reply.error == VIR_ERR_ACCESS_DENIED ||
                                  reply.error == VIR_ERR_OPERATION_DENIED ||
                                  reply.error == VIR_ERR_NO_SUPPORT;

                /* Otherwise the domain or libvirtd has exited, or the domain hangs. */
                return is_refused ? KILL_FAILED : KILL_AGAIN;
        }
        if (kill->libvirt->proof_method == PROOF_BY_STATE) {
                wait_for_stop_event(kill, STOP_EVENT_USEC);
                return KILL_AGAIN; /* the proof is the state, which is queried next */
        }
        if (!all_have_exited(kill))
                return KILL_FAILED;
        kill->skips_cleanup =
                kill->is_quiet && streq(reply.message, CHANGE_EXITED) && !kill->watch.suspended;
        if (kill->skips_cleanup)
                return conclude_kill(kill, "pidfd");
        end_quiet(kill);
        (void) libvirt_await_destroy(kill->libvirt, job->input.deadline_usec);
        /* Events are ordered: once the stop event has arrived, so have all earlier ones. */
        wait_for_stop_event(kill, is_starting ? STOP_EVENT_BOOTING_USEC : STOP_EVENT_USEC);
        bool lacks_stop_event = !kill->watch.stopped && kill->watch.id >= 0 && !is_starting;

        if (lacks_stop_event && !libvirt_is_lost(kill->libvirt)) {
                job_fail(job,
                        "QEMU exited, but libvirt did not report whether the domain had migrated away first");
                return KILL_FAILED;
        }
        return conclude_kill(kill, "pidfd");
}

/* libvirt reports the domain as off after a kill; verify that. */
static KillStep verify_stopped(Kill *kill, int reason) {
        if (reason == VIR_DOMAIN_SHUTOFF_MIGRATED)
                kill->watch.migrated = true;
        if (kill->libvirt->proof_method == PROOF_BY_STATE)
                return conclude_kill(kill, "state");
        if (!all_have_exited(kill))
                return KILL_FAILED;
        /* a restarted libvirtd no longer knows that the domain migrated away */
        if (migration_state_read(&marker_paths, kill->request->uuid, NULL) == MIGRATION_OTHER_HOST &&
                !kill->split_brain)
                kill->watch.migrated = true;
        return conclude_kill(kill, "pidfd");
}

/* One attempt: waits for or aborts any migration, checks that the state is unchanged, and destroys the domain. */
static KillStep kill_once(Kill *kill) {
        bool may_have_migrated = kill->watch.may_migrate; /* during an earlier attempt */
        int reason = 0;

        if (!kill->domain)
                return verify_stopped(kill, VIR_DOMAIN_SHUTOFF_UNKNOWN);
        switch (libvirt_settle(kill->libvirt, kill->job, kill->domain, &kill->watch, true)) {
        case SETTLED_FAILED:
                return KILL_FAILED;
        case SETTLED_GONE:
        case SETTLED_LOST:
                return KILL_RECONNECT;
        case SETTLED_INACTIVE:
                kill->watch.may_migrate = kill->watch.may_migrate || may_have_migrated;
                break;
        case SETTLED_ACTIVE:
                break;
        }
        if (kill->watch.suspended || !watch_is_quiet(&kill->watch))
                end_quiet(kill);
        kill->may_be_saving =
                kill->may_be_saving || kill->watch.state != VIR_DOMAIN_RUNNING || kill->watch.suspended;
        libvirt_watch_reset(&kill->watch);
        int r = libvirt_describe(kill->libvirt, kill->job, kill->domain, &reason);
        if (r < 0)
                return r == -EIO ? KILL_FAILED : KILL_RECONNECT;
        if (kill->job->result.power != POWER_ON)
                return verify_stopped(kill, reason);
        if ((int) kill->job->result.state != kill->watch.state || reason != kill->watch.reason)
                return KILL_AGAIN; /* the state has changed */
        /* the target instance has exited; leave the new one alone */
        if (kill->libvirt->proof_method == PROOF_BY_PIDFD && !kill->unidentified && has_exited(kill, 0))
                return all_have_exited(kill) ? conclude_kill(kill, kill->pidfd < 0 ? "no-process" : "pidfd")
                                             : KILL_FAILED;
        return destroy_domain(kill);
}

/* For an instance that has exited by now: libvirt's files must still be about it. */
static bool ended_quietly(Kill *kill) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};

        if (direct_read(kill->libvirt, kill->request->name, READ_STATUS, &domains) < 0)
                return false;
        const DirectDomain *domain = direct_find(&domains, kill->request->uuid);
        return domain && domain->report.pid == kill->process.instance.pid &&
               domain->report.activity == ACTIVITY_QUIET;
}

OffResult kill_by_signals(Kill *kill) {
        ChangeRequest request = { .kind = is_for_reboot(kill) ? CHANGE_SIGNAL_FOR_REBOOT : CHANGE_SIGNAL };
        Job *job = kill->job;

        assert(job->granted);
        request.trace = trace_pass_on(kill->libvirt->trace);
        COPY_STRING(request.uuid, kill->request->uuid);
        if (kill->unidentified) {
                (void) direct_refuse(job, "its PID file does not name its QEMU");
                return OFF_NEEDS_LIBVIRT;
        }
        job_trace(job, "Waiting for fenced-change to end QEMU with signals.");
        ChangeReply reply = has_exited(kill, 0) ? change_refuse(VIR_ERR_OPERATION_DENIED,
                                                          "it may have migrated before its exit")
                                                : libvirt_ask_helper(kill->libvirt, &request, NULL);
        if (reply.error == VIR_ERR_SYSTEM_ERROR && !has_exited(kill, 0)) /* fenced-change has died */
                reply = libvirt_ask_helper(kill->libvirt, &request, NULL);
        if (reply.error == VIR_ERR_OPERATION_FAILED) {
                job->result.power = POWER_NOT_HERE;
                job_fail(job, "Ended here without libvirt, but %s. Check that it runs on no other host",
                        reply.message);
                return OFF_FAILED;
        }
        if (reply.error != 0 && !(has_exited(kill, 0) && ended_quietly(kill))) {
                (void) direct_refuse(job, reply.message);
                return OFF_NEEDS_LIBVIRT;
        }
        kill->skips_cleanup = true;
        return all_have_exited(kill) && conclude_kill(kill, "signal") == KILL_TERMINATED ? OFF_TERMINATED
                                                                                         : OFF_FAILED;
}

OffResult kill_through_libvirt(Kill *kill) {
        for (;;) {
                KillStep step = kill_once(kill);

                if (step != KILL_TERMINATED && kill->is_quiet && libvirt_is_lost(kill->libvirt)) {
                        end_quiet(kill);
                        OffResult result = kill_by_signals(kill);
                        if (result != OFF_NEEDS_LIBVIRT)
                                return result;
                        step = KILL_RECONNECT;
                }
                if (step != KILL_TERMINATED)
                        end_quiet(kill);
                switch (step) {
                case KILL_FAILED:
                        return OFF_FAILED;
                case KILL_TERMINATED:
                        return OFF_TERMINATED;
                case KILL_AGAIN:
                        (void) loop_wait(-1, &kill->watch.got_event, now_monotonic() + POLL_USEC);
                        break;
                case KILL_RECONNECT:
                        (void) kill_reconnect(kill); /* it fails only at the deadline */
                        break;
                }
                if (now_monotonic() >= kill->job->input.deadline_usec) {
                        kill->job->result.result = WORKER_FAILED; /* the message is set */
                        return OFF_FAILED;
                }
        }
}
