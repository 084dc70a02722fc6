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
#include <netinet/in.h>
#include <poll.h>

enum { CONNECT_MSEC = 200 };

/* False after the last one. family: AF_UNSPEC for any. */
static bool next_address(sd_bus_message *list, int family, Address *ret) {
        for (ListenAddress listen; unit_next_address(list, &listen);) {
                Address address;

                if (!address_parse(listen.host, &address) ||
                        (family != AF_UNSPEC && address.any.sa_family != family))
                        continue;
                address_set_port(&address, (uint16_t) listen.port);
                *ret = address;
                return true;
        }
        return false;
}

/* Returns a socket beside those of systemd, which has SO_REUSEADDR too; or a negative errno. */
static int bind_beside(const Address *address, int type) {
        _cleanup_close_ int fd = socket(address->any.sa_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) < 0 ||
                bind(fd, &address->any, socket_address_size(address)) < 0)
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
static int bind_to_same_address(int fd, Address own) {
        address_set_port(&own, 0);
        return bind(fd, &own.any, socket_address_size(&own)) < 0 ? -errno : 0;
}

static int connect_to(const Address *address) {
        _cleanup_close_ int fd =
                socket(address->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        if (fd < 0)
                return -EOPNOTSUPP;
        int r = bind_to_same_address(fd, *address);
        if (r < 0)
                return r;
        if (connect(fd, &address->any, socket_address_size(address)) < 0 && errno != EINPROGRESS)
                return -errno;
        struct pollfd connection = { fd, POLLOUT };
        if (poll(&connection, 1, CONNECT_MSEC) != 1)
                return -ETIMEDOUT;
        return connection.revents == POLLOUT ? TAKE(fd, -1) : -ECONNREFUSED;
}

static bool is_ipv6_wildcard(const Address *address) {
        return address->any.sa_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&address->ipv6.sin6_addr);
}

/* The kernel takes a wildcard for the loopback address. A host with disable_ipv6 has none for IPv6. */
static int connect_to_listener(const Address *address) {
        int fd = connect_to(address);

        if (fd >= 0 || !is_ipv6_wildcard(address))
                return fd;
        return connect_to(&(Address){ .ipv4 = { AF_INET, address->ipv6.sin6_port } });
}

/* The kernel accepts a connection whatever the state of the listener. So if the port is taken, only a firewall can refuse one. */
static int connect_to_any(sd_bus *bus) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *list = unit_query_addresses(bus, TCP_SOCKET_UNIT);
        bool is_filtered = false;
        int r = -EOPNOTSUPP;

        for (Address address; r < 0 && next_address(list, AF_UNSPEC, &address);) {
                r = connect_to_listener(&address);
                _cleanup_close_ int probe = r < 0 ? bind_beside(&address, SOCK_STREAM) : -1;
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

/* The loopback interface carries no IPv6 multicast. A second receiver shows whether the datagram has arrived there: a firewall may drop it. */
static int send_datagram(sd_bus *bus, Request request) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *list =
                unit_query_addresses(bus, MULTICAST_SOCKET_UNIT);
        Address group = {};
        _cleanup_close_ int receiver =
                next_address(list, AF_INET, &group) ? bind_beside(&group, SOCK_DGRAM) : -1;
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
                sendto(fd, packet, sizeof(packet), 0, &group.any, socket_address_size(&group)) < 0 ||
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
