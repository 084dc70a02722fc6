/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The libvirt hook: records domain lifecycle events, and starts and stops the channel units. To never harm the domain,
 * it has a time limit and prints nothing, since libvirt may parse the output as XML. It must not call libvirt, which
 * holds the domain's lock. The exit status tells the wrapper whether everything was recorded. */

#include "basic/log.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "channel/socket-access.h"
#include "hook.h"
#include "ipc/change-protocol.h"
#include "qemu/domain-files.h"
#include "qemu/helper-search.h"
#include "qemu/hook-state.h"
#include "qemu/relabel.h"
#include "state/files.h"
#include "writes/disk-record.h"
#include "writes/disk-search.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <systemd/sd-journal.h>

/* fence-virt-arm.path waits for this file. `--arm` removes it first. */
#define AGAIN_NAME "arm-again"

enum {
        EXIT_START_REFUSED = 3, /* fence-virt-hook-wrapper tests for these two */
        EXIT_GATE_CLOSED = 4,
        /* A domain's start is delayed by less than 2 s, even on a busy host. If it has its own socket, "prepare" and
         * "started" share this time; otherwise "started" has all of it. */
        PREPARE_MSEC = 1200,
        STARTED_MSEC = 300,
        ALONE_MSEC = 1500,
        GRACE_MSEC = 50, /* for request_retry() */
        START_ALL_MSEC = 20000,
        WRITES_MSEC = 60000, /* for fenced-change; the hook does not wait */
};

/* libvirt calls the hook with migrate (if the domain arrives), prepare, start, started, stopped and release, in this order, and with
 * reconnect for a running domain after its own restart. */
typedef struct HookPhase {
        const char *operation, *suboperation;
        int (*record)(const char *name, const char *uuid); /* or NULL */
        ChannelUnitFlags units;
        unsigned msec, msec_without_socket;
} HookPhase;

static const HookPhase phases[] = {
        { "migrate", "begin", lifecycle_migrate, 0, ALONE_MSEC, ALONE_MSEC },
        { "prepare", "begin", NULL, UNITS_SOCKET, PREPARE_MSEC, 0 },
        { "started", "begin", lifecycle_started, UNITS_SOCKET | UNITS_DIAL, STARTED_MSEC, ALONE_MSEC },
        { "reconnect", "begin", NULL, UNITS_SOCKET | UNITS_DIAL, ALONE_MSEC, ALONE_MSEC },
        { "stopped", "end", lifecycle_stopped, 0, ALONE_MSEC, ALONE_MSEC },
        { "release", "end", NULL, UNITS_SOCKET | UNITS_DIAL | UNITS_STOP, ALONE_MSEC, ALONE_MSEC },
};

static const HookPhase *find_phase(const char *operation, const char *suboperation) {
        for (size_t i = 0; i < ELEMENTSOF(phases); i++)
                if (streq(phases[i].operation, operation) && streq(phases[i].suboperation, suboperation))
                        return &phases[i];
        return NULL;
}

static void on_alarm(int number) {
        _exit(EXIT_SUCCESS);
}

static void on_alarm_too_early(int number) {
        _exit(EXIT_FAILURE);
}

static void on_alarm_while_refusing(int number) {
        _exit(EXIT_START_REFUSED);
}

/* The last resort, if anything blocks. */
static void limit_time(uint64_t until_usec, void (*handler)(int number)) {
        const struct sigaction action = { .sa_handler = handler };
        uint64_t now = now_monotonic(), left = now < until_usec ? until_usec - now : 1;
        const struct itimerval timer = {
                .it_value = { .tv_sec = (time_t) (left / USEC_PER_SEC),
                        .tv_usec = (suseconds_t) (left % USEC_PER_SEC) },
        };

        (void) sigaction(SIGALRM, &action, NULL);
        (void) setitimer(ITIMER_REAL, &timer, NULL);
}

/* libvirt reads the hook's output, so log directly to the journal. */
static void send_output_to_journal(void) {
        _cleanup_close_ int null = open("/dev/null", O_RDWR | O_CLOEXEC), journal = -1;
        char stream[64];
        struct stat st;

        journal = sd_journal_stream_fd("fence-virt-hook", LOG_INFO, true);
        (void) signal(SIGPIPE, SIG_IGN); /* journald may restart */
        (void) dup2(null, STDOUT_FILENO);
        (void) dup2(journal >= 0 ? journal : null, STDERR_FILENO);
        if (journal >= 0 && fstat(journal, &st) >= 0) {
                (void) snprintf(stream, sizeof(stream), "%llu:%llu", (unsigned long long) st.st_dev,
                        (unsigned long long) st.st_ino);
                (void) setenv("JOURNAL_STREAM", stream, true); /* read by log.c */
        }
}

