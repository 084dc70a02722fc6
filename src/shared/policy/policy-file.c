/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Parses the group files in groups.d into a Policy (policy.h). */

#include "conf/conf-list.h"
#include "policy/policy-data.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

enum { SHOWN = 48 }; /* bytes of a word in a message, which has a fixed size */

/* Parser state for one group file. */
typedef struct GroupParser {
        ConfOrigin origin;
        Policy *policy;
        ConfWords *words; /* for policy_read_group(); otherwise NULL */
        uint32_t group;
        bool has_members;
        bool literal; /* how the last value was split; see ConfListReader */
        char reason[192];
} GroupParser;

static const unsigned all_actions =
        1U << ACTION_OFF | 1U << ACTION_REBOOT | 1U << ACTION_ON | 1U << ACTION_STATUS | 1U << ACTION_LIST;

static _printf_(3, 4) int refuse(GroupParser *parser, const char **reason, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(parser->reason, sizeof(parser->reason), format, ap);
        va_end(ap);
        *reason = parser->reason;
        return -EINVAL;
}

static_assert(POLICY_ENTRIES_MAX == 65536, "a message says so");

static int table_append(PolicyTable *t, const char *text, uint32_t group, bool alias) {
        PolicyEntry *entries = array_grow(t->entries, t->n, sizeof(*entries));

        if (!entries)
                return -ENOMEM;
        t->entries = entries;
        char *copy = strdup(text);
        if (!copy)
                return -ENOMEM;
        if (wire_is_uuid(copy))
                policy_uuid_text(copy, copy);
        t->entries[t->n++] = (PolicyEntry){ .text = copy, .group = group, .alias = alias };
        return 0;
}

static void table_truncate(PolicyTable *t, size_t n) {
        while (t->n > n)
                free(t->entries[--t->n].text);
}

static int table_add_written(
        Policy *p, PolicyTable *t, const char *text, uint32_t group, const char **reason) {
        if (p->n_written >= POLICY_ENTRIES_MAX) {
                *reason = "all groups and Never= together have more than 65536 members and sources";
                return -E2BIG;
        }
        p->n_written++;
        return table_append(t, text, group, false);
}

int policy_check_member_word(const char *word, const char **reason) {
        if (strchr(word, '\t'))
                *reason = "a name cannot contain a tab; write the UUID instead";
        else if (policy_word_is_label(word) &&
                 (!wire_target_is_valid(word + strlen(LABEL_PREFIX)) || strchr(word, ' ')))
                *reason = "metadata: needs a label, 1 to 63 bytes without spaces";
        else
                return 0;
        return -EINVAL;
}

static int add_member(Policy *p, PolicyTable *t, const char *word, uint32_t group, const char **reason) {
        char uuid[WIRE_UUID_SIZE + 1];
        const char *text = policy_member_text(word, uuid);
        int r = policy_check_member_word(word, reason);

        p->uses_labels |= policy_word_is_label(word);
        if (r < 0)
                return r;
        if (text != word && table_append(t, word, group, true) < 0)
                return -ENOMEM;
        return table_add_written(p, t, text, group, reason);
}

int policy_add_never(Policy *p, const char *word, const char **reason) {
        p->never_has_labels |= policy_word_is_label(word);
        return add_member(p, &p->never, word, 0, reason);
}

int policy_add_never_aliases(Policy *p, char *const *words) {
        int r = 0;

        if (!words)
                return 0;
        for (; *words && r >= 0; words++) {
                p->uses_labels |= policy_word_is_label(*words);
                p->never_has_labels |= policy_word_is_label(*words);
                r = table_append(&p->never, *words, 0, true);
        }
        policy_sort(p);
        return r;
}

static int take_member(GroupParser *parser, const char *word, const char **reason) {
        return add_member(parser->policy, &parser->policy->members, word, parser->group, reason);
}

static int take_absent(GroupParser *parser, const char *word, const char **reason) {
        return add_member(parser->policy, &parser->policy->absent, word, parser->group, reason);
}

bool policy_parse_cid(const char *number, uint32_t *ret) {
        size_t digits = strspn(number, "0123456789");
        unsigned long long cid = digits <= 10 && number[digits] == '\0' ? strtoull(number, NULL, 10) : 0;

        if (cid < 3 || cid >= UINT32_MAX)
                return false;
        *ret = (uint32_t) cid;
        return true;
}

