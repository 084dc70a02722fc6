/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the parsers for route, neighbour, link and FDB replies. A name must be terminated, non-empty and taken from
 * the input, and a failed parse must leave the output unchanged. */

#include <string.h>

#include "identity/neighbour.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

typedef struct Answer {
        const uint8_t *bytes;
        size_t size;
} Answer;

static void check_name(const char *name, const Answer *a) {
        size_t n = strnlen(name, IFNAMSIZ);

        check(n > 0 && n < IFNAMSIZ && memmem(a->bytes, a->size, name, n));
}

static void check_link(const Answer *a) {
        LinkReply link, before;

        memset(&link, 'x', sizeof(link));
        before = link;
        int r = netlink_parse_link(a->bytes, a->size, &link);
        check(r == 0 ? (check_name(link.name, a), link.bridge || link.vlan == 0)
                     : r < 0 && memcmp(&link, &before, sizeof(link)) == 0);
}

static void check_others(const Answer *a) {
        RouteReply route = { .interface = 4711 };
        NeighbourReply neighbour = { .mac = { 1, 2, 3, 4, 5, 6 } };
        FdbReply fdb = { .port = 4711 };

        int r = rtnetlink_parse_route(a->bytes, a->size, &route);
        check(r == 0 || (r < 0 && route.interface == 4711));
        r = netlink_parse_neighbour(a->bytes, a->size, &neighbour);
        check(r == 0 ? !neighbour.usable || memmem(a->bytes, a->size, neighbour.mac, MAC_SIZE)
                     : r < 0 && neighbour.mac[5] == 6);
        r = netlink_parse_fdb(a->bytes, a->size, &fdb);
        check(r == 0 ? fdb.port > 0 : r < 0 && fdb.port == 4711);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        uint8_t *copy = malloc(size > 0 ? size : 1); /* aligned, and followed by a redzone */
        Answer a = { copy, size };

        if (!copy)
                return 0;
        if (size > 0)
                memcpy(copy, data, size);
        check_link(&a);
        check_others(&a);
        free(copy);
        return 0;
}
