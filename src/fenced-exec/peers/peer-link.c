/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/peer-link.h"
#include "log.h"
#include "unix-connect.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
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

typedef struct Waiting {
        STAILQ_ENTRY(Waiting) entry;
        LinkHeader header;
        size_t n;
        uint8_t bytes[];
} Waiting;

struct PeerLink {
        sd_event *event;
        const char *path;
        const Cluster *cluster;
        const PeerLinkHandler *handler;
        void *userdata;
        HostId me;
        uint64_t boot, incarnation;
        uint64_t last_usec; /* timestamp of the last message */
        int fd; /* -1: not connected */
        bool is_up;
        sd_event_source *io, *reconnect;
        STAILQ_HEAD(, Waiting) waiting;
        size_t n_waiting;
        char last_error[LINK_REASON_SIZE];
};

uint64_t peer_link_incarnation(const PeerLink *p) {
        return p->incarnation;
}

const char *peer_link_last_error(const PeerLink *p) {
        return p->last_error;
}

bool peer_link_is_up(const PeerLink *p) {
        return p->is_up;
}

static void disconnect(PeerLink *p) {
        Waiting *w;

        while ((w = STAILQ_FIRST(&p->waiting))) {
                STAILQ_REMOVE_HEAD(&p->waiting, entry);
                free(w);
        }
        p->n_waiting = 0;
        p->is_up = false;
        p->io = sd_event_source_disable_unref(p->io);
        p->fd = safe_close(p->fd);
}

static void lose(PeerLink *p) {
        disconnect(p);
        (void) sd_event_source_set_time_relative(p->reconnect, RECONNECT_USEC);
        (void) sd_event_source_set_enabled(p->reconnect, SD_EVENT_ONESHOT);
        p->last_error[0] = '\0';
        p->handler->changed(LINK_LEFT, 0, p->userdata);
}

