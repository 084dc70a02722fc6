/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "problems/problem.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

static const struct {
        const char *name, *label;
        Colour colour;
} severities[] = {
        [SEVERITY_FAIL] = { "fail", "FAIL  ", COLOUR_RED },
        [SEVERITY_WARN] = { "warn", "warn  ", COLOUR_YELLOW },
        [SEVERITY_OK] = { "ok", "ok    ", COLOUR_GREEN },
};

static const char *const limit_names[_LIMIT_MAX] = {
        [LIMIT_REQUEST] = "request",
        [LIMIT_STOPPED_GUEST] = "stopped-guest",
        [LIMIT_RESTART] = "restart",
};

const char *severity_name(Severity severity) {
        return severities[severity].name;
}

const char *format_decimal(char buffer[static DECIMAL_SIZE], uint64_t n) {
        (void) snprintf(buffer, DECIMAL_SIZE, "%" PRIu64, n);
        return buffer;
}

static const char *find_argument(const Problem *p, const char *const arguments[], const char *name) {
        if (streq(name, "subject"))
                return p->subject;
        for (size_t i = 0; arguments[i]; i += 2)
                if (streq(arguments[i], name))
                        return arguments[i + 1];
        return NULL;
}

/* Fills in a text of the table. Returns NULL for a command that lacks an argument. */
static char *expand(const Problem *p, const char *template, const char *const arguments[], bool is_command) {
        _cleanup_free_ char *copy = must(strdup(template)), *text = NULL;

        for (char *rest = copy;;) {
                text_append(&text, "", strsep(&rest, "{"));
                if (!rest)
                        return TAKE(text, NULL);

                char *modifier = strsep(&rest, "}");
                const char *value = find_argument(p, arguments, strsep(&modifier, ":"));
                if (!value && is_command)
                        return NULL;

                _cleanup_free_ char *quoted = shell_quote(value ?: "");
                text_append(&text, "", is_command || modifier ? quoted : value ?: "");
        }
}

void problem_command_take(Problem *p, char *command) {
        p->commands = must(array_grow(p->commands, p->n_commands, sizeof(*p->commands)));
        p->commands[p->n_commands++] = command;
}

static void clear_commands(Problem *p) {
        while (p->n_commands > 0)
                free(p->commands[--p->n_commands]);
}

static void apply_type(Problem *p, const ProblemType *type, const char *const arguments[]) {
        if (type->summary)
                free(TAKE(p->summary, expand(p, type->summary, arguments, false)));
        if (type->cause)
                free(TAKE(p->cause, expand(p, type->cause, arguments, false)));
        if (type->cure) {
                free(TAKE(p->cure, expand(p, type->cure, arguments, false)));
                p->ends_by_itself = type->ends_by_itself;
        }
        if (type->cure || type->action)
                free(TAKE(p->action, type->action ? expand(p, type->action, arguments, false) : NULL));

        clear_commands(p);
        _cleanup_free_ char *lines = type->commands ? must(strdup(type->commands)) : NULL;
        for (char *rest = lines; rest;) {
                char *command = expand(p, strsep(&rest, "\n"), arguments, true);

                if (command)
                        problem_command_take(p, command);
        }
}

static void append(Problems *all, Problem *p) {
        all->list = must(array_grow(all->list, all->n, sizeof(*all->list)));
        all->list[all->n++] = p;
}

static Problem *problem_new(Problems *all, ProblemKey key, const char *id, const char *subject) {
        Problem *p = must(calloc(1, sizeof(*p)));

        p->kind = problem_key_kind(key);
        p->key = key;
        p->id = must(strdup(id ?: problem_type(p->kind)->name));
        p->subject = must(strdup(subject));
        append(all, p);
        return p;
}

