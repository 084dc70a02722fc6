/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The intent log. Each domain changed since boot has a file in INTENT_LOG_DIR with the last request, its progress and
 * its result, locked by the worker that executes it. This lets the next worker finish the operation of one that died,
 * keeps two workers from changing the same domain, and lets a requester that missed the reply get it again. Without the
 * directory, requests are still executed, but without these guarantees. */

#include "ipc/worker-protocol.h"
#include "qemu-process.h"

/* From the last attempt to send the reply. While that is undelivered, the domain should not be started on another host. Even if it is, the new guest has
 * not rejoined its cluster within this time, so a request still refers to the instance that was killed. */
#define INTENT_UNDELIVERED_USEC (30 * USEC_PER_SEC)

typedef struct IntentFile {
        int fd; /* -1: there is no directory */
        char uuid[WORKER_UUID_SIZE];
        IntentRecord content;
        /* owned; live definition of a domain on another host that is to be started again, or NULL */
        char *xml;
} IntentFile;

#define INTENT_FILE_CLOSED ((IntentFile){ .fd = -1 })

/* Opens and locks a domain's file. Returns -EAGAIN if another worker holds the lock. A missing directory is not an error. */
int intent_open(const char *uuid, IntentFile *ret);
void intent_close(IntentFile *intent);

/* Calls `each` with every UUID that has a file. True when all calls returned true. */
bool intent_each(bool (*each)(const char *uuid, void *userdata), void *userdata);

/* Writes the content. Logs a warning if that fails. */
void intent_save(IntentFile *intent);

/* Takes ownership of `xml` and stores it until intent_remove_xml(). It is wiped, as it contains display passwords. */
void intent_keep_xml(IntentFile *intent, char *xml);
void intent_remove_xml(IntentFile *intent);

/* Records that this request terminated an instance of the domain. `next` is the phase that remains to be done. */
void intent_record_termination(IntentFile *intent, const char *uri, const FenceRequest *request,
        const char *proof, IntentPhase next);

/* The reply to the last kill is about to be sent. Unless it has been delivered before, INTENT_UNDELIVERED_USEC begins anew. */
void intent_renew_undelivered(const char *uuid);

/* A kill that waits for a write ends long after its QEMU, and anyone may start the domain in between. So it answers no other request. */
void intent_set_delayed(const char *uuid, bool is_delayed);
bool intent_is_delayed(const char *uuid);

/* When the last kill was first reported to a requester (CLOCK_BOOTTIME). The time of the kill if that is unknown. */
uint64_t intent_reply_time(const IntentFile *intent);

/* True if an operation on a domain of this connection is in progress. Its worker is still busy or has died. */
bool intent_is_unfinished(const IntentRecord *record, const char *uri);

/* True if the domain was killed for a request with the same idempotency key. The agent retries when it misses the
 * reply, for example because the executor was restarted. */
bool intent_is_repeated(const IntentRecord *record, const char *uri, const FenceRequest *request);

/* True if the reply to the last kill can be repeated: the kill is recent, we have not started the domain since, and it
 * cannot have been started elsewhere. That would require both shared storage and a delivered reply. */
bool intent_was_killed(const IntentRecord *record, const char *uri);

/* True if the last kill is within DEFINITION_KEEP_SEC, and no request has started the domain since. */
bool intent_may_be_last(const IntentRecord *record, const char *uri);

/* True if we have killed a domain of this name, however long ago, and no request has started it since. */
bool intent_has_ended(const char *name);

/* Finds by name or UUID a kill that can be repeated, a transient domain that can be created again, or one that is being killed or started. */
bool intent_find_killed(const char *uri, const char *target, IntentRecord *ret);

/* True if fence-virt-start.service has asked libvirt for an instance since that time (CLOCK_BOOTTIME), and may have got one. */
bool instance_is_ours_since(const char *uuid, uint64_t usec);

/* True if the domain's last operation was a reboot that has started this instance before its reply. */
bool instance_is_restart(const DomainInstance *instance, const IntentRecord *last);

/* True if the instance began after the request was received. For an off request, one that fence-virt has started begins when that
 * start was accepted. last: the domain's last operation. */
bool instance_is_later(
        const DomainInstance *instance, const FenceRequest *request, const IntentRecord *last);
