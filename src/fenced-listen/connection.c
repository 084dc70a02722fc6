/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "connection.h"
#include "callback-client.h"
#include "log.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#define DEADLINE_ACCURACY_USEC (10 * USEC_PER_MSEC)

typedef struct Connection {
        Slot slot; /* first: a Slot * is a Connection * */
        Listener *listener;
        Session session;
        int fd; /* -1 before the callback */
        bool awaiting_socket; /* fd is connected to fenced-callback, which will pass the guest's socket */
        bool over; /* the guest has hung up or timed out */
        int udp_fd; /* borrowed from the listener. -1 for connections */
        uint32_t ifindex;
        sd_event_source *io, *deadline;
        ExecCall *call; /* pending */
        ExecSession exec_session; /* from Open to Commit's answer */
        RefusalReason refused; /* for the report */
        size_t drained;
} Connection;

static const EvictionPriority priorities[] = {
        [STEP_DONE] = PRIORITY_CLOSING,
        [STEP_READ] = PRIORITY_HANDSHAKE,
        [STEP_AWAIT] = PRIORITY_HANDSHAKE,
        [STEP_WRITE] = PRIORITY_UNREAD,
        [STEP_CALL] = PRIORITY_BUSY,
        [STEP_CONNECT] = PRIORITY_HANDSHAKE,
        [STEP_DRAIN] = PRIORITY_CLOSING,
        [STEP_REPORT] = PRIORITY_CLOSING,
};

/* A hang-up matters while the guest sends and while the executor works. In other steps, the level-triggered EPOLLRDHUP
 * would cause a busy loop. */
static const uint32_t events[] = {
        [STEP_READ] = EPOLLIN | EPOLLRDHUP,
        [STEP_AWAIT] = EPOLLIN | EPOLLRDHUP,
        [STEP_WRITE] = EPOLLOUT,
        [STEP_CALL] = EPOLLRDHUP,
        [STEP_CONNECT] = EPOLLOUT,
        [STEP_DRAIN] = EPOLLIN,
        [STEP_REPORT] = 0,
};

static Phase phase(const Connection *p) {
        return session_phase(&p->session);
}

static ExecOrigin origin(const Connection *p) {
        return (ExecOrigin){
                .transport = p->listener->options.transport->name,
                .source = p->udp_fd >= 0 ? &p->slot.address : NULL,
                .ifindex = p->ifindex,
        };
}

static void connection_close(Slot *slot) {
        Connection *p = (Connection *) slot;

        if (p->call)
                exec_call_cancel(p->call);
        if (p->exec_session.connection != 0)
                exec_client_abort(p->listener->exec, &p->exec_session);
        sd_event_source_disable_unref(p->deadline);
        sd_event_source_disable_unref(p->io);
        /* close() does not hang up if the executor has a copy. */
        if (p->fd >= 0)
                (void) shutdown(p->fd, SHUT_RDWR);
        (void) safe_close(p->fd);
        listener_release_slot(p->listener, slot, p->session.reply_size);
        session_clear(&p->session);
        free(p);
}

/* The steps below return 1 to continue, 0 to wait for an event, or a negative errno to close the connection. */

/* Peeks until the bytes are complete. In STEP_AWAIT the executor reads them, else we do. */
static int step_read(Connection *p) {
        Session *c = &p->session;
        int size = (int) session_size(c);
        ssize_t n = recv(p->fd, c->in, (size_t) size, MSG_PEEK);

        if (n < 0 && errno != EAGAIN)
                return errno == EINTR ? 1 : -errno;
        if (n != 0 && n < size && !p->over) /* wait until it is complete, or the guest hangs up */
                return setsockopt(p->fd, SOL_SOCKET, SO_RCVLOWAT, &size, sizeof(size)) < 0 ? -errno : 0;
        if (n <= 0 || (n < size && phase(p) != PHASE_PACKET)) /* port scans send nothing */
                return -ECONNRESET;
        if (n < size)
                p->refused = REFUSED_SIZE;
        else {
                p->over = false;
                if (session_step(c) == STEP_READ)
                        (void) recv(p->fd, c->in, (size_t) size, 0);
                p->refused = session_received(c, listener_now(p->listener));
        }
        if (p->refused != 0)
                session_refuse(c, listener_now(p->listener));
        return 1;
}

