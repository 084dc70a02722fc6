/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out which domain a request comes from, by what the kernel says about the guest's socket:
 *
 *   channel          the QEMU process at the other end
 *   vsock            the CID
 *   tcp, multicast   with LocalGuestsOnly=: the port of the bridge that leads to its address
 *
 * A domain found by its port gets its rights only if no domain on that bridge can fake addresses.
 * Otherwise it is only mentioned in the audit.
 *
 * When a guest asks by multicast, the kernel may not know the guest's MAC address before the host
 * has called back. Then the domain is found at Commit. */

#include "backends/query.h"
#include "identity/neighbour.h"
#include "identity/origin.h"
#include "identity/port-scan.h"

/* Shared by all requests. */
typedef struct Identities {
        Dispatcher *dispatcher;
        NeighbourKernel kernel; /* if it is missing, LocalGuestsOnly= refuses everybody */
        PortScan ports;
        PortCache cids; /* by "cid:N" */
} Identities;

void identities_done(Identities *all);

/* reason: why the request is refused, or NULL. */
typedef void (*IdentifyDone)(const char *reason, void *userdata);

/* One request. */
typedef struct Identify {
        Identities *all;
        Form form;
        PeerProcess process; /* FORM_FRAME only; owns the pidfd */
        bool must; /* refuse if no domain is found, because the request is not signed */
        Requester *requester; /* gets what is found */

        bool local_only; /* LocalGuestsOnly= was on at Open */
        Neighbour port; /* zero if not known yet */
        Query *query;
        IdentifyDone done;
        void *userdata;
} Identify;

typedef enum Known {
        KNOWN_NOT = 0, /* refuse the request */
        KNOWN, /* go on; also if the domain does not matter */
        KNOWN_LATER, /* wait for `done` */
} Known;

/* Is LocalGuestsOnly= on for this form? */
bool identify_is_local_only(const Identities *all, Form form);

/* At Open. labels: ask for the labels of the domain, too. */
Known identify(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason);

/* At Commit: is the peer at the other end of fd still the same? */
bool identify_is_same_peer(const Identify *i, int fd);

/* At Commit: if LocalGuestsOnly= was on at Open, the same port of the bridge must still lead to the
 * guest, because then it is the same domain. NULL, or why the request is refused. */
const char *identify_check_port(Identify *i, int fd);

/* At Commit, after that: finds the domain if that was not possible at Open. */
Known identify_late(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason);

void identify_done(Identify *i);
