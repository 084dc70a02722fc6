/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Identifies the domain that sent a request, from the kernel's information about the guest's socket:
 *
 *   channel          the QEMU process at the other end
 *   vsock            the CID
 *   tcp, multicast   the bridge port that leads to the guest's address, or without a Linux bridge its MAC address
 *
 * A port gives no rights: a neighbour can spoof the address, and we cannot see whether a filter prevents that. Its domain is only the likely
 * requester, which appears in the audit record, and whose requests end when it is fenced.
 *
 * A datagram does not teach the kernel its sender's MAC address. A callback would, but would also take the request from the guest's own host.
 * So fenced-callback first connects to a port on which nothing listens. */

#include "backends/query.h"
#include "identity/neighbour.h"
#include "identity/origin.h"
#include "ipc/worker-protocol.h"
#include "request/pipeline.h"

/* Caches which domain was last seen at a host network interface or with a vsock CID. This is only a hint for which
 * domain to query first; without it, each request would wait for the hypervisor to report on all domains. */

enum { PORTS_MAX = 4096 };

typedef struct Port {
        char name[WORKER_PORT_SIZE];
        char uuid[WORKER_UUID_SIZE];
} Port;

/* Zero-initialize. */
typedef struct PortCache {
        Port *entries;
        size_t n;
} PortCache;

void port_cache_done(PortCache *p);

/* Replaces the contents with a LIST_PORTS result. Changes nothing if out of memory. */
void port_cache_replace(PortCache *p, const WorkerRecord *records, size_t n);

/* Evicts the oldest entry beyond PORTS_MAX. */
void port_cache_learn(PortCache *p, const char *name, const char *uuid);

/* The UUID of the domain, or NULL. Valid until the next change. */
const char *port_cache_find(const PortCache *p, const char *name);

/* Maps bridge ports to domains before requests need that for LocalGuestsOnly=. */

typedef struct PortScan {
        Dispatcher *dispatcher;
        PortCache ports;
        struct Query *query;
        bool scanned; /* since settings were loaded */
} PortScan;

/* Call after loading the settings. Scans if LocalGuestsOnly= is on for a transport in use. */
void port_scan_loaded(PortScan *s);

/* --- requests --- */

/* Shared by all requests. */
typedef struct Identities {
        Dispatcher *dispatcher;
        NeighbourKernel kernel; /* if unset, LocalGuestsOnly= refuses every request */
        PortScan ports;
        const char *callback; /* the socket of fenced-callback */
        PortCache macs; /* by MAC address */
        PortCache cids; /* by "cid:N" */
} Identities;

void identities_done(Identities *all);

/* reason: why the request is refused, or NULL. */
typedef void (*IdentifyDone)(const char *reason, void *userdata);

/* One request. */
typedef struct Identify {
        Identities *all;
        RequestFormat format;
        PeerProcess process; /* FORMAT_FRAME only; owns the pidfd */
        bool domain_required; /* the request is unsigned: refuse if no domain is found */
        Requester *requester; /* receives the result */
        Trace trace;

        bool local_only; /* LocalGuestsOnly= was on at Open */
        bool is_hint; /* see identify_is_guest() */
        uint64_t deadline_usec;
        struct NeighbourWait *wait; /* for the guest's MAC address */
        Neighbour port; /* zero if not known yet */
        bool has_stopped; /* the guest at that port has, since it asked */
        Query *query;
        IdentifyDone done;
        void *userdata;
} Identify;

typedef enum IdentifyStatus {
        IDENTIFY_REFUSED = 0, /* refuse the request */
        IDENTIFY_OK, /* continue; also if the domain does not matter */
        IDENTIFY_PENDING, /* wait for `done` */
} IdentifyStatus;

/* Is LocalGuestsOnly= on for this format? */
bool identify_is_local_only(const Identities *all, RequestFormat format);

/* At Open. labels: also fetch those of the domain at a channel or CID. */
[[nodiscard]] IdentifyStatus identify(
        Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason);

/* True if LocalGuestsOnly=yes refuses a datagram for the interface on which it has arrived. */
bool identify_is_on_wrong_interface(const Identify *i);

/* Whether the requester seems to be a guest of this host, whatever LocalGuestsOnly= says. It proves nothing, and identifies no domain. */
[[nodiscard]] IdentifyStatus identify_is_guest(Identify *i, uint64_t deadline_usec);

/* True from Prove on if the requester's domain is known or will be, at least as the likely one. */
bool identify_has_domain(const Identify *i);

/* At Prove, for a request whose likely domain matters with LocalGuestsOnly=no: notes the guest's port, if it has one here. Commit would be too
 * late, since a guest can be killed right after it has answered the challenge. */
void identify_note_port(Identify *i);

/* At Commit: is the peer at the other end of fd still the same? */
bool identify_is_same_peer(const Identify *i, int fd);

/* At Commit: if LocalGuestsOnly= was on at Open, the guest must still be behind the same bridge port, and thus the same
 * domain. Returns NULL, or the reason to refuse. */
const char *identify_check_port(Identify *i, int fd);

/* At Commit, after identify_check_port(): identifies the domain if that was not possible at Open. */
[[nodiscard]] IdentifyStatus identify_late(Identify *i, uint64_t deadline_usec, const char **ret_reason);

void identify_done(Identify *i);
