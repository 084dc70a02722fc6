/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protects sd-bus from a listener that strangers have taken over. sd-bus takes messages of up to
 * 128 MB, with any number of descriptors, and keeps them in memory until they are whole. So the
 * gate reads the stream of a listener first. It passes on a short authentication, and then whole
 * messages that bus-header.h accepts.
 *
 * sd-bus reads from the other end of a socketpair, and writes to the listener itself. */

#include "base.h"

#include <systemd/sd-event.h>

enum {
        BUS_AUTH_MAX = 512, /* bytes of the authentication */
        BUS_MESSAGE_MAX = 4096, /* the largest call of a listener is Open, some 400 bytes */
};

typedef struct BusFilter BusFilter;

/* Both are called from the event loop, and may free the gate. */
typedef struct BusFilterHandler {
        /* n messages have arrived at sd-bus. */
        void (*passed)(unsigned n, void *userdata);
        /* The listener broke the rules. The owner must free the gate. */
        void (*refused)(const char *reason, void *userdata);
} BusFilterHandler;

/* fd: the accepted connection, non-blocking. The gate duplicates it. *ret_fd is for sd-bus, which
 * reads the end of the stream there when the listener has hung up. */
int bus_filter_new(sd_event *event, int fd, const BusFilterHandler *handler, void *userdata, BusFilter **ret,
        int *ret_fd);
BusFilter *bus_filter_free(BusFilter *g);
DEFINE_CLEANUP(BusFilter *, bus_filter_free)
