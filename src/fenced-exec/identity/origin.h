/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Determines where a request comes from. The listener supplies its transport and, for multicast, the datagram's source.
 * The rest comes from the kernel, through the socket that the listener passes. */

#include "base.h"
#include "identity/peer-process.h"
#include "policy/requester.h"

#include <systemd/sd-bus.h>

typedef enum RequestFormat {
        FORMAT_STREAM, /* tcp: a packet, then challenges */
        FORMAT_MULTICAST, /* the same, but the host connects back to the guest */
        FORMAT_VSOCK, /* the same as tcp, or an unsigned packet */
        FORMAT_FRAME, /* serial ports and channels: any number of 74-byte requests */
        _FORMAT_MAX,
} RequestFormat;

typedef struct Origin {
        RequestFormat format;
        Requester requester; /* transport, family, address and source are set */
        PeerProcess process; /* FORMAT_FRAME; pidfd -1 otherwise */
} Origin;

/* Reads "a{sv}" and queries the socket. Call origin_clear() afterwards. -EINVAL for anything that our listeners do not
 * send, -ESRCH if the peer process is gone. */
int origin_read(sd_bus_message *m, int fd, Origin *ret);
void origin_clear(Origin *o);

/* The size of a request. */
size_t request_format_size(RequestFormat f);
