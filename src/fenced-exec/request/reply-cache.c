/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/reply-cache.h"

#include <string.h>

void reply_cache_add(
        ReplyCache *r, const FenceRequest *request, Reply reply, bool delivered, uint64_t now_usec) {
        ReplyCacheEntry *e = &r->entries[r->next];

        *e = (ReplyCacheEntry){ .usec = now_usec, .delivered = delivered, .reply = reply };
        memcpy(e->idempotency_key, request->idempotency_key, sizeof(e->idempotency_key));
        r->next = (r->next + 1) % REPLY_CACHE_MAX;
}

/* Scans from the newest entry to the first expired one. */
const ReplyCacheEntry *reply_cache_find(
        const ReplyCache *r, const FenceRequest *request, uint64_t now_usec) {
        for (size_t i = 1; i <= REPLY_CACHE_MAX; i++) {
                const ReplyCacheEntry *e = &r->entries[(r->next + REPLY_CACHE_MAX - i) % REPLY_CACHE_MAX];

                if (e->usec == 0 || e->usec + REPLY_CACHE_USEC < now_usec)
                        return NULL;
                if (memcmp(e->idempotency_key, request->idempotency_key, sizeof(e->idempotency_key)) == 0)
                        return e;
        }
        return NULL;
}
