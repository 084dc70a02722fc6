/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <linux/sockios.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>

#include "accept.h"
#include "basic/names.h"
#include "fake-executor.h"
#include "vectors.h"

enum { TIMEOUT_MS = 60000 };

/* A listener for channels, in its own process, between guests (the test) and a fake executor. */
typedef struct Fixture {
        char dir[64], path[100];
        FakeExecutor executor;
        pid_t listener;
} Fixture;

static void setup_with(Fixture *f, ListenerOptions *o) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        char exec_path[100];
        int fd;

        *f = (Fixture){ .dir = "/tmp/fenced-chan-XXXXXX" };
        cr_assert_not_null(mkdtemp(f->dir));
        (void) snprintf(exec_path, sizeof(exec_path), "%s/exec.sock", f->dir);
        (void) snprintf(f->path, sizeof(f->path), "%s/serial.sock", f->dir);
        fake_executor_start(&f->executor, exec_path);
        fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        memcpy(sa.sun_path, f->path, strlen(f->path));
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0);
        cr_assert_eq(listen(fd, 1024), 0);
        o->transport = transport_find("serial");
        o->fds[0] = fd;
        o->n_fds = 1;
        o->exec_path = f->executor.path;
        f->listener = fork();
        cr_assert(f->listener >= 0);
        if (f->listener == 0)
                listener_serve(o);
        close(fd);
}

static void setup(Fixture *f) {
        ListenerOptions o = { .limits = LIMITS_DEFAULT };

        setup_with(f, &o);
}

static void teardown(Fixture *f) {
        (void) kill(f->listener, SIGKILL);
        (void) waitpid(f->listener, NULL, 0);
        fake_executor_stop(&f->executor);
        (void) unlink(f->path);
        (void) rmdir(f->dir);
}

static int channel(Fixture *f) {
        return guest_connect_local(f->path);
}

static void ask(int fd, const char *target, uint8_t number) {
        uint8_t frame[WIRE_SERIAL_SIZE];

        fake_frame(target, number, frame);
        guest_send(fd, frame, sizeof(frame));
}

static void expect_reply(int fd, uint8_t number) {
        uint8_t reply[WIRE_SERIAL_REPLY_SIZE];

        wire_encode_serial_reply(number, reply);
        guest_expect(fd, reply, sizeof(reply));
}

static void expect_success(int fd, uint8_t number) {
        ask(fd, "vm", number);
        expect_reply(fd, number);
}

/* Waits for input and leaves it unread. */
static void expect_bytes(int fd) {
        struct pollfd p = { fd, POLLIN, 0 };

        cr_assert_eq(poll(&p, 1, TIMEOUT_MS), 1);
}

static void expect_nothing(int fd) {
        cr_assert_eq(recv(fd, &(char){ 0 }, 1, MSG_DONTWAIT), -1);
        cr_assert_eq(errno, EAGAIN);
}

/* Microseconds. */
static uint64_t cpu_time(pid_t pid) {
        clockid_t clock;
        struct timespec t;

        cr_assert_eq(clock_getcpuclockid(pid, &clock), 0);
        cr_assert_eq(clock_gettime(clock, &t), 0);
        return (uint64_t) t.tv_sec * USEC_PER_SEC + (uint64_t) t.tv_nsec / 1000;
}

static void expect_events(Fixture *f, const char *events) {
        for (; *events; events++)
                fake_executor_expect(&f->executor, *events);
}

Test(channel, carries_every_captured_exchange_byte_by_byte_on_one_connection) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        for (size_t i = 0; i < ELEMENTSOF(vector_frames); i++) {
                guest_send(fd, vector_frames[i].frame, WIRE_SERIAL_SIZE);
                guest_expect(fd, vector_frames[i].reply, vector_frames[i].reply_size);
                expect_events(&f, i == 0 ? "cOC" : "OC");
        }
        fake_executor_expect_nothing(&f.executor);
        teardown(&f);
}

Test(channel, ignores_a_retransmission_of_the_running_request) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "hang", 1);
        expect_events(&f, "cOC");
        ask(fd, "hang", 1);
        ask(fd, "hang", 1);
        ask(fd, "vm", 2);
        expect_reply(fd, 2);
        expect_events(&f, "AOC");
        teardown(&f);
}

