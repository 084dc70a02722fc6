/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "dial.h"
#include "channel.h"
#include "log.h"
#include "unix-connect.h"

#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>

#define TIMER_ACCURACY_USEC (10 * USEC_PER_MSEC)

struct Dial {
        Listener *listener;
        char *path;
        sd_event_source *retry;
        Slot *channel; /* NULL unless connected */
        uint64_t connected_usec;
        uint64_t pause_usec;
        bool warned; /* "Waiting for" was logged; reset on connection */
};

bool dial_path_is_valid(const char *path) {
        const char *name = strrchr(path, '/');

        return *path == '/' && name[1] != '\0' &&
               strlen(path) < sizeof(((struct sockaddr_un *) NULL)->sun_path);
}

uint64_t dial_pause(uint64_t before_usec, uint64_t lasted_usec) {
        uint64_t pause = 2 * before_usec;

        if (before_usec == 0 || lasted_usec > DIAL_PAUSE_USEC_MAX)
                return DIAL_PAUSE_USEC_MIN;
        return pause < DIAL_PAUSE_USEC_MAX ? pause : DIAL_PAUSE_USEC_MAX;
}

static int pause_after(Dial *d, uint64_t lasted_usec) {
        d->pause_usec = dial_pause(d->pause_usec, lasted_usec);
        return listener_set_timer(d->retry, listener_now(d->listener) + d->pause_usec);
}

static void on_channel_close(void *userdata) {
        Dial *d = userdata;
        uint64_t lasted = listener_now(d->listener) - d->connected_usec;

        d->channel = NULL;
        if (pause_after(d, lasted) < 0)
                (void) sd_event_exit(d->listener->event, -ENOMEM);
}

/* A bind mount still shows a removed file, with no links. */
static bool is_removed(const char *path) {
        struct stat st;

        return stat(path, &st) < 0 ? errno == ENOENT : st.st_nlink == 0;
}

static int attempt(Dial *d) {
        int fd = unix_connect(d->path, SOCK_STREAM | SOCK_NONBLOCK);
        int r = fd < 0 ? fd : channel_new(d->listener, fd, on_channel_close, d, &d->channel);

        if (r < 0 && is_removed(d->path))
                return sd_event_exit(d->listener->event, 0);
        if (r < 0) {
                log_full_errno(d->warned ? LOG_DEBUG : LOG_INFO, r, "Waiting for %s: %m", d->path);
                d->warned = true;
                return pause_after(d, 0);
        }
        log_full(d->warned ? LOG_INFO : LOG_DEBUG, "Connected to %s", d->path);
        d->warned = false;
        d->connected_usec = listener_now(d->listener);
        return sd_event_source_set_enabled(d->retry, SD_EVENT_OFF);
}

static int on_retry(sd_event_source *s, uint64_t usec, void *userdata) {
        return attempt(userdata);
}

int dial_new(Listener *l, const char *path, Dial **ret) {
        _cleanup_(dial_freep) Dial *d = calloc(1, sizeof(*d));
        int r;

        if (!d)
                return -ENOMEM;
        d->listener = l;
        d->path = strdup(path);
        if (!d->path)
                return -ENOMEM;
        r = sd_event_add_time_relative(
                l->event, &d->retry, CLOCK_MONOTONIC, 0, TIMER_ACCURACY_USEC, on_retry, d);
        if (r >= 0)
                r = sd_event_source_set_exit_on_failure(d->retry, true);
        if (r < 0)
                return r;
        *ret = TAKE(d, NULL);
        return 0;
}

void dial_free(Dial *d) {
        if (!d)
                return;
        if (d->channel)
                d->channel->destroy(d->channel);
        sd_event_source_disable_unref(d->retry);
        free(d->path);
        free(d);
}
