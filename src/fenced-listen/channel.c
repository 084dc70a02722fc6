/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel.h"
#include "channel-state.h"

#include <linux/sockios.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define DEADLINE_ACCURACY_USEC (10 * USEC_PER_MSEC)

typedef struct Channel {
        Slot slot; /* first: a Slot * is a Channel * */
        Listener *listener;
        ChannelState state;
        int fd;
        sd_event_source *io, *deadline;
        uint32_t events; /* that io watches for */
        size_t next_size; /* bytes seen so far, from the beginning of exchange.next on */
        ExecCall *call; /* pending */
        ExecSession session; /* from Open to Commit's answer */
        size_t held; /* size of the reply, as given to listener_hold_reply() */
        uint64_t report_usec; /* earliest time of the next report */
        ChannelCloseHandler on_close;
        void *userdata;
} Channel;

/* Applies once the reply, if any, has been sent completely. */
static const EvictionPriority priorities[] = {
        [CHANNEL_IDLE] = PRIORITY_IDLE,
        [CHANNEL_OPEN] = PRIORITY_BUSY,
        [CHANNEL_COMMIT] = PRIORITY_BUSY,
        [CHANNEL_READY] = PRIORITY_BUSY,
        [CHANNEL_REPLY] = PRIORITY_IDLE,
};

static const Limits *limits(const Channel *l) {
        return &l->listener->options.limits;
}

static void cancel_request(Channel *l) {
        if (l->call)
                exec_call_cancel(TAKE(l->call, NULL));
        if (l->session.connection != 0)
                exec_client_abort(l->listener->exec, &l->session);
        l->session = (ExecSession){};
}

static void channel_close(Slot *slot) {
        Channel *l = (Channel *) slot;
        ChannelCloseHandler on_close = l->on_close;
        void *userdata = l->userdata;

        cancel_request(l);
        sd_event_source_disable_unref(l->deadline);
        sd_event_source_disable_unref(l->io);
        (void) shutdown(l->fd, SHUT_RDWR); /* close() does not hang up if the executor has a copy */
        (void) safe_close(l->fd);
        listener_release_slot(l->listener, slot, l->held);
        channel_state_clear(&l->state);
        free(l);
        if (on_close)
                on_close(userdata);
}

static void report_malformed(Channel *l) {
        ExecOrigin origin = { .transport = l->listener->options.transport->name };
        uint64_t now = listener_now(l->listener);
        ExecCall *call;

        if (now < l->report_usec)
                return;
        l->report_usec = now + limits(l)->report_usec;
        (void) exec_client_report(l->listener->exec, REFUSED_SYNTAX, &origin, l->fd, NULL, NULL, &call);
}

/* The executor reads the requests (names.h); we only peek, continuing where we stopped (SO_PEEK_OFF). Discards all
 * peeked bytes except the last `keep`. */
static int discard_peeked(Channel *l, size_t keep) {
        int peeked;
        socklen_t size = sizeof(peeked);

        if (getsockopt(l->fd, SOL_SOCKET, SO_PEEK_OFF, &peeked, &size) < 0)
                return -errno;
        for (size_t rest = (size_t) peeked; rest > keep;) {
                uint8_t scratch[4096];
                size_t most = rest - keep < sizeof(scratch) ? rest - keep : sizeof(scratch);
                ssize_t n = recv(l->fd, scratch, most, 0);

                if (n <= 0)
                        return n < 0 ? -errno : -ECONNRESET;
                rest -= (size_t) n;
        }
        return 0;
}

/* The steps below return 1 to continue, 0 to wait for an event, or a negative errno to close the channel. */

static int step_read(Channel *l) {
        uint64_t now = listener_now(l->listener);
        uint8_t frame[WIRE_SERIAL_SIZE];
        size_t size;
        uint8_t *buffer = frame_buffer(&l->state.scanner, &size);
        ssize_t n = recv(l->fd, buffer, size, MSG_PEEK);

        if (n < 0 && errno == EINTR)
                return 1;
        if (n < 0 && errno == EAGAIN) {
                channel_state_no_input(&l->state, limits(l), now);
                return l->state.phase == CHANNEL_REPLY;
        }
        if (n <= 0)
                return n < 0 ? -errno : -ECONNRESET;
        l->next_size += (size_t) n;
        switch (frame_received(&l->state.scanner, (size_t) n, now, frame)) {
        case FRAME_NOTHING:
                break;
        case FRAME_MALFORMED:
                report_malformed(l);
                break;
        case FRAME_REQUEST:
                l->next_size = sizeof(frame);
                if (channel_state_request(&l->state, frame, limits(l), now))
                        cancel_request(l);
                break;
        }
        return 1;
}

static int step_send(Channel *l) {
        size_t size;
        const uint8_t *bytes = channel_state_pending(&l->state, &size);
        ssize_t n = send(l->fd, bytes, size, MSG_NOSIGNAL);

        if (n < 0)
                return errno == EAGAIN ? 0 : errno == EINTR ? 1 : -errno;
        channel_state_sent(&l->state, (size_t) n, listener_now(l->listener));
        return 1;
}

static int step_check_consumed(Channel *l, bool more) {
        int unread;

        if (ioctl(l->fd, SIOCOUTQ, &unread) < 0)
                return -errno;
        if (unread == 0)
                channel_state_consumed(&l->state);
        else
                channel_state_not_consumed(&l->state, more, listener_now(l->listener));
        return unread == 0;
}

static void fail(Channel *l) {
        cancel_request(l);
        channel_state_failed(&l->state, limits(l), listener_now(l->listener));
}

static void on_answer(const ExecAnswer *answer, void *userdata);

