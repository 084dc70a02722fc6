/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "exec-client.h"
#include "basic/log.h"
#include "basic/unix-connect.h"

#include <sys/queue.h>
#include <systemd/sd-bus.h>

#define INTERFACE_LOCAL "org.freedesktop.DBus.Local" /* sd-bus itself */

/* Connects without blocking and attaches to the event loop. `handler` sees every message. The first one is Connected:
 * from then on, sending descriptors does not block. The last one is Disconnected: the handlers of all sent calls have
 * run. Fails with -EAGAIN if the executor's backlog is full. */
static int open_bus(
        sd_event *event, const char *path, sd_bus_message_handler_t handler, void *userdata, sd_bus **ret) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = NULL;
        _cleanup_close_ int fd = unix_connect(path, SOCK_STREAM | SOCK_NONBLOCK);

        if (fd < 0)
                return fd;
        int r = sd_bus_new(&bus);
        if (r < 0)
                return r;
        r = sd_bus_set_fd(bus, fd, fd);
        if (r < 0)
                return r;
        fd = -1; /* the bus closes it */
        r = sd_bus_set_connected_signal(bus, true);
        if (r < 0)
                return r;
        r = sd_bus_add_filter(bus, NULL, handler, userdata);
        if (r < 0)
                return r;
        r = sd_bus_start(bus);
        if (r < 0)
                return r;
        r = sd_bus_attach_event(bus, event, SD_EVENT_PRIORITY_NORMAL);
        if (r < 0)
                return r;
        *ret = TAKE(bus, NULL);
        return 0;
}

static int append_source(sd_bus_message *m, const Address *source) {
        int r = sd_bus_message_open_container(m, 'e', "sv");

        if (r < 0)
                return r;
        r = sd_bus_message_append(m, "s", ORIGIN_SOURCE);
        if (r < 0)
                return r;
        r = sd_bus_message_open_container(m, 'v', "ay");
        if (r < 0)
                return r;
        r = sd_bus_message_append_array(m, 'y', source->bytes, address_size(source));
        if (r < 0)
                return r;
        r = sd_bus_message_close_container(m);
        if (r < 0)
                return r;
        return sd_bus_message_close_container(m);
}

static int append_origin(sd_bus_message *m, const ExecOrigin *origin) {
        if (!origin->source)
                return sd_bus_message_append(m, "a{sv}", 1, ORIGIN_TRANSPORT, "s", origin->transport);

        int r = sd_bus_message_open_container(m, 'a', "{sv}");
        if (r < 0)
                return r;
        r = sd_bus_message_append(m, "{sv}{sv}{sv}", ORIGIN_TRANSPORT, "s", origin->transport,
                ORIGIN_IFINDEX, "u", origin->ifindex, ORIGIN_ARRIVAL, "t", origin->arrival_usec);
        if (r < 0)
                return r;
        r = append_source(m, origin->source);
        if (r < 0)
                return r;
        return sd_bus_message_close_container(m);
}

/* These parse a reply. *ret points into the message. */

static int parse_open(sd_bus_message *m, ExecAnswer *ret) {
        int r = sd_bus_message_read(m, "t", &ret->session.id);

        if (r < 0 || sd_bus_message_at_end(m, true) != 0)
                return r;
        return sd_bus_message_read(m, "h", &ret->call_fd);
}

static int parse_prove(sd_bus_message *m, ExecAnswer *ret) {
        const void *response, *challenge;
        size_t n_response = 0, n_challenge = 0;
        int r = sd_bus_message_read_array(m, 'y', &response, &n_response);

        if (r < 0)
                return r;
        r = sd_bus_message_read_array(m, 'y', &challenge, &n_challenge);
        if (r < 0)
                return r;
        if (n_response != WIRE_MAC_SIZE || n_challenge != WIRE_CHALLENGE_SIZE)
                return -EBADMSG;
        ret->response = response;
        ret->challenge = challenge;
        return 0;
}

static int parse_commit(sd_bus_message *m, ExecAnswer *ret) {
        return sd_bus_message_read_array(m, 'y', &ret->reply, &ret->reply_size);
}

