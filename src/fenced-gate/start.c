/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "start.h"

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "basic/wait.h"
#include "disposal.h"
#include "gate/held-disks.h"
#include "gate/held-start.h"
#include "gate/inventory-text.h"
#include "gate/start-domain.h"
#include "gate/start-lock.h"
#include "images.h"
#include "ipc/host-command.h"
#include "qemu/destroy.h"
#include "qemu/domain-files.h"
#include "qemu/domain-lock.h"
#include "qemu/hook-state.h"
#include "qemu/migration-state.h"
#include "qemu/procfs.h"
#include "state/files.h"

#define CLEANUP_POLL_USEC (5 * USEC_PER_MSEC)
#define POLL_USEC         (100 * USEC_PER_MSEC)
/* At least this long between two questions to the other hosts, and between two attempts to move an image or to remove a record. */
#define PAUSE_USEC (2 * USEC_PER_SEC)
/* See VERSION_EXIT_RACE_FIXED. A QEMU that has ended later than YOUNG_USEC after its start is no victim of that. */
#define SURVIVES_USEC (100 * USEC_PER_MSEC)
#define YOUNG_USEC    USEC_PER_SEC
/* How long before a record the start or stop of another domain may have begun to occupy libvirt's thread. */
#define BUSY_USEC (60 * USEC_PER_SEC)
/* A domain that is undefined this soon after its restart was meant to be deleted. */
#define DISPOSAL_USEC USEC_PER_SEC
enum { PERMISSION_SEC = 15 };

typedef struct Starter {
        HeldStart held;
        HeldReport report;
        StartFacts facts;
        TimedCall *connecting; /* owns `connection` */
        virConnectPtr connection;
        char peers_reply[HELD_REASON_SIZE];
        pid_t orphaned_hook; /* or 0 */
        UndefineWatch undefine;
        uint64_t definition_usec; /* the time of the stored definition at the last lookup, or 0 */
} Starter;

static const char *name_of(const HeldStart *held) {
        return held->name[0] ? held->name : held->uuid;
}

static const char *kind_of(const HeldStart *held) {
        return held->kind == HELD_RESTART ? "rebooted " : held->kind == HELD_ON ? "" : "autostart ";
}

static bool is_current(const Starter *s) {
        return held_read(s->held.uuid).id == s->held.id;
}

/* With the lease. A worker that has ended the permit and finds no lease replies, also on a host whose hook is inactive.
 * The hook sees a change of the definition only if it is later than the lease. */
static bool is_still_permitted(const Starter *s) {
        const HeldStart held = held_read(s->held.uuid);

        return held.id == s->held.id && !start_permit_was_ended(&held, now_boottime()) &&
               domain_file_time(LIBVIRT_DEFINITION_DIR, s->held.name) == s->definition_usec;
}

static int open_qemu(const HeldStart *held, pid_t *ret_pid) {
        const QemuDomain qemu = qemu_domain(held->name, held->uuid);

        return qemu_pidfd_open(&qemu, ret_pid);
}

/* The facts */

static bool is_cleaning_up(const HeldStart *held) {
        return qemu_cleanup_is_pending(held->name) || destroy_is_pending(held->uuid);
}

static pid_t find_orphaned_cleanup(const QemuDomain *qemu) {
        uint64_t age_usec = held_instance_age(qemu->uuid, qemu->name), now_usec = now_boottime();

        return qemu_find_orphaned_cleanup(qemu, age_usec < now_usec ? now_usec - age_usec : 0);
}

static void observe_site(StartFacts *f) {
        f->has_gate = gate_is_enforced();
        f->gate_is_open = gate_is_open();
        f->gate_is_overridden = gate_is_overridden();
        f->has_peers =
                f->has_gate || path_may_exist(CLUSTER_SOCKET_PATH) || path_may_exist(AMQP_SOCKET_PATH);
        f->hook_is_active = hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE;
}

