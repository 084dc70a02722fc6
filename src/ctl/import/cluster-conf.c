/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads cluster.conf. A host's may contain <fence_xvmd>. A guest cluster's has <fencedevice agent="fence_xvm"> and each
 * node's domain name; those domains may fence each other. */

#include "import/legacy-tree-builder.h"
#include "xml.h"

#include <string.h>

static unsigned line_of(const xmlNode *node) {
        return (unsigned) xmlGetLineNo((xmlNode *) node);
}

/* Returns the next node in document order. */
static xmlNode *next_node(const xmlNode *node) {
        if (node->type == XML_ELEMENT_NODE && node->children)
                return node->children;
        while (node && !node->next)
                node = node->parent;
        return node ? node->next : NULL;
}

/* NULL if there is none. xmlFree() frees the result. */
static char *attribute(const xmlNode *node, const char *name) {
        return (char *) xmlGetNoNsProp((xmlNode *) node, (const xmlChar *) name);
}

static void free_attributep(char **a) {
        xmlFree(*a);
}

/* Adds a setting once, however many devices have it. */
static int add_once(LegacyReader *r, size_t block, const char *name, const char *value, unsigned line) {
        const LegacyConf *c = &r->conf;

        for (size_t i = 1; i < c->n; i++)
                if (c->nodes[i].parent == block && strcmp(c->nodes[i].name, name) == 0 &&
                        c->nodes[i].value && strcmp(c->nodes[i].value, value) == 0)
                        return 0;
        ssize_t i = legacy_add(r, block, string_view(name), string_view(value), line);
        return i < 0 ? (int) i : 0;
}

static int read_xvmd(LegacyReader *r, const xmlNode *xvmd) {
        unsigned line = line_of(xvmd);
        LegacyBlocks b;
        int k = legacy_xvmd_begin(r, "multicast", line, b);

        for (const xmlAttr *a = xvmd->properties; a && k >= 0; a = a->next) {
                _cleanup_(free_attributep) char *value = (char *) xmlNodeGetContent((const xmlNode *) a);

                k = value ? legacy_xvmd_add(r, b, (const char *) a->name, value, line) : -ENOMEM;
        }
        return k < 0 ? k : legacy_xvmd_end(r, b, false, line);
}

/* True for a <fencedevice> that uses fence_xvm or fence_virt. */
static bool is_ours(const xmlNode *node) {
        _cleanup_(free_attributep) char *agent =
                xml_is_element(node, "fencedevice") ? attribute(node, "agent") : NULL;

        return agent && (strcmp(agent, "fence_xvm") == 0 || strcmp(agent, "fence_virt") == 0);
}

static const xmlNode *find_fencedevice(const xmlNode *root, const char *name) {
        for (const xmlNode *node = root; node; node = next_node(node)) {
                _cleanup_(free_attributep) char *its_name = is_ours(node) ? attribute(node, "name") : NULL;

                if (its_name && (!name || strcmp(its_name, name) == 0))
                        return node;
        }
        return NULL;
}

/* Copies the attributes that the listener needs. The others, and "auth" with TCP, concern only the agent. */
static int read_fencedevice(LegacyReader *r, size_t listener, bool tcp, const xmlNode *device) {
        static const char *const names[][2] = {
                { "multicast_address", "address" },
                { "ipport", "port" },
                { "hash", "hash" },
                { "auth", "auth" },
        };
        int k = 0;

        for (size_t i = 0; i < ELEMENTSOF(names) && k >= 0; i++) {
                _cleanup_(free_attributep) char *value = attribute(device, names[i][0]);

                if (value && !(tcp && strcmp(names[i][0], "auth") == 0))
                        k = add_once(r, listener, names[i][1], value, line_of(device));
        }
        return k;
}

/* Adds a node's domain, for which the agents accept three attribute names. */
static int read_device(LegacyReader *r, size_t group, const xmlNode *device) {
        static const char *const names[] = { "domain", "port", "plug" };

        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                _cleanup_(free_attributep) char *domain = attribute(device, names[i]);

                if (domain)
                        return add_once(r, group, "uuid", domain, line_of(device));
        }
        return add_once(r, group, "device", "", line_of(device));
}

static int read_guests(LegacyReader *r, const xmlNode *root) {
        _cleanup_(free_attributep) char *name = attribute(root, "name"), *host = NULL;
        const xmlNode *first = find_fencedevice(root, NULL);
        unsigned line = line_of(root);
        LegacyBlocks b;

        if (!first)
                return conf_refuse(r->error, r->path, line,
                        "there is neither <fence_xvmd> nor a fence device with the agent fence_xvm or fence_virt");
        host = attribute(first, "ipaddr");
        int k = legacy_xvmd_begin(r, host ? "tcp" : "multicast", line, b);
        if (k >= 0 && host) /* ipaddr is only one of the host's addresses, and may be a name */
                k = add_once(r, b[LEGACY_LISTENER], "address", "0.0.0.0", line);
        ssize_t groups = k < 0 ? k : legacy_add(r, LEGACY_TOP, string_view("groups"), (StringView){}, line);
        ssize_t group = groups < 0
                                ? groups
                                : legacy_add(r, (size_t) groups, string_view("group"), (StringView){}, line);
        if (group < 0)
                return (int) group;
        k = add_once(r, (size_t) group, "name", name ? name : "cluster", line);
        if (k >= 0)
                k = add_once(r, (size_t) group, LEGACY_ANY_KEY, "yes", line);
        for (const xmlNode *node = root; node && k >= 0; node = next_node(node)) {
                _cleanup_(free_attributep) char *device =
                        xml_is_element(node, "device") ? attribute(node, "name") : NULL;

                if (is_ours(node))
                        k = read_fencedevice(r, b[LEGACY_LISTENER], host != NULL, node);
                else if (device && find_fencedevice(root, device))
                        k = read_device(r, (size_t) group, node);
        }
        if (k >= 0 && !legacy_conf_find(&r->conf, &r->conf.nodes[group], "uuid"))
                return conf_refuse(r->error, r->path, line, "no <device> specifies the domain of a node");
        return k < 0 ? k : legacy_xvmd_end(r, b, true, line);
}

int legacy_cluster_read(LegacyReader *r, const char *text, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(text, size);
        const xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;

        if (!xml_is_element(root, "cluster")) {
                const xmlError *error = doc ? NULL : xmlGetLastError();

                return conf_refuse(r->error, r->path, error && error->line > 0 ? (unsigned) error->line : 1,
                        "this is not valid XML with <cluster> as its root");
        }
        for (const xmlNode *node = root; node; node = next_node(node))
                if (xml_is_element(node, "fence_xvmd"))
                        return read_xvmd(r, node);
        return read_guests(r, root);
}
