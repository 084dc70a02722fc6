/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protects sd-bus from a compromised listener. sd-bus accepts messages of up to 128 MB with any number of descriptors,
 * and buffers them until they are complete. This filter reads the listener's stream first, and forwards only a short
 * authentication exchange and then complete messages that bus_header_is_call() accepts.
 *
 * sd-bus reads from the other end of a socketpair, and writes directly to the listener. */

#include "basic/base.h"

#include <systemd/sd-event.h>

enum {
        BUS_AUTH_MAX = 512, /* bytes in the authentication exchange */
        BUS_MESSAGE_MAX = 4096, /* the largest call, Open, has about 400 bytes */
};

typedef struct BusFilter BusFilter;

/* Both are called from the event loop, and may free the filter. */
typedef struct BusFilterHandler {
        /* n messages were forwarded to sd-bus. */
        void (*passed)(unsigned n, void *userdata);
        /* The listener violated the protocol. The owner must free the filter. */
        void (*refused)(const char *reason, void *userdata);
} BusFilterHandler;

/* fd: the accepted non-blocking connection, which is duplicated. *ret_fd is for sd-bus, and reports end of file once
 * the listener has hung up. */
int bus_filter_new(sd_event *event, int fd, const BusFilterHandler *handler, void *userdata, BusFilter **ret,
        int *ret_fd);
BusFilter *bus_filter_free(BusFilter *filter);
DEFINE_CLEANUP(BusFilter *, bus_filter_free)

/* Validates message headers on the private bus. sd-bus accepts many header variants, and leaks the descriptors of a
 * malformed message. A message therefore passes only if it is a call from names.h, has the header that libsystemd
 * writes, and carries exactly the descriptors of that call. No I/O. */

enum { BUS_HEADER_SIZE = 16 }; /* the fixed part, before the fields */

/* The size of the whole message, or 0 if it exceeds `max` or is not a method call. */
size_t bus_header_message_size(const uint8_t header[static BUS_HEADER_SIZE], size_t max);

/* `message` must be complete and accepted by bus_header_message_size(). */
bool bus_header_is_call(const uint8_t *message, size_t size, size_t n_fds);
