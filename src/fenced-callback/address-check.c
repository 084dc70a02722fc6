/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "address-check.h"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

enum { FIRST_UNPRIVILEGED_PORT = 1024 };

static bool may_be_ipv4(const CallbackRequest *request, bool local) {
        static const uint8_t zero[12];
        uint8_t first = request->address[0];

        return request->ifindex == 0 && memcmp(request->address + 4, zero, 12) == 0 && first > 0 &&
               first < 224 && (first != 127 || local);
}

/* Only a link-local address has an interface. Addresses that begin with a zero byte are IPv4-mapped, IPv4-compatible or
 * reserved, except for ::1. */
static bool may_be_ipv6(const CallbackRequest *request, bool local) {
        static const uint8_t loopback[16] = { [15] = 1 };
        bool link_local = request->address[0] == 0xfe && (request->address[1] & 0xc0) == 0x80;

        if (request->address[0] == 0)
                return local && request->ifindex == 0 && memcmp(request->address, loopback, 16) == 0;
        return request->address[0] != 0xff && link_local == (request->ifindex != 0);
}

bool address_check_request(const CallbackRequest *request, bool local) {
        if (request->port < FIRST_UNPRIVILEGED_PORT && request->port != CALLBACK_PORT_NONE)
                return false;
        if (request->family == AF_INET)
                return may_be_ipv4(request, local);
        return request->family == AF_INET6 && may_be_ipv6(request, local);
}

bool address_check_route(unsigned route_type, bool local) {
        return route_type == RTN_UNICAST || (route_type == RTN_LOCAL && local);
}
