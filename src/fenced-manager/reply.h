/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads what an engine writes, in version 3 or 4 of its API. Pure. */

#include "action.h"
#include "base.h"
#include "fence-request.h"

enum { REPLY_TEXT_SIZE = 160 };

typedef struct Vm {
        char id[DOMAIN_UUID_SIZE]; /* in lower case; also the UUID of the domain on its host */
        char name[DOMAIN_NAME_SIZE]; /* "" if it is longer than any request */
        char status[32]; /* the engine's word, or "" */
        int64_t started; /* by the engine's clock, in seconds; 0: it does not say */
} Vm;

/* What the engine's word for its state means. */
typedef enum VmState {
        VM_UNKNOWN = 0, /* "unknown": its host does not answer. Also a new word, and none */
        VM_RUNS,
        VM_COMES, /* it will run */
        VM_FALLS_ASLEEP, /* its memory is being saved */
        VM_SLEEPS, /* it is off, but its memory is saved, and would wake it up as it was */
        VM_LOCKED, /* it is off, but may have saved memory */
        VM_DOWN, /* it is off. Only this is proof for an order */
        _VM_STATE_MAX,
} VmState;

VmState vm_state(const Vm *vm);
PowerState vm_power(const Vm *vm);

/* Did this run of the machine begin after fence_request_usec (CLOCK_BOOTTIME)? False when in doubt. The
 * engine said so to a call that began at call_usec, when its clock showed `date`. */
bool vm_began_after(const Vm *vm, int64_t date, uint64_t call_usec, uint64_t fence_request_usec);

/* Reads a <vm>, or the <vms> of a list. *ret: free() it. -EBADMSG if this is something else. */
int reply_vms(const char *xml, size_t size, Vm **ret, size_t *ret_n);

/* True if this is the entry of an API. */
bool reply_is_api(const char *xml, size_t size);

/* True if this is the entry of the API of an engine 3.x, which has no API 4. */
bool reply_is_old_api(const char *xml, size_t size);

/* What became of an order, whatever the HTTP status says. True if it is an <action> without a fault
 * that has not failed. ret: the reason if there is one, else "". */
bool reply_is_accepted(const char *xml, size_t size, char ret[static REPLY_TEXT_SIZE]);

/* Reads one text of a JSON object, as it is written there. False if it is missing or too long. */
bool reply_json_text(const char *json, const char *key, char *ret, size_t size);
