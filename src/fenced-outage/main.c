/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reports corosync's membership to the executor, and which nodes Pacemaker has powered off (outage-protocol.h). It runs
 * permanently, because a fence counts only if no membership change was missed. */

#include "basic/log.h"
#include "basic/wait.h"
#include "fence-history.h"
#include "ipc/ipc-server.h"
#include "pacemaker.h"
#include "state-file.h"

#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <stdio.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-event.h>

/* Pacemaker's poll interval is a tenth of the time since the last membership change, within these limits. */
#define POLL_MIN_USEC USEC_PER_SEC
#define POLL_MAX_USEC (60 * USEC_PER_SEC)

#define COROSYNC_RETRY_USEC (500 * USEC_PER_MSEC)

typedef struct Watch {
        sd_event *event;
        quorum_handle_t corosync;
        State state;
        bool is_first; /* no membership received yet */
        sd_event_source *corosync_io, *poll_timer;
        int pacemaker; /* see pacemaker_query() */
        uint64_t polled_usec; /* time of the last poll */
        const char *poll_error; /* why the last poll was unusable, or NULL */
        NodeStatus nodes[HISTORY_NODES_MAX]; /* of the last poll */
        size_t n_nodes;
        bool awaits_sbd; /* a member depends on sbd, which the last poll did not find there */
        OutageQuery site; /* the last query */
        OutageReply reported;
        IpcServer server;
} Watch;

static void make_reply(const Watch *w, uint64_t serial, OutageReply *ret) {
        const FenceHistory *history = &w->state.history;

        static_assert(ELEMENTSOF(history->list) == ELEMENTSOF(ret->nodes), "one entry for each node");
        *ret = (OutageReply){ serial, history->ring, history->quorate, (uint32_t) history->n };
        for (size_t i = 0; i < history->n; i++) {
                uint32_t node = history->list[i].node;

                ret->nodes[i].node = node;
                if (history_is_member(history, node))
                        ret->nodes[i].kind = OUTAGE_MEMBER;
                else if (history_is_off(history, node))
                        ret->nodes[i].kind = OUTAGE_FENCED;
                else if (history_is_pending(history, node) && !w->poll_error)
                        ret->nodes[i].kind = OUTAGE_PENDING;
                if (w->poll_error == pacemaker_fencing_is_disabled)
                        ret->nodes[i].method = OUTAGE_METHOD_NONE;
                for (size_t k = 0; k < w->n_nodes; k++)
                        if (w->nodes[k].fence.node == node) {
                                memcpy(ret->nodes[i].rejection, w->nodes[k].fence.rejection, REJECTION_SIZE);
                                ret->nodes[i].method =
                                        w->nodes[k].has_method ? OUTAGE_METHOD_ANY : OUTAGE_METHOD_NONE;
                        }
        }
}

static void notify(Watch *w) {
        OutageReply reply;

        make_reply(w, 0, &reply);
        if (memcmp(&reply, &w->reported, sizeof(reply)) == 0)
                return;
        w->reported = reply;
        ipc_server_broadcast(&w->server, IPC_OUTAGE_REPLY, &reply, sizeof(reply));
}

/* --- sbd --- */

/* Never join it: with two_node, sbd counts the members to decide whether to reset its host. */
static const char sbd_group[] = "sbd:cluster";

/* Pacemaker's library includes the NUL in the length. */
static bool is_sbd(const struct cpg_name *name) {
        return name->length == sizeof(sbd_group) && memcmp(name->value, sbd_group, sizeof(sbd_group)) == 0;
}

/* Returns the nodes on which sbd is connected to corosync; none if that cannot be read. */
static size_t sbd_group_read(uint32_t *ret, size_t max) {
        struct cpg_iteration_description_t member;
        cpg_iteration_handle_t iteration;
        cpg_handle_t corosync;
        size_t n = 0;

        if (cpg_initialize(&corosync, &(cpg_callbacks_t){}) != CS_OK)
                return 0;
        if (cpg_iteration_initialize(corosync, CPG_ITERATION_ALL, NULL, &iteration) == CS_OK) {
                while (n < max && cpg_iteration_next(iteration, &member) == CS_OK)
                        if (is_sbd(&member.group))
                                ret[n++] = member.nodeid;
                (void) cpg_iteration_finalize(iteration);
        }
        (void) cpg_finalize(corosync);
        return n;
}

