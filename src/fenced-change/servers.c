/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "servers.h"

#include "basic/hash.h"
#include "basic/wait.h"

#include <stdio.h>
#include <sys/socket.h>

#define RESOLVE_USEC (500 * USEC_PER_MSEC)
#define RESET_USEC   (3600 * USEC_PER_SEC)

/* A server that works has answered by then. */
enum { ANSWER_SEC = 1 };

typedef enum ServerState {
        SERVER_UNREACHABLE = 0,
        SERVER_STALLED, /* its kernel accepts connections */
        SERVER_WORKS, /* or it has exited, with whatever it held */
} ServerState;

/* Sends no data, so the protocol does not matter: a server greets, or closes its side after ours. own: NULL for any address
 * and port. Returns ServerState or a negative errno. */
static int ask_server(const Address *server, const Address *own) {
        _cleanup_close_ int fd = socket(server->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        const struct linger leaves_no_orphan = { .l_onoff = 1 };
        const struct timeval timeout = { ANSWER_SEC };
        char greeting[256];

        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
                setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
                setsockopt(fd, SOL_SOCKET, SO_LINGER, &leaves_no_orphan, sizeof(leaves_no_orphan)) < 0)
                return errno == EAFNOSUPPORT ? SERVER_UNREACHABLE : -errno;
        if (own && bind(fd, &own->any, socket_address_size(own)) < 0)
                return -errno;
        if (connect(fd, &server->any, socket_address_size(server)) < 0)
                return errno == ECONNREFUSED ? SERVER_WORKS : SERVER_UNREACHABLE;
        (void) shutdown(fd, SHUT_WR);
        return read(fd, greeting, sizeof(greeting)) >= 0 || errno == ECONNRESET ? SERVER_WORKS
                                                                                : SERVER_STALLED;
}

/* Our kernel forgets its connection after a minute, and its kernel accepts no more once the backlog is full. Neither ends its writes. */
static int record_stalled(const QemuDomain *qemu, const RecordedDisk *disk, const Address *server) {
        RecordedDisk stalled = *disk;

        stalled.traits.medium = MEDIUM_STALLED_SERVER;
        stalled.first_port = stalled.last_port = address_port(server);
        COPY_STRING(stalled.place, address_format(server).text);
        stalled.key.part = hash32_add(HASH32_INIT + stalled.first_port, stalled.place);
        /* An administrator may have given the disk up meanwhile. */
        return disk_record_has(qemu, disk->key) ? disk_record_add(qemu, &stalled) : 0;
}

static Servers find_servers(const RecordedDisk *disk) {
        Servers servers = { .is_certain = address_parse(disk->place, &(Address){}) };
        int n = streq(disk->place, ANY_SERVER)
                        ? 0
                        : address_resolve(disk->place, 0, now_monotonic() + RESOLVE_USEC, servers.list,
                                  RESOLVE_ADDRESSES_MAX);

        for (; servers.n < n; servers.n++)
                address_set_port(&servers.list[servers.n], disk->first_port);
        return servers;
}

/* A connection also ends without a trace: by a timeout, or by a reset if QEMU had not read all replies. QEMU uses the first address that it
 * can connect to. */
static int check_servers(const QemuDomain *qemu, const RecordedDisk *disk, const Servers *servers) {
        for (int i = 0; i < servers->n; i++) {
                int r = ask_server(&servers->list[i], NULL);

                if (r != SERVER_UNREACHABLE)
                        return r < 0                 ? r
                               : r == SERVER_STALLED ? record_stalled(qemu, disk, &servers->list[i])
                                                     : 0;
        }
        return 0;
}

static void begin_watch(const QemuDomain *qemu, const RecordedDisk *disk, ConnectionWatch *watch) {
        watch->guest = disk_record_get_ids(qemu, disk->key.qemu_pid);
        watch->owner = watch->guest.n_cgroups > 0 ? OWNER_GUEST : OWNER_UNKNOWN;
        watch->servers = find_servers(disk);
        watch->first_port = disk->first_port;
        watch->last_port = disk->last_port;
        watch->is_referred = streq(disk->place, ANY_SERVER);
        (void) snprintf(
                watch->disk, sizeof(watch->disk), "the disk %s of domain %s", disk->target, qemu->uuid);
}

int server_end_connections(const QemuDomain *qemu, const RecordedDisk *disk, ConnectionWatch *watch) {
        int r;

        if (!watch->has_looked)
                begin_watch(qemu, disk, watch);
        uint64_t deadline_usec = now_monotonic() + ANSWER_SEC * USEC_PER_SEC, pause_usec = USEC_PER_MSEC;
        while ((r = connections_check(watch)) >= CONNECTIONS_SENDING &&
                wait_interval(pause_usec, deadline_usec))
                pause_usec += pause_usec / 2;
        switch (r) {
        /* The disks of a definition are observed anew for each request, and a status cannot wait for a server that is unreachable. */
        case CONNECTIONS_ENDED:
                return (disk->key.qemu_pid > 0 ? check_servers(qemu, disk, &watch->servers) : 0) ?: 1;
        case CONNECTIONS_CUT_OFF:
                return 1;
        case CONNECTIONS_SENDING:
                return 0;
        case CONNECTIONS_UNCLOSED:
                return record_stalled(qemu, disk, &watch->unclosed);
        default:
                return r;
        }
}

/* The reset of the abort was lost, and a server that takes only one client would refuse the guest for ever. Its kernel answers a new connection
 * from the same port with an acknowledgement of the old one, and ours resets that. This host may lack its address while the path is down. */
static void reset_connection(const ConnectionEnds *ends, uint64_t deadline_usec) {
        while (ask_server(&ends->peer, &ends->own) <= SERVER_UNREACHABLE &&
                wait_interval(ANSWER_SEC * USEC_PER_SEC, deadline_usec))
                ;
}

void server_reset_aborted(const ConnectionWatch *watch) {
        uint64_t deadline_usec = now_monotonic() + RESET_USEC;

        for (size_t i = 0; i < watch->n_aborted; i++) {
                uint16_t port = address_port(&watch->aborted[i].peer);

                /* Referred servers take any number of clients. Another port may be that of another disk. */
                if (!watch->is_referred || port < watch->first_port || port > watch->last_port)
                        reset_connection(&watch->aborted[i], deadline_usec);
        }
}

int server_has_recovered(const RecordedDisk *disk) {
        Address server;

        if (!address_parse(disk->place, &server))
                return -EBADMSG;
        address_set_port(&server, disk->first_port);
        int r = ask_server(&server, NULL);
        return r < 0 ? r : r == SERVER_WORKS;
}
