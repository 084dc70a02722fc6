/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "transport-multicast.h"
#include "basic/log.h"
#include "transport-stream.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>

/* --- datagrams --- */

bool datagram_source_is_usable(const SocketAddress *a, int family) {
        if (a->any.sa_family != family)
                return false;
        if (family == AF_INET)
                return a->ipv4.sin_addr.s_addr != htonl(INADDR_ANY);
        return family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&a->ipv6.sin6_addr) &&
               !IN6_IS_ADDR_LOOPBACK(&a->ipv6.sin6_addr) && !IN6_IS_ADDR_UNSPECIFIED(&a->ipv6.sin6_addr);
}

int datagram_sources(
        int family, SocketAddress ret[static SOURCES_MAX], unsigned ret_ifindex[static SOURCES_MAX]) {
        struct ifaddrs *list;
        const char *previous = "";
        int n = 0;

        if (getifaddrs(&list) < 0)
                return -errno;
        for (struct ifaddrs *i = list; i && n < SOURCES_MAX; i = i->ifa_next) {
                SocketAddress a = {};

                if (!i->ifa_addr || !(i->ifa_flags & IFF_UP) || i->ifa_addr->sa_family != family)
                        continue;
                memcpy(&a, i->ifa_addr, family == AF_INET ? sizeof(a.ipv4) : sizeof(a.ipv6));
                if (!datagram_source_is_usable(&a, family))
                        continue;
                ret[n] = a;
                ret_ifindex[n] = n > 0 && streq(previous, i->ifa_name) ? ret_ifindex[n - 1]
                                                                       : if_nametoindex(i->ifa_name);
                previous = i->ifa_name;
                n++;
        }
        freeifaddrs(list);
        return n;
}

static int open_sender(const SocketAddress *source, unsigned ifindex) {
        static const int ttl = MULTICAST_TTL;
        struct ip_mreqn interface = { .imr_address = source->ipv4.sin_addr, .imr_ifindex = (int) ifindex };
        _cleanup_close_ int fd = -1;
        SocketAddress from = *source;
        bool ready;

        fd = socket(source->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (fd < 0)
                return -errno;
        if (source->any.sa_family == AF_INET) {
                from.ipv4.sin_port = 0;
                ready = setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &interface, sizeof(interface)) >= 0 &&
                        setsockopt(fd, IPPROTO_IP, IP_MULTICAST_TTL, &ttl, sizeof(ttl)) >= 0;
        } else {
                from.ipv6.sin6_port = 0;
                ready = setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &ifindex, sizeof(ifindex)) >= 0 &&
                        setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &ttl, sizeof(ttl)) >= 0;
        }
        /* fence-virt hosts require the source address to match the callback address in the packet. */
        if (!ready || bind(fd, &from.any, socket_address_size(&from)) < 0)
                return -errno;
        return TAKE(fd, -1);
}

int datagram_send(const RequestSpec *spec, const Request *request, const SocketAddress *group,
        const SocketAddress *source, unsigned ifindex, SentPackets *sent) {
        uint8_t packet[WIRE_PACKET_SIZE];
        _cleanup_close_ int fd = -1;
        Request addressed = *request;
        int r;

        addressed.family = source->any.sa_family;
        addressed.port = (uint16_t) spec->options->port;
        if (addressed.family == AF_INET)
                memcpy(addressed.address, &source->ipv4.sin_addr, sizeof(source->ipv4.sin_addr));
        else
                memcpy(addressed.address, &source->ipv6.sin6_addr, sizeof(source->ipv6.sin6_addr));
        r = request_build_packet(spec, &addressed, WIRE_MULTICAST, packet);
        if (r < 0)
                return r;
        fd = open_sender(source, ifindex);
        if (fd < 0)
                return fd;
        sent_add(sent, packet);
        if (sendto(fd, packet, sizeof(packet), MSG_NOSIGNAL, &group->any, socket_address_size(group)) < 0)
                return -errno;
        return 0;
}

