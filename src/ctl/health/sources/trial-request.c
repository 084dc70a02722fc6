/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/trial-request.h"
#include "basic/ip-address.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "basic/wait.h"
#include "channel/channel.h"
#include "health/sources/unit-query.h"

#include <assert.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>

enum { CONNECT_MSEC = 200 };

DEFINE_CLEANUP(struct addrinfo *, freeaddrinfo)

/* NULL after the last one of that family. */
static struct addrinfo *next_address(sd_bus_message *list, int family) {
        const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_family = family };

        for (ListenAddress listen; unit_next_address(list, &listen);) {
                struct addrinfo *address;
                char port[sizeof("4294967295")];

                (void) snprintf(port, sizeof(port), "%u", listen.port);
                if (getaddrinfo(listen.host, port, &hints, &address) == 0)
                        return address;
        }
        return NULL;
}

/* Returns a socket beside those of systemd, which has SO_REUSEADDR too; or a negative errno. */
static int bind_beside(const struct addrinfo *address, int type) {
        _cleanup_close_ int fd = socket(address->ai_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) < 0 ||
                bind(fd, address->ai_addr, address->ai_addrlen) < 0)
                return -errno;
        return TAKE(fd, -1);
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
        Address own = {};

        memcpy(&own, address->ai_addr, address->ai_addrlen);
        if (address->ai_family == AF_INET)
                own.ipv4.sin_port = 0;
        else
                own.ipv6.sin6_port = 0;
        return bind(fd, &own.any, address->ai_addrlen) < 0 ? -errno : 0;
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
        struct pollfd connection = { fd, POLLOUT };
        if (poll(&connection, 1, CONNECT_MSEC) != 1)
                return -ETIMEDOUT;
        return connection.revents == POLLOUT ? TAKE(fd, -1) : -ECONNREFUSED;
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
        Address wildcard = {
                .ipv4 = { AF_INET,
                        ((const struct sockaddr_in6 *) (const void *) address->ai_addr)->sin6_port }
        };
        return connect_to(&(struct addrinfo){
                .ai_family = AF_INET, .ai_addr = &wildcard.any, .ai_addrlen = sizeof(wildcard.ipv4) });
}

/* The kernel accepts a connection whatever the state of the listener. So if the port is taken, only a firewall can refuse one. */
static int connect_to_any(sd_bus *bus) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *list = unit_query_addresses(bus, TCP_SOCKET_UNIT);
        bool is_filtered = false;
        int r = -EOPNOTSUPP;

        for (struct addrinfo *next; r < 0 && (next = next_address(list, AF_UNSPEC));) {
                _cleanup_(freeaddrinfop) struct addrinfo *address = next;

                r = connect_to_listener(address);
                _cleanup_close_ int probe = r < 0 ? bind_beside(address, SOCK_STREAM) : -1;
                is_filtered = is_filtered || probe == -EADDRINUSE || probe == -EACCES;
        }
        return r < 0 && is_filtered ? -EOPNOTSUPP : r;
}

static int send_packet(sd_bus *bus, const Request *request) {
        _cleanup_close_ int fd =
                may_exclude_this_host(bus, TCP_SOCKET_UNIT) ? -EOPNOTSUPP : connect_to_any(bus);
        uint8_t packet[WIRE_PACKET_SIZE];

        if (fd < 0)
                return fd;
        int r = wire_encode_packet(request, WIRE_STREAM, packet);
        if (r >= 0)
                r = send_bytes(fd, packet, sizeof(packet));
        return r < 0 ? r : TAKE(fd, -1);
}

static bool receives(int fd, const uint8_t packet[static WIRE_PACKET_SIZE]) {
        uint64_t deadline_usec = now_monotonic() + CONNECT_MSEC * USEC_PER_MSEC;
        uint8_t copy[WIRE_PACKET_SIZE];

        while (now_monotonic() < deadline_usec &&
                poll_until(&(struct pollfd){ fd, POLLIN }, 1, deadline_usec) > 0)
                if (recv(fd, copy, sizeof(copy), 0) == sizeof(copy) &&
                        memcmp(copy, packet, sizeof(copy)) == 0)
                        return true;
        return false;
}

/* The loopback interface carries no IPv6 multicast. A second receiver shows whether the datagram has arrived there: a firewall may drop it, and
 * a listener of an earlier release, which runs until it is restarted, has not joined the group on that interface. */
static int send_datagram(sd_bus *bus, Request request) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *list =
                unit_query_addresses(bus, MULTICAST_SOCKET_UNIT);
        _cleanup_(freeaddrinfop) struct addrinfo *group = next_address(list, AF_INET);
        _cleanup_close_ int receiver = group ? bind_beside(group, SOCK_DGRAM) : -1;
        _cleanup_close_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        const struct ip_mreqn loopback = { .imr_address.s_addr = htonl(INADDR_LOOPBACK),
                .imr_ifindex = (int) if_nametoindex("lo") };
        uint8_t packet[WIRE_PACKET_SIZE];

        if (receiver < 0 || fd < 0 || may_exclude_this_host(bus, MULTICAST_SOCKET_UNIT))
                return -EOPNOTSUPP;
        request.family = AF_INET;
        request.port = WIRE_PORT;
        memcpy(request.address, &loopback.imr_address, sizeof(loopback.imr_address));
        int r = wire_encode_packet(&request, WIRE_MULTICAST, packet);
        if (r < 0)
                return r;
        if (setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &loopback, sizeof(loopback)) < 0 ||
                sendto(fd, packet, sizeof(packet), 0, group->ai_addr, group->ai_addrlen) < 0 ||
                !receives(receiver, packet))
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
