/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads cluster.conf. A host's may contain <fence_xvmd>; a guest cluster's has fence devices. */

#include "basic/names.h"
#include "basic/xml.h"
#include "import/legacy-tree-builder.h"
#include "util/output.h"

static unsigned cluster_line(const LegacyReader *r, const xmlNode *node) {
        return r->skipped_lines + (unsigned) xmlGetLineNo((xmlNode *) node);
}

/* Returns the next node in document order. */
static const xmlNode *cluster_next(const xmlNode *node) {
        if (node->type == XML_ELEMENT_NODE && node->children)
                return node->children;
        while (node && !node->next)
                node = node->parent;
        return node ? node->next : NULL;
}

/* Borrowed from the document; "" for NULL. */
static const char *cluster_value(const xmlAttr *a) {
        return a && a->children && a->children->content ? (const char *) a->children->content : "";
}

/* Derives a host's configuration from the agent parameters in a guest cluster's cluster.conf. The agent gets the
 * attributes of a <fencedevice>, overridden by those of the node's <device>. The first <device> determines the listener,
 * and the domains of all may fence each other. Every other attribute gets a note. Unknown ones may hold passwords, so
 * notes never show their values. */

typedef enum DeviceTransport { MULTICAST, TCP, VSOCK, SERIAL } DeviceTransport;

enum { KEYED = 1 << MULTICAST | 1 << TCP | 1 << VSOCK, ANY = KEYED | 1 << SERIAL };

static const char *const transport_names[] = { "multicast", "tcp", "vsock", "serial" };

typedef enum Parameter {
        P_DOMAIN,
        P_PORT,
        P_PLUG,
        P_IPADDR,
        P_VSOCK,
        P_SERIAL_DEVICE,
        P_CHANNEL_ADDRESS,
        P_MULTICAST_ADDRESS,
        P_IP_FAMILY,
        P_IPPORT,
        P_HASH,
        P_AUTH,
        P_KEY_FILE,
        N_PARAMETERS,
} Parameter;

static const struct {
        const char *name;
        unsigned transports; /* on which it has an effect */
        const char *setting, *fallback; /* its name in fence_virt.conf, and the agent's default */
        const char *note;
} parameters[N_PARAMETERS] = {
        [P_DOMAIN] = { "domain", ANY },
        [P_PORT] = { "port", ANY },
        [P_PLUG] = { "plug", ANY },
        [P_IPADDR] = { "ipaddr", 1 << TCP, .note = "selects tcp; the host listens on all its addresses" },
        [P_VSOCK] = { "vsock", 1 << VSOCK, .note = "selects vsock" },
        [P_SERIAL_DEVICE] = { "serial_device", 1 << SERIAL,
                .note = "selects serial; each domain needs this port, see fence-virt-channels(5)" },
        [P_CHANNEL_ADDRESS] = { "channel_address", 1 << SERIAL,
                .note = "selects serial; each domain needs this VM channel, see fence-virt-channels(5)" },
        [P_MULTICAST_ADDRESS] = { "multicast_address", 1 << MULTICAST, "address", "225.0.0.12" },
        [P_IP_FAMILY] = { "ip_family", 1 << MULTICAST, "family", "auto" },
        [P_IPPORT] = { "ipport", KEYED, "port", "1229" },
        [P_HASH] = { "hash", KEYED, "hash", "sha256" },
        [P_AUTH] = { "auth", 1 << MULTICAST, "auth", "sha256" },
        [P_KEY_FILE] = { "key_file", KEYED, "key_file", LEGACY_KEY_PATH },
};

/* A <fencedevice>, or a <device> combined with it. */
typedef struct ClusterDevice {
        const xmlNode *node;
        const xmlAttr *given[N_PARAMETERS];
        bool multicast, used;
        bool ours; /* its agent is fence_xvm or fence_virt */
} ClusterDevice;

typedef struct DeviceReader {
        LegacyReader *out;
        ClusterDevice *defined; /* the <fencedevice> elements; the first entry is unused */
        size_t n_defined;
        NameIndex by_name; /* of `defined` */
        NameIndex domains, reported; /* sets */
        ClusterDevice first; /* the one that determines the listener */
        LegacyBlocks blocks;
        size_t group;
} DeviceReader;

static void reader_done(DeviceReader *r) {
        free(r->defined);
        name_index_done(&r->by_name);
        name_index_done(&r->domains);
        name_index_done(&r->reported);
}