static int step_open(Channel *l) {
        ExecOrigin origin = { .transport = l->listener->options.transport->name };
        int r = discard_peeked(l, l->next_size);

        if (r < 0)
                return r;
        if (exec_client_open(l->listener->exec, &origin, l->fd, NULL, on_answer, l, &l->call) < 0)
                fail(l);
        return 1;
}

static int step(Channel *l, bool more, unsigned *reads) {
        switch (channel_state_step(&l->state, listener_now(l->listener))) {
        case CHANNEL_CALL_OPEN:
                return step_open(l);
        case CHANNEL_SEND:
                return step_send(l);
        case CHANNEL_CHECK_CONSUMED:
                return step_check_consumed(l, more && *reads == 0);
        case CHANNEL_WAIT:
                break;
        }
        if (!channel_state_can_read(&l->state) || *reads == READS_PER_WAKEUP)
                return 0;
        ++*reads;
        return step_read(l);
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata);

static int set_deadline(Channel *l, uint64_t deadline) {
        if (l->deadline)
                return listener_set_timer(l->deadline, deadline);
        if (deadline == UINT64_MAX)
                return 0;
        return sd_event_add_time(l->listener->event, &l->deadline, CLOCK_MONOTONIC, deadline,
                DEADLINE_ACCURACY_USEC, on_deadline, l);
}

/* Edge-triggered, because bytes that stay unread would otherwise wake us up continuously. */
static uint32_t events(const ChannelState *e) {
        uint32_t in = channel_state_wants_input(e) ? EPOLLIN : 0;
        uint32_t out = e->phase == CHANNEL_REPLY && e->reply ? EPOLLOUT : 0;

        return EPOLLET | EPOLLRDHUP | in | out;
}

static void count_reply(Channel *l) {
        size_t size = l->state.reply ? l->state.reply_size : 0;

        if (size > l->held)
                listener_hold_reply(l->listener, size - l->held);
        else
                listener_release_reply(l->listener, l->held - size);
        l->held = size;
}

static int wait_for_event(Channel *l, bool yielding) {
        const ChannelState *e = &l->state;
        uint64_t deadline = channel_state_deadline(e, limits(l));
        int r = 0;

        l->slot.priority = l->held > 0 ? PRIORITY_UNREAD : priorities[e->phase];
        if (e->phase != CHANNEL_OPEN) /* in OPEN the executor reads */
                r = discard_peeked(l, e->has_next ? l->next_size : e->scanner.n);
        if (r >= 0 && (yielding || l->events != events(e))) { /* also reports input that is already queued */
                l->events = events(e);
                r = sd_event_source_set_io_events(l->io, l->events);
        }
        if (r < 0)
                return r;
        return set_deadline(l, yielding ? listener_now(l->listener) : deadline);
}

/* Runs until the channel has to wait or to yield to other connections. more: input may be pending. May free the
 * channel. */
static void run(Channel *l, bool more) {
        unsigned reads = 0;
        int r;

        do
                r = step(l, more, &reads);
        while (r > 0);
        count_reply(l);
        if (r == 0)
                r = wait_for_event(l, reads == READS_PER_WAKEUP);
        if (r < 0)
                channel_close(&l->slot);
}

/* False if there is no usable answer. */
static bool take_answer(Channel *l, const ExecAnswer *answer) {
        ChannelState *e = &l->state;
        uint64_t now = listener_now(l->listener);

        l->session = (ExecSession){}; /* the executor has closed it */
        if (!answer)
                return false;
        if (e->phase != CHANNEL_OPEN)
                return channel_state_committed(e, answer->reply, answer->reply_size, now) >= 0;
        l->session = answer->session;
        if (channel_state_opened(e, limits(l), now))
                return exec_client_commit(l->listener->exec, &l->session, l->fd, on_answer, l, &l->call) >=
                       0;
        cancel_request(l);
        return true;
}

static void on_answer(const ExecAnswer *answer, void *userdata) {
        Channel *l = userdata;
        bool refused = !answer && l->state.phase == CHANNEL_OPEN;

        l->call = NULL;
        if (refused && l->on_close) {
                channel_close(&l->slot);
                return;
        }
        if (!take_answer(l, answer))
                fail(l);
        count_reply(l);
        run(l, false);
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        Channel *l = userdata;

        if ((revents & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) && !channel_state_can_read(&l->state))
                channel_close(&l->slot);
        else
                run(l, revents & EPOLLIN);
        return 0;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        Channel *l = userdata;
        ChannelState *e = &l->state;
        uint64_t now = listener_now(l->listener);
        int r = 0;

        if (e->phase == CHANNEL_REPLY && !e->reply)
                r = step_check_consumed(l, false);
        if (r < 0 || channel_state_is_late(e, limits(l), now))
                channel_close(&l->slot);
        else
                run(l, false);
        return 0;
}

int channel_new(Listener *l, int fd, ChannelCloseHandler on_close, void *userdata, Slot **ret) {
        static const int beginning = 0;
        Channel *channel = calloc(1, sizeof(*channel));
        int r = -ENOMEM;

        if (channel)
                r = setsockopt(fd, SOL_SOCKET, SO_PEEK_OFF, &beginning, sizeof(beginning)) < 0 ? -errno : 0;
        if (r >= 0) {
                channel->events = events(&channel->state);
                r = sd_event_add_io(l->event, &channel->io, fd, channel->events, on_io, channel);
        }
        if (r < 0) {
                free(channel);
                (void) safe_close(fd);
                return r;
        }
        channel->slot.destroy = channel_close;
        channel->slot.priority = priorities[CHANNEL_IDLE];
        channel->slot.address = address_of_peer_process(fd);
        channel->listener = l;
        channel->fd = fd;
        channel->on_close = on_close;
        channel->userdata = userdata;
        connection_table_add(&l->table, &channel->slot);
        if (ret)
                *ret = &channel->slot;
        return 0;
}
