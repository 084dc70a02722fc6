/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "broker.h"
#include "basic/hash.h"
#include "basic/names.h"
#include "basic/socket-address.h"

/* Debian 12 has librabbitmq 0.11, which has only these names. Later versions keep them, with a #warning. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wcpp"
#include <amqp.h>
#include <amqp_framing.h>
#include <amqp_ssl_socket.h>
#pragma GCC diagnostic pop

#include <netinet/in.h>
#include <stdio.h>

#define EXCHANGE "fence-virt"
#define ALL      "all"
/* Old messages are useless, and a hung host must not fill the broker. */
#define EXPIRATION_MSEC "30000"
/* A healthy broker confirms a message within a millisecond. */
#define CONFIRM_TIMEOUT_USEC (4 * USEC_PER_SEC)

enum {
        CHANNEL = 1,
        HEARTBEAT_SEC = 5, /* the broker deletes the queue after two missed heartbeats */
        WAITING_MAX = 64, /* messages that the broker has not confirmed */
        QUEUE_MAX = 10000,
        FRAME_MAX = 131072,
};

static const struct timeval io_timeout = { .tv_sec = 3 }, none = {};

struct Broker {
        amqp_connection_state_t connection;
        amqp_message_t message; /* backs the last BrokerEvent */
        bool has_message, lost;
        uint64_t n_sent, n_confirmed;
        uint64_t unconfirmed_usec; /* start of the wait for the next confirmation */
};

/* --- errors --- */

static int set_error(char *why, int error, const char *what, const char *reason, size_t n) {
        (void) snprintf(why, BROKER_WHY_SIZE, "%s%s%.*s", what, n > 0 ? ": " : "", (int) n, reason);
        return -error;
}

static int set_status_error(char *why, const char *what, int status) {
        const char *reason = amqp_error_string2(status);

        return set_error(why, ENOTCONN, what, reason, strlen(reason));
}

/* Reports the reply text of channel.close or connection.close. */
static int set_close_error(char *why, const char *what, const amqp_method_t *m) {
        const amqp_channel_close_t *channel = m->decoded;
        const amqp_connection_close_t *connection = m->decoded;
        bool is_channel = m->id == AMQP_CHANNEL_CLOSE_METHOD;

        if (!is_channel && m->id != AMQP_CONNECTION_CLOSE_METHOD)
                return set_error(why, ENOTCONN, what, "", 0);
        const amqp_bytes_t *text = is_channel ? &channel->reply_text : &connection->reply_text;
        int code = is_channel ? channel->reply_code : 0;
        int error = code == AMQP_RESOURCE_LOCKED  ? EADDRINUSE
                    : code == AMQP_ACCESS_REFUSED ? EPERM
                                                  : ENOTCONN;
        return set_error(why, error, what, text->bytes, text->len);
}

static int check(char *why, const char *what, amqp_rpc_reply_t r) {
        return r.reply_type == AMQP_RESPONSE_NORMAL ? 0
               : r.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION
                       ? set_close_error(why, what, &r.reply)
                       : set_status_error(why, what, r.library_error);
}

/* --- connecting --- */

static int open_socket(Broker *b, const Settings *settings, struct amqp_connection_info *at, char *why) {
        amqp_socket_t *s = amqp_ssl_socket_new(b->connection);

        if (!s)
                return set_error(why, ENOMEM, "out of memory", "", 0);
        int r = amqp_ssl_socket_set_ssl_versions(s, AMQP_TLSv1_2, AMQP_TLSvLATEST);
        if (r == AMQP_STATUS_OK)
                r = amqp_ssl_socket_set_cacert(s, settings->ca_file);
        if (r != AMQP_STATUS_OK)
                return set_status_error(why, settings->ca_file, r);
        if (settings->certificate[0])
                r = amqp_ssl_socket_set_key(s, settings->certificate, settings->certificate);
        if (r != AMQP_STATUS_OK)
                return set_status_error(why, AMQP_CERTIFICATE, r);
        r = amqp_socket_open_noblock(s, at->host, at->port, &io_timeout);
        if (r == AMQP_STATUS_OK)
                return 0;
        (void) set_status_error(why, "the broker cannot be reached", r);
        return r == AMQP_STATUS_SSL_PEER_VERIFY_FAILED || r == AMQP_STATUS_SSL_HOSTNAME_VERIFY_FAILED
                       ? -EKEYREJECTED
                       : -EHOSTUNREACH;
}

static int log_in(Broker *b, const Settings *settings, const struct amqp_connection_info *at, char *why) {
        amqp_rpc_reply_t r =
                settings->password.text[0]
                        ? amqp_login(b->connection, at->vhost, 0, FRAME_MAX, HEARTBEAT_SEC,
                                  AMQP_SASL_METHOD_PLAIN, settings->user, settings->password.text)
                        : amqp_login(b->connection, at->vhost, 0, FRAME_MAX, HEARTBEAT_SEC,
                                  AMQP_SASL_METHOD_EXTERNAL, settings->name /* ignored */);

        return check(why, "the broker refused the login", r) < 0 ? -EACCES : 0;
}

