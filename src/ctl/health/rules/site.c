/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* One verdict for the site. Each host examines itself, and every host combines the same results by the same rules, so that all print the
 * same first line. docs/internals/peer-protocol.md has the format. */

#include "health/rules/site.h"
#include "health/rules/members.h"
#include "health/rules/requesters.h"
#include "health/rules/stayed-off.h"
#include "ipc/verdict-protocol.h"
#include "problems/causes.h"
#include "util/common-settings.h"

/* With these, a verdict that has no problems fits VERDICT_TEXT_MAX. */
enum { MUTE_MAX = 300, COMPARED_GROUPS_MAX = 100, REMOVED_KEYS_MAX = 16 };

/* Writing this host's verdict */

/* The warnings that another host cannot find by itself. */
static bool is_own_warning(const Problem *p) {
        static const ProblemKey kinds[] = { PROBLEM_CHANNEL_DISCONNECTED, PROBLEM_CHANNEL_INVALID,
                PROBLEM_CHANNEL_MISSING, PROBLEM_CHANNEL_NOT_LIVE, PROBLEM_CHANNEL_NOT_PERSISTENT,
                PROBLEM_COROSYNC_NOT_ENABLED, PROBLEM_COROSYNC_NOT_LOADED, PROBLEM_DEVICE_MAP_OUTDATED,
                PROBLEM_DIRECTORY_UNUSABLE, PROBLEM_LAST_FENCE_FAILED, PROBLEM_FENCE_WAITING,
                PROBLEM_FIREWALL_BLOCKS, PROBLEM_GATE_INACTIVE, PROBLEM_HOOK_INACTIVE,
                PROBLEM_MULTICAST_INTERFACE, PROBLEM_MULTICAST_MACVTAP, PROBLEM_MULTICAST_NO_ADDRESS,
                PROBLEM_NEEDS_LIBVIRT, PROBLEM_POWER_DEVICE_DISABLED, PROBLEM_POWER_DEVICE_FAILING,
                PROBLEM_POWER_OFF_PAUSED, PROBLEM_POWER_SWITCH_FAILING, PROBLEM_SOCKET_NOT_ENABLED,
                PROBLEM_SOURCE_MISSING, PROBLEM_STATES_NOT_SAVED, PROBLEM_TCP_LOOPBACK, PROBLEM_TCP_MACVTAP,
                PROBLEM_UNIT_FAILED };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                if (p->kind == kinds[i])
                        return true;
        return problem_limit(p) == LIMIT_RESTART;
}

static void put_common(json_object *digests, const HostFacts *f) {
        const ConfigurationFacts *c = &f->configuration;

        if (!facts_have_answer(f))
                return;
        if (c->settings)
                common_settings_put(digests, c->settings);
        for (size_t i = 0; i < c->groups.n && i < COMPARED_GROUPS_MAX; i++)
                common_nodes_put(digests, &c->groups.list[i]);
        if (!f->cluster.digests)
                return;
        json_object_object_foreach(f->cluster.digests, path, digest) {
                put_string(digests, path, json_object_get_string(digest));
        }
}

/* connect does not compare a keyfile:, so its reload could split the hosts. */
static bool may_need_reload(const ChangedFile *file) {
        if (!file->path || (!streq(file->path, COROSYNC_CONF) && !streq(file->path, COROSYNC_KEY)))
                return false;
        return file->load == LOAD_MISSING || file->load == LOAD_UNKNOWN;
}

/* The latest ones. A fingerprint would let the transport test guesses of a key that another host may still accept. */
static void put_removed_names(json_object *names, json_object *all) {
        for (size_t i = array_length(all); i > 0 && array_length(names) < REMOVED_KEYS_MAX; i--)
                put_string(names, NULL, get_string(json_object_array_get_idx(all, i - 1), "name"));
}

const char *health_verdict_text(json_object *verdict) {
        return must((void *) json_object_to_json_string_ext(
                verdict, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE));
}

