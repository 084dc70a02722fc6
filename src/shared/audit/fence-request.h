/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An order is what one requester wants done to one domain. Whoever has proof of the requester can
 * make, keep and pass on orders. An order is about the run of the domain at the time when it was
 * asked for, never about a later run. */

#include "action.h"
#include "audit.h"
#include "base.h"
#include "wire.h"

enum { DOMAIN_NAME_SIZE = 256, DOMAIN_UUID_SIZE = 37, DOMAIN_LABELS_SIZE = 128 };

/* The proven requester. A text is "" if it is not known. */
typedef struct Requester {
        char transport[16]; /* of the listener: tcp, multicast, ... */
        char source[64]; /* printable: an address, "cid:N", or the requester's domain */

        int32_t family; /* AF_INET, AF_INET6, AF_VSOCK, AF_UNIX; AF_UNSPEC: not known */
        uint8_t address[16]; /* AF_INET: the first 4 bytes */
        /* of an IPv6 link-local address; with multicast the one that the listener names */
        uint32_t interface;
        uint32_t cid; /* AF_VSOCK */

        char key[64]; /* the name of the key that signed */
        char key_file[72];
        char protocol[4];

        /* the requester's domain. name: "" if it has more than 63 bytes */
        char uuid[DOMAIN_UUID_SIZE];
        char name[64];
        char labels[DOMAIN_LABELS_SIZE];

        char unknown[160]; /* why nobody can say now which domain asks: the order will fail */

        /* for the record only: the port of the bridge, and if spoofing is possible there, the
         * domain at that port and the reason */
        char port[16];
        char likely_uuid[DOMAIN_UUID_SIZE];
        char filter[8];
} Requester;

typedef struct FenceRequest {
        uint8_t id[16]; /* FENCE_REQUEST_ID */
        uint8_t idempotency_key[16]; /* the same when an agent repeats its request */
        uint64_t received_usec; /* CLOCK_BOOTTIME, like /proc/PID/stat */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; 0: the requester is not proven yet */
        uint32_t action; /* Action */
        /* on: it may have run on other hosts. Whoever lets the order begin has proof that it runs on none of them.
 * off: remove a managed save image although other hosts could run the domain; the caller proves that none does.
 * reboot: the inventory lists the domain on another host */
        uint32_t exclusive;
        char target[WIRE_TARGET_MAX + 1]; /* as the requester wrote it */

        /* the domain that this means */
        char uuid[DOMAIN_UUID_SIZE];
        char name[DOMAIN_NAME_SIZE];
        char backend[16];
        char group[64]; /* that allows it; "": Default=allow */

        Requester requester;
} FenceRequest;

/* The UUID of the requester's domain, even if it is only likely. */
const char *requester_uuid(const Requester *r);

/* Writes one record about an order. Texts may be NULL. */
void fence_request_audit(Audit *a, const FenceRequest *f, AuditKind kind, const char *decision,
        const char *reason, const char *result, const char *proof);
