/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <sys/socket.h>

#include "host-state-protocol.h"
#include "loop.h"
#include "peers/confirmations.h"
#include "scratch.h"
#include "unix-connect.h"

TestSuite(words, .init = scratch_set_up, .fini = scratch_tear_down);

enum { DEAD = 1, HERE = 2, UNKNOWN = 3 };

static int is_here(uint32_t node, void *userdata) {
        return node == UNKNOWN ? -ENOENT : node == HERE;
}

static HostStateKind ask(sd_event *e, const Confirmations *w, uint32_t node, bool is_off) {
        const HostStateQuery q = { .number = 7, .node = node, .is_off = is_off };
        int fd = unix_connect(scratch_path("s"), SOCK_SEQPACKET | SOCK_NONBLOCK);
        HostStateReply a = {};

        cr_assert_geq(fd, 0);
        cr_assert_eq(ipc_send(fd, IPC_FRAMED, IPC_HOST_STATE_QUESTION, &q, sizeof(q), 0), 0);
        loop_until(e, ipc_recv(fd, IPC_HOST_STATE_ANSWER, &a, sizeof(a), 0, NULL) == 0);
        close(fd);
        cr_expect_eq(a.number, q.number);
        cr_expect_eq(a.node, node);
        return (HostStateKind) a.kind;
}

Test(words, only_a_host_that_is_known_and_not_heard_is_off_and_only_when_somebody_says_so) {
        sd_event *e = loop_new();
        Confirmations *w = NULL;

        cr_assert_eq(geteuid(), 0, "others are not believed");
        cr_assert_eq(confirmations_new(e, scratch_path("s"), is_here, NULL, &w), 0);
        cr_expect_eq(ask(e, w, DEAD, false), HOST_STATE_UNKNOWN);
        cr_expect_eq(ask(e, w, DEAD, true), HOST_STATE_DOWN);
        cr_expect_eq(ask(e, w, DEAD, false), HOST_STATE_DOWN);
        cr_expect_eq(ask(e, w, HERE, true), HOST_STATE_UP);
        cr_expect_eq(ask(e, w, HERE, false), HOST_STATE_UP);
        cr_expect_eq(ask(e, w, UNKNOWN, true), HOST_STATE_UNKNOWN);
        cr_expect_eq(ask(e, w, UNKNOWN, false), HOST_STATE_UNKNOWN);
        confirmations_forget(w, DEAD);
        cr_expect_eq(ask(e, w, DEAD, false), HOST_STATE_UNKNOWN, "it was heard");
        confirmations_free(w);
        sd_event_unref(e);
}