static void load_conf(ChannelsConf *ret) {
        ConfError error;
        int r = channels_conf_load(CHANNELS_PATH, ret, &error);

        if (r == -EBADMSG)
                log_error("%s:%u: %s. This file is ignored", error.path, error.line, error.message);
        else if (r < 0)
                log_error_errno(r, "Cannot read %s: %m. This file is ignored", CHANNELS_PATH);
}

static int update_units(
        const char *name, const HookPhase *phase, const Channels *channels, uint64_t deadline_usec) {
        _cleanup_(systemd_freep) Systemd *s = NULL;
        int r = systemd_connect(SYSTEMD_SOCKET, deadline_usec, &s);

        if (r < 0)
                return r;
        r = phase->units & UNITS_STOP ? 1 : systemd_is_active(s, SERIAL_SOCKET_UNIT);
        return r <= 0 ? r : channel_units_apply(s, name, channels, phase->units);
}

static bool trigger_arm(void) {
        return state_touch(DIR_SOCKETS, AGAIN_NAME, 0) >= 0;
}

/* `--arm` starts the missing units once systemd responds again. */
static void request_retry(const char *name) {
        log_error("Domain %s: its fence channels are not served%s", name,
                trigger_arm() ? " until fence-virt-arm.service has run" : ". Start fence-virt-arm.service");
}

/* Only `--arm` sees all domains, so it both grants and revokes. QEMU tries to connect until then. */
static void update_access(const char *name, const HookPhase *phase, const Channels *channels) {
        bool changes = phase->units & UNITS_STOP
                               ? socket_access_has_acl(CHANNEL_SHARED)
                               : phase->units & UNITS_DIAL && channel_units_need_access(channels);

        if (changes && !trigger_arm())
                log_error(
                        "Domain %s: cannot update who may connect to the channel sockets. Start fence-virt-arm.service",
                        name);
}

/* libvirt can stop a domain without fence-virt, and then deletes the PID file of a helper that it cannot end. */
static void update_helpers(const char *name, const char *uuid, const HookPhase *phase) {
        const QemuDomain qemu = qemu_domain(name, uuid);

        if (phase->units & UNITS_STOP)
                disk_record_prune(&qemu);
        if (!streq(phase->operation, "started") && !streq(phase->operation, "reconnect"))
                return;
        int r = helper_search(&qemu, true);
        if (r < 0)
                log_warning_errno(r, "Domain %s: cannot record its helper processes: %m", name);
}

/* Without this, the domain would not count as off when its storage fails later. */
static void have_writes_observed(const QemuDomain *qemu) {
        _cleanup_close_ int fd = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET | SOCK_NONBLOCK);
        ChangeRequest request = { .kind = CHANGE_AWAIT_WRITES, .budget_msec = WRITES_MSEC };

        COPY_STRING(request.uuid, qemu->uuid);
        COPY_STRING(request.uri, qemu->name);
        if (fd >= 0)
                (void) ipc_send(fd, IPC_CHANGE_REQUEST, &request, sizeof(request), 0);
}

/* At the start, the disks are still where QEMU has opened them. At the stop, they include those that were attached since. */
static void update_disks(const char *name, const char *uuid, const HookPhase *phase) {
        const QemuDomain qemu = qemu_domain(name, uuid);
        bool has_stopped = streq(phase->operation, "stopped");

        if (phase->units & UNITS_STOP) {
                disk_record_forget_final(&qemu);
                (void) relabel_note(&qemu, false);
        }
        if (!has_stopped && !streq(phase->operation, "started") && !streq(phase->operation, "reconnect"))
                return;
        int r = disk_search("", &qemu, SEARCH_INSTANCE);
        if (r < 0)
                log_warning_errno(r, "Domain %s: cannot record its disks: %m", name);
        if (has_stopped && !disk_record_is_empty(&qemu, 0))
                have_writes_observed(&qemu);
}

static bool has_units_for_phase(const HookPhase *phase, const Channels *channels) {
        return (channels->own_socket && phase->units & UNITS_SOCKET) ||
               (channels->binds.n > 0 && phase->units & UNITS_DIAL);
}

/* Everything that can refuse a start. It comes before the time limit, whose expiry lets the domain start. Returns -ESHUTDOWN or -EALREADY
 * for a refusal, and otherwise the result of recording the start. */
