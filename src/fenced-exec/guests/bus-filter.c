/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-filter.h"
#include "guests/bus-header.h"
#include "ipc.h"

#include <fcntl.h>
#include <string.h>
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

typedef enum Step {
        STEP_REFUSED = 0, /* with a reason */
        STEP_ON, /* done; more may follow */
        STEP_NOTHING, /* wait for the listener */
        STEP_END, /* the listener has hung up */
        STEP_BUSY, /* wait for sd-bus */
} Step;

static Step refuse(const char **ret_reason, const char *reason) {
        *ret_reason = reason;
        return STEP_REFUSED;
}

/* Receives at most `size` more bytes. Must not read into the next message, because a descriptor belongs to the message
 * whose bytes it arrived with. */
static Step receive(BusFilter *g, size_t size, const char **ret_reason) {
        IpcAttached attached = { .fd = -1 };

        ssize_t n = ipc_recv_bytes(g->outer, g->buffer + g->size, size, MSG_DONTWAIT, &attached);
        if (n < 0)
                return n == -EAGAIN ? STEP_NOTHING : STEP_END;
        if (attached.truncated || (attached.fd >= 0 && g->fd >= 0)) {
                safe_close(attached.fd);
                return refuse(ret_reason, "a message with several descriptors");
        }
        if (attached.fd >= 0)
                g->fd = attached.fd;
        if (n == 0)
                return STEP_END;
        g->size += (size_t) n;
        return STEP_ON;
}

/* Receives part of the authentication exchange, but nothing after it. */
static Step authenticate(BusFilter *g, const char **ret_reason) {
        static const char begin[] = { '\r', '\n', 'B', 'E', 'G', 'I', 'N', '\r', '\n' };
        uint8_t *p = g->buffer + g->size;

        ssize_t n = recv(g->outer, p, BUS_AUTH_MAX - g->size, MSG_PEEK | MSG_DONTWAIT);
        if (n <= 0)
                return n < 0 && (errno == EAGAIN || errno == EINTR) ? STEP_NOTHING : STEP_END;
        const uint8_t *found = memmem(g->buffer, g->size + (size_t) n, begin, sizeof(begin));
        size_t size = found ? (size_t) (found + sizeof(begin) - p) : (size_t) n;
        Step s = receive(g, size, ret_reason);
        if (s != STEP_ON)
                return s;
        if (g->fd >= 0)
                return refuse(ret_reason, "a descriptor before the first message");
        g->authenticated = found && g->buffer + g->size == found + sizeof(begin);
        if (!g->authenticated && g->size == BUS_AUTH_MAX)
                return refuse(ret_reason, "an oversized authentication exchange");
        return STEP_ON;
}

/* STEP_ON when the message is complete. */
static Step read_message(BusFilter *g, const char **ret_reason) {
        for (;;) {
                size_t size = g->size < BUS_HEADER_SIZE
                                      ? BUS_HEADER_SIZE
                                      : bus_header_message_size(g->buffer, BUS_MESSAGE_MAX);

                if (size == 0)
                        return refuse(ret_reason, "a malformed or oversized message");
                if (g->size == size && size > BUS_HEADER_SIZE)
                        return bus_header_is_call(g->buffer, size, g->fd >= 0)
                                       ? STEP_ON
                                       : refuse(ret_reason, "a message that is not a known call");
                Step s = receive(g, size - g->size, ret_reason);
                if (s != STEP_ON)
                        return s;
        }
}

static Step forward(BusFilter *g, const char **ret_reason) {
        const struct iovec unsent = { .iov_base = g->buffer + g->sent, .iov_len = g->size - g->sent };

        ssize_t n = ipc_send_bytes(g->inner, &unsent, 1, MSG_DONTWAIT, g->fd);
        if (n < 0)
                return n == -EAGAIN ? STEP_BUSY : refuse(ret_reason, "cannot forward its message to sd-bus");
        g->fd = safe_close(g->fd); /* sent with the first byte */
        g->sent += (size_t) n;
        if (g->sent < g->size)
                return STEP_BUSY;
        g->ready = false;
        if (g->authenticated)
                g->size = g->sent = 0;
        return STEP_ON;
}