/* A broken connection is kept until sd-bus has failed its calls, while its successor is already in use. */
typedef struct ExecConnection {
        ExecClient *client;
        sd_bus *bus;
        uint64_t id;
        bool ready; /* authenticated. Before that, sending a descriptor would block */
        TAILQ_HEAD(ExecCallList, ExecCall) calls;
        TAILQ_ENTRY(ExecConnection) connections;
} ExecConnection;

struct ExecClient {
        sd_event *event;
        char *path;
        ExecConnection *current; /* NULL before the first call */
        TAILQ_HEAD(ConnectionList, ExecConnection) connections;
        uint64_t last_id;
        unsigned n_calls, n_reports;
        bool warned; /* a failure was logged; reset by an answer */
};

typedef struct ExecMethod {
        uint64_t timeout_usec; /* also ends cancelled calls that a hung executor never answers */
        int (*parse)(sd_bus_message *m, ExecAnswer *ret); /* NULL: the reply is empty */
} ExecMethod;

struct ExecCall {
        ExecConnection *connection;
        TAILQ_ENTRY(ExecCall) calls;
        const ExecMethod *method;
        uint64_t since_usec; /* the start of its time limit (CLOCK_MONOTONIC) */
        sd_bus_message *unsent; /* until the connection is ready */
        sd_bus_slot *slot;
        ExecHandler handler; /* NULL: the answer is ignored */
        void *userdata;
};

#define SHORT_CALL_USEC (30 * USEC_PER_SEC)

static const ExecMethod method_open = { SHORT_CALL_USEC, parse_open };
static const ExecMethod method_prove = { SHORT_CALL_USEC, parse_prove };
static const ExecMethod method_commit = { UINT64_MAX, parse_commit };
static const ExecMethod method_report = { SHORT_CALL_USEC };

static void call_free(ExecCall *call) {
        ExecClient *c = call->connection->client;

        TAILQ_REMOVE(&call->connection->calls, call, calls);
        c->n_calls--;
        if (call->method == &method_report)
                c->n_reports--;
        sd_bus_slot_unref(call->slot);
        sd_bus_message_unref(call->unsent);
        free(call);
}

static void connection_free(ExecConnection *connection) {
        ExecClient *c = connection->client;

        while (!TAILQ_EMPTY(&connection->calls))
                call_free(TAILQ_FIRST(&connection->calls));
        TAILQ_REMOVE(&c->connections, connection, connections);
        if (c->current == connection)
                c->current = NULL;
        if (connection->bus) {
                (void) sd_bus_detach_event(connection->bus);
                sd_bus_close_unref(connection->bus);
        }
        free(connection);
}
DEFINE_CLEANUP(ExecConnection *, connection_free);

/* Only the first of consecutive failures is logged as an error. */
static void log_failure(ExecClient *c, const char *why) {
        log_full(c->warned ? LOG_DEBUG : LOG_ERR, "No answer from fence-virt-exec.service: %s", why);
        c->warned = true;
}

/* Without a handler, sd-bus asks for no reply. */
static void abort_session(ExecConnection *connection, uint64_t id) {
        int r = sd_bus_call_method_async(
                connection->bus, NULL, NULL, BUS_PATH, BUS_INTERFACE, "Abort", NULL, NULL, "t", id);

        if (r < 0)
                log_full_errno(LOG_DEBUG, r, "Cannot abort a session: %m");
}

/* Frees the call, then calls its handler. */
static void call_finish(ExecCall *call, const ExecAnswer *answer) {
        ExecHandler handler = call->handler;
        void *userdata = call->userdata;

        if (!handler && answer && call->method == &method_open)
                abort_session(call->connection, answer->session.id);
        call_free(call);
        if (handler)
                handler(answer, userdata);
}

static int on_reply(sd_bus_message *m, void *userdata, sd_bus_error *ret_error) {
        ExecCall *call = userdata;
        ExecClient *c = call->connection->client;
        const sd_bus_error *error = sd_bus_message_get_error(m);
        ExecAnswer answer = { .session.connection = call->connection->id, .call_fd = -1 };
        bool understood = !error && (!call->method->parse || call->method->parse(m, &answer) >= 0);
        bool refused = error && sd_bus_error_has_names(error, BUS_ERROR_REFUSED, BUS_ERROR_DUPLICATE);

        if (understood || refused)
                c->warned = false;
        else
                log_failure(c, error && error->message ? error->message : "malformed");
        call_finish(call, understood ? &answer : NULL);
        return 1;
}

