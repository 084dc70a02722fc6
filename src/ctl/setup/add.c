/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl add: lets domains fence each other. */

#include "conf/suggestion.h"
#include "qemu/hook-state.h"
#include "setup/channel-device.h"
#include "setup/key-files.h"
#include "setup/membership.h"
#include "setup/only-host.h"
#include "setup/site.h"
#include "util/command.h"
#include "util/host-map.h"
#include "verbs.h"

#include <stdio.h>

typedef struct Add {
        Membership m;
        bool exact, exact_keys, replace, allow_absent, only_host;
        char *shared_guests; /* to ask about once the transaction has ended, or NULL */
        const Option *options;
        char **operands; /* in argv; the domains are cut off before their nodes */
        char **domains; /* owned; the same without node names */
        const char **nodes, **keys; /* one for each domain, or NULL; NULL-terminated */
        size_t n;
} Add;

/* A node name has no '=', but a domain's may. */
static const char *cut_node(char *argument) {
        char *separator = strrchr(argument, '=');

        if (!separator)
                return NULL;
        *separator = '\0';
        return separator[1] ? separator + 1 : NULL;
}

static void append_word(char **command, const char *prefix, const char *word) {
        _cleanup_free_ char *text = text_format("%s%s", prefix, word), *quoted = shell_quote(text);

        text_append(command, " ", quoted);
}

/* Prints this command again. group: an operand to insert, or "". more: further options, or "". */
static void offer_command(Add *a, const char *group, const char *more) {
        _cleanup_free_ char *operands = *group ? must(strdup(group)) : NULL, *options = must(strdup(""));
        bool has_dash = false;

        for (size_t i = 0; i <= a->n; i++) {
                const char *node = i > 0 ? a->nodes[i - 1] : NULL;
                _cleanup_free_ char *word = text_format("%s%s%s", a->operands[i],
                        node || (i > 0 && strchr(a->operands[i], '=')) ? "=" : "", node ?: "");

                append_word(&operands, "", word);
                has_dash = has_dash || word[0] == '-';
        }
        for (const Option *o = a->options; o->name; o++)
                if (o->flag && *o->flag && o->flag != &a->m.t.dry_run && o->flag != &a->m.t.json)
                        append_word(&options, "--", o->name);
        for (const char **key = a->keys; *key; key++)
                append_word(&options, "--key=", *key);
        if (has_dash)
                report_cure(&a->m.t, "  fence-virtctl add%s%s -- %s", options, more, operands);
        else
                report_cure(&a->m.t, "  fence-virtctl add %s%s%s", operands, options, more);
}

static int check_group_name(Add *a) {
        Membership *m = &a->m;
        const char *name = m->group.name;
        Identity id = membership_identify(m, name);

        if (m->old || a->exact ||
                !(strchr(name, '=') || policy_word_is_label(name) || id.uuid ||
                        membership_find_group(m, name)))
                return 0;
        for (size_t i = 0; i < a->n; i++)
                if (group_word_is_domain(a->domains[i], id))
                        return 0;
        report_cure(&m->t, "Choose a name for the group, and put it first:");
        offer_command(a, "GROUP", "");
        report_cure(&m->t, "If the group is meant to have this name, add --exact.");
        return transaction_fail(&m->t, "The group's name seems to be missing: %s stands for a domain", name);
}

static bool is_domain_or_member(const Membership *m, const char *word) {
        return domains_find(&m->domains, word) || group_file_member(&m->group, identity_of_word(word));
}

/* pcmk_host_map has the node first. So the word before "=" is never taken for a node: that would rename the node after its domain. */
static int resolve_argument(Add *a, size_t i) {
        const char *word = a->operands[i + 1], *node = a->nodes[i];
        Membership *m = &a->m;

        int r = membership_resolve(m, word, &a->domains[i]);
        if (r < 0 || !node)
                return r;
        free(TAKE(a->domains[i], must(strdup(word))));
        /* The node may have the name of the member that is replaced. */
        bool is_reversed =
                r > 0 || (!a->replace && !is_domain_or_member(m, word) && is_domain_or_member(m, node));
        if (!is_reversed || a->exact || strcasecmp(word, node) == 0)
                return 0;
        return transaction_fail(&m->t,
                "%s=%s seems to begin with a node, but the order is DOMAIN=NODE. If %s is the domain, name all members and add --exact",
                word, node, word);
}

