/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-files.h"

#include "setup/connect-nodes.h"

typedef struct AllFiles {
        SiteFiles of_host[NODES_MAX];
} AllFiles;

static void all_files_done(AllFiles *all) {
        for (size_t i = 0; i < NODES_MAX; i++)
                site_files_done(&all->of_host[i]);
}

static bool has_established(const ConnectPlan *p) {
        FOR_EACH_HOST(h, p)
                if (h->is_established)
                        return true;
        return false;
}

static bool is_joining(const ConnectHost *h) {
        return h->wish == WISH_CONNECTED && !h->is_established;
}

static bool is_named(const ConnectPlan *p, uint32_t node) {
        FOR_EACH_HOST(h, p)
                if (h->node && h->node->id == node)
                        return true;
        return false;
}

/* A host that is not named may have removed a key which the source still has. */
static char *check_unnamed_hosts(Connect *c, size_t source) {
        const ConnectPlan *p = &c->plan;
        json_object *status = connect_find_unnamed(p) ? site_ask_status(&c->site.hosts[source]) : NULL,
                    *problems = json_object_object_get(status, "problems");
        char *why = NULL;

        for (size_t i = 0; !why && i < array_length(problems); i++) {
                json_object *problem = json_object_array_get_idx(problems, i);
                const char *id = get_string(problem, "id");

                if ((streq(id, "keys-differ") || streq(id, "groups-differ")) &&
                        !is_named(p, nodes_find(&p->nodes, get_string(problem, "subject"))))
                        why = text_format(
                                "%s reports: %s. So it is not known what a new host should get. Name all hosts, or correct that first.",
                                p->hosts[source].name, get_string(problem, "summary"));
        }
        json_object_put(status);
        return why;
}

static bool was_removed(const ConnectHost *h) {
        return !h->is_established && host_has(h, "been-removed");
}

static bool has_other_source(const ConnectPlan *p) {
        for (size_t i = 0; i < p->n; i++)
                if (host_stays(&p->hosts[i]) && p->hosts[i].facts.data && !was_removed(&p->hosts[i]))
                        return true;
        return false;
}

/* A host that was removed has kept its groups, but not their keys. */
static bool has_whole_groups(const ConnectPlan *p, const AllFiles *all, size_t host) {
        if (was_removed(&p->hosts[host]) && has_other_source(p))
                return false;
        for (size_t i = 0; i < p->n; i++)
                if (host_stays(&p->hosts[i]) &&
                        site_files_lack_key_of(&all->of_host[host], &all->of_host[i]))
                        return false;
        return site_files_have_kind(&all->of_host[host], FILE_GROUP);
}

/* The sources are the established hosts; without any, those that have groups. */
static char *plan_copies(Connect *c, const AllFiles *all) {
        ConnectPlan *p = &c->plan;
        SiteFiles sources[NODES_MAX]; /* borrowed */
        size_t n = 0, n_takers = 0;

        for (size_t i = 0; i < p->n; i++) {
                c->gives_files[i] = has_established(p)
                                            ? p->hosts[i].is_established
                                            : host_stays(&p->hosts[i]) && has_whole_groups(p, all, i);
                if (c->gives_files[i])
                        sources[n++] = all->of_host[i];
                else
                        n_takers += is_joining(&p->hosts[i]);
        }
        if (n == 0 || n_takers == 0 || p->nodes.n == 1)
                return NULL;
        char *why = copy_check_sources(sources, n);
        for (size_t i = 0; !why && i < p->n; i++)
                why = p->hosts[i].is_established ? check_unnamed_hosts(c, i) : NULL;
        for (size_t i = 0; !why && i < p->n; i++)
                if (!c->gives_files[i] && is_joining(&p->hosts[i]) &&
                        (p->hosts[i].facts.data || p->hosts[i].needs[STEP_SOCKET])) {
                        why = copy_plan_make(
                                sources, n, &all->of_host[i], &p->nodes, p->hosts[i].node, &c->copies[i]);
                        p->hosts[i].needs[STEP_COPY_FILES] = !why && c->copies[i].files.n > 0;
                        if (p->hosts[i].needs[STEP_COPY_FILES])
                                p->hosts[i].needs[STEP_DROP_ONLY_HOST_EARLY] =
                                        TAKE(p->hosts[i].needs[STEP_DROP_ONLY_HOST], false);
                }
        return why;
}

