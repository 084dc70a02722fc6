/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "problem.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
        const char *name, *label;
        Colour colour;
} severities[] = {
        [SEVERITY_FAIL] = { "fail", "FAIL  ", COLOUR_RED },
        [SEVERITY_WARN] = { "warn", "warn  ", COLOUR_YELLOW },
        [SEVERITY_OK] = { "ok", "ok    ", COLOUR_GREEN },
};

Problem *problem_add(
        Problems *all, Severity severity, const char *id, const char *subject, const char *format, ...) {
        Problem *p = must(malloc(sizeof(*p)));
        va_list arguments;

        *p = (Problem){
                .severity = severity, .id = must(strdup(id)), .subject = must(strdup(subject ? subject : ""))
        };
        va_start(arguments, format);
        p->summary = text_vformat(format, arguments);
        va_end(arguments);
        all->list = must(reallocarray(all->list, all->n + 1, sizeof(*all->list)));
        all->list[all->n++] = p;
        return p;
}

void problem_cause(Problem *p, const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        free(TAKE(p->cause, text_vformat(format, arguments)));
        va_end(arguments);
}

void problem_cure(Problem *p, const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        free(TAKE(p->cure, text_vformat(format, arguments)));
        va_end(arguments);
}

void problem_command(Problem *p, const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        char *command = text_vformat(format, arguments);
        va_end(arguments);
        p->commands = must(reallocarray(p->commands, p->n_commands + 1, sizeof(*p->commands)));
        p->commands[p->n_commands++] = command;
}

void problem_command_add(Problem *p, const char *group, const char *member) {
        /* After the last '=' comes the node. */
        _cleanup_free_ char *argument = text_format("%s%s", member, strchr(member, '=') ? "=" : ""),
                            *quoted_group = shell_quote(group), *quoted = shell_quote(argument);

        problem_command(p, "fence-virtctl add %s%s %s", *group == '-' || *member == '-' ? "-- " : "",
                quoted_group, quoted);
}

size_t problems_count(const Problems *all, Severity severity) {
        size_t n = 0;

        for (size_t i = 0; i < all->n; i++)
                n += all->list[i]->severity == severity;
        return n;
}

void problem_print(const Problem *p) {
        output_labelled(severities[p->severity].colour, severities[p->severity].label, "%s", p->summary);
        if (p->cause)
                output_line("      cause  %s", p->cause);
        if (p->cure)
                output_line("      cure   %s", p->cure);
        for (size_t i = 0; i < p->n_commands; i++)
                output_line("      %-6s %s", i == 0 && !p->cure ? "cure" : "", p->commands[i]);
}

void problems_put(json_object *parent, const char *key, const Problems *all) {
        json_object *array = put_array(parent, key);

        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];
                json_object *o = put_object(array, NULL);

                put_string(o, "id", p->id);
                put_string(o, "severity", severities[p->severity].name);
                put_string(o, "subject", p->subject);
                put_string(o, "summary", p->summary);
                put_string(o, "cause", p->cause ? p->cause : "");
                put_string(o, "cure", p->cure ? p->cure : "");
                json_object *commands = put_array(o, "commands");
                for (size_t k = 0; k < p->n_commands; k++)
                        put_string(commands, NULL, p->commands[k]);
        }
}

static void problem_free(Problem *p) {
        for (size_t k = 0; k < p->n_commands; k++)
                free(p->commands[k]);
        free(p->commands);
        free(p->id);
        free(p->subject);
        free(p->summary);
        free(p->cause);
        free(p->cure);
        free(p);
}

void problems_remove(Problems *all, const Problem *p) {
        size_t n = 0;

        for (size_t i = 0; i < all->n; i++)
                if (all->list[i] == p)
                        problem_free(all->list[i]);
                else
                        all->list[n++] = all->list[i];
        all->n = n;
}

void problems_done(Problems *all) {
        for (size_t i = 0; i < all->n; i++)
                problem_free(all->list[i]);
        free(all->list);
        *all = (Problems){};
}
