/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-fixture.h"

#include "peers/link/message.h"
#include "peers/power/private.h"

#include <string.h>
#include <sys/socket.h>

Test(negotiation, picks_the_highest_common_version) {
        static const struct {
                const char *name;
                size_t size;
                uint8_t fields[16];
                int version;
        } table[] = {
                { "no range", 0, {}, -EPROTONOSUPPORT },
                { "this release", 6, { 1, 0, 2, 0, 5, 5 }, 5 },
                { "release 0.9.0", 6, { 1, 0, 2, 0, 1, 5 }, 5 },
                { "too old", 6, { 1, 0, 2, 0, 1, 4 }, -EPROTONOSUPPORT },
                { "a later release", 6, { 1, 0, 2, 0, 2, 200 }, PEER_VERSION_MAX },
                { "unknown fields", 15, { 9, 9, 1, 0, 7, 1, 0, 2, 0, 1, 5, 8, 8, 0, 0 }, 5 },
                { "a longer field", 7, { 1, 0, 3, 0, 1, 5, 7 }, 5 },
                { "too new", 6, { 1, 0, 2, 0, 199, 200 }, -EPROTONOSUPPORT },
                { "version 0", 6, { 1, 0, 2, 0, 0, 0 }, -EPROTONOSUPPORT },
                { "an empty range", 6, { 1, 0, 2, 0, 6, 5 }, -EPROTONOSUPPORT },
                { "a short field", 5, { 1, 0, 1, 0, 1 }, -EPROTONOSUPPORT },
                { "a truncated field", 5, { 9, 0, 2, 0, 1 }, -EPROTONOSUPPORT },
                { "a repeated field", 12, { 1, 0, 2, 0, 1, 5, 1, 0, 2, 0, 1, 5 }, -EPROTONOSUPPORT },
        };
        PeerMessage m = {};

        negotiation_offer(&m);
        cr_assert_eq(m.n, table[1].size);
        cr_expect_arr_eq(m.bytes, table[1].fields, m.n);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                m = (PeerMessage){ .n = table[i].size };
                memcpy(m.bytes, table[i].fields, m.n);
                cr_expect_eq(negotiation_accept(&m), table[i].version, "%s", table[i].name);
        }
}

static void deliver_from_kvm2(const ClusterFixture *t, PeerMessage *m, const char *key_text) {
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        Packet p = { .header = link_header(LINK_MESSAGE, 2) };

        cr_assert_eq(auth_key_new(key_text, strlen(key_text), &key, NULL), 0);
        cr_assert_eq(message_sign(m, key), 0);
        memcpy(p.message, m->bytes, m->n);
        cr_assert_gt(send(t->members[0].relay, &p, sizeof(p.header) + m->n, 0), 0);
}

Test(negotiation, a_wrong_version_and_a_wrong_key_are_told_apart) {
        const MessageHeader hello = {
                .kind = MESSAGE_HELLO, .from = { { 2 } }, .boot = 77, .clock_usec = 1
        };
        PeerMessage m;
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[1]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        const char *cause = peer_backend(known_peer(t.members[0].hosts, 2))->last_error;

        message_begin(&m, &hello);
        message_put_extension(&m, PEER_TAG_VERSIONS, (uint8_t[]){ 199, 200 }, 2);
        deliver_from_kvm2(&t, &m, secret);
        loop_until(t.event, strstr(cause, "protocol version"));

        message_begin(&m, &hello);
        deliver_from_kvm2(&t, &m, "a different key of sufficient length");
        loop_until(t.event, strstr(cause, "authentication"));

        message_begin(&m, &hello);
        memcpy(m.bytes, "FVHOST9", 8);
        deliver_from_kvm2(&t, &m, secret);
        loop_until(t.event, strstr(cause, "protocol version"));
        cr_expect_eq(n_known(&t.members[0]), 1);

        message_begin(&m, &hello);
        negotiation_offer(&m);
        deliver_from_kvm2(&t, &m, secret);
        loop_until(t.event, n_known(&t.members[0]) == 2);
        cr_expect_str_empty(cause);
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        fixture_stop(&t);
}

