/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/xml.h"
#include "health/health.h"
#include "journal/fences.h"
#include "setup/membership.h"
#include "util/host-map.h"
#include "util/host-settings.h"
#include "util/printed-map.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

#define PCS_PROPERTY "pcs property set "
#define CRM_PROPERTY "crm configure property "

#define META_NAME  "failure-timeout"
#define META_VALUE "30s"

/* A monitor within this time shows that the group's cluster has its fence device. */
#define MONITORED_USEC (24 * 3600 * USEC_PER_SEC)

/* The agent's default. */
#define DEFAULT_GROUP "225.0.0.12"

enum { PARAMETERS_MAX = 13 };

/* The agent's default timeout, its lead over the host's, and Pacemaker's over the agent's, which covers the isolation delay. */
enum { AGENT_TIMEOUT_SEC = 30, AGENT_MARGIN_SEC = 2, PACEMAKER_MARGIN_SEC = 30 };

/* The values have only the characters of addresses and host maps, which are safe within double quotes. */
typedef struct Device {
        char id[DEVICE_ID_SIZE];
        const char *agent;
        struct {
                const char *name;
                char *value;
        } parameters[PARAMETERS_MAX];
        size_t n;
} Device;

typedef struct HostMap {
        HostMapEntry *list;
        size_t n;
} HostMap;

static void host_map_done(HostMap *map) {
        free(map->list);
}

static bool has_domain(const HostMap *map, const char *word) {
        for (const HostMapEntry *e = map->list; e < map->list + map->n; e++)
                if (group_word_is_domain(word, e->uuid ? (Identity){ .name = e->name, .uuid = e->uuid }
                                                       : identity_of_word(e->name)))
                        return true;
        return false;
}

/* One entry for each domain, and for each label. */
static HostMap host_map_of(const Membership *m, const GroupFile *g) {
        const ConfWords *members = &g->words[GROUP_MEMBERS];
        HostMap map = { .list = must(calloc(members->n + 1, sizeof(*map.list))) };

        for (size_t i = 0; i < members->n; i++) {
                Identity id = membership_identify(m, members->list[i].text);

                if (!has_domain(&map, members->list[i].text))
                        map.list[map.n++] = (HostMapEntry){
                                .node = group_file_node(g, id), .name = id.name, .uuid = id.uuid
                        };
        }
        return map;
}

static const char *name_of(const HostMapEntry *e) {
        return e->name ? e->name : e->uuid;
}

typedef enum Labelled { LABELLED_ALL, LABELLED_WITH_PAIR } Labelled;

/* The host finds them by their names, so a printed map needs only those with a pair. */
static void add_labelled_domains(const Membership *m, const GroupFile *g, Labelled which, HostMap *map) {
        const ConfWords *members = &g->words[GROUP_MEMBERS];

        for (size_t i = 0; i < members->n; i++)
                for (size_t k = 0; policy_word_is_label(members->list[i].text) && k < m->domains.n; k++) {
                        const Domain *d = &m->domains.list[k];
                        const char *node =
                                group_file_node(g, (Identity){ .name = d->name, .uuid = d->uuid });

                        if (!policy_word_matches(
                                    members->list[i].text, &(PolicyDomain){ d->name, d->uuid, d->labels }) ||
                                has_domain(map, d->uuid) || has_domain(map, d->name) ||
                                (which == LABELLED_WITH_PAIR && !node))
                                continue;
                        map->list = must(reallocarray(map->list, map->n + 1, sizeof(*map->list)));
                        map->list[map->n++] = (HostMapEntry){ node, d->name, d->uuid };
                }
}

int fence_device_check(Membership *m) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);

        add_labelled_domains(m, &m->group, LABELLED_ALL, &map);
        for (size_t i = 0; i < map.n; i++) {
                const char *node = host_map_node(&map.list[i]);

                /* Pacemaker ignores the case of node names. */
                for (size_t k = 0; node && k < i; k++)
                        if (host_map_node(&map.list[k]) &&
                                strcasecmp(node, host_map_node(&map.list[k])) == 0)
                                return transaction_fail(&m->t,
                                        "%s and %s would both be the cluster node %s. Give each its own node, as DOMAIN=NODE. If one takes the place of the other, add --replace",
                                        name_of(&map.list[k]), name_of(&map.list[i]), node);
        }
        return 0;
}