static int add_setting(
        DeviceReader *r, size_t block, const char *name, const char *value, const xmlNode *at) {
        ssize_t i =
                legacy_add(r->out, block, string_view(name), string_view(value), cluster_line(r->out, at));

        return i < 0 ? (int) i : 0;
}

/* Adds a note once, however many nodes share the attribute. */
static int note_attribute(DeviceReader *r, const xmlAttr *a, const char *text) {
        if (name_index_get(&r->reported, (uintptr_t) a, text))
                return 0;
        name_index_set(&r->reported, (uintptr_t) a, text, 1);
        return legacy_note(r->out, cluster_line(r->out, a->parent), "%s: %s", a->name, text);
}

static bool is_for_the_agent(const char *name) {
        static const char *const names[] = { "action", "debug", "delay", "interface", "multicast_ttl",
                "option", "retrans", "serial_params", "timeout", "use_uuid" };

        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                if (strcasecmp(name, names[i]) == 0)
                        return true;
        return false;
}

static int read_attribute(DeviceReader *r, const xmlAttr *a, ClusterDevice *d) {
        const char *name = (const char *) a->name;
        Parameter p = 0;

        if (streq(name, "name") || (streq(name, "agent") && xml_is_element(a->parent, "fencedevice")))
                return 0;
        while (p < N_PARAMETERS && strcasecmp(name, parameters[p].name) != 0)
                p++;
        if (p == N_PARAMETERS)
                return note_attribute(r, a,
                        is_for_the_agent(name) ? "concerns only the guests' agent"
                                               : "not a parameter of fence_xvm or fence_virt");
        if (!*cluster_value(a))
                return note_attribute(r, a, "is empty, and is ignored");
        const xmlAttr *overridden = TAKE(d->given[p], a);
        return overridden && !streq(cluster_value(overridden), cluster_value(a))
                       ? note_attribute(r, overridden, "is overridden by a <device>")
                       : 0;
}

static int read_attributes(DeviceReader *r, const xmlNode *node, ClusterDevice *d) {
        int k = 0;

        d->node = node;
        for (const xmlAttr *a = node->properties; a && k >= 0; a = a->next)
                k = read_attribute(r, a, d);
        return k;
}

/* Without parameters, the legacy fence_virt uses the VM channel. */
static DeviceTransport transport_of(const ClusterDevice *d) {
        if (d->multicast)
                return MULTICAST;
        return d->given[P_IPADDR] ? TCP : d->given[P_VSOCK] ? VSOCK : SERIAL;
}

static const char *value_of(const ClusterDevice *d, Parameter p) {
        return d->given[p] ? cluster_value(d->given[p]) : parameters[p].fallback;
}

static int define_device(DeviceReader *r, const xmlNode *node) {
        const char *name = xml_get(node, "name"), *agent = xml_get(node, "agent"),
                   *slash = strrchr(agent, '/');
        unsigned line = cluster_line(r->out, node);

        if (name_index_get(&r->by_name, 0, name))
                return conf_refuse(r->out->error, r->out->path, line,
                        "there are two fence devices named \"%s\"; remove or rename one", name);
        ClusterDevice *d = &r->defined[++r->n_defined];
        name_index_set(&r->by_name, 0, name, r->n_defined);
        d->multicast = streq(slash ? slash + 1 : agent, "fence_xvm");
        d->ours = d->multicast || streq(slash ? slash + 1 : agent, "fence_virt");
        return d->ours ? read_attributes(r, node, d)
                       : legacy_note(r->out, line,
                                 "fencedevice: %s is not imported: its agent is \"%s\", not fence_xvm or fence_virt",
                                 name, agent);
}

static int begin_listener(DeviceReader *r, const xmlNode *root, const ClusterDevice *d) {
        const char *name = xml_get(root, "name");
        unsigned line = cluster_line(r->out, root);
        DeviceTransport t = transport_of(d);
        int k = legacy_xvmd_begin(r->out, transport_names[t], cluster_line(r->out, d->node), r->blocks);

        r->first = *d;
        if (k >= 0 && t == TCP) /* ipaddr is only one of the host's addresses, and may be a name */
                k = add_setting(r, r->blocks[LEGACY_LISTENER], "address", "0.0.0.0", root);
        for (Parameter p = 0; p < N_PARAMETERS && k >= 0; p++)
                if (d->given[p] && parameters[p].setting && parameters[p].transports & 1U << t &&
                        (p != P_IP_FAMILY || strcasecmp(value_of(d, p), "auto") != 0))
                        k = add_setting(r, r->blocks[LEGACY_LISTENER], parameters[p].setting, value_of(d, p),
                                d->given[p]->parent);
        ssize_t i = k < 0 ? k : legacy_add(r->out, LEGACY_TOP, string_view("groups"), (StringView){}, line);
        if (i >= 0)
                i = legacy_add(r->out, (size_t) i, string_view("group"), (StringView){}, line);
        if (i < 0)
                return (int) i;
        r->group = (size_t) i;
        k = add_setting(r, r->group, "name", *name ? name : "cluster", root);
        return k < 0 || t == SERIAL ? k : add_setting(r, r->group, LEGACY_ANY_KEY, "yes", root);
}

