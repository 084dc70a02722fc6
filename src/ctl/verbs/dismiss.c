/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl dismiss: discards the objections about a domain, or the remarks on a node. */

#include "basic/names.h"
#include "setup/site.h"
#include "util/waiting.h"
#include "verbs.h"

#include <systemd/sd-bus.h>

#define CALL_USEC (25 * USEC_PER_SEC) /* the default of sd-bus */

static int dismiss(Transaction *t, const char *name) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = NULL;
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        uint32_t n = 0;

        int r = transaction_step(t);
        if (r < 0)
                return r;
        WAITING_FOR(CALL_USEC, EXECUTOR_UNIT);
        if (sd_bus_open_system(&bus) < 0 ||
                sd_bus_call_method(bus, MANAGER_NAME, BUS_PATH, WITNESS_INTERFACE, "Dismiss", NULL, &reply,
                        "sb", name, t->dry_run) < 0 ||
                sd_bus_message_read(reply, "u", &n) < 0)
                return transaction_fail(t, EXECUTOR_UNIT " does not answer; see fence-virtctl");
        if (n > 0)
                report_change(t, name, "reports dismissed");
        else
                report_state(t, name, "has no reports");
        return 0;
}

int verb_dismiss(int argc, char *argv[]) {
        bool all_hosts = false;
        Transaction t = {};
        const Option options[] = {
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&t.dry_run),
                OPTION_JSON(&t.json),
                {},
        };
        const Syntax syntax = { "dismiss NAME [OPTION...]",
                "Discards what the guests' cluster and the bridges have shown about this domain, and so ends a wrong objection.\n"
                "If the objection is right, the next fence may succeed while the node still runs. The name of a node\n"
                "discards only the warnings about it.",
                options, "Example: fence-virtctl dismiss web2 --all-hosts" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if (n != 1 || !operands[0][0])
                return options_usage_error(&syntax);
        if (all_hosts && role_of_process() == ROLE_ALONE)
                return all_hosts_run(&t, &(RepeatedCommand){ argc, argv });
        r = transaction_begin(&t);
        return transaction_end(&t, r < 0 ? r : dismiss(&t, operands[0]));
}