static bool has_common_word(const ConfWords *a, const ConfWords *b) {
        for (size_t i = 0; i < a->n; i++)
                for (size_t k = 0; k < b->n; k++)
                        if (streq(a->list[i].text, b->list[k].text))
                                return true;
        return false;
}

/* A node that is another domain in the other map, or a domain that is another node there. NULL if there is none. */
static const char *find_conflict(const HostMap *ours, const HostMap *theirs) {
        for (const HostMapEntry *a = ours->list; a < ours->list + ours->n; a++)
                for (const HostMapEntry *b = theirs->list; b < theirs->list + theirs->n; b++)
                        if (host_map_node(a) && host_map_node(b) &&
                                (strcasecmp(host_map_node(a), host_map_node(b)) == 0) !=
                                        streq(name_of(a), name_of(b)))
                                return host_map_node(a);
        return NULL;
}

/* The host translates a node's name with all groups of the requester. This is no error: devices with maps are not affected. */
static bool warn_of_other_groups(Membership *m) {
        _cleanup_(host_map_done) HostMap ours = host_map_of(m, &m->group);

        for (const GroupFile *g = m->all.list; g < m->all.list + m->all.n; g++) {
                assert(g);
                if (g == m->old ||
                        (!has_common_word(&g->words[GROUP_SOURCES], &m->group.words[GROUP_SOURCES]) &&
                                !has_common_word(&g->words[GROUP_MEMBERS], &m->group.words[GROUP_MEMBERS])))
                        continue;
                _cleanup_(host_map_done) HostMap theirs = host_map_of(m, g);
                const char *node = find_conflict(&ours, &theirs);
                if (!node)
                        continue;
                report_warning(&m->t,
                        "The groups %s and %s have a common source or member, and differ about the node %s. A fence device with "
                        "node_names=1 cannot fence it. Use pcmk_host_map in both clusters, or make Nodes= agree, or give each "
                        "group its own key.",
                        m->group.name, g->name, node);
                return true;
        }
        return false;
}

/* Every host with the key then answers, and another one may have domains of the same names. */
static bool map_needs_uuids(const Membership *m, const NetworkEndpoint *e) {
        return e && e->transport == ENDPOINT_MULTICAST && !m->settings->multicast_local_only;
}

/* NULL if no connected host has the domain. */
static const char *find_uuid(const Membership *m, const HostMapEntry *e) {
        for (size_t i = 0; !e->uuid && e->name && i < m->site->n_members; i++)
                if (streq(m->site->members[i].name, e->name) && wire_is_uuid(m->site->members[i].uuid))
                        return m->site->members[i].uuid;
        return e->uuid;
}

static char *format_map(const Membership *m, const GroupFile *g, const NetworkEndpoint *e) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, g);

        add_labelled_domains(m, g, LABELLED_WITH_PAIR, &map);
        for (size_t i = 0; i < map.n && map_needs_uuids(m, e); i++) {
                const char *uuid = find_uuid(m, &map.list[i]);

                if (uuid)
                        map.list[i] = (HostMapEntry){ .node = host_map_node(&map.list[i]), .uuid = uuid };
        }
        return must(host_map_format(map.list, map.n));
}

static void explain_uuids(Membership *m) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);

        report_advice(&m->t,
                "Every host with the key answers by multicast, so the map has UUIDs. Run fence-virtctl add again when a domain gets a new one.");
        report_advice(&m->t,
                "If no other host has the key, use the domains' names instead, which need no update.");
        for (size_t i = 0; i < map.n; i++)
                if (host_map_node(&map.list[i]) && !find_uuid(m, &map.list[i]))
                        report_warning(&m->t,
                                "The UUID of %s is not known here. Put it into the map, or another host with the key may fence its own domain of that name.",
                                name_of(&map.list[i]));
}