static void observe(Starter *s) {
        const HeldStart *held = &s->held;
        const StartProgress *progress = &s->report.progress;
        const QemuDomain qemu = qemu_domain(held->name, held->uuid);
        StartFacts *f = &s->facts;

        observe_site(f);
        f->is_only_host = start_relies_on_only_host(held, f->was_edited) && gate_is_only_host();
        f->may_be_fenced = doubt_covers(held->uuid, held->accepted_usec);
        f->was_seen_elsewhere = held_is_automatic(held) && held_was_seen_elsewhere(held->uuid, held->name);
        f->has_departed = migration_state_is_unaccounted(held->uuid);
        f->is_locked_by_peer = start_lock_is_held(held->uuid);
        /* These are read in the order of an instance's life. Otherwise:
         * 1. No start is recorded yet, and libvirt has nothing to clean up.
         * 2. An instance that was just launched runs its "started" hook, and is stopped again.
         * 3. No QEMU is found either, so the starter undoes that stop. */
        _cleanup_close_ int pidfd = open_qemu(held, &(pid_t){ 0 });
        f->has_qemu = pidfd >= 0;
        f->is_cleaning_up = is_cleaning_up(held);
        bool hooks_matter = held->name[0] && !f->is_cleaning_up && f->daemon == START_DAEMON_ANSWERS;
        s->orphaned_hook = hooks_matter ? find_orphaned_cleanup(&qemu) : 0;
        f->hook_runs = hooks_matter && (s->orphaned_hook > 0 || qemu_waits_for_hook(&qemu, HOOKS_ALL));
        f->has_started = progress->n_attempts > 0
                                 ? held_has_instance_since(held->uuid, held->name, progress->attempt_usec)
                                 : held_instance_age(held->uuid, held->name) < held_age(held);
        f->now_usec = now_boottime();
}

static void disconnect(Starter *s) {
        s->connection = NULL;
        s->connecting = timed_call_free(s->connecting);
}

static int call_connect(LibvirtCall *call) {
        call->connection = connection_open(call->uri, false);
        return call->connection ? 0 : -1;
}

/* A daemon that hangs gets only one connection, which it accepts when it recovers. */
static void connect_to_libvirt(Starter *s) {
        if (s->connection && virConnectIsAlive(s->connection) != 1)
                disconnect(s);
        if (!s->connecting)
                s->connecting =
                        timed_call_start(call_connect, &(LibvirtCall){ .uri = (char *) "qemu:///system" });
        const LibvirtCall *answer = timed_call_wait(s->connecting, now_monotonic() + POLL_USEC);
        s->connection = answer ? answer->connection : NULL;
        if (answer && !s->connection)
                disconnect(s);
        s->facts.daemon = s->connection ? START_DAEMON_ANSWERS : START_DAEMON_SILENT;
}

static ImageState judge_image(const HeldStart *held) {
        GateDomain domain = { .fenceable = true };

        COPY_STRING(domain.uuid, held->uuid);
        return image_state(held->name, &domain);
}

static void look_up(Starter *s) {
        start_look_up(s->connection, &s->held, &s->facts);
        /* It may have its old UUID. */
        if (s->facts.domain == START_DOMAIN_STOPPED && undefine_watch_has_fired(&s->undefine, &s->held))
                s->facts.domain = START_DOMAIN_REPLACED;
        s->definition_usec = domain_file_time(LIBVIRT_DEFINITION_DIR, s->held.name);
        s->facts.was_reverted =
                s->facts.domain == START_DOMAIN_STOPPED && disposal_finds_revert(s->connection, &s->held);
        /* The file has the domain's name, so it may be that of its replacement. */
        s->facts.was_edited = s->facts.domain != START_DOMAIN_REPLACED &&
                              held_disks_have_become_shared(&s->held, s->held.name);
        s->facts.image = judge_image(&s->held);
}

static void set_image_aside(Starter *s) {
        (void) images_set_aside(s->held.name, false);
        s->facts.image = judge_image(&s->held);
        s->facts.image_stays = true;
}

static StartPeers ask_executor(Starter *s) {
        uint64_t age_msec = held_age(&s->held) / USEC_PER_MSEC;
        HostCommand command = { HOST_START, age_msec < UINT32_MAX ? (uint32_t) age_msec : UINT32_MAX };
        HostReply reply;

        /* No request can name a domain whose name is cut off here. */
        (void) snprintf(command.name, sizeof(command.name), "%s %.218s", s->held.uuid, name_of(&s->held));
        if (host_command(&command, PERMISSION_SEC, &reply) < 0) {
                COPY_STRING(s->peers_reply,
                        EXECUTOR_UNIT " does not reply. Start that unit, or the domain with virsh.");
                return START_PEERS_WAIT;
        }
        COPY_STRING(s->peers_reply, reply.text);
        if (reply.error != 0)
                return reply.error == EEXIST ? START_PEERS_HAVE_RUN_IT : START_PEERS_WAIT;
        if (text_take_number(&(char *){ reply.text }, UINT64_MAX, &s->facts.lock_expiry_usec))
                return START_PEERS_GRANT;
        COPY_STRING(
                s->peers_reply, "the reply of " EXECUTOR_UNIT " is invalid. Start the domain with virsh.");
        return START_PEERS_WAIT;
}

