/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/hosts/post.h"
#include "log.h"
#include "unix-connect.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/uio.h>

/* How long after fenced-cluster has ended it is called again. */
#define AGAIN_USEC USEC_PER_SEC

enum {
        WAITING_MAX = 256, /* letters that fenced-cluster has not taken yet */
        LETTERS_PER_WAKEUP = 64,
        CLOSE_MSEC = 1000, /* so long fenced-cluster may take for one step */
};

typedef struct Packet {
        LinkHeader header;
        Letter letter;
} Packet;

typedef struct Waiting {
        STAILQ_ENTRY(Waiting) entry;
        LinkHeader header;
        size_t n;
        uint8_t bytes[];
} Waiting;

struct Post {
        sd_event *event;
        const char *path;
        const Cluster *cluster;
        const PostHandler *handler;
        void *userdata;
        HostId me;
        uint64_t boot, life;
        uint64_t last_usec; /* the clock in the last letter */
        int fd; /* -1: not connected */
        sd_event_source *io, *again;
        STAILQ_HEAD(, Waiting) waiting;
        size_t n_waiting;
        char trouble[LINK_REASON_SIZE];
};

uint64_t post_life(const Post *p) {
        return p->life;
}

const char *post_trouble(const Post *p) {
        return p->trouble;
}

static void hang_up(Post *p) {
        Waiting *w;

        while ((w = STAILQ_FIRST(&p->waiting))) {
                STAILQ_REMOVE_HEAD(&p->waiting, entry);
                free(w);
        }
        p->n_waiting = 0;
        p->io = sd_event_source_disable_unref(p->io);
        p->fd = safe_close(p->fd);
}

static void lose(Post *p) {
        hang_up(p);
        (void) sd_event_source_set_time_relative(p->again, AGAIN_USEC);
        (void) sd_event_source_set_enabled(p->again, SD_EVENT_ONESHOT);
        p->trouble[0] = '\0';
        p->handler->changed(LINK_GONE, 0, p->userdata);
}

/* Returns what sendmsg() does. */
static ssize_t send_now(const Post *p, const LinkHeader *header, const void *bytes, size_t n) {
        struct iovec parts[] = { { (void *) header, sizeof(*header) }, { (void *) bytes, n } };
        const struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        return sendmsg(p->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static int send_waiting(Post *p) {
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

static void read_letter(Post *p, uint32_t node, Letter *l) {
        static const HostId everybody = {};
        LetterHead head;

        int r = letter_open(l, p->cluster->key, &head);
        if (r == -EOPNOTSUPP)
                return; /* an optional message of a later version */
        if (r < 0)
                p->handler->rejected(node, r, p->userdata);
        else if (memcmp(&head.to, &p->me, sizeof(p->me)) == 0 ||
                 (head.kind == LETTER_HELLO && memcmp(&head.to, &everybody, sizeof(everybody)) == 0))
                p->handler->letter(node, &head, l, p->userdata);
}

static void hear_who_is_there(Post *p, const LinkHeader *header, const Letter *reason) {
        bool is_all = header->kind == LINK_GONE && header->node == 0;

        if (header->kind == 0 || header->kind >= LINK_LETTER || (header->node == 0 && !is_all))
                return;
        (void) snprintf(p->trouble, sizeof(p->trouble), "%.*s", is_all ? (int) reason->n : 0,
                (const char *) reason->bytes);
        p->handler->changed((LinkKind) header->kind, header->node, p->userdata);
}

/* Returns 0 when there is nothing more. */
static int receive(Post *p) {
        Packet packet;

        struct iovec parts[] = { { &packet.header, sizeof(packet.header) },
                { packet.letter.bytes, sizeof(packet.letter.bytes) } };
        struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        ssize_t n = recvmsg(p->fd, &m, MSG_DONTWAIT);
        if (n < 0)
                return errno == EAGAIN ? 0 : -errno;
        if (link_check(&packet.header, (size_t) n) < 0 || m.msg_flags & MSG_TRUNC)
                return -ECONNRESET; /* or it has ended */
        packet.letter.n = (size_t) n - sizeof(packet.header);
        if (packet.header.kind == LINK_LETTER)
                read_letter(p, packet.header.node, &packet.letter);
        else
                hear_who_is_there(p, &packet.header, &packet.letter);
        return 1;
}

static int on_io(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        Post *p = userdata;
        int r = events & EPOLLOUT ? send_waiting(p) : 0;

        for (unsigned i = 0; r >= 0 && i < LETTERS_PER_WAKEUP; i++) {
                r = receive(p);
                if (r == 0)
                        return 0;
        }
        if (r < 0)
                lose(p);
        return 0;
}

static int call(Post *p) {
        p->fd = unix_connect(p->path, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (p->fd < 0)
                return p->fd;
        return sd_event_add_io(p->event, &p->io, p->fd, EPOLLIN, on_io, p);
}

static int on_again(sd_event_source *s, uint64_t usec, void *userdata) {
        Post *p = userdata;

        if (call(p) < 0)
                lose(p);
        return 0;
}

Post *post_free(Post *p) {
        if (!p)
                return NULL;
        hang_up(p);
        sd_event_source_disable_unref(p->again);
        sd_event_unref(p->event);
        free(p);
        return NULL;
}

int post_new(sd_event *event, const char *path, const Cluster *cluster, const PostHandler *handler,
        void *userdata, Post **ret) {
        _cleanup_(post_freep) Post *p = calloc(1, sizeof(*p));

        if (!p)
                return -ENOMEM;
        *p = (Post){ .event = sd_event_ref(event),
                .path = path,
                .cluster = cluster,
                .handler = handler,
                .userdata = userdata,
                .me = cluster->me,
                .boot = cluster->boot,
                .fd = -1 };
        STAILQ_INIT(&p->waiting);
        int r = random_bytes(&p->life, sizeof(p->life));
        if (r >= 0)
                r = sd_event_add_time_relative(
                        event, &p->again, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_again, p);
        if (r < 0)
                return r;
        *ret = TAKE(p, NULL);
        return 0;
}

void post_begin(Post *p, const LetterHead *head, Letter *ret) {
        uint64_t now = clock_usec(CLOCK_BOOTTIME);
        LetterHead h = *head;

        p->last_usec = now > p->last_usec ? now : p->last_usec + 1;
        h.from = p->me;
        h.boot = p->boot;
        h.life = p->life;
        h.clock_usec = p->last_usec;
        letter_begin(ret, &h);
}

static int keep(Post *p, const LinkHeader *header, const Letter *l) {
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

void post_send(Post *p, uint32_t node, Letter *l) {
        const LinkHeader header = link_header(LINK_LETTER, node);

        int r = letter_seal(l, p->cluster->key);
        if (r < 0)
                log_error_errno(r, "Cannot write to node %u of the cluster: %m", node);
        if (r < 0 || p->fd < 0)
                return;
        if (p->n_waiting > 0 || send_now(p, &header, l->bytes, l->n) < 0)
                r = p->n_waiting > 0 || errno == EAGAIN ? keep(p, &header, l) : -errno;
        if (r < 0)
                (void) shutdown(p->fd, SHUT_RDWR); /* the event loop will find that it has ended */
}

/* fenced-cluster reads to the end, gives everything to corosync, and hangs up. */
void post_close(Post *p) {
        struct pollfd link = { .fd = p->fd, .events = POLLIN };
        char byte;

        if (p->fd < 0)
                return;
        (void) shutdown(p->fd, SHUT_WR);
        while (poll(&link, 1, CLOSE_MSEC) > 0 && recv(p->fd, &byte, sizeof(byte), MSG_DONTWAIT) > 0)
                ;
}
