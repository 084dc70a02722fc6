/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "policy/limits.h"

#define START (1000 * USEC_PER_SEC)

static Requester identity(const char *key, const char *uuid, unsigned number) {
        Requester who = {};

        (void) snprintf(who.key, sizeof(who.key), "%s", key);
        (void) snprintf(who.uuid, sizeof(who.uuid), "%s", uuid);
        (void) snprintf(who.source, sizeof(who.source), "10.0.0.%u", number);
        return who;
}

static FenceLimitVerdict check_request(
        FenceLimit *b, const FenceLimitSettings *s, const Requester *who, unsigned id, uint64_t now) {
        FenceRequest request = { .requester = *who };

        memcpy(request.id, &id, sizeof(id));
        return fence_limit_check(b, s, &request, now);
}

static FenceLimitVerdict check(
        FenceLimit *b, const FenceLimitSettings *s, const Requester *who, uint64_t now) {
        return check_request(b, s, who, 0, now); /* without an ID, each call counts */
}

static unsigned n_free(
        FenceLimit *b, const FenceLimitSettings *s, const Requester *who, uint64_t now, unsigned n) {
        unsigned free_ones = 0;

        while (n-- > 0)
                free_ones += check(b, s, who, now) == FENCE_LIMIT_OK;
        return free_ones;
}

Test(fence_limit, each_limit_holds_what_is_over_it_and_nothing_else) {
        static const struct {
                FenceLimitSettings settings;
                unsigned own, neighbour, outsider; /* how many of 1000 pass; asked in this order */
                FenceLimitVerdict verdict; /* for one more from the outsider */
        } table[] = {
                { { 120, 300, 600 }, 120, 120, 120, FENCE_LIMIT_REQUESTER },
                { { 120, 200, 600 }, 120, 80, 120, FENCE_LIMIT_REQUESTER },
                { { 0, 300, 600 }, 300, 0, 300, FENCE_LIMIT_KEY },
                { { 0, 0, 600 }, 600, 0, 0, FENCE_LIMIT_HOST },
                { { 120, 300, 250 }, 120, 120, 10, FENCE_LIMIT_HOST },
                { { 1, 1, 1 }, 1, 0, 0, FENCE_LIMIT_HOST },
                { { 0, 0, 0 }, 1000, 1000, 1000, FENCE_LIMIT_OK },
        };
        Requester own = identity("web", "", 1), neighbour = identity("web", "", 2),
                  outsider = identity("db", "", 1);

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(fence_limit_freep) FenceLimit *b = NULL;
                const FenceLimitSettings *s = &table[i].settings;

                cr_assert_eq(fence_limit_new(&b), 0);
                cr_expect_eq(n_free(b, s, &own, START, 1000), table[i].own, "%zu", i);
                cr_expect_eq(n_free(b, s, &neighbour, START, 1000), table[i].neighbour, "%zu", i);
                cr_expect_eq(n_free(b, s, &outsider, START, 1000), table[i].outsider, "%zu", i);
                cr_expect_eq(check(b, s, &outsider, START), table[i].verdict, "%zu", i);
        }
}

Test(fence_limit, no_minute_has_more_than_the_limit) {
        _cleanup_(fence_limit_freep) FenceLimit *b = NULL;
        FenceLimitSettings s = { .requester = 10 };
        Requester who = identity("web", "", 1);
        uint64_t begun[512];
        size_t n = 0;

        cr_assert_eq(fence_limit_new(&b), 0);
        for (uint64_t t = 0; t < 300 * USEC_PER_SEC; t += USEC_PER_SEC / 3)
                if (check(b, &s, &who, START + t) == FENCE_LIMIT_OK)
                        begun[n++] = t;
        cr_expect_eq(n, 50);
        for (size_t i = 10; i < n; i++)
                cr_expect_geq(begun[i] - begun[i - 10], FENCE_LIMIT_USEC);
}

