/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The line is a pseudo-terminal. The host is a child process at its other end. */

#include <criterion/criterion.h>
#include <fcntl.h>
#include <pty.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>

#include "host.h"
#include "io.h"
#include "transport-serial.h"

enum { FRAMES_MAX = 8 };

/* What the host sends before the first request, and in reply to each request. */
typedef struct Script {
        bool stale; /* a complete old reply comes first */
        Reply replies[FRAMES_MAX];
        size_t n;
        Reply late[2]; /* replies to older requests, sent after our request has arrived */
        size_t n_late;
} Script;

[[noreturn]] static void play(int fd, const Script *s) {
        uint64_t deadline = now_monotonic() + 60 * USEC_PER_SEC;
        static const Action expected[] = { ACTION_NULL, ACTION_NULL, ACTION_OFF };
        uint8_t frame[WIRE_SERIAL_SIZE], reply[WIRE_SERIAL_REPLY_SIZE];
        Request r;

        for (size_t i = 0; i < s->n; i++) {
                if (io_read(fd, frame, sizeof(frame), deadline) < 0 || wire_decode_serial(frame, &r) < 0)
                        _exit(2);
                if (r.action != expected[i] || strcmp(r.target, "vm1") != 0 || r.flags != 0)
                        _exit(3);
                /* a new host drops a request when the next one arrives */
                if (poll_until(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1,
                            now_monotonic() + 20 * USEC_PER_MSEC) != 0)
                        _exit(5);
                for (size_t k = 0; i == 0 && k < s->n_late; k++) {
                        wire_encode_serial_reply(s->late[k], reply);
                        if (io_write(fd, reply, sizeof(reply), deadline) < 0)
                                _exit(4);
                }
                wire_encode_serial_reply(s->replies[i], reply);
                if (io_write(fd, reply, sizeof(reply), deadline) < 0)
                        _exit(6);
        }
        /* the agent must close first, because a tty loses its data when the host closes */
        while (io_read_some(fd, frame, sizeof(frame), deadline) > 0)
                ;
        _exit(0);
}

static ReplyVerdict run_request(const Script *s, ReplyParser *ret) {
        struct termios raw = { .c_cflag = CS8 | CREAD }; /* no echo to the host */
        char name[128];
        int host, line;
        pid_t pid;
        Options o;
        RequestSpec q;

        cr_assert_eq(openpty(&host, &line, name, &raw, NULL), 0);
        cr_assert_geq(fcntl(host, F_SETFL, O_NONBLOCK), 0);
        if (s->stale)
                cr_assert_eq(write(host, "abba\0", WIRE_SERIAL_REPLY_SIZE), WIRE_SERIAL_REPLY_SIZE);
        pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                (void) close(line);
                play(host, s);
        }
        fake_spec(&q, &o, NULL, ACTION_OFF);
        o.device = name;
        reply_parser_start(ret, ACTION_OFF);
        if (s->n < 3)
                q.deadline = now_monotonic() + 500 * USEC_PER_MSEC;
        device_request(&q, ret);
        (void) close(line);
        (void) close(host);
        cr_expect_eq(fake_host_wait(pid), 0);
        return ret->verdict;
}

Test(transport_serial, sends_null_before_the_request) {
        static const Reply replies[] = { REPLY_SUCCESS, REPLY_FAILURE, REPLY_DENIED };
        static const ReplyVerdict verdicts[] = { VERDICT_SUCCESS, VERDICT_FAILED, VERDICT_DENIED };

        for (size_t i = 0; i < ELEMENTSOF(replies); i++) {
                Script s = { .replies = { REPLY_FAILURE, REPLY_FAILURE, replies[i] }, .n = 3 };
                ReplyParser a;

                cr_expect_eq(run_request(&s, &a), verdicts[i], "%s", a.reason);
        }
}

Test(transport_serial, discards_a_buffered_reply) {
        Script s = { .stale = true, .replies = { REPLY_FAILURE, REPLY_FAILURE, REPLY_FAILURE }, .n = 3 };
        ReplyParser a;

        cr_expect_eq(run_request(&s, &a), VERDICT_FAILED);
}

