/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/delivery-check.h"
#include "log.h"
#include "names.h"
#include "wire.h"

#include <linux/sockios.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

/* After this time, a reply counts as lost. */
#define DELIVERY_TIMEOUT_USEC (30 * USEC_PER_SEC)

typedef struct Delivery {
        const char *directory;
        char uuid[37];
        sd_event_source *hangup, *deadline; /* the event loop owns both; `hangup` owns this struct */
} Delivery;

void reply_delivery_record(const char *directory, const char *uuid) {
        char path[256];

        (void) snprintf(path, sizeof(path), "%s/%s" UNDELIVERED_SUFFIX, directory, uuid);
        if (wire_is_uuid(uuid) && unlink(path) < 0 && errno != ENOENT)
                log_warning_errno(errno, "Cannot remove %s: %m", path);
}

static int end(const Delivery *h) {
        (void) sd_event_source_set_floating(h->deadline, false); /* frees the deadline */
        (void) sd_event_source_set_floating(h->hangup, false); /* frees the connection and *h */
        return 0;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        return end(userdata);
}

/* A guest that read the reply closes the connection; one that was killed resets it. If the listener gave up earlier,
 * part of the reply is still unsent. */
static int on_hangup(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        const Delivery *h = userdata;
        int unsent = 0;

        if (ioctl(fd, SIOCOUTQ, &unsent) < 0)
                unsent = 0; /* vsock, before Linux 6.11 */
        if (!(revents & EPOLLERR) && unsent == 0)
                reply_delivery_record(h->directory, h->uuid);
        return end(h);
}

static void give_to_loop(sd_event_source *s) {
        (void) sd_event_source_set_floating(s, true);
        sd_event_source_unref(s);
}

void reply_delivery_await(sd_event *e, const char *directory, const char *uuid, int fd) {
        Delivery *h = calloc(1, sizeof(*h));

        if (!h || sd_event_add_io(e, &h->hangup, fd, EPOLLRDHUP, on_hangup, h) < 0 ||
                sd_event_add_time_relative(e, &h->deadline, CLOCK_MONOTONIC, DELIVERY_TIMEOUT_USEC,
                        USEC_PER_SEC, on_deadline, h) < 0) {
                if (h)
                        sd_event_source_disable_unref(h->hangup);
                free(h);
                safe_close(fd);
                return;
        }
        h->directory = directory;
        (void) snprintf(h->uuid, sizeof(h->uuid), "%s", uuid);
        (void) sd_event_source_set_io_fd_own(h->hangup, true);
        (void) sd_event_source_set_destroy_callback(h->hangup, free);
        give_to_loop(h->deadline);
        give_to_loop(h->hangup);
}
