/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "multicast-groups.h"
#include "basic/log.h"
#include "datagram.h"
#include "listener-limits.h"

#include <fnmatch.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>

enum { DUMP_ATTEMPTS = 5 }; /* to get an uninterrupted dump; each change is announced anyway */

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
static int read_chunk(RtnetlinkBytes chunk, Interface *table, size_t *n, bool *interrupted, bool *is_cut) {
        const struct nlmsghdr *h;

        while ((h = rtnetlink_next(&chunk))) {
                Interface interface;

                *interrupted = *interrupted || h->nlmsg_flags & NLM_F_DUMP_INTR;
                if (h->nlmsg_type == NLMSG_DONE) {
                        *is_cut = *is_cut || rtnetlink_dump_result(h) < 0;
                        return *interrupted ? -EINTR : 0;
                }
                int r = read_interface(h, &interface);
                if (r < 0)
                        return r;
                if (*n < INTERFACES_MAX)
                        table[(*n)++] = interface;
                else
                        *is_cut = true;
        }
        return 1;
}

static int list_interfaces(int fd, void *buffer, Interface *table, size_t *n, bool *is_cut) {
        RtnetlinkRequest request;
        bool interrupted = false;
        size_t size;
        int r = 1;

        *n = 0;
        *is_cut = false;
        (void) rtnetlink_begin(&request.h, RTM_GETLINK, sizeof(struct ifinfomsg));
        request.h.nlmsg_flags |= NLM_F_DUMP;
        for (const struct nlmsghdr *q = &request.h; r > 0; q = NULL) {
                r = rtnetlink_call(fd, q, buffer, &size);
                if (r == -EMSGSIZE) {
                        *is_cut = true;
                        r = 1;
                } else if (r >= 0)
                        r = read_chunk((RtnetlinkBytes){ buffer, size }, table, n, &interrupted, is_cut);
        }
        return r;
}

int netlink_interfaces(int fd, Interface **ret, size_t *ret_n) {
        _cleanup_free_ Interface *table = calloc(INTERFACES_MAX, sizeof(*table));
        _cleanup_free_ void *buffer = malloc(RTNETLINK_BUFFER_SIZE);
        size_t n = 0;
        bool is_cut = false;
        int r = -EINTR;

        if (!table || !buffer)
                return -ENOMEM;
        for (int i = 0; i < DUMP_ATTEMPTS && r == -EINTR; i++)
                r = list_interfaces(fd, buffer, table, &n, &is_cut);
        if (r < 0 && r != -EINTR)
                return r;
        *ret = TAKE(table, NULL);
        *ret_n = n;
        return is_cut;
}

/* --- memberships --- */

/* An interface that passes the filter. */
typedef struct ServedInterface {
        int ifindex;
        char name[IFNAMSIZ];
        bool joined; /* at least one group */
} ServedInterface;

struct MulticastGroups {
        int fds[SOCKETS_MAX]; /* borrowed */
        Address groups[SOCKETS_MAX];
        size_t n_fds;
        InterfaceFilter filter;
        int query_fd; /* borrowed */
        ServedInterface *members;
        size_t n_members;
        sd_event_source *source;
};

bool interface_is_wanted(const Interface *interface, const InterfaceFilter *filter) {
        bool loopback = interface->flags & IFF_LOOPBACK;

        if (!(interface->flags & IFF_UP) || interface->port)
                return false;
        if (loopback ? !filter->local : !(interface->flags & IFF_MULTICAST))
                return false;
        for (size_t k = 0; k < filter->n_patterns; k++)
                if (fnmatch(filter->patterns[k], interface->name, 0) == 0)
                        return true;
        return filter->n_patterns == 0;
}

static int set_membership(int fd, const Address *group, int ifindex, bool join_groups) {
        int r;

        if (group->family == AF_INET) {
                struct ip_mreqn v4 = { .imr_ifindex = ifindex };

                memcpy(&v4.imr_multiaddr, group->bytes, 4);
                r = setsockopt(fd, IPPROTO_IP, join_groups ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP, &v4,
                        sizeof(v4));
        } else {
                struct ipv6_mreq v6 = { .ipv6mr_interface = (unsigned) ifindex };

                memcpy(&v6.ipv6mr_multiaddr, group->bytes, 16);
                r = setsockopt(
                        fd, IPPROTO_IPV6, join_groups ? IPV6_JOIN_GROUP : IPV6_LEAVE_GROUP, &v6, sizeof(v6));
        }
        return r < 0 && !(join_groups && errno == EADDRINUSE) ? -errno : 0;
}

static const ServedInterface *find_member(const ServedInterface *members, size_t n, int ifindex) {
        for (size_t i = 0; i < n; i++)
                if (members[i].ifindex == ifindex)
                        return members + i;
        return NULL;
}

static void leave_groups(const MulticastGroups *m, int ifindex) {
        for (size_t i = 0; i < m->n_fds; i++)
                (void) set_membership(m->fds[i], m->groups + i, ifindex, false); /* fails if not joined */
}

