/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/membership.h"

#include "health/health.h"
#include "setup/channel-device.h"
#include "setup/group-edit.h"
#include "setup/host-access.h"
#include "setup/transaction.h"
#include "util/domain-channel.h"
#include "util/host-map.h"
#include "util/host-settings.h"

#include <stdio.h>
#include <sys/stat.h>

static int read_groups(Membership *m, const char *name) {
        _cleanup_free_ char *path = text_format(GROUP_FILES_DIR "/%s.conf", name);
        int r = group_files_load(GROUP_FILES_DIR, &m->all);

        if (r >= 0) {
                m->old = group_files_find(&m->all, name);
                const char *text = m->old && m->old->error >= 0 ? m->old->text : "";
                r = group_file_parse(name, path, text, strlen(text), &m->group);
        }
        return r < 0 ? transaction_fail(&m->t, "Cannot read " GROUP_FILES_DIR ": %s", strerror(-r)) : 0;
}

int membership_begin(Membership *m, const char *group) {
        _cleanup_free_ char *error = NULL;
        ConfError why = {};

        int r = transaction_begin(&m->t);
        if (r < 0)
                return r;
        if (!wire_target_is_valid(group) || group[0] == '.' || strchr(group, '/'))
                return transaction_fail(&m->t,
                        "Invalid group name \"%s\": use 1 to %d bytes of text, without a slash or a leading dot",
                        group, WIRE_TARGET_MAX);
        if (host_settings_load(&m->settings, &error) < 0)
                return transaction_fail(&m->t, "Cannot read the settings: %s", error);
        if (!m->no_channel && channels_conf_load(CHANNELS_PATH, &m->channels, &why) < 0)
                return transaction_fail(&m->t, CHANNELS_PATH ":%u: %s", why.line, why.message);
        r = keys_begin(&m->t, &m->keys);
        if (r < 0)
                return r;
        r = read_groups(m, group);
        return r < 0 ? r
                     : domains_load(&m->t, m->settings, m->no_channel || m->t.dry_run, m->no_channel,
                               &m->domains);
}

int membership_require_valid(Membership *m) {
        if (!m->old || m->old->error >= 0)
                return 0;
        return transaction_fail(&m->t, "%s:%u: %s. Correct the file first", m->old->path, m->old->why.line,
                m->old->why.message);
}

int membership_append(Membership *m, GroupKey key, const char *word) {
        return group_edit_append(&m->group, key, word) < 0
                       ? transaction_fail(&m->t, "Cannot add \"%s\" to %s= in %s. Use the domain's UUID",
                                 word, group_key_name(key), m->group.path)
                       : 0;
}

static int remove_word(Membership *m, GroupKey key, const ConfWord *word) {
        return group_edit_remove(&m->group, key, word) < 0
                       ? transaction_fail(&m->t, "Cannot remove \"%s\" from %s:%u. Edit the file manually",
                                 word->text, m->group.path, word->line)
                       : 0;
}

Identity membership_identify(const Membership *m, const char *word) {
        const Domain *d = domains_find(&m->domains, word);

        if (d)
                return (Identity){ .name = d->name, .uuid = d->uuid };
        return identity_of_word(word);
}

static Identity identify(const void *userdata, const char *word) {
        return membership_identify(userdata, word);
}

int membership_resolve(Membership *m, const char *word, char **ret_domain) {
        _cleanup_free_ char *error = NULL;
        int r = host_map_resolve(
                &(NodeScope){ &m->all, m->group.name, identify, m }, word, ret_domain, &error);

        return r < 0 ? transaction_fail(&m->t, "%s", error) : r;
}

const GroupFile *membership_find_group(const Membership *m, const char *word) {
        for (const GroupFile *g = m->all.list; g < m->all.list + m->all.n; g++) {
                _cleanup_free_ char *domain = NULL, *error = NULL;

                if (host_map_resolve(&(NodeScope){ &m->all, g->name, identify, m }, word, &domain, &error) !=
                                0 ||
                        group_file_member(g, membership_identify(m, word)))
                        return g;
        }
        return NULL;
}