Test(channel, never_answers_a_superseded_request) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "slow-open", 1);
        expect_events(&f, "cO");
        ask(fd, "vm", 2);
        expect_success(channel(&f), 3); /* makes the executor answer the first Open */
        expect_reply(fd, 2);
        expect_nothing(fd);
        teardown(&f);
}

/* An agent that gives up sends null. None of its earlier requests may start afterwards. */
Test(channel, null_cancels_a_request_in_every_phase) {
        uint8_t both[2 * WIRE_SERIAL_SIZE];
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "hang", 1);
        expect_events(&f, "cOC");
        ask(fd, "", 2);
        expect_events(&f, "AOC");
        expect_reply(fd, 2);

        ask(fd, "slow-open", 3);
        expect_events(&f, "O");
        ask(fd, "", 4);
        expect_success(channel(&f), 5); /* makes the executor answer the first Open */
        expect_events(&f, "OACOC");
        expect_reply(fd, 4);

        fake_frame("vm", 6, both);
        fake_frame("", 7, both + WIRE_SERIAL_SIZE);
        guest_send(fd, both, sizeof(both));
        expect_events(&f, "OAOC");
        expect_reply(fd, 7);
        expect_nothing(fd);
        teardown(&f);
}

Test(channel, sends_nothing_and_stays_open_when_the_executor_refuses) {
        static const char *const targets[] = { "refuse", "duplicate", "empty-reply" };
        static const char *const expected[] = { "cO", "O", "OC" };
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        for (size_t i = 0; i < ELEMENTSOF(targets); i++) {
                ask(fd, targets[i], (uint8_t) i);
                expect_events(&f, expected[i]);
        }
        expect_success(fd, 7);
        expect_nothing(fd);
        teardown(&f);
}

Test(channel, answers_two_nulls_at_once_with_two_replies) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "", 1);
        ask(fd, "", 2);
        expect_reply(fd, 1);
        expect_reply(fd, 2);
        expect_events(&f, "cOCOC");
        teardown(&f);
}

Test(channel, serves_the_second_null_as_soon_as_the_reply_to_the_first_is_taken, .timeout = 8) {
        uint8_t both[2 * WIRE_SERIAL_SIZE];
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        fake_frame("", 1, both);
        fake_frame("", 2, both + WIRE_SERIAL_SIZE);
        guest_send(fd, both, sizeof(both));
        expect_bytes(fd);
        (void) usleep(100 * 1000);
        expect_reply(fd, 1);
        expect_reply(fd, 2);
        teardown(&f);
}

Test(channel, ignores_a_retransmission_that_crossed_the_reply) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        expect_success(fd, 1);
        ask(fd, "vm", 1);
        expect_success(fd, 2);
        expect_events(&f, "cOCOC");
        fake_executor_expect_nothing(&f.executor);
        teardown(&f);
}

Test(channel, expires_a_partial_frame) {
        ListenerOptions o = { .limits = LIMITS_DEFAULT };
        uint8_t frame[WIRE_SERIAL_SIZE];
        Fixture f;
        int fd;

        o.limits.frame_usec = 50 * USEC_PER_MSEC;
        setup_with(&f, &o);
        fd = channel(&f);
        fake_frame("vm", 1, frame);
        guest_send(fd, frame, 72);
        (void) usleep(1000 * 1000);
        expect_success(fd, 2); /* else its first two bytes would complete the frame */
        expect_events(&f, "cOC");
        teardown(&f);
}

