/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Knows which hosts of the cluster are off (host-state-protocol.h). corosync tells who is there, and Pacemaker whom it has fenced. It runs as long as
 * this host is up: what it has not seen, it cannot vouch for. */

#include "fence-history.h"
#include "host-state-server.h"
#include "log.h"
#include "pacemaker.h"
#include "state-file.h"

#include <corosync/quorum.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-event.h>

#define STATE_PATH "/run/fence-virt-outage/state"
/* How long after somebody came or went is Pacemaker asked again? A tenth of that time, but within these limits. */
#define ASK_LEAST_USEC USEC_PER_SEC
#define ASK_MOST_USEC  (60 * USEC_PER_SEC)

typedef struct Watch {
        sd_event *event;
        quorum_handle_t corosync;
        State state;
        bool is_first; /* nothing was heard of corosync yet */
        sd_event_source *corosync_io, *ask;
        int pacemaker; /* see pacemaker_ask() */
        uint64_t asked_usec; /* the last time */
        const char *trouble; /* why Pacemaker's answer was useless; NULL: it was not */
        HostStateServer server;
} Watch;

static void tell(Watch *w, uint32_t node, const char *what) {
        log_notice("Node %u of the cluster %s. Its guests do not run.", node, what);
        host_state_server_tell(&w->server, node);
}

/* --- who is off --- */

static void plan_to_ask(Watch *w) {
        uint64_t pause = (clock_usec(CLOCK_BOOTTIME) - w->state.history.changed_usec) / 10;

        pause = pause < ASK_LEAST_USEC ? ASK_LEAST_USEC : pause > ASK_MOST_USEC ? ASK_MOST_USEC : pause;
        (void) sd_event_source_set_time_relative(w->ask, pause);
        (void) sd_event_source_set_enabled(
                w->ask, history_wants_to_hear(&w->state.history) ? SD_EVENT_ONESHOT : SD_EVENT_OFF);
}

static void ask_pacemaker(Watch *w) {
        Fencing list[HISTORY_NODES_MAX];
        const char *trouble;

        size_t n = pacemaker_ask(&w->pacemaker, list, ELEMENTSOF(list), &trouble);
        if (trouble && trouble != w->trouble)
                log_notice("When a host is lost, nobody can tell whether it is off: %s.", trouble);
        w->trouble = trouble;
        for (size_t i = 0; i < n; i++)
                if (history_hear(&w->state.history, &list[i], clock_usec(CLOCK_BOOTTIME)))
                        tell(w, list[i].node, "was switched off");
        state_save(STATE_PATH, &w->state);
        w->asked_usec = clock_usec(CLOCK_BOOTTIME);
        plan_to_ask(w);
}

static int on_ask(sd_event_source *s, uint64_t usec, void *userdata) {
        ask_pacemaker(userdata);
        return 0;
}

/* --- corosync --- */

/* Comes before on_members(). */
static void on_joined(quorum_handle_t corosync, struct quorum_ring_id ring, uint32_t n,
        const uint32_t *members, uint32_t n_joined, const uint32_t *joined, uint32_t n_left,
        const uint32_t *left) {
        const void *context = NULL;

        (void) quorum_context_get(corosync, &context);
        history_meet(&((Watch *) context)->state.history, joined, n_joined);
}

static void on_members(quorum_handle_t corosync, uint32_t quorate, struct quorum_ring_id ring, uint32_t n,
        const uint32_t *members) {
        const void *context = NULL;

        (void) quorum_context_get(corosync, &context);
        Watch *w = (Watch *) context;
        w->state.history.ring = ring.seq;
        w->state.ring_node = ring.nodeid;
        if (w->is_first)
                state_restore(STATE_PATH, &w->state);
        w->is_first = false;
        const FenceHistory before = w->state.history;
        history_see(&w->state.history, members, n, quorate, clock_usec(CLOCK_BOOTTIME));
        for (size_t i = 0; i < before.n; i++)
                if (!before.list[i].off && history_is_off(&w->state.history, before.list[i].node))
                        tell(w, before.list[i].node, "has said goodbye, and left");
        state_save(STATE_PATH, &w->state);
        plan_to_ask(w);
}

