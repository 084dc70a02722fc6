/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel.h"
#include "basic/log.h"
#include "basic/unix-connect.h"
#include "channel-state.h"

#include <linux/sockios.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

typedef struct GuestChannel {
        Slot slot; /* first: a Slot * is a GuestChannel * */
        Listener *listener;
        ChannelState state;
        int fd;
        sd_event_source *io, *deadline;
        uint32_t events; /* that io watches for */
        size_t next_size; /* bytes seen so far, from the beginning of state.next on */
        ExecCall *call; /* pending */
        ExecSession session; /* from Open to Commit's answer */
        size_t held; /* size of the reply, as given to listener_hold_reply() */
        uint64_t report_usec; /* earliest time of the next report */
        ChannelCloseHandler on_close;
        void *userdata;
} GuestChannel;

/* Applies once the reply, if any, has been sent completely. */
static const EvictionPriority priorities[] = {
        [CHANNEL_IDLE] = PRIORITY_IDLE,
        [CHANNEL_OPEN] = PRIORITY_BUSY,
        [CHANNEL_COMMIT] = PRIORITY_BUSY,
        [CHANNEL_READY] = PRIORITY_BUSY,
        [CHANNEL_REPLY] = PRIORITY_IDLE,
};

static const ListenerLimits *limits_of(const GuestChannel *channel) {
        return &channel->listener->options.limits;
}

static void cancel_request(GuestChannel *channel) {
        if (channel->call)
                exec_call_cancel(TAKE(channel->call, NULL));
        if (channel->session.connection != 0)
                exec_client_abort(channel->listener->exec, &channel->session);
        channel->session = (ExecSession){};
}

static void channel_close(Slot *slot) {
        GuestChannel *channel = (GuestChannel *) slot;
        ChannelCloseHandler on_close = channel->on_close;
        void *userdata = channel->userdata;

        cancel_request(channel);
        sd_event_source_disable_unref(channel->deadline);
        sd_event_source_disable_unref(channel->io);
        (void) shutdown(channel->fd, SHUT_RDWR); /* close() does not hang up if the executor has a copy */
        (void) safe_close(channel->fd);
        listener_release_slot(channel->listener, slot, channel->held);
        channel_state_clear(&channel->state);
        free(channel);
        if (on_close)
                on_close(userdata);
}

static void report_malformed(GuestChannel *channel) {
        ExecOrigin origin = { .transport = channel->listener->options.transport->name };
        uint64_t now = listener_now(channel->listener);
        ExecCall *call;

        if (now < channel->report_usec)
                return;
        channel->report_usec = now + limits_of(channel)->report_usec;
        (void) exec_client_report(
                channel->listener->exec, REFUSED_SYNTAX, &origin, channel->fd, NULL, NULL, &call);
}

/* The executor reads the requests (names.h); we only peek, continuing where we stopped (SO_PEEK_OFF). Discards all
 * peeked bytes except the last `keep`. */
static int discard_peeked(GuestChannel *channel, size_t keep) {
        int peeked;
        socklen_t size = sizeof(peeked);

        if (getsockopt(channel->fd, SOL_SOCKET, SO_PEEK_OFF, &peeked, &size) < 0)
                return -errno;
        for (size_t rest = (size_t) peeked; rest > keep;) {
                uint8_t scratch[4096];
                size_t most = rest - keep < sizeof(scratch) ? rest - keep : sizeof(scratch);
                ssize_t n = recv(channel->fd, scratch, most, 0);

                if (n <= 0)
                        return n < 0 ? -errno : -ECONNRESET;
                rest -= (size_t) n;
        }
        return 0;
}

/* The steps below return 1 to continue, 0 to wait for an event, or a negative errno to close the channel. */

static int step_read(GuestChannel *channel) {
        uint64_t now = listener_now(channel->listener);
        uint8_t frame[WIRE_SERIAL_SIZE];
        size_t size;
        uint8_t *buffer = frame_buffer(&channel->state.scanner, &size);
        ssize_t n = recv(channel->fd, buffer, size, MSG_PEEK);

        if (n < 0 && errno == EINTR)
                return 1;
        if (n < 0 && errno == EAGAIN) {
                channel_state_no_input(&channel->state, limits_of(channel), now);
                return channel->state.phase == CHANNEL_REPLY;
        }
        if (n <= 0)
                return n < 0 ? -errno : -ECONNRESET;
        channel->next_size += (size_t) n;
        switch (frame_received(&channel->state.scanner, (size_t) n, now, frame)) {
        case FRAME_NOTHING:
                break;
        case FRAME_MALFORMED:
                report_malformed(channel);
                break;
        case FRAME_REQUEST:
                channel->next_size = sizeof(frame);
                if (channel_state_request(&channel->state, frame, limits_of(channel), now))
                        cancel_request(channel);
                break;
        }
        return 1;
}

