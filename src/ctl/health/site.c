/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* One verdict for the site. Each host examines itself, and every host combines the same results by the same rules, so that all print the
 * same first line. docs/peer-protocol.md has the format. */

#include "health/site.h"
#include "health/bus.h"
#include "health/requesters.h"
#include "ipc/verdict-protocol.h"
#include "util/common-settings.h"
#include "util/removed-keys.h"

#define VERDICT_SOCKET_UNIT "fence-virt-verdict.socket"

/* With these, a verdict that has no problems fits VERDICT_TEXT_MAX. */
enum { MUTE_MAX = 300, COMPARED_GROUPS_MAX = 100, REMOVED_KEYS_MAX = 16 };

/* Writing this host's verdict */

/* The warnings that another host cannot find by itself. */
static bool is_own_warning(const Problem *p) {
        static const char *const ids[] = { "channel-disconnected", "corosync-not-enabled",
                "corosync-not-loaded", "directory-unusable", "gate-inactive", "hook-inactive",
                "multicast-interface", "multicast-macvtap", "needs-libvirt", "power-device-disabled",
                "power-device-failing", "power-switch-failing", "socket-not-enabled", "states-not-saved",
                "unit-failed" };

        for (size_t i = 0; i < ELEMENTSOF(ids); i++)
                if (streq(p->id, ids[i]))
                        return true;
        return problem_limit(p) == LIMIT_RESTART;
}

static void put_common(json_object *digests, const Health *h) {
        const HealthStorage *s = h->storage;

        if (s->settings)
                common_settings_put(digests, s->settings);
        for (size_t i = 0; i < s->files.n && i < COMPARED_GROUPS_MAX; i++)
                common_nodes_put(digests, &s->files.list[i]);
        if (streq(h->backend, "cluster"))
                common_corosync_put(digests);
}

/* The latest ones. A fingerprint would let the transport test guesses of a key that another host may still accept. */
static void put_removed_names(json_object *names) {
        json_object *all = must(json_object_new_array());

        removed_keys_put(all);
        for (size_t i = array_length(all); i > 0 && array_length(names) < REMOVED_KEYS_MAX; i--)
                put_string(names, NULL, get_string(json_object_array_get_idx(all, i - 1), "name"));
        json_object_put(all);
}

const char *health_verdict_text(json_object *verdict) {
        return must((void *) json_object_to_json_string_ext(
                verdict, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE));
}

json_object *health_own_verdict(const Health *h) {
        json_object *verdict = output_document(), *problems = put_array(verdict, "problems"),
                    *mute = put_array(verdict, "mute");

        put_bool(verdict, "ready", h->ready);
        put_string(verdict, "summary", h->summary);
        put_bool(verdict, "has_network", health_has_network(h));
        put_bool(verdict, "may_need_reload", h->may_need_reload);
        for (size_t i = 0; i < h->n_members && array_length(mute) < MUTE_MAX; i++)
                if (h->members[i].is_mute)
                        put_string(mute, NULL, h->members[i].uuid);
        put_common(put_object(verdict, "common"), h);
        put_removed_names(put_array(verdict, "removed_keys"));
        for (unsigned rank = 0; rank < RANK_MAX; rank++)
                for (size_t i = 0; i < h->problems.n; i++)
                        if (problem_rank(h->problems.list[i]) == rank &&
                                (h->problems.list[i]->severity == SEVERITY_FAIL ||
                                        is_own_warning(h->problems.list[i])))
                                put_bool(problem_put(problems, h->problems.list[i]), "is_effect",
                                        h->problems.list[i]->root);
        while (array_length(problems) > 1 && strlen(health_verdict_text(verdict)) > VERDICT_TEXT_MAX)
                (void) json_object_array_del_idx(
                        problems, array_length(problems) / 2, (array_length(problems) + 1) / 2);
        return verdict;
}

/* Reading the verdicts of the peers */

static bool is_valid(json_object *verdict) {
        json_object *ready = json_object_object_get(verdict, "ready");

        return json_object_is_type(ready, json_type_boolean) &&
               json_object_is_type(json_object_object_get(verdict, "common"), json_type_object) &&
               starts_with(get_string(verdict, "summary"),
                       json_object_get_boolean(ready) ? "Ready" : STATUS_NOT_READY);
}