/* Hears everything that corosync has to say at this moment. When corosync ends, so do we. */
static int look(Watch *w) {
        int quorate;

        if (quorum_getquorate(w->corosync, &quorate) == CS_OK &&
                quorum_dispatch(w->corosync, CS_DISPATCH_ALL) == CS_OK)
                return 0;
        (void) sd_event_exit(w->event, -EPROTO);
        return log_error_errno(EPROTO, "corosync has ended");
}

static int on_corosync(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        return look(userdata);
}

static int connect_corosync(Watch *w) {
        union {
                quorum_model_data_t any;
                quorum_model_v1_data_t v1;
        } model = { .v1 = { .model = QUORUM_MODEL_V1,
                            .quorum_notify_fn = on_members,
                            .nodelist_notify_fn = on_joined } };
        uint32_t type;
        int fd;

        if (quorum_model_initialize(&w->corosync, QUORUM_MODEL_V1, &model.any, &type, w) != CS_OK ||
                quorum_fd_get(w->corosync, &fd) != CS_OK ||
                quorum_trackstart(w->corosync, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK)
                return log_error_errno(ENOTCONN, "corosync does not run, or does not admit this user");
        if (type != QUORUM_SET)
                return log_error_errno(EOPNOTSUPP,
                        "corosync.conf names no quorum provider, so nobody knows which hosts are off");
        int r = look(w);
        return r < 0 ? r : sd_event_add_io(w->event, &w->corosync_io, fd, EPOLLIN, on_corosync, w);
}

/* --- who asks --- */

static HostStateKind judge(Watch *w, uint32_t node) {
        const FenceHistory *o = &w->state.history;

        if (history_is_off(o, node))
                return HOST_STATE_DOWN;
        if (history_is_member(o, node))
                return HOST_STATE_UP;
        if (!o->quorate)
                return HOST_STATE_NO_QUORUM;
        if (clock_usec(CLOCK_BOOTTIME) > w->asked_usec + ASK_LEAST_USEC)
                ask_pacemaker(w);
        return history_is_off(o, node)                      ? HOST_STATE_DOWN
               : w->trouble || !history_is_pending(o, node) ? HOST_STATE_UNKNOWN
                                                            : HOST_STATE_PENDING;
}

static int on_question(const HostStateQuery *q, void *userdata) {
        Watch *w = userdata;
        FenceHistory *o = &w->state.history;

        int r = look(w);
        if (r < 0)
                return r;
        if (q->goodbye > 0) {
                if (history_hear_goodbye(o, q->node, q->goodbye))
                        tell(w, q->node, "has said goodbye, and left");
                state_save(STATE_PATH, &w->state);
                return 0;
        }
        if (q->is_off && !history_is_off(o, q->node) && history_believe(o, q->node)) {
                tell(w, q->node, "is off, says an administrator");
                state_save(STATE_PATH, &w->state);
        }
        return (int) judge(w, q->node);
}

static int run(Watch *w) {
        int r = sd_event_new(&w->event);

        if (r >= 0)
                r = sd_event_add_time(
                        w->event, &w->ask, CLOCK_BOOTTIME, UINT64_MAX, 100 * USEC_PER_MSEC, on_ask, w);
        if (r >= 0)
                r = sd_event_source_set_enabled(w->ask, SD_EVENT_OFF);
        if (r < 0)
                return log_error_errno(r, "Cannot make an event loop: %m");
        if (sd_listen_fds(true) != 1)
                return log_error_errno(ENOTCONN, "No socket was passed. Start fence-virt-outage.socket");
        r = connect_corosync(w);
        w->server = (HostStateServer){ .event = w->event, .asked = on_question, .userdata = w };
        if (r >= 0)
                r = host_state_server_listen(&w->server, SD_LISTEN_FDS_START);
        return r < 0 ? r : sd_event_loop(w->event);
}

int main(void) {
        Watch w = { .state.version = STATE_VERSION, .is_first = true, .pacemaker = -1 };

        return run(&w) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