static int compare_parameter(DeviceReader *r, const ClusterDevice *d, Parameter p) {
        const char *name = parameters[p].name;
        const xmlAttr *a = d->given[p];

        if (!(parameters[p].transports & 1U << transport_of(d)))
                return a ? note_attribute(r, a, "has no effect on the host with this device's transport")
                         : 0;
        if (a && parameters[p].note)
                return note_attribute(r, a, parameters[p].note);
        if (!parameters[p].setting || !(parameters[p].transports & 1U << transport_of(&r->first)) ||
                (p == P_KEY_FILE ? strcmp : strcasecmp)(value_of(d, p), value_of(&r->first, p)) == 0)
                return 0;
        return legacy_note(r->out, cluster_line(r->out, d->node),
                "%s: this device has %s, but only %s (device in line %u) is imported. %s", name,
                value_of(d, p), value_of(&r->first, p), cluster_line(r->out, r->first.node),
                p == P_KEY_FILE ? "If it is another key, add it to " CONFDIR "/keys and to Sources="
                                : "Unless its guest is on another host, change it to match");
}

/* Reports whatever the listener of the first device does not provide for this one. */
static int compare_with_first(DeviceReader *r, const ClusterDevice *d) {
        DeviceTransport t = transport_of(d);
        int k = 0;

        if (t != transport_of(&r->first))
                k = legacy_note(r->out, cluster_line(r->out, d->node),
                        "device: uses %s, but only %s is imported. Also enable fence-virt-listen@%s.socket, "
                        "and compare its settings with this device's",
                        transport_names[t], transport_names[transport_of(&r->first)], transport_names[t]);
        for (Parameter p = 0; p < N_PARAMETERS && k >= 0; p++) {
                k = compare_parameter(r, d, p);
                if (k >= 0 && d->given[p] && parameters[p].setting && parameters[p].transports & 1U << t &&
                        !(parameters[p].transports & 1U << transport_of(&r->first)))
                        k = note_attribute(r, d->given[p], "is not imported, because its transport is not");
        }
        return k;
}

/* The agents accept three names for the domain. */
static int read_domain(DeviceReader *r, const ClusterDevice *d) {
        const char *domain = NULL;

        for (Parameter p = P_DOMAIN; p <= P_PLUG; p++) {
                if (d->given[p] && domain && !streq(domain, value_of(d, p)))
                        return conf_refuse(r->out->error, r->out->path, cluster_line(r->out, d->node),
                                "this device names two domains, \"%s\" and \"%s\"; remove one", domain,
                                value_of(d, p));
                if (d->given[p])
                        domain = value_of(d, p);
        }
        if (!domain)
                return legacy_note(
                        r->out, cluster_line(r->out, d->node), "device: this device specifies no domain");
        if (name_index_get(&r->domains, 0, domain))
                return 0;
        name_index_set(&r->domains, 0, domain, 1);
        return add_setting(r, r->group, "uuid", domain, d->node);
}

static int read_device(DeviceReader *r, const xmlNode *root, const xmlNode *node) {
        const char *name = xml_get(node, "name");
        size_t i = name_index_get(&r->by_name, 0, name);

        if (i == 0)
                return legacy_note(r->out, cluster_line(r->out, node),
                        "device: not imported: there is no <fencedevice> named \"%s\"", name);
        if (!r->defined[i].ours)
                return 0;
        r->defined[i].used = true;
        ClusterDevice d = r->defined[i];
        int k = read_attributes(r, node, &d);
        if (k >= 0 && !r->first.node)
                k = begin_listener(r, root, &d);
        if (k >= 0)
                k = compare_with_first(r, &d);
        return k < 0 ? k : read_domain(r, &d);
}

