/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/slips.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "conf/suggestion.h"
#include "policy/policy.h"
#include "protocol/wire.h"
#include "state/paths.h"

#include <limits.h>
#include <stdarg.h>

enum { SLIPS_MAX = 20 };

typedef struct Search {
        SlipHandler handler;
        void *userdata;
        unsigned n_found;
} Search;

static _printf_(4, 5) void report(Search *s, const char *path, unsigned line, const char *format, ...) {
        ConfError slip;
        char message[sizeof(slip.message)];
        va_list ap;

        if (s->n_found++ >= SLIPS_MAX)
                return;
        va_start(ap, format);
        (void) vsnprintf(message, sizeof(message), format, ap);
        va_end(ap);
        (void) conf_refuse(&slip, path, line, "%s", message);
        s->handler(&slip, s->userdata);
}

/* Files that are ignored */

/* The length of the name without an ending that was probably meant as ".conf", or 0. Other endings mark backups and disabled files. */
static size_t stem_length(const char *name) {
        static const char *const endings[] = { "", ".conf", ".conf.txt", ".cfg", ".cnf", ".config", ".group",
                ".ini" };

        for (size_t i = 0; i < ELEMENTSOF(endings); i++) {
                size_t n = strlen(name), k = strlen(endings[i]);

                if (n > k && strcasecmp(name + n - k, endings[i]) == 0 && (k > 0 || !strpbrk(name, ".~#")))
                        return n - k;
        }
        return 0;
}

static bool has_section(const char *path) {
        _cleanup_free_ char *text = NULL;

        return state_read_path(path, CONF_FILE_MAX, &text) > 0 &&
               (*text == '[' || strstr(text, "\n[") || starts_with(text, "\xef\xbb\xbf["));
}

static int check_ending(const char *path, const char *name, void *userdata) {
        size_t n = stem_length(name);
        char meant[PATH_MAX];

        (void) snprintf(meant, sizeof(meant), "%.*s.conf", (int) (strlen(path) - strlen(name) + n), path);
        if (n > 0 && access(meant, F_OK) < 0 && has_section(path))
                report(userdata, path, 0,
                        "the file is ignored, because its name does not end in .conf; rename it to %.*s.conf",
                        (int) n, name);
        return 0;
}

static int check_place(const char *path, const char *stem, void *userdata) {
        static const char *const known[] = { CONFDIR "/fence-virt.conf", AMQP_CONF, CHANNELS_PATH,
                DELEGATE_CONF, MANAGER_CONF, POWER_CONF };
        const char *name = strrchr(path, '/') + 1;
        Suggestion nearest = {};

        for (size_t i = 0; i < ELEMENTSOF(known); i++) {
                if (streq(name, known[i] + sizeof(CONFDIR)))
                        return 0;
                suggestion_consider(&nearest, name, known[i] + sizeof(CONFDIR));
        }
        report(userdata, path, 0, "no program reads a file of this name; %s%s%s",
                nearest.name[0] ? "did you mean "
                                : "groups belong in groups.d, and settings in fence-virt.conf.d",
                nearest.name, nearest.name[0] ? "?" : "");
        return 0;
}

/* Groups */

/* A word of Nodes=, split in place. */
typedef struct Pair {
        const char *domain, *node;
        unsigned line;
} Pair;

static int compare_words(const void *a, const void *b) {
        return strcmp(((const ConfWord *) a)->text, ((const ConfWord *) b)->text);
}

/* Pacemaker ignores the case of node names. */
static int compare_nodes(const void *a, const void *b) {
        const Pair *x = a, *y = b;

        return strcasecmp(x->node, y->node) ?: strcmp(x->domain, y->domain);
}

static int compare_domains(const void *a, const void *b) {
        return strcmp(((const Pair *) a)->domain, ((const Pair *) b)->domain) ?: compare_nodes(a, b);
}

static bool is_name(const char *word) {
        return !conf_list_is_uuid(word) && !policy_word_is_label(word);
}

/* members: sorted. */
static bool is_member(const ConfWords *members, const char *word) {
        return bsearch(&(ConfWord){ .text = (char *) word }, members->list, members->n, sizeof(ConfWord),
                compare_words);
}

