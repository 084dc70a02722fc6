/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/delivery.h"
#include "basic/log.h"
#include "basic/marker.h"
#include "basic/names.h"
#include "protocol/wire.h"

#include <inttypes.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

/* After this time, a reply counts as lost. */
#define DELIVERY_TIMEOUT_USEC (30 * USEC_PER_SEC)

typedef struct Delivery {
        const char *directory;
        char uuid[37];
        uint64_t sent_usec;
        sd_event_source *hangup, *deadline; /* the event loop owns both; `hangup` owns this struct */
} Delivery;

static void record_delivery(const char *directory, const char *uuid, uint64_t sent_usec) {
        char path[256], text[32];

        if (!wire_is_uuid(uuid))
                return;
        (void) snprintf(path, sizeof(path), "%s/%s" UNDELIVERED_SUFFIX, directory, uuid);
        if (unlink(path) < 0) {
                if (errno != ENOENT)
                        log_warning_errno(errno, "Cannot remove %s: %m", path);
                return;
        }
        /* Without this file, the workers assume the time of the kill. */
        (void) snprintf(path, sizeof(path), "%s" REPLIED_SUFFIX, uuid);
        (void) snprintf(text, sizeof(text), "%" PRIu64, sent_usec);
        (void) marker_write(directory, path, text, false);
}

void reply_delivery_record(const char *directory, const char *uuid) {
        record_delivery(directory, uuid, now_boottime());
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
                record_delivery(d->directory, d->uuid, d->sent_usec);
        return delivery_end(d);
}

static void give_to_loop(sd_event_source *s) {
        (void) sd_event_source_set_floating(s, true);
        sd_event_source_unref(s);
}

void reply_delivery_await(sd_event *event, const char *directory, const char *uuid, int fd) {
        _cleanup_free_ Delivery *d = calloc(1, sizeof(*d));
        _cleanup_close_ int connection = fd;

        if (!d || sd_event_add_io(event, &d->hangup, fd, EPOLLRDHUP, on_delivery_hangup, d) < 0)
                return;
        if (sd_event_add_time_relative(event, &d->deadline, CLOCK_MONOTONIC, DELIVERY_TIMEOUT_USEC,
                    USEC_PER_SEC, on_delivery_deadline, d) < 0) {
                sd_event_source_disable_unref(d->hangup);
                return;
        }
        d->directory = directory;
        d->sent_usec = now_boottime();
        COPY_STRING(d->uuid, uuid);
        (void) sd_event_source_set_io_fd_own(d->hangup, true);
        connection = -1;
        (void) sd_event_source_set_destroy_callback(d->hangup, free);
        give_to_loop(d->deadline);
        give_to_loop(TAKE(d, NULL)->hangup);
}
