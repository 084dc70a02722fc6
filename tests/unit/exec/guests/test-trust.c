/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* How policy applies to a request: at Open, at Commit, and when the target cannot be resolved. */

#include "bus-fixture.h"

#define VM(last) "00000000-0000-4000-8000-00000000000" last

static void set_policy(Fixture *f, const char *conf, const char *group) {
        write_file(f->groups, "web.conf", group, 0600);
        set_conf(f, conf);
}

/* Returns the whole reply. */
static size_t answer(Fixture *f, Action action, const char *target, uint8_t ret[static 16]) {
        Call c;

        ask(f, action, target, &c);
        loop_until(f->event, c.done);
        cr_assert_str_empty(c.error);
        cr_assert_leq(c.size, 16);
        memcpy(ret, c.bytes, c.size);
        free(c.bytes);
        return c.size;
}

Test(trust, a_target_that_is_no_member_is_denied_alike_whatever_is_true_of_it) {
        static const char *const targets[] = { "vm3", "nosuch", "ambiguous2", VM("3"), VM("f"), "vm4",
                VM("4") };
        static const Action actions[] = { ACTION_OFF, ACTION_ON, ACTION_REBOOT, ACTION_STATUS };
        Fixture *f = fixture();

        for (int down = 0; down < 2; down++) {
                if (down)
                        write_file(f->directory, "down", "", 0600);
                for (size_t a = 0; a < ELEMENTSOF(actions); a++)
                        for (size_t t = 0; t < ELEMENTSOF(targets); t++) {
                                uint8_t bytes[16] = {};

                                cr_expect_eq(answer(f, actions[a], targets[t], bytes), 1);
                                cr_expect_eq(
                                        bytes[0], REPLY_DENIED, "%s%s", targets[t], down ? ", down" : "");
                                cr_expect(audited(f, "FENCE_DECISION=deny\n"));
                        }
        }
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(trust, a_failure_is_reported_for_a_member_listed_only_by_uuid) {
        Fixture *f = fixture();

        set_policy(f, "", "[Group]\nMembers=" VM("1") " vm2\nSources=key:web\n");
        cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS);
        cr_expect_eq(request(f, ACTION_STATUS, VM("2")), REPLY_SUCCESS);
        cr_expect_eq(request(f, ACTION_STATUS, "vm3"), REPLY_DENIED);
        write_file(f->directory, "down", "", 0600);
        cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_FAILURE, "its UUID is remembered");
        cr_expect(audited(f, "FENCE_RESULT=unreachable\n"));
        cr_expect_eq(request(f, ACTION_OFF, VM("2")), REPLY_FAILURE, "its name is remembered");
        cr_expect_eq(request(f, ACTION_OFF, VM("1")), REPLY_FAILURE);
        cr_expect_eq(request(f, ACTION_OFF, "vm2"), REPLY_FAILURE);
        cr_expect_eq(request(f, ACTION_OFF, "vm3"), REPLY_DENIED, "remembered, and no member");
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(trust, never_protects_from_power_off) {
        static const struct {
                Action action;
                const char *target;
                uint8_t reply;
        } table[] = {
                { ACTION_OFF, "vm1", REPLY_DENIED },
                { ACTION_REBOOT, "vm1", REPLY_DENIED },
                { ACTION_OFF, VM("1"), REPLY_DENIED },
                { ACTION_OFF, "vm2", REPLY_DENIED },
                { ACTION_OFF, "nosuch", REPLY_DENIED },
                { ACTION_STATUS, "vm1", REPLY_SUCCESS },
                { ACTION_ON, "vm1", REPLY_SUCCESS },
                { ACTION_OFF, "vm5", REPLY_SUCCESS },
        };
        Fixture *f = fixture();

        set_policy(f, "[Policy]\nNever=vm1 " VM("2") "\nNever=nosuch\n",
                "[Group]\nMembers=vm1 vm2 vm5 nosuch\nSources=key:web\n");
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_eq(request(f, table[i].action, table[i].target), table[i].reply, "row %zu", i);
                cr_expect_eq(
                        audited(f, "is protected by Never="), table[i].reply == REPLY_DENIED, "row %zu", i);
        }
        cr_expect_eq(n_acts(f), 2);
        fixture_end(f);
}