/* The reports */

/* That of a hook ends with its output. */
static int length_without_newline(const char *error) {
        size_t n = strlen(error);

        return (int) (n > 0 && error[n - 1] == '\n' ? n - 1 : n);
}

/* For a start whose time is over: also what it has waited for. */
static void explain_delay(const Starter *s, StartCause cause, char ret[static HELD_REASON_SIZE]) {
        const char *obstacle = s->report.reason;
        int n = (int) strlen(obstacle);

        ellipsize(ret, HELD_REASON_SIZE, "%s%s%.*s%s%s", start_cause_text(cause),
                n > 0 ? " Until then, " : "", n > 0 && obstacle[n - 1] == '.' ? n - 1 : n, obstacle,
                n > 0 ? "." : "", cause == START_CAUSE_REFUSED ? "" : START_ONLY_HOST_ADVICE);
}

/* error: libvirt's for an attempt that has just failed, or NULL. */
static void explain(
        const Starter *s, StartCause cause, const char *error, char ret[static HELD_REASON_SIZE]) {
        char doubt[DOUBT_TEXT_SIZE];

        switch (cause) {
        case START_CAUSE_INTERRUPTED:
        case START_CAUSE_FAILED:
                if (error)
                        ellipsize(ret, HELD_REASON_SIZE, "%s %.*s", start_cause_text(cause),
                                length_without_newline(error), error);
                else
                        memcpy(ret, s->report.reason, HELD_REASON_SIZE);
                break;
        case START_CAUSE_HOOK_RUNS:
                if (s->orphaned_hook > 0)
                        ellipsize(ret, HELD_REASON_SIZE,
                                "a hook from before the restart of libvirt, or a job of that hook, still runs. If it hangs, end process %d.",
                                (int) s->orphaned_hook);
                else
                        ellipsize(ret, HELD_REASON_SIZE, "%s", start_cause_text(cause));
                break;
        case START_CAUSE_IMAGE_IN_DOUBT:
                image_explain_doubt(s->held.name, ret);
                break;
        case START_CAUSE_MAY_BE_OFF:
                doubt_explain(doubt);
                ellipsize(ret, HELD_REASON_SIZE,
                        "it may have been switched off since, and %s. To start it regardless, use virsh start.",
                        doubt);
                break;
        case START_CAUSE_TOO_LATE:
        case START_CAUSE_REQUEST_ENDED:
        case START_CAUSE_REFUSED:
                explain_delay(s, cause, ret);
                break;
        case START_CAUSE_PEERS:
        case START_CAUSE_ELSEWHERE:
                memcpy(ret, s->peers_reply, HELD_REASON_SIZE);
                break;
        default:
                ellipsize(ret, HELD_REASON_SIZE, "%s", start_cause_text(cause));
        }
        utf8_make_printable(ret, strlen(ret));
}

static void log_report(const Starter *s) {
        const StartProgress *progress = &s->report.progress;

        if (progress->stage == START_STAGE_DROPPED)
                log_warning("Not starting the %sdomain %s: %s", kind_of(&s->held), name_of(&s->held),
                        s->report.reason);
        else if (progress->stage == START_STAGE_DONE && progress->n_attempts > 0)
                log_info("Started the %sdomain %s.", kind_of(&s->held), name_of(&s->held));
        else if (progress->stage == START_STAGE_WAITING &&
                 (start_cause_class(progress->cause) == START_WAITS_LONG ||
                         progress->cause == START_CAUSE_INTERRUPTED))
                log_notice("Not starting the domain %s yet: %s", name_of(&s->held), s->report.reason);
        else
                log_debug("Start of the domain %s: %s", name_of(&s->held), s->report.reason);
}

