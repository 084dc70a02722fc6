/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-filter.h"
#include "ipc/ipc.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>

enum {
        MESSAGES_PER_WAKEUP = 16,
        INNER_BUFFER = 32 * 1024, /* bounds the messages and descriptors queued for sd-bus */
};

#define MESSAGE_USEC (10 * USEC_PER_SEC) /* from the first byte of a message to the last */

struct BusFilter {
        int outer, inner;
        sd_event_source *from_peer, *to_bus;
        /* An incomplete message could hold the last reference to the listener's end of this connection, so that the
         * filter would never see a hang-up. */
        sd_event_source *timeout;
        const BusFilterHandler *handler;
        void *userdata;
        bool authenticated; /* "BEGIN" was seen */
        bool ready; /* the buffer is ready to be forwarded */
        size_t size, sent; /* the buffer holds the authentication exchange, later one message */
        int fd; /* received with the buffer, or -1 */
        uint8_t buffer[BUS_MESSAGE_MAX];
};

typedef enum FilterStep {
        STEP_REFUSED = 0, /* with a reason */
        STEP_CONTINUE, /* done; more may follow */
        STEP_WAIT_LISTENER,
        STEP_HANGUP, /* the listener has hung up */
        STEP_WAIT_BUS,
} FilterStep;

static FilterStep refuse_listener(const char **ret_reason, const char *reason) {
        *ret_reason = reason;
        return STEP_REFUSED;
}

/* Receives at most `size` more bytes. Must not read into the next message, because a descriptor belongs to the message
 * whose bytes it arrived with. */
static FilterStep receive_bytes(BusFilter *filter, size_t size, const char **ret_reason) {
        IpcAttached attached = { .fd = -1 };

        ssize_t n =
                ipc_recv_bytes(filter->outer, filter->buffer + filter->size, size, MSG_DONTWAIT, &attached);
        if (n < 0)
                return n == -EAGAIN ? STEP_WAIT_LISTENER : STEP_HANGUP;
        if (attached.truncated || (attached.fd >= 0 && filter->fd >= 0)) {
                safe_close(attached.fd);
                return refuse_listener(ret_reason, "a message with several descriptors");
        }
        if (attached.fd >= 0)
                filter->fd = attached.fd;
        if (n == 0)
                return STEP_HANGUP;
        filter->size += (size_t) n;
        return STEP_CONTINUE;
}

/* Receives part of the authentication exchange, but nothing after it. */
static FilterStep read_authentication(BusFilter *filter, const char **ret_reason) {
        static const char begin[] = { '\r', '\n', 'B', 'E', 'G', 'I', 'N', '\r', '\n' };
        uint8_t *p = filter->buffer + filter->size;

        ssize_t n = recv(filter->outer, p, BUS_AUTH_MAX - filter->size, MSG_PEEK | MSG_DONTWAIT);
        if (n <= 0)
                return n < 0 && (errno == EAGAIN || errno == EINTR) ? STEP_WAIT_LISTENER : STEP_HANGUP;
        const uint8_t *found = memmem(filter->buffer, filter->size + (size_t) n, begin, sizeof(begin));
        size_t size = found ? (size_t) (found + sizeof(begin) - p) : (size_t) n;
        FilterStep step = receive_bytes(filter, size, ret_reason);
        if (step != STEP_CONTINUE)
                return step;
        if (filter->fd >= 0)
                return refuse_listener(ret_reason, "a descriptor before the first message");
        filter->authenticated = found && filter->buffer + filter->size == found + sizeof(begin);
        if (!filter->authenticated && filter->size == BUS_AUTH_MAX)
                return refuse_listener(ret_reason, "an oversized authentication exchange");
        return STEP_CONTINUE;
}

/* STEP_CONTINUE when the message is complete. */
static FilterStep read_message(BusFilter *filter, const char **ret_reason) {
        for (;;) {
                size_t size = filter->size < BUS_HEADER_SIZE
                                      ? BUS_HEADER_SIZE
                                      : bus_header_message_size(filter->buffer, BUS_MESSAGE_MAX);

                if (size == 0)
                        return refuse_listener(ret_reason, "a malformed or oversized message");
                if (filter->size == size && size > BUS_HEADER_SIZE)
                        return bus_header_is_call(filter->buffer, size, filter->fd >= 0)
                                       ? STEP_CONTINUE
                                       : refuse_listener(ret_reason, "a message that is not a known call");
                FilterStep step = receive_bytes(filter, size - filter->size, ret_reason);
                if (step != STEP_CONTINUE)
                        return step;
        }
}

static FilterStep forward_buffer(BusFilter *filter, const char **ret_reason) {
        const struct iovec unsent = { .iov_base = filter->buffer + filter->sent,
                .iov_len = filter->size - filter->sent };

        ssize_t n = ipc_send_bytes(filter->inner, &unsent, 1, MSG_DONTWAIT, filter->fd);
        if (n < 0)
                return n == -EAGAIN ? STEP_WAIT_BUS
                                    : refuse_listener(ret_reason, "cannot forward its message to sd-bus");
        filter->fd = safe_close(filter->fd); /* sent with the first byte */
        filter->sent += (size_t) n;
        if (filter->sent < filter->size)
                return STEP_WAIT_BUS;
        filter->ready = false;
        if (filter->authenticated)
                filter->size = filter->sent = 0;
        return STEP_CONTINUE;
}