/* An imported group has no pairs, although its device may have a map. */
static void advise_on_unpaired(Membership *m) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);
        _cleanup_free_ char *names = NULL;

        for (size_t i = 0; i < map.n; i++)
                if (!map.list[i].node && host_map_node(&map.list[i]))
                        text_append(&names, ", ", name_of(&map.list[i]));
        if (names)
                report_advice(&m->t,
                        "That map takes these domains for nodes of the same name: %s. If they are not, first add them as DOMAIN=NODE.",
                        names);
}

static void warn_of_gaps(Membership *m) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);

        for (size_t i = 0; i < map.n; i++)
                if (!host_map_node(&map.list[i]))
                        report_warning(&m->t,
                                "A device with pcmk_host_map cannot fence %s. For such a device, add it as UUID=NODE.",
                                name_of(&map.list[i]));
}

static void advise(Membership *m, const char *introduction, const char *command) {
        report_advice(&m->t, "%s, on one cluster node:", introduction);
        report_advice(&m->t, "  %s", command);
}

static void device_done(Device *d) {
        for (size_t i = 0; i < d->n; i++)
                free(d->parameters[i].value);
}

static void device_set(Device *d, const char *name, const char *value) {
        assert(d->n < PARAMETERS_MAX);
        d->parameters[d->n].name = name;
        d->parameters[d->n++].value = must(strdup(value));
}

/* Of the domain's first interface that has one. NULL if there is none. */
static char *bridge_of(virDomainPtr domain) {
        _cleanup_free_ char *xml = virDomainGetXMLDesc(domain, 0);
        _cleanup_(xmlFreeDocp) xmlDocPtr document = xml ? xml_parse(xml, strlen(xml)) : NULL;
        xmlNodePtr source = xml_first(
                xmlDocGetRootElement(document), "/domain/devices/interface/source[@bridge or @network]", "");

        if (!source)
                return NULL;
        if (*xml_get(source, "bridge"))
                return must(strdup(xml_get(source, "bridge")));
        virNetworkPtr network =
                virNetworkLookupByName(virDomainGetConnect(domain), xml_get(source, "network"));
        if (!network)
                return NULL;
        char *bridge = virNetworkGetBridgeName(network);
        (void) virNetworkFree(network);
        return bridge;
}

/* Prefers the members' bridge, then an interface with a carrier, then IPv4. 0 for an address that no guest can use. */
static unsigned rank_address(const struct ifaddrs *a, const char *bridge) {
        int family = a->ifa_addr ? a->ifa_addr->sa_family : AF_UNSPEC;
        struct sockaddr_in6 v6 = {};

        if (family == AF_INET6)
                memcpy(&v6, a->ifa_addr, sizeof(v6));
        if ((family != AF_INET && family != AF_INET6) || IN6_IS_ADDR_LINKLOCAL(&v6.sin6_addr) ||
                a->ifa_flags & IFF_LOOPBACK || !(a->ifa_flags & IFF_UP))
                return 0;
        return (bridge && streq(a->ifa_name, bridge) ? 8U : 0) + (a->ifa_flags & IFF_RUNNING ? 4U : 0) +
               (family == AF_INET ? 2U : 1U);
}

/* Falls back to the host's name, which the agent looks up. */
static void find_host_address(const Membership *m, bool only_ipv4, char ret[static NI_MAXHOST]) {
        const ConfWords *members = &m->group.words[GROUP_MEMBERS];
        _cleanup_free_ char *bridge = NULL;
        struct ifaddrs *all;
        unsigned best = 0;

        for (size_t i = 0; i < members->n && !bridge; i++) {
                const Domain *d = domains_find(&m->domains, members->list[i].text);

                bridge = d ? bridge_of(d->handle) : NULL;
        }
        (void) snprintf(ret, NI_MAXHOST, "%s", host_map_is_plain(own_hostname()) ? own_hostname() : "HOST");
        if (getifaddrs(&all) < 0)
                return;
        for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
                unsigned rank = rank_address(a, bridge);
                bool is_ipv4 = rank > 0 && a->ifa_addr->sa_family == AF_INET;

                if (rank > best && (is_ipv4 || !only_ipv4) &&
                        getnameinfo(a->ifa_addr,
                                is_ipv4 ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6), ret,
                                NI_MAXHOST, NULL, 0, NI_NUMERICHOST) == 0)
                        best = rank;
        }
        freeifaddrs(all);
}

