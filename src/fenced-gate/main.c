/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The privileged part of the start gate; see fenced-gate(8). */

#include "log.h"
#include "verbs.h"

#include <signal.h>
#include <string.h>

/* Just below TimeoutStopSec= of the units. */
#define TIMEOUT_USEC (590 * USEC_PER_SEC)

static bool is_open(void) {
        return access(GATE_DIR "/" GATE_OPEN, F_OK) == 0;
}

/* ExecStop= also runs for a restart and at shutdown. */
static int override(const Gate *gate, Systemd *systemd) {
        if (is_open() || systemd_has_job(systemd, "fence-virt-seen.service", "stop") <= 0 ||
                systemd_has_job(systemd, "shutdown.target", "start") != 0)
                return 0;
        if (gate)
                log_warning(
                        "Opening the start gate by override. If another host treats this one as down, run there now: fence-virtctl host NAME unknown");
        return gate_open(gate, true);
}

static int run(const char *verb) {
        _cleanup_(systemd_freep) Systemd *systemd = NULL;
        _cleanup_(gate_done) Gate loaded = {};
        const Gate *gate = gate_load(&loaded) ? &loaded : NULL;

        if (strcmp(verb, "announce") == 0) {
                if (gate && !is_open())
                        log_notice(
                                "Waiting for the other hosts to acknowledge this one before fenceable domains start; see fence-virtctl host. " GATE_OVERRIDE_HINT);
                return 0;
        }
        if (strcmp(verb, "open") == 0)
                return gate_open(gate, false);
        if (strcmp(verb, "override") != 0 && strcmp(verb, "leave") != 0)
                return log_error_errno(EINVAL,
                        "Usage: fenced-gate announce|open|override|leave (started by systemd; see fenced-gate(8))");
        int r = systemd_connect(SYSTEMD_SOCKET, now_monotonic() + TIMEOUT_USEC, &systemd);
        if (r < 0)
                return r;
        return strcmp(verb, "leave") == 0 ? gate_leave(gate, systemd) : override(gate, systemd);
}

int main(int argc, char *argv[]) {
        (void) signal(SIGPIPE, SIG_IGN);
        return run(argc == 2 ? argv[1] : "") < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
