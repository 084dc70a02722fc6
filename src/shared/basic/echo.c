/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/echo.h"

#include <linux/capability.h>
#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip_icmp.h>
#include <netpacket/packet.h>
#include <sys/syscall.h>

enum { PACKET_SIZE = 256, ND_HOP_LIMIT = 255, ND_OPTION_UNIT = 8 };

typedef struct Solicitation {
        struct nd_neighbor_solicit header;
        struct nd_opt_hdr option;
        struct ether_addr own_mac;
} Solicitation;

static int open_raw(int family, int type, int protocol) {
        int fd = socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);

        return fd < 0 ? -errno : fd;
}

/* The filter is locked, so that the socket can never be made to read other traffic. */
static int open_arp(void) {
        struct sock_filter code[] = {
                BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t) (SKF_AD_OFF + SKF_AD_PROTOCOL)),
                BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_ARP, 0, 3),
                BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct arphdr, ar_op)),
                BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARPOP_REPLY, 0, 1),
                BPF_STMT(BPF_RET | BPF_K, PACKET_SIZE),
                BPF_STMT(BPF_RET | BPF_K, 0),
        };
        const struct sock_fprog program = { ELEMENTSOF(code), code };
        _cleanup_close_ int fd = open_raw(AF_PACKET, SOCK_DGRAM, htons(ETH_P_ARP));

        if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) < 0 ||
                               setsockopt(fd, SOL_SOCKET, SO_LOCK_FILTER, &(int){ 1 }, sizeof(int)) < 0))
                return -errno;
        return TAKE(fd, -1);
}

static int open_icmpv6(void) {
        _cleanup_close_ int fd = open_raw(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6);

        if (fd >= 0 &&
                setsockopt(fd, SOL_IPV6, IPV6_MULTICAST_HOPS, &(int){ ND_HOP_LIMIT }, sizeof(int)) < 0)
                return -errno;
        return TAKE(fd, -1);
}

int echo_open(EchoSockets *ret) {
        struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
        struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {};

        *ret = (EchoSockets){ .fds = { [ECHO_ARP] = open_arp(),
                                      [ECHO_ICMP] = open_raw(AF_INET, SOCK_RAW, IPPROTO_ICMP),
                                      [ECHO_ICMPV6] = open_icmpv6() },
                .id = (uint16_t) getpid() };
        /* A unit that grants no capability forbids the call, too. */
        if (syscall(SYS_capset, &header, none) < 0 && ret->fds[ECHO_ICMP] >= 0)
                return -errno;
        return 0;
}

static void send_arp(int fd, const Address *to, const Route *route) {
        struct ether_arp request = { .ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN,
                                             sizeof(struct in_addr), htons(ARPOP_REQUEST) } };
        struct sockaddr_ll broadcast = { .sll_family = AF_PACKET,
                .sll_protocol = htons(ETH_P_ARP),
                .sll_ifindex = (int) route->index,
                .sll_halen = ETH_ALEN };

        memset(broadcast.sll_addr, 0xff, ETH_ALEN);
        memcpy(request.arp_sha, &route->own_mac, ETH_ALEN);
        memcpy(request.arp_spa, &route->source.ipv4.sin_addr, sizeof(request.arp_spa));
        memcpy(request.arp_tpa, &to->ipv4.sin_addr, sizeof(request.arp_tpa));
        (void) sendto(fd, &request, sizeof(request), 0, (const void *) &broadcast, sizeof(broadcast));
}

/* To the solicited-node group, because only then does the answer name its MAC address. */
static void send_solicitation(int fd, const Address *to, const Route *route) {
        const Solicitation request = { .header = { .nd_ns_type = ND_NEIGHBOR_SOLICIT,
                                               .nd_ns_target = to->ipv6.sin6_addr },
                .option = { ND_OPT_SOURCE_LINKADDR, 1 },
                .own_mac = route->own_mac };
        Address group = { .ipv6 = { .sin6_family = AF_INET6,
                                  .sin6_addr.s6_addr = { 0xff, 0x02, [11] = 0x01, 0xff },
                                  .sin6_scope_id = route->index } };

        memcpy(group.ipv6.sin6_addr.s6_addr + 13, to->ipv6.sin6_addr.s6_addr + 13, 3);
        (void) sendto(fd, &request, sizeof(request), 0, &group.any, sizeof(group));
}

