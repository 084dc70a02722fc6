/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/verdicts.h"
#include "basic/unix-connect.h"
#include "peers/hosts-private.h"

#include <sys/socket.h>

#define EXAMINATION_MAX_USEC (60 * USEC_PER_SEC)
/* There is no event for a peer that has missed a ping. */
#define POLL_USEC (100 * USEC_PER_MSEC)

/* Checks that wait for one examination. Further ones time out. */
enum { WAITING_MAX = 4 * NODES_MAX };

struct VerdictRound {
        Verdicts *owner; /* NULL once the hosts are gone */
        uint64_t number, deadline_usec;
        PeerVerdict list[NODES_MAX];
        size_t n;
        sd_event_source *timer;
        VerdictsDone done;
        void *userdata;
        LIST_ENTRY(VerdictRound) entry;
};

struct Verdicts {
        Hosts *hosts;
        LIST_HEAD(, VerdictRound) rounds;
        sd_event_source *io, *timer; /* of the examination of this host */
        uint64_t began_usec, end_usec; /* likewise */
        struct {
                uint32_t node;
                uint64_t number;
        } waiting[WAITING_MAX];
        size_t n_waiting;
};

/* This host's verdict */

static void finish_examination(Verdicts *v, const HostVerdict *verdict) {
        v->io = sd_event_source_disable_unref(v->io);
        v->timer = sd_event_source_disable_unref(v->timer);
        while (v->n_waiting > 0) {
                size_t i = --v->n_waiting;
                const Peer *p = hosts_find(v->hosts, v->waiting[i].node);

                if (p)
                        peer_write(p->host, MESSAGE_VERDICT, &(PeerCall){ v->waiting[i].number },
                                &verdict_layout, verdict);
        }
}

static int on_examined(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        HostVerdict verdict;
        int r = ipc_recv(fd, IPC_VERDICT, &verdict, sizeof(verdict), MSG_DONTWAIT);

        if (r == -EAGAIN || r == -EINTR)
                return 0;
        verdict.text[r < 0 ? 0 : VERDICT_TEXT_MAX] = '\0';
        finish_examination(userdata, &verdict);
        return 0;
}

static int on_examination_timeout(sd_event_source *s, uint64_t usec, void *userdata) {
        finish_examination(userdata, &(HostVerdict){});
        return 0;
}

static int begin_examination(Verdicts *v, uint64_t timeout_usec) {
        const VerdictQuery query = { timeout_usec < EXAMINATION_MAX_USEC ? timeout_usec
                                                                         : EXAMINATION_MAX_USEC };
        const char *path = v->hosts->paths->verdict;
        _cleanup_close_ int fd = path ? unix_connect(path, SOCK_SEQPACKET | SOCK_NONBLOCK) : -ENOENT;
        sd_event *event = v->hosts->dispatcher->event;

        if (fd < 0)
                return fd;
        v->began_usec = v->end_usec = now_monotonic();
        int r = sd_event_add_time(
                event, &v->timer, CLOCK_MONOTONIC, UINT64_MAX, 0, on_examination_timeout, v);
        if (r < 0)
                return r;
        r = sd_event_add_io(event, &v->io, fd, EPOLLIN, on_examined, v);
        if (r < 0)
                return r;
        (void) sd_event_source_set_io_fd_own(v->io, true);
        return ipc_send(TAKE(fd, -1), IPC_VERDICT_QUERY, &query, sizeof(query), MSG_DONTWAIT);
}

/* The examination outlasts the most patient of its checks, which would otherwise be told that it has failed. */
static void extend_examination(Verdicts *v, uint64_t timeout_usec) {
        uint64_t now = now_monotonic(), latest_usec = v->began_usec + EXAMINATION_MAX_USEC,
                 end_usec = now < latest_usec && timeout_usec < latest_usec - now ? now + timeout_usec
                                                                                  : latest_usec;

        if (end_usec > v->end_usec)
                v->end_usec = end_usec;
        event_arm(v->timer, v->end_usec + 2 * VERDICT_MARGIN_USEC);
}