Problem *problem_add_full(
        Problems *all, ProblemKey key, const char *subject, const char *const arguments[]) {
        Problem *p = problem_new(all, key, NULL, subject);

        assert(p->kind != PROBLEM_UNKNOWN);
        p->severity = problem_type(key)->severity;
        p->limit = problem_type(key)->limit;
        apply_type(p, problem_type(p->kind), arguments);
        if (key != p->kind)
                apply_type(p, problem_type(key), arguments);
        return p;
}

Problem *problem_add_unknown(Problems *all, const char *id, const char *subject, const char *detail) {
        Problem *p = problem_new(all, PROBLEM_UNKNOWN, id, subject);

        problem_amend(p, PROBLEM_UNKNOWN, "id", id, "detail", detail);
        return p;
}

void problems_move(Problems *all, Problems *from) {
        for (size_t i = 0; i < from->n; i++)
                append(all, from->list[i]);
        free(from->list);
        *from = (Problems){};
}

void problem_set_warning(Problem *p, Limit limit) {
        assert(p->severity != SEVERITY_OK);
        p->severity = SEVERITY_WARN;
        p->limit = limit;
}

Problem *problem_add_copy(Problems *all, const Problem *original) {
        Problem *p = problem_new(all, original->key, original->id, original->subject);

        p->severity = original->severity;
        p->limit = original->limit;
        p->summary = must(strdup(original->summary));
        p->cause = original->cause ? must(strdup(original->cause)) : NULL;
        p->host = original->host ? must(strdup(original->host)) : NULL;
        p->cure = original->cure ? must(strdup(original->cure)) : NULL;
        p->action = original->action ? must(strdup(original->action)) : NULL;
        p->ends_by_itself = original->ends_by_itself;
        for (size_t i = 0; i < original->n_commands; i++)
                problem_command_take(p, must(strdup(original->commands[i])));
        return p;
}

/* A later release may have a limit that this one lacks. */
static Limit read_limit(json_object *entry) {
        const char *name = get_string(entry, "limit");

        for (Limit limit = LIMIT_REQUEST; limit < _LIMIT_MAX; limit++)
                if (streq(name, limit_names[limit]))
                        return limit;
        return *name ? LIMIT_REQUEST : LIMIT_NONE;
}

ProblemKey problem_entry_kind(json_object *entry) {
        return problem_key_kind(problem_key_from_string(get_string(entry, "id")));
}

Problem *problem_add_remote(Problems *all, const char *host, json_object *entry) {
        Problem *p = problem_new(
                all, problem_entry_kind(entry), get_string(entry, "id"), get_string(entry, "subject"));
        json_object *commands = json_object_object_get(entry, "commands");
        const char *cause = get_string(entry, "cause"), *cure = get_string(entry, "cure");

        p->severity = streq(get_string(entry, "severity"), severities[SEVERITY_WARN].name) ? SEVERITY_WARN
                                                                                           : SEVERITY_FAIL;
        p->limit = read_limit(entry);
        p->ends_by_itself = p->kind != PROBLEM_UNKNOWN && problem_type(p->kind)->ends_by_itself;
        p->host = must(strdup(host));
        p->summary = must(strdup(get_string(entry, "summary")));
        p->cause = *cause ? must(strdup(cause)) : NULL;
        p->cure = *cure ? must(strdup(cure)) : NULL;
        for (size_t i = 0; i < array_length(commands); i++)
                problem_command_take(
                        p, must(strdup(get_string(json_object_array_get_idx(commands, i), NULL))));
        return p;
}

void problem_amend_full(Problem *p, ProblemKey key, const char *const arguments[]) {
        apply_type(p, problem_type(key), arguments);
        if (problem_key_kind(key) == p->kind)
                p->key = key;
}

void problem_command_add(Problem *p, const char *group, const char *member) {
        /* After the last '=' comes the node. */
        _cleanup_free_ char *argument = text_format("%s%s", member, strchr(member, '=') ? "=" : ""),
                            *quoted_group = shell_quote(group), *quoted = shell_quote(argument);

        problem_command_take(p, text_format("fence-virtctl add %s%s %s",
                                        *group == '-' || *member == '-' ? "-- " : "", quoted_group, quoted));
}