static int set_waiting(BusFilter *filter, bool for_peer, bool for_bus) {
        int r = sd_event_source_set_enabled(filter->from_peer, for_peer ? SD_EVENT_ON : SD_EVENT_OFF);

        return r < 0 ? r : sd_event_source_set_enabled(filter->to_bus, for_bus ? SD_EVENT_ON : SD_EVENT_OFF);
}

static FilterStep filter_step(BusFilter *filter, const char **ret_reason) {
        if (!filter->ready) {
                FilterStep step = filter->authenticated ? read_message(filter, ret_reason)
                                                        : read_authentication(filter, ret_reason);

                if (step != STEP_CONTINUE)
                        return step;
                filter->ready = true;
        }
        return forward_buffer(filter, ret_reason);
}

static int on_timeout(sd_event_source *source, uint64_t usec, void *userdata) {
        BusFilter *filter = userdata;

        filter->handler->refused("timed out waiting for the rest of a message", filter->userdata);
        return 0;
}

/* Sets the deadline for the message in the buffer; the authentication exchange counts as one. more: messages were just
 * forwarded, so the one in the buffer is new. */
static int set_timeout(BusFilter *filter, bool more) {
        bool incomplete = !filter->ready && (!filter->authenticated || filter->size > 0);
        int r = 0;

        if (incomplete && (more || sd_event_source_get_enabled(filter->timeout, NULL) == 0))
                r = sd_event_source_set_time_relative(filter->timeout, MESSAGE_USEC);
        return r < 0 ? r
                     : sd_event_source_set_enabled(
                               filter->timeout, incomplete ? SD_EVENT_ONESHOT : SD_EVENT_OFF);
}

static int on_io(sd_event_source *source, int fd, uint32_t revents, void *userdata) {
        BusFilter *filter = userdata;
        bool authenticated = filter->authenticated;
        const char *reason = NULL;
        FilterStep step = STEP_CONTINUE;
        unsigned n = 0;

        while (n < MESSAGES_PER_WAKEUP && (step = filter_step(filter, &reason)) == STEP_CONTINUE)
                n++;
        if (step == STEP_REFUSED) {
                filter->handler->refused(reason, filter->userdata);
                return 0;
        }
        if (step == STEP_HANGUP)
                (void) shutdown(filter->inner, SHUT_WR);
        int r = set_waiting(filter, step != STEP_HANGUP && step != STEP_WAIT_BUS, step == STEP_WAIT_BUS);
        if (r < 0)
                return r;
        r = set_timeout(filter, authenticated && n > 0);
        if (r >= 0 && n > 0)
                filter->handler->passed(n, filter->userdata);
        return r;
}

int bus_filter_new(sd_event *event, int fd, const BusFilterHandler *handler, void *userdata, BusFilter **ret,
        int *ret_fd) {
        _cleanup_(bus_filter_freep) BusFilter *filter = calloc(1, sizeof(*filter));
        static const int size = INNER_BUFFER;
        int pair[2];

        if (!filter)
                return -ENOMEM;
        filter->handler = handler;
        filter->userdata = userdata;
        filter->inner = filter->fd = -1;
        filter->outer = fcntl(fd, F_DUPFD_CLOEXEC, 3);
        if (filter->outer < 0 ||
                socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
                return -errno;
        filter->inner = pair[0];
        _cleanup_close_ int for_bus = pair[1];
        if (setsockopt(filter->inner, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)) < 0)
                return -errno;
        int r = sd_event_add_io(event, &filter->from_peer, filter->outer, EPOLLIN, on_io, filter);
        if (r < 0)
                return r;
        r = sd_event_add_io(event, &filter->to_bus, filter->inner, EPOLLOUT, on_io, filter);
        if (r < 0)
                return r;
        r = set_waiting(filter, true, false);
        if (r < 0)
                return r;
        r = sd_event_add_time_relative(
                event, &filter->timeout, CLOCK_MONOTONIC, MESSAGE_USEC, USEC_PER_SEC, on_timeout, filter);
        if (r < 0)
                return r;
        *ret = TAKE(filter, NULL);
        *ret_fd = TAKE(for_bus, -1);
        return 0;
}

BusFilter *bus_filter_free(BusFilter *filter) {
        if (!filter)
                return NULL;
        sd_event_source_disable_unref(filter->from_peer);
        sd_event_source_disable_unref(filter->to_bus);
        sd_event_source_disable_unref(filter->timeout);
        safe_close(filter->fd);
        safe_close(filter->inner);
        safe_close(filter->outer);
        free(filter);
        return NULL;
}
