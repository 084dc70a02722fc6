/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Limits the wait for a libvirt call. libvirt's calls have no timeout, and those that need a domain's job block for 30 s
 * behind a stuck backup, or for ever on a hung monitor. So such a call runs in a thread that touches nothing but its
 * Call, while the connection remains usable. libvirtd executes five calls of a connection at a time. */

#include "change-protocol.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

/* The arguments and results of a call. It owns them. */
typedef struct Call {
        virDomainPtr domain;
        char *uri;
        unsigned flags;

        int value; /* negative on failure */
        char *xml;
        virConnectPtr connection;
        int error, system_error; /* on failure: the virErrorNumber, and the errno of VIR_ERR_SYSTEM_ERROR */
        char message[sizeof((ChangeReply){}.message)];
} Call;

typedef struct TimedCall TimedCall;

/* Starts `function`, which returns Call.value. Copies domain, uri and flags of the arguments. NULL if out of memory. */
TimedCall *timed_call_start(int (*function)(Call *c), const Call *arguments);

/* Returns the result, which is valid until the call is freed, or NULL if there is none by the deadline
 * (CLOCK_MONOTONIC; UINT64_MAX for none). May be repeated. Accepts NULL. */
Call *timed_call_wait(TimedCall *t, uint64_t deadline_usec);

/* A call that has not returned continues, and its result is dropped. Accepts NULL, returns NULL. */
TimedCall *timed_call_free(TimedCall *t);
DEFINE_CLEANUP(TimedCall *, timed_call_free)

/* Functions for timed_call_start(). */

/* Sets `xml` by virDomainGetXMLDesc(), which needs the job since libvirt 11.0. */
int call_get_xml(Call *c);
/* Returns the virDomainJobOperation of the current job or, depending on `flags`, the last one. */
int call_get_job_operation(Call *c);