/* Checks that arrive during an examination share its result, so that a peer can start only one process at a time. */
void peer_receive_check(const Peer *p, const MessageHeader *head, PeerMessage *m) {
        Verdicts *v = p->hosts->verdicts;
        PeerCheck check;

        if (!message_get(m, &check_layout, &check) || v->n_waiting == WAITING_MAX)
                return;
        v->waiting[v->n_waiting].node = peer_node(p);
        v->waiting[v->n_waiting++].number = head->number;
        if (!v->io && begin_examination(v, check.timeout_usec) < 0)
                finish_examination(v, &(HostVerdict){});
        else
                extend_examination(v, check.timeout_usec);
}

/* The verdicts of the peers */

static int on_round_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        VerdictRound *round = userdata;
        uint64_t now = now_monotonic();
        bool waits = false;

        for (PeerVerdict *verdict = round->list; verdict < round->list + round->n; verdict++) {
                const Peer *p = round->owner ? hosts_find(round->owner->hosts, verdict->node) : NULL;

                if (verdict->state == VERDICT_AWAITED && (!p || peer_backend(p)->unresponsive))
                        verdict->state = VERDICT_UNREACHABLE;
                waits = waits || verdict->state == VERDICT_AWAITED;
        }
        if (waits && now < round->deadline_usec)
                event_arm(
                        s, now + POLL_USEC < round->deadline_usec ? now + POLL_USEC : round->deadline_usec);
        else
                round->done(round->list, round->n, round->userdata);
        return 0;
}

void peer_receive_verdict(const Peer *p, const MessageHeader *head, PeerMessage *m) {
        VerdictRound *round;
        HostVerdict received;

        LIST_FOREACH(round, &p->hosts->verdicts->rounds, entry)
                if (round->number == head->number)
                        break;
        if (!round || !message_get(m, &verdict_layout, &received))
                return;
        for (PeerVerdict *verdict = round->list; verdict < round->list + round->n; verdict++) {
                if (verdict->node != peer_node(p) || verdict->state != VERDICT_AWAITED)
                        continue;
                verdict->text = strdup(received.text);
                if (verdict->text)
                        verdict->state = VERDICT_RECEIVED;
                event_arm(round->timer, 0);
        }
}

int verdict_round_new(
        Hosts *hosts, uint64_t timeout_usec, VerdictsDone done, void *userdata, VerdictRound **ret) {
        _cleanup_free_ VerdictRound *round = calloc(1, sizeof(*round));
        const PeerCheck check = { timeout_usec };

        if (!round)
                return -ENOMEM;
        int r = random_bytes(&round->number, sizeof(round->number));
        if (r < 0)
                return r;
        r = sd_event_add_time(hosts->dispatcher->event, &round->timer, CLOCK_MONOTONIC, 0, USEC_PER_MSEC,
                on_round_timer, round);
        if (r < 0)
                return r;
        round->owner = hosts->verdicts;
        round->deadline_usec = now_monotonic() + timeout_usec + VERDICT_MARGIN_USEC;
        round->done = done;
        round->userdata = userdata;
        LIST_INSERT_HEAD(&hosts->verdicts->rounds, round, entry);
        for (size_t i = 0; i < hosts->n; i++) {
                const Peer *p = hosts->peers[i];
                PeerVerdict *verdict = &round->list[round->n++];

                verdict->node = peer_node(p);
                COPY_STRING(verdict->name, peer_state(p)->name);
                if (peer_backend(p)->unresponsive)
                        verdict->state = VERDICT_UNREACHABLE;
                else
                        peer_write(
                                p->host, MESSAGE_CHECK, &(PeerCall){ round->number }, &check_layout, &check);
        }
        *ret = TAKE(round, NULL);
        return 0;
}

VerdictRound *verdict_round_free(VerdictRound *round) {
        if (!round)
                return NULL;
        if (round->owner)
                LIST_REMOVE(round, entry);
        sd_event_source_disable_unref(round->timer);
        for (size_t i = 0; i < round->n; i++)
                free(round->list[i].text);
        free(round);
        return NULL;
}

int verdicts_new(Hosts *hosts, Verdicts **ret) {
        Verdicts *v = calloc(1, sizeof(*v));

        if (!v)
                return -ENOMEM;
        v->hosts = hosts;
        *ret = v;
        return 0;
}

Verdicts *verdicts_free(Verdicts *v) {
        VerdictRound *round;

        if (!v)
                return NULL;
        LIST_FOREACH(round, &v->rounds, entry)
                round->owner = NULL;
        sd_event_source_disable_unref(v->io);
        sd_event_source_disable_unref(v->timer);
        free(v);
        return NULL;
}