/* Splits "192.168.122.0/24". False if it is neither an address nor a network. */
static bool parse_network(
        const char *word, int *ret_family, uint8_t ret_address[static 16], unsigned *ret_bits) {
        size_t n = strcspn(word, "/");
        char address[INET6_ADDRSTRLEN];

        if (n >= sizeof(address))
                return false;
        memcpy(address, word, n);
        address[n] = '\0';
        *ret_family = strchr(address, ':') ? AF_INET6 : AF_INET;
        *ret_bits = *ret_family == AF_INET ? 32 : 128;
        if (inet_pton(*ret_family, address, ret_address) != 1)
                return false;
        if (word[n] == '\0')
                return true;
        const char *bits = word + n + 1;
        size_t digits = strspn(bits, "0123456789");
        unsigned maximum = *ret_bits;
        *ret_bits = (unsigned) strtoul(bits, NULL, 10);
        return digits > 0 && digits <= 3 && bits[digits] == '\0' && *ret_bits <= maximum;
}

static int take_network(
        GroupParser *parser, const char *word, char ret[static POLICY_TEXT_SIZE], const char **reason) {
        static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff }; /* ::ffff:0.0.0.0/96 */
        char host[POLICY_TEXT_SIZE];
        uint8_t address[16] = {};
        unsigned bits;
        int family;

        if (!parse_network(word, &family, address, &bits))
                return refuse(parser, reason,
                        "\"%.*s\" is not a source; write key:NAME, cid:N, a UUID, an address, or a network like 10.0.0.0/8",
                        SHOWN, word);
        if (family == AF_INET6 && memcmp(address, mapped, sizeof(mapped)) == 0)
                return refuse(parser, reason, "\"%.*s\" is an IPv4 address in IPv6; write it as 10.0.0.1",
                        SHOWN, word);
        policy_network_text(family, address, bits, ret);
        policy_network_text(family, address, family == AF_INET ? 32 : 128, host);
        if (strncmp(host, ret, strcspn(host, "/") + 1) != 0)
                return refuse(
                        parser, reason, "\"%.*s\" has host bits set; did you mean %s?", SHOWN, word, ret);
        (family == AF_INET ? parser->policy->prefix_used : parser->policy->prefix6_used)[bits] = true;
        return 0;
}

static int take_source(GroupParser *parser, const char *word, const char **reason) {
        char text[POLICY_TEXT_SIZE];
        uint32_t cid;

        if (strncmp(word, "key:", 4) == 0) {
                if (!wire_target_is_valid(word + 4))
                        return refuse(parser, reason, "key: needs the name of a key, 1 to %d bytes",
                                POLICY_NAME_MAX);
        } else if (strncmp(word, "cid:", 4) == 0) {
                if (!policy_parse_cid(word + 4, &cid))
                        return refuse(parser, reason,
                                "cid: needs a number from 3 to %u; no guest has a lower one",
                                UINT32_MAX - 1);
                (void) snprintf(text, sizeof(text), "cid:%u", cid);
                word = text;
        } else if (conf_list_dashless_uuid(word, text))
                word = text;
        else if (!wire_is_uuid(word)) {
                int r = take_network(parser, word, text, reason);

                if (r < 0)
                        return r;
                word = text;
        }
        return table_add_written(parser->policy, &parser->policy->sources, word, parser->group, reason);
}

int policy_source_matches(const char *word, const Requester *requester) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
        PolicyGroupSet groups = {};

        if (!p)
                return -ENOMEM;
        int r = take_source(&(GroupParser){ .policy = p }, word, &(const char *){ NULL });
        if (r < 0)
                return r == -ENOMEM ? r : 0;
        policy_sort(p);
        policy_add_groups_of_requester(p, requester, &groups);
        return groups.bits[0] != 0;
}

static int take_action(GroupParser *parser, const char *word, const char **reason) {
        Action a;

        if (action_from_string(word, &a) < 0 || !(all_actions & 1U << a))
                return refuse(parser, reason,
                        "\"%.*s\" is not valid here; write off, reboot, on, status or list", SHOWN, word);
        parser->policy->groups[parser->group].actions |= 1U << a;
        return 0;
}

static int add_node(GroupParser *parser, const char *domain, const char *node, bool alias) {
        PolicyTable *t = &parser->policy->nodes;
        _cleanup_free_ char *copy = strdup(node);

        if (!copy || table_append(t, domain, parser->group, alias) < 0)
                return -ENOMEM;
        t->entries[t->n - 1].node = TAKE(copy, NULL);
        return 0;
}

static int take_node(GroupParser *parser, const char *word, const char **reason) {
        const char *equals = strrchr(word, '=');
        char uuid[WIRE_UUID_SIZE + 1];

        if (!equals || equals == word || !equals[1])
                return refuse(parser, reason,
                        "\"%.*s\" is not DOMAIN=NODE; write web1=node1 or \"my vm=node2\"", SHOWN, word);
        _cleanup_free_ char *domain = strndup(word, (size_t) (equals - word));
        if (!domain)
                return -ENOMEM;
        if (policy_word_is_label(domain)) /* it stands for several domains */
                return 0;
        const char *text = policy_member_text(domain, uuid);
        if (text != domain && add_node(parser, domain, equals + 1, true) < 0)
                return -ENOMEM;
        return add_node(parser, text, equals + 1, false);
}

