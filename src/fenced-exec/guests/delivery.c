/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/delivery.h"
#include "basic/log.h"
#include "basic/names.h"
#include "protocol/wire.h"
#include "state/files.h"

#include <inttypes.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

/* After this time, a reply counts as lost. */
#define DELIVERY_TIMEOUT_USEC (30 * USEC_PER_SEC)

typedef struct Delivery {
        char uuid[37];
        uint64_t sent_usec;
        sd_event_source *hangup, *deadline; /* the event loop owns both; `hangup` owns this struct */
} Delivery;

static void record_delivery(const char *uuid, uint64_t sent_usec) {
        char name[WIRE_UUID_SIZE + sizeof(UNDELIVERED_SUFFIX REPLIED_SUFFIX)];

        (void) snprintf(name, sizeof(name), "%.36s" UNDELIVERED_SUFFIX, uuid);
        if (!wire_is_uuid(uuid) || !state_exists(DIR_INTENTS, name))
                return;
        int r = state_remove(DIR_INTENTS, name);
        if (r < 0) {
                log_warning_errno(r, "Cannot remove " INTENT_LOG_DIR "/%s: %m", name);
                return;
        }
        /* Without this file, the workers assume the time of the kill. */
        (void) snprintf(name, sizeof(name), "%.36s" REPLIED_SUFFIX, uuid);
        (void) state_write_number(DIR_INTENTS, name, sent_usec);
}

void reply_delivery_record(const char *uuid) {
        record_delivery(uuid, now_boottime());
}

static int delivery_end(const Delivery *d) {
        (void) sd_event_source_set_floating(d->deadline, false); /* frees the deadline */
        (void) sd_event_source_set_floating(d->hangup, false); /* frees the connection and *d */
        return 0;
}

static int on_delivery_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        return delivery_end(userdata);
}

/* A guest that read the reply closes the connection; one that was killed resets it. If the listener gave up earlier,
 * part of the reply is still unsent. */
static int on_delivery_hangup(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        const Delivery *d = userdata;
        int unsent = 0;

        if (ioctl(fd, SIOCOUTQ, &unsent) < 0)
                unsent = 0; /* vsock, before Linux 6.11 */
        if (!(revents & EPOLLERR) && unsent == 0)
                record_delivery(d->uuid, d->sent_usec);
        return delivery_end(d);
}

static void give_to_loop(sd_event_source *s) {
        (void) sd_event_source_set_floating(s, true);
        sd_event_source_unref(s);
}

void reply_delivery_await(sd_event *event, const char *uuid, int fd) {
        _cleanup_free_ Delivery *d = calloc(1, sizeof(*d));
        _cleanup_close_ int connection = fd;

        if (!d || sd_event_add_io(event, &d->hangup, fd, EPOLLRDHUP, on_delivery_hangup, d) < 0)
                return;
        if (sd_event_add_time_relative(event, &d->deadline, CLOCK_MONOTONIC, DELIVERY_TIMEOUT_USEC,
                    USEC_PER_SEC, on_delivery_deadline, d) < 0) {
                sd_event_source_disable_unref(d->hangup);
                return;
        }
        d->sent_usec = now_boottime();
        COPY_STRING(d->uuid, uuid);
        (void) sd_event_source_set_io_fd_own(d->hangup, true);
        connection = -1;
        (void) sd_event_source_set_destroy_callback(d->hangup, free);
        give_to_loop(d->deadline);
        give_to_loop(TAKE(d, NULL)->hangup);
}