/* A host that was stuck answers older requests first, then ours. */
Test(transport_serial, discards_a_reply_to_an_older_request) {
        static const Reply late[][2] = { { REPLY_SUCCESS, REPLY_SUCCESS }, { REPLY_SUCCESS, REPLY_FAILURE },
                { REPLY_FAILURE, REPLY_SUCCESS }, { REPLY_FAILURE, REPLY_FAILURE },
                { REPLY_OFF, REPLY_LIST } };

        for (size_t i = 0; i < ELEMENTSOF(late); i++) {
                Script s = { .replies = { REPLY_FAILURE, REPLY_FAILURE, REPLY_DENIED },
                        .n = 3,
                        .late = { late[i][0], late[i][1] },
                        .n_late = 2 };
                ReplyParser a;

                cr_expect_eq(run_request(&s, &a), VERDICT_DENIED, "row %zu: %s", i, a.reason);
        }
}

Test(transport_serial, unresponsive_host_times_out) {
        Script nothing = {}, half = { .replies = { REPLY_FAILURE }, .n = 1 },
               nulls = { .replies = { REPLY_FAILURE, REPLY_FAILURE }, .n = 2 };
        ReplyParser a;

        cr_expect_eq(run_request(&nothing, &a), VERDICT_NO_REPLY);
        cr_expect(strstr(a.reason, "No reply on /dev/pts/"), "%s", a.reason);
        cr_expect(strstr(a.reason, "fence-virt-listen@serial.socket"), "%s", a.reason);
        cr_expect_eq(run_request(&half, &a), VERDICT_NO_REPLY);
        cr_expect_str_eq(a.reason, "No answer from the host in time");
        cr_expect_eq(run_request(&nulls, &a), VERDICT_NO_REPLY);
        cr_expect_str_eq(a.reason, "No answer from the host in time");
}

Test(transport_serial, noisy_line_times_out) {
        struct termios raw = { .c_cflag = CS8 | CREAD };
        int host, line;
        char name[128];
        pid_t pid;
        Options o;
        RequestSpec q;
        ReplyParser a;

        cr_assert_eq(openpty(&host, &line, name, &raw, NULL), 0);
        pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                (void) close(line);
                while (write(host, "abbabbabbab", 11) > 0)
                        ;
                _exit(0);
        }
        fake_spec(&q, &o, NULL, ACTION_OFF);
        o.device = name;
        q.deadline = now_monotonic() + 200 * USEC_PER_MSEC;
        reply_parser_start(&a, ACTION_OFF);
        device_request(&q, &a);
        cr_expect_eq(a.verdict, VERDICT_NO_REPLY);
        cr_assert_eq(kill(pid, SIGKILL), 0);
        cr_expect_eq(fake_host_wait(pid), -1);
        (void) close(line);
        (void) close(host);
}

Test(transport_serial, a_device_that_another_agent_has_is_waited_for) {
        int host, line, other;
        char name[128];
        Options o;
        RequestSpec q;
        ReplyParser a;

        cr_assert_eq(openpty(&host, &line, name, NULL, NULL), 0);
        other = open(name, O_RDWR | O_NOCTTY | O_CLOEXEC);
        cr_assert_geq(other, 0);
        cr_assert_eq(flock(other, LOCK_EX), 0);
        fake_spec(&q, &o, NULL, ACTION_OFF);
        o.device = name;
        q.deadline = now_monotonic() + 150 * USEC_PER_MSEC;
        reply_parser_start(&a, ACTION_OFF);
        device_request(&q, &a);
        cr_expect_eq(a.verdict, VERDICT_NO_REPLY);
        cr_expect(strstr(a.reason, "busy"), "%s", a.reason);
        (void) close(other);
        (void) close(line);
        (void) close(host);
}

/* The following hosts disconnect and reconnect. The agent's end is a pseudo-terminal master, which like a virtio port
 * reports when the other end is closed. */

static int come(const char *name) {
        int fd = open(name, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);

        if (fd < 0)
                _exit(10);
        return fd;
}

/* Reads a request with this action into `frame`. With `again`, the request must equal the one in
 * `frame`. */
static void want(int fd, Action action, bool again, uint8_t frame[static WIRE_SERIAL_SIZE]) {
        uint8_t bytes[WIRE_SERIAL_SIZE];
        Request r;

        if (io_read(fd, bytes, sizeof(bytes), now_monotonic() + 60 * USEC_PER_SEC) < 0 ||
                wire_decode_serial(bytes, &r) < 0)
                _exit(11);
        if (r.action != action)
                _exit(12);
        if (again && memcmp(bytes, frame, sizeof(bytes)) != 0)
                _exit(13);
        memcpy(frame, bytes, sizeof(bytes));
}

