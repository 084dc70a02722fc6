/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Parses the group files in groups.d into a Policy (policy.h). */

#include "policy/policy-data.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { SHOWN = 48 }; /* bytes of a word in a message, which has a fixed size */

/* Parser state for one group file. */
typedef struct Reading {
        Policy *policy;
        uint32_t group;
        bool has_members;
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

static int add(Policy *p, PolicyTable *t, const char *text, uint32_t group, const char **reason) {
        if (p->members.n + p->sources.n + p->never.n >= POLICY_ENTRIES_MAX) {
                *reason = "all groups and Never= together have more than 65536 members and sources";
                return -E2BIG;
        }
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
        t->entries[t->n++] = (PolicyEntry){ .text = copy, .group = group };
        return 0;
}

int policy_check_member_word(const char *word, const char **reason) {
        const char *label = word + strlen(POLICY_METADATA);

        if (strchr(word, '"'))
                *reason =
                        "write names without quotes; if a name contains a space or a quote, write the UUID instead";
        else if (strchr(word, ','))
                *reason = "separate members by spaces; if a name has a comma in it, write the UUID instead";
        else if (strncmp(word, POLICY_METADATA, strlen(POLICY_METADATA)) == 0 &&
                 !wire_target_is_valid(label))
                *reason = "metadata: needs a label, 1 to 63 bytes";
        else
                return 0;
        return -EINVAL;
}

static int add_member(Policy *p, PolicyTable *t, const char *word, uint32_t group, const char **reason) {
        int r = policy_check_member_word(word, reason);

        if (strncmp(word, POLICY_METADATA, strlen(POLICY_METADATA)) == 0)
                p->uses_labels = true;
        return r < 0 ? r : add(p, t, word, group, reason);
}

int policy_add_never(Policy *p, const char *word, const char **reason) {
        return add_member(p, &p->never, word, 0, reason);
}

static int take_member(Reading *r, const char *word, const char **reason) {
        r->has_members = true;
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
        } else if (!wire_is_uuid(word)) {
                int k = take_network(r, word, text, reason);

                if (k < 0)
                        return k;
                word = text;
        }
        return add(r->policy, &r->policy->sources, word, r->group, reason);
}

static int take_action(Reading *r, const char *word, const char **reason) {
        Action a;

        if (action_from_string(word, &a) < 0 || !(all_actions & 1U << a))
                return refuse(r, reason, "\"%.*s\" is not valid here; write off, reboot, on, status or list",
                        SHOWN, word);
        r->policy->groups[r->group].actions |= 1U << a;
        return 0;
}

static int take_words(const char *value, Reading *r, const char **reason,
        int (*take)(Reading *r, const char *word, const char **reason)) {
        _cleanup_free_ char *copy = strdup(value);
        char *save = NULL;
        int k = 0;

        if (!copy)
                return -ENOMEM;
        if (*value == '\0')
                return refuse(r, reason, "write a value, or delete the line");
        for (char *word = strtok_r(copy, " \t", &save); word && k >= 0; word = strtok_r(NULL, " \t", &save))
                k = take(r, word, reason);
        return k;
}

static int parse_members(const char *value, void *target, const char **reason) {
        return take_words(value, target, reason, take_member);
}

static int parse_sources(const char *value, void *target, const char **reason) {
        return take_words(value, target, reason, take_source);
}

static int parse_actions(const char *value, void *target, const char **reason) {
        return take_words(value, target, reason, take_action);
}

static const ConfItem items[] = {
        { "Group", "Members", parse_members, 0, CONF_REPEATABLE },
        { "Group", "Sources", parse_sources, 0, CONF_REPEATABLE },
        { "Group", "Actions", parse_actions },
};

int policy_parse_group(
        Policy *p, const char *name, const char *path, const char *text, size_t size, ConfError *ret_error) {
        Reading r = { .policy = p, .group = (uint32_t) p->n_groups };

        if (!wire_target_is_valid(name))
                return conf_refuse(ret_error, path, 0,
                        "the name of a group is 1 to %d bytes of text; rename the file", POLICY_NAME_MAX);
        if (p->n_groups >= POLICY_GROUPS_MAX)
                return conf_refuse(ret_error, path, 0, "there are more than %d groups", POLICY_GROUPS_MAX);
        PolicyGroup *groups = reallocarray(p->groups, p->n_groups + 1, sizeof(*groups));
        if (!groups)
                return -ENOMEM;
        p->groups = groups;
        PolicyGroup *group = &groups[p->n_groups++];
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
        if (r < 0) {
                errno = -r;
                return conf_refuse(ret_error, groups_dir, 0, "the directory cannot be read: %m");
        }
        for (; never && *never && r >= 0; never++)
                r = policy_add_never(p, *never, &reason);
        if (r < 0)
                return r == -ENOMEM ? r
                                    : conf_refuse(ret_error, groups_dir, 0, "[Policy] Never=: %s", reason);
        policy_sort(p);
        *ret = TAKE(p, NULL);
        return 0;
}