static void report(Starter *s, StartProgress progress, const char *error) {
        HeldReport next = { progress };
        const StartProgress *last = &s->report.progress;

        if (progress.stage != START_STAGE_DONE)
                explain(s, progress.cause, error, next.reason);
        bool is_news = progress.stage != last->stage || !streq(next.reason, s->report.reason);
        if (!is_news && progress.cause == last->cause)
                return;
        /* An "on" ends the warning about an earlier start only if it succeeds. */
        if (s->held.kind == HELD_ON && progress.stage == START_STAGE_DONE)
                (void) dropped_remove(s->held.uuid);
        s->report = next;
        held_report_write(&s->held, &s->report);
        if (is_news)
                log_report(s);
}

/* The steps */

static InstanceFate await_fate(Starter *s, uint64_t usec, pid_t *ret_pid) {
        const HeldStart *held = &s->held;
        _cleanup_close_ int pidfd = open_qemu(held, ret_pid);
        uint64_t age_usec = held_instance_age(held->uuid, held->name);

        if (pidfd >= 0)
                return disposal_await(s->connection, held, &s->undefine, pidfd, usec);
        if (pidfd != -ENOENT && pidfd != -ESRCH)
                return FATE_RUNS; /* the check has failed */
        return age_usec > YOUNG_USEC && age_usec < held_age(held) ? FATE_RUNS : FATE_EXITED;
}

/* A QEMU that has not survived is started again, unless it was stopped on purpose. libvirt logs the reason when it notices the exit. */
static bool was_destroyed(const HeldStart *held) {
        uint64_t end_usec = now_monotonic() + PAUSE_USEC;
        _cleanup_free_ char *log = NULL;

        while (qemu_cleanup_is_pending(held->name) && wait_interval(CLEANUP_POLL_USEC, end_usec))
                continue;
        ssize_t n = domain_log_read(held->name, &log);
        return n > 0 && log_shows_destroy(log, (size_t) n);
}

/* libvirt's thread may get to the old instance's exit at any later time, as after a slow hook of another domain. */
static void leave_standby(const Starter *s) {
        const HeldStart standby = held_as_standby(s->held, now_boottime());

        /* The record is checked after the standby record is written; an off request removes them in that order. Otherwise:
         * 1. The starter finds its record.
         * 2. An off request removes the record, finds no standby record, and kills the guest.
         * 3. The starter writes the standby record, which a later mistake of libvirt turns into a start. */
        if (standby_add(&standby) >= 0 && !is_current(s))
                (void) standby_remove(standby.uuid);
}

/* libvirt's thread handles the old instance's exit as soon as the start lets go of the domain's lock, unless another domain holds it up. */
static bool may_be_mistaken_kill(const HeldStart *held) {
        _cleanup_(closedirp) DIR *logs = opendir(LIBVIRT_LOG_DIR);
        _cleanup_free_ char *log = NULL;
        char own[sizeof(held->name) + sizeof(".log")];

        (void) snprintf(own, sizeof(own), "%s.log", held->name);
        for (const struct dirent *entry; logs && (entry = readdir(logs));)
                if (entry->d_name[0] != '.' && !streq(entry->d_name, own) &&
                        file_time(dirfd(logs), entry->d_name) + BUSY_USEC >= held->accepted_usec)
                        return true;
        ssize_t n = logs ? domain_log_read(held->name, &log) : -errno;
        uint64_t launched_usec = n > 0 ? log_last_instance(log, (size_t) n).start_usec : 0;
        return launched_usec == 0 || clock_usec(CLOCK_REALTIME) - YOUNG_USEC <= launched_usec;
}

static StartResult ask_libvirt_to_start(Starter *s, ChangeReply *ret_reply, pid_t *ret_pid) {
        unsigned long version = 0;

        (void) virConnectGetLibVersion(s->connection, &version);
        *ret_reply = change_domain(s->connection,
                &(ChangeContext){ .has_definitions = !held_is_automatic(&s->held) },
                s->held.kind == HELD_RESTART ? CHANGE_RESTART : CHANGE_START, s->held.uuid);
        StartResult result = start_result_of(ret_reply, virConnectIsAlive(s->connection) == 1, version);
        if (result == START_RESULT_INTERRUPTED && ret_reply->error == VIR_ERR_OPERATION_ABORTED &&
                !may_be_mistaken_kill(&s->held))
                return START_RESULT_KILLED;
        if (result != START_RESULT_STARTED)
                return result;
        InstanceFate fate = await_fate(s, version < VERSION_EXIT_RACE_FIXED ? SURVIVES_USEC : 0, ret_pid);
        if (fate == FATE_DELETED)
                return START_RESULT_NO_DEFINITION;
        if (fate == FATE_RUNS) {
                if (version < VERSION_EXIT_RACE_FIXED && !held_is_automatic(&s->held))
                        leave_standby(s);
                return result;
        }
        if (is_current(s) && was_destroyed(&s->held))
                return result;
        *ret_reply = change_refuse(VIR_ERR_OPERATION_FAILED,
                "QEMU exited immediately after starting; see /var/log/libvirt/qemu/%s.log", s->held.name);
        return START_RESULT_INTERRUPTED;
}

