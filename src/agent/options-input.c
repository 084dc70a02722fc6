/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Parses the parameters on standard input, as Pacemaker passes them and as people type them. */

#include "log.h"
#include "options-table.h"

#include <string.h>
#include <strings.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

/* Parameters that are evaluated together, after the last line: Pacemaker writes them in no particular order. */
typedef enum Deferred { PLUG, PORT, DOMAIN, NODENAME, ACTION, OPTION, N_DEFERRED } Deferred;

static const char *const deferred_names[N_DEFERRED] = { "plug", "port", "domain", "nodename", "action",
        "option" };

typedef struct Input {
        const char *values[N_DEFERRED];
        unsigned line;
        unsigned doubtful_line; /* the first ignored line that may have been meant as the action */
} Input;

/* Returns the length of the blank at the start of the text, or 0. A byte order mark counts as one. */
static size_t blank_length(const char *s) {
        static const char *const blanks[] = { " ", "\t", "\v", "\f", "\xc2\xa0", "\xef\xbb\xbf" };

        for (size_t i = 0; i < ELEMENTSOF(blanks); i++)
                if (strncmp(s, blanks[i], strlen(blanks[i])) == 0)
                        return strlen(blanks[i]);
        return 0;
}

static char *strip(char *s) {
        size_t n;

        while ((n = blank_length(s)) > 0)
                s += n;
        char *end = s;
        for (char *p = s; *p; p += n > 0 ? n : 1) {
                n = blank_length(p);
                if (n == 0)
                        end = p + 1;
        }
        *end = 0;
        return s;
}

static int log_two_domains(void) {
        return log_error_errno(EINVAL, "Domain/UUID may not be specified more than once");
}

static int defer(Input *in, Deferred d, const char *value) {
        bool is_action = d == ACTION || d == OPTION;

        if (!*value && !is_action)
                return 0;
        if (in->values[d] && is_action && strcasecmp(in->values[d], value) != 0)
                return log_error_errno(EINVAL, "Line %u: %s=%s contradicts the earlier %s=%s; remove one",
                        in->line, deferred_names[d], value, deferred_names[d], in->values[d]);
        if (in->values[d] && d <= DOMAIN && strcmp(in->values[d], value) != 0)
                return log_two_domains();
        in->values[d] = value;
        return 0;
}

static void doubt(Input *in) {
        if (in->doubtful_line == 0)
                in->doubtful_line = in->line;
}

static void ignore_unknown(Input *in, const char *name, const char *value) {
        log_error("Parse error: Ignoring unknown option '%s'", name);
        if (!value || name[strspn(name, NAME_CHARACTERS)] || strncasecmp(name, "act", strlen("act")) == 0 ||
                options_is_action(value))
                doubt(in);
}

static int parse_parameter(Input *in, Options *o, char *line) {
        char *name = strip(line), *value = strchr(name, '=');

        if (!*name || *name == '#')
                return 0;
        if (value) {
                *value++ = 0;
                name = strip(name);
                value = strip(value);
                if (strcasestr(value, "action=")) /* several parameters on one line */
                        doubt(in);
        }
        /* Older cluster managers add these. */
        if (strcasecmp(name, "self") == 0 || strcasecmp(name, "agent") == 0)
                return 0;
        for (Deferred d = 0; d < N_DEFERRED; d++)
                if (strcasecmp(name, deferred_names[d]) == 0 && (value || d == NODENAME))
                        return defer(in, d, value ? value : "");
        const OptionRow *row = option_by_name(o->program, name);
        if (!row) {
                ignore_unknown(in, name, value);
                return 0;
        }
        if (!value && row->argument)
                return log_error_errno(
                        EINVAL, "Line %u: %s has no value; write %s=VALUE", in->line, name, name);
        /* Pacemaker passes a parameter that was cleared with an empty value. */
        return value && !*value ? 0 : row->parse(row, value, o);
}

static bool is_same(const char *a, const char *b) {
        return a && b && strcmp(a, b) == 0;
}

/* Unless the device has that very parameter, Pacemaker adds the node's name or its entry in pcmk_host_map: as port= up
 * to 3.0.0, and as plug= since 3.0.1. Only the name can be told from a configured value. */
static void drop_added_domain(Input *in) {
        const char **v = in->values;

        for (Deferred d = PLUG; d <= PORT; d++)
                if (is_same(v[d], v[NODENAME]) && (v[d == PLUG ? PORT : PLUG] || v[DOMAIN])) {
                        v[d] = NULL;
                        return;
                }
}

static int take_domain(Input *in, Options *o) {
        Deferred chosen = N_DEFERRED;

        drop_added_domain(in);
        for (Deferred d = PLUG; d <= DOMAIN; d++) {
                if (!in->values[d])
                        continue;
                if (chosen == N_DEFERRED)
                        chosen = d;
                if (is_same(in->values[d], in->values[chosen]))
                        continue;
                int r = log_two_domains();
                if (in->values[NODENAME])
                        log_error("%s=%s contradicts %s=%s. Name the domain of %s only in pcmk_host_map, or "
                                  "only in one parameter of the device",
                                deferred_names[chosen], in->values[chosen], deferred_names[d], in->values[d],
                                in->values[NODENAME]);
                (void) parse_target(NULL, in->values[chosen], o); /* or it would be reported as missing */
                return r;
        }
        return chosen == N_DEFERRED ? 0 : parse_target(NULL, in->values[chosen], o);
}

/* action= wins over its old name, which Pacemaker would pass on from the device even for "monitor". */
static int take_action(const Input *in, Options *o) {
        const char *action = in->values[ACTION] ? in->values[ACTION] : in->values[OPTION];

        if (action)
                return parse_action(NULL, action, o);
        if (in->doubtful_line > 0)
                return log_error_errno(EINVAL,
                        "Line %u is not understood and there is no action=, so the default (reboot) is not used. "
                        "Write one NAME=VALUE on each line, such as action=status",
                        in->doubtful_line);
        return 0;
}

unsigned options_parse_input(Options *o, char *text) {
        unsigned n_errors = 0;
        Input in = {};

        while (*text) {
                char *line = text, *end = text + strcspn(text, "\r\n");

                text = end + (*end != 0) + (end[0] == '\r' && end[1] == '\n');
                *end = 0;
                in.line++;
                n_errors += parse_parameter(&in, o, line) < 0;
        }
        n_errors += take_action(&in, o) < 0;
        n_errors += take_domain(&in, o) < 0;
        if (o->program->multicast)
                o->optional_host = TAKE(o->host, NULL);
        /* "dynamic" asks Pacemaker to fill in the node. */
        o->list_target_only = o->target && strcasecmp(o->target, "dynamic") != 0;
        return n_errors;
}
