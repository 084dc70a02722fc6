/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The answers of the last ten seconds. A guest that asks the same question again gets the same
 * answer. Refusals and denials are not kept: otherwise a stranger could spoil the request of
 * another. Pure. */

#include "fence-request.h"

enum { REPLY_CACHE_MAX = 1024 };

#define REPLY_CACHE_USEC (10 * USEC_PER_SEC)

typedef struct ReplyCacheEntry {
        uint8_t idempotency_key[16]; /* of the order */
        uint64_t usec; /* when it was answered, CLOCK_MONOTONIC; 0: no entry */
        bool delivered; /* the requester was still there */
        Reply reply;
} ReplyCacheEntry;

typedef struct ReplyCache {
        ReplyCacheEntry entries[REPLY_CACHE_MAX];
        size_t next;
} ReplyCache;

void reply_cache_add(
        ReplyCache *r, const FenceRequest *request, Reply reply, bool delivered, uint64_t now_usec);

/* NULL when there is no entry that is young enough. Valid until the next reply_cache_add(). */
const ReplyCacheEntry *reply_cache_find(const ReplyCache *r, const FenceRequest *request, uint64_t now_usec);