int membership_forget_node(Membership *m, const char *member) {
        Identity id = membership_identify(m, member);
        int n = 0;

        for (size_t i = m->group.words[GROUP_NODES].n; i-- > 0;) {
                const ConfWord *word = &m->group.words[GROUP_NODES].list[i];

                if (!group_word_node(word->text, id))
                        continue;
                int r = remove_word(m, GROUP_NODES, word);
                if (r < 0)
                        return r;
                n++;
        }
        return n;
}

const ConfWord *membership_find_word(const Membership *m, GroupKey key, const char *member) {
        return group_file_word(&m->group, key, identity_of_word(member));
}

int membership_drop(Membership *m, const ConfWord *member) {
        _cleanup_free_ char *word = must(strdup(member->text));
        Identity id = membership_identify(m, word);

        int r = remove_word(m, GROUP_MEMBERS, member);
        for (const ConfWord *absent; r >= 0 && (absent = membership_find_word(m, GROUP_ALLOW_ABSENT, word));)
                r = remove_word(m, GROUP_ALLOW_ABSENT, absent);
        if (r >= 0 && !group_file_member(&m->group, id))
                r = membership_forget_node(m, word);
        if (r < 0)
                return r;
        report_change(&m->t, id.name ? id.name : word, "removed from %s", m->group.name);
        text_append(&m->dropped, ", ", id.name ? id.name : word);
        if (group_file_uuid_source(&m->group, id.uuid))
                report_warning(
                        &m->t, "%s may still fence the members, because Sources= has its UUID.", word);
        return 0;
}

int membership_drop_key(Membership *m, const char *name) {
        int n = 0;

        for (const ConfWord *word; (word = group_file_key_source(&m->group, name)); n++) {
                int r = remove_word(m, GROUP_SOURCES, word);
                if (r < 0)
                        return r;
        }
        if (n > 0)
                report_change(&m->t, m->group.name, "key:%s removed", name);
        return n;
}

/* Nothing on the host takes a key away from a guest. */
static void warn_of_kept_keys(Membership *m) {
        const Access *a = &m->access;

        for (const Key *key = m->keys.list; key < m->keys.list + m->keys.n; key++) {
                bool served = group_file_key_source(m->old, key->name), keeps = false;

                if (key->next || streq(key->name, KEY_AMQP))
                        continue;
                for (size_t i = a->n_targets; i < a->n_parties; i++)
                        if (streq(a->parties[i].name, key->name)) {
                                served = served || access_has(a, ACCESS_LOSES, i, SIZE_MAX);
                                keeps = keeps || access_has(a, ACCESS_KEEPS, i, SIZE_MAX);
                        }
                _cleanup_free_ char *quoted = shell_quote(key->name);
                if (served && keeps)
                        report_warning(&m->t,
                                "%s may still have the key %s, and can fence with it. To replace the key, run: "
                                "fence-virtctl key rotate %s%s",
                                m->dropped, key->name, quoted,
                                backend_kind_has_peers(m->settings->backend) ? " --all-hosts" : "");
        }
}

void membership_compare(Membership *m) {
        const AccessPlan plan = { &m->group, 1, .keys = &m->keys, .domains = &m->domains };

        if (host_access_report(&m->t, &plan, &m->access) && m->dropped && role_of_process() != ROLE_PEER)
                warn_of_kept_keys(m);
}

static bool is_empty(const Membership *m) {
        return m->group.words[GROUP_MEMBERS].n == 0;
}