static void say(int fd, Reply reply) {
        uint8_t bytes[WIRE_SERIAL_REPLY_SIZE];

        wire_encode_serial_reply(reply, bytes);
        if (io_write(fd, bytes, sizeof(bytes), now_monotonic() + 60 * USEC_PER_SEC) < 0)
                _exit(14);
}

/* Answers two "null" requests with different numbers. */
static void say_nulls(int fd) {
        uint8_t first[WIRE_SERIAL_SIZE], second[WIRE_SERIAL_SIZE];

        want(fd, ACTION_NULL, false, first);
        say(fd, REPLY_FAILURE);
        want(fd, ACTION_NULL, false, second);
        if (memcmp(first, second, sizeof(first)) == 0)
                _exit(15);
        say(fd, REPLY_FAILURE);
}

static ReplyVerdict ask_over(Action action, void (*host)(const char *name, int fd), uint64_t retransmit_usec,
        uint64_t timeout_usec, ReplyParser *ret) {
        struct termios raw = { .c_cflag = CS8 | CREAD, .c_cc[VMIN] = 1 };
        int line, other, status;
        char name[128];
        pid_t pid;
        Options o;
        RequestSpec q;

        cr_assert_eq(openpty(&line, &other, name, &raw, NULL), 0);
        cr_assert_geq(fcntl(line, F_SETFL, O_NONBLOCK), 0);
        cr_assert_geq(fcntl(other, F_SETFL, O_NONBLOCK), 0);
        pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                (void) close(line);
                host(name, other);
                _exit(0);
        }
        (void) close(other);
        fake_spec(&q, &o, NULL, action);
        o.device = "port";
        q.deadline = now_monotonic() + timeout_usec;
        reply_parser_start(ret, action);
        serial_session(line, &q, retransmit_usec, ret);
        (void) close(line);
        status = fake_host_wait(pid);
        cr_expect_eq(status, 0, "the host ended with %d", status);
        return ret->verdict;
}

/* Stays until the agent has read the answer and closes the line. */
static void stay(int fd) {
        char byte;

        while (io_read_some(fd, &byte, 1, now_monotonic() + 60 * USEC_PER_SEC) > 0)
                ;
}

static void comes_late(const char *name, int fd) {
        (void) close(fd);
        sleep_usec(50 * USEC_PER_MSEC);
        fd = come(name);
        say_nulls(fd);
        want(fd, ACTION_OFF, false, (uint8_t[WIRE_SERIAL_SIZE]){});
        say(fd, REPLY_SUCCESS);
        stay(fd);
}

static void restarts_with_the_request(const char *name, int fd) {
        uint8_t frame[WIRE_SERIAL_SIZE];

        say_nulls(fd);
        want(fd, ACTION_OFF, false, frame);
        (void) close(fd);
        fd = come(name);
        want(fd, ACTION_OFF, true, frame);
        say(fd, REPLY_SUCCESS);
        stay(fd);
}

static void forgets_without_a_sign(const char *name, int fd) {
        uint8_t frame[WIRE_SERIAL_SIZE];

        want(fd, ACTION_NULL, false, frame);
        want(fd, ACTION_NULL, true, frame);
        say(fd, REPLY_FAILURE);
        want(fd, ACTION_NULL, false, frame);
        say(fd, REPLY_FAILURE);
        want(fd, ACTION_OFF, false, frame);
        want(fd, ACTION_OFF, true, frame);
        want(fd, ACTION_OFF, true, frame);
        say(fd, REPLY_DENIED);
        stay(fd);
}

