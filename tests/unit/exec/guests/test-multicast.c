/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Which copies of a multicast request get a callback, and which callbacks may be used. */

#include "basic/wait.h"

#include "bus-fixture.h"

#define NOT_LOCAL "[Multicast]\nLocalGuestsOnly=no\n"

static Fixture *multicast_fixture(const char *conf) {
        /* The copies are up to six seconds old, and none can have arrived before the boot. */
        sleep_usec(usec_until(7 * USEC_PER_SEC));

        Fixture *f = fixture();

        write_file(f->groups, "crashed.conf", "[Group]\nMembers=crashed\nSources=key:web\n", 0600);
        set_conf(f, conf);
        return f;
}

/* A host drops a copy that it has not judged within 0.1 seconds, so the clock stops meanwhile. The age of a copy is then the test's alone. */
static struct timespec stopped_at;
static pid_t stopped_in;

int real_clock(clockid_t clock, struct timespec *ret) __asm__("__real_clock_gettime");
int stoppable_clock(clockid_t clock, struct timespec *ret) __asm__("__wrap_clock_gettime");

int stoppable_clock(clockid_t clock, struct timespec *ret) {
        if (clock != CLOCK_MONOTONIC || stopped_in != getpid())
                return real_clock(clock, ret);
        *ret = stopped_at;
        return 0;
}

static void open_at_once(Fixture *f, Copy copy, Call *c) {
        cr_assert_eq(clock_gettime(CLOCK_MONOTONIC, &stopped_at), 0);
        stopped_in = getpid();
        open_copy(f, copy, c);
        stopped_in = 0;
}

static bool is_called_back(Fixture *f, Copy copy) {
        Call c;

        open_at_once(f, copy, &c);
        safe_close(c.call);
        return c.error[0] == '\0';
}

/* The copy that gets the callback, if an agent sends one every two seconds. */
static unsigned answered_copy(Fixture *f, Action action, const char *target) {
        static uint8_t seqno;

        if (is_called_back(f, (Copy){ action, target, ++seqno }))
                return 1;
        for (unsigned n = 2; n <= 4; n++) {
                seqno++;
                for (unsigned earlier = n - 1; earlier > 0; earlier--)
                        cr_assert(!is_called_back(
                                f, (Copy){ action, target, seqno, .age_usec = 2 * USEC_PER_SEC * earlier }));
                if (is_called_back(f, (Copy){ action, target, seqno }))
                        return n;
        }
        return 0;
}

Test(multicast, a_host_yields_where_another_could_know_better) {
        Fixture *f = multicast_fixture(NOT_LOCAL);

        cr_expect_eq(answered_copy(f, ACTION_OFF, "vm1"), 1);
        cr_expect_eq(answered_copy(f, ACTION_OFF, "crashed"), 1);
        cr_expect_eq(answered_copy(f, ACTION_LIST, ""), 1);
        cr_expect_eq(answered_copy(f, ACTION_OFF, "vm5"), 2, "it is off, and may have moved");
        cr_expect_eq(answered_copy(f, ACTION_OFF, "nobody"), 4, "the earlier requests were left unanswered");
        cr_expect_eq(
                answered_copy(f, ACTION_OFF, "crashed"), 2, "another host seems to have answered a request");
        cr_expect_eq(answered_copy(f, ACTION_OFF, "vm3"), 4, "it runs, but not in the requester's group");
        set_conf(f, NOT_LOCAL "[Libvirt]\nOnlyHost=yes\n");
        cr_expect_eq(answered_copy(f, ACTION_OFF, "vm5"), 1);
        cr_expect_eq(answered_copy(f, ACTION_OFF, "nobody"), 4, "another host may have other guests");
        fixture_end(f);
}

Test(multicast, a_host_without_the_requesters_domains_leaves_list_and_monitor_to_others) {
        Fixture *f = multicast_fixture(NOT_LOCAL);

        cr_expect_eq(answered_copy(f, ACTION_MONITOR, ""), 1);
        write_file(f->groups, "crashed.conf", "[Group]\nMembers=moved\nSources=key:web\n", 0600);
        write_file(f->groups, "web.conf", "[Group]\nMembers=vm1\n", 0600);
        set_conf(f, NOT_LOCAL);
        cr_expect_eq(answered_copy(f, ACTION_LIST, ""), 3);
        cr_expect_eq(answered_copy(f, ACTION_MONITOR, ""), 4);
        cr_expect(!audited(f, "FENCE_RESULT=not-found\n"), "the attempt has no record");
        fixture_end(f);
}

