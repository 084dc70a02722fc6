/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Translates fence_virtd's access rules:
 *
 *   - Without groups, every holder of the key may do everything.
 *   - With groups, an address may fence the "uuid" entries of the groups that list it as "ip". A group without
 *     "ip" allows nothing, except over serial ports, where its "uuid" entries may fence each other. */

#include "import/translation.h"
#include "policy/policy.h"
#include "wire.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* A group that is being translated. */
typedef struct Group {
        const LegacyNode *block;
        char path[sizeof(GROUPS_DIR) + FILE_NAME_SIZE + 32];
        const char *key; /* of the line that is being written */
        size_t column;
        bool has_members, has_sources;
} Group;

/* suffixes: the last number that was appended to each base name. */
static void choose_path(Translation *t, NameIndex *suffixes, Group *g) {
        const LegacyNode *name = translation_find(t, g->block, "name");
        char base[FILE_NAME_SIZE];

        translation_file_name(name                                  ? name->value
                              : g->block->value && *g->block->value ? g->block->value
                                                                    : "group",
                base);
        (void) snprintf(g->path, sizeof(g->path), GROUPS_DIR "/%s.conf", base);
        size_t n = name_index_get(suffixes, 0, base);
        while (plan_has_file(t->plan, g->path))
                (void) snprintf(g->path, sizeof(g->path), GROUPS_DIR "/%s-%zu.conf", base, ++n + 1);
        if (n > 0 && name_index_set(suffixes, 0, base, n) < 0)
                t->plan->out_of_memory = true;
}

/* Appends to the list that is being written, and repeats its key before a line gets too long. */
static void add_word(Translation *t, Group *g, const char *key, const char *word) {
        bool continues = g->key && strcmp(g->key, key) == 0 && g->column + 1 + strlen(word) < CONF_LINE_MAX;

        if (continues)
                plan_write(t->plan, g->path, " %s", word);
        else
                plan_write(t->plan, g->path, "%s\n%s=%s", g->key ? "" : "[Group]", key, word);
        g->column = (continues ? g->column : strlen(key)) + 1 + strlen(word);
        g->key = key;
}

static void add_member(Translation *t, Group *g, const LegacyNode *uuid) {
        if (strlen(uuid->value) >= IMPORT_NAME_SIZE || policy_word_is_label(uuid->value)) {
                plan_note(t->plan, uuid->line,
                        "%s: \"%s\" is not valid in Members=; if a domain has this name, add its UUID instead",
                        uuid->name, uuid->value);
                return;
        }
        if (!wire_is_uuid(uuid->value) && !t->warned_about_case) {
                t->warned_about_case = true;
                plan_note(t->plan, uuid->line,
                        "%s: names are case-sensitive, unlike in fence_virtd. "
                        "Compare them with: virsh list --all --name",
                        uuid->name);
        }
        _cleanup_free_ char *word = translation_quote(t, uuid->value);
        add_word(t, g, "Members", word ? word : "");
        g->has_members = true;
}

/* fence_virtd compares the requester's address or CID as text, so only the canonical form ever matched. */
static bool find_source(const char *transport, const char *ip, char ret[static INET6_ADDRSTRLEN]) {
        struct in6_addr address;

        if (strcmp(transport, "vsock") == 0) {
                unsigned cid = 0;

                if (conf_parse_unsigned(ip, &cid, &(const char *){ NULL }) < 0 || *ip == '0' || cid < 3 ||
                        cid == UINT32_MAX)
                        return false;
                (void) snprintf(ret, INET6_ADDRSTRLEN, "cid:%s", ip);
                return true;
        }
        if (strcmp(transport, "serial") == 0)
                return false;
        for (int i = 0; i < 2; i++) {
                int family = i == 0 ? AF_INET : AF_INET6;

                if (inet_pton(family, ip, &address) != 1 ||
                        !inet_ntop(family, &address, ret, INET6_ADDRSTRLEN) || strcasecmp(ip, ret) != 0)
                        continue;
                /* an IPv4 guest on an IPv6 socket */
                return family == AF_INET || !IN6_IS_ADDR_V4MAPPED(&address) ||
                       inet_ntop(AF_INET, &address.s6_addr[12], ret, INET6_ADDRSTRLEN);
        }
        return false;
}

