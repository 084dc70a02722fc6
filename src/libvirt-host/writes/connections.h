/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Watches the TCP connections that may still have a write of a dead guest. The kernel goes on sending what a closed connection holds, for
 * minutes. And a connection that QEMU has polled with io_uring is closed only some time after the exit. Needs CAP_NET_ADMIN. */

#include "basic/ip-address.h"
#include "writes/instance-ids.h"

enum { ABORTED_MAX = 4 };

/* In the order in which they override each other. */
typedef enum ConnectionState {
        CONNECTIONS_ENDED = 0,
        CONNECTIONS_CUT_OFF, /* the server does not answer them, and they can deliver nothing any more */
        CONNECTIONS_SENDING,
        CONNECTIONS_UNCLOSED, /* a named server has acknowledged all that it could take, and has not closed its side */
} ConnectionState;

typedef enum ConnectionOwner {
        OWNER_UNKNOWN = 0, /* any process may have been the guest */
        OWNER_GUEST, /* a socket of one of its cgroups */
        OWNER_KERNEL, /* the client of a file system, whose connections all guests share */
} ConnectionOwner;

typedef struct Servers {
        Address list[RESOLVE_ADDRESSES_MAX];
        int n;
        bool is_certain; /* no name was resolved, so the disk cannot have been on another */
} Servers;

typedef struct ConnectionEnds {
        Address own, peer;
} ConnectionEnds;

typedef struct ConnectionWatch {
        /* The caller sets these. */
        ConnectionOwner owner;
        InstanceIds guest; /* for OWNER_GUEST */
        Servers servers;
        uint16_t first_port, last_port;
        bool is_referred; /* the client is told its servers, and the ports are only their defaults */
        char disk[128]; /* for the log */

        Address unclosed; /* with CONNECTIONS_UNCLOSED */
        ConnectionEnds aborted[ABORTED_MAX]; /* the first ones */
        size_t n_aborted;

        bool has_looked;
        struct Backlog *backlogs; /* owned */
        size_t n_backlogs;
} ConnectionWatch;

/* Looks once, and aborts the closed connections that get no answer. Of a connection that another process may still use, only the bytes count
 * that it held at the first look. Returns ConnectionState, or a negative errno. */
[[nodiscard]] int connections_check(ConnectionWatch *watch);

void connection_watch_done(ConnectionWatch *watch);
