/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Feeds a listener's stream to the filter in chunks, whose size the first byte selects. What reaches sd-bus must match
 * a reference that sees the whole stream at once. */

#include <string.h>
#include <sys/socket.h>

#include "guests/bus-filter.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_passed(unsigned n, void *userdata) {
        check(n > 0);
}

static void on_refused(const char *reason, void *userdata) {
        BusFilter **g = userdata;

        check(reason);
        *g = bus_filter_free(*g);
}

static const BusFilterHandler handler = { .passed = on_passed, .refused = on_refused };

/* The number of bytes that may be forwarded, and whether the rest must be refused. */
static size_t allowed(const uint8_t *data, size_t size, bool *ret_refused) {
        static const char begin[] = "\r\nBEGIN\r\n";
        size_t auth = size < BUS_AUTH_MAX ? size : BUS_AUTH_MAX;
        const uint8_t *p = memmem(data, auth, begin, strlen(begin));

        *ret_refused = !p && size >= BUS_AUTH_MAX;
        if (!p)
                return auth;
        size_t n = (size_t) (p - data) + strlen(begin);
        while (size - n >= BUS_HEADER_SIZE) {
                size_t whole = bus_header_message_size(data + n, BUS_MESSAGE_MAX);

                *ret_refused = whole == 0 || (size - n >= whole && !bus_header_is_call(data + n, whole, 0));
                if (*ret_refused || size - n < whole)
                        break;
                n += whole;
        }
        return n;
}

/* Runs the event loop until it is idle, and collects the output. */
static size_t settle(sd_event *event, int bus, uint8_t *out, size_t room) {
        size_t n = 0;
        ssize_t k;

        do {
                while (sd_event_run(event, 0) > 0)
                        ;
                k = recv(bus, out + n, room - n, MSG_DONTWAIT);
                if (k > 0)
                        n += (size_t) k;
        } while (k > 0);
        return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static uint8_t out[64 * 1024];
        sd_event *event = NULL;
        BusFilter *filter = NULL;
        bool refused = false;
        size_t n = 0;
        int pair[2], bus;

        if (size < 2 || size >= sizeof(out))
                return 0;
        size_t piece = 1 + (size_t) data[0] * 16;
        data++;
        size--;
        check(sd_event_new(&event) >= 0);
        check(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) == 0);
        check(bus_filter_new(event, pair[1], &handler, &filter, &filter, &bus) >= 0);
        close(pair[1]);
        for (size_t fed = 0; fed < size && filter;) {
                size_t k = size - fed < piece ? size - fed : piece;

                check(send(pair[0], data + fed, k, MSG_NOSIGNAL) == (ssize_t) k);
                fed += k;
                n += settle(event, bus, out + n, sizeof(out) - n);
        }
        size_t most = allowed(data, size, &refused);
        check(n <= most && memcmp(out, data, n) == 0);
        check(refused == !filter);
        check(refused || n == most);
        bus_filter_free(filter);
        close(pair[0]);
        close(bus);
        sd_event_unref(event);
        return 0;
}
