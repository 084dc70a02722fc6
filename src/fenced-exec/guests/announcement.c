/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/announcement.h"

#include <assert.h>

static void announcement_free(Announcement *a) {
        LIST_REMOVE(a, entry);
        free(a->report);
        free(a);
}

void announcements_done(Announcements *all) {
        for (Announcement *a = LIST_FIRST(&all->list), *next; a; a = next) {
                next = LIST_NEXT(a, entry);
                free(a->report);
                free(a);
        }
        *all = (Announcements){};
}

Announcement *announcement_find(
        Announcements *all, const char *owner, const uint8_t seqno[static 4], uint64_t now_usec) {
        Announcement *found = NULL;

        for (Announcement *a = LIST_FIRST(&all->list), *next; a; a = next) {
                next = LIST_NEXT(a, entry);
                if (a->state != ANNOUNCEMENT_RUNNING && now_usec >= a->expiry_usec)
                        announcement_free(a);
                else if (memcmp(a->announced.seqno, seqno, 4) == 0 && streq(a->owner, owner))
                        found = a;
        }
        return found;
}

static bool make_room(Announcements *all, const char *owner) {
        Announcement *a, *oldest = NULL, *oldest_owned = NULL;
        size_t n = 0, n_owned = 0;

        LIST_FOREACH(a, &all->list, entry) {
                bool is_owned = streq(a->owner, owner);

                n++;
                n_owned += is_owned;
                if (a->state == ANNOUNCEMENT_ANSWERED) {
                        oldest = a;
                        oldest_owned = is_owned ? a : oldest_owned;
                }
        }
        if (n < ANNOUNCEMENTS_MAX && n_owned < ANNOUNCEMENTS_PER_OWNER)
                return true;
        a = n_owned < ANNOUNCEMENTS_PER_OWNER ? oldest : oldest_owned;
        if (!a)
                return false;
        announcement_free(a);
        return true;
}

static void add_part(Announcement *a, const Extension *part) {
        size_t n = a->report ? strlen(a->report) : 0, size = strlen(part->node) + 1;

        if (a->announced.kind != EXTENSION_REPORT || part->part != a->announced.part + 1 ||
                n + size > NODE_REPORT_SIZE)
                return;
        char *report = realloc(a->report, n + size);
        if (!report)
                return;
        memcpy(report + n, part->node, size);
        a->report = report;
        a->announced.part++;
}

void announcement_add(Announcements *all, const char *owner, const Extension *announced, uint64_t now_usec) {
        Announcement *a = announcement_find(all, owner, announced->seqno, now_usec);

        if (!a) {
                a = announced->part == 0 && make_room(all, owner) ? malloc(sizeof(*a)) : NULL;
                if (!a)
                        return;
                *a = (Announcement){ .announced = *announced, .opened_usec = now_usec };
                COPY_STRING(a->owner, owner);
                LIST_INSERT_HEAD(&all->list, a, entry);
        }
        add_part(a, announced);
        if (a->state == ANNOUNCEMENT_ANSWERED)
                a->state = ANNOUNCEMENT_NEW;
        a->expiry_usec = now_usec + ANNOUNCEMENT_USEC;
}

void announcement_start(Announcement *a, struct Session *session) {
        assert(a->state != ANNOUNCEMENT_RUNNING);
        a->state = ANNOUNCEMENT_RUNNING;
        a->session = session;
}

static void end_session(Announcement *a, AnnouncementState state, uint64_t expiry_usec) {
        assert(a->state == ANNOUNCEMENT_RUNNING);
        a->state = state;
        a->session = NULL;
        a->expiry_usec = expiry_usec;
}

void announcement_reset(Announcement *a, uint64_t now_usec) {
        end_session(a, ANNOUNCEMENT_NEW, now_usec + ANNOUNCEMENT_USEC);
}

void announcement_answer(Announcement *a, uint8_t code, const char *fenced_uuid, uint64_t expiry_usec) {
        end_session(a, ANNOUNCEMENT_ANSWERED, expiry_usec);
        a->code = code;
        COPY_STRING(a->fenced_uuid, fenced_uuid);
}

uint8_t announcement_poll(const Announcement *a) {
        if (!a || a->state == ANNOUNCEMENT_NEW)
                return REPLY_UNKNOWN_REQUEST;
        return a->state == ANNOUNCEMENT_RUNNING ? REPLY_PENDING : a->code;
}
