/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-map.h"
#include "cib-text.h"

#include <strings.h>

enum { STATISTICS_MSEC = 1500 }; /* corosync updates them at this interval */

/* A line is "KEY (TYPE) = VALUE". Returns the value, or NULL, and leaves the key in the line. */
static char *split_line(char *line) {
        char *value = strstr(line, ") = ");

        line[strcspn(line, " ")] = '\0';
        return value ? value + strlen(") = ") : NULL;
}

/* For a key that is PREFIX, a number, a dot and a field. Returns that field, or "". */
static const char *split_key(const char *key, const char *prefix, unsigned long *ret_number) {
        char *end;

        if (!starts_with(key, prefix))
                return "";
        *ret_number = strtoul(key + strlen(prefix), &end, 10);
        return *end == '.' ? end + 1 : "";
}

static ClusterNode *find_node(ClusterMap *map, unsigned long id) {
        for (ClusterNode *node = map->nodes; id != 0 && node < map->nodes + map->n; node++)
                if (node->id == id)
                        return node;
        return NULL;
}

static void set_name(ClusterNode *node, const char *name) {
        if (strlen(name) < sizeof(node->name))
                COPY_STRING(node->name, name);
}

/* Without a name, Pacemaker takes the first address, unless that is numeric. */
static void take_listed(ClusterMap *map, const char *key, const char *value) {
        unsigned long position = NODES_MAX;
        const char *field = split_key(key, "nodelist.node.", &position);

        if (streq(key, "nodelist.local_node_pos") && strtoul(value, NULL, 10) < NODES_MAX)
                map->nodes[strtoul(value, NULL, 10)].is_self = true;
        if (position >= NODES_MAX)
                return;
        ClusterNode *node = &map->nodes[position];
        if (position >= map->n)
                map->n = position + 1;
        if (streq(field, "nodeid"))
                node->id = (uint32_t) strtoul(value, NULL, 10);
        else if (streq(field, "name") ||
                 (streq(field, "ring0_addr") && !address_parse(value, &node->address) && !node->name[0]))
                set_name(node, value);
}

/* The addresses are "r(0) ip(10.0.0.1) r(1) ip(10.0.1.1) ". corosync 2 has the longer prefix. */
static void take_member(ClusterMap *map, const char *key, char *value) {
        unsigned long id = 0;
        const char *field = split_key(key, "runtime.members.", &id);

        if (!field[0])
                field = split_key(key, "runtime.totem.pg.mrp.srp.members.", &id);
        ClusterNode *node = find_node(map, id);
        char *number = strstr(value, "ip(");
        if (node && streq(field, "status"))
                node->has_joined = streq(value, "joined");
        if (!node || !streq(field, "ip") || !number || node->address.any.sa_family != AF_UNSPEC)
                return;
        number += strlen("ip(");
        (void) address_parse(strsep(&number, ")"), &node->address);
}

ClusterMap cluster_map_parse(char *text) {
        ClusterMap map = {};

        for (char *line; (line = strsep(&text, "\n"));) {
                char *value = split_line(line);

                if (!value)
                        continue;
                take_listed(&map, line, value);
                take_member(&map, line, value);
                if (streq(line, "runtime.config.totem.token"))
                        map.token_msec = (uint32_t) strtoul(value, NULL, 10);
        }
        return map;
}

static bool is_false(const char *value) {
        static const char *const words[] = { "false", "off", "no", "n", "0" };

        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                if (strcasecmp(value, words[i]) == 0)
                        return true;
        return false;
}

void cluster_map_take_cib(ClusterMap *map, const char *xml) {
        char key[CIB_TEXT_SIZE], value[CIB_TEXT_SIZE];

        for (const char *element = xml; (element = strstr(element, "<node ")); element++) {
                if (!cib_read_attribute(element, " id=\"", key) ||
                        !cib_read_attribute(element, " uname=\"", value))
                        continue;
                ClusterNode *node = find_node(map, strtoul(key, NULL, 10));
                if (node && !key[strspn(key, "0123456789")])
                        set_name(node, value);
        }
        for (const char *element = xml; (element = strstr(element, "<nvpair ")); element++)
                if (cib_read_attribute(element, " name=\"", key) && cib_is_option(key, "enabled") &&
                        cib_read_attribute(element, " value=\"", value)) {
                        map->lacks_fencing = is_false(value);
                        return; /* the attributes of the nodes follow */
                }
}

/* Whoever has the address of a link that is down is not the node, which may be heard on another link. */
static void take_link(ClusterMap *map, const char *key, const char *value) {
        unsigned long id = 0;

        if (!streq(split_key(key, "stats.knet.node", &id), "link0.connected") || !streq(value, "0"))
                return;
        ClusterNode *node = find_node(map, id);
        if (node)
                node->address = (Address){};
}

/* A new token has passed every member since the one before, which came less than a token timeout earlier. */
static void take_token(ClusterMap *map, const char *value) {
        /* corosync 3.1.7 keeps the time of the token in 32 bits, which overflow after 49 days. */
        uint64_t since_msec = (uint32_t) strtoull(value, NULL, 10);

        /* A sound ring pauses for less than a quarter of the timeout. */
        if (since_msec < map->token_msec / 2)
                map->age_sec = (unsigned) ((STATISTICS_MSEC + since_msec + map->token_msec + 999) / 1000);
}

void cluster_map_take_statistics(ClusterMap *map, char *text, uint64_t now_msec) {
        uint64_t stalled_msec = 0;

        for (char *line; (line = strsep(&text, "\n"));) {
                const char *value = split_line(line);

                if (value && streq(line, TOKEN_STATISTIC))
                        take_token(map, value);
                else if (value && streq(line, STALL_STATISTIC))
                        stalled_msec = strtoull(value, NULL, 10);
                else if (value)
                        take_link(map, line, value);
        }
        /* The first token after a stall may have waited in the socket since before it. */
        if (now_msec - stalled_msec < map->age_sec * UINT64_C(1000))
                map->age_sec = 0;
}
