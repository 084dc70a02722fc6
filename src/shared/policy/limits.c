/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/limits.h"
#include "hash.h"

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
                if (entry->class == class && strcmp(entry->source, requester->source) == 0 &&
                        strcmp(entry->key, requester->key) == 0)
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
