/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor, not the listener, requests the callback to a multicast guest. */

#include "bus-fixture.h"
#include "ipc/callback-protocol.h"

static Fixture *multicast_fixture(const char *conf) {
        Fixture *f = fixture();

        set_conf(f, conf);
        cr_assert_eq(fcntl(f->callbacks, F_SETFL, O_NONBLOCK), 0);
        return f;
}

Test(callback, goes_to_the_signer_and_the_listener_gets_the_result) {
        Fixture *f = multicast_fixture("[Multicast]\nLocalGuestsOnly=no\n");
        static const uint8_t source[16] = { 127, 0, 0, 1 };
        CallbackRequest r = {};
        char byte = 0;
        Call c;

        open_multicast(f, ACTION_STATUS, "vm1", 7, &c);
        cr_assert_str_empty(c.error);
        int fd = accept(f->callbacks, NULL, NULL);
        cr_assert_geq(fd, 0);
        cr_assert_eq(ipc_recv(fd, IPC_CALLBACK_REQUEST, &r, sizeof(r), 0), 0);
        cr_expect_leq(r.deadline_usec, now_monotonic() + CALLBACK_SOLE_AGE_USEC);
        cr_expect_eq(r.family, AF_INET);
        cr_expect_eq(r.port, 1229);
        cr_expect_eq(r.ifindex, 0, "for link-local addresses only");
        cr_expect_arr_eq(r.address, source, sizeof(source));
        cr_assert_eq(send(fd, "x", 1, 0), 1);
        cr_assert_eq(recv(c.call, &byte, 1, 0), 1);
        cr_expect_eq(byte, 'x');
        close(fd);
        close(c.call);
        fixture_end(f);
}

Test(callback, is_not_made_for_a_refused_requester) {
        Fixture *f = multicast_fixture("");
        Call c;

        open_multicast(f, ACTION_STATUS, "vm1", 7, &c); /* there is no neighbour table */
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect_eq(accept(f->callbacks, NULL, NULL), -1);
        fixture_end(f);
}

Test(callback, a_missing_callback_service_is_audited) {
        Fixture *f = multicast_fixture("[Multicast]\nLocalGuestsOnly=no\n");
        Call c;

        cr_assert_eq(unlink(f->callback), 0);
        open_multicast(f, ACTION_STATUS, "vm1", 7, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "restart fence-virt-callback.socket"));
        fixture_end(f);
}
