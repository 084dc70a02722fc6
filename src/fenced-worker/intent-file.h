/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Orders that were begun. Every domain that we changed since the host booted has a file in
 * INTENT_LOG_DIR: the last order, how far it got, and what came of it. The worker that acts holds a
 * lock on the file. So the next worker finishes the order of one that died, two workers never
 * change the same domain, and a requester who missed the answer can get it again. Without the
 * directory, orders are carried out all the same, but none of this works. */

#include "base.h"
#include "qemu-process.h"
#include "worker-protocol.h"

/* How long the answer to a proven kill can be had again. */
#define INTENT_REPLY_USEC (120 * USEC_PER_SEC)
/* As long as nobody has heard it, nobody should start the domain on another host. Somebody may do so all the same. But a guest that was
 * just started there has not joined its cluster again by then, so who asks still means the run that was killed. */
#define INTENT_UNDELIVERED_USEC (30 * USEC_PER_SEC)

typedef struct IntentFile {
        int dir, fd; /* -1: there is no directory */
        char uuid[WORKER_UUID_SIZE];
        IntentRecord content;
        /* owned; definition of a transient domain, which libvirt forgets when it dies; or NULL */
        char *xml;
} IntentFile;

/* Opens and locks the file of a domain. If another worker has it: waits, or returns -EAGAIN without
 * `wait`. A missing directory is no failure. */
int intent_open(const char *directory, const char *uuid, bool wait, IntentFile *ret);
void intent_close(IntentFile *f);

/* Calls `each` with every UUID that has a file. True when all calls returned true. */
bool intent_each(const char *directory, bool (*each)(const char *uuid, void *userdata), void *userdata);

/* See start-lock.h. Negative errno: there is no claim. */
int intent_take_start_lock(const IntentFile *f);
void intent_drop_start_lock(const IntentFile *f);

/* Writes the content. Logs a warning if that fails. */
void intent_save(IntentFile *f);

/* Keeps f->xml until intent_remove_xml(). Takes ownership of `xml`. The definition contains the
 * passwords of displays, so its memory is cleansed. */
void intent_keep_xml(IntentFile *f, char *xml);
void intent_remove_xml(IntentFile *f);

/* Notes that this order ended a run of the domain. `left`: what remains to be done for it. */
void intent_record_termination(
        IntentFile *f, const char *uri, const FenceRequest *request, const char *proof, IntentPhase next);

/* True when a worker began an order for a domain of this connection and has not finished it. That
 * worker is still busy, or has died. */
bool intent_is_unfinished(const IntentRecord *b, const char *uri);

/* True when a run of the domain was killed for the same question as this order. The agent asks
 * again when it missed the answer, for example because the executor was restarted. */
bool intent_is_repeated(const IntentRecord *b, const char *uri, const FenceRequest *request);

/* True when the answer to the last kill can be given again: the kill is recent, we have not started
 * the domain since, and nobody else can have started it. Others can only if another host can run
 * the domain and somebody has heard that it is dead. */
bool intent_was_killed(const IntentRecord *b, const char *uri);

/* Finds such a kill by name or UUID, and also a domain that is being killed or started now. */
bool intent_find_killed(const char *directory, const char *uri, const char *target, IntentRecord *ret);