/* Returns the result of sendmsg(). */
static ssize_t send_now(const PeerLink *p, const LinkHeader *header, const void *bytes, size_t n) {
        struct iovec parts[] = { { (void *) header, sizeof(*header) }, { (void *) bytes, n } };
        const struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        return sendmsg(p->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static int send_waiting(PeerLink *p) {
        Waiting *w;

        while ((w = STAILQ_FIRST(&p->waiting))) {
                if (send_now(p, &w->header, w->bytes, w->n) < 0)
                        return errno == EAGAIN ? 0 : -errno;
                STAILQ_REMOVE_HEAD(&p->waiting, entry);
                free(w);
                p->n_waiting--;
        }
        return sd_event_source_set_io_events(p->io, EPOLLIN);
}

static void read_message(PeerLink *p, uint32_t node, PeerMessage *l) {
        static const HostId broadcast = {};
        MessageHeader head;

        int r = message_open(l, p->cluster->key, &head);
        if (r == -EOPNOTSUPP)
                return; /* an optional message of a later version */
        if (r < 0)
                p->handler->rejected(node, r, p->userdata);
        else if (memcmp(&head.to, &p->me, sizeof(p->me)) == 0 ||
                 (head.kind == MESSAGE_HELLO && memcmp(&head.to, &broadcast, sizeof(broadcast)) == 0))
                p->handler->message(node, &head, l, p->userdata);
}

static void on_membership(PeerLink *p, const LinkHeader *header, const PeerMessage *reason) {
        bool is_all = header->kind == LINK_LEFT && header->node == 0;

        if (header->kind == 0 || header->kind >= LINK_MESSAGE || (header->node == 0 && !is_all))
                return;
        (void) snprintf(p->last_error, sizeof(p->last_error), "%.*s", is_all ? (int) reason->n : 0,
                (const char *) reason->bytes);
        /* fenced-amqp names this host before it has reached the broker. Once it has, it reports that no peer is known, without a reason. */
        if (is_all)
                p->is_up = reason->n == 0;
        else if (header->kind == LINK_JOINED ||
                 (header->kind == LINK_SELF && p->cluster->kind == &cluster_corosync))
                p->is_up = true;
        p->handler->changed((LinkKind) header->kind, header->node, p->userdata);
}

/* Returns 0 if no message is pending. */
static int receive(PeerLink *p) {
        Packet packet;

        struct iovec parts[] = { { &packet.header, sizeof(packet.header) },
                { packet.message.bytes, sizeof(packet.message.bytes) } };
        struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        ssize_t n = recvmsg(p->fd, &m, MSG_DONTWAIT);
        if (n < 0)
                return errno == EAGAIN ? 0 : -errno;
        if (link_check(&packet.header, (size_t) n) < 0 || m.msg_flags & MSG_TRUNC)
                return -ECONNRESET; /* also at end of file */
        packet.message.n = (size_t) n - sizeof(packet.header);
        if (packet.header.kind == LINK_MESSAGE)
                read_message(p, packet.header.node, &packet.message);
        else
                on_membership(p, &packet.header, &packet.message);
        return 1;
}

static int on_io(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        PeerLink *p = userdata;
        int r = events & EPOLLOUT ? send_waiting(p) : 0;

        for (unsigned i = 0; r >= 0 && i < MESSAGES_PER_WAKEUP; i++) {
                r = receive(p);
                if (r == 0)
                        return 0;
        }
        if (r < 0)
                lose(p);
        return 0;
}

static int connect_relay(PeerLink *p) {
        p->fd = unix_connect(p->path, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (p->fd < 0)
                return p->fd;
        return sd_event_add_io(p->event, &p->io, p->fd, EPOLLIN, on_io, p);
}

static int on_reconnect(sd_event_source *s, uint64_t usec, void *userdata) {
        PeerLink *p = userdata;

        if (connect_relay(p) < 0)
                lose(p);
        return 0;
}

PeerLink *peer_link_free(PeerLink *p) {
        if (!p)
                return NULL;
        disconnect(p);
        sd_event_source_disable_unref(p->reconnect);
        sd_event_unref(p->event);
        free(p);
        return NULL;
}

int peer_link_new(sd_event *event, const char *path, const Cluster *cluster, const PeerLinkHandler *handler,
        void *userdata, PeerLink **ret) {
        _cleanup_(peer_link_freep) PeerLink *p = calloc(1, sizeof(*p));

        if (!p)
                return -ENOMEM;
        *p = (PeerLink){ .event = sd_event_ref(event),
                .path = path,
                .cluster = cluster,
                .handler = handler,
                .userdata = userdata,
                .me = cluster->me,
                .boot = cluster->boot,
                .fd = -1 };
        STAILQ_INIT(&p->waiting);
        int r = random_bytes(&p->incarnation, sizeof(p->incarnation));
        if (r >= 0)
                r = sd_event_add_time_relative(
                        event, &p->reconnect, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_reconnect, p);
        if (r < 0)
                return r;
        *ret = TAKE(p, NULL);
        return 0;
}

void peer_link_begin(PeerLink *p, const MessageHeader *head, PeerMessage *ret) {
        uint64_t now = now_boottime();
        MessageHeader h = *head;

        p->last_usec = now > p->last_usec ? now : p->last_usec + 1;
        h.from = p->me;
        h.boot = p->boot;
        h.incarnation = p->incarnation;
        h.clock_usec = p->last_usec;
        message_begin(ret, &h);
}

static int enqueue(PeerLink *p, const LinkHeader *header, const PeerMessage *l) {
        Waiting *w = p->n_waiting < WAITING_MAX ? malloc(sizeof(*w) + l->n) : NULL;

        if (!w)
                return -ENOBUFS;
        w->header = *header;
        w->n = l->n;
        memcpy(w->bytes, l->bytes, l->n);
        STAILQ_INSERT_TAIL(&p->waiting, w, entry);
        p->n_waiting++;
        return sd_event_source_set_io_events(p->io, EPOLLIN | EPOLLOUT);
}

void peer_link_send(PeerLink *p, uint32_t node, PeerMessage *l) {
        const LinkHeader header = link_header(LINK_MESSAGE, node);

        int r = message_sign(l, p->cluster->key);
        if (r < 0)
                log_error_errno(r, "Failed to encode a message for node %u: %m", node);
        if (r < 0 || p->fd < 0)
                return;
        if (p->n_waiting > 0 || send_now(p, &header, l->bytes, l->n) < 0)
                r = p->n_waiting > 0 || errno == EAGAIN ? enqueue(p, &header, l) : -errno;
        if (r < 0)
                (void) shutdown(p->fd, SHUT_RDWR); /* the event loop handles the disconnect */
}

/* The relay reads to end of file, forwards everything, and closes the connection. */
void peer_link_close(PeerLink *p) {
        struct pollfd link = { .fd = p->fd, .events = POLLIN };
        char byte;

        if (p->fd < 0)
                return;
        (void) shutdown(p->fd, SHUT_WR);
        while (poll(&link, 1, CLOSE_MSEC) > 0 && recv(p->fd, &byte, sizeof(byte), MSG_DONTWAIT) > 0)
                ;
}

void peer_link_reset(const PeerLink *p) {
        if (p->fd >= 0)
                (void) shutdown(p->fd, SHUT_RDWR);
}
