/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "orphans.h"

#include "basic/log.h"
#include "basic/netlink-dump.h"
#include "basic/wait.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* We have sent our FIN, and the server has not closed its side or not acknowledged ours. */
#define CLOSING_STATES (1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSING | 1U << TCP_LAST_ACK)
/* The kernel drops the packets for a neighbor after three unanswered requests, a second apart. */
#define ARP_ROUND_USEC (4 * USEC_PER_SEC)

enum {
        UNANSWERED_RETRIES = 2, /* one lost packet does not make a server unreachable */
        ISCSI_PORT = 3260,
        TIMER_WINDOW_PROBE = 4, /* idiag_timer in sock_diag(7) */
};

typedef struct OrphanSearch {
        const QemuDomain *qemu;
        const RecordedDisk *disk;
        const Servers *servers;
        bool is_listening[UINT16_MAX + 1]; /* by port; the kernel lists those sockets first */
        Orphans found;
        bool has_queued_packet;
        Address unclosed;
} OrphanSearch;

static Address peer_of(const struct inet_diag_msg *orphan) {
        Address peer = { .any.sa_family = AF_INET };
        struct in6_addr address;

        memcpy(&address, orphan->id.idiag_dst, sizeof(address));
        if (orphan->idiag_family == AF_INET6 && !IN6_IS_ADDR_V4MAPPED(&address))
                return (Address){
                        .ipv6 = { .sin6_family = AF_INET6,
                                .sin6_addr = address,
                                .sin6_scope_id = IN6_IS_ADDR_LINKLOCAL(&address) ? orphan->id.idiag_if : 0 }
                };
        peer.ipv4.sin_addr.s_addr = orphan->id.idiag_dst[orphan->idiag_family == AF_INET ? 0 : 3];
        return peer;
}

static bool is_among(const Servers *servers, const Address *peer) {
        for (int i = 0; i < servers->n; i++)
                if (address_equal(peer, &servers->list[i]))
                        return true;
        return servers->n == 0;
}

static struct inet_diag_req_v2 *begin_request(RtnetlinkRequest *request, uint16_t type, uint8_t family) {
        struct inet_diag_req_v2 *fixed = rtnetlink_begin(&request->h, type, sizeof(*fixed));

        fixed->sdiag_family = family;
        fixed->sdiag_protocol = IPPROTO_TCP;
        fixed->idiag_states = CLOSING_STATES | 1U << TCP_LISTEN;
        fixed->idiag_ext = 1 << (INET_DIAG_SKMEMINFO - 1);
        return fixed;
}

/* The ID has the socket's cookie, so this cannot hit a later connection with the same ports. */
static int abort_orphan(const struct inet_diag_msg *orphan) {
        RtnetlinkRequest request;

        begin_request(&request, SOCK_DESTROY, orphan->idiag_family)->id = orphan->id;
        return netlink_change(NETLINK_SOCK_DIAG, &request.h);
}

/* A packet that waits for ARP survives the abort. */
static bool has_packet_below(RtnetlinkBytes attributes) {
        uint32_t memory[SK_MEMINFO_WMEM_ALLOC + 1];

        return !rtnetlink_read(attributes, INET_DIAG_SKMEMINFO, memory, sizeof(memory)) ||
               memory[SK_MEMINFO_WMEM_ALLOC] > 0;
}

static Orphans end_unanswered(OrphanSearch *search, const struct inet_diag_msg *orphan,
        RtnetlinkBytes attributes, const Address *peer) {
        if (abort_orphan(orphan) < 0)
                return ORPHANS_SENDING;
        log_notice(
                "Aborted a closed connection to %s port %u, which could still have delivered writes of domain %s to its disk %s",
                address_format(peer).text, address_port(peer), search->qemu->uuid, search->disk->target);
        search->has_queued_packet = search->has_queued_packet || has_packet_below(attributes);
        return ORPHANS_CUT_OFF;
}

/* Few iSCSI servers redirect, and many hosts use several. One that is merely slow is therefore taken for that of another guest. */
static bool is_for_redirection(const RecordedDisk *disk) {
        return streq(disk->place, ANY_SERVER) && disk->first_port == ISCSI_PORT;
}

static Orphans judge_orphan(OrphanSearch *search, const struct inet_diag_msg *orphan,
        RtnetlinkBytes attributes, const Address *peer) {
        bool has_data = orphan->idiag_wqueue > 1; /* the FIN counts as one byte */
        bool has_server_closed = orphan->idiag_state == TCP_CLOSING || orphan->idiag_state == TCP_LAST_ACK;
        bool is_window_full = orphan->idiag_timer == TIMER_WINDOW_PROBE && orphan->idiag_retrans == 0;

        if (!has_data && has_server_closed)
                return ORPHANS_NONE;
        if (orphan->idiag_retrans >= UNANSWERED_RETRIES)
                return has_data ? end_unanswered(search, orphan, attributes, peer) : ORPHANS_CUT_OFF;
        /* With only a port to go by, the connection is as likely to be that of another guest. So it counts only for what it has yet to send. */
        if (search->servers->n == 0)
                return has_data && !(is_window_full && is_for_redirection(search->disk)) ? ORPHANS_SENDING
                                                                                         : ORPHANS_NONE;
        return is_window_full || orphan->idiag_wqueue == 0 ? ORPHANS_UNCLOSED : ORPHANS_SENDING;
}

static void visit_socket(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct inet_diag_msg *socket = fixed;
        uint16_t port = ntohs(socket->id.idiag_dport), own_port = ntohs(socket->id.idiag_sport);
        OrphanSearch *search = userdata;
        Address peer = peer_of(socket);

        if (socket->idiag_state == TCP_LISTEN)
                search->is_listening[own_port] = true;
        if (socket->idiag_inode != 0 || search->is_listening[own_port] || port < search->disk->first_port ||
                port > search->disk->last_port || !is_among(search->servers, &peer))
                return;
        address_set_port(&peer, port);
        Orphans found = judge_orphan(search, socket, attributes, &peer);
        if (found == ORPHANS_UNCLOSED)
                search->unclosed = peer;
        if (found > search->found)
                search->found = found;
}

int orphans_end(
        const QemuDomain *qemu, const RecordedDisk *disk, const Servers *servers, Address *ret_peer) {
        static const uint8_t families[] = { AF_INET, AF_INET6 };
        OrphanSearch search = { qemu, disk, servers };

        for (size_t i = 0; i < ELEMENTSOF(families); i++) {
                RtnetlinkRequest request;

                (void) begin_request(&request, SOCK_DIAG_BY_FAMILY, families[i]);
                int r = netlink_dump_matching(
                        NETLINK_SOCK_DIAG, &request.h, sizeof(struct inet_diag_msg), visit_socket, &search);
                if (r < 0)
                        return r;
        }
        if (search.has_queued_packet)
                sleep_usec(ARP_ROUND_USEC);
        if (search.found == ORPHANS_UNCLOSED)
                *ret_peer = search.unclosed;
        return (int) search.found;
}
