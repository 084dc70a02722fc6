/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "writes/connections.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/netlink-dump.h"
#include "basic/wait.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <stdio.h>
#include <sys/socket.h>

/* The kernel drops the packets for a neighbor after three unanswered requests, a second apart. */
#define ARP_ROUND_USEC (4 * USEC_PER_SEC)

/* As in <netinet/tcp.h>, whose tcp_info is too short, and which cannot be included beside the kernel's header. */
enum { ESTABLISHED = 1, FIN_WAIT1 = 4, FIN_WAIT2 = 5, CLOSE_WAIT = 8, LAST_ACK = 9, CLOSING = 11 };

enum {
        UNANSWERED_RETRIES = 2, /* one lost packet does not make a server unreachable */
        ROOT_CGROUP = 1, /* that of the kernel's threads */
        /* idiag_timer in sock_diag(7) */
        TIMER_TIME_WAIT = 3,
        TIMER_WINDOW_PROBE = 4,
};

/* What an open connection held at the first look. */
typedef struct Backlog {
        uint32_t cookie[2];
        uint64_t end; /* in acknowledged bytes */
} Backlog;

typedef struct Look {
        ConnectionWatch *watch;
        unsigned first_client_port, last_client_port;
        ConnectionState found;
        bool has_queued_packet;
        int error;
} Look;

typedef struct Socket {
        const struct inet_diag_msg *head;
        RtnetlinkBytes attributes;
        ConnectionEnds ends;
} Socket;

static Address address_of(const struct inet_diag_msg *head, const uint32_t words[static 4], uint16_t port) {
        struct in6_addr address;

        memcpy(&address, words, sizeof(address));
        if (head->idiag_family == AF_INET6 && !IN6_IS_ADDR_V4MAPPED(&address))
                return (Address){
                        .ipv6 = { .sin6_family = AF_INET6,
                                .sin6_port = port,
                                .sin6_addr = address,
                                .sin6_scope_id = IN6_IS_ADDR_LINKLOCAL(&address) ? head->id.idiag_if : 0 }
                };
        return (Address){ .ipv4 = { .sin_family = AF_INET,
                                  .sin_port = port,
                                  .sin_addr.s_addr = words[head->idiag_family == AF_INET ? 0 : 3] } };
}

static struct inet_diag_req_v2 *begin_request(RtnetlinkRequest *request, uint16_t type, uint8_t family) {
        struct inet_diag_req_v2 *fixed = rtnetlink_begin(&request->h, type, sizeof(*fixed));

        fixed->sdiag_family = family;
        fixed->sdiag_protocol = IPPROTO_TCP;
        fixed->idiag_states = 1U << ESTABLISHED | 1U << FIN_WAIT1 | 1U << FIN_WAIT2 | 1U << CLOSE_WAIT |
                              1U << LAST_ACK | 1U << CLOSING;
        fixed->idiag_ext = 1 << (INET_DIAG_INFO - 1) | 1 << (INET_DIAG_SKMEMINFO - 1);
        return fixed;
}

/* True also if the kernel does not tell. */
static bool has_memory(const Socket *socket, unsigned kind) {
        uint32_t memory[SK_MEMINFO_WMEM_QUEUED + 1];

        return !rtnetlink_read(socket->attributes, INET_DIAG_SKMEMINFO, memory, sizeof(memory)) ||
               memory[kind] > 0;
}

/* Closed connections */

/* The ID has the socket's cookie, so this cannot hit a later connection with the same ports. */
static int abort_connection(const Socket *socket) {
        RtnetlinkRequest request;

        begin_request(&request, SOCK_DESTROY, socket->head->idiag_family)->id = socket->head->id;
        return netlink_change(NETLINK_SOCK_DIAG, &request.h);
}