static int step_send(GuestChannel *channel) {
        size_t size;
        const uint8_t *bytes = channel_state_pending(&channel->state, &size);
        ssize_t n = send(channel->fd, bytes, size, MSG_NOSIGNAL);

        if (n < 0)
                return errno == EAGAIN ? 0 : errno == EINTR ? 1 : -errno;
        channel_state_sent(&channel->state, (size_t) n, listener_now(channel->listener));
        return 1;
}

static int step_check_consumed(GuestChannel *channel, bool more) {
        int unread;

        if (ioctl(channel->fd, SIOCOUTQ, &unread) < 0)
                return -errno;
        if (unread == 0)
                channel_state_consumed(&channel->state);
        else
                channel_state_not_consumed(&channel->state, more, listener_now(channel->listener));
        return unread == 0;
}

static void fail_request(GuestChannel *channel) {
        cancel_request(channel);
        channel_state_failed(&channel->state, limits_of(channel), listener_now(channel->listener));
}

static void on_answer(const ExecAnswer *answer, void *userdata);

static int step_open(GuestChannel *channel) {
        ExecOrigin origin = {
                .transport = channel->listener->options.transport->name,
                .arrival_usec = channel->state.arrival_usec,
        };
        int r = discard_peeked(channel, channel->next_size);

        if (r < 0)
                return r;
        if (exec_client_open(channel->listener->exec, &origin, channel->fd, NULL, on_answer, channel,
                    &channel->call) < 0)
                fail_request(channel);
        return 1;
}

static int channel_step(GuestChannel *channel, bool more, unsigned *reads) {
        switch (channel_state_step(&channel->state, listener_now(channel->listener))) {
        case CHANNEL_CALL_OPEN:
                return step_open(channel);
        case CHANNEL_SEND:
                return step_send(channel);
        case CHANNEL_CHECK_CONSUMED:
                return step_check_consumed(channel, more && *reads == 0);
        case CHANNEL_WAIT:
                break;
        }
        if (!channel_state_can_read(&channel->state) || *reads == READS_PER_WAKEUP)
                return 0;
        ++*reads;
        return step_read(channel);
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata);

static int set_deadline(GuestChannel *channel, uint64_t deadline) {
        if (channel->deadline)
                return listener_set_timer(channel->deadline, deadline);
        if (deadline == UINT64_MAX)
                return 0;
        return sd_event_add_time(channel->listener->event, &channel->deadline, CLOCK_MONOTONIC, deadline,
                DEADLINE_ACCURACY_USEC, on_deadline, channel);
}

/* Edge-triggered, because bytes that stay unread would otherwise wake us up continuously. */
static uint32_t wanted_events(const ChannelState *state) {
        uint32_t in = channel_state_wants_input(state) ? EPOLLIN : 0;
        uint32_t out = state->phase == CHANNEL_REPLY && state->reply ? EPOLLOUT : 0;

        return EPOLLET | EPOLLRDHUP | in | out;
}

static void count_reply(GuestChannel *channel) {
        size_t size = channel->state.reply ? channel->state.reply_size : 0;

        if (size > channel->held)
                listener_hold_reply(channel->listener, size - channel->held);
        else
                listener_release_reply(channel->listener, channel->held - size);
        channel->held = size;
}

static int wait_for_event(GuestChannel *channel, bool yielding) {
        const ChannelState *state = &channel->state;
        uint64_t deadline = channel_state_deadline(state, limits_of(channel));
        int r = 0;

        channel->slot.priority = channel->held > 0 ? PRIORITY_UNREAD : priorities[state->phase];
        if (state->phase != CHANNEL_OPEN) /* in OPEN the executor reads */
                r = discard_peeked(channel, state->has_next ? channel->next_size : state->scanner.n);
        if (r >= 0 &&
                (yielding || channel->events !=
                                     wanted_events(state))) { /* also reports input that is already queued */
                channel->events = wanted_events(state);
                r = sd_event_source_set_io_events(channel->io, channel->events);
        }
        if (r < 0)
                return r;
        return set_deadline(channel, yielding ? listener_now(channel->listener) : deadline);
}

