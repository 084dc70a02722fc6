/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/options.h"
#include "basic/log.h"
#include "conf/suggestion.h"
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

static void print_help(const Syntax *syntax) {
        int width = 0;

        for (const Option *option = syntax->options; option->name; option++) {
                _cleanup_free_ char *synopsis = option_synopsis(option);

                if ((int) strlen(synopsis) > width)
                        width = (int) strlen(synopsis);
        }

        printf("Usage: fence-virtctl %s\n\n%s\n\n", syntax->usage, syntax->description);
        for (const Option *option = syntax->options; option->name; option++) {
                _cleanup_free_ char *synopsis = option_synopsis(option);

                printf("  %-*s  %s\n", width, synopsis, option->help);
        }
        if (syntax->examples)
                printf("\n%s\n", syntax->examples);
}

int options_error(const Syntax *syntax, const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        _cleanup_free_ char *message = text_vformat(format, arguments);
        va_end(arguments);
        log_error("%s For help, run: fence-virtctl %.*s --help", message, (int) strcspn(syntax->usage, " "),
                syntax->usage);
        return EXIT_USAGE;
}

int options_usage_error(const Syntax *syntax) {
        return options_error(syntax, "Missing or invalid arguments.");
}

/* code: of getopt_long(). word: the last one that it has read. Its value is not shown. */
static int refuse_option(const Syntax *syntax, int code, const char *word) {
        Suggestion nearest = {};

        if (syntax->bad_option_message) {
                log_error("%s", syntax->bad_option_message);
                return EXIT_USAGE;
        }
        if (optopt >= FIRST_OPTION_CODE)
                return options_error(syntax, "--%s %s.", syntax->options[optopt - FIRST_OPTION_CODE].name,
                        code == ':' ? "requires an argument" : "takes no argument");
        if (optopt != 0 && optopt != 'h')
                return options_error(syntax, "Unknown option -%c.", optopt);

        _cleanup_free_ char *name = must(strndup(word, strcspn(word, "=")));
        for (const Option *option = syntax->options; option->name; option++)
                suggestion_consider(&nearest, name + strspn(name, "-"), option->name);
        if (nearest.name[0])
                return options_error(syntax, "Unknown option %s. Did you mean --%s?", name, nearest.name);
        return options_error(syntax, "Unknown option %s.", name);
}

static int check_operands(const Syntax *syntax, char *const *operands, size_t n) {
        size_t i = 0;

        for (const char *name = syntax->operands; *name; i++) {
                size_t length = strcspn(name, " ");

                if (i >= n && *name != '[')
                        return options_error(syntax, "%.*s is missing.", (int) strcspn(name, " ."), name);
                if (memchr(name, '.', length))
                        return OPTIONS_PARSED;
                name += length + strspn(name + length, " ");
        }
        return i < n ? options_error(syntax, "Unexpected argument \"%s\".", operands[i]) : OPTIONS_PARSED;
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
        for (int code; (code = getopt_long(argc, argv, ":h", table, NULL)) >= 0;) {
                if (code == 'h') {
                        print_help(syntax);
                        return EXIT_SUCCESS;
                }
                if (code < FIRST_OPTION_CODE)
                        return refuse_option(syntax, code, argv[optind - 1]);
                if (store_value(&syntax->options[code - FIRST_OPTION_CODE], optarg) < 0)
                        return EXIT_USAGE;
        }

        size_t n = (size_t) (argc - optind);
        int r = syntax->operands ? check_operands(syntax, argv + optind, n) : OPTIONS_PARSED;
        if (r != OPTIONS_PARSED)
                return r;
        *ret_operands = argv + optind;
        *ret_n_operands = n;
        return OPTIONS_PARSED;
}
