/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Derives a host's configuration from the agent parameters in a guest cluster's cluster.conf. The agent gets the
 * attributes of a <fencedevice>, overridden by those of the node's <device>. The first <device> determines the listener,
 * and the domains of all may fence each other. Every other attribute gets a note. Unknown ones may hold passwords, so
 * notes never show their values. */

#include "import/cluster-xml.h"
#include "names.h"

#include <string.h>
#include <strings.h>

typedef enum Transport { MULTICAST, TCP, VSOCK, SERIAL } Transport;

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
typedef struct Device {
        const xmlNode *node;
        const xmlAttr *given[N_PARAMETERS];
        bool multicast, used;
        bool ours; /* its agent is fence_xvm or fence_virt */
} Device;

typedef struct Reader {
        LegacyReader *out;
        Device *defined; /* the <fencedevice> elements; the first entry is unused */
        size_t n_defined;
        NameIndex by_name; /* of `defined` */
        NameIndex domains, reported; /* sets */
        Device first; /* the one that determines the listener */
        LegacyBlocks blocks;
        size_t group;
} Reader;

static void reader_done(Reader *r) {
        free(r->defined);
        name_index_done(&r->by_name);
        name_index_done(&r->domains);
        name_index_done(&r->reported);
}

static int add(Reader *r, size_t block, const char *name, const char *value, const xmlNode *at) {
        ssize_t i =
                legacy_add(r->out, block, string_view(name), string_view(value), cluster_line(r->out, at));

        return i < 0 ? (int) i : 0;
}

/* Adds a note once, however many nodes share the attribute. */
static int report(Reader *r, const xmlAttr *a, const char *text) {
        if (name_index_get(&r->reported, (uintptr_t) a, text))
                return 0;
        int k = name_index_set(&r->reported, (uintptr_t) a, text, 1);
        return k < 0 ? k : legacy_note(r->out, cluster_line(r->out, a->parent), "%s: %s", a->name, text);
}

static bool is_for_the_agent(const char *name) {
        static const char *const names[] = { "action", "debug", "delay", "interface", "multicast_ttl",
                "option", "retrans", "serial_params", "timeout", "use_uuid" };

        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                if (strcasecmp(name, names[i]) == 0)
                        return true;
        return false;
}

static int read_attribute(Reader *r, const xmlAttr *a, Device *d) {
        const char *name = (const char *) a->name;
        Parameter p = 0;

        if (strcmp(name, "name") == 0 ||
                (strcmp(name, "agent") == 0 && xml_is_element(a->parent, "fencedevice")))
                return 0;
        while (p < N_PARAMETERS && strcasecmp(name, parameters[p].name) != 0)
                p++;
        if (p == N_PARAMETERS)
                return report(r, a,
                        is_for_the_agent(name) ? "concerns only the guests' agent"
                                               : "not a parameter of fence_xvm or fence_virt");
        if (!*cluster_value(a))
                return report(r, a, "is empty, and is ignored");
        const xmlAttr *overridden = TAKE(d->given[p], a);
        return overridden && strcmp(cluster_value(overridden), cluster_value(a)) != 0
                       ? report(r, overridden, "is overridden by a <device>")
                       : 0;
}

static int read_attributes(Reader *r, const xmlNode *node, Device *d) {
        int k = 0;

        d->node = node;
        for (const xmlAttr *a = node->properties; a && k >= 0; a = a->next)
                k = read_attribute(r, a, d);
        return k;
}

/* Without parameters, the legacy fence_virt uses the VM channel. */
static Transport transport_of(const Device *d) {
        if (d->multicast)
                return MULTICAST;
        return d->given[P_IPADDR] ? TCP : d->given[P_VSOCK] ? VSOCK : SERIAL;
}

static const char *value_of(const Device *d, Parameter p) {
        return d->given[p] ? cluster_value(d->given[p]) : parameters[p].fallback;
}

static int define(Reader *r, const xmlNode *node) {
        const char *name = xml_get(node, "name"), *agent = xml_get(node, "agent"),
                   *slash = strrchr(agent, '/');
        unsigned line = cluster_line(r->out, node);

        if (name_index_get(&r->by_name, 0, name))
                return conf_refuse(r->out->error, r->out->path, line,
                        "there are two fence devices named \"%s\"; remove or rename one", name);
        Device *d = &r->defined[++r->n_defined];
        int k = name_index_set(&r->by_name, 0, name, r->n_defined);
        if (k < 0)
                return k;
        d->multicast = strcmp(slash ? slash + 1 : agent, "fence_xvm") == 0;
        d->ours = d->multicast || strcmp(slash ? slash + 1 : agent, "fence_virt") == 0;
        return d->ours ? read_attributes(r, node, d)
                       : legacy_note(r->out, line,
                                 "fencedevice: %s is not imported: its agent is \"%s\", not fence_xvm or fence_virt",
                                 name, agent);
}

