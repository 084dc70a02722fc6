/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks that multicast requests from the guests' bridges can arrive, and be answered. */

#include "doctor/checks.h"
#include "doctor/interfaces.h"
#include "text-file.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

#define SOCKET_UNIT  "fence-virt-listen@multicast.socket"
#define SERVICE_UNIT "fence-virt-listen@multicast.service"

/* Longer than the default lifetime of an IGMP membership. */
#define RECENT_USEC (10 * 60 * USEC_PER_SEC)

DEFINE_CLEANUP(struct ifaddrs *, freeifaddrs)

static bool has_joined(const char *interface, struct in_addr group) {
        _cleanup_(fclosep) FILE *f = fopen("/proc/net/igmp", "re");

        return f && igmp_has_group(f, if_nametoindex(interface), group);
}

static bool has_ipv4_address(const char *interface) {
        _cleanup_(freeifaddrsp) struct ifaddrs *all = NULL;

        if (getifaddrs(&all) < 0)
                return true;
        for (const struct ifaddrs *a = all; a; a = a->ifa_next)
                if (a->ifa_addr && a->ifa_addr->sa_family == AF_INET && strcmp(a->ifa_name, interface) == 0)
                        return true;
        return false;
}

static bool was_heard_recently(const Doctor *d) {
        HistoryRecord r;

        return d->history &&
               history_select(d->history, (const char *const[]){ "FENCE_LISTENER=multicast", NULL }) >= 0 &&
               history_previous(d->history, &r) > 0 && r.usec + RECENT_USEC > clock_usec(CLOCK_REALTIME);
}

static void check_bridge(Doctor *d, const char *bridge) {
        _cleanup_free_ char *quoted = shell_quote(bridge);
        Problem *p;

        if (!has_ipv4_address(bridge)) {
                p = problem_add(&d->checks, SEVERITY_WARN, "multicast-no-address", bridge,
                        "multicast requests from %s cannot be answered", bridge);
                problem_cause(
                        p, "the host connects back to the guest, but has no IPv4 address on this bridge");
                problem_cure(p,
                        "give %s an address in the guests' network, or use channels, which need no network",
                        bridge);
        }
        if (!interface_has(bridge, "bridge/multicast_snooping") ||
                interface_has(bridge, "bridge/multicast_querier") || was_heard_recently(d))
                return;
        p = problem_add(&d->checks, SEVERITY_WARN, "multicast-snooping", bridge,
                "multicast on %s may stop arriving", bridge);
        problem_cause(p,
                "the bridge snoops IGMP but is not a querier, so memberships depend on another querier, and expire if that is unreliable");
        problem_cure(p, "turn snooping off, also in the bridge's permanent configuration");
        problem_command(p, "ip link set dev %s type bridge mcast_snooping 0", quoted);
}

static void report_unserved(Doctor *d, const char *bridge, const char *group, bool serves_another) {
        Problem *p = problem_add(&d->checks, serves_another ? SEVERITY_WARN : SEVERITY_FAIL,
                "multicast-interface", bridge, "multicast requests from the guests on %s do not arrive",
                bridge);

        problem_cause(p,
                "the listener has not joined %s there: --interface= excludes the bridge, or joining failed. See systemctl status " SERVICE_UNIT,
                group);
        problem_cure(p,
                "if these guests use multicast, add --interface=%s with systemctl edit " SERVICE_UNIT
                ", and restart that service",
                bridge);
}

void doctor_check_multicast(Doctor *d) {
        char address[DOCTOR_ADDRESS_SIZE];
        struct in_addr group;
        size_t n_served = 0;
        unsigned port;

        if (!health_has_transport(&d->health, "multicast"))
                return;
        DoctorUnit service = doctor_unit(d, SERVICE_UNIT);
        if (service.exists && !service.active) {
                Problem *p = problem_add(&d->checks, SEVERITY_FAIL, "unit-unavailable", SERVICE_UNIT,
                        SERVICE_UNIT " is not running");

                problem_cause(p,
                        "only the service joins the multicast group, so no request arrives that would start it");
                doctor_start_unit(d, p, SERVICE_UNIT);
                return;
        }
        if (!doctor_socket_address(d, SOCKET_UNIT, address, &port) ||
                inet_pton(AF_INET, address, &group) != 1)
                return;

        _cleanup_(strv_freep) char **bridges = guest_interfaces(false);
        for (char **b = bridges; *b; b++)
                n_served += has_joined(*b, group);
        for (char **b = bridges; *b; b++)
                if (has_joined(*b, group))
                        check_bridge(d, *b);
                else
                        report_unserved(d, *b, address, n_served > 0);
}