static void restarts_within_a_list(const char *name, int fd) {
        uint8_t frame[WIRE_SERIAL_SIZE], record[WIRE_RECORD_SIZE];
        Record r = { .name = "web", .uuid = "00000000-0000-4000-8000-000000000001", .state = 1 };

        if (wire_encode_record(&r, record) < 0)
                _exit(16);
        want(fd, ACTION_LIST, false, frame);
        say(fd, REPLY_LIST);
        if (io_write(fd, record, sizeof(record), now_monotonic() + 60 * USEC_PER_SEC) < 0 ||
                io_write(fd, record, 7, now_monotonic() + 60 * USEC_PER_SEC) < 0)
                _exit(17);
        want(fd, ACTION_LIST, true, frame);
        say(fd, REPLY_LIST);
        if (io_write(fd, record, sizeof(record), now_monotonic() + 60 * USEC_PER_SEC) < 0 ||
                io_write(fd, (uint8_t[WIRE_RECORD_SIZE]){}, WIRE_RECORD_SIZE,
                        now_monotonic() + 60 * USEC_PER_SEC) < 0)
                _exit(18);
        say(fd, REPLY_SUCCESS);
        stay(fd);
}

static void is_gone(const char *name, int fd) {}

static void says_all_is_well(const char *name, int fd) {
        want(fd, ACTION_NULL, false, (uint8_t[WIRE_SERIAL_SIZE]){});
        say(fd, REPLY_DENIED);
        stay(fd);
}

static void works_on_it_for_ever(const char *name, int fd) {
        uint8_t frame[WIRE_SERIAL_SIZE];

        say_nulls(fd);
        want(fd, ACTION_OFF, false, frame);
        want(fd, ACTION_NULL, false, frame);
        say(fd, REPLY_FAILURE);
        stay(fd);
}

static void never_says_the_status(const char *name, int fd) {
        uint8_t frame[WIRE_SERIAL_SIZE];

        say_nulls(fd);
        want(fd, ACTION_STATUS, false, frame);
        if (io_read_some(fd, frame, sizeof(frame), now_monotonic() + 60 * USEC_PER_SEC) > 0)
                _exit(19);
}

Test(transport_serial, cancels_an_unanswered_power_action) {
        ReplyParser a;

        cr_expect_eq(ask_over(ACTION_OFF, works_on_it_for_ever, 60 * USEC_PER_SEC, 2 * USEC_PER_SEC, &a),
                VERDICT_NO_REPLY);
        cr_expect_str_eq(a.reason, "No answer from the host in time");
        cr_expect_eq(ask_over(ACTION_STATUS, never_says_the_status, 60 * USEC_PER_SEC, USEC_PER_SEC, &a),
                VERDICT_NO_REPLY);
}

Test(transport_serial, opens_a_released_device_to_cancel) {
        struct termios raw = { .c_cflag = CS8 | CREAD };
        uint8_t frame[WIRE_SERIAL_SIZE];
        int host, line;
        char name[128];
        Options o;
        RequestSpec q;

        cr_assert_eq(openpty(&host, &line, name, &raw, NULL), 0);
        cr_assert_geq(fcntl(host, F_SETFL, O_NONBLOCK), 0);
        fake_spec(&q, &o, NULL, ACTION_OFF);
        o.device = name;
        pid_t pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                want(host, ACTION_NULL, false, frame);
                say(host, REPLY_FAILURE);
                _exit(0);
        }
        serial_cancel(&(Cancellation){ &q, -1, 30 * USEC_PER_SEC });
        cr_expect_eq(fake_host_wait(pid), 0);
        (void) close(line);
        (void) close(host);
}

/* Pacemaker sends SIGKILL to the process group. */
Test(transport_serial, cancels_its_request_when_killed) {
        struct termios raw = { .c_cflag = CS8 | CREAD };
        uint8_t frame[WIRE_SERIAL_SIZE];
        int host, line;
        char name[128];
        pid_t pid;
        Options o;
        RequestSpec q;
        ReplyParser a;

        cr_assert_eq(openpty(&host, &line, name, &raw, NULL), 0);
        cr_assert_geq(fcntl(host, F_SETFL, O_NONBLOCK), 0);
        fake_spec(&q, &o, NULL, ACTION_REBOOT);
        o.device = name;
        pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                (void) setpgid(0, 0);
                reply_parser_start(&a, ACTION_REBOOT);
                device_request(&q, &a);
                _exit(0);
        }
        say_nulls(host);
        want(host, ACTION_REBOOT, false, frame);
        cr_assert_eq(kill(-pid, SIGKILL), 0);
        cr_expect_eq(fake_host_wait(pid), -1);
        want(host, ACTION_NULL, false, frame);
        say(host, REPLY_FAILURE);
        (void) close(line);
        (void) close(host);
}

