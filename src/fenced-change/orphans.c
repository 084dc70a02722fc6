/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "orphans.h"

#include "basic/ip-address.h"
#include "basic/log.h"
#include "basic/netlink-dump.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* We have sent our FIN, and the server has not closed its side or not acknowledged ours. */
#define CLOSING_STATES (1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSING | 1U << TCP_LAST_ACK)
#define RESOLVE_USEC   (500 * USEC_PER_MSEC)

/* One lost packet does not make a server unreachable. */
enum { UNANSWERED_RETRIES = 2 };

typedef struct OrphanSearch {
        const RecordedDisk *disk;
        Address servers[RESOLVE_ADDRESSES_MAX];
        int n_servers; /* 0 until they are needed; negative if the name cannot be resolved */
        bool is_pending;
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

/* Without an address, the port has to do. */
static bool leads_to_server(OrphanSearch *search, const struct inet_diag_msg *orphan) {
        const Address peer = peer_of(orphan);

        if (search->n_servers == 0)
                search->n_servers = address_resolve(search->disk->place, 0, now_monotonic() + RESOLVE_USEC,
                        search->servers, RESOLVE_ADDRESSES_MAX);
        for (int i = 0; i < search->n_servers; i++)
                if (address_equal(&peer, &search->servers[i]))
                        return true;
        return search->n_servers < 0;
}

static struct inet_diag_req_v2 *begin_request(RtnetlinkRequest *request, uint16_t type, uint8_t family) {
        struct inet_diag_req_v2 *fixed = rtnetlink_begin(&request->h, type, sizeof(*fixed));

        fixed->sdiag_family = family;
        fixed->sdiag_protocol = IPPROTO_TCP;
        fixed->idiag_states = CLOSING_STATES;
        return fixed;
}

/* The ID has the socket's cookie, so this cannot hit a later connection with the same ports. */
static int abort_orphan(const struct inet_diag_msg *orphan) {
        RtnetlinkRequest request;

        begin_request(&request, SOCK_DESTROY, orphan->idiag_family)->id = orphan->id;
        return netlink_change(NETLINK_SOCK_DIAG, &request.h);
}

static void visit_connection(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct inet_diag_msg *orphan = fixed;
        OrphanSearch *search = userdata;
        const RecordedDisk *disk = search->disk;
        uint16_t port = ntohs(orphan->id.idiag_dport);
        bool has_data = orphan->idiag_wqueue > 1; /* the FIN counts as one byte */
        bool is_unanswered = orphan->idiag_retrans >= UNANSWERED_RETRIES;
        bool has_server_closed = orphan->idiag_state == TCP_CLOSING || orphan->idiag_state == TCP_LAST_ACK;

        if (orphan->idiag_inode != 0 || port < disk->first_port || port > disk->last_port)
                return;
        /* A server that has received everything, but answers without closing, may have yet to execute it. */
        if (!has_data && (is_unanswered || has_server_closed))
                return;
        if (streq(disk->place, ANY_SERVER) ? !has_data : !leads_to_server(search, orphan))
                return;
        if (!is_unanswered) {
                search->is_pending = true;
                return;
        }
        const Address peer = peer_of(orphan);
        int r = abort_orphan(orphan);
        if (r >= 0)
                log_notice(
                        "Aborted a closed connection to %s port %u, which could still have delivered writes to disk %s",
                        address_format(&peer).text, port, disk->target);
        else
                search->is_pending = true;
}

int orphans_end(const RecordedDisk *disk) {
        static const uint8_t families[] = { AF_INET, AF_INET6 };
        OrphanSearch search = { disk };

        for (size_t i = 0; i < ELEMENTSOF(families); i++) {
                RtnetlinkRequest request;

                (void) begin_request(&request, SOCK_DIAG_BY_FAMILY, families[i]);
                int r = netlink_dump_matching(NETLINK_SOCK_DIAG, &request.h, sizeof(struct inet_diag_msg),
                        visit_connection, &search);
                if (r < 0)
                        return r;
        }
        return !search.is_pending;
}
