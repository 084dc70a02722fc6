/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/limits.h"

#include <stdio.h>
#include <string.h>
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

/* FNV-1a */
static uint32_t hash(uint32_t h, const char *s) {
        for (; *s; s++)
                h = (h ^ (uint8_t) *s) * 16777619U;
        return h;
}

/* A slot for a new requester. NULL if every requester has a request in flight. */
static LimitRequester *make_room(Limits *l) {
        LimitRequester *r;

        if (l->n < LIMITS_REQUESTERS_MAX)
                return &l->requesters[l->n++];
        TAILQ_FOREACH_REVERSE(r, &l->by_use, LimitQueue, by_use)
                if (r->in_flight[LIMIT_QUERY] == 0 && r->in_flight[LIMIT_ACTION] == 0) {
                        TAILQ_REMOVE(&l->by_use, r, by_use);
                        LIST_REMOVE(r, chain);
                        return r;
                }
        return NULL;
}

static LimitRequester *get(Limits *l, const Requester *who, unsigned class) {
        struct LimitChain *chain = &l->chains[hash(hash(2166136261U, who->key) * 31, who->source) % CHAINS];
        LimitRequester *r;

        LIST_FOREACH(r, chain, chain)
                if (r->class == class && strcmp(r->source, who->source) == 0 &&
                        strcmp(r->key, who->key) == 0)
                        break;
        if (r)
                TAILQ_REMOVE(&l->by_use, r, by_use);
        else {
                r = make_room(l);
                if (!r)
                        return NULL;
                *r = (LimitRequester){ .class = class };
                memcpy(r->key, who->key, sizeof(r->key));
                memcpy(r->source, who->source, sizeof(r->source));
                LIST_INSERT_HEAD(chain, r, chain);
        }
        TAILQ_INSERT_HEAD(&l->by_use, r, by_use);
        return r;
}

/* Checks the requester's own limits first, so that exceeding them costs other requesters nothing. */
const char *limits_admit(Limits *l, const LimitSettings *s, const Requester *requester, unsigned class,
        Action action, uint64_t now_usec, LimitHold *ret_hold) {
        static const char *const too_often[_LIMIT_KIND_MAX] = {
                [LIMIT_QUERY] = "the requester sends more queries than QuestionsPerSec= allows",
                [LIMIT_ACTION] = "the requester sends more actions than ActionsPerSec= allows",
        };
        LimitKind kind = action_changes_power(action) ? LIMIT_ACTION : LIMIT_QUERY;
        LimitRequester *r = get(l, requester, class);

        if (!r || (s->in_flight > 0 && r->in_flight[kind] >= s->in_flight))
                return "the requester has more requests in flight than InFlight= allows";
        if (!bucket_take(&r->buckets[kind], s->requester[kind], now_usec))
                return too_often[kind];
        if (class >= LIMITS_CLASSES_MAX || !bucket_take(&l->classes[class][kind], s->listener, now_usec))
                return "this transport receives more requests than ListenerPerSec= allows";
        r->in_flight[kind]++;
        *ret_hold = (LimitHold){ .requester = r, .kind = kind };
        return NULL;
}

void limits_release(LimitHold *hold) {
        if (hold->requester)
                hold->requester->in_flight[hold->kind]--;
        *hold = (LimitHold){};
}
