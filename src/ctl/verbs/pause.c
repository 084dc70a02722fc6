/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl pause: keeps this host from powering others off for a while. */

#include "basic/duration.h"
#include "basic/log.h"
#include "health/health.h"
#include "ipc/host-command.h"
#include "setup/site.h"
#include "state/files.h"
#include "util/host-settings.h"
#include "util/waiting.h"
#include "verbs.h"

enum { COMMAND_SEC = 10 };

static int parse_duration(const char *text, uint64_t *ret_usec) {
        uint64_t usec = 0;
        const char *rest = duration_take(text, 0, &usec);

        if (!rest || *rest || usec < USEC_PER_SEC || usec > POWER_PAUSE_MAX_USEC)
                return log_error_errno(EINVAL,
                        "Invalid duration \"%s\". Give one of at most 24 hours, such as 30min or 2h.", text);
        *ret_usec = usec;
        return 0;
}

static int store(Transaction *t, const char *end) {
        int r = state_write(DIR_ROOT_ACCEPTED, POWER_PAUSE_NAME, end, 0);

        return r < 0 ? transaction_fail(t,
                               "Cannot write " ROOT_ACCEPTED_DIR "/" POWER_PAUSE_NAME
                               ": %s. Run: fence-virtctl doctor",
                               strerror(-r))
                     : 0;
}

static int undo_store(Transaction *t, const Undo *u) {
        return store(t, u->text ?: "0");
}

/* The file comes first, so that an executor which restarts meanwhile finds it. */
static int apply(Transaction *t, uint64_t end_usec) {
        _cleanup_free_ char *before = state_text(DIR_ROOT_ACCEPTED, POWER_PAUSE_NAME);
        HostCommand command = { .verb = HOST_PAUSE };
        HostReply reply;

        COPY_STRING(command.operand, DECIMAL(end_usec));
        COPY_STRING(command.user, operator_name());
        int r = transaction_step(t);
        if (r <= 0)
                return r;
        r = store(t, command.operand);
        if (r < 0)
                return r;
        transaction_on_undo(t, (Undo){ .run = undo_store, .text = TAKE(before, NULL) });
        WAITING_FOR(COMMAND_SEC * USEC_PER_SEC, EXECUTOR_UNIT);
        if (host_command(&command, COMMAND_SEC, &reply) < 0)
                return transaction_fail(t, EXECUTOR_UNIT " does not answer; see fence-virtctl");
        return reply.error != 0 ? transaction_fail(t, "%s", reply.text) : 0;
}

/* usec: 0 ends the pause. */
static int set_pause(Transaction *t, uint64_t usec) {
        _cleanup_(health_done) Health h = {};
        char end[HISTORY_TIME_SIZE];

        if (health_load_executor(HEALTH_TIMEOUT_USEC, &h) < 0 || !h.executor_answered)
                return transaction_fail(t, EXECUTOR_UNIT " does not answer; see fence-virtctl");
        if (!backend_kind_has_peers(h.facts->executor.backend))
                return transaction_fail(
                        t, "This host is not connected to other hosts, so it powers none off");
        uint64_t end_usec = usec > 0 ? clock_usec(CLOCK_REALTIME) + usec : 0;
        put_time(t->document, "paused_until", end_usec);
        if (usec == 0 && h.facts->executor.paused_until_usec == 0) {
                report_state(t, h.host, "has no pause");
                return 0;
        }
        int r = apply(t, end_usec);
        if (r < 0)
                return r;
        if (usec == 0) {
                report_change(t, h.host, "may power other hosts off again");
                return 0;
        }
        history_format_time(end_usec, end);
        report_change(t, h.host, "powers no host off until %s", end);
        if (role_of_process() == ROLE_ALONE)
                report_warning(t,
                        "The other hosts may still power this one off. Give them the same command, or add --all-hosts.");
        return 0;
}

int verb_pause(int argc, char *argv[]) {
        bool ends = false, all_hosts = false;
        Transaction t = {};
        const Option options[] = {
                { "end", NULL, "end the pause now", .flag = &ends },
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&t.dry_run),
                OPTION_JSON(&t.json),
                {},
        };
        const Syntax syntax = { "pause DURATION|--end [OPTION...]",
                "Keeps this host from powering others off, for work on the network between the hosts. Guests are still fenced,\n"
                "and a host whose power device says \"off\" still counts as down. The pause ends by itself, after at most 24 hours.",
                options, "Example: fence-virtctl pause 30min --all-hosts", .operands = "[DURATION]" };
        uint64_t usec = 0;
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if ((n == 1) == ends)
                return options_error(&syntax, "Give either a duration, such as 30min, or --end.");
        if (!ends && parse_duration(operands[0], &usec) < 0)
                return EXIT_USAGE;
        if (all_hosts && role_of_process() == ROLE_ALONE)
                return all_hosts_run(&t, &(RepeatedCommand){ argc, argv, .is_urgent = true });
        r = transaction_begin(&t);
        return transaction_end(&t, r < 0 ? r : set_pause(&t, usec));
}
