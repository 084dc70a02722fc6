/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "servers.h"

#include "basic/hash.h"
#include "basic/wait.h"
#include "orphans.h"

#include <sys/socket.h>

#define RESOLVE_USEC (500 * USEC_PER_MSEC)

/* A server that works has answered by then. */
enum { ANSWER_SEC = 1 };

typedef enum ServerState {
        SERVER_UNREACHABLE = 0,
        SERVER_STALLED, /* its kernel accepts connections */
        SERVER_WORKS, /* or it has exited, with whatever it held */
} ServerState;

/* Sends no data, so the protocol does not matter: a server greets, or closes its side after ours. Returns ServerState or a negative errno. */
static int ask_server(const Address *server) {
        _cleanup_close_ int fd = socket(server->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        const struct linger leaves_no_orphan = { .l_onoff = 1 };
        const struct timeval timeout = { ANSWER_SEC };
        char greeting[256];

        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
                setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
                setsockopt(fd, SOL_SOCKET, SO_LINGER, &leaves_no_orphan, sizeof(leaves_no_orphan)) < 0)
                return errno == EAFNOSUPPORT ? SERVER_UNREACHABLE : -errno;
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
        Servers servers = {};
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
                int r = ask_server(&servers->list[i]);

                if (r != SERVER_UNREACHABLE)
                        return r < 0                 ? r
                               : r == SERVER_STALLED ? record_stalled(qemu, disk, &servers->list[i])
                                                     : 0;
        }
        return 0;
}

int server_end_connections(const QemuDomain *qemu, const RecordedDisk *disk) {
        const Servers servers = find_servers(disk);
        uint64_t deadline_usec = now_monotonic() + ANSWER_SEC * USEC_PER_SEC, pause_usec = USEC_PER_MSEC;
        Address peer = {};
        int r;

        while ((r = orphans_end(qemu, disk, &servers, &peer)) >= ORPHANS_SENDING &&
                wait_interval(pause_usec, deadline_usec))
                pause_usec += pause_usec / 2;
        switch (r) {
        /* The disks of a definition are observed anew for each request, and a status cannot wait for a server that is unreachable. */
        case ORPHANS_NONE:
                return (disk->key.qemu_pid > 0 ? check_servers(qemu, disk, &servers) : 0) ?: 1;
        case ORPHANS_CUT_OFF:
                return 1;
        case ORPHANS_SENDING:
                return 0;
        case ORPHANS_UNCLOSED:
                return record_stalled(qemu, disk, &peer);
        default:
                return r;
        }
}

int server_has_recovered(const RecordedDisk *disk) {
        Address server;

        if (!address_parse(disk->place, &server))
                return -EBADMSG;
        address_set_port(&server, disk->first_port);
        int r = ask_server(&server);
        return r < 0 ? r : r == SERVER_WORKS;
}
