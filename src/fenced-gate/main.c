/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The privileged part of the start gate; see fenced-gate(8). */

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/wait.h"
#include "verbs.h"

#include <signal.h>

/* Just below TimeoutStopSec= of the units. */
#define TIMEOUT_USEC  (590 * USEC_PER_SEC)
#define QUEUEING_USEC (300 * USEC_PER_MSEC)

/* fence-virt-start.path sees only the domains that were held in this boot. */
static bool hand_over(void) {
        _cleanup_(systemd_freep) Systemd *systemd = NULL;

        return gate_has_unfinished_work() &&
               systemd_connect(SYSTEMD_SOCKET, now_monotonic() + USEC_PER_SEC, &systemd) >= 0 &&
               systemd_start(systemd, START_SERVICE_UNIT, false) >= 0;
}

static int open_by_override(const Gate *gate) {
        if (gate && !gate_is_open()) {
                log_warning("Opening the start gate by override. " GATE_WITHDRAW_HINT);
                int r = gate_open(true);
                if (r < 0)
                        return r;
        }
        if (hand_over())
                gate_await_automatic_starts();
        return 0;
}

/* True unless the executor and the socket of its transport are meant to run. */
static bool others_are_stopped(Systemd *systemd) {
        const char *transport = path_may_exist(CLUSTER_ENABLED_PATH) ? "fence-virt-cluster.socket"
                                                                     : "fence-virt-amqp.socket";

        /* systemctl queues the jobs of a pattern one after the other, in no particular order. */
        sleep_usec(QUEUEING_USEC);
        return systemd_is_stopped(systemd, transport) != 0 ||
               systemd_is_stopped(systemd, EXECUTOR_UNIT) != 0;
}

/* A stop of fence-virt-seen.service alone overrides the gate. ExecStop= also runs for a restart and at shutdown. */
static int on_unit_stop(const Gate *gate, Systemd *systemd) {
        if (systemd_has_job(systemd, "fence-virt-seen.service", "stop") <= 0 ||
                systemd_has_job(systemd, "shutdown.target", "start") != 0)
                return 0;
        if (!gate || !others_are_stopped(systemd))
                return open_by_override(gate);
        if (!gate_is_open())
                log_notice(
                        "Not opening the start gate, because other units of fence-virt are stopped too. To override it, run: fence-virtctl gate open");
        return 0;
}

static int announce(const Gate *gate) {
        if (!gate || gate_is_open())
                return 0;
        log_notice(
                "Waiting for the other hosts to acknowledge this one before fenceable domains start. For details, run: fence-virtctl");
        return gate_doubt_images();
}

static int usage(void) {
        return log_error_errno(
                EINVAL, "This program is run by systemd and fence-virtctl; see fenced-gate(8).");
}

static int run_for_domain(const char *verb, const char *name) {
        if (streq(verb, "boot"))
                return gate_boot_domain(name);
        if (streq(verb, "resume"))
                return gate_resume_domain(name);
        return streq(verb, "cancel") ? gate_cancel_start(name) : usage();
}

static int run(const char *verb) {
        _cleanup_(systemd_freep) Systemd *systemd = NULL;
        _cleanup_(gate_done) Gate loaded = {};

        if (streq(verb, "open")) {
                int r = gate_open(false);

                (void) hand_over();
                return r;
        }
        if (streq(verb, "start")) {
                gate_start_held();
                return 0;
        }
        const Gate *gate = gate_load(&loaded) ? &loaded : NULL;
        if (streq(verb, "announce"))
                return announce(gate);
        if (streq(verb, "force"))
                return open_by_override(gate);
        if (!streq(verb, "override") && !streq(verb, "leave"))
                return usage();
        int r = systemd_connect(SYSTEMD_SOCKET, now_monotonic() + TIMEOUT_USEC, &systemd);
        if (r < 0)
                return r;
        return streq(verb, "leave") ? gate_leave(gate, systemd) : on_unit_stop(gate, systemd);
}

int main(int argc, char *argv[]) {
        log_parse_environment();
        (void) signal(SIGPIPE, SIG_IGN);
        int r = argc == 3 ? run_for_domain(argv[1], argv[2]) : run(argc == 2 ? argv[1] : "");
        return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
