/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "log.h"
#include "options-table.h"
#include "transport.h"

#include <getopt.h>
#include <string.h>
#include <sys/socket.h>

void options_init(Options *o, const Program *program) {
        *o = (Options){ .program = program, .family = AF_UNSPEC, .multicast = program->multicast };
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->fallback)
                        (void) row->parse(row, row->fallback, o);
        o->has_key_file = false;
}

unsigned options_parse_arguments(Options *o, int argc, char *argv[]) {
        const Program *p = o->program;
        char letters[2 * OPTIONS_MAX + 2], *w = letters;
        unsigned n_errors = 0;
        int c;

        *w++ = ':'; /* getopt() must not print messages */
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->letter && option_by_letter(p, row->letter)) {
                        *w++ = row->letter;
                        if (row->argument)
                                *w++ = ':';
                }
        *w = 0;

        optind = 0; /* restart getopt(), for callers that parse twice */
        while ((c = getopt(argc, argv, letters)) >= 0) {
                const OptionRow *row = option_by_letter(p, c == '?' && optopt ? optopt : c);

                if (c == ':' || !row) {
                        log_error(c == ':' ? "%s: option requires an argument -- '%c'"
                                           : "%s: invalid option -- '%c'",
                                p->name, optopt);
                        n_errors++;
                } else if (row->parse(row, row->argument ? optarg : NULL, o) < 0)
                        n_errors++;
        }
        for (; optind < argc; optind++) {
                log_error("%s: unexpected argument '%s'", p->name, argv[optind]);
                n_errors++;
        }
        return n_errors;
}

unsigned options_check(const Options *o) {
        const Transport *t = transport_choose(o);
        unsigned n_errors = 0;

        if (o->task == TASK_METADATA)
                return 0;
        if (!o->target && (o->task == TASK_VALIDATE || action_has_target(o->action))) {
                log_error("No domain specified!");
                n_errors++;
        }
        if (o->group && o->family != (strchr(o->group, ':') ? AF_INET6 : AF_INET) &&
                o->family != AF_UNSPEC) {
                log_error("Multicast address %s does not match the IP family (-i, ip_family)", o->group);
                n_errors++;
        }
        if (t && t->key != KEY_UNUSED && (o->hash == HASH_NONE || o->auth == HASH_NONE)) {
                log_error("Unsupported hash: none (replies must be authenticated; use sha256)");
                n_errors++;
        }
        return n_errors;
}