static amqp_bytes_t text(const char *s) {
        return amqp_cstring_bytes(s);
}

static void write_key(uint32_t node, char ret[static 16]) {
        (void) snprintf(ret, 16, node > 0 ? "to.%08x" : ALL, node);
}

static int bind_queue(Broker *b, const char *queue, uint32_t node, char *why) {
        char key[16];

        write_key(node, key);
        (void) amqp_queue_bind(
                b->connection, CHANNEL, text(queue), text(EXCHANGE), text(key), amqp_empty_table);
        return check(why, "queue.bind failed on the broker", amqp_get_rpc_reply(b->connection));
}

static int make_queue(Broker *b, const char *name, char *why) {
        amqp_table_entry_t most = { .key = text("x-max-length"),
                .value = { .kind = AMQP_FIELD_KIND_I32, .value.i32 = QUEUE_MAX } };
        const amqp_table_t arguments = { .num_entries = 1, .entries = &most };
        amqp_connection_state_t c = b->connection;
        char queue[256];

        (void) snprintf(queue, sizeof(queue), "fence-virt.%.200s", name);
        (void) amqp_exchange_declare(
                c, CHANNEL, text(EXCHANGE), text("topic"), false, true, false, false, amqp_empty_table);
        int r = check(why, "exchange.declare failed for " EXCHANGE, amqp_get_rpc_reply(c));
        if (r < 0)
                return r;
        (void) amqp_queue_declare(c, CHANNEL, text(queue), false, false, true, true, arguments);
        r = check(why, "queue.declare failed on the broker", amqp_get_rpc_reply(c));
        if (r < 0)
                return r;
        r = bind_queue(b, queue, node_number(name), why);
        if (r < 0)
                return r;
        r = bind_queue(b, queue, 0, why);
        if (r < 0)
                return r;
        (void) amqp_basic_consume(
                c, CHANNEL, text(queue), amqp_empty_bytes, false, true, true, amqp_empty_table);
        return check(why, "basic.consume failed on the broker", amqp_get_rpc_reply(c));
}

static int set_up(Broker *b, const Settings *settings, char *why) {
        struct amqp_connection_info at;
        char url[4096];

        COPY_STRING(url, settings->url);
        if (amqp_parse_url(url, &at) != AMQP_STATUS_OK)
                return set_error(why, EINVAL, "invalid broker URL", settings->url, strlen(settings->url));
        b->connection = amqp_new_connection();
        if (!b->connection || amqp_set_handshake_timeout(b->connection, &io_timeout) != AMQP_STATUS_OK ||
                amqp_set_rpc_timeout(b->connection, &io_timeout) != AMQP_STATUS_OK)
                return set_error(why, ENOMEM, "out of memory", "", 0);
        int r = open_socket(b, settings, &at, why);
        if (r < 0)
                return r;
        r = log_in(b, settings, &at, why);
        if (r < 0)
                return r;
        (void) amqp_channel_open(b->connection, CHANNEL);
        r = check(why, "channel.open failed", amqp_get_rpc_reply(b->connection));
        if (r < 0)
                return r;
        (void) amqp_confirm_select(b->connection, CHANNEL);
        r = check(why, "confirm.select failed on the broker", amqp_get_rpc_reply(b->connection));
        return r < 0 ? r : make_queue(b, settings->name, why);
}

Broker *broker_free(Broker *b) {
        if (!b)
                return NULL;
        if (b->has_message)
                amqp_destroy_message(&b->message);
        if (b->connection && !b->lost) {
                (void) amqp_channel_close(b->connection, CHANNEL, AMQP_REPLY_SUCCESS);
                (void) amqp_connection_close(b->connection, AMQP_REPLY_SUCCESS);
        }
        if (b->connection)
                (void) amqp_destroy_connection(b->connection);
        free(b);
        return NULL;
}

int broker_connect(const Settings *settings, Broker **ret, char why[static BROKER_WHY_SIZE]) {
        Broker *b = calloc(1, sizeof(*b));

        if (!b)
                return set_error(why, ENOMEM, "out of memory", "", 0);
        int r = set_up(b, settings, why);
        b->lost = r < 0;
        *ret = b->lost ? broker_free(b) : b;
        return r;
}

/* --- messages --- */

