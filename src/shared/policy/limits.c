/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/limits.h"
#include "basic/hash.h"

#include <sys/queue.h>

enum { CHAINS = 4096 }; /* at worst, all LIMITS_REQUESTERS_MAX requesters are in one of them */

struct LimitRequester {
        unsigned class;
        char key[sizeof(((Requester *) NULL)->key)];
        char source[sizeof(((Requester *) NULL)->source)];
        Bucket buckets[_LIMIT_KIND_MAX];
        unsigned in_flight[_LIMIT_KIND_MAX];
        LIST_ENTRY(LimitRequester) chain;
        TAILQ_ENTRY(LimitRequester) by_use;
};

struct Limits {
        LimitRequester requesters[LIMITS_REQUESTERS_MAX]; /* pages are allocated on first use */
        size_t n;
        LIST_HEAD(LimitChain, LimitRequester) chains[CHAINS];
        TAILQ_HEAD(LimitQueue, LimitRequester) by_use; /* latest first */
        Bucket classes[LIMITS_CLASSES_MAX][_LIMIT_KIND_MAX];
};

int limits_new(Limits **ret) {
        Limits *l = calloc(1, sizeof(*l));

        if (!l)
                return -ENOMEM;
        TAILQ_INIT(&l->by_use);
        *ret = l;
        return 0;
}

Limits *limits_free(Limits *l) {
        free(l);
        return NULL;
}

/* A slot for a new requester. NULL if every requester has a request in flight. */
static LimitRequester *allocate_requester(Limits *l) {
        LimitRequester *entry;

        if (l->n < LIMITS_REQUESTERS_MAX)
                return &l->requesters[l->n++];
        TAILQ_FOREACH_REVERSE(entry, &l->by_use, LimitQueue, by_use)
                if (entry->in_flight[LIMIT_QUERY] == 0 && entry->in_flight[LIMIT_ACTION] == 0) {
                        TAILQ_REMOVE(&l->by_use, entry, by_use);
                        LIST_REMOVE(entry, chain);
                        return entry;
                }
        return NULL;
}

static LimitRequester *acquire_requester(Limits *l, const Requester *requester, unsigned class) {
        struct LimitChain *chain =
                &l->chains[hash32_add(hash32_add(HASH32_INIT, requester->key) * 31, requester->source) %
                           CHAINS];
        LimitRequester *entry;

        LIST_FOREACH(entry, chain, chain)
                if (entry->class == class && streq(entry->source, requester->source) &&
                        streq(entry->key, requester->key))
                        break;
        if (entry)
                TAILQ_REMOVE(&l->by_use, entry, by_use);
        else {
                entry = allocate_requester(l);
                if (!entry)
                        return NULL;
                *entry = (LimitRequester){ .class = class };
                memcpy(entry->key, requester->key, sizeof(entry->key));
                memcpy(entry->source, requester->source, sizeof(entry->source));
                LIST_INSERT_HEAD(chain, entry, chain);
        }
        TAILQ_INSERT_HEAD(&l->by_use, entry, by_use);
        return entry;
}

/* Checks the requester's own limits first, so that exceeding them costs other requesters nothing. */
const char *limits_admit(Limits *l, const LimitSettings *s, const Requester *requester, unsigned class,
        Action action, uint64_t now_usec, LimitHold *ret_hold) {
        static const char *const too_often[_LIMIT_KIND_MAX] = {
                [LIMIT_QUERY] = "the requester sends more queries than QuestionsPerSec= allows",
                [LIMIT_ACTION] = "the requester sends more actions than ActionsPerSec= allows",
        };
        LimitKind kind = action_changes_power(action) ? LIMIT_ACTION : LIMIT_QUERY;
        LimitRequester *entry = acquire_requester(l, requester, class);

        if (!entry || (s->in_flight > 0 && entry->in_flight[kind] >= s->in_flight))
                return "the requester has more requests in flight than InFlight= allows";
        if (!bucket_take(&entry->buckets[kind], s->requester[kind], now_usec))
                return too_often[kind];
        if (class >= LIMITS_CLASSES_MAX || !bucket_take(&l->classes[class][kind], s->listener, now_usec))
                return "this transport receives more requests than ListenerPerSec= allows";
        entry->in_flight[kind]++;
        *ret_hold = (LimitHold){ .requester = entry, .kind = kind };
        return NULL;
}

void limits_release(LimitHold *hold) {
        if (hold->requester)
                hold->requester->in_flight[hold->kind]--;
        *hold = (LimitHold){};
}

typedef struct FenceEvent {
        uint64_t usec;
        uint8_t request_id[16];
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

/* The events of the last minute, newest first. NULL after the last one. */
static const FenceEvent *recent_event(const FenceLimit *limit, size_t i, uint64_t now_usec) {
        if (i >= limit->n)
                return NULL;
        const FenceEvent *e = &limit->ring[(limit->next + FENCE_LIMIT_MAX - 1 - i) % FENCE_LIMIT_MAX];
        return e->usec + FENCE_LIMIT_USEC > now_usec ? e : NULL;
}

static bool was_counted(const FenceLimit *limit, const FenceRequest *request, uint64_t now_usec) {
        const FenceEvent *e;

        if (audit_id_is_null(request->id))
                return false;
        for (size_t i = 0; (e = recent_event(limit, i, now_usec)); i++)
                if (memcmp(e->request_id, request->id, sizeof(e->request_id)) == 0)
                        return true;
        return false;
}

static FenceLimitSettings count_recent(
        const FenceLimit *limit, const Requester *requester, uint64_t now_usec) {
        FenceLimitSettings n = {};
        const FenceEvent *e;

        for (size_t i = 0; (e = recent_event(limit, i, now_usec)); i++) {
                bool same_key = streq(e->key, requester->key);
                n.host++;
                n.key += same_key && e->key[0];
                n.requester += same_key && streq(e->source_id, source_id_of(requester));
        }
        return n;
}

static bool is_over(unsigned n, unsigned limit) {
        return limit > 0 && n >= limit;
}

FenceLimitVerdict fence_limit_check(
        FenceLimit *limit, const FenceLimitSettings *s, const FenceRequest *request, uint64_t now_usec) {
        const Requester *requester = &request->requester;

        if (was_counted(limit, request, now_usec))
                return FENCE_LIMIT_OK;
        FenceLimitSettings n = count_recent(limit, requester, now_usec);
        if (is_over(n.requester, s->requester))
                return FENCE_LIMIT_REQUESTER;
        if (is_over(n.key, s->key))
                return FENCE_LIMIT_KEY;
        if (is_over(n.host, s->host))
                return FENCE_LIMIT_HOST;

        FenceEvent *e = &limit->ring[limit->next];
        *e = (FenceEvent){ .usec = now_usec };
        memcpy(e->request_id, request->id, sizeof(e->request_id));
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