Test(fence_limit, a_domain_that_is_known_is_one_requester_whatever_its_address) {
        _cleanup_(fence_limit_freep) FenceLimit *b = NULL;
        FenceLimitSettings s = { .requester = 3 };
        Requester there = identity("", "4dea22b3-1d52-d8f3-2516-782e98ab3fa0", 1), here = there;
        Requester other = identity("", "4dea22b3-1d52-d8f3-2516-782e98ab3fa1", 1);

        (void) snprintf(here.source, sizeof(here.source), "cid:7");
        cr_assert_eq(fence_limit_new(&b), 0);
        cr_expect_eq(n_free(b, &s, &there, START, 2), 2);
        cr_expect_eq(n_free(b, &s, &here, START, 2), 1);
        cr_expect_eq(n_free(b, &s, &other, START, 9), 3);
}

Test(fence_limit, without_a_key_there_is_no_limit_of_a_key) {
        _cleanup_(fence_limit_freep) FenceLimit *b = NULL;
        FenceLimitSettings s = { .key = 5 };
        Requester who = identity("", "", 1);

        cr_assert_eq(fence_limit_new(&b), 0);
        cr_expect_eq(n_free(b, &s, &who, START, 100), 100);
}

Test(fence_limit, works_after_the_ring_wraps) {
        _cleanup_(fence_limit_freep) FenceLimit *b = NULL;
        FenceLimitSettings none = {}, s = { .host = FENCE_LIMIT_MAX };
        Requester who = identity("web", "", 1);

        cr_assert_eq(fence_limit_new(&b), 0);
        cr_expect_eq(n_free(b, &none, &who, START, FENCE_LIMIT_MAX + 7), FENCE_LIMIT_MAX + 7);
        cr_expect_eq(check(b, &s, &who, START), FENCE_LIMIT_HOST);
        cr_expect_eq(check(b, &s, &who, START + FENCE_LIMIT_USEC - 1), FENCE_LIMIT_HOST);
        cr_expect_eq(check(b, &s, &who, START + FENCE_LIMIT_USEC), FENCE_LIMIT_OK);
}

Test(fence_limit, is_reported_once_a_minute_for_each_limit) {
        _cleanup_(fence_limit_freep) FenceLimit *b = NULL;

        cr_assert_eq(fence_limit_new(&b), 0);
        for (FenceLimitVerdict v = 0; v < FENCE_LIMIT_OK; v++) {
                cr_expect(fence_limit_should_report(b, v, START));
                cr_expect(!fence_limit_should_report(b, v, START));
                cr_expect(!fence_limit_should_report(b, v, START + FENCE_LIMIT_USEC - 1));
                cr_expect(fence_limit_should_report(b, v, START + FENCE_LIMIT_USEC));
                cr_expect_not_null(strstr(fence_limit_reason(v), "FencesPerMinute"));
        }
        cr_expect_null(fence_limit_reason(FENCE_LIMIT_OK));
}

Test(fence_limit, a_request_counts_once_however_often_its_operation_is_retried) {
        const FenceLimitSettings s = { .requester = 2 };
        const Requester who = identity("web", "", 1);
        _cleanup_(fence_limit_freep) FenceLimit *b = NULL;

        cr_assert_eq(fence_limit_new(&b), 0);
        for (unsigned i = 0; i < 50; i++)
                cr_expect_eq(check_request(b, &s, &who, 1, START + i), FENCE_LIMIT_OK);
        cr_expect_eq(check_request(b, &s, &who, 2, START + 50), FENCE_LIMIT_OK);
        cr_expect_eq(check_request(b, &s, &who, 3, START + 50), FENCE_LIMIT_REQUESTER);
        cr_expect_eq(
                check_request(b, &s, &who, 3, START + 51), FENCE_LIMIT_REQUESTER, "it was not admitted");
        cr_expect_eq(check_request(b, &s, &who, 1, START + 52), FENCE_LIMIT_OK, "nor is it stopped halfway");
}