typedef int (*TakeWord)(GroupParser *parser, const char *word, const char **reason);

/* After an error, the policy has none of the words. */
static int take_list(ConfListReader *list, GroupParser *parser, const char **reason, TakeWord take) {
        _cleanup_free_ char *word = malloc(strlen(list->next) + 1);
        Policy *p = parser->policy;
        const size_t n_members = p->members.n, n_sources = p->sources.n, n_written = p->n_written;
        int r = word ? 0 : -ENOMEM;

        while (r >= 0 && conf_list_next(list, word))
                r = take(parser, word, reason);
        if (r < 0) {
                table_truncate(&p->members, n_members);
                table_truncate(&p->sources, n_sources);
                p->n_written = n_written;
        }
        return r;
}

static int take_words(const char *value, GroupParser *parser, const char **reason, TakeWord take) {
        ConfListReader list = { .next = value };

        parser->literal = false;
        if (*value == '\0')
                return refuse(parser, reason, "write a value, or delete the line");
        int r = take_list(&list, parser, reason, take);
        /* A stored group may have "Sources=key:a,b", for example, but no comma among its members. */
        if (r == -EINVAL && (take == take_source || (take == take_member && !strchr(value, ',')))) {
                GroupParser again = *parser;

                if (take_list(&(ConfListReader){ .next = value, .literal = true }, &again,
                            &(const char *){ NULL }, take) >= 0) {
                        *reason = "this is not a valid list, so only spaces separate its words; quote a "
                                  "word that has a comma or a quote in it";
                        parser->literal = true;
                        return CONF_WARNING;
                }
        }
        if (r < 0)
                return r;
        *reason = list.start ? list.doubt : "this line has no word; quote a name that begins with # or ;";
        return *reason ? CONF_WARNING : 0;
}

/* Returns the result of a ConfParser, unless the words are only to be listed. */
static int list_words(GroupParser *parser, GroupKey key, int result) {
        if (!parser->words || result == -ENOMEM)
                return result;
        _cleanup_free_ char *word = strdup(parser->origin.value);
        ConfListReader list = { .next = parser->origin.value, .literal = parser->literal };
        int r = word ? 0 : -ENOMEM;

        while (r >= 0 && conf_list_next(&list, word))
                r = conf_words_add(&parser->words[key], &parser->origin, &list, word);
        return r;
}

static int parse_members(const char *value, void *target, const char **reason) {
        ((GroupParser *) target)->has_members = true;
        return list_words(target, GROUP_MEMBERS, take_words(value, target, reason, take_member));
}

static int parse_sources(const char *value, void *target, const char **reason) {
        return list_words(target, GROUP_SOURCES, take_words(value, target, reason, take_source));
}

static int parse_actions(const char *value, void *target, const char **reason) {
        GroupParser *parser = target;
        int r = take_words(value, parser, reason, take_action);

        /* Without an action, the group would allow all of them. */
        if (r >= 0 && parser->policy->groups[parser->group].actions == 0)
                r = refuse(parser, reason, "write a value, or delete the line");
        return list_words(parser, GROUP_ACTIONS, r);
}

static int parse_nodes(const char *value, void *target, const char **reason) {
        return list_words(target, GROUP_NODES, take_words(value, target, reason, take_node));
}

static int parse_allow_absent(const char *value, void *target, const char **reason) {
        return list_words(target, GROUP_ALLOW_ABSENT, take_words(value, target, reason, take_absent));
}