/* For NODE:DOMAIN, as pcmk_host_map has it, and for DOMAIN:NODE. */
static int check_colon(Membership *m, const char *word) {
        const char *colon = strchr(word, ':');
        _cleanup_free_ char *first = colon ? must(strndup(word, (size_t) (colon - word))) : NULL;

        if (!colon || (!is_domain_or_member(m, colon + 1) && !is_domain_or_member(m, first)))
                return 0;
        bool is_map = is_domain_or_member(m, colon + 1);
        return transaction_fail(&m->t,
                "This host has no domain \"%s\". To give a domain its node, write DOMAIN=NODE, as in %s=%s",
                word, is_map ? colon + 1 : first, is_map ? first : colon + 1);
}

/* The keys of the command are not in the group yet. */
static bool has_no_other_host(const Add *a) {
        return a->m.domains.complete && group_file_is_local(&a->m.group) && !*a->keys;
}

static int check_presence(Add *a, const char *word) {
        Membership *m = &a->m;
        Suggestion closest = {};

        if (policy_word_is_label(word) || domains_find(&m->domains, word))
                return 0;
        if (!a->exact && !is_domain_or_member(m, word) && check_colon(m, word) < 0)
                return -ECANCELED;
        if (!m->domains.complete || a->allow_absent ||
                group_file_member(&m->group, identity_of_word(word))) {
                if (m->domains.has_qemu)
                        report_state(&m->t, word, "%s",
                                has_no_other_host(a) ? "does not exist yet" : "not on this host");
                return 0;
        }
        for (size_t i = 0; i < m->domains.n; i++)
                suggestion_consider(&closest, word, m->domains.list[i].name);
        return transaction_fail(&m->t,
                "This host has no domain \"%s\". %s%s%s If it does not exist yet, use --allow-absent. "
                "If it is on another host, connect the hosts first, or use --allow-absent",
                word, *closest.name ? "Did you mean " : "See virsh list --all.", closest.name,
                *closest.name ? "?" : "");
}

static int check_argument(Add *a, size_t i) {
        const char *word = a->domains[i], *node = a->nodes[i];
        Identity id = membership_identify(&a->m, word);
        Transaction *t = &a->m.t;

        if (!*word)
                return transaction_fail(t, "A domain name is empty. Write DOMAIN or DOMAIN=NODE");
        if (node && (policy_word_is_label(word) || !host_map_is_plain(node)))
                return transaction_fail(t,
                        "Invalid node \"%s\" for %s: a node belongs to one domain, and its name has only letters, digits, '.', '_' and '-'",
                        node, word);
        for (size_t k = 0; k < i; k++)
                if (group_word_is_domain(a->domains[k], id))
                        return transaction_fail(t, "%s is named twice", word);
        return check_presence(a, word);
}

/* Hosts that do not have the domain cannot match its name with its UUID, and must get the same file. */
static Identity identify(const Add *a, const char *word) {
        return a->exact || backend_kind_has_peers(a->m.settings->backend) ? identity_of_word(word)
                                                                          : membership_identify(&a->m, word);
}

/* Whether AllowAbsent= has the member that was this node. A label may stand for it. */
static bool was_allowed_absent(const Add *a, const char *node) {
        for (size_t i = 0; node && a->m.old && i < a->m.old->words[GROUP_ALLOW_ABSENT].n; i++) {
                const char *word = a->m.old->words[GROUP_ALLOW_ABSENT].list[i].text;
                Identity id = identify(a, word);

                if (policy_word_is_label(word) || strcasecmp(group_file_node(a->m.old, id) ?: id.name ?: "", node) == 0)
                        return true;
        }
        return false;
}

