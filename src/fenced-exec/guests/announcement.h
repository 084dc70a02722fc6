/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Remembers what guests have announced about their next request (protocol/extension.h), and the result of a request for which
 * the guest polls. No I/O; the caller passes CLOCK_MONOTONIC in usec.
 *
 * A request without an announcement holds its channel, and a guest whose poll finds nothing sends the request again. */

#include "protocol/node-report.h"

#include <sys/queue.h>

enum { ANNOUNCEMENTS_MAX = 4096, ANNOUNCEMENTS_PER_OWNER = 128, ANNOUNCEMENT_OWNER_SIZE = 80 };

/* For the request to follow its announcement, and for fetching a result. */
#define ANNOUNCEMENT_USEC (5 * USEC_PER_SEC)
/* For fetching the result of a reboot, which does not become stale, and must not be repeated. The requester may be paused. */
#define ANNOUNCEMENT_REBOOT_USEC (24 * 3600 * USEC_PER_SEC)

typedef enum AnnouncementState {
        ANNOUNCEMENT_NEW = 0,
        ANNOUNCEMENT_RUNNING, /* `session` has the request. The entry does not expire */
        ANNOUNCEMENT_ANSWERED, /* `code` is the result */
} AnnouncementState;

typedef struct Announcement {
        char owner[ANNOUNCEMENT_OWNER_SIZE];
        Extension announced;
        AnnouncementState state;
        uint64_t expiry_usec;
        struct Session *session;
        char *report; /* the parts of EXTENSION_REPORT so far, or NULL. `announced.part` is the last of them */
        uint64_t opened_usec; /* when the entry was made */
        uint8_t code;
        char fenced_uuid[WIRE_UUID_SIZE + 1]; /* for reply_delivery_record(), or "" */
        LIST_ENTRY(Announcement) entry;
} Announcement;

/* A zeroed one is empty. */
typedef struct Announcements {
        LIST_HEAD(, Announcement) list;
} Announcements;

void announcements_done(Announcements *all);

/* At a limit, the oldest result makes room; without one, this does nothing. An entry that exists loses its result, since the request will be sent again.
 * A part of a report counts only if it is the next one. */
void announcement_add(Announcements *all, const char *owner, const Extension *announced, uint64_t now_usec);

/* NULL if there is none. Unless it is running, the entry is valid until the next call of either function. */
Announcement *announcement_find(
        Announcements *all, const char *owner, const uint8_t seqno[static 4], uint64_t now_usec);

void announcement_start(Announcement *a, struct Session *session);
void announcement_answer(Announcement *a, uint8_t code, const char *fenced_uuid, uint64_t expiry_usec);
/* The request has ended, and there is no result to fetch. */
void announcement_reset(Announcement *a, uint64_t now_usec);

/* The reply to a poll. a may be NULL. */
uint8_t announcement_poll(const Announcement *a);
