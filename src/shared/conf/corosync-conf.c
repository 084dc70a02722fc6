/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/corosync-conf.h"
#include "basic/file-io.h"
#include "basic/utf8.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>

enum { CONF_SIZE_MAX = (1 << 18) - 2, DEPTH_MAX = 8 };

/* corosync also treats the byte 0xa0 as whitespace. */
#define SPACE        " \t\r\xa0"
#define NODE_SECTION "nodelist.node."

typedef struct CorosyncParser {
        char path[COROSYNC_LINE_SIZE]; /* the open sections, each followed by a dot */
        size_t starts[DEPTH_MAX], depth;
        Node node;
        Nodes *nodes;
        CorosyncKey *key;
        bool derived[NODES_MAX], clear_high_bit, has_votequorum, has_ip_version, is_multicast, is_sctp;
} CorosyncParser;

uint32_t node_id_parse(const char *text) {
        char *end;

        errno = 0;
        long long id = strtoll(text + (strncmp(text, "node ", 5) == 0 ? 5 : 0), &end, 10);
        return errno != 0 || *end || id < 0 || id > UINT32_MAX ? 0 : (uint32_t) id;
}

uint32_t nodes_find(const Nodes *nodes, const char *text) {
        for (size_t i = 0; i < nodes->n; i++)
                if (strncmp(nodes->list[i].name, text, NODE_NAME_SIZE - 1) == 0)
                        return nodes->list[i].id;
        for (size_t i = 0; *text && i < nodes->n; i++)
                for (size_t k = 0; k < NODE_LINKS_MAX; k++)
                        if (strcasecmp(nodes->list[i].addresses[k], text) == 0 ||
                                nodes->list[i].id == node_id_parse(text))
                                return nodes->list[i].id;
        return 0;
}

const Node *nodes_get(const Nodes *nodes, uint32_t id) {
        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == id)
                        return &nodes->list[i];
        return NULL;
}

unsigned nodes_rank_family(const Nodes *nodes, int family) {
        static const unsigned ranks[][2] = { [IP_VERSION_6_4] = { 1, 2 },
                [IP_VERSION_4_6] = { 2, 1 },
                [IP_VERSION_4] = { 1, 0 },
                [IP_VERSION_6] = { 0, 1 } };

        return family == AF_INET || family == AF_INET6 ? ranks[nodes->ip_version][family == AF_INET6] : 0;
}

bool node_name_is_plain(const char *name) {
        for (const char *p = name; *p; p++)
                if (!isalnum((unsigned char) *p) && (p == name || !strchr("-._:", *p)))
                        return false;
        return true;
}

static char *strip(char *s, const char *trailing) {
        char *end = s + strlen(s);

        while (end > s && strchr(trailing, end[-1]))
                end--;
        *end = '\0';
        return s + strspn(s, SPACE);
}

static const char *end_node(CorosyncParser *p) {
        Node *n = &p->node;
        Nodes *nodes = p->nodes;
        struct in_addr address;

        if (nodes->n == ELEMENTSOF(nodes->list))
                return "there are more than 32 nodes";
        /* With the udp and udpu transports, the node ID defaults to the IPv4 address. */
        p->derived[nodes->n] = n->id == 0 && inet_pton(AF_INET, n->addresses[0], &address) > 0;
        if (p->derived[nodes->n])
                n->id = ntohl(address.s_addr);
        if (n->id == 0)
                return "this node has no nodeid; give it one";
        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == n->id)
                        return "another node has the same nodeid";
        for (size_t i = 0; i < NODE_LINKS_MAX && !n->name[0]; i++)
                memcpy(n->name, n->addresses[i], sizeof(n->name));
        if (!n->name[0])
                (void) snprintf(n->name, sizeof(n->name), "node %u", n->id);
        nodes->list[nodes->n++] = TAKE(*n, (Node){});
        return NULL;
}

static const char *read_node_value(Node *n, const char *key, const char *value) {
        if (streq(key, "name"))
                COPY_STRING(n->name, value);
        else if (fnmatch("ring[0-7]_addr", key, 0) == 0)
                (void) snprintf(n->addresses[key[4] - '0'], sizeof(*n->addresses), "%s", value);
        else if (streq(key, "nodeid")) {
                n->id = node_id_parse(value);
                if (n->id == 0)
                        return "nodeid must be a positive number";
        }
        return NULL;
}

static void read_network_value(CorosyncParser *p, const char *path, const char *value) {
        static const char *const versions[] = { [IP_VERSION_6_4] = "ipv6-4",
                [IP_VERSION_4_6] = "ipv4-6",
                [IP_VERSION_4] = "ipv4",
                [IP_VERSION_6] = "ipv6" };

        if (streq(path, "totem.transport"))
                p->is_multicast = streq(value, "udp");
        else if (streq(path, "totem.interface.knet_transport"))
                p->is_sctp = p->is_sctp || streq(value, "sctp");
        else if (streq(path, "totem.interface.mcastport"))
                p->nodes->port = (uint16_t) strtoul(value, NULL, 10);
        for (IpVersion i = 0; i < ELEMENTSOF(versions); i++)
                if (streq(path, "totem.ip_version") && streq(value, versions[i])) {
                        p->nodes->ip_version = i;
                        p->has_ip_version = true;
                }
}

