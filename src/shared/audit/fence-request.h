/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A fence request: one power action by one authenticated requester on one domain. Only code that has authenticated the
 * requester may create, store or forward one. It applies to the instance of the domain that was running when the
 * request was received, never to a later one. */

#include "audit/audit.h"
#include "audit/trace.h"
#include "protocol/action.h"
#include "protocol/wire.h"

enum { DOMAIN_NAME_SIZE = 256, DOMAIN_UUID_SIZE = 37, DOMAIN_LABELS_SIZE = 128 };

/* The authenticated requester. Unknown strings are "". */
typedef struct Requester {
        char transport[16]; /* of the listener: tcp, multicast, ... */
        char source[64]; /* printable: an address, "cid:N", or the requester's domain */

        int32_t family; /* AF_INET, AF_INET6, AF_VSOCK, AF_UNIX; AF_UNSPEC: not known */
        uint8_t address[16]; /* AF_INET: the first 4 bytes */
        /* scope of an IPv6 link-local address; for multicast, the interface reported by the listener */
        uint32_t interface;
        uint32_t cid; /* AF_VSOCK */

        char key[64]; /* name of the key that authenticated the request */
        char key_file[72];
        char protocol[4];

        /* the requester's domain. name: "" if it has more than 63 bytes */
        char uuid[DOMAIN_UUID_SIZE];
        char name[64];
        char labels[DOMAIN_LABELS_SIZE];

        char unknown[160]; /* why the requester's domain cannot be identified; the request will fail */

        /* these grant nothing: the bridge port, and the domain attached to it */
        char port[16];
        char likely_uuid[DOMAIN_UUID_SIZE];
        char unused[8]; /* stored files and peer messages have this field */
} Requester;

typedef struct FenceRequest {
        uint8_t id[16]; /* FENCE_REQUEST_ID */
        uint8_t idempotency_key[16]; /* the same when an agent repeats its request */
        uint64_t received_usec; /* CLOCK_BOOTTIME, like /proc/PID/stat */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; 0: the requester is not authenticated yet */
        Action action;
        /* on: the domain may have run on other hosts; the grant confirms that it is running on none of them.
         * off: remove a managed save image although other hosts could run the domain; the caller proves that none does.
         * reboot: the inventory lists the domain on another host. */
        uint32_t exclusive;
        char target[WIRE_TARGET_MAX + 1]; /* as the requester wrote it */

        /* the resolved target */
        char uuid[DOMAIN_UUID_SIZE];
        char name[DOMAIN_NAME_SIZE];
        char backend[16];
        char group[64]; /* the group that allows the request; "": Default=allow */

        uint8_t traced; /* Trace.forced */
        uint8_t was_reboot; /* off: the requester asked for a reboot, but other hosts must be checked before the restart */
        /* reboot: the requester is Pacemaker, which needs only the kill */
        uint8_t wants_early_reply;

        Requester requester;
} FenceRequest;

/* What the requester asked for. */
static inline Action fence_request_wish(const FenceRequest *request) {
        return request->action == ACTION_OFF && request->was_reboot ? ACTION_REBOOT
                                                                    : (Action) request->action;
}

Trace fence_request_trace(const FenceRequest *request);
void fence_request_set_trace(FenceRequest *request, Trace trace);
#define trace_request(request, ...) trace_log(fence_request_trace(request), __VA_ARGS__)

/* For a struct that was read from a file or socket: the field is terminated and printable. */
static inline bool field_is_text(const char *s, size_t size) {
        const char *end = memchr(s, '\0', size);

        return end && utf8_is_printable((const uint8_t *) s, (size_t) (end - s));
}

#define IS_TEXT(field) field_is_text(field, sizeof(field))

bool requester_is_valid(const Requester *r);

/* The UUID of the requester's domain, even if it is only likely. */
const char *requester_uuid(const Requester *r);

/* The fields that all audit records of a request have. The result points into the arguments. */
AuditRecord fence_request_record(const FenceRequest *request, AuditKind kind, const char *reason);
/* Writes one audit record for a request. Strings may be NULL. */
void fence_request_audit(Audit *a, const FenceRequest *f, AuditKind kind, const char *decision,
        const char *reason, const char *result, const char *proof, FenceCause cause);
/* The same for AUDIT_DENIED, AUDIT_REFUSED and AUDIT_CANCELLED. */
void fence_request_audit_rejection(
        Audit *a, const FenceRequest *f, AuditKind kind, const char *reason, FenceCause cause);

/* True if the request repeats the one with this idempotency key, whose target died at dead_usec, within REPEAT_USEC. */
#define REPEAT_USEC (120 * USEC_PER_SEC)
bool fence_request_repeats(const FenceRequest *request, const uint8_t key[static 16], uint64_t dead_usec);