Test(trust, an_unauthorized_requester_causes_no_lookup) {
        Fixture *f = fixture();

        set_policy(f, "", "[Group]\nMembers=hang die\nSources=key:other\n");
        cr_expect_eq(request(f, ACTION_OFF, "hang"), REPLY_DENIED); /* a lookup would never end */
        cr_expect(audited(f, "is not a source of any group\n"));
        set_policy(f, "", "[Group]\nMembers=hang die\nSources=key:web\nActions=status\n");
        cr_expect_eq(request(f, ACTION_OFF, "hang"), REPLY_DENIED);
        cr_expect(audited(f, "FENCE_REASON=group web does not allow off\n"));
        fixture_end(f);
}

/* Up to Commit, with a reload before it. */
static uint8_t request_around(Fixture *f, Action action, const char *target, const char *group) {
        uint8_t packet[WIRE_PACKET_SIZE], response[64], reply;
        Call c;

        make_packet(f->key, action, target, packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        cr_assert_str_empty(c.error);
        uint64_t id = c.id;
        set_policy(f, "", group);
        prove(f, id, guest_challenge, &c);
        cr_assert_str_empty(c.error, "a denial is an authenticated reply");
        cr_assert_eq(auth_respond(f->key, HASH_SHA256, c.second, response), 0);
        commit(f, id, response, f->host, &c);
        loop_until(f->event, c.done);
        cr_assert_geq(c.size, 1);
        reply = c.bytes[0];
        free(c.bytes);
        return reply;
}

Test(trust, the_policy_at_open_and_the_policy_at_commit_must_allow) {
        static const char all[] = "[Group]\nMembers=vm1 vm2\nSources=key:web\n",
                          one[] = "[Group]\nMembers=vm1\nSources=key:web\n",
                          status[] = "[Group]\nMembers=vm1 vm2\nSources=key:web\nActions=status list\n",
                          others[] = "[Group]\nMembers=vm1 vm2\nSources=key:other\n";
        static const struct {
                const char *before, *after, *target;
                uint8_t reply;
        } table[] = {
                { all, all, "vm2", REPLY_SUCCESS },
                { all, one, "vm1", REPLY_SUCCESS },
                { one, all, "vm1", REPLY_SUCCESS },
                /* revoked */
                { all, one, "vm2", REPLY_DENIED },
                { all, status, "vm2", REPLY_DENIED },
                { all, others, "vm2", REPLY_DENIED },
                /* granted, but not to a session in progress */
                { one, all, "vm2", REPLY_DENIED },
                { status, all, "vm2", REPLY_DENIED },
                { others, all, "vm2", REPLY_DENIED },
        };
        Fixture *f = fixture();
        unsigned want = 0;

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                set_policy(f, "", table[i].before);
                cr_expect_eq(request_around(f, ACTION_OFF, table[i].target, table[i].after), table[i].reply,
                        "row %zu", i);
                want += table[i].reply == REPLY_SUCCESS;
        }
        cr_expect_eq(n_acts(f), want);
        for (int i = 0; i < 2; i++) {
                set_policy(f, "", i ? one : all);
                cr_expect_eq(request_around(f, ACTION_LIST, "", i ? all : one), REPLY_LIST);
                cr_expect(audited(f, "FENCE_REASON=1 of 8 domains are shown\n"));
        }
        fixture_end(f);
}