static void apply_network_defaults(const CorosyncParser *p) {
        Nodes *nodes = p->nodes;

        if (p->is_multicast && !p->has_ip_version)
                nodes->ip_version = IP_VERSION_4;
        nodes->port = p->is_multicast || p->is_sctp ? 0 : nodes->port ?: COROSYNC_PORT;
        for (size_t i = 0; i < nodes->n; i++)
                for (size_t k = 1; k < NODE_LINKS_MAX; k++)
                        if (nodes->list[i].addresses[k][0])
                                nodes->port = 0;
}

static const char *read_value(CorosyncParser *p, const char *key, const char *value) {
        char path[2 * COROSYNC_LINE_SIZE];

        if (streq(p->path, NODE_SECTION))
                return read_node_value(&p->node, key, value);
        (void) snprintf(path, sizeof(path), "%s%s", p->path, key);
        /* Never ignore something that corosync may treat as a node. */
        if (fnmatch("nodelist.*nodeid", path, 0) == 0 || fnmatch("nodelist.*ring[0-7]_addr", path, 0) == 0)
                return "this key is outside of a node section; write each node as node { ... }";
        if (streq(path, "totem.clear_node_high_bit"))
                p->clear_high_bit = streq(value, "yes");
        else if (streq(path, "quorum.provider"))
                p->has_votequorum = streq(value, "corosync_votequorum");
        else if (p->key && streq(path, "totem.keyfile"))
                COPY_STRING(p->key->file, value);
        else if (p->key && streq(path, "totem.key"))
                COPY_STRING(p->key->text, value);
        else
                read_network_value(p, path, value);
        return NULL;
}

static const char *read_line(CorosyncParser *p, char *line) {
        char *colon = strchr(line, ':');
        size_t n = strlen(line), used = strlen(p->path);

        if (n == 0 || *line == '#')
                return NULL;
        if (streq(line, "}")) {
                const char *why = streq(p->path, NODE_SECTION) ? end_node(p) : NULL;

                if (p->depth == 0)
                        return "unmatched }";
                p->path[p->starts[--p->depth]] = '\0';
                return why;
        }
        if (line[n - 1] == '{') {
                if (p->depth == DEPTH_MAX || used + n >= sizeof(p->path))
                        return "sections are nested too deeply";
                p->starts[p->depth++] = used;
                (void) snprintf(p->path + used, sizeof(p->path) - used, "%s.", strip(line, SPACE ":{"));
                return NULL;
        }
        if (strchr(line, '{'))
                return "text follows the {; move it to the next line";
        if (!colon)
                return "this line has no colon";
        *colon = '\0';
        return read_value(p, strip(line, SPACE), strip(colon + 1, SPACE));
}

static const char *clear_high_bits(const CorosyncParser *p) {
        Node *list = p->nodes->list;

        for (size_t i = 0; p->clear_high_bit && i < p->nodes->n; i++) {
                if (p->derived[i])
                        list[i].id &= INT32_MAX;
                for (size_t k = 0; k <= i; k++)
                        if (list[i].id == (k < i ? list[k].id : 0)) {
                                p->nodes->n = i;
                                return "clear_node_high_bit leaves a node without a nodeid of its own; give it one";
                        }
        }
        return NULL;
}

static const char *find_objection(const CorosyncParser *p) {
        const Node *list = p->nodes->list;

        /* corosync reports the membership through its quorum service only with a provider. */
        if (!p->has_votequorum)
                return "the loss of a host cannot be detected without a quorum provider; set \"provider: corosync_votequorum\" in the section quorum, and restart corosync, on every host";
        for (size_t i = 0; i < p->nodes->n; i++)
                if (nodes_find(p->nodes, list[i].name) != list[i].id)
                        return "two nodes cannot be told apart by the first 63 bytes of their names; give each its own name:, on every host";
        return NULL;
}

const char *nodes_parse(const char *text, Nodes *ret, CorosyncKey *ret_key, unsigned *ret_line) {
        char line[COROSYNC_LINE_SIZE];
        CorosyncParser p = { .nodes = ret, .key = ret_key };

        text += utf8_bom_length(text, strlen(text));
        for (*ret_line = 1; *text; ++*ret_line) {
                size_t n = strcspn(text, "\n");

                if (n >= sizeof(line))
                        return "this line is too long";
                memcpy(line, text, n);
                line[n] = '\0';
                const char *why = read_line(&p, strip(line, SPACE));
                if (why)
                        return why;
                text += n + (text[n] == '\n');
        }
        apply_network_defaults(&p);
        ret->objection = find_objection(&p);
        return p.depth > 0 ? "a } is missing at the end" : clear_high_bits(&p);
}

int nodes_read(const char *path, Nodes *ret, CorosyncKey *ret_key, ConfError *ret_error) {
        _cleanup_free_ char *text = NULL;
        unsigned line;

        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, 0);
        ssize_t n = fd < 0 ? fd : read_all_alloc(fd, CONF_SIZE_MAX, &text);
        if (!text)
                return conf_refuse_access(
                        ret_error, path, "Backend=cluster needs this file, and it cannot be read", (int) n);
        if (strlen(text) < (size_t) n)
                return conf_refuse(ret_error, path, 0,
                        "Backend=cluster needs this file, and it contains a NUL byte; save it as UTF-8");
        const char *why = nodes_parse(text, ret, ret_key, &line);
        return why ? conf_refuse(ret_error, path, line, "%s", why) : 0;
}
