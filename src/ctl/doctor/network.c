/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks that requests over TCP and multicast can arrive from the guests' bridges, and be answered. */

#include "basic/file-io.h"
#include "basic/text-file.h"
#include "doctor/doctor.h"
#include "util/command.h"
#include "util/waiting.h"

#include <arpa/inet.h>
#include <glob.h>
#include <ifaddrs.h>
#include <net/if.h>

#define NET_DIR "/sys/class/net/"

#define FIREWALLD      "org.fedoraproject.FirewallD1"
#define FIREWALLD_PATH "/org/fedoraproject/FirewallD1"
#define ZONES          FIREWALLD ".zone"

/* Longer than the default lifetime of an IGMP membership. */
#define RECENT_USEC (10 * 60 * USEC_PER_SEC)

typedef struct Port {
        const char *protocol;
        unsigned number;
        const char *text; /* the number */
} Port;

DEFINE_CLEANUP(struct if_nameindex *, if_freenameindex)
DEFINE_CLEANUP(struct ifaddrs *, freeifaddrs)

/* True if the attribute in sysfs is "1". */
static bool interface_has(const char *interface, const char *attribute) {
        _cleanup_free_ char *path = text_format(NET_DIR "%s/%s", interface, attribute);
        char value[8];

        return read_file_string(AT_FDCWD, path, 0, value, sizeof(value)) > 0 && streq(value, "1\n");
}

/* A guest's port is a tap device. */
static bool is_guest_bridge(const char *interface) {
        _cleanup_free_ char *pattern = text_format(NET_DIR "%s/lower_*/tun_flags", interface);
        _cleanup_(globfree) glob_t taps = {};

        return glob(pattern, GLOB_NOSORT, NULL, &taps) == 0;
}

static bool is_connected(const char *interface) {
        _cleanup_free_ char *master = text_format(NET_DIR "%s/master", interface);

        return !streq(interface, "lo") && interface_has(interface, "carrier") && access(master, F_OK) < 0;
}

/* Free the result with strv_free(). */
static char **select_interfaces(bool (*wanted)(const char *interface)) {
        _cleanup_(if_freenameindexp) struct if_nameindex *all = if_nameindex();
        char **list = must(calloc(1, sizeof(*list)));
        size_t n = 0;

        for (const struct if_nameindex *i = all; i && i->if_name; i++)
                if (wanted(i->if_name)) {
                        list = must(reallocarray(list, n + 2, sizeof(*list)));
                        list[n++] = must(strdup(i->if_name));
                        list[n] = NULL;
                }
        return list;
}

/* A link-local address does not count: every interface has one, and the agent does not use it. */
static bool has_address(const char *interface, int family) {
        _cleanup_(freeifaddrsp) struct ifaddrs *all = NULL;

        if (getifaddrs(&all) < 0)
                return true;
        for (const struct ifaddrs *a = all; a; a = a->ifa_next)
                if (a->ifa_addr && a->ifa_addr->sa_family == family && streq(a->ifa_name, interface) &&
                        (family == AF_INET ||
                                !IN6_IS_ADDR_LINKLOCAL(
                                        &((const struct sockaddr_in6 *) (const void *) a->ifa_addr)
                                                 ->sin6_addr)))
                        return true;
        return false;
}

static bool is_ipv6_guest_bridge(const char *interface) {
        return is_guest_bridge(interface) && has_address(interface, AF_INET6);
}

/* The list is like "22,1000-2000". */
static bool list_has_port(const char *list, unsigned port) {
        for (char *end;; list = end + 1) {
                unsigned long low = strtoul(list, &end, 10),
                              high = *end == '-' ? strtoul(end + 1, &end, 10) : low;

                if (port >= low && port <= high)
                        return true;
                if (*end != ',')
                        return false;
        }
}

/* The text after the word, or NULL. */
static const char *after(const char *text, const char *word) {
        const char *p = strstr(text, word);

        return p ? p + strlen(word) : NULL;
}

/* Any rule that may open the port counts as opening it. */
RichRule firewalld_rich_rule(const char *rule, const char *protocol, unsigned port) {
        const char *ports = after(rule, " port port=\""), *used = after(rule, " protocol=\"");
        bool is_ours = strstr(rule, " service name=\"fence-virt\"") ||
                       (ports && used && starts_with(used, protocol) && list_has_port(ports, port)),
             is_general = !ports && !strstr(rule, " service ") && !strstr(rule, " protocol ") &&
                          !strstr(rule, " icmp-");

        if (strstr(rule, " accept") && (is_ours || is_general))
                return RICH_RULE_OPENS;
        return is_general && !strstr(rule, " source ") && (strstr(rule, " reject") || strstr(rule, " drop"))
                       ? RICH_RULE_REJECTS_ALL
                       : RICH_RULE_OTHER;
}