static int admit_start(const char *name, const char *xml, size_t size) {
        GateDomain domain;

        if (!start_gate_admits(name, xml, size, &domain))
                return -ESHUTDOWN;
        int r = domain.uuid[0] ? lifecycle_prepare(domain.uuid) : 0;
        if (r != -EALREADY)
                return r;
        limit_time(now_monotonic() + PREPARE_MSEC * USEC_PER_MSEC, on_alarm_while_refusing);
        send_output_to_journal();
        return log_error_errno(
                r, "Not starting domain %s: another host is starting it for a fence request", name);
}

static int domain_hook(const char *name, const HookPhase *phase) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        /* Reading the list can stall, and libvirt waits for the hook also when it destroys a domain. */
        bool is_prepare = streq(phase->operation, "prepare");
        _cleanup_free_ char *xml = NULL;
        Channels channels = {};
        size_t size = 0;
        int r, recorded = 0;

        if (is_prepare) {
                (void) domain_file_read(STDIN_FILENO, &xml, &size);
                recorded = admit_start(name, xml, size);
                if (recorded == -ESHUTDOWN || recorded == -EALREADY)
                        return recorded;
        }

        uint64_t start = now_monotonic(), deadline;

        limit_time(start + (phase->msec + GRACE_MSEC) * USEC_PER_MSEC, on_alarm_too_early);
        send_output_to_journal();
        load_conf(&conf);
        r = xml ? channel_units_parse(&conf, name, xml, size, &channels)
                : channel_units_read(&conf, name, STDIN_FILENO, &channels);
        if (r < 0)
                return r;
        (void) hook_note_cleanup(name, channels.uuid, streq(phase->operation, "stopped"));
        update_disks(name, channels.uuid, phase);
        r = phase->record ? phase->record(name, channels.uuid) : log_marker_error(name, recorded);
        if (!is_prepare)
                start_gate_end_start(channels.uuid);
        if (channels.unserved && phase->units & UNITS_DIAL && !(phase->units & UNITS_STOP))
                log_warning("Domain %s: a fence channel is not served: %s", name, channels.unserved);
        update_access(name, phase, &channels);
        update_helpers(name, channels.uuid, phase);
        if (!has_units_for_phase(phase, &channels))
                return r;
        deadline = start + (channels.own_socket ? phase->msec : phase->msec_without_socket) * USEC_PER_MSEC;
        limit_time(deadline + GRACE_MSEC * USEC_PER_MSEC, r < 0 ? on_alarm_too_early : on_alarm);
        if (update_units(name, phase, &channels, deadline) < 0 && !(phase->units & UNITS_STOP))
                request_retry(name);
        return r;
}

static int ask_gate(const char *name, bool (*admits)(const char *name, const char *xml, size_t size)) {
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;

        (void) domain_file_read(STDIN_FILENO, &xml, &size);
        return admits(name, xml, size) ? EXIT_SUCCESS : EXIT_GATE_CLOSED;
}

static int daemon_hook(void) {
        limit_time(now_monotonic() + ALONE_MSEC * USEC_PER_MSEC, on_alarm_too_early);
        send_output_to_journal();
        return lifecycle_daemon_start();
}

static int start_all_channels(void) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        int r = state_remove(DIR_SOCKETS, AGAIN_NAME);

        if (r < 0)
                log_warning_errno(r, "Cannot remove " EXEC_SOCKET_DIR "/" AGAIN_NAME ": %m");
        load_conf(&conf);
        return channel_units_start_all(
                &conf, LIBVIRT_STATUS_DIR, now_monotonic() + START_ALL_MSEC * USEC_PER_MSEC);
}

int main(int argc, char *argv[]) {
        const HookPhase *phase;

        log_parse_environment();
        if (argc == 2 && streq(argv[1], "--arm"))
                return start_all_channels() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc == 2 && streq(argv[1], "--watch"))
                return activity_watch() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc < 4) {
                log_error(
                        "Expected --arm, --watch, or libvirt's arguments: DOMAIN OPERATION SUBOPERATION EXTRA");
                return EXIT_FAILURE;
        }
        if (geteuid() != 0)
                return EXIT_SUCCESS; /* a session libvirtd, whose domains are not served */
        activity_record_call();
        if (streq(argv[2], "start") && streq(argv[3], "-"))
                return daemon_hook() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (streq(argv[2], "start") && streq(argv[3], "begin"))
                return ask_gate(argv[1], start_gate_admits_launch);
        if (streq(argv[2], "restore") && streq(argv[3], "begin"))
                return ask_gate(argv[1], start_gate_admits_restore);
        phase = find_phase(argv[2], argv[3]);
        int r = phase ? domain_hook(argv[1], phase) : 0;
        if (r == -ESHUTDOWN)
                return EXIT_GATE_CLOSED;
        if (r == -EALREADY)
                return EXIT_START_REFUSED;
        return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