static void check_members(Search *s, const char *path, const ConfWords *members) {
        for (const ConfWord *m = members->list; m < members->list + members->n; m++)
                if (starts_with(m->text, "key:") || starts_with(m->text, "cid:"))
                        report(s, path, m->line,
                                "Members=: %.64s is taken as the name of a domain; a requester belongs in Sources=",
                                m->text);
                else if (is_name(m->text) && strchr(m->text, '='))
                        report(s, path, m->line,
                                "Members=: %.64s is taken as the name of a domain; DOMAIN=NODE belongs in Nodes=. If it is the name, list the UUID instead",
                                m->text);
}

/* A name in Nodes= may be that of a member that is listed by its UUID or label, and the reverse. */
static void check_pairs(Search *s, const char *path, const ConfWords *members, Pair *pairs, size_t n) {
        bool only_names = true;

        for (size_t i = 0; i < members->n; i++)
                only_names = only_names && is_name(members->list[i].text);
        for (const Pair *p = pairs; p < pairs + n; p++) {
                if (is_member(members, p->domain))
                        continue;
                if (is_member(members, p->node))
                        report(s, path, p->line,
                                "Nodes=: the order is DOMAIN=NODE, unlike in pcmk_host_map; write %.64s=%.64s",
                                p->node, p->domain);
                else if (only_names && is_name(p->domain))
                        report(s, path, p->line,
                                "Nodes=: %.64s is not in Members=; add it there, or correct its name",
                                p->domain);
        }
        qsort(pairs, n, sizeof(*pairs), compare_nodes);
        for (const Pair *p = pairs + 1; p < pairs + n; p++)
                if (strcasecmp(p[-1].node, p->node) == 0 && !streq(p[-1].domain, p->domain) &&
                        is_name(p[-1].domain) && is_name(p->domain))
                        report(s, path, p->line,
                                "Nodes=: %.64s and %.64s are both the node %.64s; give each its own",
                                p[-1].domain, p->domain, p->node);
        qsort(pairs, n, sizeof(*pairs), compare_domains);
        for (const Pair *p = pairs + 1; p < pairs + n; p++)
                if (streq(p[-1].domain, p->domain) && strcasecmp(p[-1].node, p->node) != 0)
                        report(s, path, p->line, "Nodes=: %.64s is both the node %.64s and %.64s; keep one",
                                p->domain, p[-1].node, p->node);
}

/* Sorts the members, and splits the nodes. */
static void check_nodes(Search *s, const char *path, ConfWords *members, ConfWords *nodes) {
        _cleanup_free_ Pair *pairs = calloc(nodes->n + 1, sizeof(*pairs));
        size_t n = 0;

        if (!pairs)
                return;
        for (size_t i = 0; i < nodes->n; i++) {
                char *equals = strrchr(nodes->list[i].text, '=');

                if (!equals)
                        continue;
                *equals = '\0';
                pairs[n++] = (Pair){ nodes->list[i].text, equals + 1, nodes->list[i].line };
        }
        qsort(members->list, members->n, sizeof(ConfWord), compare_words);
        check_pairs(s, path, members, pairs, n);
}

static int check_group(const char *path, const char *name, void *userdata) {
        ConfWords words[_GROUP_KEY_MAX] = {};
        _cleanup_free_ char *text = NULL;
        ssize_t size = state_read_path(path, CONF_FILE_MAX, &text);

        if (size > 0 && policy_read_group(path, text, (size_t) size, words, &(ConfError){}) >= 0 &&
                words[GROUP_MEMBERS].n > 0) {
                check_members(userdata, path, &words[GROUP_MEMBERS]);
                check_nodes(userdata, path, &words[GROUP_MEMBERS], &words[GROUP_NODES]);
        }
        for (GroupKey key = 0; key < _GROUP_KEY_MAX; key++)
                conf_words_truncate(&words[key], 0);
        return 0;
}

void slips_find(const char *directory, SlipHandler handler, void *userdata) {
        Search s = { handler, userdata };
        char path[PATH_MAX];

        (void) conf_each_file(directory, ".conf", check_place, &s);
        (void) snprintf(path, sizeof(path), "%s/fence-virt.conf.d", directory);
        (void) conf_each_file(path, "", check_ending, &s);
        (void) snprintf(path, sizeof(path), "%s/groups.d", directory);
        (void) conf_each_file(path, "", check_ending, &s);
        (void) conf_each_file(path, ".conf", check_group, &s);
}

static void log_slip(const ConfError *slip, void *userdata) {
        char text[CONF_ERROR_SIZE];

        log_warning("%s", conf_error_format(slip, text, sizeof(text)));
}

void slips_log(const char *directory) {
        slips_find(directory, log_slip, NULL);
}
