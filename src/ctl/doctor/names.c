/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the line of a member or key that does not exist, and the name that was probably meant. */

#include "doctor/checks.h"
#include "doctor/sed-command.h"
#include "host-map.h"
#include "suggestion.h"

#include <string.h>

/* Keeps the closest name, and whether another is as close. */
typedef struct Guess {
        const char *written;
        Suggestion best;
        bool tied;
} Guess;

static void consider(Guess *g, const char *name) {
        Suggestion s = {};

        suggestion_consider(&s, g->written, name);
        if (!s.name[0] || !host_map_is_plain(name) || (g->best.name[0] && s.distance > g->best.distance))
                return;
        g->tied = g->best.name[0] && s.distance == g->best.distance;
        g->best = s;
}

/* A member of any group is no candidate: the correction would let one cluster fence another. */
static void consider_domain(const Doctor *d, Guess *g, const char *name) {
        for (size_t i = 0; i < d->health.n_members; i++)
                if (strcmp(d->health.members[i].name, name) == 0)
                        return;
        if (strcmp(g->best.name, name) != 0)
                consider(g, name);
}

static bool has_only_local_domains(const Doctor *d) {
        return d->domains && strcmp(d->health.backend, "libvirt") == 0;
}

static int consider_key(const char *path, const char *stem, void *userdata) {
        if (!strstr(stem, ".next") && strcmp(stem, "amqp") != 0)
                consider(userdata, stem);
        return 0;
}

/* Returns the number of words that the commands replace. */
static size_t replace_words(
        const Doctor *d, Problem *p, GroupKey key, const char *written, const char *replacement) {
        size_t n = 0;

        for (size_t i = 0; i < d->groups.n; i++) {
                const GroupFile *g = &d->groups.list[i];

                /* backwards, so that a command does not shift the matches of the next */
                for (size_t k = g->words[key].n; k-- > 0;) {
                        const ConfWord *w = &g->words[key].list[k];
                        _cleanup_free_ char *command =
                                strcmp(w->text, written) == 0
                                        ? sed_command(g->path, g->text, w->start, w->end, replacement)
                                        : NULL;

                        if (!command)
                                continue;
                        if (n++ == 0)
                                doctor_clear_commands(p);
                        problem_command(p, "%s", command);
                }
        }
        if (n > 0)
                problem_command(p, RELOAD_COMMAND);
        return n;
}

/* True for "web1 web2" if both are domains. */
static bool is_list_of_domains(const Doctor *d, const char *member) {
        _cleanup_free_ char *copy = must(strdup(member));
        size_t n = 0;

        for (char *save = NULL, *word = strtok_r(copy, " ", &save); word;
                word = strtok_r(NULL, " ", &save), n++)
                if (!host_map_is_plain(word) ||
                        (has_only_local_domains(d) && !domain_probe_find(d->domains, word)))
                        return false;
        return n > 1;
}

static void refine_member(const Doctor *d, Problem *p) {
        const HealthMember *m = doctor_find_member(d, p->subject);
        Guess g = { .written = p->subject };

        if (is_list_of_domains(d, p->subject) &&
                replace_words(d, p, GROUP_MEMBERS, p->subject, p->subject) > 0) {
                problem_cause(p, "the quotes in Members= make one name of several");
                problem_cure(p, "remove the quotes");
                return;
        }
        for (size_t i = 0; has_only_local_domains(d) && i < d->domains->n; i++)
                consider_domain(d, &g, d->domains->list[i].name);
        if (m)
                consider_domain(d, &g, m->nearest);
        if (g.best.name[0] && !g.tied && replace_words(d, p, GROUP_MEMBERS, p->subject, g.best.name) > 0)
                problem_cure(p,
                        "if you meant %s, which is in no group, correct the name. The group can then fence that domain",
                        g.best.name);
}

static void refine_key(const Doctor *d, Problem *p) {
        Guess g = { .written = p->subject };

        (void) conf_each_file(CONFDIR "/keys", ".key", consider_key, &g);
        if (!g.best.name[0] || g.tied || g.best.distance == 0)
                return;
        _cleanup_free_ char *written = text_format("key:%s", p->subject),
                            *meant = text_format("key:%s", g.best.name);
        if (replace_words(d, p, GROUP_SOURCES, written, meant) > 0)
                problem_cure(p,
                        "if you meant %s, correct the name. Every holder of that key can then fence the group",
                        meant);
}

void doctor_check_names(Doctor *d) {
        for (size_t i = 0; i < d->health.problems.n; i++) {
                Problem *p = d->health.problems.list[i];

                if (strcmp(p->id, "member-absent") == 0)
                        refine_member(d, p);
                else if (strcmp(p->id, "key-missing") == 0)
                        refine_key(d, p);
        }
}
