/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Parses the group files in groups.d into a Policy (policy.h). */

#include "conf-list.h"
#include "policy/policy-data.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { SHOWN = 48 }; /* bytes of a word in a message, which has a fixed size */

/* Parser state for one group file. */
typedef struct Reading {
        ConfOrigin origin;
        Policy *policy;
        ConfWords *words; /* for policy_read_group(); otherwise NULL */
        uint32_t group;
        bool has_members;
        bool literal; /* how the last value was split; see ConfListReader */
        char reason[192];
} Reading;

static const unsigned all_actions =
        1U << ACTION_OFF | 1U << ACTION_REBOOT | 1U << ACTION_ON | 1U << ACTION_STATUS | 1U << ACTION_LIST;

static _printf_(3, 4) int refuse(Reading *r, const char **reason, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(r->reason, sizeof(r->reason), format, ap);
        va_end(ap);
        *reason = r->reason;
        return -EINVAL;
}

static_assert(POLICY_ENTRIES_MAX == 65536, "a message says so");

static int append(PolicyTable *t, const char *text, uint32_t group, bool alias) {
        if (t->n == t->allocated) {
                size_t allocated = t->allocated == 0 ? 64 : 2 * t->allocated;
                PolicyEntry *entries = reallocarray(t->entries, allocated, sizeof(*entries));

                if (!entries)
                        return -ENOMEM;
                t->entries = entries;
                t->allocated = allocated;
        }
        char *copy = strdup(text);
        if (!copy)
                return -ENOMEM;
        if (wire_is_uuid(copy))
                policy_uuid_text(copy, copy);
        t->entries[t->n++] = (PolicyEntry){ .text = copy, .group = group, .alias = alias };
        return 0;
}

static void truncate_table(PolicyTable *t, size_t n) {
        while (t->n > n)
                free(t->entries[--t->n].text);
}

static int add(Policy *p, PolicyTable *t, const char *text, uint32_t group, const char **reason) {
        if (p->n_written >= POLICY_ENTRIES_MAX) {
                *reason = "all groups and Never= together have more than 65536 members and sources";
                return -E2BIG;
        }
        p->n_written++;
        return append(t, text, group, false);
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
        if (r >= 0 && text != word)
                r = append(t, word, group, true);
        return r < 0 ? r : add(p, t, text, group, reason);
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
                r = append(&p->never, *words, 0, true);
        }
        policy_sort(p);
        return r;
}

static int take_member(Reading *r, const char *word, const char **reason) {
        return add_member(r->policy, &r->policy->members, word, r->group, reason);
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
        Reading *r, const char *word, char ret[static POLICY_TEXT_SIZE], const char **reason) {
        static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff }; /* ::ffff:0.0.0.0/96 */
        char host[POLICY_TEXT_SIZE];
        uint8_t address[16] = {};
        unsigned bits;
        int family;

        if (!parse_network(word, &family, address, &bits))
                return refuse(r, reason,
                        "\"%.*s\" is not a source; write key:NAME, cid:N, a UUID, an address, or a network like 10.0.0.0/8",
                        SHOWN, word);
        if (family == AF_INET6 && memcmp(address, mapped, sizeof(mapped)) == 0)
                return refuse(
                        r, reason, "\"%.*s\" is an IPv4 address in IPv6; write it as 10.0.0.1", SHOWN, word);
        policy_network_text(family, address, bits, ret);
        policy_network_text(family, address, family == AF_INET ? 32 : 128, host);
        if (strncmp(host, ret, strcspn(host, "/") + 1) != 0)
                return refuse(r, reason, "\"%.*s\" has host bits set; did you mean %s?", SHOWN, word, ret);
        (family == AF_INET ? r->policy->prefix_used : r->policy->prefix6_used)[bits] = true;
        return 0;
}

