/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/link/peer-link.h"
#include "basic/log.h"
#include "basic/unix-connect.h"

#include <poll.h>
#include <stdio.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/uio.h>

/* Delay before reconnecting to the relay. */
#define RECONNECT_USEC USEC_PER_SEC

enum {
        WAITING_MAX = 256, /* messages queued for the relay */
        MESSAGES_PER_WAKEUP = 64,
        CLOSE_MSEC = 1000, /* timeout of each read in peer_link_close() */
};

typedef struct Packet {
        LinkHeader header;
        PeerMessage message;
} Packet;

typedef struct QueuedMessage {
        STAILQ_ENTRY(QueuedMessage) entry;
        LinkHeader header;
        size_t n;
        uint8_t bytes[];
} QueuedMessage;

/* A peer that may still use the previous key.
 *
 *   both use the previous key --> a message with the new key --> we send with that --> another message than PING --> done
 *
 * A PING proves less, because it is also how a host announces a new key while it keeps sending with the previous one. */
typedef struct Rekeying {
        uint32_t node;
        bool has_new_key;
} Rekeying;

struct PeerLink {
        const char *path;
        const Cluster *cluster;
        const PeerLinkHandler *handler;
        void *userdata;
        uint64_t incarnation;
        uint64_t last_usec; /* timestamp of the last message */
        int fd; /* -1: not connected */
        bool is_up, has_broker;
        sd_event_source *io, *reconnect;
        STAILQ_HEAD(, QueuedMessage) waiting;
        size_t n_waiting;
        char last_error[LINK_REASON_SIZE];
        AuthKey *previous_key;
        Rekeying rekeying[NODES_MAX];
        size_t n_rekeying;
};

static Rekeying *find_rekeying(const PeerLink *link, uint32_t node) {
        for (size_t i = 0; i < link->n_rekeying; i++)
                if (link->rekeying[i].node == node)
                        return (Rekeying *) &link->rekeying[i];
        return NULL;
}

/* node: 0 for all. */
static void revoke_previous_key(PeerLink *link, uint32_t node) {
        for (size_t i = link->n_rekeying; i-- > 0;)
                if (node == 0 || link->rekeying[i].node == node)
                        link->rekeying[i] = link->rekeying[--link->n_rekeying];
        if (link->n_rekeying == 0)
                auth_key_free(TAKE(link->previous_key, NULL));
}

void peer_link_keep_key(PeerLink *link, AuthKey *previous, const uint32_t *nodes, size_t n) {
        revoke_previous_key(link, 0);
        link->previous_key = previous;
        for (size_t i = 0; i < n; i++)
                link->rekeying[link->n_rekeying++] = (Rekeying){ nodes[i] };
}

const AuthKey *peer_link_key(const PeerLink *link, uint32_t node) {
        const Rekeying *peer = find_rekeying(link, node);

        return peer && !peer->has_new_key ? link->previous_key : link->cluster->key;
}

uint64_t peer_link_incarnation(const PeerLink *link) {
        return link->incarnation;
}

const char *peer_link_last_error(const PeerLink *link) {
        return link->last_error;
}

bool peer_link_is_up(const PeerLink *link) {
        return link->is_up;
}

bool peer_link_has_broker(const PeerLink *link) {
        return link->has_broker;
}

static void close_connection(PeerLink *link) {
        QueuedMessage *queued;

        while ((queued = STAILQ_FIRST(&link->waiting))) {
                STAILQ_REMOVE_HEAD(&link->waiting, entry);
                free(queued);
        }
        link->n_waiting = 0;
        revoke_previous_key(link, 0);
        link->is_up = false;
        link->io = sd_event_source_disable_unref(link->io);
        link->fd = safe_close(link->fd);
}

static void reconnect_later(PeerLink *link) {
        close_connection(link);
        (void) sd_event_source_set_time_relative(link->reconnect, RECONNECT_USEC);
        (void) sd_event_source_set_enabled(link->reconnect, SD_EVENT_ONESHOT);
        link->last_error[0] = '\0';
        link->handler->changed(LINK_LEFT, 0, link->userdata);
}