void health_add_verdict(Health *h, const char *host, const char *state, const char *text) {
        HealthStorage *s = h->storage;
        json_object *document = json_tokener_parse(text);

        if (!is_valid(document))
                json_object_put(TAKE(document, NULL));
        s->verdicts = must(array_grow(s->verdicts, s->n_verdicts, sizeof(*s->verdicts)));
        s->verdicts[s->n_verdicts++] = (SiteVerdict){ host, state, document };
}

static const SiteVerdict *find_verdict(const Health *h, const char *host) {
        for (size_t i = 0; i < h->storage->n_verdicts; i++)
                if (streq(h->storage->verdicts[i].host, host))
                        return &h->storage->verdicts[i];
        return NULL;
}

bool health_peer_has_removed_key(const Health *h, const char *host, const char *key) {
        const SiteVerdict *v = find_verdict(h, host);
        json_object *removed = v ? json_object_object_get(v->document, "removed_keys") : NULL;

        for (size_t i = 0; i < array_length(removed); i++)
                if (streq(get_string(json_object_array_get_idx(removed, i), NULL), key))
                        return true;
        return false;
}

/* Combining them */

/* Each host finds these about the others, too. They are often the effect of a problem that one host has. */
static bool is_seen_from_outside(const char *id) {
        return starts_with(id, "member-") || starts_with(id, "peer-");
}

/* Any other problem needs its cure on every host that has it. */
static bool is_listed(const Health *h, json_object *entry) {
        const char *id = get_string(entry, "id");
        bool is_common =
                streq(id, "groups-differ") || streq(id, "no-domains") || streq(id, "shared-storage");

        for (size_t i = 0; i < h->problems.n; i++) {
                const Problem *p = h->problems.list[i];

                if (p->severity == SEVERITY_FAIL && streq(p->id, id) &&
                        streq(p->subject, get_string(entry, "subject")) &&
                        (is_seen_from_outside(id) ||
                                (is_common && streq(p->summary, get_string(entry, "summary")))))
                        return true;
        }
        return false;
}

static void merge_verdict(Health *h, const SiteVerdict *v) {
        json_object *problems = json_object_object_get(v->document, "problems"),
                    *mute = json_object_object_get(v->document, "mute");

        for (size_t i = 0; i < array_length(problems); i++)
                if (!is_listed(h, json_object_array_get_idx(problems, i)))
                        problem_add_remote(&h->problems, v->host, json_object_array_get_idx(problems, i));
        for (size_t i = 0; i < array_length(mute); i++)
                for (HealthMember *member = h->members; member && member < h->members + h->n_members;
                        member++)
                        if (streq(member->host, v->host) &&
                                streq(member->uuid, get_string(json_object_array_get_idx(mute, i), NULL)))
                                member->is_mute = true;
}

static void add_unchecked(Health *h, const HealthHost *host, const SiteVerdict *v) {
        const char *key = !v                               ? "host-not-checked/no-reply"
                          : streq(v->state, "unsupported") ? "host-not-checked/older"
                          : streq(v->state, "received")    ? "host-not-checked/failed"
                                                           : "host-not-checked";

        problem_add(&h->problems, key, host->name);
}

/* The cure of that failure covers Nodes= too. */
static bool has_other_group(const Health *h, const char *host) {
        const Problem *p = problems_find(&h->problems, "groups-differ", host);

        return p && p->severity == SEVERITY_FAIL;
}

static void compare_settings(Health *h, json_object *own, const SiteVerdict *v) {
        json_object *ours = NULL;

        if (json_object_deep_copy(json_object_object_get(own, "common"), &ours, NULL) < 0)
                return;
        for (const char *what;
                (what = common_find_difference(ours, json_object_object_get(v->document, "common")));) {
                if (!starts_with(what, COMMON_NODES_PREFIX))
                        problem_add(&h->problems,
                                *what == '/' ? "settings-differ/corosync" : "settings-differ", v->host,
                                "what", what);
                else if (!has_other_group(h, v->host))
                        problem_add(&h->problems, "settings-differ/nodes", v->host, "what", what, "group",
                                what + strlen(COMMON_NODES_PREFIX));
                json_object_object_del(ours, what);
        }
        json_object_put(ours);
}

static int compare_verdicts(const void *a, const void *b) {
        return strcmp(((const SiteVerdict *) a)->host, ((const SiteVerdict *) b)->host);
}