static ConnectionState end_unanswered(Look *look, const Socket *socket, bool has_data) {
        ConnectionWatch *watch = look->watch;

        if (abort_connection(socket) < 0)
                return has_data ? CONNECTIONS_SENDING : CONNECTIONS_CUT_OFF;
        if (watch->n_aborted < ABORTED_MAX)
                watch->aborted[watch->n_aborted++] = socket->ends;
        if (!has_data)
                return CONNECTIONS_CUT_OFF;
        log_notice(
                "Aborted a closed connection to %s port %u, which could still have delivered writes to %s",
                address_format(&socket->ends.peer).text, address_port(&socket->ends.peer), watch->disk);
        /* A packet that waits for ARP survives the abort. */
        look->has_queued_packet = look->has_queued_packet || has_memory(socket, SK_MEMINFO_WMEM_ALLOC);
        return CONNECTIONS_CUT_OFF;
}

static ConnectionState judge_closed(Look *look, const Socket *socket) {
        const struct inet_diag_msg *head = socket->head;
        bool has_data = head->idiag_wqueue > 1; /* the FIN counts as one byte */
        bool has_server_closed = head->idiag_state == CLOSING || head->idiag_state == LAST_ACK;
        bool is_window_full = head->idiag_timer == TIMER_WINDOW_PROBE && head->idiag_retrans == 0;

        if (!has_data && has_server_closed)
                return CONNECTIONS_ENDED;
        /* Before Linux 6.11, an abort may only drop the data. The socket then stays for ever, and still counts them. */
        if (head->idiag_wqueue > 0 && head->idiag_timer == 0 && !has_memory(socket, SK_MEMINFO_WMEM_QUEUED))
                return CONNECTIONS_ENDED;
        if (head->idiag_retrans >= UNANSWERED_RETRIES)
                return end_unanswered(look, socket, has_data);
        /* Its peer may be no server of this disk, or one that the others have replaced. */
        if (look->watch->is_referred)
                return head->idiag_wqueue > 0 ? CONNECTIONS_SENDING : CONNECTIONS_ENDED;
        return is_window_full || head->idiag_wqueue == 0 ? CONNECTIONS_UNCLOSED : CONNECTIONS_SENDING;
}

/* Open connections, which may be in use */

static ConnectionState add_backlog(Look *look, const Socket *socket, uint64_t end) {
        ConnectionWatch *watch = look->watch;
        Backlog *backlogs = array_grow(watch->backlogs, watch->n_backlogs, sizeof(Backlog));
        const uint32_t *cookie = socket->head->id.idiag_cookie;

        if (backlogs) {
                watch->backlogs = backlogs;
                backlogs[watch->n_backlogs++] = (Backlog){ { cookie[0], cookie[1] }, end };
        } else
                look->error = -ENOMEM;
        return CONNECTIONS_SENDING;
}

/* The kernel reads the queue's size before the acknowledged bytes, so their sum is never too small. */
static ConnectionState judge_open(Look *look, const Socket *socket) {
        const ConnectionWatch *watch = look->watch;
        struct tcp_info info;

        if (socket->head->idiag_wqueue == 0)
                return CONNECTIONS_ENDED;
        if (!rtnetlink_read(socket->attributes, INET_DIAG_INFO, &info,
                    offsetof(struct tcp_info, tcpi_bytes_received)))
                return CONNECTIONS_SENDING;
        if (!watch->has_looked)
                return add_backlog(look, socket, info.tcpi_bytes_acked + socket->head->idiag_wqueue);
        for (size_t i = 0; i < watch->n_backlogs; i++) {
                const Backlog *backlog = &watch->backlogs[i];

                if (memcmp(backlog->cookie, socket->head->id.idiag_cookie, sizeof(backlog->cookie)) == 0)
                        return info.tcpi_bytes_acked < backlog->end ? CONNECTIONS_SENDING
                                                                    : CONNECTIONS_ENDED;
        }
        return CONNECTIONS_ENDED;
}

/* Which connections count */

static bool is_among(const Servers *servers, const Address *peer) {
        for (int i = 0; i < servers->n; i++)
                if (address_equal(peer, &servers->list[i]))
                        return true;
        return false;
}

