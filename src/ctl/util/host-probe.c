/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/host-probe.h"
#include "basic/ip-address.h"
#include "basic/wait.h"
#include "util/output.h"

#include <poll.h>

enum { TARGETS_MAX = 16 };

typedef struct Attempts {
        Address addresses[TARGETS_MAX];
        struct pollfd events[TARGETS_MAX];
        size_t n, n_open;
} Attempts;

static void attempts_done(Attempts *a) {
        for (size_t i = 0; i < a->n; i++)
                (void) safe_close(a->events[i].fd);
}

/* An address without a route, or of this host, is left out. */
static void begin_attempt(Attempts *a, Address address, unsigned port) {
        if (a->n == TARGETS_MAX || address_find_route(&address, &(Route){}) < 0)
                return;
        _cleanup_close_ int fd =
                socket(address.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        *(address.any.sa_family == AF_INET ? &address.ipv4.sin_port : &address.ipv6.sin6_port) =
                htons((uint16_t) port);
        if (fd < 0 || (connect(fd, &address.any, sizeof(address)) < 0 && errno != EINPROGRESS))
                return;
        a->addresses[a->n] = address;
        a->events[a->n++] = (struct pollfd){ .fd = TAKE(fd, -1), .events = POLLOUT };
        a->n_open++;
}

static bool has_answered(Attempts *a, size_t i, bool counts_refusal) {
        _cleanup_close_ int fd = TAKE(a->events[i].fd, -1);
        int error = 0;

        a->n_open--;
        return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) }) >= 0 &&
               (error == 0 || (counts_refusal && error == ECONNREFUSED));
}

char *host_probe(const HostProbe *probe, uint64_t deadline_usec) {
        _cleanup_(attempts_done) Attempts a = {};
        /* The name server may be on the lost host. */
        uint64_t resolved_usec = now_monotonic() + usec_until(deadline_usec) / 2;

        for (size_t i = 0; i < POWER_ADDRESSES_MAX; i++) {
                Address found[TARGETS_MAX];
                int n = probe->names[i][0] ? address_resolve(probe->names[i], RESOLVE_OWN_FAMILIES,
                                                     resolved_usec, found, TARGETS_MAX)
                                           : 0;

                for (int k = 0; k < n; k++)
                        begin_attempt(&a, found[k], probe->port);
        }
        while (a.n_open > 0 && now_monotonic() < deadline_usec) {
                if (poll_until(a.events, a.n, deadline_usec) <= 0)
                        continue;
                for (size_t i = 0; i < a.n; i++)
                        if (a.events[i].revents && has_answered(&a, i, probe->counts_refusal))
                                return text_format("%s answers on port %u",
                                        address_format(&a.addresses[i]).text, probe->port);
        }
        return NULL;
}
