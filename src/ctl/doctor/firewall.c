/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks that firewalld or iptables admits the ports of the network listeners. The results are warnings, because it is
 * not known on which interface the guests' requests arrive. */

#include "command.h"
#include "doctor/checks.h"
#include "doctor/firewall-rules.h"
#include "doctor/interfaces.h"

#include <stdio.h>
#include <string.h>

#define FIREWALLD      "org.fedoraproject.FirewallD1"
#define FIREWALLD_PATH "/org/fedoraproject/FirewallD1"
#define ZONES          FIREWALLD ".zone"

enum { DEFAULT_PORT = 1229 };

typedef struct Port {
        const char *protocol;
        unsigned number;
        char text[16];
} Port;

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
        if (port->number == DEFAULT_PORT)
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
                if (strcmp(key, "target") == 0)
                        return sd_bus_message_read(m, "v", "s", &target) >= 0 &&
                               strcmp(target, "ACCEPT") == 0;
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
        _cleanup_(strv_freep) char **interfaces = guest_interfaces(true);

        for (char **i = interfaces; *i; i++) {
                _cleanup_free_ char *zone = zone_of(d->bus, *i);

                if (!zone)
                        return;
                if (zone_admits(d->bus, zone, port))
                        continue;
                _cleanup_free_ char *quoted = shell_quote(zone);
                Problem *p = problem_add(&d->checks, SEVERITY_WARN, "firewall-blocks", *i,
                        "firewalld blocks %s/%s on %s", port->text, port->protocol, *i);
                problem_cause(p,
                        "the interface is in the zone %s, which lists neither the port nor the service fence-virt",
                        zone);
                problem_command(
                        p, "firewall-cmd --zone=%s --add-port=%s/%s", quoted, port->text, port->protocol);
                problem_command(p, "firewall-cmd --permanent --zone=%s --add-port=%s/%s", quoted, port->text,
                        port->protocol);
        }
}

static void check_iptables(Doctor *d, const Port *port) {
        _cleanup_free_ char *rules = NULL;

        if (!command_run(COMMAND("iptables", "--wait", "2", "-S"), &rules) ||
                !iptables_blocks(rules, port->protocol, port->number))
                return;
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, "firewall-blocks", "iptables",
                "iptables blocks %s/%s", port->text, port->protocol);
        problem_cause(p, "the chain INPUT drops or rejects it, and no rule accepts it");
        if (strstr(rules, "-j ufw-")) {
                problem_command(p, "ufw allow %s/%s", port->text, port->protocol);
                return;
        }
        problem_cure(p, "accept the port, also in the rules that are loaded at boot");
        problem_command(p, "iptables -I INPUT -p %s --dport %s -j ACCEPT", port->protocol, port->text);
}

static void check_port(Doctor *d, const char *transport, const char *protocol) {
        _cleanup_free_ char *unit = text_format("fence-virt-listen@%s.socket", transport);
        Port port = { .protocol = protocol };
        char address[DOCTOR_ADDRESS_SIZE];

        if (!health_has_transport(&d->health, transport) ||
                !doctor_socket_address(d, unit, address, &port.number))
                return;
        (void) snprintf(port.text, sizeof(port.text), "%u", port.number);
        /* A call would start a firewalld that is stopped. */
        if (doctor_unit(d, "firewalld.service").active)
                check_firewalld(d, &port);
        else
                check_iptables(d, &port);
}

void doctor_check_firewall(Doctor *d) {
        check_port(d, "tcp", "tcp");
        check_port(d, "multicast", "udp");
}