/* NULL if firewalld does not answer. The caller frees the result. */
static char *zone_of(sd_bus *bus, const char *interface) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *own = NULL, *fallback = NULL;
        const char *zone = "";

        if (sd_bus_call_method(bus, FIREWALLD, FIREWALLD_PATH, ZONES, "getZoneOfInterface", NULL, &own, "s",
                    interface) < 0 ||
                sd_bus_message_read(own, "s", &zone) < 0)
                return NULL;
        if (!*zone && (sd_bus_call_method(bus, FIREWALLD, FIREWALLD_PATH, FIREWALLD, "getDefaultZone", NULL,
                               &fallback, "") < 0 ||
                              sd_bus_message_read(fallback, "s", &zone) < 0))
                return NULL;
        return must(strdup(zone));
}

static bool is_true(sd_bus_message *reply) {
        int value = 0;

        return reply && sd_bus_message_read(reply, "b", &value) >= 0 && value;
}

static bool zone_lists_port(sd_bus *bus, const char *zone, const Port *port) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *by_port = NULL, *by_service = NULL;

        (void) sd_bus_call_method(bus, FIREWALLD, FIREWALLD_PATH, ZONES, "queryPort", NULL, &by_port, "sss",
                zone, port->text, port->protocol);
        if (port->number == WIRE_PORT)
                (void) sd_bus_call_method(bus, FIREWALLD, FIREWALLD_PATH, ZONES, "queryService", NULL,
                        &by_service, "ss", zone, "fence-virt");
        return is_true(by_port) || is_true(by_service);
}

static bool target_is_accept(sd_bus *bus, const char *zone) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        const char *key, *target;

        if (sd_bus_call_method(
                    bus, FIREWALLD, FIREWALLD_PATH, ZONES, "getZoneSettings2", NULL, &m, "s", zone) < 0 ||
                sd_bus_message_enter_container(m, 'a', "{sv}") < 0)
                return false;
        while (sd_bus_message_enter_container(m, 'e', "sv") > 0 && sd_bus_message_read(m, "s", &key) >= 0) {
                if (streq(key, "target"))
                        return sd_bus_message_read(m, "v", "s", &target) >= 0 && streq(target, "ACCEPT");
                if (sd_bus_message_skip(m, "v") < 0 || sd_bus_message_exit_container(m) < 0)
                        break;
        }
        return false;
}

/* libvirt's zone has the target ACCEPT, and a rich rule that rejects everything that the zone does not list. */
static bool zone_admits(sd_bus *bus, const char *zone, const Port *port) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        bool rejects = false;
        const char *rule;

        if (zone_lists_port(bus, zone, port))
                return true;
        if (sd_bus_call_method(bus, FIREWALLD, FIREWALLD_PATH, ZONES, "getRichRules", NULL, &m, "s", zone) >=
                        0 &&
                sd_bus_message_enter_container(m, 'a', "s") >= 0)
                while (sd_bus_message_read(m, "s", &rule) > 0) {
                        RichRule effect = firewalld_rich_rule(rule, port->protocol, port->number);

                        if (effect == RICH_RULE_OPENS)
                                return true;
                        rejects |= effect == RICH_RULE_REJECTS_ALL;
                }
        return !rejects && target_is_accept(bus, zone);
}

static void check_firewalld(Doctor *d, const Port *port) {
        _cleanup_(strv_freep) char **interfaces = select_interfaces(is_guest_bridge);
        WAITING_FOR(0, "firewalld");

        if (!*interfaces)
                free(TAKE(interfaces, select_interfaces(is_connected)));
        for (char **interface = interfaces; *interface; interface++) {
                _cleanup_free_ char *zone = zone_of(d->health.bus, *interface);

                if (!zone)
                        return;
                if (!zone_admits(d->health.bus, zone, port))
                        problem_add(&d->checks, "firewall-blocks", *interface, "port", port->text,
                                "protocol", port->protocol, "zone", zone);
        }
}

