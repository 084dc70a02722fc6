/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/spelling.h"
#include "conf/suggestion.h"
#include "util/host-map.h"

/* Keeps the closest name, and whether another is as close. */
typedef struct Guess {
        const char *written;
        Suggestion best;
        bool tied;
} Guess;

static void guess_consider(Guess *guess, const char *name) {
        Suggestion candidate = {};

        suggestion_consider(&candidate, guess->written, name);
        if (!candidate.name[0] || !host_map_is_plain(name))
                return;
        if (guess->best.name[0] && candidate.distance > guess->best.distance)
                return;
        guess->tied = guess->best.name[0] && candidate.distance == guess->best.distance;
        guess->best = candidate;
}

/* A member of any group is no candidate: the correction would let one cluster fence another. */
static void consider_domain(const HostFacts *f, Guess *guess, const char *name) {
        for (size_t i = 0; i < f->n_members; i++)
                if (streq(f->members[i].name, name))
                        return;
        if (!streq(guess->best.name, name))
                guess_consider(guess, name);
}

/* NULL unless these are all that the backend has. */
static const DomainProbe *all_domains(const HostFacts *f) {
        return f->executor.backend == BACKEND_LIBVIRT ? f->costly->libvirt : NULL;
}

/* "FILE:LINE" of each such word in the group files, or NULL. The caller frees it. */
static char *find_places(const GroupFiles *groups, GroupKey key, const char *text) {
        char *places = NULL;

        for (size_t i = 0; i < groups->n; i++) {
                const GroupFile *file = &groups->list[i];

                for (size_t k = 0; k < file->words[key].n; k++) {
                        const ConfWord *word = &file->words[key].list[k];

                        if (!streq(word->text, text))
                                continue;
                        _cleanup_free_ char *place = text_format("%s:%u", file->path, word->line);
                        text_append(&places, " and ", place);
                }
        }
        return places;
}

/* True for "web1 web2" if both are domains. */
static bool is_list_of_domains(const DomainProbe *domains, const char *member) {
        _cleanup_free_ char *copy = must(strdup(member));
        size_t n = 0;

        for (char *save = NULL, *word = strtok_r(copy, " ", &save); word;
                word = strtok_r(NULL, " ", &save), n++)
                if (!host_map_is_plain(word) || (domains && !domain_probe_find(domains, word)))
                        return false;
        return n > 1;
}

void spelling_explain_member(const HostFacts *f, const HealthMember *absent, Problem *p) {
        _cleanup_free_ char *places = find_places(&f->configuration.groups, GROUP_MEMBERS, absent->name);
        Guess guess = { .written = absent->name };

        if (!f->costly || !places)
                return;
        const DomainProbe *domains = all_domains(f);
        if (is_list_of_domains(domains, absent->name)) {
                problem_amend(p, PROBLEM_MEMBER_ABSENT_QUOTED, "places", places);
                return;
        }
        for (size_t i = 0; domains && i < domains->n; i++)
                consider_domain(f, &guess, domains->list[i].name);
        consider_domain(f, &guess, absent->nearest);
        if (guess.best.name[0] && !guess.tied)
                problem_amend(
                        p, PROBLEM_MEMBER_ABSENT_MISSPELLED, "meant", guess.best.name, "places", places);
}

void spelling_explain_key(const HostFacts *f, Problem *p) {
        _cleanup_free_ char *written = text_format("key:%s", p->subject);
        _cleanup_free_ char *places = find_places(&f->configuration.groups, GROUP_SOURCES, written);
        Guess guess = { .written = p->subject };

        if (!f->costly || !places)
                return;
        for (size_t i = 0; i < f->costly->configuration.n_key_names; i++)
                guess_consider(&guess, f->costly->configuration.key_names[i]);
        if (guess.best.name[0] && !guess.tied && guess.best.distance > 0)
                problem_amend(p, PROBLEM_KEY_MISSING_MISSPELLED, "meant", guess.best.name, "places", places);
}