static int begin(Reader *r, const xmlNode *root, const Device *d) {
        const char *name = xml_get(root, "name");
        unsigned line = cluster_line(r->out, root);
        Transport t = transport_of(d);
        int k = legacy_xvmd_begin(r->out, transport_names[t], cluster_line(r->out, d->node), r->blocks);

        r->first = *d;
        if (k >= 0 && t == TCP) /* ipaddr is only one of the host's addresses, and may be a name */
                k = add(r, r->blocks[LEGACY_LISTENER], "address", "0.0.0.0", root);
        for (Parameter p = 0; p < N_PARAMETERS && k >= 0; p++)
                if (d->given[p] && parameters[p].setting && parameters[p].transports & 1U << t &&
                        (p != P_IP_FAMILY || strcasecmp(value_of(d, p), "auto") != 0))
                        k = add(r, r->blocks[LEGACY_LISTENER], parameters[p].setting, value_of(d, p),
                                d->given[p]->parent);
        ssize_t i = k < 0 ? k : legacy_add(r->out, LEGACY_TOP, string_view("groups"), (StringView){}, line);
        if (i >= 0)
                i = legacy_add(r->out, (size_t) i, string_view("group"), (StringView){}, line);
        if (i < 0)
                return (int) i;
        r->group = (size_t) i;
        k = add(r, r->group, "name", *name ? name : "cluster", root);
        return k < 0 || t == SERIAL ? k : add(r, r->group, LEGACY_ANY_KEY, "yes", root);
}

static int compare_parameter(Reader *r, const Device *d, Parameter p) {
        const char *name = parameters[p].name;
        const xmlAttr *a = d->given[p];

        if (!(parameters[p].transports & 1U << transport_of(d)))
                return a ? report(r, a, "has no effect on the host with this device's transport") : 0;
        if (a && parameters[p].note)
                return report(r, a, parameters[p].note);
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
static int compare(Reader *r, const Device *d) {
        Transport t = transport_of(d);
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
                        k = report(r, d->given[p], "is not imported, because its transport is not");
        }
        return k;
}

/* The agents accept three names for the domain. */
static int read_domain(Reader *r, const Device *d) {
        const char *domain = NULL;

        for (Parameter p = P_DOMAIN; p <= P_PLUG; p++) {
                if (d->given[p] && domain && strcmp(domain, value_of(d, p)) != 0)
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
        int k = name_index_set(&r->domains, 0, domain, 1);
        return k < 0 ? k : add(r, r->group, "uuid", domain, d->node);
}

static int read_device(Reader *r, const xmlNode *root, const xmlNode *node) {
        const char *name = xml_get(node, "name");
        size_t i = name_index_get(&r->by_name, 0, name);

        if (i == 0)
                return legacy_note(r->out, cluster_line(r->out, node),
                        "device: not imported: there is no <fencedevice> named \"%s\"", name);
        if (!r->defined[i].ours)
                return 0;
        r->defined[i].used = true;
        Device d = r->defined[i];
        int k = read_attributes(r, node, &d);
        if (k >= 0 && !r->first.node)
                k = begin(r, root, &d);
        if (k >= 0)
                k = compare(r, &d);
        return k < 0 ? k : read_domain(r, &d);
}

static int finish(Reader *r, unsigned line) {
        bool any = false;
        int k = 0;

        for (size_t i = 1; i <= r->n_defined && k >= 0; i++) {
                const Device *d = &r->defined[i];

                any = any || d->ours;
                if (d->ours && !d->used)
                        k = legacy_note(r->out, cluster_line(r->out, d->node),
                                "fencedevice: %s is not imported: no <device> uses it",
                                xml_get(d->node, "name"));
        }
        if (k < 0)
                return k;
        if (r->domains.n == 0)
                return conf_refuse(r->out->error, r->out->path, line, "%s",
                        any ? "no <device> specifies the domain of a node"
                            : "there is neither <fence_xvmd> nor a fence device with the agent fence_xvm or fence_virt");
        return legacy_xvmd_end(r->out, r->blocks, true, line);
}

int cluster_read_devices(LegacyReader *out, const xmlNode *root) {
        _cleanup_(reader_done) Reader r = { .out = out };
        size_t n = 1;
        int k = 0;

        for (const xmlNode *node = root; node; node = cluster_next(node))
                n += xml_is_element(node, "fencedevice");
        r.defined = calloc(n, sizeof(*r.defined));
        if (!r.defined)
                return -ENOMEM;
        for (const xmlNode *node = root; node && k >= 0; node = cluster_next(node))
                if (xml_is_element(node, "fencedevice"))
                        k = define(&r, node);
        for (const xmlNode *node = root; node && k >= 0; node = cluster_next(node))
                if (xml_is_element(node, "device"))
                        k = read_device(&r, root, node);
        return k < 0 ? k : finish(&r, cluster_line(out, root));
}