static int add_member(Add *a, const char *word, const char *node) {
        Membership *m = &a->m;
        Identity id = membership_identify(m, word);
        const char *subject = id.name ? id.name : word;
        const ConfWord *member = group_file_member(&m->group, identify(a, word));
        _cleanup_free_ char *written = must(strdup(member ? member->text : word));

        int r = member ? 0 : membership_append(m, GROUP_MEMBERS, word);
        if (r < 0)
                return r;
        if (!member)
                report_change(&m->t, subject, "added to %s", m->group.name);
        if ((a->allow_absent || (a->replace && was_allowed_absent(a, node))) &&
                !membership_find_word(m, GROUP_ALLOW_ABSENT, written)) {
                r = membership_append(m, GROUP_ALLOW_ABSENT, written);
                if (r < 0)
                        return r;
                report_change(
                        &m->t, subject, "may be %s", has_no_other_host(a) ? "absent" : "on another host");
        }
        const Domain *domain = a->allow_absent ? domains_find(&m->domains, word) : NULL;
        if (domain && virDomainIsActive(domain->handle) == 0)
                report_warning(&m->t,
                        "%s is defined here, but does not run. If it is the old copy of a guest that another host has now, remove it: virsh undefine %s",
                        subject, domain->uuid);
        const char *before = group_file_node(&m->group, identity_of_word(written));
        if (!node || (before && streq(before, node)))
                return 0;
        _cleanup_free_ char *pair = text_format("%s=%s", written, node);
        report_change(&m->t, subject, "node %s", node);
        r = membership_forget_node(m, word);
        return r < 0 ? r : membership_append(m, GROUP_NODES, pair);
}

static int drop_unnamed(Add *a) {
        int r = 0;

        for (size_t i = a->m.group.words[GROUP_MEMBERS].n; r >= 0 && i-- > 0;) {
                const ConfWord *member = &a->m.group.words[GROUP_MEMBERS].list[i];
                bool named = false;

                for (size_t k = 0; k < a->n; k++)
                        named = named || group_word_is_domain(member->text, identity_of_word(a->domains[k]));
                if (!named)
                        r = membership_drop(&a->m, member);
        }
        return r;
}

/* The domain to which the command gives the node of this one, or NULL. */
static const char *find_successor(const Add *a, const char *word, const char *node) {
        Identity id = identify(a, word);
        const char *successor = NULL;

        for (size_t i = 0; node && i < a->n; i++) {
                if (group_word_is_domain(a->domains[i], id))
                        return NULL;
                if (a->nodes[i] && strcasecmp(a->nodes[i], node) == 0)
                        successor = a->domains[i];
        }
        return successor;
}

static void warn_if_running(Membership *m, const char *word, const char *node, const char *successor) {
        const Domain *d = domains_find(&m->domains, word);

        if (d && d != domains_find(&m->domains, successor) && virDomainIsActive(d->handle) > 0)
                report_warning(&m->t,
                        "%s is running. If it is still the node %s, shut it down now: a fence of that node no longer stops it.",
                        d->name, node);
}

/* A member whose node goes to another member is probably some other node, so it loses only its pair. */
static int replace_member(Add *a, const char *word) {
        Membership *m = &a->m;
        Identity id = identify(a, word);
        const char *pair = group_file_node(m->old, id),
                   *successor = find_successor(a, word, pair ?: id.name);
        const ConfWord *member = membership_find_word(m, GROUP_MEMBERS, word);

        if (!member || !successor || (pair && group_file_member(m->old, identify(a, successor))))
                return 0;
        warn_if_running(m, word, pair ?: id.name, successor);
        return membership_drop(m, member);
}

/* The pairs that are left are those of members that stay, by name or by label. */
static int drop_replaced(Add *a) {
        Membership *m = &a->m;
        int r = 0;

        for (size_t i = 0; r >= 0 && i < m->old->words[GROUP_MEMBERS].n; i++)
                r = replace_member(a, m->old->words[GROUP_MEMBERS].list[i].text);
        for (size_t i = 0; r >= 0 && i < m->group.words[GROUP_NODES].n;) {
                _cleanup_free_ char *domain = must(strdup(m->group.words[GROUP_NODES].list[i].text));
                const char *node = cut_node(domain), *successor = find_successor(a, domain, node);

                r = successor ? membership_forget_node(m, domain) : 0;
                if (r > 0) {
                        report_change(&m->t, domain, "is no longer the node %s", node);
                        warn_if_running(m, domain, node, successor);
                }
                i = r > 0 ? 0 : i + 1;
        }
        return r;
}

