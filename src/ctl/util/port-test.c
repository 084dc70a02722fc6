/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/port-test.h"
#include "basic/wait.h"

#include <linux/filter.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/udp.h>
#include <poll.h>

#define INTERVAL_USEC (100 * USEC_PER_MSEC)
/* The payloads. corosync discards them. */
#define HEARD     "fence-virt port test: heard"
#define NOT_HEARD "fence-virt port test: quiet"

enum { PACKET_SIZE = 128, LAST_ROUNDS = 3 };

/* What a socket's packets begin with. */
typedef enum Framing { FRAMING_IPV4, FRAMING_IPV6, FRAMING_UDP } Framing;

typedef struct Tap {
        int fd;
        Framing framing;
        Arrival proves;
} Tap;

static void tap_done(Tap *tap) {
        (void) safe_close(tap->fd);
}

/* Without it, all traffic of the host would be copied. */
static int attach_filter(const Tap *tap, unsigned port) {
        struct sock_filter code[] = {
                BPF_STMT(BPF_LD | BPF_B | BPF_ABS, tap->framing == FRAMING_IPV4
                                                           ? offsetof(struct iphdr, protocol)
                                                           : offsetof(struct ip6_hdr, ip6_nxt)),
                BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_UDP, 0, tap->framing == FRAMING_UDP ? 0 : 4),
                BPF_STMT(BPF_LDX | BPF_IMM, tap->framing == FRAMING_IPV6 ? sizeof(struct ip6_hdr) : 0),
                BPF_STMT(BPF_LD | BPF_H | BPF_IND, offsetof(struct udphdr, dest)),
                BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
                BPF_STMT(BPF_RET | BPF_K, PACKET_SIZE),
                BPF_STMT(BPF_RET | BPF_K, 0),
        };
        const struct sock_fprog program = { ELEMENTSOF(code), code };

        if (tap->framing == FRAMING_IPV4)
                code[2] = (struct sock_filter) BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0);
        return tap->fd < 0 || setsockopt(tap->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) <
                                       0
                       ? -errno
                       : 0;
}

/* Returns the offset of the UDP header, and corrects the sender unless the socket has reported it. */
static size_t read_ip_header(Framing framing, const uint8_t packet[static PACKET_SIZE], Address *sender) {
        if (framing == FRAMING_UDP)
                return 0;
        *sender = (Address){ .any.sa_family = framing == FRAMING_IPV4 ? AF_INET : AF_INET6 };
        if (framing == FRAMING_IPV6) {
                memcpy(&sender->ipv6.sin6_addr, packet + offsetof(struct ip6_hdr, ip6_src),
                        sizeof(struct in6_addr));
                return sizeof(struct ip6_hdr);
        }
        memcpy(&sender->ipv4.sin_addr, packet + offsetof(struct iphdr, saddr), sizeof(struct in_addr));
        return (size_t) (packet[0] & 0xf) * 4;
}

static void receive(PortTest *t, const Tap *tap, bool has_heard_us[static NODES_MAX]) {
        uint8_t packet[PACKET_SIZE] = {};
        Address sender = {};

        if (recvfrom(tap->fd, packet, sizeof(packet), MSG_DONTWAIT, &sender.any,
                    &(socklen_t){ sizeof(sender) }) <= 0)
                return;
        const uint8_t *udp = packet + read_ip_header(tap->framing, packet, &sender);
        /* The filter was attached after the first ones. */
        if ((unsigned) (udp[offsetof(struct udphdr, dest)] << 8 | udp[offsetof(struct udphdr, dest) + 1]) !=
                t->port)
                return;
        for (size_t i = 0; i < t->n; i++) {
                if (!address_equal(&sender, &t->peers[i]))
                        continue;
                if (t->arrivals[i] < tap->proves)
                        t->arrivals[i] = tap->proves;
                if (memcmp(udp + sizeof(struct udphdr), HEARD, strlen(HEARD)) == 0)
                        has_heard_us[i] = true;
        }
}

