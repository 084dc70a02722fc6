/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/confirmations.h"
#include "corosync-conf.h"
#include "host-state-server.h"
#include "log.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

/* So long an administrator promises that the host gets no power. fence-virtctl(8) says so, too. */
#define CONFIRMATION_USEC (10 * 60 * USEC_PER_SEC)

struct Confirmations {
        HostStateServer server; /* this executor is one of its clients */
        HostIsUp is_here;
        void *userdata;
        int listening;
        struct {
                uint32_t node; /* 0: none */
                uint64_t until_usec; /* CLOCK_BOOTTIME */
        } list[NODES_MAX];
};

static bool is_off(const Confirmations *w, uint32_t node) {
        for (size_t i = 0; i < NODES_MAX; i++)
                if (w->list[i].node == node)
                        return clock_usec(CLOCK_BOOTTIME) < w->list[i].until_usec;
        return false;
}

void confirmations_forget(Confirmations *w, uint32_t node) {
        for (size_t i = 0; i < NODES_MAX; i++)
                if (w->list[i].node == node)
                        w->list[i].node = 0;
}

static void believe(Confirmations *w, uint32_t node) {
        size_t i = 0;

        confirmations_forget(w, node);
        while (i < NODES_MAX - 1 && w->list[i].node != 0)
                i++;
        w->list[i].node = node;
        w->list[i].until_usec = clock_usec(CLOCK_BOOTTIME) + CONFIRMATION_USEC;
        log_notice("Node %u is off, says an administrator. For ten minutes its guests do not run.", node);
}

static int on_question(const HostStateQuery *q, void *userdata) {
        Confirmations *w = userdata;

        if (q->goodbye > 0) /* it may boot again at once */
                return 0;
        int here = w->is_here(q->node, w->userdata);
        if (q->is_off && here == 0)
                believe(w, q->node);
        return here > 0 ? HOST_STATE_UP : is_off(w, q->node) ? HOST_STATE_DOWN : HOST_STATE_UNKNOWN;
}

Confirmations *confirmations_free(Confirmations *w) {
        if (!w)
                return NULL;
        host_state_server_done(&w->server);
        safe_close(w->listening);
        sd_event_unref(w->server.event);
        free(w);
        return NULL;
}

DEFINE_CLEANUP(Confirmations *, confirmations_free)

int confirmations_new(
        sd_event *event, const char *path, HostIsUp is_here, void *userdata, Confirmations **ret) {
        _cleanup_(confirmations_freep) Confirmations *w = calloc(1, sizeof(*w));
        struct sockaddr_un sa = { .sun_family = AF_UNIX };

        if (!w)
                return -ENOMEM;
        *w = (Confirmations){
                .server = { sd_event_ref(event), on_question, w }, .is_here = is_here, .userdata = userdata
        };
        w->listening = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", path);
        (void) unlink(path); /* the last executor's */
        if (w->listening < 0 || bind(w->listening, (const void *) &sa, sizeof(sa)) < 0 ||
                listen(w->listening, HOST_STATE_CLIENTS_MAX) < 0)
                return -errno;
        int r = host_state_server_listen(&w->server, w->listening);
        if (r < 0)
                return r;
        *ret = TAKE(w, NULL);
        return 0;
}