static int add_key(Membership *m, const char *name) {
        _cleanup_free_ char *source = text_format("key:%s", name);

        if (key_check_name(&m->t, name) < 0)
                return -ECANCELED;
        if (streq(name, KEY_AMQP))
                return transaction_fail(
                        &m->t, "The key " KEY_AMQP " is for hosts. Create another one for guests");
        if (!key_is_available(name) && (!m->t.dry_run || role_of_process() != ROLE_ALONE))
                return key_refuse_missing(&m->t, name);
        if (!key_is_available(name))
                report_warning(&m->t, "There is no key %s yet.", name);
        keys_plan(&m->keys, name, false, NULL);
        const Key *first = keys_first_equal(&m->keys, keys_find(&m->keys, name, false), AFTER);
        if (!streq(first->name, name))
                report_warning(&m->t,
                        "The keys %s and %s are the same, so requests count as %s. Use --key=%s.",
                        first->name, name, first->name, first->name);
        if (group_file_key_source(&m->group, name))
                return 0;
        report_change(&m->t, m->group.name, "%s allowed", source);
        return membership_append(m, GROUP_SOURCES, source);
}

static bool names_key(const Add *a, const char *name) {
        for (const char **key = a->keys; *key; key++)
                if (streq(*key, name))
                        return true;
        return false;
}

/* NULL if the source is not a key. */
static const char *key_name_of(const char *source) {
        return starts_with(source, "key:") ? source + strlen("key:") : NULL;
}

static int drop_unnamed_keys(Add *a) {
        const ConfWords *sources = &a->m.group.words[GROUP_SOURCES];

        for (size_t i = 0; i < sources->n; i++) {
                const char *key = key_name_of(sources->list[i].text);

                if (!key || names_key(a, key))
                        continue;
                _cleanup_free_ char *name = must(strdup(key));
                int r = membership_drop_key(&a->m, name);
                if (r < 0)
                        return r;
                i -= r > 0;
        }
        return 0;
}

static bool loses_a_member(const Membership *m, const char *key) {
        const Access *a = &m->access;

        for (size_t i = a->n_targets; i < a->n_parties; i++)
                for (size_t k = 0; streq(a->parties[i].name, key) && k < a->n_targets; k++)
                        if (group_file_member(&m->group, membership_identify(m, a->parties[k].name)) &&
                                access_has(a, ACCESS_LOSES, i, k))
                                return true;
        return false;
}

/* The first group ends Default=allow. The members may be using any key that it accepted. */
static int check_lost_keys(Add *a) {
        _cleanup_free_ char *names = NULL, *options = must(strdup(""));
        Membership *m = &a->m;

        for (const Key *key = m->keys.list; key < m->keys.list + m->keys.n; key++)
                if (!a->exact_keys && (keys_find(&m->keys, key->name, false) ?: key) == key &&
                        !streq(key->name, KEY_AMQP) && loses_a_member(m, key->name)) {
                        text_append(&names, " or ", key->name);
                        append_word(&options, "--key=", key->name);
                }
        if (!names)
                return 0;
        report_cure(&m->t, "To keep their access to the members, run:");
        offer_command(a, "", options);
        report_cure(&m->t, "To allow no keys but those that you name, add --exact-keys.");
        return transaction_fail(&m->t,
                "Guests that use the key %s could no longer fence, because the first group ends Default=allow",
                names);
}

static int edit_group(Add *a) {
        int r = membership_require_valid(&a->m);

        for (size_t i = 0; r >= 0 && i < a->n; i++)
                r = resolve_argument(a, i);
        if (r >= 0)
                r = check_group_name(a);
        for (size_t i = 0; r >= 0 && i < a->n; i++)
                r = check_argument(a, i);
        for (size_t i = 0; r >= 0 && i < a->n; i++)
                r = add_member(a, a->domains[i], a->nodes[i]);
        if (r >= 0 && a->replace && a->m.old)
                r = drop_replaced(a);
        if (r >= 0 && a->exact)
                r = drop_unnamed(a);
        for (const char **key = a->keys; r >= 0 && *key; key++)
                r = add_key(&a->m, *key);
        if (r >= 0 && a->exact_keys)
                r = drop_unnamed_keys(a);
        return r < 0 ? r : fence_device_check(&a->m);
}