const Problem *problems_find(const Problems *all, ProblemKey kind, const char *subject) {
        for (size_t i = 0; i < all->n; i++)
                if (!all->list[i]->host && all->list[i]->kind == kind &&
                        (!subject || streq(all->list[i]->subject, subject)))
                        return all->list[i];
        return NULL;
}

size_t problems_count(const Problems *all, Severity severity) {
        size_t n = 0;

        for (size_t i = 0; i < all->n; i++)
                n += all->list[i]->severity == severity;
        return n;
}

size_t problems_count_roots(const Problems *all, Severity severity) {
        size_t n = 0;

        for (size_t i = 0; i < all->n; i++)
                n += all->list[i]->severity == severity && !all->list[i]->root;
        return n;
}

char *problems_describe_limits(const Problems *all) {
        const char *clauses[_LIMIT_MAX] = {};
        char *text = NULL;

        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];
                Limit limit = problem_limit(p);

                if (limit == LIMIT_STOPPED_GUEST)
                        clauses[limit] = "a stopped guest could not be fenced";
                else if (limit == LIMIT_RESTART)
                        clauses[limit] = "a rebooted guest may not come back";
                else if (limit == LIMIT_REQUEST &&
                         (!clauses[limit] || strcmp(p->summary, clauses[limit]) < 0))
                        clauses[limit] = p->summary;
        }
        for (Limit limit = LIMIT_REQUEST; limit < _LIMIT_MAX; limit++)
                if (clauses[limit])
                        text_append(&text, ", and ", clauses[limit]);
        return text;
}

unsigned problem_rank(const Problem *p) {
        if (p->severity != SEVERITY_WARN)
                return p->severity == SEVERITY_FAIL ? 0 : RANK_MAX;
        return p->limit != LIMIT_NONE ? 1 : 2;
}

char *problem_title(const char *summary, const char *host) {
        const char *last_word = strrchr(summary, ' ');

        if (!host || (last_word && streq(last_word + 1, host)))
                return must(strdup(summary));
        return text_format("%s (reported by %s)", summary, host);
}

/* NULL if there is nothing to say. */
static char *format_cure(const Problem *p) {
        if (p->host && !starts_with(p->cure ?: "", "on "))
                return text_format("on %s:%s%s", p->host, p->cure ? " " : "", p->cure ?: "");
        return p->cure ? must(strdup(p->cure)) : NULL;
}

/* Cuts off the command with which a cure ends. NULL if there is none. */
static char *take_last_command(char *text) {
        size_t n = 0;

        for (const char *command = text; (command = text_find_command(command + n, &n));)
                if (!command[n]) {
                        text[command - text - 1] = '\0';
                        return must(strdup(command));
                }
        return NULL;
}

char *problem_action(const Problem *p, char **ret_command) {
        char *text = p->action ? must(strdup(p->action)) : format_cure(p), *command = NULL;

        for (size_t i = 0; i < p->n_commands; i++)
                text_append(&command, " && ", p->commands[i]);
        if (command)
                text_append(&text, p->cure ? ". " : " ", p->cure ? "Run:" : "run:");
        else if (text)
                command = take_last_command(text);
        *ret_command = command;
        return text ?: text_format("see fence-virtctl doctor");
}

static void print_effects(const Problem *p, const Problems *all) {
        for (size_t i = 0; all && i < all->n; i++) {
                const Problem *effect = all->list[i];

                if (effect->root != p)
                        continue;
                _cleanup_free_ char *title = problem_title(effect->summary, effect->host);
                output_labelled(COLOUR_NONE, "      effect ", "%s", title);
        }
}

