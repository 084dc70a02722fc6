/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/options.h"
#include "basic/log.h"
#include "util/output.h"

#include <getopt.h>
#include <stdio.h>

/* getopt_long() returns this plus the index in the table, which no short option can be. */
enum { FIRST_OPTION_CODE = 256 };

static char *option_synopsis(const Option *option) {
        if (option->argument)
                return text_format("--%s=%s", option->name, option->argument);
        return text_format("--%s", option->name);
}

static void print_help(const Syntax *syntax, FILE *f) {
        int width = 0;

        for (const Option *option = syntax->options; option->name; option++) {
                _cleanup_free_ char *synopsis = option_synopsis(option);

                if ((int) strlen(synopsis) > width)
                        width = (int) strlen(synopsis);
        }

        (void) fprintf(f, "Usage: fence-virtctl %s\n\n%s\n\n", syntax->usage, syntax->description);
        for (const Option *option = syntax->options; option->name; option++) {
                _cleanup_free_ char *synopsis = option_synopsis(option);

                (void) fprintf(f, "  %-*s  %s\n", width, synopsis, option->help);
        }
        if (syntax->examples)
                (void) fprintf(f, "\n%s\n", syntax->examples);
}

int options_usage_error(const Syntax *syntax) {
        print_help(syntax, stderr);
        return EXIT_USAGE;
}

static struct option *make_getopt_table(const Option *options) {
        size_t n = 0;

        while (options[n].name)
                n++;

        struct option *table = must(calloc(n + 2, sizeof(*table)));
        for (size_t i = 0; i < n; i++)
                table[i] = (struct option){
                        .name = options[i].name,
                        .has_arg = options[i].argument ? required_argument : no_argument,
                        .val = FIRST_OPTION_CODE + (int) i,
                };
        table[n] = (struct option){ .name = "help", .val = 'h' };
        return table;
}

static int store_value(const Option *option, const char *text) {
        if (option->parse)
                return option->parse(text, option->value);

        if (option->flag)
                *option->flag = true;
        else if (option->string)
                *option->string = text;
        else {
                const char **end = option->list;

                while (*end)
                        end++;
                *end = text;
        }
        return 0;
}

int options_parse(
        const Syntax *syntax, int argc, char *argv[], char ***ret_operands, size_t *ret_n_operands) {
        _cleanup_free_ struct option *table = make_getopt_table(syntax->options);

        optind = 0; /* forgets an earlier command line */
        opterr = !syntax->bad_option_message;
        for (int code; (code = getopt_long(argc, argv, "h", table, NULL)) >= 0;) {
                if (code == 'h') {
                        print_help(syntax, stdout);
                        return EXIT_SUCCESS;
                }
                if (code < FIRST_OPTION_CODE) {
                        if (syntax->bad_option_message)
                                log_error("%s", syntax->bad_option_message);
                        return EXIT_USAGE;
                }
                if (store_value(&syntax->options[code - FIRST_OPTION_CODE], optarg) < 0)
                        return EXIT_USAGE;
        }

        *ret_operands = argv + optind;
        *ret_n_operands = (size_t) (argc - optind);
        return OPTIONS_PARSED;
}