/* The socket is needed even if no member is here, because one may migrate to this host. */
static int add_channels(Add *a) {
        json_object *pending = put_array(a->m.t.document, "pending");
        Membership *m = &a->m;

        if (m->no_channel || !m->domains.has_qemu)
                return 0;
        if (hook_lacks_policy(HOOK_PROGRAM_PATH))
                report_warning(&m->t,
                        "SELinux blocks channels without the policy module. See fence-virt-selinux(7).");
        int r = channel_socket_enable(&m->t);
        for (size_t i = 0; r >= 0 && i < a->n; i++) {
                const Domain *d = domains_find(&m->domains, a->domains[i]);

                r = d ? channel_device_add(&m->t, d, m->channels.bind_directories) : 0;
                if (r > 0)
                        put_string(pending, NULL, d->name);
        }
        return r;
}

static void put_absent(Add *a) {
        Membership *m = &a->m;

        if (!m->domains.complete_here) {
                put_null(m->t.document, "absent");
                return;
        }
        json_object *absent = put_array(m->t.document, "absent");
        for (size_t i = 0; i < a->n; i++)
                if (!policy_word_is_label(a->domains[i]) && !domains_find(&m->domains, a->domains[i]))
                        put_string(absent, NULL, a->domains[i]);
}

static void put_keys(Membership *m) {
        const ConfWords *sources = &m->group.words[GROUP_SOURCES];
        json_object *keys = put_array(m->t.document, "keys");

        for (size_t i = 0; i < sources->n; i++) {
                const char *key = key_name_of(sources->list[i].text);

                if (key)
                        put_string(keys, NULL, key);
        }
}

/* Not an error: db1 and db2 may both be meant. */
static void warn_of_similar_group(Membership *m) {
        Suggestion closest = {};

        for (size_t i = 0; !m->old && i < m->all.n; i++)
                suggestion_consider(&closest, m->group.name, m->all.list[i].name);
        if (!closest.name[0] || role_of_process() == ROLE_PEER)
                return;
        _cleanup_free_ char *name = shell_quote(m->group.name);
        report_warning(&m->t,
                "%s is a new group, whose members cannot fence those of %s. If you meant %s, add them there, and run: fence-virtctl remove %s%s",
                m->group.name, closest.name, closest.name, name,
                role_of_process() == ROLE_ALONE ? "" : " --all-hosts");
}

static void report_group(Add *a) {
        Membership *m = &a->m;
        const GroupFile *g = &m->group;
        size_t n = g->words[GROUP_MEMBERS].n;

        report_state(&m->t, g->name, "%zu member%s in %s", n, n == 1 ? "" : "s", g->path);
        warn_of_similar_group(m);
        if (group_file_has_only_off(g))
                report_warning(&m->t,
                        "Actions= of %s lacks reboot, so the fence device needs pcmk_reboot_action=off, and fenced guests stay off.",
                        g->name);
        if (m->settings->policy_default == POLICY_DEFAULT_ALLOW && m->all.n == 0)
                report_warning(&m->t,
                        "Default=allow ends with this first group: domains outside of groups can no longer be fenced. Add each other cluster now.");
        if (!m->no_channel && !m->domains.has_qemu && g->words[GROUP_SOURCES].n == 0)
                report_warning(
                        &m->t, "This host cannot give the members a channel. Allow a key with --key=NAME.");
        if (*a->keys && !key_has_listener())
                report_warning(&m->t,
                        "No transport accepts keys. Run: systemctl enable --now fence-virt-listen@tcp.socket");
        if (role_of_process() != ROLE_PEER)
                fence_device_report(m, true);
        else
                fence_device_forget_map(m);
}

