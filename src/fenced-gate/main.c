/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The privileged part of the start gate; see fenced-gate(8). */

#include "basic/log.h"
#include "verbs.h"

#include <poll.h>
#include <signal.h>

/* Just below TimeoutStopSec= of the units. */
#define TIMEOUT_USEC (590 * USEC_PER_SEC)
enum { QUEUEING_MSEC = 300 };

/* Images are set aside also while the gate is not enforced. */
static int open_gate(bool override) {
        _cleanup_(gate_done) Gate gate = {};

        gate_load_lists(&gate);
        return gate_open(&gate, override);
}

/* fence-virt-start.path sees only the domains that were held in this boot. */
static void hand_over(void) {
        _cleanup_(systemd_freep) Systemd *systemd = NULL;

        if (gate_has_unfinished_work() &&
                systemd_connect(SYSTEMD_SOCKET, now_monotonic() + USEC_PER_SEC, &systemd) >= 0)
                (void) systemd_start(systemd, "fence-virt-start.service", false);
}

/* As by: systemctl stop 'fence-virt-*'. That queues one job after the other, in no particular order. */
static bool is_stopped_with_others(Systemd *systemd) {
        uint64_t ours, theirs;

        (void) poll(NULL, 0, QUEUEING_MSEC);
        return systemd_has_job(systemd, "fence-virt-gate.path", "stop") > 0 ||
               (systemd_stop_time(systemd, "fence-virt-seen.service", &ours) >= 0 &&
                       systemd_stop_time(systemd, "fence-virt-gate.path", &theirs) >= 0 &&
                       theirs + USEC_PER_SEC > ours);
}

/* ExecStop= also runs for a restart and at shutdown. */
static int override(const Gate *gate, Systemd *systemd) {
        if (systemd_has_job(systemd, "fence-virt-seen.service", "stop") <= 0 ||
                systemd_has_job(systemd, "shutdown.target", "start") != 0)
                return 0;
        if (gate && is_stopped_with_others(systemd)) {
                if (!gate_is_open())
                        log_notice(
                                "Not opening the start gate, because fence-virt-seen.service was stopped together with other units. To override it, start that unit and stop it alone.");
                return 0;
        }
        if (gate && !gate_is_open()) {
                log_warning(
                        "Opening the start gate by override. If another host treats this one as down, run there now: fence-virtctl host NAME unknown");
                int r = open_gate(true);
                if (r < 0)
                        return r;
        }
        gate_start_by_override();
        hand_over();
        return 0;
}

static int run(const char *verb) {
        _cleanup_(systemd_freep) Systemd *systemd = NULL;
        _cleanup_(gate_done) Gate loaded = {};
        const Gate *gate = gate_load(&loaded) ? &loaded : NULL;

        if (streq(verb, "announce")) {
                if (gate && !gate_is_open())
                        log_notice(
                                "Waiting for the other hosts to acknowledge this one before fenceable domains start; see fence-virtctl host. " GATE_OVERRIDE_HINT);
                return 0;
        }
        if (streq(verb, "open")) {
                int r = open_gate(false);

                hand_over();
                return r;
        }
        if (streq(verb, "start")) {
                gate_start_held();
                return 0;
        }
        if (!streq(verb, "override") && !streq(verb, "leave"))
                return log_error_errno(EINVAL,
                        "Usage: fenced-gate announce|open|start|override|leave (started by systemd; see fenced-gate(8))");
        int r = systemd_connect(SYSTEMD_SOCKET, now_monotonic() + TIMEOUT_USEC, &systemd);
        if (r < 0)
                return r;
        return streq(verb, "leave") ? gate_leave(gate, systemd) : override(gate, systemd);
}

int main(int argc, char *argv[]) {
        log_parse_environment();
        (void) signal(SIGPIPE, SIG_IGN);
        return run(argc == 2 ? argv[1] : "") < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