static int take_source(Reading *r, const char *word, const char **reason) {
        char text[POLICY_TEXT_SIZE];
        uint32_t cid;

        if (strncmp(word, "key:", 4) == 0) {
                if (!wire_target_is_valid(word + 4))
                        return refuse(
                                r, reason, "key: needs the name of a key, 1 to %d bytes", POLICY_NAME_MAX);
        } else if (strncmp(word, "cid:", 4) == 0) {
                if (!policy_parse_cid(word + 4, &cid))
                        return refuse(r, reason,
                                "cid: needs a number from 3 to %u; no guest has a lower one",
                                UINT32_MAX - 1);
                (void) snprintf(text, sizeof(text), "cid:%u", cid);
                word = text;
        } else if (conf_list_dashless_uuid(word, text))
                word = text;
        else if (!wire_is_uuid(word)) {
                int k = take_network(r, word, text, reason);

                if (k < 0)
                        return k;
                word = text;
        }
        return add(r->policy, &r->policy->sources, word, r->group, reason);
}

int policy_source_matches(const char *word, const Requester *requester) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
        PolicyGroupSet groups = {};

        if (!p)
                return -ENOMEM;
        int r = take_source(&(Reading){ .policy = p }, word, &(const char *){ NULL });
        if (r < 0)
                return r == -ENOMEM ? r : 0;
        policy_sort(p);
        policy_add_groups_of_requester(p, requester, &groups);
        return groups.bits[0] != 0;
}

static int take_action(Reading *r, const char *word, const char **reason) {
        Action a;

        if (action_from_string(word, &a) < 0 || !(all_actions & 1U << a))
                return refuse(r, reason, "\"%.*s\" is not valid here; write off, reboot, on, status or list",
                        SHOWN, word);
        r->policy->groups[r->group].actions |= 1U << a;
        return 0;
}

static int take_node(Reading *r, const char *word, const char **reason) {
        const char *equals = strrchr(word, '=');

        if (!equals || equals == word || !equals[1])
                return refuse(r, reason, "\"%.*s\" is not DOMAIN=NODE; write web1=node1 or \"my vm=node2\"",
                        SHOWN, word);
        return 0;
}

typedef int (*TakeWord)(Reading *r, const char *word, const char **reason);

/* After an error, the policy has none of the words. */
static int take_list(ConfListReader *list, Reading *r, const char **reason, TakeWord take) {
        _cleanup_free_ char *word = malloc(strlen(list->next) + 1);
        Policy *p = r->policy;
        const size_t n_members = p->members.n, n_sources = p->sources.n, n_written = p->n_written;
        int k = word ? 0 : -ENOMEM;

        while (k >= 0 && conf_list_next(list, word))
                k = take(r, word, reason);
        if (k < 0) {
                truncate_table(&p->members, n_members);
                truncate_table(&p->sources, n_sources);
                p->n_written = n_written;
        }
        return k;
}

static int take_words(const char *value, Reading *r, const char **reason, TakeWord take) {
        ConfListReader list = { .next = value };

        r->literal = false;
        if (*value == '\0')
                return refuse(r, reason, "write a value, or delete the line");
        int k = take_list(&list, r, reason, take);
        /* Earlier versions loaded "Sources=key:a,b", for example. They refused commas among members. */
        if (k == -EINVAL && (take == take_source || (take == take_member && !strchr(value, ',')))) {
                Reading again = *r;

                if (take_list(&(ConfListReader){ .next = value, .literal = true }, &again,
                            &(const char *){ NULL }, take) >= 0) {
                        *reason = "this is not a valid list, so only spaces separate its words; quote a "
                                  "word that has a comma or a quote in it";
                        r->literal = true;
                        return CONF_WARNING;
                }
        }
        if (k < 0)
                return k;
        *reason = list.start ? list.doubt : "this line has no word; quote a name that begins with # or ;";
        return *reason ? CONF_WARNING : 0;
}

/* Returns the result of a ConfParser, unless the words are only to be listed. */
static int list_words(Reading *r, GroupKey key, int result) {
        if (!r->words || result == -ENOMEM)
                return result;
        _cleanup_free_ char *word = strdup(r->origin.value);
        ConfListReader list = { .next = r->origin.value, .literal = r->literal };
        int k = word ? 0 : -ENOMEM;

        while (k >= 0 && conf_list_next(&list, word))
                k = conf_words_add(&r->words[key], &r->origin, &list, word);
        return k;
}

static int parse_members(const char *value, void *target, const char **reason) {
        ((Reading *) target)->has_members = true;
        return list_words(target, GROUP_MEMBERS, take_words(value, target, reason, take_member));
}