static void set_transport(const Membership *m, const NetworkEndpoint *e, Device *d) {
        char address[NI_MAXHOST];

        if (e->transport == ENDPOINT_VSOCK) {
                device_set(d, "vsock", "2");
                return;
        }
        if (e->transport == ENDPOINT_TCP) {
                if (e->is_wildcard)
                        find_host_address(m, !streq(e->address.host, "::"), address);
                device_set(d, "ipaddr", e->is_wildcard ? address : e->address.host);
        } else {
                d->agent = "fence_xvm";
                /* The agent sends to the IPv4 group unless it is told otherwise. */
                find_host_address(m, false, address);
                if (strchr(address, ':') && streq(e->address.host, DEFAULT_GROUP))
                        device_set(d, "ip_family", "ipv6");
                if (!e->is_wildcard && !streq(e->address.host, DEFAULT_GROUP))
                        device_set(d, "multicast_address", e->address.host);
        }
        if (e->address.port != WIRE_PORT)
                device_set(d, "ipport", DECIMAL(e->address.port));
}

/* NAME=VALUE for each parameter. */
static char *format_parameters(const Device *d) {
        char *text = NULL;

        for (size_t i = 0; i < d->n; i++) {
                const char *name = d->parameters[i].name, *quote = streq(name, "pcmk_host_map") ? "\"" : "";
                _cleanup_free_ char *word =
                        text_format("%s=%s%s%s", name, quote, d->parameters[i].value, quote);

                text_append(&text, " ", word);
        }
        return must(text);
}

static char *format_pcs_update(const Device *d) {
        _cleanup_free_ char *parameters = format_parameters(d);

        return text_format("pcs stonith update %s %s", d->id, parameters);
}

static char *format_crm_update(const Device *d) {
        char *text = NULL;

        for (size_t i = 0; i < d->n; i++) {
                _cleanup_free_ char *command = text_format("crm resource param %s set %s \"%s\"", d->id,
                        d->parameters[i].name, d->parameters[i].value);

                text_append(&text, " && ", command);
        }
        return must(text);
}

static char *format_pcs_create(const Device *d) {
        _cleanup_free_ char *parameters = format_parameters(d);

        return text_format(
                "pcs stonith create %s %s %s meta " META_NAME "=" META_VALUE, d->id, d->agent, parameters);
}

/* pcs adds this monitor by itself. */
static char *format_crm_create(const Device *d) {
        _cleanup_free_ char *parameters = format_parameters(d);

        return text_format(
                "crm configure primitive %s stonith:%s params %s op monitor interval=60s meta " META_NAME
                "=" META_VALUE,
                d->id, d->agent, parameters);
}

static void put_device(json_object *next, const Device *d) {
        _cleanup_free_ char *pcs = format_pcs_create(d), *crm = format_crm_create(d),
                            *pcs_update = format_pcs_update(d), *crm_update = format_crm_update(d);

        put_string(next, "pcs", pcs);
        put_string(next, "crm", crm);
        put_string(next, "pcs_update", pcs_update);
        put_string(next, "crm_update", crm_update);
        json_object *device = put_object(next, "device");
        put_string(device, "id", d->id);
        put_string(device, "agent", d->agent);
        json_object *parameters = put_object(device, "parameters");
        for (size_t i = 0; i < d->n; i++)
                put_string(parameters, d->parameters[i].name, d->parameters[i].value);
        put_string(put_object(device, "meta"), META_NAME, META_VALUE);
}