static bool is_made_by_owner(const ConnectionWatch *watch, uint64_t cgroup) {
        switch (watch->owner) {
        case OWNER_GUEST:
                return instance_has_cgroup(&watch->guest, cgroup);
        case OWNER_KERNEL:
                return (uint32_t) cgroup == ROOT_CGROUP;
        default:
                return true;
        }
}

static ConnectionState judge(Look *look, const Socket *socket) {
        const ConnectionWatch *watch = look->watch;
        uint16_t port = address_port(&socket->ends.peer), own_port = address_port(&socket->ends.own);
        bool has_port = port >= watch->first_port && port <= watch->last_port;
        bool is_to_server = is_among(&watch->servers, &socket->ends.peer);
        uint64_t cgroup = 0;

        /* Once its FIN is acknowledged, the kernel keeps no more of a connection than its addresses. It is still evidence about the server. */
        if (socket->head->idiag_timer == TIMER_TIME_WAIT)
                return has_port && is_to_server ? CONNECTIONS_UNCLOSED : CONNECTIONS_ENDED;
        bool has_cgroup = rtnetlink_read(socket->attributes, INET_DIAG_CGROUP_ID, &cgroup, sizeof(cgroup));
        if (has_cgroup && !is_made_by_owner(watch, cgroup))
                return CONNECTIONS_ENDED;
        bool is_guests = has_cgroup && watch->owner == OWNER_GUEST;
        /* Not one that QEMU has accepted, as from a VNC viewer. */
        bool is_outgoing = own_port >= look->first_client_port && own_port <= look->last_client_port;
        bool may_be_for_disk = is_guests ? has_port || (watch->is_referred && is_outgoing)
                                         : has_port && (is_to_server || !watch->servers.is_certain);
        if (!may_be_for_disk)
                return CONNECTIONS_ENDED;
        if (socket->head->idiag_inode == 0)
                return judge_closed(look, socket);
        /* To another port, it may be that of a helper which still runs, such as passt. */
        if (!is_guests || !has_port)
                return judge_open(look, socket);
        /* The kernel will close it, but perhaps only after another disk has answered. */
        return socket->head->idiag_retrans >= UNANSWERED_RETRIES ? end_unanswered(look, socket, true)
                                                                 : CONNECTIONS_SENDING;
}

static void visit_socket(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct inet_diag_msg *head = fixed;
        const Socket socket = { head, attributes,
                { address_of(head, head->id.idiag_src, head->id.idiag_sport),
                        address_of(head, head->id.idiag_dst, head->id.idiag_dport) } };
        Look *look = userdata;
        ConnectionState state = judge(look, &socket);

        if (state == CONNECTIONS_UNCLOSED)
                look->watch->unclosed = socket.ends.peer;
        if (state > look->found)
                look->found = state;
}

static int read_client_ports(Look *look) {
        char text[32];
        ssize_t n =
                read_file_string(AT_FDCWD, "/proc/sys/net/ipv4/ip_local_port_range", 0, text, sizeof(text));

        if (n < 0)
                return (int) n;
        return sscanf(text, "%u %u", &look->first_client_port, &look->last_client_port) == 2 ? 0 : -EBADMSG;
}

int connections_check(ConnectionWatch *watch) {
        static const uint8_t families[] = { AF_INET, AF_INET6 };
        Look look = { watch };
        int r = watch->is_referred && watch->owner == OWNER_GUEST ? read_client_ports(&look) : 0;

        for (size_t i = 0; r >= 0 && i < ELEMENTSOF(families); i++) {
                RtnetlinkRequest request;

                (void) begin_request(&request, SOCK_DIAG_BY_FAMILY, families[i]);
                r = netlink_dump_matching(
                            NETLINK_SOCK_DIAG, &request.h, sizeof(struct inet_diag_msg), visit_socket, &look)
                            ?: look.error;
        }
        if (look.has_queued_packet)
                sleep_usec(ARP_ROUND_USEC);
        if (r < 0)
                return r;
        watch->has_looked = true;
        return (int) look.found;
}

void connection_watch_done(ConnectionWatch *watch) {
        free(TAKE(watch->backlogs, NULL));
}