static int step_write(Connection *p) {
        size_t size;
        const uint8_t *bytes = session_pending(&p->session, &size);
        ssize_t n = send(p->fd, bytes, size, MSG_NOSIGNAL);

        if (n < 0)
                return errno == EAGAIN ? 0 : errno == EINTR ? 1 : -errno;
        session_sent(&p->session, (size_t) n, listener_now(p->listener));
        return 1;
}

/* Shuts down our side and discards remaining input. Otherwise the kernel would answer that input with a reset, which
 * could make the guest lose the reply. */
static int step_drain(Connection *p) {
        uint8_t scratch[4096];
        ssize_t n;

        if (shutdown(p->fd, SHUT_WR) < 0)
                return -errno;
        do {
                n = recv(p->fd, scratch, sizeof(scratch), 0);
                if (n > 0)
                        p->drained += (size_t) n;
        } while (n > 0 && p->drained < DRAIN_MAX);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
                return 0;
        return -ECONNRESET;
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata);

static int set_fd(Connection *p, int fd) {
        int one = 1;

        p->fd = fd;
        (void) setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
        return sd_event_add_io(p->listener->event, &p->io, fd, 0, on_io, p);
}

/* Logs once, not for each request. No back-off, because the guest is not at fault. */
static int without_callback(Listener *l, int error) {
        if (!l->callback_lost)
                log_error_errno(error,
                        "Cannot call guests back: no reply from fence-virt-callback.service: %m. See its log");
        l->callback_lost = true;
        return error;
}

/* fenced-callback will answer on fd. */
static int await_socket(Connection *p, int fd) {
        int own = fcntl(fd, F_DUPFD_CLOEXEC, 3);

        if (own < 0)
                return -errno;
        p->awaiting_socket = true;
        return set_fd(p, own);
}

/* Returns 0 if there is no reply yet or the socket is connecting, and a positive errno if the callback failed. */
static int take_socket(Connection *p) {
        int fd, error, r = callback_take(p->fd, &fd, &error);

        if (r < 0)
                return without_callback(p->listener, r);
        if (r == 0)
                return 0;
        p->listener->callback_lost = false;
        p->awaiting_socket = false;
        p->io = sd_event_source_disable_unref(p->io);
        p->fd = safe_close(p->fd);
        return error != 0 ? error : set_fd(p, fd);
}

/* No back-off after ECONNREFUSED: the guest is alive, and another host has answered first. */
static void connect_failed(Connection *p, int error) {
        if (error != ECONNREFUSED)
                callback_backoff_add(&p->listener->backoff, &p->slot.address, listener_now(p->listener));
}

static int step_connect(Connection *p) {
        int error = 0;
        socklen_t length = sizeof(error);
        bool awaiting_socket = p->awaiting_socket;

        if (awaiting_socket)
                error = take_socket(p);
        else if (getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &error, &length) < 0)
                return -errno;
        if (error < 0)
                return error;
        if (error > 0) {
                connect_failed(p, error);
                return -error;
        }
        if (awaiting_socket)
                return 0;
        session_advance(&p->session, listener_now(p->listener));
        return 1;
}

static void on_answer(const ExecAnswer *answer, void *userdata);

static int step_call(Connection *p) {
        ExecClient *exec = p->listener->exec;
        const uint8_t *in = p->session.in;
        ExecOrigin o = origin(p);

        if (p->call)
                return 0;
        switch (phase(p)) {
        case PHASE_OPEN:
                return exec_client_open(exec, &o, p->udp_fd >= 0 ? p->udp_fd : p->fd,
                        p->udp_fd >= 0 ? in : NULL, on_answer, p, &p->call);
        case PHASE_PROVE:
                return exec_client_prove(exec, &p->exec_session, in, on_answer, p, &p->call);
        case PHASE_COMMIT:
                return exec_client_commit(exec, &p->exec_session, p->fd, on_answer, p, &p->call);
        case PHASE_REPORT:
                return exec_client_report(exec, p->refused, &o, p->fd, on_answer, p, &p->call);
        default:
                return -EINVAL;
        }
}

static int step(Connection *p) {
        switch (session_step(&p->session)) {
        case STEP_READ:
        case STEP_AWAIT:
                return step_read(p);
        case STEP_WRITE:
                return step_write(p);
        case STEP_CALL:
        case STEP_REPORT:
                return step_call(p);
        case STEP_CONNECT:
                return step_connect(p);
        case STEP_DRAIN:
                return step_drain(p);
        case STEP_DONE:
                break;
        }
        return -ESHUTDOWN;
}