/* The waits for the connection and for an earlier request count too. An agent on a channel may have given up meanwhile,
 * without a sign that we could see. */
static int call_send(ExecCall *call, sd_bus_message *m) {
        uint64_t timeout = call->method->timeout_usec, waited = now_monotonic() - call->since_usec;

        if (waited >= timeout)
                return -ETIMEDOUT;
        if (timeout != UINT64_MAX)
                timeout -= waited;
        return sd_bus_call_async(call->connection->bus, &call->slot, m, on_reply, call, timeout);
}

static ExecCall *first_unsent(ExecConnection *connection) {
        ExecCall *call;

        TAILQ_FOREACH(call, &connection->calls, calls)
                if (call->unsent)
                        return call;
        return NULL;
}

static void connection_ready(ExecConnection *connection) {
        ExecCall *call;

        connection->ready = true;
        while ((call = first_unsent(connection))) {
                _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = TAKE(call->unsent, NULL);
                int r = call_send(call, m);

                if (r < 0) {
                        log_failure(connection->client, strerror(-r));
                        call_finish(call, NULL);
                }
        }
}

/* sd-bus has failed the calls that were sent. This fails the unsent ones. */
static void connection_lost(ExecConnection *connection) {
        if (connection->client->current == connection)
                connection->client->current = NULL;
        while (!TAILQ_EMPTY(&connection->calls))
                call_finish(TAILQ_FIRST(&connection->calls), NULL);
        connection_free(connection);
}

static int on_message(sd_bus_message *m, void *userdata, sd_bus_error *ret_error) {
        ExecConnection *connection = userdata;

        if (sd_bus_message_is_signal(m, INTERFACE_LOCAL, "Connected") > 0)
                connection_ready(connection);
        else if (sd_bus_message_is_signal(m, INTERFACE_LOCAL, "Disconnected") > 0)
                connection_lost(connection);
        return 0;
}

static int connect_anew(ExecClient *c) {
        _cleanup_(connection_freep) ExecConnection *connection = calloc(1, sizeof(*connection));
        int r;

        if (!connection)
                return -ENOMEM;
        connection->client = c;
        connection->id = ++c->last_id;
        TAILQ_INIT(&connection->calls);
        TAILQ_INSERT_TAIL(&c->connections, connection, connections);
        r = open_bus(c->event, c->path, on_message, connection, &connection->bus);
        if (r < 0)
                return r;
        c->current = TAKE(connection, NULL);
        return 0;
}

static bool is_connected(const ExecClient *c) {
        return c->current && sd_bus_is_open(c->current->bus) > 0;
}

/* Begins a call on c->current. Connects first if necessary. */
static int begin_call(ExecClient *c, const char *method, sd_bus_message **ret) {
        uint64_t queued = 0;

        if (c->n_calls >= EXEC_CALLS_MAX)
                return -EBUSY;
        if (!is_connected(c)) {
                int r;

                c->current = NULL; /* on_message() frees the broken connection */
                r = connect_anew(c);
                if (r < 0) {
                        log_failure(c, strerror(-r));
                        return r;
                }
        }
        if (sd_bus_get_n_queued_write(c->current->bus, &queued) >= 0 && queued >= EXEC_QUEUE_MAX)
                return -ENOBUFS;
        return sd_bus_message_new_method_call(c->current->bus, ret, NULL, BUS_PATH, BUS_INTERFACE, method);
}

static bool is_alive(const ExecClient *c, const ExecSession *session) {
        return is_connected(c) && c->current->id == session->connection;
}

/* Begins a call whose first argument is the session. The caller frees *m, also on failure. */
static int begin_session_call(
        const ExecClient *c, const ExecSession *session, const char *method, sd_bus_message **m) {
        if (!is_alive(c, session))
                return -ESTALE;
        int r = sd_bus_message_new_method_call(c->current->bus, m, NULL, BUS_PATH, BUS_INTERFACE, method);
        if (r < 0)
                return r;
        return sd_bus_message_append(*m, "t", session->id);
}

