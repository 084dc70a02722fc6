/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The side of link-protocol.h that carries messages. */

#include "link-protocol.h"

typedef struct LinkPacket {
        LinkHeader header;
        uint8_t message[LINK_MESSAGE_MAX];
} LinkPacket;

/* Accepts the executor at the socket that systemd has passed. It may take two seconds to read what it is told. Returns a descriptor, or a
 * negative errno after a message. */
int link_accept(const char *unit);

/* Negative errno: the executor has missed something. */
int link_send(int executor, LinkKind kind, uint32_t node, const void *message, size_t n);

/* The size of the message; 0: the executor has hung up. -EINTR, -EAGAIN: try again. */
ssize_t link_read(int executor, LinkPacket *ret);