int membership_store(Membership *m) {
        int r = 0;

        if (m->old && is_empty(m)) {
                if (m->settings->policy_default == POLICY_DEFAULT_ALLOW && m->all.n == 1)
                        return transaction_fail(&m->t,
                                "%s is the last group, and without it Default=allow would let every key holder fence "
                                "every domain. Set Default=deny, or delete %s manually",
                                m->group.name, m->group.path);
                r = transaction_delete(&m->t, m->group.path);
                report_change(&m->t, m->group.name, "%s deleted", m->group.path);
        } else if (!is_empty(m) && (!m->old || !streq(m->old->text, m->group.text)))
                r = transaction_write(&m->t, m->group.path, m->old ? m->old->text : NULL, m->group.text);
        return r < 0 ? r : transaction_check(&m->t);
}

static bool may_have_member(const GroupFile *g, const PolicyDomain *domain) {
        for (size_t i = 0; i < g->words[GROUP_MEMBERS].n; i++) {
                const char *word = g->words[GROUP_MEMBERS].list[i].text;

                if (policy_word_matches(word, domain) || policy_label_may_match(word, domain))
                        return true;
        }
        return false;
}

/* The first group that has the domain as a member or source, or may have it through a label. */
static const GroupFile *find_user(const Membership *m, const Domain *d) {
        for (size_t i = 0; i < m->all.n; i++) {
                const GroupFile *g = &m->all.list[i] == m->old ? &m->group : &m->all.list[i];

                if (g->words[GROUP_MEMBERS].n > 0 &&
                        (may_have_member(g, &(PolicyDomain){ d->name, d->uuid, d->labels }) ||
                                group_file_uuid_source(g, d->uuid)))
                        return g;
        }
        return NULL;
}

/* Of a member on another host, only that of a running one is known. */
static HealthAnswer has_channel(const Membership *m, const Health *h, const HealthMember *member) {
        const Domain *d = domains_find(&m->domains, member->uuid);
        DomainChannel c;

        if (d && domain_channel_inspect(d->handle, m->channels.bind_directories, &c) >= 0)
                return c.defined || c.live ? HEALTH_YES : HEALTH_NO;
        for (const HealthHost *host = h->hosts + 1; host < h->hosts + h->n_hosts; host++)
                if (host->ready != HEALTH_UNKNOWN && streq(host->name, member->host) &&
                        member->verdict.state == MEMBER_ON)
                        return member->is_mute ? HEALTH_NO : HEALTH_YES;
        return HEALTH_UNKNOWN;
}

/* A cluster runs the same fence device on every node, and a device has one transport. */
static void warn_of_mixed_transports(Membership *m, const Health *h) {
        const char *with = NULL, *without = NULL;

        for (size_t i = 0; m->group.words[GROUP_SOURCES].n > 0 && i < h->n_members && !(with && without);
                i++) {
                HealthAnswer answer = streq(h->members[i].group, m->group.name)
                                              ? has_channel(m, h, &h->members[i])
                                              : HEALTH_UNKNOWN;

                if (answer != HEALTH_UNKNOWN)
                        *(answer == HEALTH_YES ? &with : &without) = h->members[i].name;
        }
        if (with && without)
                report_warning(&m->t,
                        "%s has a channel, and %s has none, but a fence device uses one transport on all nodes. Add %s again without --no-channel, or give every member the key and a network to its host.",
                        with, without, without);
}

static bool is_known_to_agree(const Health *h, const HealthHost *host) {
        static const ProblemKey kinds[] = { PROBLEM_GROUPS_DIFFER, PROBLEM_SETTINGS_DIFFER,
                PROBLEM_HOST_NOT_CHECKED };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                if (problems_find(&h->problems, kinds[i], host->name))
                        return false;
        return health_host_is_up(host);
}

static void warn_of_unchanged_hosts(Membership *m, const Health *h) {
        _cleanup_free_ char *names = NULL;

        for (size_t i = 0; i < h->n_hosts; i++)
                if (!h->hosts[i].local && !is_known_to_agree(h, &h->hosts[i]))
                        text_append(&names, ", ", h->hosts[i].name);
        if (names)
                report_warning(&m->t,
                        "Not changed: %s. Fences fail while the hosts differ, so run the same command with --all-hosts, or there.",
                        names);
}