static void check_shared_guests(Add *a) {
        Transaction *t = &a->m.t;
        _cleanup_free_ char *guests = t->dry_run ? NULL : only_host_find_guests();

        if (!guests)
                return;
        if (!t->json && only_host_can_ask()) {
                a->shared_guests = TAKE(guests, NULL);
                return;
        }
        _cleanup_free_ char *warning = only_host_warning(guests, a->m.group.name);
        report_warning(t, "%s", warning);
}

static int add_to_group(Add *a, const char *group) {
        int r = membership_begin(&a->m, group);
        if (r < 0)
                return r;
        r = edit_group(a);
        if (r < 0)
                return r;
        membership_compare(&a->m);
        r = check_lost_keys(a);
        if (r < 0)
                return r;
        r = a->only_host ? only_host_write(&a->m.t) : 0;
        if (r < 0)
                return r;
        r = membership_store(&a->m);
        if (r < 0)
                return r;
        r = add_channels(a);
        if (r < 0)
                return r;
        r = membership_activate(&a->m, true);
        if (r < 0)
                return r;
        put_absent(a);
        put_keys(&a->m);
        report_group(a);
        check_shared_guests(a);
        return 0;
}

/* Without domains, the other options have nothing to act on; --exact would empty the group. */
static bool sets_only_host_alone(const Add *a) {
        return a->only_host && !a->replace && !a->exact && !a->exact_keys && !a->allow_absent && !*a->keys;
}

int verb_add(int argc, char *argv[]) {
        _cleanup_free_ const char **nodes = must(calloc((size_t) argc, sizeof(*nodes))),
                                  **keys = must(calloc((size_t) argc, sizeof(*keys)));
        Add a = { .nodes = nodes, .keys = keys };
        bool all_hosts = false;
        const Option options[] = {
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&a.m.t.dry_run),
                { "key", "NAME", "also allow the holders of this key to fence the members", .list = keys },
                { "no-channel", NULL, "change neither domains nor sockets", .flag = &a.m.no_channel },
                { "replace", NULL, "take the named nodes from the members that have them",
                        .flag = &a.replace },
                { "exact", NULL, "remove the members that are not named", .flag = &a.exact },
                { "exact-keys", NULL, "allow only the keys that are named", .flag = &a.exact_keys },
                { "allow-absent", NULL, "accept domains that this host lacks", .flag = &a.allow_absent },
                OPTION_ONLY_HOST(&a.only_host),
                OPTION_JSON(&a.m.t.json),
                {},
        };
        const Syntax syntax = {
                "add GROUP DOMAIN[=NODE]... [OPTION...]\n       fence-virtctl add [GROUP] --only-host",
                "Lets these domains fence each other: writes the group, gives each domain a channel, enables the\n"
                "socket and reloads. NODE is the domain's name in its cluster, if that differs.",
                options, "Example: fence-virtctl add web web1=node1 web2=node2"
        };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if (n < 2 && !sets_only_host_alone(&a))
                return options_usage_error(&syntax);
        if (all_hosts && a.only_host)
                return output_error(a.m.t.json, "failed",
                        "--only-host declares that no other host runs the guests, so it conflicts with --all-hosts. Omit one of them. Nothing was changed.");
        if (n < 2)
                return only_host_set(&a.m.t, n > 0 ? group_name_of_argument(operands[0]) : NULL);
        if (all_hosts && role_of_process() == ROLE_ALONE)
                return all_hosts_run(&a.m.t, &(RepeatedCommand){ argc, argv });
        _cleanup_free_ char **domains = must(calloc(n, sizeof(*domains)));
        operands[0] = group_name_of_argument(operands[0]);
        a.options = options;
        a.operands = operands;
        a.domains = domains;
        a.n = n - 1;
        for (size_t i = 0; i < a.n; i++)
                nodes[i] = cut_node(operands[i + 1]);
        r = membership_end(&a.m, add_to_group(&a, operands[0]));
        if (r == EXIT_SUCCESS && a.shared_guests)
                r = only_host_ask(a.shared_guests, operands[0]);
        free(a.shared_guests);
        for (size_t i = 0; i < a.n; i++)
                free(domains[i]);
        return r;
}