/* --- Pacemaker --- */

static void schedule_poll(Watch *w) {
        uint64_t pause = (now_boottime() - w->state.history.changed_usec) / 10;

        pause = pause < POLL_MIN_USEC ? POLL_MIN_USEC : pause > POLL_MAX_USEC ? POLL_MAX_USEC : pause;
        /* Even with all nodes up, the fence devices are checked, to warn early. */
        (void) sd_event_source_set_time_relative(w->poll_timer,
                history_needs_poll(&w->state.history) || w->awaits_sbd ? pause : POLL_MAX_USEC);
        (void) sd_event_source_set_enabled(w->poll_timer, SD_EVENT_ONESHOT);
}

static void record_nodes(Watch *w) {
        FenceHistory *history = &w->state.history;
        uint32_t running[HISTORY_NODES_MAX];
        bool needs_sbd = false;

        for (size_t i = 0; i < w->n_nodes; i++)
                needs_sbd = needs_sbd || w->nodes[i].needs_sbd;
        if (w->n_nodes > 0)
                sbd_record_sample(&w->state.sbd, history, running,
                        needs_sbd ? sbd_group_read(running, ELEMENTSOF(running)) : 0);
        w->awaits_sbd = false;
        for (size_t i = 0; i < w->n_nodes; i++) {
                NodeStatus *status = &w->nodes[i];

                if (sbd_check(&w->state.sbd, history, status, now_boottime()))
                        w->awaits_sbd = true;
                if (history_record_fence(history, &status->fence, now_boottime()))
                        log_notice("Node %u was switched off by Pacemaker.", status->fence.node);
        }
}

static void poll_pacemaker(Watch *w) {
        const char *poll_error;

        /* No event is evaluated before the executor has sent the site's power agents. */
        if (w->site.serial == 0 || !w->state.history.quorate)
                return;
        w->n_nodes = pacemaker_query(&w->pacemaker, &w->site, w->nodes, ELEMENTSOF(w->nodes), &poll_error);
        if (poll_error && poll_error != w->poll_error)
                log_notice("A lost host must be confirmed manually: %s.", poll_error);
        w->poll_error = poll_error;
        record_nodes(w);
        state_save(&w->state);
        w->polled_usec = now_boottime();
        schedule_poll(w);
        notify(w);
}

static int on_poll_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        poll_pacemaker(userdata);
        return 0;
}

/* --- corosync --- */

/* Called before on_members(). */
static void on_joined(quorum_handle_t corosync, struct quorum_ring_id ring, uint32_t n,
        const uint32_t *members, uint32_t n_joined, const uint32_t *joined, uint32_t n_left,
        const uint32_t *left) {
        const void *context = NULL;

        (void) quorum_context_get(corosync, &context);
        State *state = &((Watch *) context)->state;
        history_record_joins(&state->history, joined, n_joined);
        sbd_record_joins(&state->sbd, &state->history, joined, n_joined);
}

static void on_members(quorum_handle_t corosync, uint32_t quorate, struct quorum_ring_id ring, uint32_t n,
        const uint32_t *members) {
        const void *context = NULL;

        (void) quorum_context_get(corosync, &context);
        Watch *w = (Watch *) context;
        w->state.history.ring = ring.seq;
        w->state.ring_node = ring.nodeid;
        if (w->is_first)
                state_restore(&w->state);
        w->is_first = false;

        history_set_members(&w->state.history, members, n, quorate, now_boottime());
        sbd_record_quorum(&w->state.sbd, &w->state.history);

        state_save(&w->state);
        schedule_poll(w);
        notify(w);
}

/* corosync may stop at any time. Only ExecStartPre= can authorize this user with the next one, so the process exits, and
 * systemd restarts it. That is no failure. */
static int log_corosync_gone(void) {
        log_notice("Lost the connection to corosync, restarting.");
        return -ECONNRESET;
}