static int parse_sources(const char *value, void *target, const char **reason) {
        return list_words(target, GROUP_SOURCES, take_words(value, target, reason, take_source));
}

static int parse_actions(const char *value, void *target, const char **reason) {
        Reading *r = target;
        int k = take_words(value, r, reason, take_action);

        /* Without an action, the group would allow all of them. */
        if (k >= 0 && r->policy->groups[r->group].actions == 0)
                k = refuse(r, reason, "write a value, or delete the line");
        return list_words(r, GROUP_ACTIONS, k);
}

static int parse_nodes(const char *value, void *target, const char **reason) {
        return list_words(target, GROUP_NODES, take_words(value, target, reason, take_node));
}

static const ConfItem items[_GROUP_KEY_MAX] = {
        [GROUP_MEMBERS] = { "Group", "Members", parse_members, 0,
                CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
        [GROUP_SOURCES] = { "Group", "Sources", parse_sources, 0,
                CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
        [GROUP_ACTIONS] = { "Group", "Actions", parse_actions, 0, CONF_LIST | CONF_LOCATED },
        [GROUP_NODES] = { "Group", "Nodes", parse_nodes, 0, CONF_LIST | CONF_LOCATED | CONF_REPEATABLE },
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
                &(Reading){ .policy = p, .words = words }, ret_error);
}

int policy_parse_group(
        Policy *p, const char *name, const char *path, const char *text, size_t size, ConfError *ret_error) {
        Reading r = { .policy = p, .group = (uint32_t) p->n_groups };

        if (!wire_target_is_valid(name))
                return conf_refuse(ret_error, path, 0,
                        "the name of a group is 1 to %d bytes of text; rename the file", POLICY_NAME_MAX);
        if (p->n_groups >= POLICY_GROUPS_MAX)
                return conf_refuse(ret_error, path, 0, "there are more than %d groups", POLICY_GROUPS_MAX);
        if ((p->n_groups & (p->n_groups - 1)) == 0) { /* doubles at each power of two */
                PolicyGroup *groups = reallocarray(p->groups, 2 * p->n_groups + 1, sizeof(*groups));

                if (!groups)
                        return -ENOMEM;
                p->groups = groups;
        }
        PolicyGroup *group = &p->groups[p->n_groups++];
        *group = (PolicyGroup){};
        memcpy(group->name, name, strlen(name));
        int k = text ? conf_parse(path, text, size, items, ELEMENTSOF(items), &r, ret_error)
                     : conf_parse_file(path, items, ELEMENTSOF(items), &r, ret_error);
        if (k == -ENOENT)
                return conf_refuse(
                        ret_error, path, 0, "the file disappeared while it was read; reload again");
        if (k < 0)
                return k;
        if (!r.has_members)
                return conf_refuse(ret_error, path, 0,
                        "the group has no members; name them in [Group] Members=, or remove the file");
        if (group->actions == 0)
                group->actions = all_actions;
        return 0;
}

/* Userdata for conf_each_file(). */
typedef struct Loading {
        Policy *policy;
        ConfError *error;
} Loading;

static int load_group(const char *path, const char *name, void *userdata) {
        const Loading *l = userdata;

        return policy_parse_group(l->policy, name, path, NULL, 0, l->error);
}

int policy_load(const char *groups_dir, PolicyDefault policy_default, char *const *never, Policy **ret,
        ConfError *ret_error) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(policy_default);
        const char *reason = NULL;

        if (!p)
                return -ENOMEM;
        int r = conf_each_file(groups_dir, ".conf", load_group, &(Loading){ p, ret_error });
        if (r == -EBADMSG || r == -ENOMEM)
                return r;
        if (r < 0)
                return conf_refuse_access(ret_error, groups_dir, "the directory cannot be read", r);
        for (; never && *never && r >= 0; never++)
                r = policy_add_never(p, *never, &reason);
        if (r < 0)
                return r == -ENOMEM ? r
                                    : conf_refuse(ret_error, groups_dir, 0, "[Policy] Never=: %s", reason);
        policy_sort(p);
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

                if (strcmp(line, "all") == 0)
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
