/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "connection.h"
#include "basic/log.h"
#include "ipc/callback-protocol.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

/* Receives the reply of fenced-callback, which connects to guests (callback-protocol.h).
 * Returns 0 if there is no reply yet, and a negative errno if none will come. Returns 1 for a reply: either *ret_socket
 * is a non-blocking, connecting socket that the caller owns, or it is -1 and *ret_error is an errno. */
static int callback_take(int fd, int *ret_socket, int *ret_error) {
        _cleanup_close_ int received = -1;
        CallbackReply reply = {};

        int r = ipc_recv_with_fd(fd, IPC_CALLBACK_REPLY, &reply, sizeof(reply), MSG_DONTWAIT, &received);
        if (r < 0)
                return r == -EAGAIN ? 0 : r;
        if (reply.error < 0 || (reply.error == 0) != (received >= 0))
                return -EBADMSG;
        *ret_socket = TAKE(received, -1);
        *ret_error = reply.error;
        return 1;
}

typedef struct Connection {
        Slot slot; /* first: a Slot * is a Connection * */
        Listener *listener;
        ListenerSession session;
        int fd; /* -1 before the callback */
        bool awaiting_socket; /* fd is connected to fenced-callback, which will pass the guest's socket */
        bool input_ended; /* the guest has hung up or timed out */
        int udp_fd; /* borrowed from the listener. -1 for connections */
        uint32_t ifindex; /* this and the next two: of the datagram */
        uint64_t arrival_usec;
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

static ListenerPhase phase_of(const Connection *connection) {
        return session_phase(&connection->session);
}

static ExecOrigin origin_of(const Connection *connection) {
        return (ExecOrigin){
                .transport = connection->listener->options.transport->name,
                .source = connection->udp_fd >= 0 ? &connection->slot.address : NULL,
                .ifindex = connection->ifindex,
                .arrival_usec = connection->arrival_usec,
        };
}

static void connection_close(Slot *slot) {
        Connection *connection = (Connection *) slot;

        if (connection->call)
                exec_call_cancel(connection->call);
        if (connection->exec_session.connection != 0)
                exec_client_abort(connection->listener->exec, &connection->exec_session);
        sd_event_source_disable_unref(connection->deadline);
        sd_event_source_disable_unref(connection->io);
        /* close() does not hang up if the executor has a copy. */
        if (connection->fd >= 0)
                (void) shutdown(connection->fd, SHUT_RDWR);
        (void) safe_close(connection->fd);
        listener_release_slot(connection->listener, slot, connection->session.reply_size);
        session_clear(&connection->session);
        free(connection);
}

/* The steps below return 1 to continue, 0 to wait for an event, or a negative errno to close the connection. */

/* Peeks until the bytes are complete. In STEP_AWAIT the executor reads them, else we do. */
static int step_read(Connection *connection) {
        ListenerSession *session = &connection->session;
        int size = (int) session_size(session);
        ssize_t n = recv(connection->fd, session->in, (size_t) size, MSG_PEEK);

        if (n < 0 && errno != EAGAIN)
                return errno == EINTR ? 1 : -errno;
        if (n != 0 && n < size &&
                !connection->input_ended) /* wait until it is complete, or the guest hangs up */
                return setsockopt(connection->fd, SOL_SOCKET, SO_RCVLOWAT, &size, sizeof(size)) < 0 ? -errno
                                                                                                    : 0;
        if (n <= 0 || (n < size && phase_of(connection) != PHASE_PACKET)) /* port scans send nothing */
                return -ECONNRESET;
        if (n < size)
                connection->refused = REFUSED_SIZE;
        else {
                connection->input_ended = false;
                if (session_step(session) == STEP_READ)
                        (void) recv(connection->fd, session->in, (size_t) size, 0);
                connection->refused = session_received(session, listener_now(connection->listener));
        }
        if (connection->refused != 0)
                session_refuse(session, listener_now(connection->listener));
        return 1;
}

static int step_write(Connection *connection) {
        size_t size;
        const uint8_t *bytes = session_pending(&connection->session, &size);
        ssize_t n = send(connection->fd, bytes, size, MSG_NOSIGNAL);

        if (n < 0)
                return errno == EAGAIN ? 0 : errno == EINTR ? 1 : -errno;
        session_sent(&connection->session, (size_t) n, listener_now(connection->listener));
        return 1;
}

/* Shuts down our side and discards remaining input. Otherwise the kernel would answer that input with a reset, which
 * could make the guest lose the reply. */
static int step_drain(Connection *connection) {
        uint8_t scratch[4096];
        ssize_t n;

        if (shutdown(connection->fd, SHUT_WR) < 0)
                return -errno;
        do {
                n = recv(connection->fd, scratch, sizeof(scratch), 0);
                if (n > 0)
                        connection->drained += (size_t) n;
        } while (n > 0 && connection->drained < DRAIN_MAX);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
                return 0;
        return -ECONNRESET;
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata);

static int set_fd(Connection *connection, int fd) {
        int one = 1;

        connection->fd = fd;
        (void) setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
        return sd_event_add_io(connection->listener->event, &connection->io, fd, 0, on_io, connection);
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
static int await_socket(Connection *connection, int fd) {
        int own = fcntl(fd, F_DUPFD_CLOEXEC, 3);

        if (own < 0)
                return -errno;
        connection->awaiting_socket = true;
        return set_fd(connection, own);
}

/* Returns 0 if there is no reply yet or the socket is connecting, and a positive errno if the callback failed. */
static int take_socket(Connection *connection) {
        int fd, error, r = callback_take(connection->fd, &fd, &error);

        if (r < 0)
                return without_callback(connection->listener, r);
        if (r == 0)
                return 0;
        connection->listener->callback_lost = false;
        connection->awaiting_socket = false;
        connection->io = sd_event_source_disable_unref(connection->io);
        connection->fd = safe_close(connection->fd);
        return error != 0 ? error : set_fd(connection, fd);
}

/* No back-off after ECONNREFUSED or ECONNRESET: the guest is alive, and has closed its socket because another host has answered first.
 * Nor after ETIME: this host was too slow. */
static void connect_failed(Connection *connection, int error) {
        if (error != ECONNREFUSED && error != ECONNRESET && error != ETIME)
                callback_backoff_add(&connection->listener->backoff, &connection->slot.address,
                        listener_now(connection->listener));
}

static int step_connect(Connection *connection) {
        int error = 0;
        socklen_t length = sizeof(error);
        bool awaiting_socket = connection->awaiting_socket;

        if (awaiting_socket)
                error = take_socket(connection);
        else if (getsockopt(connection->fd, SOL_SOCKET, SO_ERROR, &error, &length) < 0)
                return -errno;
        if (error < 0)
                return error;
        if (error > 0) {
                connect_failed(connection, error);
                return -error;
        }
        if (awaiting_socket)
                return 0;
        session_advance(&connection->session, listener_now(connection->listener));
        return 1;
}

static void on_answer(const ExecAnswer *answer, void *userdata);

/* Protocol v1 does not say which agent has accepted a callback. An agent sends its request before it accepts. So if this one is not the
 * requester, its request is in the socket by now, and the executor ends this session when it gets that. */
static int pass_on_newer_requests(Connection *connection) {
        if (connection->udp_fd < 0)
                return 0;
        connection->slot.priority = PRIORITY_BUSY; /* or one of them might evict it */
        return connection->listener->read_queued_datagrams(connection->listener);
}

static int step_call(Connection *connection) {
        ExecClient *exec = connection->listener->exec;
        const uint8_t *in = connection->session.in;
        ExecOrigin origin = origin_of(connection);
        int r;

        if (connection->call)
                return 0;
        switch (phase_of(connection)) {
        case PHASE_OPEN:
                return exec_client_open(exec, &origin,
                        connection->udp_fd >= 0 ? connection->udp_fd : connection->fd,
                        connection->udp_fd >= 0 ? in : NULL, on_answer, connection, &connection->call);
        case PHASE_PROVE:
                return exec_client_prove(
                        exec, &connection->exec_session, in, on_answer, connection, &connection->call);
        case PHASE_COMMIT:
                r = pass_on_newer_requests(connection);
                if (r < 0)
                        return r;
                return exec_client_commit(exec, &connection->exec_session, connection->fd, on_answer,
                        connection, &connection->call);
        case PHASE_REPORT:
                return exec_client_report(exec, connection->refused, &origin, connection->fd, on_answer,
                        connection, &connection->call);
        default:
                return -EINVAL;
        }
}

static int connection_step(Connection *connection) {
        switch (session_step(&connection->session)) {
        case STEP_READ:
        case STEP_AWAIT:
                return step_read(connection);
        case STEP_WRITE:
                return step_write(connection);
        case STEP_CALL:
        case STEP_REPORT:
                return step_call(connection);
        case STEP_CONNECT:
                return step_connect(connection);
        case STEP_DRAIN:
                return step_drain(connection);
        case STEP_DONE:
                break;
        }
        return -ESHUTDOWN;
}

static int wait_for_event(Connection *connection) {
        uint64_t deadline = session_deadline(&connection->session, &connection->listener->options.limits);
        SessionStep current = session_step(&connection->session);
        int r = 0;

        connection->slot.priority =
                phase_of(connection) == PHASE_PACKET ? PRIORITY_IDLE : priorities[current];
        if (connection->io)
                r = sd_event_source_set_io_events(
                        connection->io, connection->awaiting_socket ? EPOLLIN : events[current]);
        return r < 0 ? r : listener_set_timer(connection->deadline, deadline);
}

/* Runs until the connection has to wait. May free the connection. */
static void connection_run(Connection *connection) {
        int r;

        do
                r = connection_step(connection);
        while (r > 0);
        if (r == 0)
                r = wait_for_event(connection);
        if (r < 0)
                connection_close(&connection->slot);
}

static void on_answer(const ExecAnswer *answer, void *userdata) {
        Connection *connection = userdata;
        uint64_t now = listener_now(connection->listener);
        int r = 0;

        connection->call = NULL;
        if (!answer) {
                connection_close(&connection->slot);
                return;
        }
        switch (phase_of(connection)) {
        case PHASE_OPEN:
                connection->exec_session = answer->session;
                session_advance(&connection->session, now);
                if (phase_of(connection) == PHASE_CONNECT)
                        r = await_socket(connection, answer->call_fd);
                break;
        case PHASE_PROVE:
                session_proved(&connection->session, answer->response, answer->challenge, now);
                break;
        case PHASE_REPORT:
                session_advance(&connection->session, now);
                break;
        default:
                connection->exec_session = (ExecSession){};
                r = session_committed(&connection->session, answer->reply, answer->reply_size, now);
                if (r >= 0)
                        listener_hold_reply(connection->listener, answer->reply_size);
                break;
        }
        if (r < 0)
                connection_close(&connection->slot);
        else
                connection_run(connection);
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        Connection *connection = userdata;
        SessionStep current = session_step(&connection->session);

        connection->input_ended = revents & (EPOLLRDHUP | EPOLLHUP | EPOLLERR);
        /* While the executor works, the only event is that the guest has hung up. */
        if (current == STEP_CALL || current == STEP_REPORT)
                connection_close(&connection->slot);
        else
                connection_run(connection);
        return 0;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        Connection *connection = userdata;

        if (phase_of(connection) == PHASE_PACKET) { /* report a partial packet */
                connection->input_ended = true;
                connection_run(connection);
                return 0;
        }
        if (connection->awaiting_socket)
                (void) without_callback(connection->listener, -ETIMEDOUT);
        else if (phase_of(connection) == PHASE_CONNECT)
                connect_failed(connection, ETIMEDOUT);
        connection_close(&connection->slot);
        return 0;
}

/* Creates a connection without a descriptor. Returns NULL when out of memory. */
static Connection *connection_new(Listener *l, const Address *address, int udp_fd) {
        const ListenerTransport *t = l->options.transport;
        Connection *connection = calloc(1, sizeof(*connection));

        if (!connection)
                return NULL;
        connection->slot.address = *address;
        connection->slot.destroy = connection_close;
        connection->slot.priority = PRIORITY_BUSY; /* until it waits for something */
        connection->listener = l;
        connection->fd = -1;
        connection->udp_fd = udp_fd;
        session_init(&connection->session, t->flow, t->unsigned_flow, t->kind, listener_now(l));
        connection_table_add(&l->table, &connection->slot);
        if (sd_event_add_time(l->event, &connection->deadline, CLOCK_MONOTONIC, 0, DEADLINE_ACCURACY_USEC,
                    on_deadline, connection) < 0 ||
                sd_event_source_set_enabled(connection->deadline, SD_EVENT_OFF) < 0) {
                connection_close(&connection->slot);
                return NULL;
        }
        return connection;
}

void connection_accept(Listener *l, int fd, const Address *address) {
        Connection *connection = connection_new(l, address, -1);

        if (!connection)
                (void) safe_close(fd);
        else if (set_fd(connection, fd) < 0)
                connection_close(&connection->slot);
        else
                connection_run(connection);
}

void connection_call_back(Listener *l, int udp_fd, const Datagram *d, const Sender *sender) {
        Connection *connection = connection_new(l, &sender->address, udp_fd);

        if (!connection)
                return;
        connection->ifindex = d->ifindex;
        connection->arrival_usec = d->arrival_usec;
        memcpy(connection->session.in, d->bytes, WIRE_PACKET_SIZE);
        connection_run(connection);
}
