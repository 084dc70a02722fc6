/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/trial-request.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "basic/unix-connect.h"
#include "channel/channel.h"
#include "health/sources/links.h"
#include "health/sources/unit-query.h"

#include <assert.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>

enum { CONNECT_MSEC = 200 };

typedef union IpAddress {
        struct sockaddr sa;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
} IpAddress;

DEFINE_CLEANUP(struct addrinfo *, freeaddrinfo)

/* text: as in ListenStream=, such as "[::]:1229". NULL for another kind of address. */
static struct addrinfo *parse_address(const char *text, int family) {
        const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_family = family };
        _cleanup_free_ char *copy = strdup(text + (*text == '['));
        char *colon = copy ? strrchr(copy, ':') : NULL;
        struct addrinfo *address = NULL;

        if (!colon)
                return NULL;
        *colon = '\0';
        copy[strcspn(copy, "]")] = '\0';
        return getaddrinfo(copy, colon + 1, &hints, &address) == 0 ? address : NULL;
}

/* The first address of that family on which the unit listens, or NULL. */
static struct addrinfo *find_address(sd_bus *bus, const char *unit, int family) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, unit, SYSTEMD_NAME ".Socket", "Listen", "a(ss)");
        struct addrinfo *address = NULL;
        const char *text;

        if (!reply || sd_bus_message_enter_container(reply, 'a', "(ss)") < 0)
                return NULL;
        while (!address && sd_bus_message_read(reply, "(ss)", NULL, &text) > 0)
                address = parse_address(text, family);
        return address;
}

static bool may_exclude_this_host(sd_bus *bus, const char *unit) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *denied =
                unit_query_property(bus, unit, SYSTEMD_NAME ".Socket", "IPAddressDeny", "a(iayu)");
        _cleanup_free_ char *device = unit_query_word(bus, unit, SYSTEMD_NAME ".Socket", "BindToDevice");

        return device[0] || (denied && sd_bus_message_enter_container(denied, 'a', "(iayu)") >= 0 &&
                                    sd_bus_message_at_end(denied, false) == 0);
}

static int send_bytes(int fd, const uint8_t *bytes, size_t size) {
        return send(fd, bytes, size, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 ? -errno : 0;
}

static int send_frame(const Request *request) {
        uint8_t frame[WIRE_SERIAL_SIZE];
        _cleanup_close_ int fd = unix_connect(CHANNEL_SHARED, SOCK_STREAM | SOCK_NONBLOCK);

        if (fd < 0)
                return fd;
        int r = wire_encode_serial(request, frame);
        if (r >= 0)
                r = send_bytes(fd, frame, sizeof(frame));
        return r < 0 ? r : TAKE(fd, -1);
}

/* With FreeBind=, a unit may listen on an address that another machine has. */
static int bind_to_same_address(int fd, const struct addrinfo *address) {
        IpAddress own = {};

        memcpy(&own, address->ai_addr, address->ai_addrlen);
        if (address->ai_family == AF_INET)
                own.in.sin_port = 0;
        else
                own.in6.sin6_port = 0;
        return bind(fd, &own.sa, address->ai_addrlen) < 0 ? -errno : 0;
}

static int connect_to(const struct addrinfo *address) {
        _cleanup_close_ int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        if (fd < 0)
                return -EOPNOTSUPP;
        int r = bind_to_same_address(fd, address);
        if (r < 0)
                return r;
        if (connect(fd, address->ai_addr, address->ai_addrlen) < 0 && errno != EINPROGRESS)
                return -errno;
        return poll(&(struct pollfd){ fd, POLLOUT }, 1, CONNECT_MSEC) == 1 ? TAKE(fd, -1) : -ETIMEDOUT;
}

static bool is_ipv6_wildcard(const struct addrinfo *address) {
        return address->ai_family == AF_INET6 &&
               IN6_IS_ADDR_UNSPECIFIED(
                       &((const struct sockaddr_in6 *) (const void *) address->ai_addr)->sin6_addr);
}

/* The kernel takes a wildcard for the loopback address. A host with disable_ipv6 has none for IPv6. */
static int connect_to_listener(const struct addrinfo *address) {
        int fd = connect_to(address);

        if (fd >= 0 || !is_ipv6_wildcard(address))
                return fd;
        IpAddress any = {
                .in = { AF_INET, ((const struct sockaddr_in6 *) (const void *) address->ai_addr)->sin6_port }
        };
        return connect_to(&(struct addrinfo){
                .ai_family = AF_INET, .ai_addr = &any.sa, .ai_addrlen = sizeof(any.in) });
}

static int send_packet(sd_bus *bus, const Request *request) {
        _cleanup_(freeaddrinfop) struct addrinfo *address = find_address(bus, TCP_SOCKET_UNIT, AF_UNSPEC);
        uint8_t packet[WIRE_PACKET_SIZE];

        if (!address || may_exclude_this_host(bus, TCP_SOCKET_UNIT))
                return -EOPNOTSUPP;
        _cleanup_close_ int fd = connect_to_listener(address);
        if (fd < 0)
                return fd;
        int r = wire_encode_packet(request, WIRE_STREAM, packet);
        if (r >= 0)
                r = send_bytes(fd, packet, sizeof(packet));
        return r < 0 ? r : TAKE(fd, -1);
}

/* A listener of an earlier release, which runs until it is restarted, has not. */
static bool has_joined(const struct addrinfo *group, unsigned ifindex) {
        _cleanup_(fclosep) FILE *igmp = fopen(IGMP_PATH, "re");

        return igmp && igmp_has_group(igmp, ifindex,
                               ((const struct sockaddr_in *) (const void *) group->ai_addr)->sin_addr);
}

/* The loopback interface carries no IPv6 multicast. */
static int send_datagram(sd_bus *bus, Request request) {
        _cleanup_(freeaddrinfop) struct addrinfo *group = find_address(bus, MULTICAST_SOCKET_UNIT, AF_INET);
        _cleanup_close_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        const struct ip_mreqn loopback = { .imr_address.s_addr = htonl(INADDR_LOOPBACK),
                .imr_ifindex = (int) if_nametoindex("lo") };
        uint8_t packet[WIRE_PACKET_SIZE];

        if (!group || fd < 0 || may_exclude_this_host(bus, MULTICAST_SOCKET_UNIT) ||
                !has_joined(group, (unsigned) loopback.imr_ifindex))
                return -EOPNOTSUPP;
        request.family = AF_INET;
        request.port = WIRE_PORT;
        memcpy(request.address, &loopback.imr_address, sizeof(loopback.imr_address));
        int r = wire_encode_packet(&request, WIRE_MULTICAST, packet);
        if (r < 0)
                return r;
        if (setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &loopback, sizeof(loopback)) < 0 ||
                sendto(fd, packet, sizeof(packet), 0, group->ai_addr, group->ai_addrlen) < 0)
                return -EOPNOTSUPP;
        return TAKE(fd, -1);
}

int trial_request_send(sd_bus *bus, TrialStage stage, uint64_t token) {
        const Request request = trial_request(token);

        assert(stage != TRIAL_STAGE_CALLBACK);
        if (stage == TRIAL_STAGE_CHANNEL)
                return send_frame(&request);
        return stage == TRIAL_STAGE_TCP ? send_packet(bus, &request) : send_datagram(bus, request);
}