/* Dispatches all pending corosync events. Exits the event loop if corosync is gone. */
static int dispatch_corosync(Watch *w) {
        int quorate;

        if (quorum_getquorate(w->corosync, &quorate) == CS_OK &&
                quorum_dispatch(w->corosync, CS_DISPATCH_ALL) == CS_OK)
                return 0;
        (void) sd_event_exit(w->event, -ECONNRESET);
        return log_corosync_gone();
}

static int on_corosync(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        return dispatch_corosync(userdata);
}

static int wait_for_corosync(Watch *w, uint32_t *ret_quorum_type) {
        union {
                quorum_model_data_t any;
                quorum_model_v1_data_t v1;
        } model = { .v1 = { .model = QUORUM_MODEL_V1,
                            .quorum_notify_fn = on_members,
                            .nodelist_notify_fn = on_joined } };

        for (bool logged = false;; logged = true) {
                cs_error_t e = quorum_model_initialize(
                        &w->corosync, QUORUM_MODEL_V1, &model.any, ret_quorum_type, w);

                if (e == CS_OK)
                        return 0;
                if (e == CS_ERR_ACCESS) {
                        log_notice("corosync has not authorized this user yet, restarting.");
                        return -ECONNRESET;
                }
                if (!logged)
                        log_notice("corosync is not running, waiting for it.");
                sleep_usec(COROSYNC_RETRY_USEC);
        }
}

static int connect_corosync(Watch *w) {
        uint32_t quorum_type;
        int fd, r = wait_for_corosync(w, &quorum_type);

        if (r < 0)
                return r;
        if (quorum_fd_get(w->corosync, &fd) != CS_OK)
                return log_corosync_gone();
        /* The replies then have no members, which tells the executor. */
        if (quorum_type != QUORUM_SET)
                log_error(
                        "corosync runs without a quorum provider, so the loss of a host cannot be detected. See fence-virtctl status.");
        else if (quorum_trackstart(w->corosync, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK)
                return log_corosync_gone();
        r = dispatch_corosync(w);
        return r < 0 ? r : sd_event_add_io(w->event, &w->corosync_io, fd, EPOLLIN, on_corosync, w);
}

/* --- clients --- */

static int on_query(int fd, void *userdata) {
        Watch *w = userdata;
        OutageReply reply;
        OutageQuery q;
        int r = ipc_recv(fd, IPC_OUTAGE_QUERY, &q, sizeof(q), MSG_DONTWAIT);

        if (r < 0)
                return r;
        q.power_agents[sizeof(q.power_agents) - 1] = '\0';
        bool due = w->site.serial == 0 || !streq(q.power_agents, w->site.power_agents) ||
                   (q.urgent && now_boottime() > w->polled_usec + POLL_MIN_USEC);
        w->site = q;
        r = dispatch_corosync(w);
        if (r < 0)
                return r;
        /* After the reply, because Pacemaker may be slow. */
        if (due) {
                (void) sd_event_source_set_time(w->poll_timer, 0);
                (void) sd_event_source_set_enabled(w->poll_timer, SD_EVENT_ONESHOT);
        }
        make_reply(w, q.serial, &reply);
        return ipc_send(fd, IPC_OUTAGE_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);
}

static int run(Watch *w) {
        int r = sd_event_new(&w->event);

        if (r < 0)
                return log_error_errno(r, "Cannot create the event loop: %m");
        r = sd_event_add_time(
                w->event, &w->poll_timer, CLOCK_BOOTTIME, UINT64_MAX, 100 * USEC_PER_MSEC, on_poll_timer, w);
        if (r < 0)
                return log_error_errno(r, "Cannot create the event loop: %m");
        if (sd_listen_fds(true) != 1)
                return log_error_errno(ENOTCONN, "No socket was passed. Start fence-virt-outage.socket");
        r = connect_corosync(w);
        if (r < 0)
                return r;
        w->server = (IpcServer){ on_query, w };
        r = ipc_server_start(&w->server, w->event, SD_LISTEN_FDS_START);
        return r < 0 ? r : sd_event_loop(w->event);
}

int main(void) {
        Watch w = { .state.version = STATE_VERSION, .is_first = true, .pacemaker = -1 };

        log_parse_environment();
        int r = run(&w);
        return r < 0 && r != -ECONNRESET ? EXIT_FAILURE : EXIT_SUCCESS;
}