static SourceRank rank_of(const unsigned *ifindexes, int i) {
        for (int r = 0; r < i; r++)
                if (ifindexes[r] == ifindexes[i])
                        return SOURCES_SECONDARY;
        return SOURCES_PRIMARY;
}

/* Sends from these local addresses. 0 if at least one datagram was sent, -EADDRNOTAVAIL if there is no such address, otherwise the
 * last error. */
static int datagram_send_all(const RequestSpec *spec, const Request *request, const SocketAddress *group,
        SourceRank rank, SentPackets *sent) {
        unsigned ifindexes[SOURCES_MAX] = {};
        SocketAddress sources[SOURCES_MAX] = {};
        int n, n_sent = 0, r = -EADDRNOTAVAIL;

        n = datagram_sources(group->any.sa_family, sources, ifindexes);
        if (n < 0)
                return n;
        for (int i = 0; i < n; i++) {
                if (rank_of(ifindexes, i) != rank)
                        continue;
                r = datagram_send(spec, request, group, sources + i, ifindexes[i], sent);
                if (r < 0)
                        log_debug("Cannot send from address %d of %d: %s", i + 1, n, strerror(-r));
                else
                        n_sent++;
        }
        if (n_sent > 0)
                log_debug("Sent the request from %d of %d addresses", n_sent, n);
        return n_sent > 0 ? 0 : r;
}

/* --- callbacks --- */

void callbacks_init(Callbacks *callbacks) {
        *callbacks = (Callbacks){ .listener = -1 };
        for (size_t i = 0; i < CALLBACKS_MAX; i++)
                callbacks->slots[i].fd = -1;
}

void callbacks_done(Callbacks *callbacks) {
        callbacks->listener = safe_close(callbacks->listener);
        for (size_t i = 0; i < CALLBACKS_MAX; i++)
                callbacks->slots[i].fd = safe_close(callbacks->slots[i].fd);
}

int callbacks_listen(Callbacks *callbacks, int family, uint16_t port) {
        static const int on = 1;
        _cleanup_close_ int fd = -1;
        SocketAddress any = {};

        fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (fd < 0)
                return -errno;
        if (family == AF_INET)
                any.ipv4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(port) };
        else
                any.ipv6 = (struct sockaddr_in6){ .sin6_family = AF_INET6, .sin6_port = htons(port) };
        if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0)
                return -errno;
        if (family == AF_INET6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) < 0)
                return -errno;
        io_keep_alive(fd); /* accepted sockets inherit this */
        if (bind(fd, &any.any, socket_address_size(&any)) < 0 || listen(fd, CALLBACKS_MAX) < 0)
                return -errno;
        callbacks->listener = TAKE(fd, -1);
        return 0;
}

static void drop_callback(Callbacks *callbacks, Callback *callback, const char *reason) {
        log_debug("Callback dropped: %s", reason);
        callbacks->n_refused++;
        callbacks->reason = reason;
        callback->fd = safe_close(callback->fd);
}