/* On a platform, each of the three waits longer than the one that it calls. */
static void set_timeouts(const Settings *settings, Device *d) {
        static const char *const names[] = { "pcmk_reboot_timeout", "pcmk_off_timeout", "pcmk_on_timeout",
                "pcmk_monitor_timeout" };
        unsigned sec = (unsigned) (settings->operation_timeout_usec / USEC_PER_SEC) + AGENT_MARGIN_SEC;

        if (!backend_kind_is_remote(settings->backend) || sec <= AGENT_TIMEOUT_SEC)
                return;
        device_set(d, "timeout", DECIMAL(sec));
        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                device_set(d, names[i], DECIMAL(sec + PACEMAKER_MARGIN_SEC));
}

typedef enum Naming { NAMING_NODES, NAMING_MAP } Naming;

/* Makes every device that is printed or returned. endpoint: NULL if the agent finds a channel or vsock by itself, and needs no key. */
static Device make_device(const Membership *m, const NetworkEndpoint *endpoint, Naming naming) {
        Device d = { .agent = "fence_virt" };

        host_map_device_id(m->group.name, d.id);
        if (endpoint)
                set_transport(m, endpoint, &d);
        if (naming == NAMING_MAP) {
                _cleanup_free_ char *map = format_map(m, &m->group, endpoint);

                device_set(&d, "pcmk_host_map", map);
        } else {
                device_set(&d, "node_names", "1");
                /* Pacemaker would not find a new node in the list that it has cached. */
                device_set(&d, "pcmk_host_check", "none");
                /* The distribution's agent then fails, instead of fencing a domain with the node's name. */
                device_set(&d, "pcmk_host_argument", "none");
        }
        /* By default, a fence would queue behind one that waits for a lost host. */
        device_set(&d, "pcmk_action_limit", "-1");
        if (group_file_has_only_off(&m->group))
                device_set(&d, "pcmk_reboot_action", "off");
        set_timeouts(m->settings, &d);
        return d;
}

static void put_new_device(
        json_object *parent, const Membership *m, const NetworkEndpoint *endpoint, Naming naming) {
        _cleanup_(device_done) Device d = make_device(m, endpoint, naming);

        put_device(parent, &d);
}

/* For a caller that knows which transport the guests use. */
static void put_transports(json_object *parent, const Membership *m, Naming on_channel) {
        static const char *const names[] = {
                [ENDPOINT_TCP] = "tcp", [ENDPOINT_MULTICAST] = "multicast", [ENDPOINT_VSOCK] = "vsock"
        };

        put_new_device(put_object(parent, "channel"), m, NULL, on_channel);
        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                const NetworkEndpoint endpoint = health_endpoint_of((EndpointTransport) i);

                put_new_device(put_object(parent, names[i]), m, &endpoint, NAMING_MAP);
        }
}

static bool may_have_three_nodes(const Membership *m, const GroupFile *g) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, g);

        add_labelled_domains(m, &m->group, LABELLED_ALL, &map);
        return map.n >= 3;
}

/* Puts all properties that the cluster needs. Returns the command for those that are new, or NULL. All of Pacemaker 2.1 and 3.0 take these names. */
static char *put_properties(Membership *m, json_object *next, bool has_device) {
        const struct {
                bool is_needed, was_advised;
                const char *setting;
        } properties[] = {
                /* It gives up after ten attempts, long before a person has confirmed the loss of a host. */
                { backend_kind_has_peers(m->settings->backend), has_device,
                        "stonith-max-attempts=INFINITY" },
                /* Pacemaker 2 would fence one node at a time. */
                { may_have_three_nodes(m, &m->group), has_device && may_have_three_nodes(m, m->old),
                        "concurrent-fencing=true" },
        };
        _cleanup_free_ char *all = NULL, *added = NULL;

        for (size_t i = 0; i < ELEMENTSOF(properties); i++) {
                if (!properties[i].is_needed)
                        continue;
                text_append(&all, " ", properties[i].setting);
                if (!properties[i].was_advised)
                        text_append(&added, " ", properties[i].setting);
        }
        if (!all)
                return NULL;
        _cleanup_free_ char *pcs = text_format(PCS_PROPERTY "%s", all),
                            *crm = text_format(CRM_PROPERTY "%s", all);
        put_string(next, "pcs_property", pcs);
        put_string(next, "crm_property", crm);
        return added ? text_format(PCS_PROPERTY "%s", added) : NULL;
}