static void send_round(const PortTest *t, int fd) {
        for (size_t i = 0; t->own.any.sa_family != AF_UNSPEC && i < t->n; i++) {
                struct {
                        struct udphdr header;
                        char payload[sizeof(HEARD)];
                } datagram = { { .source = htons((uint16_t) t->port),
                        .dest = htons((uint16_t) t->port),
                        .len = htons(sizeof(datagram)) } };

                COPY_STRING(datagram.payload, t->arrivals[i] == ARRIVAL_PASSED ? HEARD : NOT_HEARD);
                (void) sendto(fd, &datagram, sizeof(datagram), MSG_DONTWAIT, &t->peers[i].any,
                        sizeof(t->peers[i]));
        }
}

static bool is_complete(const PortTest *t, const bool has_heard_us[static NODES_MAX]) {
        for (size_t i = 0; i < t->n; i++)
                if (t->arrivals[i] != ARRIVAL_PASSED ||
                        (t->own.any.sa_family != AF_UNSPEC && !has_heard_us[i]))
                        return false;
        return true;
}

static int prepare_sending(const PortTest *t, int fd) {
        int offset = offsetof(struct udphdr, check);

        if (t->own.any.sa_family == AF_INET6 &&
                setsockopt(fd, IPPROTO_IPV6, IPV6_CHECKSUM, &offset, sizeof(offset)) < 0)
                return -errno;
        return t->own.any.sa_family != AF_UNSPEC && bind(fd, &t->own.any, sizeof(t->own)) < 0 ? -errno : 0;
}

static void exchange(PortTest *t, const Tap *wire, const Tap *inside, uint64_t deadline_usec) {
        /* The peers need our last word, too. */
        unsigned rounds_left = t->own.any.sa_family != AF_UNSPEC ? LAST_ROUNDS : 1;
        bool has_heard_us[NODES_MAX] = {};

        for (uint64_t now, round_usec = 0; rounds_left > 0 && (now = now_monotonic()) < deadline_usec;) {
                struct pollfd events[] = { { wire->fd, POLLIN }, { inside->fd, POLLIN } };

                if (now >= round_usec) {
                        send_round(t, inside->fd);
                        rounds_left -= is_complete(t, has_heard_us);
                        round_usec = now + INTERVAL_USEC;
                }
                (void) poll_until(events, ELEMENTSOF(events), round_usec);
                receive(t, wire, has_heard_us);
                receive(t, inside, has_heard_us);
        }
        /* The last packet may still have been on its way through the firewall. */
        if (!is_complete(t, has_heard_us) &&
                poll(&(struct pollfd){ inside->fd, POLLIN }, 1, INTERVAL_USEC / USEC_PER_MSEC) > 0)
                receive(t, inside, has_heard_us);
}

int port_test_run(PortTest *t, uint64_t timeout_usec) {
        bool is_ipv6 = t->peers[0].any.sa_family == AF_INET6;
        /* A raw socket gets a packet after the firewall, and a packet socket before it. */
        _cleanup_(tap_done)
                Tap inside = { socket(t->peers[0].any.sa_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_UDP),
                        is_ipv6 ? FRAMING_UDP : FRAMING_IPV4, ARRIVAL_PASSED };
        int r = attach_filter(&inside, t->port);

        if (r < 0)
                return r;
        _cleanup_(tap_done) Tap wire = { socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC,
                                                 htons(is_ipv6 ? ETHERTYPE_IPV6 : ETHERTYPE_IP)),
                is_ipv6 ? FRAMING_IPV6 : FRAMING_IPV4, ARRIVAL_DROPPED };
        r = attach_filter(&wire, t->port);
        if (r >= 0)
                r = prepare_sending(t, inside.fd);
        if (r < 0)
                return r;
        exchange(t, &wire, &inside, now_monotonic() + timeout_usec);
        return 0;
}
