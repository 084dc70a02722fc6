/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/swap.h"
#include "basic/log.h"
#include "basic/names.h"
#include "health/health.h"
#include "health/sources/unit-query.h"
#include "import/verify.h"
#include "setup/transaction.h"
#include "util/command.h"

#define OLD_UNIT   "fence_virtd.service"
#define TRIAL_USEC (10 * USEC_PER_SEC)

static UnitState query(const char *unit) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = unit_query_open_bus();

        return unit_query_state(bus, unit);
}

static bool has_old_daemon(void) {
        return query(OLD_UNIT).load == UNIT_LOADED;
}

static bool old_daemon_runs(void) {
        return query(OLD_UNIT).activity == UNIT_ACTIVE;
}

/* While the socket is enabled, a start of fence_virtd would restart fence-virt. A host that is left without fence_virtd keeps the socket. */
static int go_back(Transaction *t, const Undo *u) {
        _cleanup_free_ char *output = NULL, *old_output = NULL, *new_output = NULL;

        if (!has_old_daemon())
                return 0;
        if (!command_run(COMMAND("systemctl", "disable", "--now", u->name), &output))
                return transaction_fail(t, "Failed to disable %s: %s", u->name, output);
        if (command_run(COMMAND("systemctl", "-q", "enable", "--now", OLD_UNIT), &old_output))
                return 0;
        (void) command_run(COMMAND("systemctl", "enable", "--now", u->name), &new_output);
        return transaction_fail(
                t, "Failed to start fence_virtd again, so %s stays enabled: %s", u->name, old_output);
}

static int prepare_executor(Transaction *t) {
        if (old_daemon_runs() && !has_old_daemon())
                return transaction_fail(t,
                        "fence_virtd runs, but could not be started again if the swap failed. Run: systemctl unmask fence_virtd");

        int r = transaction_check(t);

        if (r >= 0)
                r = transaction_run(t, COMMAND("systemctl", "daemon-reload"));
        if (r >= 0)
                r = transaction_run(t, COMMAND("systemctl", "restart", EXECUTOR_UNIT));
        if (r >= 0 && import_verify() != EXIT_SUCCESS)
                return transaction_fail(t, "The daemons were not swapped");
        return r;
}

static int try_listener(Transaction *t, const char *socket, TrialOutcome *ret) {
        _cleanup_(health_done) Health h = {};
        TrialOutcome outcome = TRIAL_PENDING;

        if (health_load_host(TRIAL_USEC, &h) < 0 || !h.executor_answered)
                return transaction_fail(
                        t, "The executor does not answer. See: journalctl -u " EXECUTOR_UNIT);
        for (size_t i = 0; i < h.facts->n_trials; i++) {
                const TrialResult *trial = &h.facts->trials[i];
                bool is_ours = streq(trial->socket ?: "", socket);
                bool is_needed =
                        is_ours || (trial->role == ROLE_CALLBACK && streq(socket, MULTICAST_SOCKET_UNIT));

                if (is_needed && trial_has_failed(trial))
                        return transaction_fail(t,
                                "A trial request has not come through %s%s%s. See: journalctl -u %s",
                                trial->service, trial->detail[0] ? ": " : "", trial->detail, trial->service);
                if (is_ours)
                        outcome = trial->outcome;
        }
        if (outcome == TRIAL_PENDING)
                return transaction_fail(t,
                        "The listener of %s does not run. See: journalctl -u 'fence-virt-listen@*'", socket);
        *ret = outcome;
        return 0;
}

/* The start of the socket stops fence_virtd; see SWAP_LINES. */
static int replace_listener(Transaction *t, const char *socket, TrialOutcome *ret) {
        int r = transaction_step(t);

        if (r < 0)
                return r;
        transaction_on_undo(t, (Undo){ go_back, must(strdup(socket)) });
        r = transaction_run(t, COMMAND("systemctl", "try-restart", socket));
        if (r >= 0)
                r = transaction_run(t, COMMAND("systemctl", "enable", "--now", socket));
        if (r >= 0)
                r = try_listener(t, socket, ret);
        if (r >= 0 && has_old_daemon())
                r = transaction_run(t, COMMAND("systemctl", "disable", OLD_UNIT));
        return r;
}

int import_swap(const char *transport) {
        _cleanup_free_ char *socket = text_format("fence-virt-listen@%s.socket", transport);
        Transaction t = { .is_quiet = true, .kept = "The imported files stay." };
        TrialOutcome outcome = TRIAL_PENDING;
        int r = transaction_begin(&t);

        if (r >= 0)
                r = prepare_executor(&t);
        bool has_begun = r >= 0;
        if (has_begun)
                r = replace_listener(&t, socket, &outcome);
        r = transaction_end(&t, r);
        if (r != EXIT_SUCCESS && has_begun)
                log_error("%s Remove the cause, and repeat the command.",
                        old_daemon_runs()
                                ? "fence_virtd serves the guests again."
                                : "fence_virtd does not run, and the new socket stays enabled. The guests may be unable to fence.");
        if (r == EXIT_SUCCESS && outcome == TRIAL_ONLY_STARTED)
                output_line(
                        "fence-virt has replaced fence_virtd. Its listener runs, but this host can send it no request over %s. Try one in a guest.",
                        transport);
        else if (r == EXIT_SUCCESS)
                output_line("fence-virt has replaced fence_virtd. A trial request over %s has come through.",
                        streq(transport, "multicast") ? "IPv4 multicast" : transport);
        return r;
}