json_object *health_own_verdict(const Health *h) {
        const HostFacts *f = h->facts;
        json_object *verdict = output_document(), *problems = put_array(verdict, "problems"),
                    *mute = put_array(verdict, "mute");

        put_bool(verdict, "ready", h->ready);
        put_bool(verdict, "fully_ready", h->fully_ready);
        put_string(verdict, "summary", h->summary);
        put_bool(verdict, "has_network", facts_have_network(f));
        put_bool(verdict, "may_need_reload",
                may_need_reload(&f->cluster.conf) || may_need_reload(&f->cluster.key));
        for (size_t i = 0; i < h->n_members && array_length(mute) < MUTE_MAX; i++)
                if (h->members[i].is_mute)
                        put_string(mute, NULL, h->members[i].uuid);
        put_common(put_object(verdict, "common"), f);
        put_removed_names(put_array(verdict, "removed_keys"), f->configuration.removed_keys);
        for (unsigned rank = 0; rank < RANK_MAX; rank++)
                for (size_t i = 0; i < h->problems.n; i++)
                        if (problem_rank(h->problems.list[i]) == rank &&
                                (h->problems.list[i]->severity == SEVERITY_FAIL ||
                                        is_own_warning(h->problems.list[i])))
                                put_bool(problem_put(problems, h->problems.list[i]), "is_effect",
                                        h->problems.list[i]->root);
        stayed_off_put_facts(verdict, f);
        if (strlen(health_verdict_text(verdict)) > VERDICT_TEXT_MAX)
                json_object_object_del(verdict, STOPPED_FIELD);
        while (array_length(problems) > 1 && strlen(health_verdict_text(verdict)) > VERDICT_TEXT_MAX)
                (void) json_object_array_del_idx(
                        problems, array_length(problems) / 2, (array_length(problems) + 1) / 2);
        return verdict;
}

/* Reading the verdicts of the peers */

bool site_peer_has_removed_key(const HostFacts *f, const char *host, const char *key) {
        const SiteVerdict *v = executor_find_verdict(&f->executor, host);
        json_object *removed = v ? json_object_object_get(v->document, "removed_keys") : NULL;

        for (size_t i = 0; i < array_length(removed); i++)
                if (streq(get_string(json_object_array_get_idx(removed, i), NULL), key))
                        return true;
        return false;
}

/* Combining them */

/* Each host finds these about the others, too. They are often the effect of a problem that one host has.
 * All releases must agree on this, also for the IDs that they lack. */
static bool is_seen_from_outside(const char *id) {
        return starts_with(id, "member-") || starts_with(id, "peer-");
}

/* Any other problem needs its cure on every host that has it. */
static bool is_listed(const Health *h, json_object *entry) {
        const char *id = get_string(entry, "id");
        ProblemKey kind = problem_entry_kind(entry);
        bool is_common = kind == PROBLEM_GROUPS_DIFFER || kind == PROBLEM_NO_DOMAINS ||
                         kind == PROBLEM_SHARED_STORAGE || kind == PROBLEM_WRONG_NODE;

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
        json_object *problems = json_object_object_get(v->document, "problems");

        for (size_t i = 0; i < array_length(problems); i++)
                if (!is_listed(h, json_object_array_get_idx(problems, i)))
                        problem_add_remote(&h->problems, v->host, json_object_array_get_idx(problems, i));
}

/* The peer protocol version does not tell every incompatible release apart, but this field does. */
static bool is_compatible(json_object *verdict) {
        return json_object_object_get(verdict, "fully_ready");
}

static ProblemKey key_for_unchecked(const SiteVerdict *v) {
        if (!v)
                return PROBLEM_HOST_NOT_CHECKED_NO_REPLY;
        if (v->document)
                return PROBLEM_HOST_NOT_CHECKED_INCOMPATIBLE;
        return v->delivery == VERDICT_HAS_ARRIVED ? PROBLEM_HOST_NOT_CHECKED_FAILED
                                                  : PROBLEM_HOST_NOT_CHECKED;
}