Test(transport_serial, waits_for_a_host_that_is_not_connected_yet) {
        ReplyParser a;

        cr_expect_eq(ask_over(ACTION_OFF, comes_late, 60 * USEC_PER_SEC, 60 * USEC_PER_SEC, &a),
                VERDICT_SUCCESS, "%s", a.reason);
}

Test(transport_serial, retransmits_after_a_host_restart) {
        ReplyParser a;

        cr_expect_eq(
                ask_over(ACTION_OFF, restarts_with_the_request, 300 * USEC_PER_MSEC, 60 * USEC_PER_SEC, &a),
                VERDICT_SUCCESS, "%s", a.reason);
        cr_expect_eq(
                ask_over(ACTION_OFF, forgets_without_a_sign, 100 * USEC_PER_MSEC, 60 * USEC_PER_SEC, &a),
                VERDICT_DENIED, "%s", a.reason);
}

Test(transport_serial, discards_a_partial_list_on_retransmission) {
        ReplyParser a;

        cr_expect_eq(
                ask_over(ACTION_LIST, restarts_within_a_list, 300 * USEC_PER_MSEC, 60 * USEC_PER_SEC, &a),
                VERDICT_SUCCESS, "%s", a.reason);
        cr_expect_eq(a.n_records, 1);
        reply_parser_done(&a);
}

Test(transport_serial, reports_a_disconnected_host) {
        ReplyParser a;

        cr_expect_eq(ask_over(ACTION_OFF, is_gone, USEC_PER_SEC, 300 * USEC_PER_MSEC, &a), VERDICT_NO_REPLY);
        cr_expect(strstr(a.reason, "No host connected on port."), "%s", a.reason);
}

Test(transport_serial, null_action_returns_the_hosts_reply) {
        ReplyParser a;

        cr_expect_eq(ask_over(ACTION_NULL, says_all_is_well, 60 * USEC_PER_SEC, 60 * USEC_PER_SEC, &a),
                VERDICT_DENIED);
}

Test(transport_serial, device_at_eof_times_out) {
        Options o;
        RequestSpec q;
        ReplyParser a;

        fake_spec(&q, &o, NULL, ACTION_OFF);
        o.device = "/dev/null";
        q.deadline = now_monotonic() + 250 * USEC_PER_MSEC;
        reply_parser_start(&a, ACTION_OFF);
        device_request(&q, &a);
        cr_expect_eq(a.verdict, VERDICT_NO_REPLY);
        cr_expect(strstr(a.reason, "fence-virt-listen@serial.socket"), "%s", a.reason);
}

Test(transport_serial, a_probe_leaves_a_line_without_a_host_as_it_was) {
        struct termios before, after;
        int host, line;
        char name[128];
        Options o;
        RequestSpec q;

        cr_assert_eq(openpty(&host, &line, name, NULL, NULL), 0);
        cr_assert_eq(tcgetattr(line, &before), 0);
        fake_spec(&q, &o, NULL, ACTION_NULL);
        o.device = name;
        q.deadline = now_monotonic() + 200 * USEC_PER_MSEC;
        cr_expect_not(device_answers(&q));
        cr_assert_eq(tcgetattr(line, &after), 0);
        cr_expect_eq(after.c_lflag, before.c_lflag);
        cr_expect_eq(after.c_iflag, before.c_iflag);
        cr_expect_eq(after.c_cflag, before.c_cflag);
        (void) close(line);
        (void) close(host);
}

Test(transport_serial, a_probe_finds_a_host) {
        int host, line;
        char name[128];
        pid_t pid;
        Options o;
        RequestSpec q;

        cr_assert_eq(openpty(&host, &line, name, NULL, NULL), 0);
        cr_assert_geq(fcntl(host, F_SETFL, O_NONBLOCK), 0);
        pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                (void) close(line);
                want(host, ACTION_NULL, false, (uint8_t[WIRE_SERIAL_SIZE]){});
                say(host, REPLY_FAILURE);
                stay(host);
                _exit(0);
        }
        fake_spec(&q, &o, NULL, ACTION_NULL);
        o.device = name;
        cr_expect(device_answers(&q));
        (void) close(line);
        (void) close(host);
        cr_expect_eq(fake_host_wait(pid), 0);
}