/* After a hook has refused an attempt: true if ours had a reason that ends by itself. */
static bool is_held_back(const Starter *s) {
        const StartLease lease = start_lease_read(DIR_LEASES, s->held.uuid);

        return (gate_is_enforced() && !gate_is_open()) || start_lock_is_held(s->held.uuid) ||
               (lease.expiry_usec != 0 && now_boottime() >= lease.expiry_usec) ||
               judge_image(&s->held) < IMAGE_CURRENT || held_is_redefined(s->held.uuid, s->held.name);
}

/* The lease is written before the record and the start lock are read again. An off request and a peer's lock do the opposite. Otherwise:
 * 1. The starter finds its record, and no start lock.
 * 2. An off request removes the record, finds neither a lease nor a QEMU, and succeeds.
 * 3. The starter takes its lease, and libvirt launches a guest that was just reported as off. */
static void attempt(Starter *s, uint64_t expiry_usec) {
        const StartProgress before = s->report.progress;
        StartResult result = START_RESULT_REFUSED;
        ChangeReply reply = {};
        pid_t pid = 0;

        assert(s->connection && before.id == s->held.id && before.stage < START_STAGE_DONE);
        assert(!s->facts.has_qemu && s->facts.image >= IMAGE_CURRENT);
        int lease = start_lease_begin(DIR_LEASES, s->held.uuid, expiry_usec);
        if (lease < 0)
                reply = change_refuse(
                        VIR_ERR_SYSTEM_ERROR, "cannot write to " GATE_LEASE_DIR ": %s", strerror(-lease));
        /* The hook notices only a change of the definition that follows the lease. */
        bool is_unchanged = domain_file_time(LIBVIRT_DEFINITION_DIR, s->held.name) == s->definition_usec;
        if (is_unchanged && is_still_permitted(s) && !start_lock_is_held(s->held.uuid)) {
                StartProgress begun = start_attempt_begin(before, now_boottime());

                if (s->facts.image != IMAGE_NONE)
                        begun.cause = START_CAUSE_RESUMING;
                report(s, begun, NULL);
                if (lease >= 0)
                        result = ask_libvirt_to_start(s, &reply, &pid);
                if (reply.error == VIR_ERR_HOOK_SCRIPT_FAILED && is_held_back(s))
                        result = START_RESULT_HELD_BACK;
                StartProgress after =
                        start_attempt_end(&s->held, s->report.progress, result, now_boottime());
                after.pid = pid;
                report(s, after, reply.message);
        }
        start_lease_end(DIR_LEASES, s->held.uuid, lease);
}

static void wait_for_change(Starter *s, StartCause cause) {
        bool is_costly = cause == START_CAUSE_PEERS || cause == START_CAUSE_LOCKED ||
                         cause == START_CAUSE_IMAGE_STAYS || cause == START_CAUSE_IMAGE_IN_DOUBT ||
                         cause == START_CAUSE_MAY_BE_OFF;
        /* Two hosts that have locked each other out must not try again together. */
        uint64_t end_usec = now_monotonic() +
                            (is_costly && s->held.permit != PERMIT_KILL
                                            ? PAUSE_USEC + clock_usec(CLOCK_REALTIME) * 7919 % PAUSE_USEC
                                            : POLL_USEC);

        if (cause == START_CAUSE_NO_LIBVIRT && s->connecting && !s->connection)
                return; /* connect_to_libvirt() waits */
        if (start_cause_class(cause) == START_WAITS_LONG || cause == START_CAUSE_NO_LIBVIRT)
                disconnect(s);
        if (cause == START_CAUSE_CLEANUP && s->facts.is_cleaning_up) {
                while (is_cleaning_up(&s->held) && wait_interval(CLEANUP_POLL_USEC, end_usec))
                        continue;
                return;
        }
        while (wait_interval(POLL_USEC, end_usec) && is_current(s))
                continue;
}