static const ConfItem items[_GROUP_KEY_MAX] = {
        [GROUP_MEMBERS] = { "Group", "Members", parse_members, 0,
                CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
        [GROUP_SOURCES] = { "Group", "Sources", parse_sources, 0,
                CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
        [GROUP_ACTIONS] = { "Group", "Actions", parse_actions, 0, CONF_LIST | CONF_LOCATED },
        [GROUP_NODES] = { "Group", "Nodes", parse_nodes, 0, CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
        [GROUP_ALLOW_ABSENT] = { "Group", "AllowAbsent", parse_allow_absent, 0,
                CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
};

const char *group_key_name(GroupKey key) {
        return items[key].key;
}

int policy_read_group(const char *path, const char *text, size_t size,
        ConfWords words[static _GROUP_KEY_MAX], ConfError *ret_error) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);

        if (!p)
                return -ENOMEM;
        p->groups = calloc(1, sizeof(*p->groups));
        if (!p->groups)
                return -ENOMEM;
        return conf_parse(path, text, size, items, ELEMENTSOF(items),
                &(GroupParser){ .policy = p, .words = words }, ret_error);
}

int policy_parse_group(
        Policy *p, const char *name, const char *path, const char *text, size_t size, ConfError *ret_error) {
        GroupParser parser = { .policy = p, .group = (uint32_t) p->n_groups };

        if (!wire_target_is_valid(name))
                return conf_refuse(ret_error, path, 0,
                        "the name of a group is 1 to %d bytes of text; rename the file", POLICY_NAME_MAX);
        if (p->n_groups >= POLICY_GROUPS_MAX)
                return conf_refuse(ret_error, path, 0, "there are more than %d groups", POLICY_GROUPS_MAX);
        PolicyGroup *groups = array_grow(p->groups, p->n_groups, sizeof(*groups));
        if (!groups)
                return -ENOMEM;
        p->groups = groups;
        PolicyGroup *group = &p->groups[p->n_groups++];
        *group = (PolicyGroup){};
        memcpy(group->name, name, strlen(name));
        int r = text ? conf_parse(path, text, size, items, ELEMENTSOF(items), &parser, ret_error)
                     : conf_parse_file(path, items, ELEMENTSOF(items), &parser, ret_error);
        if (r == -ENOENT)
                return conf_refuse(
                        ret_error, path, 0, "the file disappeared while it was read; reload again");
        if (r < 0)
                return r;
        if (!parser.has_members)
                return conf_refuse(ret_error, path, 0,
                        "the group has no members; name them in [Group] Members=, or remove the file");
        if (group->actions == 0)
                group->actions = all_actions;
        return 0;
}

/* Userdata for conf_each_file(). */
typedef struct PolicyLoader {
        Policy *policy;
        ConfError *error;
        InvalidGroups invalid;
} PolicyLoader;

static bool group_is_valid(const char *path, const char *name) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);

        return p && policy_parse_group(p, name, path, NULL, 0, &(ConfError){}) >= 0;
}

static int load_group(const char *path, const char *name, void *userdata) {
        const PolicyLoader *l = userdata;

        if (l->invalid == INVALID_GROUPS_SKIP && !group_is_valid(path, name))
                return 0;
        return policy_parse_group(l->policy, name, path, NULL, 0, l->error);
}

/* The last step after the groups. `path` is for messages. */
static int finish_policy(Policy *p, char *const *never, const char *path, ConfError *ret_error) {
        const char *reason = NULL;

        for (; never && *never; never++) {
                int r = policy_add_never(p, *never, &reason);

                if (r == -ENOMEM)
                        return r;
                if (r < 0)
                        return conf_refuse(ret_error, path, 0, "[Policy] Never=: %s", reason);
        }
        policy_sort(p);
        return 0;
}

int policy_load(const char *groups_dir, PolicyDefault policy_default, char *const *never,
        InvalidGroups invalid, Policy **ret, ConfError *ret_error) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(policy_default);

        if (!p)
                return -ENOMEM;
        int r = conf_each_file(groups_dir, ".conf", load_group, &(PolicyLoader){ p, ret_error, invalid });
        if (r == -EBADMSG || r == -ENOMEM)
                return r;
        if (r < 0)
                return conf_refuse_access(ret_error, groups_dir, "the directory cannot be read", r);
        r = finish_policy(p, never, groups_dir, ret_error);
        if (r < 0)
                return r;
        *ret = TAKE(p, NULL);
        return 0;
}

int policy_parse(const GroupText *groups, size_t n_groups, PolicyDefault policy_default, char *const *never,
        Policy **ret, ConfError *ret_error) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(policy_default);
        int r;

        if (!p)
                return -ENOMEM;
        for (size_t i = 0; i < n_groups; i++) {
                const GroupText *g = &groups[i];

                r = policy_parse_group(p, g->name, g->path, g->text, strlen(g->text), ret_error);
                if (r < 0)
                        return r;
        }
        r = finish_policy(p, never, "fence-virt.conf", ret_error);
        if (r < 0)
                return r;
        *ret = TAKE(p, NULL);
        return 0;
}

int policy_parse_fenceable(const char *text, Policy **ret) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
        _cleanup_free_ char *copy = strdup(text);
        const char *reason;

        if (!p || !copy)
                return -ENOMEM;
        p->groups = calloc(1, sizeof(*p->groups));
        if (!p->groups)
                return -ENOMEM;
        p->groups->actions = all_actions;
        for (char *rest = copy; rest;) {
                const char *line = strsep(&rest, "\n");
                int r = 0;

                if (streq(line, "all"))
                        p->policy_default = POLICY_DEFAULT_ALLOW;
                else if (starts_with(line, "member "))
                        r = add_member(p, &p->members, line + strlen("member "), 0, &reason);
                else if (starts_with(line, "never "))
                        r = policy_add_never(p, line + strlen("never "), &reason);
                if (r == -ENOMEM)
                        return r;
        }
        p->n_groups = p->policy_default == POLICY_DEFAULT_DENY;
        policy_sort(p);
        *ret = TAKE(p, NULL);
        return 0;
}
