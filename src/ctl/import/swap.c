/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/swap.h"
#include "basic/log.h"
#include "basic/names.h"
#include "health/health.h"
#include "health/sources/imported.h"
#include "health/sources/unit-query.h"
#include "import/verify.h"
#include "setup/transaction.h"
#include "util/command.h"

#define OLD_UNIT   "fence_virtd.service"
#define TRY_AGAIN  "The imported files stay. Remove the cause, and repeat the command."
#define TRIAL_USEC (10 * USEC_PER_SEC)

/* What an undo restores. */
typedef struct Before {
        UnitState old_daemon, socket;
} Before;

static UnitState query(const char *unit) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = unit_query_open_bus();
        UnitState state = unit_query_state(bus, unit);

        state.is_enabled = unit_query_is_enabled(bus, unit);
        return state;
}

static bool runs(const UnitState *unit) {
        return unit->activity == UNIT_ACTIVE || unit->activity == UNIT_ACTIVATING;
}

/* Unlike transaction_run(), also after an interrupt. */
static int undo_with(Transaction *t, const char *const argv[]) {
        _cleanup_free_ char *output = NULL;

        return command_run(argv, &output)
                       ? 0
                       : transaction_fail(t, "systemctl %s %s failed: %s", argv[1], argv[2], output);
}

static int restore_old_daemon(Transaction *t, const char *socket) {
        _cleanup_free_ char *old_output = NULL, *new_output = NULL;

        t->kept = "fence_virtd serves the guests again. " TRY_AGAIN;
        if (command_run(COMMAND("systemctl", "start", OLD_UNIT), &old_output))
                return 0;
        (void) command_run(COMMAND("systemctl", "enable", "--now", socket), &new_output);
        return transaction_fail(t,
                "Failed to start fence_virtd again, so %s stays enabled, and the guests may be unable to fence: %s",
                socket, old_output);
}

/* fence_virtd is not started in its place, because it would ignore the groups. */
static int restore_socket(Transaction *t, const char *socket) {
        _cleanup_free_ char *output = NULL;

        t->kept = "fence-virt stays in service, and fence_virtd was not started. " TRY_AGAIN;
        if (command_run(COMMAND("systemctl", "start", socket), &output))
                return 0;
        return transaction_fail(t,
                "%s no longer starts, so its guests cannot fence. Correct that, and repeat the command. To go back to fence_virtd, "
                "which ignores the groups of fence-virt, run: systemctl disable %s; systemctl enable --now fence_virtd",
                socket, socket);
}

/* The message is part of the transaction's, because a signal that was held back ends the process right after that. */
static int go_back(Transaction *t, const Undo *u) {
        const Before *before = u->object;
        const char *socket = u->name, *service = u->text;
        int r = before->socket.is_enabled ? 0 : undo_with(t, COMMAND("systemctl", "disable", socket));

        if (r < 0)
                return r;
        if (runs(&before->socket) && !runs(&before->old_daemon))
                return restore_socket(t, socket);
        /* While the socket is in service, a start of fence_virtd would restart fence-virt. */
        r = undo_with(t, COMMAND("systemctl", "stop", socket, service));
        if (r < 0)
                return r;
        if (runs(&before->old_daemon))
                return restore_old_daemon(t, socket);
        t->kept = "Neither fence_virtd nor the new listener runs, as before. " TRY_AGAIN;
        return 0;
}

/* Only through its unit can fence_virtd be stopped, and started again as it was. */
static int check_old_daemon(Transaction *t, const Before *before) {
        ImportFacts found = {};

        if (before->socket.load == UNIT_LOAD_UNKNOWN || before->old_daemon.load == UNIT_LOAD_UNKNOWN)
                return transaction_fail(t, "systemd does not say which daemon runs. Repeat the command");
        if (runs(&before->old_daemon) && before->old_daemon.load != UNIT_LOADED)
                return transaction_fail(t,
                        "fence_virtd runs, but could not be started again if the swap failed. Run: systemctl unmask fence_virtd");
        imported_find_fence_virtd(&found);
        if (found.fence_virtd > 0 && !found.fence_virtd_has_unit)
                return transaction_fail(t,
                        "fence_virtd runs outside " OLD_UNIT
                        ", and could not be started again if the swap failed. Disable "
                        "whatever starts it, end it with \"kill %d\", and repeat the command",
                        (int) found.fence_virtd);
        return 0;
}

static int prepare_executor(Transaction *t) {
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
static int replace_listener(
        Transaction *t, const char *transport, const char *socket, Before *before, TrialOutcome *ret) {
        int r = transaction_step(t);

        if (r < 0)
                return r;
        transaction_on_undo(t, (Undo){ .run = go_back,
                                       .name = must(strdup(socket)),
                                       .text = text_format("fence-virt-listen@%s.service", transport),
                                       .object = before });
        r = transaction_run(t, COMMAND("systemctl", "try-restart", socket));
        if (r >= 0)
                r = transaction_run(t, COMMAND("systemctl", "enable", "--now", socket));
        if (r >= 0)
                r = try_listener(t, socket, ret);
        if (r >= 0 && before->old_daemon.load == UNIT_LOADED)
                r = transaction_run(t, COMMAND("systemctl", "disable", OLD_UNIT));
        return r;
}

int import_swap(const char *transport) {
        _cleanup_free_ char *socket = text_format("fence-virt-listen@%s.socket", transport);
        Transaction t = { .is_quiet = true, .kept = "The imported files stay." };
        TrialOutcome outcome = TRIAL_PENDING;
        int r = transaction_begin(&t);
        Before before = { .old_daemon = query(OLD_UNIT), .socket = query(socket) };

        if (r >= 0)
                r = check_old_daemon(&t, &before);
        if (r >= 0)
                r = prepare_executor(&t);
        if (r >= 0)
                r = replace_listener(&t, transport, socket, &before, &outcome);
        r = transaction_end(&t, r);
        if (r == EXIT_SUCCESS && outcome == TRIAL_ONLY_STARTED)
                output_line(
                        "fence-virt has replaced fence_virtd. Its listener runs, but this host can send it no request over %s. Try one in a guest.",
                        transport);
        else if (r == EXIT_SUCCESS)
                output_line("fence-virt has replaced fence_virtd. A trial request over %s has come through.",
                        streq(transport, "multicast") ? "IPv4 multicast" : transport);
        return r;
}