static void accept_callback(Callbacks *callbacks, const RequestSpec *spec) {
        Callback *callback = callbacks->slots + callbacks->next;
        int fd = accept4(callbacks->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (fd < 0)
                return; /* aborted connection or no resources: poll() reports the next one */
        if (callback->fd >= 0)
                drop_callback(callbacks, callback, "too many connections");
        *callback = (Callback){ .fd = fd };
        callbacks->next = (callbacks->next + 1) % CALLBACKS_MAX;
        if (stream_start(spec, &callback->handshake) < 0 ||
                send(fd, callback->handshake.challenge, sizeof(callback->handshake.challenge),
                        MSG_NOSIGNAL) != sizeof(callback->handshake.challenge))
                drop_callback(callbacks, callback, "failed to send the challenge");
}

/* Returns true once the peer has authenticated. */
static bool read_proof(Callbacks *callbacks, Callback *callback, const SentPackets *sent) {
        ssize_t n = read(callback->fd, callback->proof + callback->n, sizeof(callback->proof) - callback->n);

        if (n < 0 && (errno == EAGAIN || errno == EINTR))
                return false;
        if (n <= 0) {
                drop_callback(callbacks, callback, "connection closed");
                return false;
        }
        callback->n += (size_t) n;
        if (callback->n < sizeof(callback->proof))
                return false;
        if (handshake_prove(&callback->handshake, sent, callback->proof))
                return true;
        drop_callback(callbacks, callback, callback->handshake.reason);
        return false;
}

bool callbacks_wait(Callbacks *callbacks, const RequestSpec *spec, const SentPackets *sent, uint64_t until,
        int *ret_fd, GuestHandshake *ret_handshake) {
        /* Check the time in each iteration, so that a connection flood cannot prevent retransmission. */
        while (now_monotonic() < until) {
                struct pollfd fds[1 + CALLBACKS_MAX] = { { .fd = callbacks->listener, .events = POLLIN } };

                for (size_t i = 0; i < CALLBACKS_MAX; i++)
                        fds[1 + i] = (struct pollfd){ .fd = callbacks->slots[i].fd, .events = POLLIN };
                if (poll_until(fds, ELEMENTSOF(fds), until) <= 0)
                        return false;
                for (size_t i = 0; i < CALLBACKS_MAX; i++) {
                        Callback *callback = callbacks->slots + i;

                        if (!fds[1 + i].revents || !read_proof(callbacks, callback, sent))
                                continue;
                        *ret_handshake = callback->handshake;
                        *ret_fd = TAKE(callback->fd, -1);
                        callbacks_done(callbacks);
                        return true;
                }
                if (fds[0].revents)
                        accept_callback(callbacks, spec);
        }
        return false;
}

/* --- the request --- */

#define GROUP_V4 "225.0.0.12"
#define GROUP_V6 "ff05::3:1"

/* The host that runs the domain calls back at once; other hosts delay their callback by this time. */
#define REPLY_DELAY_USEC USEC_PER_SEC
/* How long to keep trying other hosts when one that lacks the domain has replied. */
#define OTHERS_USEC (10 * USEC_PER_SEC)
/* A host looks up the domain and calls back for each address, so the secondary ones are used only if no host has authenticated by then. */
#define SECONDARY_DELAY_USEC (20 * USEC_PER_MSEC)
/* An agent needs the port only until its host has called back, normally for milliseconds. When Pacemaker fences several nodes at once, each
 * agent's pause adds to the time of the last. */
#define PORT_POLL_USEC     (2 * USEC_PER_MSEC)
#define PORT_HANDOVER_USEC (500 * USEC_PER_MSEC)

static void group_address(const Options *o, SocketAddress *ret) {
        /* parse_group() has checked o->group. */
        const char *text = o->group ? o->group : o->family == AF_INET6 ? GROUP_V6 : GROUP_V4;
        SocketAddress a = {};

        if (strchr(text, ':')) {
                a.ipv6 = (struct sockaddr_in6){ .sin6_family = AF_INET6,
                        .sin6_port = htons((uint16_t) o->port) };
                (void) inet_pton(AF_INET6, text, &a.ipv6.sin6_addr);
        } else {
                a.ipv4 =
                        (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t) o->port) };
                (void) inet_pton(AF_INET, text, &a.ipv4.sin_addr);
        }
        *ret = a;
}

/* Waits while another agent uses the port. The guest's firewall may block any other port. */
static int listen_when_free(Callbacks *callbacks, const RequestSpec *spec, int family) {
        uint64_t quick_until = now_monotonic() + PORT_HANDOVER_USEC;
        int r;

        while ((r = callbacks_listen(callbacks, family, (uint16_t) spec->options->port)) == -EADDRINUSE &&
                wait_interval(now_monotonic() < quick_until ? PORT_POLL_USEC : IO_POLL_USEC, spec->deadline))
                log_debug("Port %u was in use; trying again", spec->options->port);
        return r;
}