static bool has_failure(json_object *verdict, const char *summary) {
        json_object *problems = json_object_object_get(verdict, "problems");

        for (size_t i = 0; i < array_length(problems); i++)
                if (streq(get_string(json_object_array_get_idx(problems, i), "summary"), summary))
                        return true;
        return false;
}

/* NULL if no host has such a failure. */
static char *summarize_failure(const SiteVerdict *all, size_t n, bool only_causes) {
        for (const SiteVerdict *v = all; v < all + n; v++) {
                json_object *problems = json_object_object_get(v->document, "problems");

                for (size_t i = 0; i < array_length(problems); i++) {
                        json_object *entry = json_object_array_get_idx(problems, i);
                        const char *summary = get_string(entry, "summary");
                        size_t n_agreeing = 0;

                        if (!streq(get_string(entry, "severity"), "fail") ||
                                json_object_get_boolean(json_object_object_get(entry, "is_effect")) ||
                                (only_causes && is_seen_from_outside(get_string(entry, "id"))))
                                continue;
                        while (n_agreeing < n && has_failure(all[n_agreeing].document, summary))
                                n_agreeing++;
                        _cleanup_free_ char *title =
                                problem_title(summary, n_agreeing == n ? NULL : v->host);
                        return text_format(STATUS_NOT_READY "%s", title);
                }
        }
        return NULL;
}

/* all: the verdicts that are known, in the order of the hosts' names. */
static char *summarize_site(const Health *h, const SiteVerdict *all, size_t n) {
        char *summary = summarize_failure(all, n, true) ?: summarize_failure(all, n, false);

        for (size_t i = 0; !summary && i < h->problems.n; i++)
                if (h->problems.list[i]->severity == SEVERITY_FAIL)
                        summary = text_format(STATUS_NOT_READY "%s", h->problems.list[i]->summary);
        for (size_t i = 0; !summary && i < n; i++)
                if (!json_object_get_boolean(json_object_object_get(all[i].document, "ready")))
                        summary = must(strdup(get_string(all[i].document, "summary")));
        _cleanup_free_ char *limits = problems_describe_limits(&h->problems);
        if (!summary && limits)
                summary = text_format(STATUS_LIMITED "%s", limits);
        /* A host may have found a limit that it takes for visible from outside. */
        for (size_t i = 0; !summary && i < n; i++)
                if (starts_with(get_string(all[i].document, "summary"), STATUS_LIMITED))
                        summary = must(strdup(get_string(all[i].document, "summary")));
        return summary ?: must(strdup(get_string(all[0].document, "summary")));
}

void health_combine_site(Health *h) {
        _cleanup_free_ SiteVerdict *all = must(calloc(h->n_hosts, sizeof(*all)));
        json_object *own = health_own_verdict(h);
        bool has_network = false;
        size_t n = 0;

        all[n++] = (SiteVerdict){ h->host, "received", own };
        for (HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                const SiteVerdict *v = find_verdict(h, host->name);

                /* The others cannot check this one then. */
                if (host->local && h->bus && h->storage->peers.message && health_count_hosts_up(h) > 1 &&
                        !health_has_active_unit(h->storage, VERDICT_SOCKET_UNIT))
                        problem_add(&h->problems, "host-not-checked/failed", host->name);
                if (host->local || !health_host_is_up(host))
                        continue;
                if (!v || !v->document) {
                        /* Until an upgrade restarts it, the executor is an older one. */
                        if (!sd_bus_error_has_name(&h->storage->peers.error, SD_BUS_ERROR_UNKNOWN_METHOD))
                                add_unchecked(h, host, v);
                        has_network = true;
                        continue;
                }
                host->ready = json_object_get_boolean(json_object_object_get(v->document, "ready"))
                                      ? HEALTH_YES
                                      : HEALTH_NO;
                has_network = has_network ||
                              json_object_get_boolean(json_object_object_get(v->document, "has_network"));
                all[n++] = *v;
        }
        qsort(all, n, sizeof(*all), compare_verdicts);
        for (const SiteVerdict *v = all; v < all + n; v++)
                if (v->document != own) {
                        merge_verdict(h, v);
                        compare_settings(h, own, v);
                }
        if (n > 1)
                health_check_site_requesters(h, has_network);
        free(TAKE(h->summary, summarize_site(h, all, n)));
        h->ready = !starts_with(h->summary, STATUS_NOT_READY);
        json_object_put(own);
}
