/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The relay's side of link-protocol.h. */

#include "basic/wait.h"
#include "ipc/link-protocol.h"

typedef struct LinkPacket {
        LinkHeader header;
        uint8_t message[LINK_MESSAGE_MAX];
} LinkPacket;

/* Waits like poll_until(), and reports to systemd's watchdog meanwhile. A relay that blocks anywhere else, in libcpg or the resolver
 * for example, stops reporting and is restarted. *due_usec: the time of the next report, 0 at first. */
int link_poll(struct pollfd *fds, nfds_t n, uint64_t deadline_usec, uint64_t *due_usec);

/* Accepts the executor on the socket passed by systemd, with a send timeout of two seconds. Returns a descriptor, or
 * logs and returns a negative errno. */
int link_accept(const char *unit);

/* A negative errno means that the executor has missed a packet. */
int link_send(int executor, LinkKind kind, uint32_t node, const void *message, size_t n);

/* Returns the size of the message, or 0 if the executor has disconnected. Retry on -EINTR and -EAGAIN. */
ssize_t link_read(int executor, LinkPacket *ret);