static void fail_unanswered(const Callbacks *callbacks, int send_error, ReplyParser *ret) {
        if (send_error < 0)
                reply_parser_fail(
                        ret, VERDICT_FAILED, "Could not send the request: %s", strerror(-send_error));
        else if (callbacks->n_refused > 0)
                reply_parser_fail(ret, VERDICT_FAILED,
                        "Timed out waiting for response (%u called back; the last: %s)",
                        callbacks->n_refused, callbacks->reason);
        else
                reply_parser_fail(ret, VERDICT_FAILED, "Timed out waiting for response");
}

/* Retransmits until a host has authenticated, then reads its reply. Returns false, with the error in *ret, if none
 * did. */
static bool retransmit_until_answered(const RequestSpec *spec, const Request *request,
        const SocketAddress *group, SentPackets *sent, ReplyParser *ret) {
        _cleanup_(callbacks_done) Callbacks callbacks;
        _cleanup_close_ int fd = -1;
        GuestHandshake handshake;
        int r;

        callbacks_init(&callbacks);
        r = listen_when_free(&callbacks, spec, group->any.sa_family);
        if (r < 0) {
                reply_parser_fail(ret, VERDICT_NO_REPLY, "Failed to listen: %s", strerror(-r));
                return false;
        }
        do {
                uint64_t now = now_monotonic(),
                         until = min_usec(spec->deadline,
                                 now + spec->options->retransmit_tenths * (USEC_PER_SEC / 10));

                r = datagram_send_all(spec, request, group, SOURCES_PRIMARY, sent);
                if (!stream_derive_keys(spec, ret))
                        return false;
                bool answered = callbacks_wait(&callbacks, spec, sent,
                        min_usec(until, now + SECONDARY_DELAY_USEC), &fd, &handshake);
                if (!answered) {
                        if (datagram_send_all(spec, request, group, SOURCES_SECONDARY, sent) >= 0)
                                r = 0;
                        answered = callbacks_wait(&callbacks, spec, sent, until, &fd, &handshake);
                }
                if (answered) {
                        stream_finish(fd, spec, &handshake, ret);
                        return true;
                }
        } while (now_monotonic() < spec->deadline);
        fail_unanswered(&callbacks, r, ret);
        return false;
}

/* After a delayed failure, the domain may still be running on a host that is restarting its services. */
static bool may_be_elsewhere(const RequestSpec *spec, const ReplyParser *reply, uint64_t began) {
        uint64_t now = now_monotonic();

        return action_changes_power(spec->action) && reply->state == PARSER_COMPLETE &&
               reply->verdict == VERDICT_FAILED && now >= began + REPLY_DELAY_USEC &&
               now < began + OTHERS_USEC;
}

void multicast_request(const RequestSpec *spec, ReplyParser *ret) {
        uint64_t began = now_monotonic();
        ReplyParser refused = {};
        SentPackets sent = {};
        Request request;
        SocketAddress group;
        int r;

        group_address(spec->options, &group);
        r = request_build(spec, &request);
        if (r < 0) {
                reply_parser_fail(ret, VERDICT_FAILED, "Failed to build the request: %s", strerror(-r));
                return;
        }
        while (retransmit_until_answered(spec, &request, &group, &sent, ret) &&
                may_be_elsewhere(spec, ret, began)) {
                if (refused.state != PARSER_COMPLETE)
                        log_info(
                                "The host that replied does not have %s or failed to act on it. Trying other hosts",
                                spec->options->target);
                refused = *ret;
                request_start_parser(spec, ret);
                (void) wait_interval(
                        IO_POLL_USEC, spec->deadline); /* the same host may answer again, at once */
        }
        if (refused.state == PARSER_COMPLETE && ret->state != PARSER_COMPLETE &&
                ret->verdict == VERDICT_FAILED)
                *ret = refused;
}