/* Returns the result of sendmsg(). */
static ssize_t send_now(const PeerLink *link, const LinkHeader *header, const void *bytes, size_t n) {
        struct iovec parts[] = { { (void *) header, sizeof(*header) }, { (void *) bytes, n } };
        const struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        return sendmsg(link->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static int send_waiting(PeerLink *link) {
        QueuedMessage *queued;

        while ((queued = STAILQ_FIRST(&link->waiting))) {
                if (send_now(link, &queued->header, queued->bytes, queued->n) < 0)
                        return errno == EAGAIN ? 0 : -errno;
                STAILQ_REMOVE_HEAD(&link->waiting, entry);
                free(queued);
                link->n_waiting--;
        }
        return sd_event_source_set_io_events(link->io, EPOLLIN);
}

/* Returns like message_open(). */
static int authenticate(PeerLink *link, uint32_t node, PeerMessage *m, MessageHeader *ret) {
        Rekeying *peer = find_rekeying(link, node);
        size_t size = m->n;
        int r = message_open(m, link->cluster->key, ret);

        if (peer && r == -EBADMSG) {
                m->n = size;
                return message_open(m, link->previous_key, ret);
        }
        if (!peer || r < 0)
                return r;
        peer->has_new_key = true;
        if (ret->kind != MESSAGE_PING)
                revoke_previous_key(link, node);
        return 0;
}

static void read_message(PeerLink *link, uint32_t node, PeerMessage *m) {
        static const HostId broadcast = {};
        MessageHeader head;

        int r = authenticate(link, node, m, &head);
        if (r == -EOPNOTSUPP)
                return; /* an optional message of a later version */
        if (r < 0)
                link->handler->rejected(node, r, link->userdata);
        else if (memcmp(&head.to, &link->cluster->me, sizeof(head.to)) == 0 ||
                 (head.kind == MESSAGE_HELLO && memcmp(&head.to, &broadcast, sizeof(broadcast)) == 0))
                link->handler->message(node, &head, m, link->userdata);
}

static void on_membership(PeerLink *link, const LinkHeader *header, const PeerMessage *reason) {
        bool is_all = header->kind == LINK_LEFT && header->node == 0;

        if (header->kind == 0 || header->kind >= LINK_MESSAGE || (header->node == 0 && !is_all))
                return;
        (void) snprintf(link->last_error, sizeof(link->last_error), "%.*s", is_all ? (int) reason->n : 0,
                (const char *) reason->bytes);
        /* fenced-amqp names this host before it has reached the broker. Once it has, it reports that no peer is known, without a reason. */
        if (is_all) {
                link->is_up = reason->n == 0;
                link->has_broker = link->has_broker && !link->is_up;
        } else if (header->kind == LINK_JOINED ||
                   (header->kind == LINK_SELF && link->cluster->kind == &cluster_corosync))
                link->is_up = true;
        revoke_previous_key(link, header->node);
        link->handler->changed((LinkKind) header->kind, header->node, link->userdata);
}

/* Returns 0 if no message is pending. */
static int receive_packet(PeerLink *link) {
        Packet packet;

        struct iovec parts[] = { { &packet.header, sizeof(packet.header) },
                { packet.message.bytes, sizeof(packet.message.bytes) } };
        struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        ssize_t n = recvmsg(link->fd, &m, MSG_DONTWAIT);
        if (n < 0)
                return errno == EAGAIN ? 0 : -errno;
        if (link_check(&packet.header, (size_t) n) < 0 || m.msg_flags & MSG_TRUNC)
                return -ECONNRESET; /* also at end of file */
        packet.message.n = (size_t) n - sizeof(packet.header);
        if (packet.header.kind == LINK_MESSAGE)
                read_message(link, packet.header.node, &packet.message);
        else if (packet.header.kind == LINK_BROKER_IS_LOCAL)
                link->has_broker = true;
        else if (packet.header.kind == LINK_LEAVING)
                link->handler->changed(LINK_LEAVING, packet.header.node, link->userdata);
        else
                on_membership(link, &packet.header, &packet.message);
        return 1;
}

static int on_io(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        PeerLink *link = userdata;
        int r = events & EPOLLOUT ? send_waiting(link) : 0;

        for (unsigned i = 0; r >= 0 && i < MESSAGES_PER_WAKEUP; i++) {
                r = receive_packet(link);
                if (r == 0)
                        return 0;
        }
        if (r < 0)
                reconnect_later(link);
        return 0;
}

static int on_reconnect(sd_event_source *s, uint64_t usec, void *userdata) {
        PeerLink *link = userdata;

        link->fd = unix_connect(link->path, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (link->fd < 0 ||
                sd_event_add_io(sd_event_source_get_event(s), &link->io, link->fd, EPOLLIN, on_io, link) < 0)
                reconnect_later(link);
        return 0;
}

PeerLink *peer_link_free(PeerLink *link) {
        if (!link)
                return NULL;
        close_connection(link);
        sd_event_source_disable_unref(link->reconnect);
        free(link);
        return NULL;
}

int peer_link_new(sd_event *event, const char *path, const Cluster *cluster, const PeerLinkHandler *handler,
        void *userdata, PeerLink **ret) {
        _cleanup_(peer_link_freep) PeerLink *link = calloc(1, sizeof(*link));

        if (!link)
                return -ENOMEM;
        *link = (PeerLink){
                .path = path, .cluster = cluster, .handler = handler, .userdata = userdata, .fd = -1
        };
        STAILQ_INIT(&link->waiting);
        int r = random_bytes(&link->incarnation, sizeof(link->incarnation));
        if (r < 0)
                return r;
        r = sd_event_add_time_relative(
                event, &link->reconnect, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_reconnect, link);
        if (r < 0)
                return r;
        *ret = TAKE(link, NULL);
        return 0;
}

void peer_link_begin(PeerLink *link, const MessageHeader *head, PeerMessage *ret) {
        uint64_t now = now_boottime();
        MessageHeader h = *head;

        link->last_usec = now > link->last_usec ? now : link->last_usec + 1;
        h.from = link->cluster->me;
        h.boot = link->cluster->boot;
        h.incarnation = link->incarnation;
        h.clock_usec = link->last_usec;
        message_begin(ret, &h);
}

static int enqueue(PeerLink *link, const LinkHeader *header, const PeerMessage *m) {
        QueuedMessage *queued = link->n_waiting < WAITING_MAX ? malloc(sizeof(*queued) + m->n) : NULL;

        if (!queued)
                return -ENOBUFS;
        queued->header = *header;
        queued->n = m->n;
        memcpy(queued->bytes, m->bytes, m->n);
        STAILQ_INSERT_TAIL(&link->waiting, queued, entry);
        link->n_waiting++;
        return sd_event_source_set_io_events(link->io, EPOLLIN | EPOLLOUT);
}

void peer_link_send(PeerLink *link, uint32_t node, PeerMessage *m) {
        const LinkHeader header = link_header(LINK_MESSAGE, node);

        int r = message_sign(m, peer_link_key(link, node));
        if (r < 0)
                log_error_errno(r, "Failed to encode a message for node %u: %m", node);
        if (r < 0 || link->fd < 0)
                return;
        if (link->n_waiting > 0 || send_now(link, &header, m->bytes, m->n) < 0)
                r = link->n_waiting > 0 || errno == EAGAIN ? enqueue(link, &header, m) : -errno;
        if (r < 0)
                (void) shutdown(link->fd, SHUT_RDWR); /* the event loop handles the disconnect */
}

/* The relay reads to end of file, forwards everything, and closes the connection. */
void peer_link_close(PeerLink *link) {
        struct pollfd relay = { .fd = link->fd, .events = POLLIN };
        char byte;

        if (link->fd < 0)
                return;
        (void) shutdown(link->fd, SHUT_WR);
        while (poll(&relay, 1, CLOSE_MSEC) > 0 && recv(link->fd, &byte, sizeof(byte), MSG_DONTWAIT) > 0)
                ;
}

void peer_link_reset(const PeerLink *link) {
        if (link->fd >= 0)
                (void) shutdown(link->fd, SHUT_RDWR);
}