Test(multicast, each_address_of_a_guest_is_judged_by_its_own_rights) {
        Fixture *f = multicast_fixture(NOT_LOCAL);

        write_file(f->groups, "second.conf", "[Group]\nMembers=vm3\nSources=127.0.0.2\n", 0600);
        set_conf(f, NOT_LOCAL);
        cr_expect(!is_called_back(f, (Copy){ ACTION_OFF, "vm3", 1, .guest = 0 }));
        cr_expect(is_called_back(f, (Copy){ ACTION_OFF, "vm3", 1, .guest = 1 }));
        cr_expect(is_called_back(f, (Copy){ ACTION_OFF, "vm3", 2, .guest = 1 }));
        cr_expect(!is_called_back(f, (Copy){ ACTION_OFF, "vm3", 2, .guest = 0 }));
        fixture_end(f);
}

static void fail_callback(Fixture *f, Copy copy) {
        Call c;

        open_at_once(f, copy, &c);
        cr_assert_str_empty(c.error);
        safe_close(c.call);
        session_abort(newest(f), "the guest hung up");
}

Test(multicast, a_guest_that_has_just_crashed_is_confirmed_at_once_until_two_callbacks_are_lost) {
        Fixture *f = multicast_fixture(NOT_LOCAL);

        cr_expect(is_called_back(f, (Copy){ ACTION_OFF, "crashed", 1, .age_usec = 5 * CALLBACK_AGE_USEC }),
                "after a slow lookup");
        fail_callback(f, (Copy){ ACTION_STATUS, "vm1", 2 });
        cr_expect(is_called_back(f, (Copy){ ACTION_OFF, "crashed", 3 }));
        fail_callback(f, (Copy){ ACTION_STATUS, "vm1", 4 });
        fail_callback(f, (Copy){ ACTION_STATUS, "vm1", 4 });
        cr_expect(is_called_back(f, (Copy){ ACTION_OFF, "crashed", 5 }),
                "the agent has asked again, so no other host had answered");
        fail_callback(f, (Copy){ ACTION_STATUS, "vm1", 6 });
        cr_expect(!is_called_back(f, (Copy){ ACTION_OFF, "crashed", 7 }));
        cr_expect(is_called_back(f, (Copy){ ACTION_ON, "crashed", 8 }), "a start belongs where it has run");
        fixture_end(f);
}

Test(multicast, an_old_copy_gets_no_callback_and_the_next_one_does) {
        Fixture *f = multicast_fixture(NOT_LOCAL);

        cr_expect(!is_called_back(f, (Copy){ ACTION_LIST, .seqno = 1, .age_usec = 2 * CALLBACK_AGE_USEC }));
        cr_expect(is_called_back(f, (Copy){ ACTION_LIST, .seqno = 1 }));
        cr_expect(!is_called_back(f, (Copy){ ACTION_OFF, "vm1", 2, .age_usec = 2 * USEC_PER_SEC }));
        cr_expect(is_called_back(f, (Copy){ ACTION_OFF, "vm1", 2 }));
        fixture_end(f);
}

Test(multicast, a_request_that_is_left_to_others_has_one_record) {
        Fixture *f = multicast_fixture(NOT_LOCAL);

        for (uint8_t guest = 0; guest < 3; guest++)
                cr_assert(!is_called_back(f, (Copy){ ACTION_OFF, "nobody", 1, guest }));
        cr_expect_eq(f->n_audit, 0, "it may still be answered here");
        cr_assert(is_called_back(f, (Copy){ ACTION_STATUS, "vm1", 2 }));
        cr_expect_eq(f->n_audit, 1);
        cr_expect(audited(f, "FENCE_RESULT=cancelled\n") && audited(f, "another host has answered it"));
        fixture_end(f);
}

