/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The network model: delays, drops and duplicates messages between hosts. */

#include "world.h"

#include <string.h>

typedef struct Packet {
        Host *from, *to;
        MessageHandler handler;
        uint8_t message[];
} Packet;

/* A message in flight is delivered even if its sender has died. */
static void on_arrival(void *userdata, void *data) {
        const Packet *e = data;
        World *w = userdata;

        if (e->to->powered && (e->from == e->to || is_in_ring(e->from, e->to)))
                e->handler(w, e->from, e->to, e->message);
}

static uint64_t delay(const World *w) {
        if (w->fault_free || random_percent(w->events, 95))
                return random_between(w->events, 100, 2 * MSEC);
        return random_between(w->events, 0, random_percent(w->events, 10) ? 10 * SEC : 300 * MSEC);
}

void network_send(World *w, Host *from, Host *to, MessageHandler handler, const void *message, size_t size) {
        unsigned n = w->fault_free                  ? 1
                     : random_percent(w->events, 1) ? 0
                     : random_percent(w->events, 2) ? 2
                                                    : 1;

        while (n-- > 0) {
                Packet *e = malloc(sizeof(*e) + size);

                if (!e)
                        abort();
                *e = (Packet){ .from = from, .to = to, .handler = handler };
                memcpy(e->message, message, size);
                events_add(w->events, delay(w), on_arrival, w, e);
        }
}