/* The cure of that failure covers Nodes= too. */
static bool has_other_group(const Health *h, const char *host) {
        const Problem *p = problems_find(&h->problems, PROBLEM_GROUPS_DIFFER, host);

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
                                *what == '/' ? PROBLEM_SETTINGS_DIFFER_COROSYNC : PROBLEM_SETTINGS_DIFFER,
                                v->host, "what", what);
                else if (!has_other_group(h, v->host))
                        problem_add(&h->problems, PROBLEM_SETTINGS_DIFFER_NODES, v->host, "what", what,
                                "group", what + strlen(COMMON_NODES_PREFIX));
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
static void conclude_site(Health *h, const SiteVerdict *all, size_t n) {
        char *summary = summarize_failure(all, n, true) ?: summarize_failure(all, n, false);

        for (size_t i = 0; !summary && i < h->problems.n; i++)
                if (h->problems.list[i]->severity == SEVERITY_FAIL)
                        summary = text_format(STATUS_NOT_READY "%s", h->problems.list[i]->summary);
        for (size_t i = 0; !summary && i < n; i++)
                if (!json_object_get_boolean(json_object_object_get(all[i].document, "ready")))
                        summary = must(strdup(get_string(all[i].document, "summary")));
        h->ready = !summary;

        _cleanup_free_ char *limits = problems_describe_limits(&h->problems);
        if (!summary && limits)
                summary = text_format(STATUS_LIMITED "%s", limits);
        /* A host may have found a limit that it takes for visible from outside. */
        for (size_t i = 0; !summary && i < n; i++)
                if (!json_object_get_boolean(json_object_object_get(all[i].document, "fully_ready")))
                        summary = must(strdup(get_string(all[i].document, "summary")));
        h->fully_ready = !summary;
        free(TAKE(h->summary, summary ?: must(strdup(get_string(all[0].document, "summary")))));
}

/* The others cannot check this host then. */
static bool lacks_verdict_socket(const HostFacts *f) {
        if (!f->systemd.has_answered || f->executor.verdicts_call != CALL_ANSWERED)
                return false;
        return executor_count_hosts_up(&f->executor) > 1 &&
               !unit_is_active(facts_unit(f, UNIT_VERDICT_SOCKET));
}

/* Notes each peer's readiness, and reports those that are up without a verdict. Returns the number of the others, which it stores in `all`. */
static size_t collect_verdicts(Health *h, SiteVerdict *all) {
        const ExecutorFacts *e = &h->facts->executor;
        size_t n = 0;

        for (HealthHost *host = h->hosts + 1; host < h->hosts + h->n_hosts; host++) {
                const SiteVerdict *v = executor_find_verdict(e, host->name);

                if (!health_host_is_up(host))
                        continue;
                if (v && is_compatible(v->document)) {
                        bool is_ready =
                                json_object_get_boolean(json_object_object_get(v->document, "ready"));

                        host->ready = is_ready ? HEALTH_YES : HEALTH_NO;
                        all[n++] = *v;
                } else
                        problem_add(&h->problems, key_for_unchecked(v), host->name);
        }
        return n;
}

void health_combine_site(Health *h) {
        _cleanup_free_ SiteVerdict *all = must(calloc(h->n_hosts, sizeof(*all)));
        json_object *own = health_own_verdict(h);

        if (lacks_verdict_socket(h->facts))
                problem_add(&h->problems, PROBLEM_HOST_NOT_CHECKED_FAILED, h->host);
        size_t n = collect_verdicts(h, all);
        all[n++] = (SiteVerdict){ h->host, VERDICT_HAS_ARRIVED, own };
        qsort(all, n, sizeof(*all), compare_verdicts);
        for (const SiteVerdict *v = all; v < all + n; v++)
                if (v->document != own) {
                        merge_verdict(h, v);
                        compare_settings(h, own, v);
                }
        if (n > 1) {
                members_free(TAKE(h->members, members_judge(h->facts, true)), h->n_members);
                requesters_judge_site(h->facts, &h->problems);
        }
        problems_relate(&h->problems, h->host);
        conclude_site(h, all, n);
        json_object_put(own);
}
