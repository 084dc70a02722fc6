/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl gate: lists the held starts, and has fenced-gate execute the operator's decisions. */

#include "gate/gate.h"
#include "health/health.h"
#include "health/sources/held.h"
#include "state/files.h"
#include "util/command.h"
#include "verbs.h"

#define RISK                                                                                                                               \
        "Another host may treat this one as down, and would then report guests as off while they run here, which can destroy their data. " \
        "A reinstalled host also resumes saved guests that may have been fenced. "                                                         \
        "First run \"fence-virtctl host %s unknown\" on every other host that runs, and then run here: fence-virtctl gate open --force"

typedef struct Listing {
        bool is_closed;
        Table table;
        json_object *starts; /* NULL without --json */
} Listing;

static void list_start(const HeldStart *held, void *userdata) {
        Listing *listing = userdata;
        const char *kind = start_kind_name(held);
        _cleanup_free_ char *reason = health_held_reason(held, listing->is_closed);

        if (!health_start_is_pending(held))
                return;
        table_add_row(&listing->table,
                (const char *const[]){ held->name[0] ? held->name : held->uuid, kind, reason });
        if (!listing->starts)
                return;
        json_object *object = put_object(listing->starts, NULL);
        put_string(object, "name", or_null(held->name));
        put_string(object, "uuid", held->uuid);
        put_string(object, "kind", kind);
        put_string(object, "reason", reason);
}

/* As the hook sees it, so that this works without the executor. NULL if there is no gate. */
static const char *gate_state(void) {
        _cleanup_(gate_done) Gate gate = {};

        return !gate_load(&gate) ? NULL : gate_is_open() ? "open" : "closed";
}

static int list_starts(bool json) {
        static const char *const heading[] = { "DOMAIN", "HELD START", "WAITS BECAUSE" };
        const char *state = gate_state();
        json_object *document = json ? output_document() : NULL;
        Listing listing = { state && streq(state, "closed"),
                { .n_columns = ELEMENTSOF(heading), .ends_with_prose = true },
                json ? put_array(document, "held_starts") : NULL };
        _cleanup_free_ char *reason = listing.is_closed ? state_text(DIR_GATE, GATE_REASON) : NULL;

        table_add_row(&listing.table, heading);
        held_each(list_start, &listing);
        if (json) {
                put_string(document, "gate", state);
                output_print(document);
        } else if (!state)
                output_prose("This host has no start gate.");
        else
                output_prose("The start gate is %s%s%s", state, reason ? ": " : ".", reason ?: "");
        if (!json && listing.table.n_cells > ELEMENTSOF(heading))
                table_print(&listing.table);
        else if (!json)
                output_prose("No start is held.");
        table_done(&listing.table);
        return EXIT_SUCCESS;
}

static int print_messages(const char *messages, bool json) {
        if (json) {
                json_object *document = output_document();

                put_string(document, "message", messages);
                output_print(document);
                return EXIT_SUCCESS;
        }
        _cleanup_free_ char *copy = text_format("%s", messages);
        for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
                output_prose("%s", line);
        return EXIT_SUCCESS;
}

/* domain: may be NULL. */
static int run_gate(const char *verb, const char *domain, bool json) {
        _cleanup_free_ char *messages = NULL;

        if (!command_run(COMMAND(LIBEXECDIR "/fenced-gate", verb, domain), &messages))
                return output_error(json, "failed", "%s", messages);
        return print_messages(messages, json);
}

static int open_gate(bool force, bool json) {
        const char *state = gate_state();

        if (!state || streq(state, "open"))
                return print_messages(
                        state ? "The start gate is open." : "This host has no start gate.", json);
        if (force)
                return run_gate("force", NULL, json);
        _cleanup_(health_done) Health h = {};
        int r = health_load_executor(HEALTH_TIMEOUT_USEC, &h);
        return r < 0 ? health_report_error(r, json) : output_error(json, "failed", RISK, h.host);
}

int verb_gate(int argc, char *argv[]) {
        bool json = false, force = false;
        const Option options[] = {
                { "force", NULL, "really open the gate", .flag = &force },
                OPTION_JSON(&json),
                {},
        };
        const Syntax syntax = {
                .usage = "gate [boot|resume|cancel DOMAIN | open [--force]]",
                .description =
                        "  fence-virtctl gate                show the start gate of this host, and the starts that it holds\n"
                        "  fence-virtctl gate boot web1      boot a saved guest, and keep its image as web1.fenced\n"
                        "  fence-virtctl gate resume web1    resume it; only if it has neither been fenced nor run elsewhere since\n"
                        "  fence-virtctl gate cancel web1    drop its held start, or the warning about one that was dropped\n"
                        "  fence-virtctl gate open           say what it risks to open the gate without the other hosts",
                .options = options,
        };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        bool opens = n == 1 && streq(operands[0], "open");
        bool decides = n == 2 && (streq(operands[0], "boot") || streq(operands[0], "resume") ||
                                         streq(operands[0], "cancel"));
        if ((n > 0 && !opens && !decides) || (force && !opens))
                return options_usage_error(&syntax);
        if (geteuid() != 0)
                return output_error(
                        json, "permission-denied", "Permission denied. Run this command as root.");
        if (opens)
                return open_gate(force, json);
        return decides ? run_gate(operands[0], operands[1], json) : list_starts(json);
}
