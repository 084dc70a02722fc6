/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <string.h>

#include "bus-fixture.h"
#include "guests/bus-filter.h"

/* A message as libsystemd writes it. */
typedef struct Message {
        uint8_t bytes[1024];
        size_t size, n_fds;
} Message;

/* Records this call of a listener. */
static Message record(const char *member) {
        static const char auth[] = "DATA\r\nOK 0123456789abcdef0123456789abcdef\r\nAGREE_UNIX_FD\r\n";
        Message r = {};
        sd_bus *bus = NULL;
        int pair[2];
        uint8_t rubbish[512];

        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
        cr_assert_geq(sd_bus_new(&bus), 0);
        cr_assert_geq(sd_bus_set_fd(bus, pair[0], pair[0]), 0);
        cr_assert_geq(sd_bus_negotiate_fds(bus, true), 0);
        cr_assert_geq(sd_bus_start(bus), 0);
        cr_assert_eq(write(pair[1], auth, strlen(auth)), (ssize_t) strlen(auth));
        while (sd_bus_is_ready(bus) == 0)
                cr_assert_geq(sd_bus_process(bus, NULL), 0);
        while (recv(pair[1], rubbish, sizeof(rubbish), MSG_DONTWAIT) > 0)
                ;
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = new_call(bus, member);
        if (*member == 'O') {
                if (strcmp(member, "OpenDatagram") == 0)
                        cr_assert_geq(sd_bus_message_append_array(m, 'y', rubbish, WIRE_PACKET_SIZE), 0);
                cr_assert_geq(sd_bus_message_append(m, "ha{sv}", 0, 1, ORIGIN_TRANSPORT, "s", "tcp"), 0);
        } else if (strcmp(member, "Report") == 0)
                cr_assert_geq(sd_bus_message_append(m, "yha{sv}", 1, 0, 1, ORIGIN_TRANSPORT, "s", "tcp"), 0);
        else
                cr_assert_geq(sd_bus_message_append(m, "t", (uint64_t) 7), 0);
        if (strcmp(member, "Prove") == 0)
                cr_assert_geq(sd_bus_message_append_array(m, 'y', rubbish, 64), 0);
        if (strcmp(member, "Commit") == 0)
                cr_assert_geq(sd_bus_message_append(m, "h", 0), 0);
        r.n_fds = strchr("OCR", *member) ? 1 : 0;
        cr_assert_geq(sd_bus_send(bus, m, NULL), 0);
        cr_assert_geq(sd_bus_flush(bus), 0);
        ssize_t n = recv(pair[1], r.bytes, sizeof(r.bytes), 0);
        cr_assert_gt(n, 0);
        r.size = (size_t) n;
        sd_bus_close_unref(bus);
        close(pair[1]);
        return r;
}

static const char *const members[] = { "Open", "OpenDatagram", "Prove", "Commit", "Abort", "Report" };

static bool passes(const Message *m) {
        return bus_header_message_size(m->bytes, 4096) == m->size &&
               bus_header_is_call(m->bytes, m->size, m->n_fds);
}

Test(bus_header, every_call_of_a_listener_passes_with_its_descriptors) {
        for (size_t i = 0; i < ELEMENTSOF(members); i++) {
                Message m = record(members[i]);

                cr_expect(passes(&m), "%s", members[i]);
                m.n_fds = !m.n_fds;
                cr_expect_not(passes(&m), "%s", members[i]);
                m.n_fds = 2;
                cr_expect_not(passes(&m), "%s", members[i]);
        }
}

/* Passes a message with its descriptor to a server of sd-bus. */
static void feed_sd_bus(const Message *m) {
        static const char auth[] = "\0AUTH ANONYMOUS\r\nNEGOTIATE_UNIX_FD\r\nBEGIN\r\n";
        union {
                struct cmsghdr header;
                uint8_t space[CMSG_SPACE(sizeof(int))];
        } control = { .header = { CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS } };
        struct iovec iov = { (void *) m->bytes, m->size };
        struct msghdr h = { .msg_iov = &iov, .msg_iovlen = 1 };
        static const sd_id128_t id =
                SD_ID128_MAKE(01, 23, 45, 67, 89, ab, cd, ef, 01, 23, 45, 67, 89, ab, cd, ef);
        sd_bus *bus = NULL;
        int pair[2], r;

        memset(CMSG_DATA(&control.header), 0, sizeof(int));
        if (m->n_fds > 0) {
                h.msg_control = &control;
                h.msg_controllen = sizeof(control);
        }
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
        cr_assert_geq(sd_bus_new(&bus), 0);
        cr_assert_geq(sd_bus_set_fd(bus, pair[0], pair[0]), 0);
        cr_assert_geq(sd_bus_set_server(bus, true, id), 0);
        cr_assert_geq(sd_bus_set_anonymous(bus, true), 0);
        cr_assert_geq(sd_bus_negotiate_fds(bus, true), 0);
        cr_assert_geq(sd_bus_start(bus), 0);
        cr_assert_eq(write(pair[1], auth, sizeof(auth) - 1), (ssize_t) sizeof(auth) - 1);
        while (sd_bus_is_ready(bus) == 0)
                cr_assert_geq(sd_bus_process(bus, NULL), 0);
        cr_assert_eq(sendmsg(pair[1], &h, 0), (ssize_t) m->size);
        do
                r = sd_bus_process(bus, NULL);
        while (r > 0);
        sd_bus_close_unref(bus);
        close(pair[1]);
}

/* Flips each bit of each call. What still passes must not make sd-bus leak a descriptor. */
Test(bus_header, sd_bus_loses_no_descriptor_of_what_passes, .timeout = 300) {
        size_t before = n_open(), n_passed = 0;

        for (size_t i = 0; i < ELEMENTSOF(members); i++) {
                Message m = record(members[i]);
                uint32_t body;

                memcpy(&body, m.bytes + 4, sizeof(body));
                size_t header = m.size - body;

                for (size_t bit = 0; bit < 8 * header; bit++) {
                        m.bytes[bit / 8] ^= (uint8_t) (1U << bit % 8);
                        if (passes(&m)) {
                                n_passed++;
                                feed_sd_bus(&m);
                                cr_assert_eq(n_open(), before, "%s, bit %zu", members[i], bit);
                        }
                        m.bytes[bit / 8] ^= (uint8_t) (1U << bit % 8);
                }
        }
        cr_expect_gt(n_passed, 0, "any serial number is valid");
}
