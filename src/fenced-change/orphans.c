/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "orphans.h"

#include "basic/hash.h"
#include "basic/ip-address.h"
#include "basic/log.h"
#include "basic/netlink-dump.h"
#include "basic/wait.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* We have sent our FIN, and the server has not closed its side or not acknowledged ours. */
#define CLOSING_STATES (1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSING | 1U << TCP_LAST_ACK)
#define RESOLVE_USEC   (500 * USEC_PER_MSEC)

/* A server that works has closed its side by then. */
#define CLOSE_USEC USEC_PER_SEC
#define ANSWER_SEC 5

/* One lost packet does not make a server unreachable. */
enum { UNANSWERED_RETRIES = 2 };

typedef struct OrphanSearch {
        const QemuDomain *qemu;
        const RecordedDisk *disk;
        uint64_t overdue_usec;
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

static void record_stalled_server(const OrphanSearch *search, const Address *server, uint16_t port) {
        RecordedDisk stalled = *search->disk;

        stalled.traits.medium = MEDIUM_STALLED_SERVER;
        stalled.first_port = stalled.last_port = port;
        COPY_STRING(stalled.place, address_format(server).text);
        stalled.key.part = hash32_add(HASH32_INIT + port, stalled.place);
        (void) disk_record_add(search->qemu, &stalled); /* each look tries again */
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
        const Address peer = peer_of(orphan);
        if (!is_unanswered) {
                search->is_pending = true;
                if (orphan->idiag_retrans == 0 && now_monotonic() >= search->overdue_usec)
                        record_stalled_server(search, &peer, port);
                return;
        }
        int r = abort_orphan(orphan);
        if (r >= 0)
                log_notice(
                        "Aborted a closed connection to %s port %u, which could still have delivered writes of domain %s to its disk %s",
                        address_format(&peer).text, port, search->qemu->uuid, disk->target);
        else
                search->is_pending = true;
}

static int visit_connections(OrphanSearch *search) {
        static const uint8_t families[] = { AF_INET, AF_INET6 };

        search->is_pending = false;
        for (size_t i = 0; i < ELEMENTSOF(families); i++) {
                RtnetlinkRequest request;

                (void) begin_request(&request, SOCK_DIAG_BY_FAMILY, families[i]);
                int r = netlink_dump_matching(NETLINK_SOCK_DIAG, &request.h, sizeof(struct inet_diag_msg),
                        visit_connection, search);
                if (r < 0)
                        return r;
        }
        return !search->is_pending;
}

int orphans_end(const QemuDomain *qemu, const RecordedDisk *disk) {
        OrphanSearch search = { qemu, disk, now_monotonic() + CLOSE_USEC };
        int r = visit_connections(&search);

        for (uint64_t usec = USEC_PER_MSEC; r == 0 && wait_interval(usec, search.overdue_usec);
                usec += usec / 2)
                r = visit_connections(&search);
        return r;
}

/* Sends nothing, so the protocol does not matter. The kernel accepts a connection for a server that is stopped, but does not close it. */
int orphans_ask_server(const RecordedDisk *disk) {
        const struct timeval timeout = { ANSWER_SEC };
        char greeting[256];
        Address server;

        if (!address_parse(disk->place, &server))
                return -EBADMSG;
        address_set_port(&server, disk->first_port);
        _cleanup_close_ int fd = socket(server.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
                setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
                setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 },
                        sizeof(struct linger)) < 0) /* leaves no orphan */
                return -errno;
        if (connect(fd, &server.any, socket_address_size(&server)) >= 0 && shutdown(fd, SHUT_WR) >= 0 &&
                read(fd, greeting, sizeof(greeting)) >= 0)
                return 1;
        return errno == ECONNREFUSED || errno == ECONNRESET ? 1
               : errno == EAGAIN || errno == EINPROGRESS    ? 0
                                                            : -errno;
}
