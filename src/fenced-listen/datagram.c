/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "datagram.h"
#include "protocol/trial.h"

#include <linux/rtnetlink.h>
#include <netinet/in.h>

enum { FIRST_UNPRIVILEGED_PORT = 1024 };

int datagram_prepare(int fd) {
        int family, on = 1, off = 0;
        socklen_t length = sizeof(family);

        if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &length) < 0)
                return -errno;
        if (setsockopt(fd, SOL_SOCKET, SO_TIMESTAMP, &on, sizeof(on)) < 0)
                return -errno;
        if (family == AF_INET) {
                if (setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on)) < 0 ||
                        setsockopt(fd, IPPROTO_IP, IP_MULTICAST_ALL, &off, sizeof(off)) < 0)
                        return -errno;
        } else if (setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on)) < 0 ||
                   setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_ALL, &off, sizeof(off)) < 0)
                return -errno;
        /* The kernel returns ENOTCONN but still shuts the socket down, irreversibly. */
        return shutdown(fd, SHUT_WR) < 0 && errno != ENOTCONN ? -errno : 0;
}

/* The kernel's stamp is of CLOCK_REALTIME. If that was set back since, the datagram counts as new. */
static uint64_t arrival_of(const struct timeval *stamp) {
        uint64_t stamp_usec = (uint64_t) stamp->tv_sec * USEC_PER_SEC + (uint64_t) stamp->tv_usec;
        uint64_t now = now_monotonic(), real_usec = clock_usec(CLOCK_REALTIME);
        uint64_t age_usec = real_usec > stamp_usec ? real_usec - stamp_usec : 0;

        return now - min_usec(age_usec, now);
}

static void take_control_message(const struct cmsghdr *c, Datagram *d) {
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_TIMESTAMP) {
                struct timeval stamp;

                memcpy(&stamp, CMSG_DATA(c), sizeof(stamp));
                d->arrival_usec = arrival_of(&stamp);
        } else if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
                struct in_pktinfo info;

                memcpy(&info, CMSG_DATA(c), sizeof(info));
                d->destination.family = AF_INET;
                memcpy(d->destination.bytes, &info.ipi_addr, 4);
                d->ifindex = (uint32_t) info.ipi_ifindex;
        } else if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO) {
                struct in6_pktinfo info;

                memcpy(&info, CMSG_DATA(c), sizeof(info));
                d->destination.family = AF_INET6;
                memcpy(d->destination.bytes, &info.ipi6_addr, 16);
                d->ifindex = info.ipi6_ifindex;
        }
}

int datagram_receive(int fd, Datagram *ret) {
        union {
                struct cmsghdr align;
                uint8_t space[CMSG_SPACE(sizeof(struct in6_pktinfo)) +
                              CMSG_SPACE(sizeof(struct in_pktinfo)) + CMSG_SPACE(sizeof(struct timeval))];
        } control;
        SocketAddress sa = {};
        Datagram d = {};
        struct iovec iov = { d.bytes, sizeof(d.bytes) };
        struct msghdr m = { .msg_name = &sa,
                .msg_namelen = sizeof(sa),
                .msg_iov = &iov,
                .msg_iovlen = 1,
                .msg_control = &control,
                .msg_controllen = sizeof(control) };
        ssize_t n;

        do
                n = recvmsg(fd, &m, MSG_TRUNC | MSG_DONTWAIT);
        while (n < 0 && errno == EINTR);
        if (n < 0)
                return errno == EAGAIN ? 0 : -errno;
        d.size = (size_t) n;
        d.arrival_usec = now_monotonic();
        d.source = address_from_sockaddr(&sa);
        for (const struct cmsghdr *c = CMSG_FIRSTHDR(&m); c; c = CMSG_NXTHDR(&m, (struct cmsghdr *) c))
                take_control_message(c, &d);
        *ret = d;
        return 1;
}

bool datagram_is_trial(const Datagram *d) {
        Request request;

        return d->ifindex == LOOPBACK_IFINDEX && d->size == WIRE_PACKET_SIZE &&
               wire_decode_packet(d->bytes, WIRE_MULTICAST, &request) >= 0 &&
               trial_read_token(&request, &(uint64_t){ 0 });
}

RefusalReason datagram_check(const Datagram *d, const Address *group, bool served, Sender *ret) {
        Request request;

        if (!address_equal(&d->destination, group))
                return REFUSED_NOT_TO_GROUP;
        if (!served)
                return REFUSED_INTERFACE;
        if (d->size != WIRE_PACKET_SIZE)
                return REFUSED_SIZE;
        if (wire_decode_packet(d->bytes, WIRE_MULTICAST, &request) < 0)
                return REFUSED_SYNTAX;
        if (request.family != d->source.family)
                return REFUSED_CALLBACK_ADDRESS;
        if (request.port < FIRST_UNPRIVILEGED_PORT)
                return REFUSED_CALLBACK_PORT;

        Address named = { .family = request.family };
        memcpy(named.bytes, request.address, address_size(&named));
        named.scope = address_is_link_local(&named) ? d->ifindex : 0;
        bool is_source = memcmp(named.bytes, d->source.bytes, address_size(&named)) == 0;
        *ret = (Sender){ is_source ? d->source : named, .is_masqueraded = !is_source };
        return 0;
}

static bool is_on_link(const RouteReply *route, unsigned type, uint32_t ifindex) {
        return route->type == type && route->interface == ifindex && !route->indirect;
}

RefusalReason datagram_check_routes(const Datagram *d, const Sender *sender, const RouteReply *to_source,
        const RouteReply *to_sender, bool allow_local) {
        bool allowed = to_sender->type == RTN_UNICAST || (to_sender->type == RTN_LOCAL && allow_local);

        if (sender->is_masqueraded)
                allowed = is_on_link(to_source, RTN_LOCAL, d->ifindex) &&
                          is_on_link(to_sender, RTN_UNICAST, d->ifindex);
        return allowed ? 0 : REFUSED_CALLBACK_ADDRESS;
}