/* Such a group may be the host's own. But on a host that was removed, it may be one that the site has deleted since, and whose members could
 * fence each other again. Returns NULL or an error message. */
static char *check_unshared_groups(const Connect *c, const AllFiles *all, size_t joining) {
        const SiteFiles *own = &all->of_host[joining];
        bool is_back = was_removed(&c->plan.hosts[joining]);

        for (const SiteFile *file = own->list; file && file < own->list + own->n; file++) {
                _cleanup_free_ char *warning = NULL;

                for (size_t i = 0; file->kind == FILE_GROUP && !warning && i < c->plan.n; i++)
                        if (host_stays(&c->plan.hosts[i]) && c->plan.hosts[i].facts.data)
                                warning = copy_check_group(
                                        own, is_back, file, &all->of_host[i], &c->copies[i]);
                if (warning && is_back)
                        return TAKE(warning, NULL);
                if (warning)
                        site_warn(&c->site, &c->site.hosts[joining], warning);
        }
        return NULL;
}

static bool is_listed(const ConfList *paths, const char *path) {
        for (size_t i = 0; i < paths->n; i++)
                if (streq(paths->words[i], path))
                        return true;
        return false;
}

/* A key that only the leaving host has is its own. */
static void add_shared_keys(ConfList *paths, const SiteFiles *theirs, const SiteFiles *ours) {
        for (const SiteFile *file = theirs->list; file && file < theirs->list + theirs->n; file++)
                if (file->kind == FILE_KEY && site_files_have_key(ours, file) &&
                        !is_listed(paths, file->path))
                        (void) must(conf_list_add(paths, file->path) < 0 ? NULL : paths);
}

static char *plan_deletion(Connect *c, const AllFiles *all, size_t leaving) {
        const SiteFiles *theirs = &all->of_host[leaving];

        for (size_t i = 0; i < c->plan.n; i++) {
                const SiteFiles *ours = &all->of_host[i];

                if (!host_stays(&c->plan.hosts[i]) ||
                        (!c->plan.hosts[i].is_established && has_established(&c->plan)))
                        continue;
                add_shared_keys(&c->delete_keys[leaving], theirs, ours);
                const SiteFile *group = c->plan.hosts[leaving].before.id != 0
                                                ? site_files_find_unshared_group(ours, theirs)
                                                : NULL;
                if (group)
                        return text_format(
                                "%s differs between %s and %s, whose start gate would not hold all members. Copy that file to %s, and reload " EXECUTOR_UNIT
                                " there.",
                                group->path, ours->host, theirs->host, theirs->host);
        }
        return NULL;
}

char *connect_plan_files(Connect *c) {
        _cleanup_(all_files_done) AllFiles all = {};
        const ConnectPlan *p = &c->plan;
        bool matters = connect_plan_needs(p, STEP_DELETE_SECRETS);
        char *why = NULL;

        FOR_EACH_HOST(h, p)
                matters = matters || is_joining(h);
        for (size_t i = 0; matters && !why && i < p->n; i++) {
                const ConnectHost *h = &p->hosts[i];

                all.of_host[i].host = h->name;
                if (h->facts.data && host_has(h, "fence-virt"))
                        why = site_files_read(&c->site.hosts[i], &all.of_host[i]);
                all.of_host[i].state = h->state;
        }
        for (size_t i = 0; !why && i < p->n; i++)
                why = p->hosts[i].needs[STEP_DELETE_SECRETS] ? plan_deletion(c, &all, i) : NULL;
        if (why || !matters)
                return why;
        why = plan_copies(c, &all);
        for (size_t i = 0; !why && i < p->n; i++) {
                char *refusal = is_joining(&p->hosts[i]) ? check_unshared_groups(c, &all, i) : NULL;

                if (refusal)
                        return refusal;
        }
        if (!why || has_established(p))
                return why;
        /* Hosts that were set up on their own need not agree yet. */
        site_warn(&c->site, &c->site.hosts[0], why);
        free(why);
        return NULL;
}
