/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>

#include "basic/names.h"
#include "guests/bus-filter.h"
#include "loop.h"

typedef struct Fixture {
        sd_event *event;
        BusFilter *filter;
        int listener, bus; /* the ends of the listener and of sd-bus */
        const char *refused;
        unsigned passed;
        size_t n_fds; /* that came with the last bytes at `bus` */
} Fixture;

static void on_refused(const char *reason, void *userdata) {
        Fixture *f = userdata;

        f->refused = reason;
        f->filter = bus_filter_free(f->filter);
}

static void on_passed(unsigned n, void *userdata) {
        Fixture *f = userdata;

        f->passed += n;
}

static const BusFilterHandler handler = { .passed = on_passed, .refused = on_refused };

static void start(Fixture *f) {
        int pair[2];

        f->event = loop_new();
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair), 0);
        f->listener = pair[0];
        cr_assert_eq(bus_filter_new(f->event, pair[1], &handler, f, &f->filter, &f->bus), 0);
        close(pair[1]);
}

static void end(Fixture *f) {
        bus_filter_free(f->filter);
        f->listener = safe_close(f->listener);
        f->bus = safe_close(f->bus);
        sd_event_unref(f->event);
}

static void send_fds(int to, const void *bytes, size_t size, size_t n_fds) {
        static const int null[] = { STDIN_FILENO, STDIN_FILENO, STDIN_FILENO, STDIN_FILENO, STDIN_FILENO };
        union {
                struct cmsghdr header;
                uint8_t space[CMSG_SPACE(sizeof(null))];
        } control = {};
        struct iovec iov = { .iov_base = (void *) bytes, .iov_len = size };
        struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };

        if (n_fds > 0) {
                m.msg_control = &control;
                m.msg_controllen = CMSG_SPACE(n_fds * sizeof(int));
                struct cmsghdr *c = CMSG_FIRSTHDR(&m);
                c->cmsg_level = SOL_SOCKET;
                c->cmsg_type = SCM_RIGHTS;
                c->cmsg_len = CMSG_LEN(n_fds * sizeof(int));
                memcpy(CMSG_DATA(c), null, n_fds * sizeof(int));
        }
        cr_assert_eq(sendmsg(to, &m, MSG_NOSIGNAL), (ssize_t) size);
}

static void say(const Fixture *f, const void *bytes, size_t size) {
        send_fds(f->listener, bytes, size, 0);
}

static void run(Fixture *f) {
        int r;

        do
                r = sd_event_run(f->event, 0);
        while (r > 0);
        cr_assert_eq(r, 0);
}

/* Reads what has arrived at sd-bus. */
static size_t arrived(Fixture *f, uint8_t *buffer, size_t size) {
        uint8_t control[CMSG_SPACE(8 * sizeof(int))];
        struct iovec iov = { .iov_base = buffer, .iov_len = size };
        struct msghdr m = {
                .msg_iov = &iov, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof(control)
        };
        ssize_t n = recvmsg(f->bus, &m, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);

        f->n_fds = 0;
        for (struct cmsghdr *c = n < 0 ? NULL : CMSG_FIRSTHDR(&m); c; c = CMSG_NXTHDR(&m, c)) {
                size_t k = (c->cmsg_len - CMSG_LEN(0)) / sizeof(int);
                int fds[8];

                memcpy(fds, CMSG_DATA(c), k * sizeof(int));
                f->n_fds += k;
                while (k > 0)
                        close(fds[--k]);
        }
        return n < 0 ? 0 : (size_t) n;
}

static const char auth[] = "\0AUTH EXTERNAL\r\nDATA\r\nNEGOTIATE_UNIX_FD\r\nBEGIN\r\n";
enum { AUTH = sizeof(auth) - 1 };

static size_t add_field(uint8_t *p, size_t n, char code, char type, const void *value, size_t size) {
        const uint8_t start[] = { (uint8_t) code, 1, (uint8_t) type, 0 };

        n = (n + 7) / 8 * 8;
        memcpy(p + n, start, sizeof(start));
        memcpy(p + n + sizeof(start), value, size);
        return n + sizeof(start) + size;
}

static size_t add_text(uint8_t *p, size_t n, char code, char type, const char *text) {
        uint8_t value[64];
        uint32_t length = (uint32_t) strlen(text);

        memcpy(value, &length, sizeof(length));
        memcpy(value + sizeof(length), text, length + 1);
        return add_field(p, n, code, type, value, sizeof(length) + length + 1);
}

enum { SMALLEST = 97 };