/* The header is the same in both protocols. The kernel computes only the checksum of ICMPv6. */
static void send_echo_request(int fd, const Address *to, uint16_t id) {
        bool is_ipv4 = to->any.sa_family == AF_INET;
        struct icmphdr request = { .type = is_ipv4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST,
                .un.echo.id = htons(id) };
        uint32_t sum = (uint32_t) ICMP_ECHO * 256 + id;

        if (is_ipv4)
                request.checksum = htons((uint16_t) ~(sum + (sum >> 16)));
        (void) sendto(fd, &request, sizeof(request), 0, &to->any, sizeof(*to));
}

int echo_send(const EchoSockets *s, const Address *to, const Route *route) {
        EchoKind kind = to->any.sa_family == AF_INET6 ? ECHO_ICMPV6
                        : route->is_neighbor          ? ECHO_ARP
                                                      : ECHO_ICMP;
        int fd = s->fds[kind];

        if (fd < 0)
                return fd;
        if (!route->is_neighbor)
                send_echo_request(fd, to, s->id);
        else if (kind == ECHO_ARP)
                send_arp(fd, to, route);
        else
                send_solicitation(fd, to, route);
        return 0;
}

static bool parse_arp(const uint8_t *packet, size_t size, Echo *ret) {
        struct ether_arp reply;

        if (size < sizeof(reply))
                return false;
        memcpy(&reply, packet, sizeof(reply));
        if (reply.arp_op != htons(ARPOP_REPLY) || reply.arp_pro != htons(ETH_P_IP) ||
                reply.arp_hln != ETH_ALEN || reply.arp_pln != sizeof(struct in_addr))
                return false;
        *ret = (Echo){ .from.any.sa_family = AF_INET, .has_mac = true };
        memcpy(&ret->from.ipv4.sin_addr, reply.arp_spa, sizeof(reply.arp_spa));
        memcpy(&ret->mac, reply.arp_sha, ETH_ALEN);
        return true;
}

static bool parse_advertisement(const uint8_t *packet, size_t size, Echo *ret) {
        struct nd_neighbor_advert reply;

        if (size < sizeof(reply) || packet[0] != ND_NEIGHBOR_ADVERT)
                return false;
        memcpy(&reply, packet, sizeof(reply));
        for (size_t at = sizeof(reply); at + ND_OPTION_UNIT <= size && packet[at + 1] != 0;
                at += (size_t) packet[at + 1] * ND_OPTION_UNIT) {
                if (packet[at] != ND_OPT_TARGET_LINKADDR)
                        continue;
                *ret = (Echo){ .from.ipv6 = { .sin6_family = AF_INET6, .sin6_addr = reply.nd_na_target },
                        .has_mac = true };
                memcpy(&ret->mac, packet + at + sizeof(struct nd_opt_hdr), ETH_ALEN);
                return true;
        }
        return false;
}

static bool is_echo_reply(const uint8_t *packet, size_t size, uint8_t type, uint16_t id) {
        struct icmphdr reply;

        if (size < sizeof(reply))
                return false;
        memcpy(&reply, packet, sizeof(reply));
        return reply.type == type && reply.un.echo.id == htons(id);
}

bool echo_parse(
        EchoKind kind, const uint8_t *packet, size_t size, const Address *sender, uint16_t id, Echo *ret) {
        if (kind == ECHO_ARP)
                return parse_arp(packet, size, ret);
        if (kind == ECHO_ICMPV6 && parse_advertisement(packet, size, ret))
                return true;
        /* Only the IPv4 socket returns the IP header. */
        size_t skipped = kind == ECHO_ICMP && size > 0 ? (size_t) (packet[0] & 0x0f) * 4 : 0;
        if (skipped > size || !is_echo_reply(packet + skipped, size - skipped,
                                      kind == ECHO_ICMP ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY, id))
                return false;
        *ret = (Echo){ .from = *sender };
        return true;
}

int echo_receive(const EchoSockets *s, EchoKind kind, Echo *ret) {
        uint8_t packet[PACKET_SIZE];
        Address sender = {};
        ssize_t n = recvfrom(
                s->fds[kind], packet, sizeof(packet), 0, &sender.any, &(socklen_t){ sizeof(sender) });

        return n < 0 ? -EAGAIN : echo_parse(kind, packet, (size_t) n, &sender, s->id, ret);
}
