/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Orphans are TCP connections that have outlived their process. The kernel goes on sending their data for minutes. */

#include "basic/ip-address.h"
#include "writes/disk-record.h"

/* In the order in which they override each other. */
typedef enum Orphans {
        ORPHANS_NONE = 0,
        ORPHANS_CUT_OFF, /* the server does not answer them, and they can deliver nothing any more */
        ORPHANS_SENDING,
        ORPHANS_UNCLOSED, /* the server has acknowledged all that it could take, and has not closed its side */
} Orphans;

typedef struct Servers {
        Address list[RESOLVE_ADDRESSES_MAX];
        int n; /* 0: any with the disk's port */
} Servers;

/* Aborts the orphans to these servers that get no answer, and waits until their packets are gone. Returns Orphans, or a negative errno. *ret_peer is set with ORPHANS_UNCLOSED. */
[[nodiscard]] int orphans_end(
        const QemuDomain *qemu, const RecordedDisk *disk, const Servers *servers, Address *ret_peer);