static void close_record(Starter *s) {
        const StartProgress *progress = &s->report.progress;
        /* The requester of an "on" is told. But Pacemaker ignores that within a reboot. */
        bool is_shown = progress->stage == START_STAGE_DROPPED &&
                        start_cause_class(progress->cause) == START_IS_GIVEN_UP &&
                        (s->held.kind != HELD_ON || progress->cause == START_CAUSE_TOO_LATE ||
                                progress->cause == START_CAUSE_REQUEST_ENDED);
        int r;

        assert(progress->stage == START_STAGE_DONE || progress->stage == START_STAGE_DROPPED);
        /* The status reads the record meanwhile. */
        for (bool has_failed = false;
                is_shown && is_current(s) && (r = dropped_add(&s->held, s->report.reason)) < 0;
                sleep_usec(PAUSE_USEC))
                if (!TAKE(has_failed, true))
                        log_warning_errno(r, "Failed to write to " GATE_DROPPED_DIR ", retrying: %m");
        /* An off request or a start has come between. */
        if (is_shown && !is_current(s))
                (void) dropped_remove(s->held.uuid);
        for (bool has_failed = false; (r = held_remove_exactly(&s->held)) < 0; sleep_usec(PAUSE_USEC))
                if (!TAKE(has_failed, true))
                        log_error_errno(r, "Failed to remove the held start of %s: %m", name_of(&s->held));
}

/* Without a record, since the start is done. Another record follows the exit of this QEMU, which ends the wait. */
static void await_disposal(Starter *s) {
        pid_t pid = 0;

        if (s->held.kind != HELD_RESTART || s->definition_usec == 0 || !s->connection ||
                s->report.progress.stage != START_STAGE_DONE)
                return;
        _cleanup_close_ int pidfd = open_qemu(&s->held, &pid);
        if (pidfd >= 0 && pid == s->report.progress.pid)
                (void) disposal_await(s->connection, &s->held, &s->undefine, pidfd, DISPOSAL_USEC);
}

static void serve_record(Starter *s) {
        for (HeldStart current; (current = held_read(s->held.uuid)).id == s->held.id;) {
                s->held.permit_end_usec = current.permit_end_usec;
                observe(s);
                const StartStep step = start_decide(&s->held, &s->report.progress, &s->facts);

                switch (step.kind) {
                case START_STEP_CONNECT:
                        connect_to_libvirt(s);
                        continue;
                case START_STEP_LOOK_UP:
                        look_up(s);
                        continue;
                case START_STEP_SET_ASIDE:
                        set_image_aside(s);
                        continue;
                case START_STEP_ASK_PEERS:
                        s->facts.peers = ask_executor(s);
                        continue;
                case START_STEP_ATTEMPT:
                        attempt(s, step.expiry_usec);
                        break;
                case START_STEP_WAIT:
                        report(s, start_note_step(s->report.progress, step), NULL);
                        wait_for_change(s, step.cause);
                        break;
                case START_STEP_FINISH:
                case START_STEP_DROP:
                        if (s->report.progress.stage < START_STAGE_DONE)
                                report(s, start_note_step(s->report.progress, step), NULL);
                        close_record(s);
                        /* That of a starter that has died, on a host whose hook does not remove it. */
                        if (step.kind == START_STEP_FINISH)
                                start_lease_tidy(DIR_LEASES, s->held.uuid);
                        await_disposal(s);
                        return;
                }
                s->facts = (StartFacts){};
        }
}

TimedCall *start_serve_domain(const char *uuid) {
        Starter s = {};

        while ((s.held = held_read(uuid)).kind != HELD_NONE) {
                s.undefine = undefine_watch_begin(&s.held);

                int r = held_store(&s.held);
                if (r < 0)
                        log_warning_errno(r,
                                "Failed to write to " GATE_HELD_ONCE_DIR
                                ": %m. A boot would cancel the restart of %s.",
                                s.held.name);
                if (s.held.kind != HELD_ON)
                        (void) dropped_remove(uuid);
                s.report = held_report_read(&s.held);
                s.facts = (StartFacts){};
                serve_record(&s);
                undefine_watch_done(&s.undefine);
        }
        return s.connecting;
}
