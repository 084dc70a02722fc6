/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl check: validates the configuration as a reload does. */

#include "basic/names.h"
#include "util/command.h"
#include "util/output.h"
#include "verbs.h"

#include <stdio.h>

int verb_check(int argc, char *argv[]) {
        _cleanup_free_ char *messages = NULL;
        bool json = false;
        const Syntax syntax = {
                .usage = "check [--json]",
                .description = "Checks everything in " CONFDIR ".",
                .options = (const Option[]){ OPTION_JSON(&json), {} },
                .operands = "",
        };
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        r = command_capture(COMMAND(LIBEXECDIR "/fenced-exec", "--check"), &messages);
        if (r < 0)
                return output_error(
                        json, "failed", "Cannot run " LIBEXECDIR "/fenced-exec: %s", strerror(-r));
        if (json) {
                json_object *document = output_document();

                put_bool(document, "valid", r == 0);
                json_object *lines = put_array(document, "messages");
                for (char *rest = messages, *line; (line = strsep(&rest, "\n"));)
                        if (*line)
                                put_string(lines, NULL, line);
                output_print(document);
        } else {
                if (*messages)
                        (void) fprintf(stderr, "%s\n", messages);
                if (r == 0)
                        output_prose("The configuration in " CONFDIR " is valid.");
        }
        return r == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
