/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The requesters that are recorded as users of node names. The file is an array of Requester without a version, so the reader
 * ignores it after any change of that struct's size. */

#include "golden.h"

#include "request/node-users.h"

static const Requester second_user = { .transport = "multicast",
        .source = "2001:db8::1",
        .family = AF_INET6,
        .address = { 0x20, 0x01, 0x0d, 0xb8, [15] = 1 },
        .key = "db",
        .unknown = "Größe" };

TestSuite(node_users, .init = set_up_exec_run, .fini = scratch_tear_down);

static void expect_requester(const Requester *r, const Requester *want) {
        cr_expect_str_eq(r->transport, want->transport);
        cr_expect_str_eq(r->source, want->source);
        cr_expect(r->family == want->family && r->interface == want->interface && r->cid == want->cid, "%s",
                want->source);
        cr_expect_arr_eq(r->address, want->address, sizeof(want->address), "%s", want->source);
        cr_expect_str_eq(r->key, want->key);
        cr_expect_str_eq(r->key_file, want->key_file);
        cr_expect_str_eq(r->protocol, want->protocol);
        cr_expect_str_eq(r->uuid, want->uuid);
        cr_expect_str_eq(r->name, want->name);
        cr_expect_str_eq(r->labels, want->labels);
        cr_expect_str_eq(r->unknown, want->unknown);
        cr_expect_str_eq(r->port, want->port);
        cr_expect_str_eq(r->likely_uuid, want->likely_uuid);
        cr_expect_str_eq(r->unused, want->unused);
}

Test(node_users, each_keeps_its_fields) {
        _cleanup_(node_users_done) NodeUsers users = {};

        golden_install("node-users/sample", "node-users");
        node_users_load(&users, DIR_EXEC_RUN);
        cr_assert_eq(users.n, 2);
        expect_requester(&users.list[0], &sample_request.requester);
        expect_requester(&users.list[1], &second_user);
}

Test(node_users, that_of_the_installed_executor_is_read) {
        _cleanup_(node_users_done) NodeUsers users = {};

        golden_install("node-users/site", "node-users");
        node_users_load(&users, DIR_EXEC_RUN);
        cr_assert_eq(users.n, 1);
        cr_expect_str_eq(users.list[0].transport, "tcp");
        cr_expect_str_eq(users.list[0].source, "127.0.0.1");
        cr_expect_str_eq(users.list[0].key, "default");
}