Test(channel, finds_a_request_behind_megabytes_of_garbage_and_serves_others_meanwhile) {
        static uint8_t garbage[4 * 1024 * 1024 + WIRE_SERIAL_SIZE];
        ListenerOptions o = { .limits = LIMITS_DEFAULT };
        int noisy, quiet;
        Fixture f;
        pid_t pid;

        o.limits.report_usec = 3600 * USEC_PER_SEC;
        setup_with(&f, &o);
        noisy = channel(&f);
        quiet = channel(&f);
        for (size_t i = 0; i < sizeof(garbage); i++)
                garbage[i] = (uint8_t) "abba\x01x"[i % 6];
        fake_frame("vm", 1, garbage + sizeof(garbage) - WIRE_SERIAL_SIZE);
        pid = fork();
        cr_assert(pid >= 0);
        if (pid == 0) {
                guest_send(noisy, garbage, sizeof(garbage));
                _exit(0);
        }
        for (uint8_t i = 0; i < 20; i++)
                expect_success(quiet, i);
        expect_reply(noisy, 1);
        cr_assert_eq(waitpid(pid, NULL, 0), pid);
        teardown(&f);
}

Test(channel, rate_limits_reports_of_malformed_frames) {
        uint8_t frame[WIRE_SERIAL_SIZE];
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        fake_frame("vm", 1, frame);
        frame[5] = 0x80;
        for (int i = 0; i < 10; i++)
                guest_send(fd, frame, sizeof(frame));
        expect_success(fd, 2);
        expect_events(&f, "cR");
        fake_executor_expect(&f.executor, '0' + REFUSED_SYNTAX);
        expect_events(&f, "OC");
        fake_executor_expect_nothing(&f.executor);
        teardown(&f);
}

Test(channel, stops_reading_while_the_reply_is_unread) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "vm", 1);
        expect_events(&f, "cOC");
        expect_bytes(fd);
        for (uint8_t i = 2; i < 200; i++)
                ask(fd, "vm", i);
        expect_success(channel(&f), 1);
        expect_events(&f, "OC");
        fake_executor_expect_nothing(&f.executor);
        expect_reply(fd, 1);
        expect_reply(fd, 199); /* the others were superseded */
        teardown(&f);
}

Test(channel, closes_when_the_agent_of_the_distribution_never_reads_the_reply) {
        static const char *const targets[] = { "vm", "list" };
        ListenerOptions o = { .limits = LIMITS_DEFAULT };
        Fixture f;

        o.limits.write_usec = 300 * USEC_PER_MSEC;
        setup_with(&f, &o);
        for (size_t i = 0; i < ELEMENTSOF(targets); i++) {
                struct pollfd p = { channel(&f), POLLRDHUP, 0 };

                ask(p.fd, targets[i], 1);
                cr_assert_eq(poll(&p, 1, TIMEOUT_MS), 1);
                expect_success(channel(&f), 2);
        }
        teardown(&f);
}

Test(channel, stays_connected_and_drops_queued_requests_when_our_agent_never_reads_the_reply) {
        const Request request = {
                .action = ACTION_STATUS, .target = "vm", .seqno = { 1, 0x80, 0x80, 0x80 }
        };
        ListenerOptions o = { .limits = LIMITS_DEFAULT };
        uint8_t frame[WIRE_SERIAL_SIZE];
        int fd, unread;
        Fixture f;

        o.limits.write_usec = USEC_PER_SEC;
        setup_with(&f, &o);
        fd = channel(&f);
        cr_assert_eq(wire_encode_serial(&request, frame), 0);
        guest_send(fd, frame, sizeof(frame));
        expect_events(&f, "cOC");
        expect_bytes(fd);
        ask(fd, "vm", 2);
        do
                cr_assert_eq(ioctl(fd, SIOCOUTQ, &unread), 0);
        while (unread > 0);
        expect_reply(fd, 1);
        expect_success(fd, 3);
        expect_events(&f, "OC");
        fake_executor_expect_nothing(&f.executor);
        teardown(&f);
}

Test(channel, writes_a_long_list_as_fast_as_the_guest_reads) {
        uint8_t byte[4096];
        size_t total = 0;
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "list", 1);
        expect_events(&f, "cOC");
        expect_success(channel(&f), 2); /* while it does not read */
        while (total < FAKE_LIST_SIZE) {
                ssize_t n = recv(fd, byte, sizeof(byte), 0);

                cr_assert(n > 0);
                total += (size_t) n;
        }
        cr_assert_eq(total, FAKE_LIST_SIZE);
        expect_success(fd, 3);
        teardown(&f);
}