/* True if a reboot that has got as far as Prove is carried out after the guest has sent these datagrams. */
static bool survives(const Copy *later, size_t n) {
        Fixture *f = multicast_fixture(NOT_LOCAL);
        Call opened, proved, result;

        open_at_once(f, (Copy){ ACTION_REBOOT, "vm1", 1 }, &opened);
        cr_assert_str_empty(opened.error);
        prove(f, opened.id, guest_challenge, &proved);
        for (size_t i = 0; i < n; i++)
                (void) is_called_back(f, later[i]);
        answer_challenge(f, opened.id, &proved, &result);
        loop_until(f->event, result.done);
        cr_expect_eq(n_acts(f), result.size > 0);
        cr_expect(result.size > 0 || streq(result.error, BUS_ERROR_REFUSED), "%s", result.error);
        free(result.bytes);
        safe_close(opened.call);
        fixture_end(f);
        return result.size > 0;
}

Test(multicast, a_newer_request_of_the_guest_ends_the_uncommitted_one) {
        cr_expect(!survives((Copy[]){ { ACTION_STATUS, "vm2", 2 } }, 1));
        cr_expect(!survives((Copy[]){ { ACTION_OFF, "nobody", 2 } }, 1),
                "also one that is left to other hosts");
        cr_expect(!survives((Copy[]){ { ACTION_REBOOT, "vm1", 1, .guest = 1 },
                                    { ACTION_STATUS, "vm2", 2, .guest = 1 } },
                          2),
                "from another address of the guest");
}

Test(multicast, no_other_request_ends_it) {
        cr_expect(survives((Copy[]){ { ACTION_REBOOT, "vm1", 1 } }, 1), "a copy");
        cr_expect(survives((Copy[]){ { ACTION_STATUS, "vm2", 2, .guest = 1 } }, 1), "another guest");
        cr_expect(survives((Copy[]){ { ACTION_STATUS, "vm2", 2, .port = 1230 } }, 1),
                "an agent on another port");
        uint64_t age_usec = min_usec(60 * USEC_PER_SEC, now_monotonic());
        cr_expect(survives((Copy[]){ { ACTION_STATUS, "vm2", 2, .age_usec = age_usec } }, 1),
                "an older request");
}

static void advance_clock(uint64_t usec) {
        usec += timespec_usec(&stopped_at);
        stopped_at =
                (struct timespec){ (time_t) (usec / USEC_PER_SEC), (long) (usec % USEC_PER_SEC * 1000) };
}

/* For a status. earlier_usec: how long before its copy the guest has sent another one, or 0. */
static unsigned count_lookups(uint64_t earlier_usec, uint64_t handshake_usec) {
        Fixture *f = multicast_fixture(NOT_LOCAL);
        unsigned n_before = n_lookups(f);
        Call earlier = { .call = -1 }, opened, proved, result;

        cr_assert_eq(clock_gettime(CLOCK_MONOTONIC, &stopped_at), 0);
        stopped_in = getpid();
        if (earlier_usec > 0)
                open_copy(f, (Copy){ ACTION_STATUS, "vm1", 1, .guest = 1 }, &earlier);
        advance_clock(earlier_usec);
        open_copy(f, (Copy){ ACTION_STATUS, "vm1", 1 }, &opened);
        cr_assert_str_empty(opened.error);
        advance_clock(handshake_usec);
        prove(f, opened.id, guest_challenge, &proved);
        answer_challenge(f, opened.id, &proved, &result);
        loop_until(f->event, result.done);
        stopped_in = 0;
        cr_expect(audited(f, "FENCE_RESULT=status-on\n"));
        unsigned n = n_lookups(f) - n_before;
        free(result.bytes);
        safe_close(earlier.call);
        safe_close(opened.call);
        fixture_end(f);
        return n;
}

Test(multicast, a_request_uses_the_lookup_before_its_callback_only_if_that_is_its_own_and_recent) {
        cr_expect_eq(count_lookups(0, USEC_PER_MSEC), 1);
        cr_expect_eq(count_lookups(0, QUERY_KEPT_USEC), 2, "the domain may have been started since");
        cr_expect_eq(count_lookups(USEC_PER_MSEC, 0), 2, "it may have been made for an earlier agent");
}
