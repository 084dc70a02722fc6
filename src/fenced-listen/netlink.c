/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "netlink.h"

#include <string.h>
#include <sys/socket.h>

enum { ATTEMPTS = 5 }; /* to get an uninterrupted dump; each change is announced anyway */

bool netlink_take(NetlinkSockets *s, int fd) {
        int *slot = rtnetlink_is_socket(fd, RTMGRP_LINK) ? &s->watch
                    : rtnetlink_is_socket(fd, 0)         ? &s->query
                                                         : NULL;
        int on = 1;

        if (!slot || *slot >= 0)
                return false;
        /* systemd polls `watch` while no listener runs, and an overrun would fail the socket unit. Losing a message is
         * harmless: any message makes us list all interfaces. */
        if (slot == &s->watch)
                (void) setsockopt(fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &on, sizeof(on));
        *slot = fd;
        return true;
}

static int read_interface(const struct nlmsghdr *h, Interface *ret) {
        const struct ifinfomsg *info = NLMSG_DATA(h);
        RtnetlinkBytes all;
        int r = rtnetlink_reply(h, h->nlmsg_len, RTM_NEWLINK, sizeof(*info), &all);

        if (r < 0)
                return r;
        RtnetlinkBytes master = rtnetlink_find(rtnetlink_find(all, IFLA_LINKINFO), IFLA_INFO_SLAVE_KIND);
        bool vrf = master.size >= 3 && memcmp(master.first, "vrf", 3) == 0;
        *ret = (Interface){
                .ifindex = info->ifi_index,
                .flags = info->ifi_flags,
                .port = rtnetlink_find(all, IFLA_MASTER).first && !vrf,
        };
        (void) rtnetlink_interface_name(all, ret->name);
        return 0;
}

/* Adds the interfaces in one chunk of a dump. Returns 1 if more follow, 0 at the end, and -EINTR at the end of a dump
 * that a change interrupted. */
static int read_chunk(RtnetlinkBytes chunk, Interface *table, size_t *n, bool *interrupted) {
        const struct nlmsghdr *h;

        while ((h = rtnetlink_next(&chunk))) {
                Interface i;

                *interrupted = *interrupted || h->nlmsg_flags & NLM_F_DUMP_INTR;
                if (h->nlmsg_type == NLMSG_DONE)
                        return *interrupted ? -EINTR : 0;
                int r = read_interface(h, &i);
                if (r < 0)
                        return r;
                if (*n < INTERFACES_MAX)
                        table[(*n)++] = i;
        }
        return 1;
}

static int list_interfaces(int fd, void *buffer, Interface *table, size_t *n) {
        RtnetlinkRequest request;
        bool interrupted = false;
        size_t size;
        int r = 1;

        *n = 0;
        (void) rtnetlink_begin(&request.h, RTM_GETLINK, sizeof(struct ifinfomsg));
        request.h.nlmsg_flags |= NLM_F_DUMP;
        for (const struct nlmsghdr *q = &request.h; r > 0; q = NULL) {
                r = rtnetlink_call(fd, q, buffer, &size);
                if (r >= 0)
                        r = read_chunk((RtnetlinkBytes){ buffer, size }, table, n, &interrupted);
        }
        return r;
}

int netlink_interfaces(int fd, Interface **ret, size_t *ret_n) {
        _cleanup_free_ Interface *table = calloc(INTERFACES_MAX, sizeof(*table));
        _cleanup_free_ void *buffer = malloc(RTNETLINK_BUFFER_SIZE);
        size_t n = 0;
        int r = -EINTR;

        if (!table || !buffer)
                return -ENOMEM;
        for (int i = 0; i < ATTEMPTS && r == -EINTR; i++)
                r = list_interfaces(fd, buffer, table, &n);
        if (r < 0 && r != -EINTR)
                return r;
        *ret = TAKE(table, NULL);
        *ret_n = n;
        return 0;
}