static int set_waiting(BusFilter *g, bool for_peer, bool for_bus) {
        int r = sd_event_source_set_enabled(g->from_peer, for_peer ? SD_EVENT_ON : SD_EVENT_OFF);

        return r < 0 ? r : sd_event_source_set_enabled(g->to_bus, for_bus ? SD_EVENT_ON : SD_EVENT_OFF);
}

static Step step(BusFilter *g, const char **ret_reason) {
        if (!g->ready) {
                Step s = g->authenticated ? read_message(g, ret_reason) : authenticate(g, ret_reason);

                if (s != STEP_ON)
                        return s;
                g->ready = true;
        }
        return forward(g, ret_reason);
}

static int on_timeout(sd_event_source *source, uint64_t usec, void *userdata) {
        BusFilter *g = userdata;

        g->handler->refused("timed out waiting for the rest of a message", g->userdata);
        return 0;
}

/* Sets the deadline for the message in the buffer; the authentication exchange counts as one. more: messages were just
 * forwarded, so the one in the buffer is new. */
static int set_timeout(BusFilter *g, bool more) {
        bool incomplete = !g->ready && (!g->authenticated || g->size > 0);
        int r = 0;

        if (incomplete && (more || sd_event_source_get_enabled(g->timeout, NULL) == 0))
                r = sd_event_source_set_time_relative(g->timeout, MESSAGE_USEC);
        return r < 0 ? r
                     : sd_event_source_set_enabled(g->timeout, incomplete ? SD_EVENT_ONESHOT : SD_EVENT_OFF);
}

static int on_io(sd_event_source *source, int fd, uint32_t revents, void *userdata) {
        BusFilter *g = userdata;
        bool authenticated = g->authenticated;
        const char *reason = NULL;
        Step s = STEP_ON;
        unsigned n = 0;

        while (n < MESSAGES_PER_WAKEUP && (s = step(g, &reason)) == STEP_ON)
                n++;
        if (s == STEP_REFUSED) {
                g->handler->refused(reason, g->userdata);
                return 0;
        }
        if (s == STEP_END)
                (void) shutdown(g->inner, SHUT_WR);
        int r = set_waiting(g, s != STEP_END && s != STEP_BUSY, s == STEP_BUSY);
        if (r >= 0)
                r = set_timeout(g, authenticated && n > 0);
        if (r >= 0 && n > 0)
                g->handler->passed(n, g->userdata);
        return r;
}

int bus_filter_new(sd_event *event, int fd, const BusFilterHandler *handler, void *userdata, BusFilter **ret,
        int *ret_fd) {
        _cleanup_(bus_filter_freep) BusFilter *g = calloc(1, sizeof(*g));
        static const int size = INNER_BUFFER;
        int pair[2];

        if (!g)
                return -ENOMEM;
        g->handler = handler;
        g->userdata = userdata;
        g->inner = g->fd = -1;
        g->outer = fcntl(fd, F_DUPFD_CLOEXEC, 3);
        if (g->outer < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
                return -errno;
        g->inner = pair[0];
        _cleanup_close_ int for_bus = pair[1];
        if (setsockopt(g->inner, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)) < 0)
                return -errno;
        int r = sd_event_add_io(event, &g->from_peer, g->outer, EPOLLIN, on_io, g);
        if (r >= 0)
                r = sd_event_add_io(event, &g->to_bus, g->inner, EPOLLOUT, on_io, g);
        if (r >= 0)
                r = set_waiting(g, true, false);
        if (r >= 0)
                r = sd_event_add_time_relative(
                        event, &g->timeout, CLOCK_MONOTONIC, MESSAGE_USEC, USEC_PER_SEC, on_timeout, g);
        if (r < 0)
                return r;
        *ret = TAKE(g, NULL);
        *ret_fd = TAKE(for_bus, -1);
        return 0;
}

BusFilter *bus_filter_free(BusFilter *g) {
        if (!g)
                return NULL;
        sd_event_source_disable_unref(g->from_peer);
        sd_event_source_disable_unref(g->to_bus);
        sd_event_source_disable_unref(g->timeout);
        safe_close(g->fd);
        safe_close(g->inner);
        safe_close(g->outer);
        free(g);
        return NULL;
}