/* Runs until the channel has to wait or to yield to other connections. more: input may be pending. May free the
 * channel. */
static void channel_run(GuestChannel *channel, bool more) {
        unsigned reads = 0;
        int r;

        do
                r = channel_step(channel, more, &reads);
        while (r > 0);
        count_reply(channel);
        if (r == 0)
                r = wait_for_event(channel, reads == READS_PER_WAKEUP);
        if (r < 0)
                channel_close(&channel->slot);
}

/* False if there is no usable answer. */
static bool take_answer(GuestChannel *channel, const ExecAnswer *answer) {
        ChannelState *state = &channel->state;
        uint64_t now = listener_now(channel->listener);

        channel->session = (ExecSession){}; /* the executor has closed it */
        if (!answer)
                return false;
        if (state->phase != CHANNEL_OPEN)
                return channel_state_committed(state, answer->reply, answer->reply_size, now) >= 0;
        channel->session = answer->session;
        if (channel_state_opened(state, limits_of(channel), now))
                return exec_client_commit(channel->listener->exec, &channel->session, channel->fd, on_answer,
                               channel, &channel->call) >= 0;
        cancel_request(channel);
        return true;
}

static void on_answer(const ExecAnswer *answer, void *userdata) {
        GuestChannel *channel = userdata;
        bool refused = !answer && channel->state.phase == CHANNEL_OPEN;

        channel->call = NULL;
        if (refused && channel->on_close) {
                channel_close(&channel->slot);
                return;
        }
        if (!take_answer(channel, answer))
                fail_request(channel);
        count_reply(channel);
        channel_run(channel, false);
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        GuestChannel *channel = userdata;

        if ((revents & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) && !channel_state_can_read(&channel->state))
                channel_close(&channel->slot);
        else
                channel_run(channel, revents & EPOLLIN);
        return 0;
}

/* An agent that has timed out leaves its reply unread. The connection stays, because a hot-plugged channel may not come back. */
static int give_up_reply(GuestChannel *channel) {
        int queued;

        if (!channel_state_give_up(&channel->state))
                return -ETIMEDOUT;
        if (ioctl(channel->fd, SIOCINQ, &queued) < 0 ||
                setsockopt(channel->fd, SOL_SOCKET, SO_PEEK_OFF, &queued, sizeof(queued)) < 0)
                return -errno;
        return discard_peeked(channel, 0);
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        GuestChannel *channel = userdata;
        ChannelState *state = &channel->state;
        uint64_t now = listener_now(channel->listener);
        int r = 0;

        if (state->phase == CHANNEL_REPLY && !state->reply)
                r = step_check_consumed(channel, false);
        if (r >= 0 && channel_state_is_late(state, limits_of(channel), now))
                r = give_up_reply(channel);
        if (r < 0)
                channel_close(&channel->slot);
        else
                channel_run(channel, false);
        return 0;
}

int channel_new(Listener *l, int fd, ChannelCloseHandler on_close, void *userdata, Slot **ret) {
        static const int beginning = 0;
        _cleanup_free_ GuestChannel *channel = calloc(1, sizeof(*channel));
        _cleanup_close_ int owned_fd = fd;

        if (!channel)
                return -ENOMEM;
        if (setsockopt(fd, SOL_SOCKET, SO_PEEK_OFF, &beginning, sizeof(beginning)) < 0)
                return -errno;
        channel->events = wanted_events(&channel->state);
        int r = sd_event_add_io(l->event, &channel->io, fd, channel->events, on_io, channel);
        if (r < 0)
                return r;
        channel->slot.destroy = channel_close;
        channel->slot.priority = priorities[CHANNEL_IDLE];
        channel->slot.address = address_of_peer_process(fd);
        channel->listener = l;
        channel->fd = TAKE(owned_fd, -1);
        channel->on_close = on_close;
        channel->userdata = userdata;
        if (ret)
                *ret = &channel->slot;
        connection_table_add(&l->table, &TAKE(channel, NULL)->slot);
        return 0;
}

/* --- connecting to QEMU --- */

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

static int try_connect(Dial *d) {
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
        return try_connect(userdata);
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
                l->event, &d->retry, CLOCK_MONOTONIC, 0, DEADLINE_ACCURACY_USEC, on_retry, d);
        if (r < 0)
                return r;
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