/* Sends the message on the current connection, or keeps it until the connection is ready. */
static int call_new(ExecClient *c, const ExecMethod *method, sd_bus_message *m, uint64_t arrival_usec,
        ExecHandler handler, void *userdata, ExecCall **ret) {
        ExecCall *call = malloc(sizeof(*call));
        int r = 0;

        if (!call)
                return -ENOMEM;
        *call = (ExecCall){ .connection = c->current,
                .method = method,
                .since_usec = arrival_usec ?: now_monotonic(),
                .handler = handler,
                .userdata = userdata };
        TAILQ_INSERT_TAIL(&c->current->calls, call, calls);
        c->n_calls++;
        c->n_reports += method == &method_report;
        if (c->current->ready)
                r = call_send(call, m);
        else
                call->unsent = sd_bus_message_ref(m);
        if (r < 0) {
                log_failure(c, strerror(-r));
                call_free(call);
                return r;
        }
        *ret = call;
        return 0;
}

int exec_client_open(ExecClient *c, const ExecOrigin *origin, int evidence_fd, const uint8_t *datagram,
        ExecHandler handler, void *userdata, ExecCall **ret_call) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        int r = begin_call(c, datagram ? "OpenDatagram" : "Open", &m);

        if (r < 0)
                return r;
        if (datagram)
                r = sd_bus_message_append_array(m, 'y', datagram, WIRE_PACKET_SIZE);
        if (r < 0)
                return r;
        r = sd_bus_message_append(m, "h", evidence_fd);
        if (r < 0)
                return r;
        r = append_origin(m, origin);
        if (r < 0)
                return r;
        return call_new(c, &method_open, m, origin->arrival_usec, handler, userdata, ret_call);
}

int exec_client_prove(ExecClient *c, const ExecSession *session,
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], ExecHandler handler, void *userdata,
        ExecCall **ret_call) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        int r = begin_session_call(c, session, "Prove", &m);

        if (r < 0)
                return r;
        r = sd_bus_message_append_array(m, 'y', guest_challenge, WIRE_CHALLENGE_SIZE);
        if (r < 0)
                return r;
        return call_new(c, &method_prove, m, 0, handler, userdata, ret_call);
}

int exec_client_commit(ExecClient *c, const ExecSession *session, int peer_fd, ExecHandler handler,
        void *userdata, ExecCall **ret_call) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        int r = begin_session_call(c, session, "Commit", &m);

        if (r < 0)
                return r;
        r = sd_bus_message_append(m, "h", peer_fd);
        if (r < 0)
                return r;
        return call_new(c, &method_commit, m, 0, handler, userdata, ret_call);
}

int exec_client_report(ExecClient *c, RefusalReason reason, const ExecOrigin *origin, int evidence_fd,
        ExecHandler handler, void *userdata, ExecCall **ret_call) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        int r = c->n_reports < EXEC_REPORTS_MAX ? begin_call(c, "Report", &m) : -EBUSY;

        if (r < 0)
                return r;
        r = sd_bus_message_append(m, "yh", (uint8_t) reason, evidence_fd);
        if (r < 0)
                return r;
        r = append_origin(m, origin);
        if (r < 0)
                return r;
        return call_new(c, &method_report, m, 0, handler, userdata, ret_call);
}

void exec_call_cancel(ExecCall *call) {
        if (call->unsent || call->method == &method_prove || call->method == &method_commit)
                call_free(call);
        else
                call->handler = NULL; /* Open may still return a session, and Report still counts */
}

void exec_client_abort(ExecClient *c, const ExecSession *session) {
        if (is_alive(c, session))
                abort_session(c->current, session->id);
}

unsigned exec_client_outstanding(const ExecClient *c) {
        return c->n_calls;
}

int exec_client_new(sd_event *event, const char *path, ExecClient **ret) {
        _cleanup_(exec_client_freep) ExecClient *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        TAILQ_INIT(&c->connections);
        c->event = sd_event_ref(event);
        c->path = strdup(path);
        if (!c->path)
                return -ENOMEM;
        *ret = TAKE(c, NULL);
        return 0;
}

void exec_client_free(ExecClient *c) {
        if (!c)
                return;
        while (!TAILQ_EMPTY(&c->connections))
                connection_free(TAILQ_FIRST(&c->connections));
        sd_event_unref(c->event);
        free(c->path);
        free(c);
}