bool broker_is_local(const Broker *b) {
        SocketAddress own = {}, peer = {};

        if (getsockname(broker_fd(b), &own.any, &(socklen_t){ sizeof(own) }) < 0 ||
                getpeername(broker_fd(b), &peer.any, &(socklen_t){ sizeof(peer) }) < 0)
                return false;
        if (peer.any.sa_family == AF_INET6)
                return IN6_ARE_ADDR_EQUAL(&own.ipv6.sin6_addr, &peer.ipv6.sin6_addr);
        return own.ipv4.sin_addr.s_addr == peer.ipv4.sin_addr.s_addr ||
               ntohl(peer.ipv4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

int broker_fd(const Broker *b) {
        return amqp_get_sockfd(b->connection);
}

static bool has_unconfirmed(const Broker *b) {
        return b->n_sent > b->n_confirmed;
}

/* librabbitmq sends heartbeats only when it is called. */
int broker_poll_timeout(const Broker *b) {
        return has_unconfirmed(b) ? (int) (CONFIRM_TIMEOUT_USEC / USEC_PER_MSEC) : HEARTBEAT_SEC * 1000 / 2;
}

bool broker_is_ready(const Broker *b) {
        return b->n_sent < b->n_confirmed + WAITING_MAX;
}

int broker_send(Broker *b, uint32_t node, const void *bytes, size_t n) {
        const amqp_basic_properties_t properties = { ._flags = AMQP_BASIC_DELIVERY_MODE_FLAG |
                                                               AMQP_BASIC_EXPIRATION_FLAG,
                .delivery_mode = AMQP_DELIVERY_NONPERSISTENT,
                .expiration = text(EXPIRATION_MSEC) };
        char key[16];

        write_key(node, key);
        int r = amqp_basic_publish(b->connection, CHANNEL, text(EXCHANGE), text(key), true, false,
                &properties, (amqp_bytes_t){ .len = n, .bytes = (void *) bytes });
        if (!has_unconfirmed(b))
                b->unconfirmed_usec = now_monotonic();
        b->n_sent++;
        return r == AMQP_STATUS_OK ? 0 : -ENOTCONN;
}

static void confirm(Broker *b, const amqp_basic_ack_t *ack) {
        /* Confirmations may be out of order, but the earlier ones then follow at once. */
        if (ack->delivery_tag > b->n_confirmed && ack->delivery_tag <= b->n_sent)
                b->n_confirmed = ack->delivery_tag;
        b->unconfirmed_usec = now_monotonic();
}

/* Reads the content that follows basic.deliver or basic.return. */
static int read_message(Broker *b, char *why) {
        int r = check(why, "the broker sent a partial message",
                amqp_read_message(b->connection, CHANNEL, &b->message, 0));

        b->has_message = r >= 0;
        return r;
}

uint32_t routing_key_node(const void *bytes, size_t n) {
        char key[16] = "";
        unsigned node = 0;

        if (n > 0 && n < sizeof(key))
                memcpy(key, bytes, n);
        return sscanf(key, "to.%8x", &node) == 1 ? node : 0;
}

/* The routing key identifies the unreachable node. */
static int read_returned(Broker *b, const amqp_basic_return_t *method, BrokerEvent *ret, char *why) {
        uint32_t node = routing_key_node(method->routing_key.bytes, method->routing_key.len);

        if (node > 0)
                *ret = (BrokerEvent){ .kind = BROKER_RETURNED, .node = node };
        return read_message(b, why);
}

static int read_method(Broker *b, const amqp_method_t *m, BrokerEvent *ret, char *why) {
        int r;

        *ret = (BrokerEvent){ .kind = BROKER_OTHER };
        switch (m->id) {
        case AMQP_BASIC_ACK_METHOD:
                confirm(b, m->decoded);
                return 0;
        case AMQP_BASIC_RETURN_METHOD:
                return read_returned(b, m->decoded, ret, why);
        case AMQP_BASIC_DELIVER_METHOD:
                r = read_message(b, why);
                if (r >= 0)
                        *ret = (BrokerEvent){ .kind = BROKER_MESSAGE,
                                .bytes = b->message.body.bytes,
                                .n = b->message.body.len };
                return r;
        default:
                return set_close_error(why, "the broker closed the connection", m);
        }
}

static int read_event(Broker *b, BrokerEvent *ret, char *why) {
        amqp_frame_t frame;

        if (b->has_message)
                amqp_destroy_message(&b->message);
        b->has_message = false;
        amqp_maybe_release_buffers(b->connection);
        int r = amqp_simple_wait_frame_noblock(b->connection, &frame, &none);
        if (r == AMQP_STATUS_OK)
                return frame.frame_type == AMQP_FRAME_METHOD
                               ? read_method(b, &frame.payload.method, ret, why)
                               : set_error(why, EPROTO, "the broker sent an unexpected frame", "", 0);
        if (r != AMQP_STATUS_TIMEOUT)
                return set_status_error(why, "the broker connection was lost", r);
        *ret = (BrokerEvent){ .kind = BROKER_IDLE };
        return has_unconfirmed(b) && now_monotonic() > b->unconfirmed_usec + CONFIRM_TIMEOUT_USEC
                       ? set_error(why, ETIMEDOUT,
                                 "the broker accepts no messages: it is hung, or out of memory or disk", "",
                                 0)
                       : 0;
}

int broker_read(Broker *b, BrokerEvent *ret, char why[static BROKER_WHY_SIZE]) {
        int r = read_event(b, ret, why);

        b->lost = r < 0;
        return r;
}