static void add_source(Translation *t, Group *g, const char *source) {
        add_word(t, g, "Sources", source);
        g->has_sources = true;
}

static void add_ip(Translation *t, Group *g, const LegacyNode *ip) {
        char source[INET6_ADDRSTRLEN];

        if (find_source(t->plan->transport, ip->value, source))
                add_source(t, g, source);
        else
                plan_note(t->plan, ip->line,
                        "%s: \"%s\" matches no requester over %s, so this line allows nothing", ip->name,
                        ip->value, t->plan->transport);
}

/* Calls `add` for all settings of the group that have this name, and returns their number. */
static size_t for_each(Translation *t, Group *g, const char *name,
        void (*add)(Translation *t, Group *g, const LegacyNode *node)) {
        size_t n = 0;

        for (size_t i = g->block->first_child; i > 0; i = t->old->nodes[i].next)
                if (strcasecmp(t->old->nodes[i].name, name) == 0 && !t->old->nodes[i].is_block &&
                        *t->old->nodes[i].value) {
                        t->handled[i] = true;
                        n++;
                        if (add)
                                add(t, g, &t->old->nodes[i]);
                }
        return n;
}

static void note_missing(Translation *t, const Group *g) {
        const char *transport = t->plan->transport;

        if (!g->has_members)
                plan_note(t->plan, g->block->line, "group: lists no domain, so it allows nothing");
        else if (strcmp(transport, "serial") == 0 || strcmp(transport, "vsock") == 0)
                plan_note(t->plan, g->block->line,
                        "group: its domains may now fence each other over %s, whether listed by name or by UUID",
                        transport);
        else if (!g->has_sources)
                plan_note(t->plan, g->block->line,
                        "group: without ip =, fence_virtd denies every request over %s, and so does fence-virt. "
                        "To allow any holder of the key, add Sources=key:%s to %s",
                        transport, t->key, g->path);
}

static int translate_group(Translation *t, NameIndex *suffixes, const LegacyNode *block) {
        Group g = { .block = block };

        if (for_each(t, &g, "uuid", NULL) + for_each(t, &g, "ip", NULL) == 0)
                return conf_refuse(t->error, t->path, block->line,
                        "empty group, which makes fence_virtd ignore all groups above it; remove it and import again");
        choose_path(t, suffixes, &g);
        (void) for_each(t, &g, "uuid", add_member);
        if (g.has_members && ++t->n_groups > IMPORT_GROUPS_MAX)
                return conf_refuse(t->error, t->path, block->line,
                        "there are more than %d groups; merge or remove some", IMPORT_GROUPS_MAX);
        if (g.has_members) {
                (void) for_each(t, &g, "ip", add_ip);
                if (translation_find(t, block, LEGACY_ANY_KEY)) {
                        char source[sizeof("key:") + FILE_NAME_SIZE];

                        (void) snprintf(source, sizeof(source), "key:%s", t->key);
                        add_source(t, &g, source);
                }
                plan_write(t->plan, g.path, "\n");
        }
        note_missing(t, &g);
        return 0;
}

int translate_groups(Translation *t) {
        const LegacyNode *groups = translation_find_block(t, legacy_top(t->old), "groups");
        _cleanup_(name_index_done) NameIndex suffixes = {};
        size_t n = 0;

        for (size_t i = groups ? groups->first_child : 0; i > 0; i = t->old->nodes[i].next)
                if (strcasecmp(t->old->nodes[i].name, "group") == 0 && t->old->nodes[i].is_block) {
                        int r = translate_group(t, &suffixes, &t->old->nodes[i]);

                        if (r < 0)
                                return r;
                        t->handled[i] = true;
                        n++;
                }
        t->plan->allows_all = n == 0;
        if (n == 0) {
                translation_section(t, "Policy");
                plan_write(t->plan, IMPORTED_CONF, "Default=allow\n");
        }
        return 0;
}