/* A failed trial, or an obstacle between a member and the listeners that probably leaves it no other way. */
static bool stops_requests(const Problem *p) {
        static const ProblemKey kinds[] = { PROBLEM_FIREWALL_BLOCKS, PROBLEM_MULTICAST_INTERFACE,
                PROBLEM_MULTICAST_MACVTAP, PROBLEM_MULTICAST_NO_ADDRESS, PROBLEM_TCP_LOOPBACK,
                PROBLEM_TCP_MACVTAP, PROBLEM_UNIT_UNAVAILABLE, PROBLEM_STARTER_INACTIVE };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                if (p->kind == kinds[i])
                        return p->severity == SEVERITY_FAIL || problem_limit(p) != LIMIT_NONE;
        return false;
}

/* --no-channel without a key suits only guests that have a channel or vsock already. */
static bool lacks_key(const Membership *m, const Problem *p) {
        return !m->old && m->no_channel && m->group.words[GROUP_SOURCES].n == 0 &&
               p->kind == PROBLEM_NO_REQUESTER && streq(p->subject, m->group.name);
}

/* Asks the executor whether the result works. What it finds is no reason to undo the change: the cause may be a host on
 * which the command has not been run yet. */
static void report_health(Membership *m) {
        _cleanup_(health_done) Health h = {};

        if (health_load(HEALTH_TIMEOUT_USEC, &h) < 0 || !h.executor_answered) {
                report_warning(&m->t, "The executor does not confirm the change. Run: fence-virtctl status");
                return;
        }
        for (size_t i = 0; i < h.n_members; i++)
                if (streq(h.members[i].group, m->group.name) && h.members[i].verdict.fenceable == HEALTH_NO)
                        report_warning(&m->t, "%s cannot be fenced now: %s", h.members[i].name,
                                h.members[i].reason);
        for (size_t i = 0; i < h.problems.n; i++) {
                const Problem *p = h.problems.list[i];
                bool differs = p->kind == PROBLEM_GROUPS_DIFFER && !p->host;

                if (differs && role_of_process() == ROLE_ALONE)
                        report_warning(&m->t, "%s. Run the same command with --all-hosts, or on each host.",
                                p->summary);
                else if (differs || stops_requests(p) || lacks_key(m, p))
                        report_warning(&m->t, "%s. For the cure, run: fence-virtctl status", p->summary);
        }
        if (role_of_process() == ROLE_ALONE)
                warn_of_unchanged_hosts(m, &h);
        warn_of_mixed_transports(m, &h);
}

int membership_activate(Membership *m, bool start) {
        int r = transaction_reload(&m->t, start);

        for (size_t i = 0; r >= 0 && m->old && !m->no_channel && i < m->domains.n; i++) {
                const Domain *d = &m->domains.list[i];
                const Identity id = { .name = d->name, .uuid = d->uuid };

                if (!group_file_member(m->old, id) || group_file_member(&m->group, id))
                        continue;
                const GroupFile *user = find_user(m, d);
                if (user)
                        report_state(&m->t, d->name, "channel kept for group %s", user->name);
                else
                        r = channel_device_remove(&m->t, d, m->channels.bind_directories);
        }
        /* With --all-hosts, only the origin sees the final state, because it comes last. */
        if (r >= 0 && !m->t.dry_run && role_of_process() != ROLE_PEER &&
                (start || backend_kind_has_peers(m->settings->backend)))
                report_health(m);
        return r;
}

int membership_end(Membership *m, int result) {
        int status = transaction_end(&m->t, result);
        group_file_done(&m->group);
        group_files_done(&m->all);
        access_done(&m->access);
        keys_done(&m->keys);
        free(m->dropped);
        domains_done(&m->domains);
        channels_conf_done(&m->channels);
        m->settings = settings_free(m->settings);
        return status;
}