/* A call of `size` bytes with a dummy body: Commit with a descriptor, or Abort without. */
static size_t make_message(uint8_t *p, size_t size, bool with_fd) {
        uint32_t fields, body, n_fds = 1, serial = 7;
        size_t n = 16;

        memset(p, 0, size);
        n = add_text(p, n, 1, 'o', BUS_PATH);
        n = add_text(p, n, 3, 's', with_fd ? "Commit" : "Abort");
        n = add_text(p, n, 2, 's', BUS_INTERFACE);
        n = add_field(p, n, 8, 'g', with_fd ? "\2th" : "\1t", with_fd ? 4 : 3);
        if (with_fd)
                n = add_field(p, n, 9, 'u', &n_fds, sizeof(n_fds));
        fields = (uint32_t) n - 16;
        n = (n + 7) / 8 * 8;
        cr_assert_lt(n, size);
        body = (uint32_t) (size - n);
        memset(p + n, 'x', body);
        p[0] = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? 'l' : 'B';
        p[1] = p[3] = 1;
        memcpy(p + 4, &body, sizeof(body));
        memcpy(p + 8, &serial, sizeof(serial));
        memcpy(p + 12, &fields, sizeof(fields));
        return size;
}

Test(bus_filter, whole_messages_go_through_however_they_are_cut) {
        static const size_t cuts[] = { 1, 2, 3, 7, 15, 16, 17, 100, 1000, 100000 };
        static uint8_t stream[AUTH + 140 + 4096 + SMALLEST], got[sizeof(stream) + 1];
        size_t size = AUTH;

        memcpy(stream, auth, AUTH);
        size += make_message(stream + size, 140, false);
        size += make_message(stream + size, 4096, false);
        size += make_message(stream + size, SMALLEST, false);
        cr_assert_eq(size, sizeof(stream));
        for (size_t i = 0; i < ELEMENTSOF(cuts); i++) {
                Fixture f = {};
                size_t n = 0;

                start(&f);
                for (size_t done = 0; done < size; done += cuts[i]) {
                        size_t rest = size - done;

                        say(&f, stream + done, rest < cuts[i] ? rest : cuts[i]);
                        run(&f);
                        n += arrived(&f, got + n, sizeof(got) - n);
                }
                n += arrived(&f, got + n, sizeof(got) - n);
                cr_expect_null(f.refused);
                cr_expect_eq(n, size, "cut every %zu: %zu", cuts[i], n);
                cr_expect_arr_eq(got, stream, size);
                cr_expect_geq(f.passed, 4U);
                end(&f);
        }
}

Test(bus_filter, half_a_message_stays_outside) {
        Fixture f = {};
        uint8_t message[128], got[256];

        start(&f);
        say(&f, auth, AUTH);
        make_message(message, sizeof(message), false);
        say(&f, message, sizeof(message) - 1);
        run(&f);
        cr_expect_eq(arrived(&f, got, sizeof(got)), AUTH);
        cr_expect_eq(arrived(&f, got, sizeof(got)), 0);
        say(&f, message, 1);
        run(&f);
        cr_expect_eq(arrived(&f, got, sizeof(got)), sizeof(message));
        end(&f);
}

static void swap_header(uint8_t header[static 16]) {
        if (header[0] == 'l' || header[0] == 'B')
                header[0] = header[0] == 'l' ? 'B' : 'l';
        for (uint8_t *p = header + 4; p < header + 16; p += 4)
                memcpy(p, (const uint8_t[]){ p[3], p[2], p[1], p[0] }, 4);
}

Test(bus_filter, a_non_call_is_refused_at_its_header) {
        static const struct {
                const char *what;
                uint8_t header[16];
        } table[] = {
                { "neither endianness", { 'x', 1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0, 8 } },
                { "zeros", {} },
                { "version 2", { 'l', 1, 0, 2, 0, 0, 0, 0, 1, 0, 0, 0, 8 } },
                { "nothing behind the header", { 'l', 1, 0, 1 } },
                { "a body of 128 MB", { 'l', 1, 0, 1, 0, 0, 0, 8, 1, 0, 0, 0, 8 } },
                { "fields of 128 MB", { 'l', 1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 8 } },
                { "a body of 4 GB", { 'l', 1, 0, 1, 255, 255, 255, 255, 1, 0, 0, 0, 8 } },
                { "fields of 4 GB", { 'l', 1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0, 255, 255, 255, 255 } },
                { "both of 4 GB", { 'l', 1, 0, 1, 255, 255, 255, 255, 1, 0, 0, 0, 255, 255, 255, 255 } },
                { "one byte too much", { 'l', 1, 0, 1, 0xe9, 0x0f, 0, 0, 1, 0, 0, 0, 8 } },
                { "one byte too much, of padding", { 'l', 1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0, 0xf1, 0x0f } },
                { "the other endianness", { 'B', 1, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 80 } },
                { "no call", { 'l', 2, 0, 1, 8, 0, 0, 0, 1, 0, 0, 0, 80 } },
                { "no serial", { 'l', 1, 0, 1, 8, 0, 0, 0, 0, 0, 0, 0, 80 } },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Fixture f = {};
                uint8_t got[256], header[16];

                memcpy(header, table[i].header, sizeof(header));
                if (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__)
                        swap_header(header);
                start(&f);
                say(&f, auth, AUTH);
                say(&f, header, sizeof(header));
                run(&f);
                cr_expect_not_null(f.refused, "%s", table[i].what);
                cr_expect_null(f.filter);
                cr_expect_eq(arrived(&f, got, sizeof(got)), AUTH, "%s", table[i].what);
                end(&f);
        }
}

