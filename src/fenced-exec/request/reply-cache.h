/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Caches the replies of the last ten seconds, so that a retransmitted request gets the same reply. Rejections and
 * denials are not cached, or an unauthorized client could spoil another client's request. No I/O. */

#include "fence-request.h"

enum { REPLY_CACHE_MAX = 1024 };

#define REPLY_CACHE_USEC (10 * USEC_PER_SEC)

typedef struct ReplyCacheEntry {
        uint8_t idempotency_key[16];
        uint64_t usec; /* when it was answered, CLOCK_MONOTONIC; 0: no entry */
        bool delivered; /* the requester was still connected */
        Reply reply;
} ReplyCacheEntry;

typedef struct ReplyCache {
        ReplyCacheEntry entries[REPLY_CACHE_MAX];
        size_t next;
} ReplyCache;

void reply_cache_add(
        ReplyCache *r, const FenceRequest *request, Reply reply, bool delivered, uint64_t now_usec);

/* NULL if there is no unexpired entry. Valid until the next reply_cache_add(). */
const ReplyCacheEntry *reply_cache_find(const ReplyCache *r, const FenceRequest *request, uint64_t now_usec);