Test(channel, survives_loss_of_the_executor_and_drops_the_pending_request) {
        Fixture f;
        int waits, dies;

        setup(&f);
        waits = channel(&f);
        ask(waits, "hang", 1);
        expect_events(&f, "cOC");
        dies = channel(&f);
        ask(dies, "die", 2);
        expect_events(&f, "OC");
        expect_success(waits, 3);
        expect_success(dies, 4);
        expect_events(&f, "cOCOC");
        expect_nothing(waits);
        teardown(&f);
}

/* Without an executor, the listener drops what comes. */
Test(channel, drops_requests_while_there_is_no_executor) {
        char path[108];
        int fd, unread;
        Fixture f;

        setup(&f);
        (void) snprintf(path, sizeof(path), "%s", f.executor.path);
        fake_executor_stop(&f.executor);
        fd = channel(&f);
        ask(fd, "vm", 1);
        do
                cr_assert_eq(ioctl(fd, SIOCOUTQ, &unread), 0);
        while (unread > 0);
        fake_executor_start(&f.executor, path);
        expect_success(fd, 2);
        expect_events(&f, "cOC");
        expect_nothing(fd);
        teardown(&f);
}

/* Unread bytes must not wake up the listener all the time. */
Test(channel, does_not_spin_on_input_that_it_must_not_read) {
        static const char *const targets[] = { "mute-open", "hang" };
        uint8_t bytes[3 * WIRE_SERIAL_SIZE] = {};
        int waits, fd;
        Fixture f;

        setup(&f);
        for (size_t i = 0; i < ELEMENTSOF(targets); i++) {
                waits = channel(&f);
                ask(waits, targets[i], 1);
                expect_events(&f, i == 0 ? "cO" : "OC");
                fake_frame("", 2, bytes + 10);
                memcpy(bytes + sizeof(bytes) - 2, "ab", 2);
                guest_send(waits, bytes, sizeof(bytes));
        }
        fd = channel(&f);
        expect_success(fd, 3);
        (void) usleep(100 * 1000);
        uint64_t before = cpu_time(f.listener);
        (void) usleep(500 * 1000);
        cr_expect_lt(cpu_time(f.listener) - before, 100 * USEC_PER_MSEC);
        teardown(&f);
}

Test(channel, serves_one_guest_while_another_one_waits) {
        Fixture f;
        int waits, fd;

        setup(&f);
        waits = channel(&f);
        fd = channel(&f);
        ask(waits, "hang", 1);
        expect_events(&f, "cOC");
        for (uint8_t i = 0; i < 5; i++)
                expect_success(fd, i);
        expect_nothing(waits);
        teardown(&f);
}

Test(channel, aborts_when_the_guest_hangs_up_while_the_executor_works) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "hang", 1);
        expect_events(&f, "cOC");
        close(fd);
        expect_events(&f, "A");
        expect_success(channel(&f), 2);
        teardown(&f);
}

Test(channel, closes_on_reset) {
        Fixture f;
        int fd;

        setup(&f);
        fd = channel(&f);
        ask(fd, "vm", 1);
        expect_bytes(fd);
        close(fd); /* with the answer unread */
        expect_success(channel(&f), 2);
        expect_events(&f, "cOCOC");
        fake_executor_expect_nothing(&f.executor);
        teardown(&f);
}

Test(channel, limits_channels_per_process) {
        int fds[8];
        Fixture f;

        setup(&f);
        for (size_t i = 0; i < ELEMENTSOF(fds); i++) {
                fds[i] = channel(&f);
                expect_success(fds[i], 1);
        }
        guest_expect_end(channel(&f));
        close(fds[0]);
        for (bool served = false; !served;) { /* once that was noticed */
                struct pollfd p = { channel(&f), POLLIN, 0 };
                uint8_t byte, frame[WIRE_SERIAL_SIZE];

                fake_frame("vm", 2, frame);
                (void) !send(p.fd, frame, sizeof(frame), MSG_NOSIGNAL);
                served = recv(p.fd, &byte, 1, 0) == 1;
                close(p.fd);
        }
        expect_success(fds[1], 2);
        teardown(&f);
}