void problem_print(const Problem *p, const Problems *all) {
        if (p->root)
                return;
        _cleanup_free_ char *cure = format_cure(p), *title = problem_title(p->summary, p->host);

        output_labelled(severities[p->severity].colour, severities[p->severity].label, "%s", title);
        if (p->cause)
                output_labelled(COLOUR_NONE, "      cause  ", "%s", p->cause);
        if (cure)
                output_labelled(COLOUR_NONE, "      cure   ", "%s", cure);
        for (size_t i = 0; i < p->n_commands; i++)
                output_line("      %-6s %s", i == 0 && !cure ? "cure" : "", p->commands[i]);
        print_effects(p, all);
}

static void put_step(json_object *steps, const char *text, const char *command) {
        json_object *step = put_object(steps, NULL);

        put_string(step, "text", text);
        put_string(step, "command", command);
}

static void put_cure(json_object *steps, const Problem *p) {
        _cleanup_free_ char *cure = format_cure(p);
        const char *rest = cure ?: "";
        size_t n = 0;

        for (const char *found; (found = text_find_command(rest, &n));) {
                _cleanup_free_ char *text = must(strndup(rest, (size_t) (found - rest) - 1)),
                                    *command = must(strndup(found, n));

                put_step(steps, text, command);
                rest = found + n + strspn(found + n, ". ");
        }
        if (*rest)
                put_step(steps, rest, NULL);
        for (size_t i = 0; i < p->n_commands; i++)
                put_step(steps, "", p->commands[i]);
}

void problems_put_shown(json_object *screen, const Problems *all) {
        json_object *array = put_array(screen, "problems");

        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];

                if (p->root)
                        continue;
                _cleanup_free_ char *title = problem_title(p->summary, p->host);
                json_object *o = put_object(array, NULL), *effects = put_array(o, "effects");
                put_string(o, "severity", severities[p->severity].name);
                put_string(o, "title", title);
                put_string(o, "cause", p->cause);
                put_cure(put_array(o, "cure"), p);
                for (size_t k = 0; k < all->n; k++)
                        if (all->list[k]->root == p) {
                                _cleanup_free_ char *effect =
                                        problem_title(all->list[k]->summary, all->list[k]->host);

                                put_string(effects, NULL, effect);
                        }
        }
}

json_object *problem_put(json_object *array, const Problem *p) {
        json_object *o = put_object(array, NULL);
        _cleanup_free_ char *cure = format_cure(p);

        /* Programs take an ID for the state of the host that they have asked. */
        put_string(o, "id", p->host ? "on-other-host" : p->id);
        put_string(o, "severity", severities[p->severity].name);
        put_string(o, "limit", limit_names[problem_limit(p)]);
        put_string(o, "subject", p->subject);
        put_string(o, "summary", p->summary);
        put_string(o, "cause", p->cause ? p->cause : "");
        put_string(o, "cure", cure ? cure : "");
        put_string(o, "host", p->host);
        put_string(o, "host_id", p->host ? p->id : NULL);
        /* Programs run "commands" where they have asked. */
        json_object *here = put_array(o, "commands"), *there = put_array(o, "host_commands");
        for (size_t k = 0; k < p->n_commands; k++)
                put_string(p->host ? there : here, NULL, p->commands[k]);
        return o;
}

void problems_put(json_object *parent, const char *key, const Problems *all) {
        json_object *array = put_array(parent, key);

        for (size_t i = 0; i < all->n; i++) {
                json_object *entry = problem_put(array, all->list[i]);

                put_null(entry, "follows_from");
                for (size_t k = 0; k < all->n; k++)
                        if (all->list[k] == all->list[i]->root)
                                put_number(entry, "follows_from", (int64_t) k);
        }
}

static void problem_free(Problem *p) {
        clear_commands(p);
        free(p->commands);
        free(p->id);
        free(p->subject);
        free(p->summary);
        free(p->cause);
        free(p->cure);
        free(p->action);
        free(p->host);
        free(p);
}

void problems_done(Problems *all) {
        for (size_t i = 0; i < all->n; i++)
                problem_free(all->list[i]);
        free(all->list);
        *all = (Problems){};
}