Test(bus_filter, an_authentication_that_does_not_end_is_refused) {
        static const struct {
                const char *text;
                bool begins;
        } table[] = {
                { "AUTH EXTERNAL\r\nBEGIN\r\n", true },
                { "AUTH EXTERNAL\r\nBEGIN \r\n", false },
                { "AUTH EXTERNAL\r\nBEGIN\n", false },
                { "AUTH EXTERNAL\r\n\nBEGIN\r\n", false },
                { "AUTH EXTERNAL\r\n\r\nBEGIN\r\n", true },
                { "BEGIN\r\n", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Fixture f = {};
                uint8_t filler[BUS_AUTH_MAX], got[2 * BUS_AUTH_MAX];
                size_t size = 1 + strlen(table[i].text);

                start(&f);
                say(&f, "", 1);
                say(&f, table[i].text, size - 1);
                run(&f);
                cr_expect_null(f.refused);
                memset(filler, 'A', sizeof(filler));
                say(&f, filler, BUS_AUTH_MAX - size);
                run(&f);
                cr_expect_not_null(f.refused, "%zu: as a message or as an authentication", i);
                cr_expect_eq(!!strstr(f.refused, "message"), table[i].begins, "%zu: %s", i, f.refused);
                cr_expect_leq(arrived(&f, got, sizeof(got)), BUS_AUTH_MAX);
                end(&f);
        }
}

Test(bus_filter, a_call_has_the_descriptors_that_belong_to_it) {
        size_t before = n_open();

        for (size_t n = 0; n <= 5; n++)
                for (size_t wanted = 0; wanted <= 1; wanted++) {
                        Fixture f = {};
                        uint8_t message[128], got[256];

                        start(&f);
                        say(&f, auth, AUTH);
                        make_message(message, sizeof(message), false);
                        say(&f, message, sizeof(message)); /* without a descriptor */
                        make_message(message, sizeof(message), wanted);
                        send_fds(f.listener, message, sizeof(message), n);
                        run(&f);
                        cr_expect_eq(arrived(&f, got, AUTH), AUTH);
                        cr_expect_eq(arrived(&f, got, sizeof(message)), sizeof(message));
                        cr_expect_eq(f.n_fds, 0);
                        cr_expect_eq(arrived(&f, got, sizeof(message)), n == wanted ? sizeof(message) : 0);
                        cr_expect_eq(f.n_fds, n == wanted ? n : 0, "%zu", n);
                        cr_expect_eq(!!f.refused, n != wanted, "%zu", n);
                        end(&f);
                }
        cr_expect_eq(n_open(), before, "nothing is left open");
}

Test(bus_filter, descriptors_in_parts_of_a_message_add_up_and_in_the_authentication_there_are_none) {
        size_t before = n_open();
        uint8_t message[128];

        make_message(message, sizeof(message), false);
        for (int in_auth = 0; in_auth <= 1; in_auth++) {
                Fixture f = {};

                start(&f);
                if (in_auth)
                        send_fds(f.listener, auth, AUTH, 1);
                else {
                        say(&f, auth, AUTH);
                        for (size_t i = 0; i < 3; i++)
                                send_fds(f.listener, message + i * 10, 10, 1);
                }
                run(&f);
                cr_expect_not_null(f.refused);
                end(&f);
        }
        cr_expect_eq(n_open(), before);
}

Test(bus_filter, a_bus_that_does_not_read_stops_the_listener_and_loses_nothing) {
        Fixture f = {};
        static uint8_t message[1000], got[1000];
        size_t sent = 0, received = 0;

        start(&f);
        say(&f, auth, AUTH);
        run(&f);
        cr_expect_eq(arrived(&f, got, sizeof(got)), AUTH);
        make_message(message, sizeof(message), false);
        /* fill the filter and the sockets */
        for (;;) {
                ssize_t n = send(f.listener, message, sizeof(message), MSG_NOSIGNAL | MSG_DONTWAIT);

                run(&f);
                if (n < 0)
                        break;
                cr_assert_eq(n, (ssize_t) sizeof(message));
                sent++;
                cr_assert_lt(sent, 10000, "the filter reads without a limit");
        }
        while (received < sent) {
                size_t n = arrived(&f, got, sizeof(got));

                run(&f);
                cr_assert_eq(n, sizeof(message), "message %zu of %zu", received, sent);
                cr_assert_arr_eq(got, message, sizeof(message));
                received++;
        }
        cr_expect_null(f.refused);
        end(&f);
}

Test(bus_filter, the_end_comes_after_the_last_whole_message) {
        Fixture f = {};
        uint8_t message[128], got[256];

        start(&f);
        say(&f, auth, AUTH);
        make_message(message, sizeof(message), false);
        say(&f, message, sizeof(message));
        say(&f, message, 30);
        f.listener = safe_close(f.listener);
        run(&f);
        cr_expect_eq(arrived(&f, got, sizeof(got)), AUTH + sizeof(message));
        cr_expect_eq(recv(f.bus, got, sizeof(got), MSG_DONTWAIT), 0);
        cr_expect_null(f.refused, "a listener may hang up");
        cr_expect_eq(sd_event_run(f.event, 0), 0, "the event loop is idle");
        end(&f);
}