/* Failures are warnings only for a new interface. */
static ServedInterface join_groups(const MulticastGroups *m, const Interface *interface) {
        int level = find_member(m->members, m->n_members, interface->ifindex) ? LOG_DEBUG : LOG_WARNING;
        ServedInterface member = { .ifindex = interface->ifindex };

        memcpy(member.name, interface->name, sizeof(member.name));
        for (size_t k = 0; k < m->n_fds; k++) {
                int r = set_membership(m->fds[k], m->groups + k, interface->ifindex, true);

                if (r >= 0)
                        member.joined = true;
                else if (r == -ENOBUFS)
                        log_full(level,
                                "Cannot join a group on %s: too many interfaces. Name the ones that you need "
                                "with --interface=, or raise net.ipv4.igmp_max_memberships",
                                interface->name);
                else
                        log_full_errno(level, r, "Cannot join the %s group on %s: %m",
                                m->groups[k].family == AF_INET ? "IPv4" : "IPv6", interface->name);
        }
        return member;
}

static void show_status(const MulticastGroups *m) {
        char names[256] = "";
        size_t n = 0;

        for (size_t i = 0; i < m->n_members; i++)
                if (m->members[i].joined && n < sizeof(names))
                        n += (size_t) snprintf(names + n, sizeof(names) - n, " %s", m->members[i].name);
        log_info("Serving%s", n > 0 ? names : " no interface yet");
        (void) sd_notifyf(false, "STATUS=Serving%s\nERRNO=%d", n > 0 ? names : " no interface yet",
                n > 0 ? 0 : ENODEV);
}

static bool same_members(const ServedInterface *a, size_t n_a, const ServedInterface *b, size_t n_b) {
        size_t same = 0;

        for (size_t i = 0; i < n_a; i++) {
                const ServedInterface *other = find_member(b, n_b, a[i].ifindex);

                same += other && other->joined == a[i].joined;
        }
        return same == n_a && n_a == n_b;
}

static bool still_there(const Interface *table, size_t n, int ifindex) {
        for (size_t i = 0; i < n; i++)
                if (table[i].ifindex == ifindex)
                        return true;
        return false;
}

/* For the trials of fence-virtctl. It comes last, since the kernel limits the memberships of a socket. */
static void join_on_loopback(const MulticastGroups *m) {
        for (size_t i = 0; i < m->n_fds; i++)
                if (m->groups[i].family == AF_INET)
                        (void) set_membership(m->fds[i], m->groups + i, LOOPBACK_IFINDEX, true);
}

static int multicast_groups_update(MulticastGroups *m) {
        _cleanup_free_ Interface *table = NULL;
        _cleanup_free_ ServedInterface *members = NULL;
        size_t n, n_members = 0;
        bool same;
        int r = netlink_interfaces(m->query_fd, &table, &n);

        if (r < 0)
                return r;
        bool is_cut = r > 0;
        if (is_cut)
                log_warning(
                        "Only %zu network interfaces could be listed (the limit is %d). Multicast requests may not be received on the others.",
                        n, INTERFACES_MAX);
        members = calloc(n + 1, sizeof(*members));
        if (!members)
                return -ENOMEM;
        /* Until a socket leaves a vanished interface, it counts against the kernel's limit. */
        for (size_t i = 0; !is_cut && i < m->n_members; i++)
                if (!still_there(table, n, m->members[i].ifindex))
                        leave_groups(m, m->members[i].ifindex);
        for (size_t i = 0; i < n; i++)
                if (!interface_is_wanted(table + i, &m->filter))
                        leave_groups(m, table[i].ifindex);
        for (size_t i = 0; i < n; i++)
                if (interface_is_wanted(table + i, &m->filter))
                        members[n_members++] = join_groups(m, table + i);
        join_on_loopback(m);
        same = m->members && same_members(m->members, m->n_members, members, n_members);
        free(m->members);
        m->members = TAKE(members, NULL);
        m->n_members = n_members;
        if (!same)
                show_status(m);
        return 0;
}

static int on_change(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        MulticastGroups *m = userdata;
        int r = rtnetlink_drain(fd);

        if (r >= 0)
                r = multicast_groups_update(m);
        return r < 0 ? log_error_errno(r, "Cannot track network interface changes: %m") : 0;
}

int multicast_groups_new(sd_event *event, const NetlinkSockets *netlink, const int *fds, size_t n_fds,
        const InterfaceFilter *filter, MulticastGroups **ret) {
        _cleanup_(multicast_groups_freep) MulticastGroups *m = calloc(1, sizeof(*m));
        int r;

        if (!m)
                return -ENOMEM;
        if (n_fds > SOCKETS_MAX)
                return -E2BIG;
        m->filter = *filter;
        m->query_fd = netlink->query;
        for (size_t i = 0; i < n_fds; i++) {
                m->fds[i] = fds[i];
                r = address_of_socket(fds[i], m->groups + i);
                if (r < 0)
                        return r;
        }
        m->n_fds = n_fds;
        r = sd_event_add_io(event, &m->source, netlink->watch, EPOLLIN, on_change, m);
        if (r < 0)
                return r;
        r = sd_event_source_set_exit_on_failure(m->source, true);
        if (r < 0)
                return r;
        r = multicast_groups_update(m);
        if (r < 0)
                return r;
        *ret = TAKE(m, NULL);
        return 0;
}

void multicast_groups_free(MulticastGroups *m) {
        if (!m)
                return;
        sd_event_source_disable_unref(m->source);
        free(m->members);
        free(m);
}

bool multicast_groups_serves(const MulticastGroups *m, uint32_t ifindex) {
        return find_member(m->members, m->n_members, (int) ifindex);
}