static void advise_on_key(Membership *m, const NetworkEndpoint *endpoint) {
        bool is_tcp = endpoint->transport == ENDPOINT_TCP;

        report_advice(&m->t, "Each node needs the key in " LEGACY_KEY_PATH "%s.",
                is_tcp ? ", and must reach this host at ipaddr=" : "");
        if (is_tcp && backend_kind_has_peers(m->settings->backend))
                report_advice(&m->t,
                        "If only this host has that address, create one more device with the address of each other host.");
}

/* A first key may need another device. */
static bool has_monitored_device(const Membership *m) {
        static const char monitor[] = "FENCE_ACTION=monitor";
        _cleanup_(history_freep) History *h = NULL;

        if (!m->old || m->old->words[GROUP_SOURCES].n != m->group.words[GROUP_SOURCES].n ||
                history_open(&h) < 0)
                return false;
        uint64_t since_usec = clock_usec(CLOCK_REALTIME) - MONITORED_USEC;
        for (size_t i = 0; i < m->old->words[GROUP_MEMBERS].n; i++) {
                const char *uuid = membership_identify(m, m->old->words[GROUP_MEMBERS].list[i].text).uuid;
                _cleanup_free_ char *source = text_format("FENCE_SOURCE_UUID=%s", uuid ?: "");

                if (uuid &&
                        history_time_of_last(h, (const char *const[]){ source, monitor, NULL }) > since_usec)
                        return true;
        }
        return history_sources_last_asked(h, m->old, monitor) > since_usec;
}

/* Guests with a key may have their distribution's agent, and may share the key with another cluster, so they get a map.
 * Returns true if it has printed a command. */
static bool report_creation(Membership *m, const NetworkEndpoint *endpoint) {
        Naming on_channel = warn_of_other_groups(m) ? NAMING_MAP : NAMING_NODES,
               naming = endpoint ? NAMING_MAP : on_channel;
        _cleanup_(device_done) Device d = make_device(m, endpoint, naming);
        _cleanup_free_ char *pcs = format_pcs_create(&d);
        json_object *next = put_object(m->t.document, "next");

        put_new_device(next, m, endpoint, NAMING_MAP);
        if (on_channel == NAMING_NODES)
                put_new_device(put_object(next, "without_map"), m, endpoint, NAMING_NODES);
        put_transports(put_object(next, "transports"), m, on_channel);
        warn_of_gaps(m);
        bool has_device = has_monitored_device(m);
        _cleanup_free_ char *properties = put_properties(m, next, has_device);
        if (has_device)
                report_advice(
                        &m->t, "The cluster has a fence device already, since it monitors this group.");
        if (!has_device || properties)
                advise(m, "Next", has_device ? properties : pcs);
        if (!has_device && properties)
                report_advice(&m->t, "  %s", properties);
        if (endpoint && (!has_device || m->group.words[GROUP_MEMBERS].n > m->old->words[GROUP_MEMBERS].n))
                advise_on_key(m, endpoint);
        return !has_device || properties;
}