static int finish_devices(DeviceReader *r, unsigned line) {
        bool any = false;
        int k = 0;

        for (size_t i = 1; i <= r->n_defined && k >= 0; i++) {
                const ClusterDevice *d = &r->defined[i];

                any = any || d->ours;
                if (d->ours && !d->used)
                        k = legacy_note(r->out, cluster_line(r->out, d->node),
                                "fencedevice: %s is not imported: no <device> uses it",
                                xml_get(d->node, "name"));
        }
        if (k < 0)
                return k;
        if (!r->domains.root)
                return conf_refuse(r->out->error, r->out->path, line, "%s",
                        any ? "no <device> specifies the domain of a node"
                            : "there is neither <fence_xvmd> nor a fence device with the agent fence_xvm or fence_virt");
        return legacy_xvmd_end(r->out, r->blocks, true, line);
}

static int cluster_read_devices(LegacyReader *out, const xmlNode *root) {
        _cleanup_(reader_done) DeviceReader r = { .out = out };
        size_t n = 1;
        int k = 0;

        for (const xmlNode *node = root; node; node = cluster_next(node))
                n += xml_is_element(node, "fencedevice");
        r.defined = must(calloc(n, sizeof(*r.defined)));
        for (const xmlNode *node = root; node && k >= 0; node = cluster_next(node))
                if (xml_is_element(node, "fencedevice"))
                        k = define_device(&r, node);
        for (const xmlNode *node = root; node && k >= 0; node = cluster_next(node))
                if (xml_is_element(node, "device"))
                        k = read_device(&r, root, node);
        return k < 0 ? k : finish_devices(&r, cluster_line(out, root));
}

/* The document */

/* Strips the values in place. Refuses entities, whose contents would be left out. */
static int clean_up(LegacyReader *r, const xmlNode *root) {
        for (const xmlNode *node = root; node; node = cluster_next(node)) {
                bool has_entity = node->type == XML_ENTITY_REF_NODE;

                for (xmlAttr *a = node->type == XML_ELEMENT_NODE ? node->properties : NULL; a; a = a->next) {
                        if (a->children && (a->children->type != XML_TEXT_NODE || a->children->next)) {
                                has_entity = true;
                                continue;
                        }
                        StringView all = string_view(cluster_value(a)), value = string_view_strip(all);
                        if (value.size == all.size)
                                continue;
                        _cleanup_free_ char *copy = must(strndup(value.text, value.size));
                        xmlNodeSetContent(a->children, (const xmlChar *) copy);
                }
                if (has_entity)
                        return conf_refuse(r->error, r->path,
                                cluster_line(r, node->type == XML_ELEMENT_NODE ? node : node->parent),
                                "this element uses an XML entity; import the output of xmllint --noent instead");
        }
        return 0;
}

static int read_xvmd(LegacyReader *r, const xmlNode *root, const xmlNode *xvmd) {
        unsigned line = cluster_line(r, xvmd);
        LegacyBlocks b;
        int k = legacy_xvmd_begin(r, "multicast", line, b);

        for (const xmlAttr *a = xvmd->properties; a && k >= 0; a = a->next)
                k = legacy_xvmd_add(r, b, (const char *) a->name, cluster_value(a), line);
        for (const xmlNode *node = root; node && k >= 0; node = cluster_next(node))
                if (xml_is_element(node, "fence_xvmd") && node != xvmd)
                        k = legacy_note(r, cluster_line(r, node),
                                "fence_xvmd: only the first one, in line %u, is imported", line);
                else if (xml_is_element(node, "fencedevice"))
                        k = legacy_note(r, cluster_line(r, node),
                                "fencedevice: %s is not imported: with <fence_xvmd>, the nodes of this cluster are hosts",
                                xml_get(node, "name"));
        return k < 0 ? k : legacy_xvmd_end(r, b, false, line);
}

int legacy_cluster_read(LegacyReader *r, const char *text, size_t size) {
        xmlResetLastError();
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(text, size);
        const xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;

        if (!doc) {
                const xmlError *error = xmlGetLastError();
                const char *why = error && error->message ? error->message : "no reason given";

                return conf_refuse(r->error, r->path,
                        r->skipped_lines + (error && error->line > 0 ? (unsigned) error->line : 1),
                        "this is not valid XML: %.*s", (int) strcspn(why, "\n"), why);
        }
        if (!xml_is_element(root, "cluster"))
                return conf_refuse(
                        r->error, r->path, cluster_line(r, root), "the root element is not <cluster>");
        int k = clean_up(r, root);
        if (k < 0)
                return k;
        for (const xmlNode *node = root; node; node = cluster_next(node))
                if (xml_is_element(node, "fence_xvmd"))
                        return read_xvmd(r, root, node);
        return cluster_read_devices(r, root);
}