/* Only a hint: the rules are not interpreted. */
static void check_iptables(Doctor *d, const char *program, const Port *port) {
        _cleanup_free_ char *input = NULL, *all = NULL;
        _cleanup_free_ char *accept = text_format("-m %s --dport %s -j ACCEPT", port->protocol, port->text);

        if (!command_run(COMMAND(program, "--wait", "2", "-S", "INPUT"), &input) ||
                !command_run(COMMAND(program, "--wait", "2", "-S"), &all))
                return;
        if ((strstr(input, " DROP") || strstr(input, " REJECT")) && !strstr(all, accept))
                problem_add(&d->checks,
                        strstr(input, "-j ufw-") ? "firewall-blocks/ufw" : "firewall-blocks/iptables",
                        program, "port", port->text, "protocol", port->protocol);
}

static void check_firewall(Doctor *d, const char *transport, const char *protocol) {
        _cleanup_free_ char *unit = text_format("fence-virt-listen@%s.socket", transport);
        ListenAddress address;

        if (!health_has_transport(&d->health, transport) ||
                !health_socket_address(&d->health, unit, &address))
                return;

        const Port port = { protocol, address.port, DECIMAL(address.port) };
        /* A call would start a firewalld that is stopped. */
        if (health_unit_state(&d->health, "firewalld.service").active) {
                check_firewalld(d, &port);
                return;
        }
        _cleanup_(strv_freep) char **with_ipv6 = select_interfaces(is_ipv6_guest_bridge);
        check_iptables(d, "iptables", &port);
        if (*with_ipv6)
                check_iptables(d, "ip6tables", &port);
}

/* The file has a line for each interface, followed by an indented one for each of its groups. */
bool igmp_has_group(FILE *f, unsigned ifindex, struct in_addr group) {
        unsigned long index = 0;
        char line[256];

        while (fgets(line, sizeof(line), f))
                if (*line != '\t')
                        index = strtoul(line, NULL, 10);
                else if (index == ifindex && strtoul(line, NULL, 16) == group.s_addr)
                        return true;
        return false;
}

static bool has_joined(const char *interface, struct in_addr group) {
        _cleanup_(fclosep) FILE *f = fopen("/proc/net/igmp", "re");

        return f && igmp_has_group(f, if_nametoindex(interface), group);
}

static bool was_heard_recently(const Doctor *d) {
        HistoryRecord record;

        return d->history &&
               history_select(d->history, (const char *const[]){ "FENCE_LISTENER=multicast", NULL }) >= 0 &&
               history_previous(d->history, &record) > 0 &&
               record.usec + RECENT_USEC > clock_usec(CLOCK_REALTIME);
}

static void check_bridge(Doctor *d, const char *bridge) {
        if (!has_address(bridge, AF_INET) && !has_address(bridge, AF_INET6))
                problem_add(&d->checks, "multicast-no-address", bridge);
        if (interface_has(bridge, "bridge/multicast_snooping") &&
                !interface_has(bridge, "bridge/multicast_querier") && !was_heard_recently(d))
                problem_add(&d->checks, "multicast-snooping", bridge);
}

static void check_multicast(Doctor *d) {
        UnitState service = health_unit_state(&d->health, MULTICAST_SERVICE_UNIT);
        ListenAddress address;
        struct in_addr group;
        size_t n_served = 0;

        if (service.exists && !service.active) {
                problem_add(&d->checks, "unit-unavailable/multicast", MULTICAST_SERVICE_UNIT, "masked",
                        doctor_if_masked(d, MULTICAST_SERVICE_UNIT));
                return;
        }
        if (!health_socket_address(&d->health, MULTICAST_SOCKET_UNIT, &address) ||
                inet_pton(AF_INET, address.host, &group) != 1)
                return;

        _cleanup_(strv_freep) char **bridges = select_interfaces(is_guest_bridge);
        for (char **bridge = bridges; *bridge; bridge++)
                n_served += has_joined(*bridge, group);
        for (char **bridge = bridges; *bridge; bridge++)
                if (has_joined(*bridge, group))
                        check_bridge(d, *bridge);
                else
                        problem_add(&d->checks,
                                n_served > 0 ? "multicast-interface/serves-another" : "multicast-interface",
                                *bridge, "address", address.host, "service", MULTICAST_SERVICE_UNIT);
}

void doctor_check_network(Doctor *d) {
        check_firewall(d, "tcp", "tcp");
        check_firewall(d, "multicast", "udp");
        if (health_has_transport(&d->health, "multicast"))
                check_multicast(d);
}
