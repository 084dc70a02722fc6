/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Limits the wait for a libvirt call. libvirt's calls have no timeout, and those that need a domain's job block for 30 s
 * behind a stuck backup, or for ever on a hung monitor. So such a call runs in a thread that touches nothing but its LibvirtCall.
 *
 * Before 11.0, libvirt's client may leave a call unsent while another thread waits on the same connection. The thread then
 * opens a connection of its own.
 *
 * A call may never return, and then keeps its thread. A call that gets no thread, because of the limits below or those of the system,
 * behaves like one that has not answered. Each wait for it tries again. */

#include "ipc/change-protocol.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

/* Since this version of the daemon, reading a definition needs the domain's job. */
#define VERSION_XML_NEEDS_JOB 11000000UL

/* A call does not begin while this many calls of its function have been freed without having returned. So storage that hangs does not
 * take the threads of other functions, nor one domain those of the others. TasksMax= of fenced-change must allow for all functions. */
enum {
        ABANDONED_PER_OBJECT_MAX = 2, /* with the same domain, or else the same `uri` */
        ABANDONED_PER_FUNCTION_MAX = 8,
};

typedef enum CallConnection {
        CALL_BESIDE_OTHERS = 0, /* the caller goes on using the domain's connection */
        CALL_ALONE, /* it does not, until the call has returned */
        CALL_ON_NEW_CONNECTION,
} CallConnection;

/* The arguments and results of a call. It owns them. */
typedef struct LibvirtCall {
        virDomainPtr domain;
        char *uri;
        unsigned flags;
        CallConnection how;
        bool read_only; /* for a new connection */

        int value; /* negative on failure */
        char *xml;
        virConnectPtr connection;
        int error, system_error; /* on failure: the virErrorNumber, and the errno of VIR_ERR_SYSTEM_ERROR */
        char message[sizeof((ChangeReply){}.message)];
} LibvirtCall;

typedef struct TimedCall TimedCall;

/* Starts `function`, which returns LibvirtCall.value. Copies the arguments. NULL if out of memory. For a domain of another driver
 * than QEMU, it returns only with the result. */
TimedCall *timed_call_start(int (*function)(LibvirtCall *call), const LibvirtCall *arguments);

/* The same for virDomainGetXMLDesc(), which sets `xml`. Returns only with the result if the daemon needs no job for it. */
TimedCall *timed_call_get_xml(const LibvirtCall *arguments);

/* False while the call lacks a thread. Accepts NULL. */
bool timed_call_has_begun(const TimedCall *timed);

/* True once the daemon has accepted the call's new connection. */
bool timed_call_is_connected(const TimedCall *timed);

/* Returns the result, which is valid until the call is freed, or NULL if there is none by the deadline
 * (CLOCK_MONOTONIC). If the call still gets no thread, that is at once. With UINT64_MAX there is no deadline, and such a call runs in the
 * caller's thread. May be repeated. Accepts NULL. */
LibvirtCall *timed_call_wait(TimedCall *timed, uint64_t deadline_usec);

/* A call that has begun continues, and its result is dropped. Accepts NULL, returns NULL. */
TimedCall *timed_call_free(TimedCall *timed);
DEFINE_CLEANUP(TimedCall *, timed_call_free)

/* Opens a connection without ever asking for credentials. Those of libvirt's auth.conf are used. */
virConnectPtr connection_open(const char *uri, bool read_only);

/* A function for timed_call_start(). Returns the virDomainJobOperation of the current job or, depending on `flags`, the last one. */
int call_get_job_operation(LibvirtCall *call);
