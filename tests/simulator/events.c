/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "events.h"

typedef struct Event {
        uint64_t usec, number; /* number breaks ties in FIFO order */
        EventHandler handler;
        void *userdata, *data;
} Event;

struct Events {
        uint64_t now, number, random;
        Event *heap;
        size_t n, size;
};

void *xzalloc(size_t size) {
        void *p = calloc(1, size);

        if (!p)
                abort();
        return p;
}

Events *events_new(uint64_t seed) {
        Events *e = xzalloc(sizeof(*e));

        e->random = seed * 0x9e3779b97f4a7c15U + 1;
        return e;
}

Events *events_free(Events *e) {
        for (size_t i = 0; e && i < e->n; i++)
                free(e->heap[i].data);
        if (e)
                free(e->heap);
        free(e);
        return NULL;
}

uint64_t events_now(const Events *e) {
        return e->now;
}

static bool is_before(const Event *a, const Event *b) {
        return a->usec < b->usec || (a->usec == b->usec && a->number < b->number);
}

static void swap(Event *a, Event *b) {
        Event c = *a;

        *a = *b;
        *b = c;
}

void events_add(Events *e, uint64_t delay, EventHandler handler, void *userdata, void *data) {
        if (e->n == e->size) {
                e->size = 2 * e->size + 64;
                e->heap = realloc(e->heap, e->size * sizeof(*e->heap));
                if (!e->heap)
                        abort();
        }
        size_t i = e->n++;
        e->heap[i] = (Event){ e->now + delay, e->number++, handler, userdata, data };
        for (; i > 0 && is_before(&e->heap[i], &e->heap[(i - 1) / 2]); i = (i - 1) / 2)
                swap(&e->heap[i], &e->heap[(i - 1) / 2]);
}

bool events_step(Events *e) {
        if (e->n == 0)
                return false;
        Event first = e->heap[0];
        e->heap[0] = e->heap[--e->n];
        for (size_t i = 0, child = 1; child < e->n; i = child, child = 2 * i + 1) {
                if (child + 1 < e->n && is_before(&e->heap[child + 1], &e->heap[child]))
                        child++;
                if (!is_before(&e->heap[child], &e->heap[i]))
                        break;
                swap(&e->heap[child], &e->heap[i]);
        }
        e->now = first.usec;
        first.handler(first.userdata, first.data);
        free(first.data);
        return true;
}

/* splitmix64 */
uint64_t random_below(Events *e, uint64_t n) {
        uint64_t x = e->random += 0x9e3779b97f4a7c15U;

        x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9U;
        x = (x ^ x >> 27) * 0x94d049bb133111ebU;
        return (x ^ x >> 31) % n;
}

uint64_t random_between(Events *e, uint64_t low, uint64_t high) {
        return low + random_below(e, high - low + 1);
}

bool random_percent(Events *e, unsigned n) {
        return random_below(e, 100) < n;
}