Test(trust, a_domain_of_that_name_made_anew_is_another_one) {
        Fixture *f = fixture();
        const CachedLocation *location;

        set_policy(f, "", "[Group]\nMembers=" VM("1") "\nSources=key:web\n");
        cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS);
        location = location_cache_find(&f->manager->dispatcher.backends.locations, "vm1");
        cr_assert_not_null(location);
        cr_expect_str_eq(location->domain.uuid, VM("1"));

        /* a cached name grants nothing once it is known to refer to a different domain */
        Lookup other = location->domain;
        memcpy(other.uuid, VM("3"), sizeof(other.uuid));
        set_policy(f, "", "[Group]\nMembers=" VM("3") "\nSources=key:web\n");
        location_cache_store(&f->manager->dispatcher.backends.locations, "vm1",
                f->manager->dispatcher.backends.list[0], &other);
        cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_DENIED);
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(trust, ambiguous_or_deleted_domains_leave_the_cache) {
        Fixture *f = fixture();
        const Lookup a = { .kind = LOOKUP_FOUND, .name = "ambiguous", .uuid = VM("1"), .power = POWER_ON };

        location_cache_store(&f->manager->dispatcher.backends.locations, "ambiguous",
                f->manager->dispatcher.backends.list[0], &a);
        location_cache_store(&f->manager->dispatcher.backends.locations, "nosuch",
                f->manager->dispatcher.backends.list[0], &a);
        cr_expect_eq(request(f, ACTION_OFF, "ambiguous"), REPLY_FAILURE);
        cr_expect_eq(request(f, ACTION_OFF, "nosuch"), REPLY_DENIED);
        cr_expect_null(location_cache_find(&f->manager->dispatcher.backends.locations, "ambiguous"));
        cr_expect_null(location_cache_find(&f->manager->dispatcher.backends.locations, "nosuch"));
        fixture_end(f);
}

Test(trust, labels_select_members_for_key_holders) {
        static const struct {
                Action action;
                const char *target;
                uint8_t reply;
        } table[] = {
                { ACTION_STATUS, "vm4", REPLY_SUCCESS },
                { ACTION_STATUS, "vm5", REPLY_OFF },
                { ACTION_STATUS, VM("4"), REPLY_SUCCESS },
                { ACTION_STATUS, "vm3", REPLY_DENIED },
                { ACTION_OFF, "vm4", REPLY_DENIED },
                { ACTION_OFF, "vm5", REPLY_DENIED },
        };
        Fixture *f = fixture();

        set_policy(f, "[Policy]\nNever=metadata:red\n", "[Group]\nMembers=metadata:red\nSources=key:web\n");
        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(request(f, table[i].action, table[i].target), table[i].reply, "row %zu", i);
        cr_expect(audited(f, "FENCE_REASON=vm5 is protected by Never=\n"));
        Call c;
        ask(f, ACTION_LIST, "", &c);
        loop_until(f->event, c.done);
        cr_expect(audited(f, "FENCE_REASON=2 of 8 domains are shown\n"));
        free(c.bytes);
        write_file(f->directory, "down", "", 0600);
        cr_expect_eq(request(f, ACTION_ON, "vm4"), REPLY_FAILURE, "its label is remembered");
        fixture_end(f);
}

Test(trust, the_time_of_a_refusal_does_not_tell_whether_the_target_exists) {
        static const char *const targets[] = { "vm3", "nosuch", "ambiguous2", VM("3"), VM("f") };
        Fixture *f = fixture();

        (void) request(f, ACTION_STATUS, "vm1"); /* starts a worker */
        for (size_t i = 0; i < ELEMENTSOF(targets); i++) {
                uint64_t begin = now_monotonic();

                cr_expect_eq(request(f, ACTION_STATUS, targets[i]), REPLY_DENIED);
                cr_expect_geq(now_monotonic() - begin, REQUEST_GRID_USEC, "%s", targets[i]);
        }
        fixture_end(f);
}

Test(trust, a_hangup_before_a_refusal_is_recorded_once) {
        Fixture *f = fixture();
        Call c;

        ask(f, ACTION_OFF, "vm3", &c);
        loop_until(f->event, f->n_audit == 1);
        cr_expect(audited(f, "FENCE_RESULT=denied\n"));
        cr_expect_not(c.done, "the answer has its time");
        f->guest = safe_close(f->guest);
        loop_until(f->event, f->manager->guests.n == 0);
        cr_expect_eq(f->n_audit, 1);
        fixture_end(f);
}
