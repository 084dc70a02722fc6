/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/names.h"
#include "guests/session.h"
#include "loop.h"
#include "state/files.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "guests/delivery.h"
#include "scratch.h"

#define WEB1 "00000000-0000-4000-8000-000000000001"
#define MARK "orders/" WEB1 UNDELIVERED_SUFFIX

static sd_event *event;

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_INTENTS, "orders");
        scratch_mkdir("orders");
        scratch_write(MARK, "", 0, 0600);
        event = loop_new();
}

static void tear_down(void) {
        sd_event_unref(event);
        scratch_tear_down();
}

TestSuite(reply_delivery, .init = set_up, .fini = tear_down, .timeout = 60);

static bool is_undelivered(void) {
        return access(scratch_path(MARK), F_OK) == 0;
}

/* A TCP connection. The host has ret[0]. */
static void connect_pair(int ret[static 2]) {
        union {
                struct sockaddr sa;
                struct sockaddr_in in;
        } sa = { .in = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) } };
        socklen_t size = sizeof(sa);
        int l = socket(AF_INET, SOCK_STREAM, 0);

        cr_assert_eq(bind(l, &sa.sa, sizeof(sa)), 0);
        cr_assert_eq(listen(l, 1), 0);
        cr_assert_eq(getsockname(l, &sa.sa, &size), 0);
        ret[1] = socket(AF_INET, SOCK_STREAM, 0);
        cr_assert_eq(connect(ret[1], &sa.sa, sizeof(sa)), 0);
        ret[0] = accept(l, NULL, NULL);
        cr_assert_geq(ret[0], 0);
        close(l);
}

static bool is_closed(int fd) {
        return fcntl(fd, F_GETFD) < 0;
}

Test(reply_delivery, a_guest_that_read_the_answer_closes_the_connection) {
        char answer;
        int fds[2];

        connect_pair(fds);
        reply_delivery_await(event, WEB1, fds[0]);
        cr_assert_eq(write(fds[0], "", 1), 1);
        cr_assert_geq(sd_event_run(event, 0), 0);
        cr_expect(is_undelivered(), "not before that");
        cr_assert_eq(read(fds[1], &answer, 1), 1);
        close(fds[1]);
        loop_until(event, is_closed(fds[0]));
        cr_expect_not(is_undelivered());
}

Test(reply_delivery, a_reply_left_unread_by_a_dead_guest_is_undelivered) {
        int fds[2];

        connect_pair(fds);
        reply_delivery_await(event, WEB1, fds[0]);
        cr_assert_eq(write(fds[0], "", 1), 1);
        close(fds[1]);
        loop_until(event, is_closed(fds[0]));
        cr_expect(is_undelivered());
}

Test(reply_delivery, what_waits_goes_with_the_event_loop) {
        int fds[2];

        connect_pair(fds);
        reply_delivery_await(event, WEB1, fds[0]);
        event = sd_event_unref(event);
        cr_expect(is_closed(fds[0]));
        cr_expect(is_undelivered());
        close(fds[1]);
}

static uint64_t reply_time(void) {
        return state_read_number(DIR_INTENTS, WEB1 REPLIED_SUFFIX);
}

Test(reply_delivery, the_time_is_when_the_first_delivered_reply_was_sent) {
        uint64_t before_usec = now_boottime();
        int fds[2];

        connect_pair(fds);
        reply_delivery_await(event, WEB1, fds[0]);
        uint64_t sent_usec = now_boottime();
        cr_expect_eq(reply_time(), 0);
        close(fds[1]);
        loop_until(event, is_closed(fds[0]));
        reply_delivery_record(WEB1);
        cr_expect(reply_time() >= before_usec && reply_time() <= sent_usec);
}

Test(reply_delivery, no_other_file_is_removed) {
        reply_delivery_record("../orders/" WEB1);
        cr_expect(is_undelivered());
        reply_delivery_record(WEB1);
        cr_expect_not(is_undelivered());
}
