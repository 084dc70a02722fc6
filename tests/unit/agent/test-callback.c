/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>

#include "host.h"
#include "io.h"
#include "transport-multicast.h"
#include "transport-stream.h"

static const uint8_t yes = 0;
static AuthKey *key, *other_key;
static Callbacks callbacks;
static SocketAddress at;
static Options options;
static RequestSpec question;
static SentPackets sent;

static void listen_again(void) {
        socklen_t size = sizeof(at);

        callbacks_init(&callbacks);
        cr_assert_eq(callbacks_listen(&callbacks, AF_INET, 0), 0);
        cr_assert_eq(getsockname(callbacks.listener, &at.any, &size), 0);
        at.ipv4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
}

static void set_up(void) {
        (void) signal(SIGPIPE, SIG_IGN);
        key = fake_key(1);
        other_key = fake_key(2);
        fake_spec(&question, &options, key, ACTION_OFF);
        listen_again();
}

static void tear_down(void) {
        callbacks_done(&callbacks);
        key = auth_key_free(key);
        other_key = auth_key_free(other_key);
}

TestSuite(callback, .init = set_up, .fini = tear_down);

static int call(void) {
        int fd = endpoint_connect(&at, question.deadline);

        cr_assert_geq(fd, 0, "%s", strerror(-fd));
        return fd;
}

static int start(const FakeHost *h) {
        int fd = call(), pid = fake_host_start(fd, -1, h);

        cr_assert_gt(pid, 0);
        (void) close(fd);
        return pid;
}

static int host(const AuthKey *k) {
        const FakeHost h = FAKE_HOST(.key = k, .answer = &yes, .n_answer = 1);

        return start(&h);
}

/* A caller that sends this many bytes and waits. */
static int impostor(size_t n) {
        static const uint8_t noise[HANDSHAKE_PROOF_SIZE] = { 7, 7, 7 };
        int fd = call();

        cr_assert_eq(io_write(fd, noise, n, question.deadline), 0);
        return fd;
}

static ReplyVerdict finish(int fd, const GuestHandshake *c) {
        ReplyParser a;

        reply_parser_start(&a, ACTION_OFF);
        stream_finish(fd, &question, c, &a);
        return a.verdict;
}

Test(callback, accepts_a_host) {
        _cleanup_close_ int fd = -1;
        int pid = host(key);
        GuestHandshake c;

        cr_assert(callbacks_wait(&callbacks, &question, &sent, question.deadline, &fd, &c));
        cr_expect_eq(finish(fd, &c), VERDICT_SUCCESS);
        cr_expect_eq(fake_host_wait(pid), 0);
}

Test(callback, unauthenticated_peers_do_not_block_the_host) {
        int fds[] = { impostor(0), impostor(1), impostor(HANDSHAKE_PROOF_SIZE - 1),
                impostor(HANDSHAKE_PROOF_SIZE) };
        int bad_host = host(other_key), pid = host(key);
        _cleanup_close_ int fd = -1;
        GuestHandshake c;

        cr_assert(callbacks_wait(&callbacks, &question, &sent, question.deadline, &fd, &c));
        cr_expect_eq(finish(fd, &c), VERDICT_SUCCESS);
        cr_expect_eq(fake_host_wait(pid), 0);
        cr_expect_eq(fake_host_wait(bad_host), 1, "it got an answer");
        for (size_t i = 0; i < ELEMENTSOF(fds); i++)
                (void) close(fds[i]);
}

/* The host has received only one of several packets. */
Test(callback, fx2_proof_may_cover_any_sent_packet) {
        for (unsigned i = 0; i < 4; i++) {
                uint8_t packet[WIRE_PACKET_SIZE] = { ACTION_OFF, (uint8_t) i };
                FakeHost h =
                        FAKE_HOST(.key = key, .fx2 = true, .packet = packet, .answer = &yes, .n_answer = 1);
                _cleanup_close_ int fd = -1;
                int pid;
                GuestHandshake c;

                if (i > 0)
                        listen_again();
                sent = (SentPackets){};
                for (uint8_t j = 0; j < 3; j++)
                        sent_add(&sent, (const uint8_t[WIRE_PACKET_SIZE]){ ACTION_OFF, j });
                pid = start(&h);
                cr_assert_eq(
                        callbacks_wait(&callbacks, &question, &sent,
                                i < 3 ? question.deadline : now_monotonic() + 200 * USEC_PER_MSEC, &fd, &c),
                        i < 3, "packet %u of 3", i);
                if (i < 3) {
                        cr_expect(c.fx2);
                        cr_expect_eq(finish(fd, &c), VERDICT_SUCCESS);
                }
                callbacks_done(&callbacks);
                cr_expect_eq(fake_host_wait(pid), i < 3 ? 0 : 1);
        }
}

Test(callback, full_slots_do_not_block_the_host) {
        int fds[3 * CALLBACKS_MAX], pid;
        _cleanup_close_ int fd = -1;
        GuestHandshake c;

        for (size_t i = 0; i < ELEMENTSOF(fds); i++) {
                fds[i] = impostor(0);
                cr_assert_not(callbacks_wait(
                        &callbacks, &question, &sent, now_monotonic() + 2 * USEC_PER_MSEC, &fd, &c));
        }
        pid = host(key);
        cr_assert(callbacks_wait(&callbacks, &question, &sent, question.deadline, &fd, &c));
        cr_expect_eq(finish(fd, &c), VERDICT_SUCCESS);
        cr_expect_eq(fake_host_wait(pid), 0);
        for (size_t i = 0; i < ELEMENTSOF(fds); i++)
                (void) close(fds[i]);
}

Test(callback, closes_other_connections_after_authentication) {
        int waiting = impostor(0), pid = host(key);
        uint8_t buffer[2 * WIRE_CHALLENGE_SIZE];
        _cleanup_close_ int fd = -1;
        GuestHandshake c;

        cr_assert(callbacks_wait(&callbacks, &question, &sent, question.deadline, &fd, &c));
        cr_expect_eq(callbacks.listener, -1);
        cr_expect_eq(io_read(waiting, buffer, sizeof(buffer), question.deadline), -ECONNRESET);
        cr_expect_eq(finish(fd, &c), VERDICT_SUCCESS);
        cr_expect_eq(fake_host_wait(pid), 0);
        (void) close(waiting);
}

Test(callback, fails_at_the_deadline) {
        int fd = -1, pid = host(other_key);
        GuestHandshake c;

        cr_expect_not(callbacks_wait(
                &callbacks, &question, &sent, now_monotonic() + 200 * USEC_PER_MSEC, &fd, &c));
        cr_expect_eq(fd, -1);
        cr_expect_not(callbacks_wait(&callbacks, &question, &sent, 0, &fd, &c));
        callbacks_done(&callbacks); /* a late child would wait for us */
        cr_expect_eq(fake_host_wait(pid), 1);
}

Test(callback, a_port_that_is_taken_is_an_error) {
        Callbacks second;

        callbacks_init(&second);
        cr_expect_eq(callbacks_listen(&second, AF_INET, ntohs(at.ipv4.sin_port)), -EADDRINUSE);
        cr_expect_eq(second.listener, -1);
}