/* Since 0.11.10 and 0.12.1, pcs deletes the last fence device only with --force. Earlier versions accept the option. */
static void report_update(Membership *m, const Device *d, const char *state, bool creates) {
        bool remains = m->group.words[GROUP_MEMBERS].n > 0;
        _cleanup_free_ char
                *pcs = remains ? format_pcs_update(d) : text_format("pcs stonith delete %s --force", d->id),
                *crm = remains ? format_crm_update(d)
                               : text_format("crm --wait resource stop %s && crm configure delete %s", d->id,
                                         d->id);

        _cleanup_free_ char *only_alone =
                text_format("Only if no other host keeps these members, and the fence device %s", state);
        _cleanup_free_ char *condition = text_format("If the fence device %s", state);

        /* This host cannot know who else uses the device: it may have left its site, or be one of several independent hosts. */
        advise(m, m->dropped && role_of_process() == ROLE_ALONE ? only_alone : condition, pcs);
        /* Only the JSON of "add" has the commands for crmsh. */
        if (!creates) {
                report_advice(&m->t, "or");
                report_advice(&m->t, "  %s", crm);
        }
        if (!remains)
                report_advice(&m->t,
                        "Without another fence device, the cluster cannot recover from the loss of a node.");
}

/* "remove" cannot know whether the guests have channels. */
static bool guests_use_key(const Membership *m, bool creates) {
        if (creates && !m->no_channel && m->domains.has_qemu)
                return false;
        return m->group.words[GROUP_SOURCES].n > 0;
}

/* So that the status can tell when the device's map is out of date. */
static void remember_map(Membership *m, bool has_uuids) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);

        if (m->t.dry_run)
                return;
        for (size_t i = 0; i < map.n; i++)
                map.list[i].uuid = has_uuids ? find_uuid(m, &map.list[i]) : NULL;
        int r = printed_map_store(m->group.name, map.list, map.n);
        if (r < 0 && has_uuids)
                report_warning(&m->t,
                        "Cannot store the map in " CTL_STATE_DIR
                        ", so the status will not notice a new UUID: %s",
                        strerror(-r));
}

void fence_device_forget_map(Membership *m) {
        remember_map(m, false);
}

static void report_device(Membership *m, bool creates) {
        const NetworkEndpoint listener = health_network_endpoint(),
                              *endpoint = guests_use_key(m, creates) ? &listener : NULL;
        /* An existing device may use multicast whichever listeners are active now, and its map works with the others too. */
        const NetworkEndpoint multicast = { .transport = ENDPOINT_MULTICAST },
                              *of_existing = guests_use_key(m, false) ? &multicast : NULL;
        _cleanup_free_ char *map = format_map(m, &m->group, of_existing),
                            *before = m->old ? format_map(m, m->old, of_existing) : NULL;
        bool has_uuids = creates && map_needs_uuids(m, endpoint);
        bool may_have_old_uuids = creates && map_needs_uuids(m, of_existing);
        bool gets_first_key =
                m->old && m->old->words[GROUP_SOURCES].n == 0 && m->group.words[GROUP_SOURCES].n > 0;
        _cleanup_(device_done) Device update = {};

        bool has_command = creates && report_creation(m, endpoint);
        /* A device that already uses the network keeps its address, which the administrator may have corrected. */
        if (gets_first_key && endpoint && endpoint->transport == ENDPOINT_TCP) {
                update = make_device(m, endpoint, NAMING_MAP);
                report_update(m, &update, "exists", creates);
        } else if (before && (may_have_old_uuids || !streq(before, map))) {
                host_map_device_id(m->group.name, update.id);
                device_set(&update, "pcmk_host_map", map);
                report_update(m, &update,
                        m->group.words[GROUP_MEMBERS].n > 0 ? "has pcmk_host_map" : "exists", creates);
                advise_on_unpaired(m);
                has_uuids = has_uuids || (map[0] && map_needs_uuids(m, of_existing));
        }
        if (has_uuids)
                explain_uuids(m);
        if (has_command || (creates && update.n > 0))
                report_advice(
                        &m->t, "For crmsh or the distribution's agent, see \"add\" in fence-virtctl(8).");
        if (has_uuids || creates || !*map)
                remember_map(m, has_uuids);
}

void fence_device_report(Membership *m, bool creates) {
        _cleanup_(health_done) Health site = {};

        if (!m->settings->multicast_local_only && backend_kind_has_peers(m->settings->backend))
                (void) health_load_executor(HEALTH_TIMEOUT_USEC, &site);
        m->site = &site;
        report_device(m, creates);
        m->site = NULL;
}
