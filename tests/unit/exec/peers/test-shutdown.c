/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-fixture.h"

#include <stdio.h>
#include <sys/socket.h>

/* This member ends. Its file says that this node has no guests. */
static void say_goodbye(ClusterFixture *t, size_t from, const char *text) {
        Member *m = &t->members[from];
        char path[64];

        (void) snprintf(path, sizeof(path), "%s/goodbye", t->directory);
        FILE *f = fopen(path, "we");
        cr_assert_not_null(f);
        (void) fputs(text, f);
        (void) fclose(f);
        (void) shutdown(m->relay, SHUT_WR); /* he will have gone when he has read everything */
        hosts_announce_shutdown(m->hosts, path);
        (void) unlink(path);
        loop_until(t->event, m->relay < 0);
}

Test(goodbye, all_hosts_hear_it) {
        ClusterFixture t;

        found(&t);
        say_goodbye(&t, 1, "2 1f\n");
        loop_until(t.event, t.n_goodbyes == HOSTS - 1);
        cr_expect_eq(t.goodbye.node, 2);
        cr_expect_eq(t.goodbye.goodbye, 0x1f);
        cr_expect_eq(t.goodbye.is_off, 0);
        leave(&t);
}

Test(goodbye, a_host_speaks_for_itself_only) {
        ClusterFixture t;

        found(&t);
        say_goodbye(&t, 1, "3 1f\n");
        loop_until(t.event, n_known(&t.members[0]) == 1 && n_known(&t.members[2]) == 1);
        say_goodbye(&t, 2, "3 1f\n");
        loop_until(t.event, t.n_goodbyes > 0);
        cr_expect_eq(t.n_goodbyes, 1, "only the first host is left to hear it");
        leave(&t);
}

/* The host shuts down, but guests are left. Or the executor is merely started again. */
Test(goodbye, without_a_number_nothing_is_said) {
        ClusterFixture t;

        found(&t);
        Member *m = &t.members[1];
        hosts_announce_shutdown(m->hosts, "/nonexistent");
        hosts_announce_shutdown(m->hosts, "/dev/null");
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS, "it was not cut off");
        cr_expect_eq(t.n_goodbyes, 0);
        leave(&t);
}
