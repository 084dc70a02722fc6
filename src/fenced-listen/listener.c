/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "listener.h"
#include "basic/log.h"

#define TIMER_ACCURACY_USEC (100 * USEC_PER_MSEC)

uint64_t listener_now(const Listener *l) {
        uint64_t now = 0;

        (void) sd_event_now(l->event, CLOCK_MONOTONIC, &now); /* fails only after a fork */
        return now;
}

int listener_set_timer(sd_event_source *timer, uint64_t usec) {
        int r;

        if (usec == UINT64_MAX)
                return sd_event_source_set_enabled(timer, SD_EVENT_OFF);
        r = sd_event_source_set_time(timer, usec);
        return r < 0 ? r : sd_event_source_set_enabled(timer, SD_EVENT_ONESHOT);
}

static void set_listening(Listener *l, bool on) {
        for (size_t i = 0; i < l->options.n_fds; i++)
                (void) sd_event_source_set_enabled(l->sockets[i], on ? SD_EVENT_ON : SD_EVENT_OFF);
}

int listener_pause(Listener *l) {
        int r = listener_set_timer(l->pause, listener_now(l) + l->options.limits.pause_usec);

        if (r < 0)
                return log_error_errno(r, "Cannot set a timer: %m");
        set_listening(l, false);
        return 0;
}

static void resume_listening(Listener *l) {
        (void) sd_event_source_set_enabled(l->pause, SD_EVENT_OFF);
        set_listening(l, true);
}

static int on_pause_over(sd_event_source *s, uint64_t usec, void *userdata) {
        resume_listening(userdata);
        return 0;
}

void listener_hold_reply(Listener *l, size_t size) {
        Slot *victim;

        while (l->reply_bytes + size > REPLIES_MAX &&
                (victim = connection_table_oldest(&l->table, PRIORITY_UNREAD)))
                victim->destroy(victim);
        l->reply_bytes += size;
}

void listener_release_reply(Listener *l, size_t size) {
        l->reply_bytes -= size;
}

void listener_release_slot(Listener *l, Slot *slot, size_t reply_size) {
        int paused = SD_EVENT_OFF;

        listener_release_reply(l, reply_size);
        connection_table_remove(&l->table, slot);
        l->released_usec = listener_now(l);
        l->warned = false;
        if (l->idle && l->table.n == 0) /* no idle timer while a channel is connected */
                (void) listener_set_timer(l->idle, l->released_usec + l->options.idle_usec);
        if (sd_event_source_get_enabled(l->pause, &paused) > 0)
                resume_listening(l); /* descriptors and memory are free now */
}

static int on_idle(sd_event_source *s, uint64_t usec, void *userdata) {
        Listener *l = userdata;
        uint64_t now = listener_now(l), since = l->released_usec;

        if (l->table.n > 0)
                return 0;
        if (exec_client_outstanding(l->exec) > 0)
                since = now;
        if (now >= since + l->options.idle_usec)
                return sd_event_exit(l->event, 0); /* socket activation restarts us */
        return listener_set_timer(l->idle, since + l->options.idle_usec);
}

static int add_timers(Listener *l) {
        int r = sd_event_add_time(
                l->event, &l->pause, CLOCK_MONOTONIC, 0, TIMER_ACCURACY_USEC, on_pause_over, l);

        if (r < 0)
                return r;
        r = sd_event_source_set_enabled(l->pause, SD_EVENT_OFF);
        if (r < 0 || l->options.idle_usec == 0)
                return r;
        r = sd_event_add_time_relative(
                l->event, &l->idle, CLOCK_MONOTONIC, l->options.idle_usec, TIMER_ACCURACY_USEC, on_idle, l);
        return r < 0 ? r : sd_event_source_set_exit_on_failure(l->idle, true);
}

int listener_new(sd_event *event, const ListenerOptions *options, Listener **ret) {
        _cleanup_(listener_freep) Listener *l = calloc(1, sizeof(*l));
        int r;

        if (!l)
                return -ENOMEM;
        l->options = *options;
        l->event = sd_event_ref(event);
        TAILQ_INIT(&l->table.slots);
        r = exec_client_new(event, options->exec_path, &l->exec);
        if (r < 0)
                return r;
        r = add_timers(l);
        if (r < 0)
                return r;
        l->released_usec = listener_now(l);
        *ret = TAKE(l, NULL);
        return 0;
}

void listener_free(Listener *l) {
        Slot *s;

        if (!l)
                return;
        while ((s = TAILQ_FIRST(&l->table.slots)))
                s->destroy(s);
        multicast_groups_free(l->multicast);
        for (size_t i = 0; i < l->options.n_fds; i++)
                sd_event_source_disable_unref(l->sockets[i]);
        sd_event_source_disable_unref(l->pause);
        sd_event_source_disable_unref(l->idle);
        exec_client_free(l->exec);
        sd_event_unref(l->event);
        free(l);
}