Test(negotiation, a_peer_that_is_too_old_is_named_with_the_way_out_and_is_not_down) {
        const LinkHeader joined = link_header(LINK_JOINED, 2);
        PeerMessage m;
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[1]);
        settle(&t);
        switch_off(&t, 2);
        const Peer *p = known_peer(t.members[0].hosts, 2);
        cr_assert(peer_backend(p)->off);

        cr_assert_gt(send(t.members[0].relay, &joined, sizeof(joined), 0), 0);
        message_begin(&m, &(MessageHeader){ .kind = MESSAGE_HELLO, .from = { { 2 } }, .boot = 77 });
        message_put_extension(&m, PEER_TAG_VERSIONS, (uint8_t[]){ 1, 4 }, 2);
        deliver_from_kvm2(&t, &m, secret);
        loop_until(t.event, streq(p->silence, "incompatible"));
        cr_expect(strstr(peer_backend(p)->remedy, INCOMPATIBLE_PEER_REMEDY), "%s", peer_backend(p)->remedy);
        set_outage(&t, 2, OUTAGE_ABSENT);
        switch_off(&t, 2);
        cr_expect_not(peer_backend(p)->off, "its stored declaration may be another installation's");

        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, streq(p->silence, "connected"));
        fixture_stop(&t);
}

static const char new_secret[] = "the key that the hosts get one after the other";

static bool uses_own_key_only(const Member *m) {
        for (size_t i = 0; i < m->hosts->n; i++)
                if (peer_has_previous_key(m->hosts->peers[i]))
                        return false;
        return true;
}

static void expect_all_connected(ClusterFixture *t, const char *row) {
        for (size_t i = 0; i < HOSTS; i++)
                loop_until(t->event, n_known(&t->members[i]) == HOSTS - 1);
        settle(t);
        cr_expect_eq(ask(t, ACTION_STATUS, "web2"), REPLY_SUCCESS, "%s", row);
        cr_expect_eq(ask(t, ACTION_STATUS, "web3"), REPLY_SUCCESS, "%s", row);
}

Test(key_change, the_hosts_stay_connected_in_any_order) {
        /* A digit: that host gets the new key. A space: they exchange their messages. */
        static const char *const orders[] = { "1 2 3 ", "3 2 1 ", "123 ", "2 13 " };

        for (size_t i = 0; i < ELEMENTSOF(orders); i++) {
                ClusterFixture t;

                fixture_start(&t);
                uint64_t connected_usec = known_peer(t.members[0].hosts, 2)->control->connected_usec;
                for (const char *step = orders[i]; *step; step++)
                        if (*step == ' ')
                                expect_all_connected(&t, orders[i]);
                        else
                                set_key(&t.members[*step - '1'], new_secret);
                for (size_t k = 0; k < HOSTS; k++)
                        cr_expect(uses_own_key_only(&t.members[k]), "%s", orders[i]);
                cr_expect_eq(known_peer(t.members[0].hosts, 2)->control->connected_usec, connected_usec,
                        "%s", orders[i]);
                fixture_stop(&t);
        }
}

Test(key_change, the_previous_key_is_revoked_once_the_peer_has_the_new_one) {
        ClusterFixture t;
        PeerMessage m;

        fixture_start(&t);
        set_key(&t.members[1], new_secret);
        settle(&t);
        set_key(&t.members[0], new_secret);
        expect_all_connected(&t, "");
        Peer *p = known_peer(t.members[0].hosts, 2);
        p->logged.wrong_key = false;
        message_begin(&m, &(MessageHeader){ .kind = MESSAGE_HELLO, .from = { { 2 } }, .boot = 77 });
        deliver_from_kvm2(&t, &m, secret);
        loop_until(t.event, p->logged.wrong_key);
        cr_expect(peer_has_previous_key(known_peer(t.members[0].hosts, 3)));
        fixture_stop(&t);
}

Test(key_change, a_host_that_joins_with_another_key_is_named_and_connects_after_a_reload) {
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[1]);
        start_host(&t, 2, 2, new_secret, POLICY_DEFAULT_ALLOW);
        const char *remedy = peer_backend(known_peer(t.members[0].hosts, 2))->remedy;
        loop_until(t.event, strstr(remedy, COROSYNC_KEY));
        cr_expect(strstr(remedy, "systemctl reload fence-virt-exec"), "it is not truncated: %s", remedy);
        cr_expect_eq(access(path_join(state_dir_path(t.members[0].paths.gate_dir), "reload").text, F_OK), 0);
        set_key(&t.members[0], new_secret);
        set_key(&t.members[2], new_secret);
        expect_all_connected(&t, "");
        cr_expect_null(strstr(remedy, COROSYNC_KEY));
        fixture_stop(&t);
}

Test(key_change, a_change_can_be_taken_back) {
        ClusterFixture t;

        fixture_start(&t);
        set_key(&t.members[0], new_secret);
        expect_all_connected(&t, "changed");
        set_key(&t.members[0], secret);
        loop_until(t.event, n_known(&t.members[0]) == 0);
        expect_all_connected(&t, "taken back");
        cr_expect(uses_own_key_only(&t.members[0]));
        fixture_stop(&t);
}
