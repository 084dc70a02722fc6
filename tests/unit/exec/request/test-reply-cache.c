/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "backends/backend.h"
#include "request/pipeline.h"

static const FenceRequest one = { .idempotency_key = { 1 } }, other = { .idempotency_key = { 2 } };

Test(reply_cache, a_reply_is_cached_for_ten_seconds) {
        ReplyCache *r = calloc(1, sizeof(*r));
        uint64_t t = 100 * USEC_PER_SEC;

        cr_expect_null(reply_cache_find(r, &one, t));
        reply_cache_add(r, &one, REPLY_FAILURE, true, t);
        const ReplyCacheEntry *e = reply_cache_find(r, &one, t + REPLY_CACHE_USEC);
        cr_assert_not_null(e);
        cr_expect_eq(e->reply, REPLY_FAILURE);
        cr_expect(e->delivered);
        cr_expect_null(reply_cache_find(r, &one, t + REPLY_CACHE_USEC + 1));
        free(r);
}

Test(reply_cache, the_newest_reply_counts_and_the_oldest_is_evicted) {
        ReplyCache *r = calloc(1, sizeof(*r));
        uint64_t t = 100 * USEC_PER_SEC;

        reply_cache_add(r, &one, REPLY_FAILURE, true, t);
        reply_cache_add(r, &one, REPLY_SUCCESS, false, t + 1);
        cr_assert_not_null(reply_cache_find(r, &one, t + 1));
        cr_expect_eq(reply_cache_find(r, &one, t + 1)->reply, REPLY_SUCCESS);
        for (size_t i = 0; i < REPLY_CACHE_MAX; i++)
                reply_cache_add(r, &other, REPLY_SUCCESS, true, t + 2);
        cr_expect_null(reply_cache_find(r, &one, t + 2));
        cr_expect_not_null(reply_cache_find(r, &other, t + 2));
        free(r);
}

Test(location_cache, stores_the_backend_and_domain_of_a_target) {
        LocationCache *m = calloc(1, sizeof(*m));
        static const char somewhere[2];
        const Backend *a = (const void *) &somewhere[0], *b = (const void *) &somewhere[1];
        const Lookup first = { .kind = LOOKUP_FOUND, .uuid = "1" },
                     second = { .kind = LOOKUP_FOUND, .uuid = "2" };

        cr_assert_not_null(m);
        cr_expect_null(location_cache_find(m, "vm1"));
        cr_expect_null(location_cache_find(m, ""));
        location_cache_store(m, "vm1", a, &first);
        location_cache_store(m, "vm2", b, &second);
        cr_assert_not_null(location_cache_find(m, "vm1"));
        cr_assert_not_null(location_cache_find(m, "vm2"));
        cr_expect_eq(location_cache_find(m, "vm1")->backend, a);
        cr_expect_str_eq(location_cache_find(m, "vm1")->domain.uuid, "1");
        cr_expect_eq(location_cache_find(m, "vm2")->backend, b);
        cr_expect_null(location_cache_find(m, "vm3"));
        location_cache_store(m, "vm1", b, &second);
        cr_expect_str_eq(location_cache_find(m, "vm1")->domain.uuid, "2");
        location_cache_remove(m, "vm3");
        location_cache_remove(m, "vm1");
        cr_expect_null(location_cache_find(m, "vm1"));
        location_cache_clear(m);
        cr_expect_null(location_cache_find(m, "vm2"));
        free(m);
}

Test(location_cache, evicts_on_a_collision) {
        LocationCache *m = calloc(1, sizeof(*m));
        const Lookup domain = { .kind = LOOKUP_FOUND };
        unsigned n = 0;
        char target[16];

        cr_assert_not_null(m);
        for (unsigned i = 0; i < 4 * LOCATION_CACHE_SIZE; i++) {
                (void) snprintf(target, sizeof(target), "vm%u", i);
                location_cache_store(m, target, NULL, &domain);
                cr_assert_not_null(location_cache_find(m, target));
        }
        for (unsigned i = 0; i < 4 * LOCATION_CACHE_SIZE; i++) {
                (void) snprintf(target, sizeof(target), "vm%u", i);
                n += location_cache_find(m, target) != NULL;
        }
        cr_expect_leq(n, LOCATION_CACHE_SIZE);
        location_cache_clear(m);
        free(m);
}
