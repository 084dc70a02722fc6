/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/fence-limit.h"

typedef struct FenceEvent {
        uint64_t usec;
        char key[sizeof(((Requester *) NULL)->key)];
        char source_id[sizeof(((Requester *) NULL)->source)];
} FenceEvent;

struct FenceLimit {
        FenceEvent ring[FENCE_LIMIT_MAX];
        size_t next, n;
        uint64_t reported_usec[_FENCE_LIMIT_VERDICT_MAX]; /* 0: never */
};

int fence_limit_new(FenceLimit **ret) {
        FenceLimit *limit = calloc(1, sizeof(*limit));

        if (!limit)
                return -ENOMEM;
        *ret = limit;
        return 0;
}

FenceLimit *fence_limit_free(FenceLimit *limit) {
        free(limit);
        return NULL;
}

static const char *source_id_of(const Requester *requester) {
        return requester->uuid[0] ? requester->uuid : requester->source;
}

/* Counts the events of the last minute, newest first. */
static FenceLimitSettings count_recent(
        const FenceLimit *limit, const Requester *requester, uint64_t now_usec) {
        FenceLimitSettings n = {};

        for (size_t i = 1; i <= limit->n; i++) {
                const FenceEvent *e = &limit->ring[(limit->next + FENCE_LIMIT_MAX - i) % FENCE_LIMIT_MAX];

                if (e->usec + FENCE_LIMIT_USEC <= now_usec)
                        break;
                bool same_key = strcmp(e->key, requester->key) == 0;
                n.host++;
                n.key += same_key && e->key[0];
                n.requester += same_key && strcmp(e->source_id, source_id_of(requester)) == 0;
        }
        return n;
}

static bool is_over(unsigned n, unsigned limit) {
        return limit > 0 && n >= limit;
}

FenceLimitVerdict fence_limit_check(
        FenceLimit *limit, const FenceLimitSettings *s, const Requester *requester, uint64_t now_usec) {
        FenceLimitSettings n = count_recent(limit, requester, now_usec);

        if (is_over(n.requester, s->requester))
                return FENCE_LIMIT_REQUESTER;
        if (is_over(n.key, s->key))
                return FENCE_LIMIT_KEY;
        if (is_over(n.host, s->host))
                return FENCE_LIMIT_HOST;

        FenceEvent *e = &limit->ring[limit->next];
        *e = (FenceEvent){ .usec = now_usec };
        memcpy(e->key, requester->key, sizeof(e->key));
        memcpy(e->source_id, source_id_of(requester), strlen(source_id_of(requester)));
        limit->next = (limit->next + 1) % FENCE_LIMIT_MAX;
        if (limit->n < FENCE_LIMIT_MAX)
                limit->n++;
        return FENCE_LIMIT_OK;
}

bool fence_limit_should_report(FenceLimit *limit, FenceLimitVerdict verdict, uint64_t now_usec) {
        uint64_t *reported = &limit->reported_usec[verdict];

        if (*reported != 0 && *reported + FENCE_LIMIT_USEC > now_usec)
                return false;
        *reported = now_usec;
        return true;
}

const char *fence_limit_reason(FenceLimitVerdict verdict) {
        static const char *const reasons[_FENCE_LIMIT_VERDICT_MAX] = {
                [FENCE_LIMIT_REQUESTER] = "the requester has reached the limit FencesPerMinuteRequester=",
                [FENCE_LIMIT_KEY] = "this key has reached the limit FencesPerMinuteKey=",
                [FENCE_LIMIT_HOST] = "this host has reached the limit FencesPerMinuteHost=",
        };

        return reasons[verdict];
}
