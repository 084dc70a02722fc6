/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses the responses of the engine's API, versions 3 and 4. No I/O. */

#include "audit/fence-request.h"
#include "protocol/action.h"

enum { REPLY_TEXT_SIZE = 160 };

typedef struct Vm {
        char id[DOMAIN_UUID_SIZE]; /* in lower case; also the UUID of the domain on its host */
        char name[DOMAIN_NAME_SIZE]; /* "" if too long for any request */
        char status[32]; /* as reported, or "" */
        /* Of the last stop that a host has executed since the start, possibly truncated. A stop that the engine skips does not set it. */
        char stop_reason[REPLY_TEXT_SIZE];
        int64_t started, stopped; /* seconds, on the engine's clock; 0: not reported */
} Vm;

typedef enum VmState {
        VM_UNKNOWN = 0, /* its host is unresponsive, or the status is missing or unrecognized */
        VM_RUNNING,
        VM_STARTING,
        VM_SUSPENDING, /* its memory is being saved */
        VM_SUSPENDED, /* off, but would resume from saved memory */
        VM_LOCKED, /* off, but may have saved memory */
        VM_DOWN, /* the only state that proves a fence */
        _VM_STATE_MAX,
} VmState;

[[nodiscard]] VmState vm_state(const Vm *vm);
[[nodiscard]] PowerState vm_power(const Vm *vm);

/* True only if the VM certainly started after fence_request_usec. call_usec is the start of the call that returned the
 * VM (both CLOCK_BOOTTIME), and `date` is the Date header of its response. */
bool vm_started_after(const Vm *vm, int64_t date, uint64_t call_usec, uint64_t fence_request_usec);

/* At the end of a live migration, engines up to 4.5.7 can report "down" until they next poll the destination, every 15 seconds. */
#define VM_SETTLE_SEC 20

/* True if the VM is reported as down, but may be running for that reason. date, call_usec: as above. left_off_usec: when a stop of our
 * own was last confirmed (CLOCK_BOOTTIME), or 0. */
bool vm_is_unsettled(const Vm *vm, int64_t date, uint64_t call_usec, uint64_t left_off_usec);

/* Parses a <vm> or <vms> document; -EBADMSG for anything else. The caller frees *ret. */
int reply_vms(const char *xml, size_t size, Vm **ret, size_t *ret_n);

/* True for the API's entry point document. */
bool reply_is_api(const char *xml, size_t size);

/* True for the entry point document of a 3.x engine, which lacks API 4. */
bool reply_is_legacy_api(const char *xml, size_t size);

/* True for an <action> that has no fault and has not failed; the HTTP status alone does not tell. ret receives the
 * fault's text, or "". */
bool reply_is_accepted(const char *xml, size_t size, char ret[static REPLY_TEXT_SIZE]);

/* Copies a top-level string member of a JSON object. False if it is missing, too long or has control characters. */
bool reply_json_text(const char *json, const char *key, char *ret, size_t size);
