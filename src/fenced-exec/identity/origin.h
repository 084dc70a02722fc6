/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Determines where a request comes from. The listener supplies its transport and, for multicast, the datagram's source.
 * The rest comes from the kernel, through the socket that the listener passes. */

#include "policy/requester.h"

#include <sys/types.h>
#include <sys/un.h>
#include <systemd/sd-bus.h>

/* Identifies the process at the other end of a Unix socket. SO_PEERCRED is not enough: it still reports the PID after
 * the process has exited and the PID was reused. A pidfd always refers to the same process. */

enum { PEER_PATH_SIZE = sizeof(((struct sockaddr_un *) NULL)->sun_path) + 1 };

typedef struct PeerProcess {
        int pidfd; /* owned; close with safe_close() */
        pid_t pid; /* in our PID namespace */
        char path[PEER_PATH_SIZE]; /* of the listening end */
} PeerProcess;

/* -ESRCH: the process is dead or in another PID namespace. -ENOENT: the listening end is ambiguous, because both ends
 * have a path or neither has. -EAFNOSUPPORT: fd is not a Unix stream socket. */
int peer_process_from_socket(int fd, PeerProcess *ret);

/* 1 if it is alive, 0 if it is dead, negative errno if that is unknown. */
[[nodiscard]] int peer_process_is_alive(int pidfd);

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
        uint64_t arrival_usec; /* FORMAT_MULTICAST: of the datagram (CLOCK_MONOTONIC) */
} Origin;

/* Reads "a{sv}" and queries the socket. Call origin_clear() afterwards. -EINVAL for anything that our listeners do not
 * send, -ESRCH if the peer process is gone. */
int origin_read(sd_bus_message *m, int fd, Origin *ret);
void origin_clear(Origin *o);

/* The size of a request. */
size_t request_format_size(RequestFormat f);