static int wait_for_event(Connection *p) {
        uint64_t deadline = session_deadline(&p->session, &p->listener->options.limits);
        SessionStep current = session_step(&p->session);
        int r = 0;

        p->slot.priority = phase(p) == PHASE_PACKET ? PRIORITY_IDLE : priorities[current];
        if (p->io)
                r = sd_event_source_set_io_events(p->io, p->awaiting_socket ? EPOLLIN : events[current]);
        return r < 0 ? r : listener_set_timer(p->deadline, deadline);
}

/* Runs until the connection has to wait. May free the connection. */
static void run(Connection *p) {
        int r;

        do
                r = step(p);
        while (r > 0);
        if (r == 0)
                r = wait_for_event(p);
        if (r < 0)
                connection_close(&p->slot);
}

static void on_answer(const ExecAnswer *answer, void *userdata) {
        Connection *p = userdata;
        uint64_t now = listener_now(p->listener);
        int r = 0;

        p->call = NULL;
        if (!answer) {
                connection_close(&p->slot);
                return;
        }
        switch (phase(p)) {
        case PHASE_OPEN:
                p->exec_session = answer->session;
                session_advance(&p->session, now);
                if (phase(p) == PHASE_CONNECT)
                        r = await_socket(p, answer->call_fd);
                break;
        case PHASE_PROVE:
                session_proved(&p->session, answer->response, answer->challenge, now);
                break;
        case PHASE_REPORT:
                session_advance(&p->session, now);
                break;
        default:
                p->exec_session = (ExecSession){};
                r = session_committed(&p->session, answer->reply, answer->reply_size, now);
                if (r >= 0)
                        listener_hold_reply(p->listener, answer->reply_size);
                break;
        }
        if (r < 0)
                connection_close(&p->slot);
        else
                run(p);
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        Connection *p = userdata;
        SessionStep current = session_step(&p->session);

        p->over = revents & (EPOLLRDHUP | EPOLLHUP | EPOLLERR);
        /* While the executor works, the only event is that the guest has hung up. */
        if (current == STEP_CALL || current == STEP_REPORT)
                connection_close(&p->slot);
        else
                run(p);
        return 0;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        Connection *p = userdata;

        if (phase(p) == PHASE_PACKET) { /* report a partial packet */
                p->over = true;
                run(p);
                return 0;
        }
        if (p->awaiting_socket)
                (void) without_callback(p->listener, -ETIMEDOUT);
        else if (phase(p) == PHASE_CONNECT)
                connect_failed(p, ETIMEDOUT);
        connection_close(&p->slot);
        return 0;
}

/* Creates a connection without a descriptor. Returns NULL when out of memory. */
static Connection *connection_new(Listener *l, const Address *address, int udp_fd) {
        const Transport *t = l->options.transport;
        Connection *p = calloc(1, sizeof(*p));

        if (!p)
                return NULL;
        p->slot.address = *address;
        p->slot.destroy = connection_close;
        p->slot.priority = PRIORITY_BUSY; /* until it waits for something */
        p->listener = l;
        p->fd = -1;
        p->udp_fd = udp_fd;
        session_init(&p->session, t->flow, t->unsigned_flow, t->kind, listener_now(l));
        connection_table_add(&l->table, &p->slot);
        if (sd_event_add_time(l->event, &p->deadline, CLOCK_MONOTONIC, 0, DEADLINE_ACCURACY_USEC,
                    on_deadline, p) < 0 ||
                sd_event_source_set_enabled(p->deadline, SD_EVENT_OFF) < 0) {
                connection_close(&p->slot);
                return NULL;
        }
        return p;
}

void connection_accept(Listener *l, int fd, const Address *address) {
        Connection *p = connection_new(l, address, -1);

        if (!p)
                (void) safe_close(fd);
        else if (set_fd(p, fd) < 0)
                connection_close(&p->slot);
        else
                run(p);
}

void connection_call_back(Listener *l, int udp_fd, const Datagram *d) {
        Connection *p = connection_new(l, &d->source, udp_fd);

        if (!p)
                return;
        p->ifindex = d->ifindex;
        memcpy(p->session.in, d->bytes, WIRE_PACKET_SIZE);
        run(p);
}
