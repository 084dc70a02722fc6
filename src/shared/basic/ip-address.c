/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/ip-address.h"
#include "basic/child.h"
#include "basic/rtnetlink.h"
#include "basic/wait.h"

#include <assert.h>
#include <net/if_arp.h>
#include <netdb.h>
#include <nss.h>
#include <sys/ioctl.h>

bool address_parse(const char *text, Address *ret) {
        const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM };
        struct addrinfo *found;

        if (getaddrinfo(text, NULL, &hints, &found) != 0)
                return false;
        *ret = (Address){};
        memcpy(ret, found->ai_addr, found->ai_addrlen);
        freeaddrinfo(found);
        return true;
}

AddressText address_format(const Address *a) {
        AddressText result = {};

        (void) getnameinfo(&a->any, sizeof(*a), result.text, sizeof(result.text), NULL, 0, NI_NUMERICHOST);
        return result;
}

bool address_equal(const Address *a, const Address *b) {
        if (a->any.sa_family != b->any.sa_family)
                return false;
        return a->any.sa_family == AF_INET ? a->ipv4.sin_addr.s_addr == b->ipv4.sin_addr.s_addr
                                           : IN6_ARE_ADDR_EQUAL(&a->ipv6.sin6_addr, &b->ipv6.sin6_addr);
}

uint16_t address_port(const Address *a) {
        return ntohs(a->any.sa_family == AF_INET ? a->ipv4.sin_port : a->ipv6.sin6_port);
}

void address_set_port(Address *a, uint16_t port) {
        *(a->any.sa_family == AF_INET ? &a->ipv4.sin_port : &a->ipv6.sin6_port) = htons(port);
}

typedef struct Lookup {
        const char *name;
        ResolveFlags flags;
} Lookup;

typedef struct Found {
        int n; /* or a negative errno */
        Address addresses[RESOLVE_ADDRESSES_MAX];
} Found;

static void look_up_in_child(const void *userdata, size_t index, void *result) {
        const Lookup *lookup = userdata;
        const struct addrinfo hints = { .ai_flags = lookup->flags & RESOLVE_OWN_FAMILIES ? AI_ADDRCONFIG : 0,
                .ai_socktype = SOCK_STREAM };
        Found *found = result;
        struct addrinfo *list;

        if (lookup->flags & RESOLVE_WITHOUT_NSS)
                (void) __nss_configure_lookup("hosts", "files dns");
        int r = getaddrinfo(lookup->name, NULL, &hints, &list);
        if (r != 0) {
                found->n = r == EAI_MEMORY ? -ENOMEM : r == EAI_AGAIN ? -EAGAIN : -ENOENT;
                return;
        }
        for (const struct addrinfo *i = list; i && found->n < RESOLVE_ADDRESSES_MAX; i = i->ai_next) {
                assert(i->ai_addrlen <= sizeof(Address));
                memcpy(&found->addresses[found->n++], i->ai_addr, i->ai_addrlen);
        }
        freeaddrinfo(list);
}

int address_resolve(const char *name, ResolveFlags flags, uint64_t deadline_usec, Address *ret, int n_max) {
        const Lookup lookup = { name, flags };
        Found found;

        assert(n_max > 0 && n_max <= RESOLVE_ADDRESSES_MAX);
        if (address_parse(name, ret))
                return 1;
        if (usec_until(deadline_usec) == 0)
                return -ETIMEDOUT;
        int r = child_call(&(ChildCall){ look_up_in_child, &lookup, sizeof(found), deadline_usec }, &found);
        if (r < 0)
                return r;
        int n = found.n < n_max ? found.n : n_max;
        for (int i = 0; i < n; i++)
                ret[i] = found.addresses[i];
        return n;
}

static bool find_own_mac(int fd, Route *route) {
        struct ifreq request = {};

        memcpy(request.ifr_name, route->interface, IFNAMSIZ);
        if (ioctl(fd, SIOCGIFFLAGS, &request) < 0 || request.ifr_flags & IFF_NOARP)
                return false;
        if (ioctl(fd, SIOCGIFHWADDR, &request) < 0 || request.ifr_hwaddr.sa_family != ARPHRD_ETHER)
                return false;
        memcpy(&route->own_mac, request.ifr_hwaddr.sa_data, ETH_ALEN);
        return true;
}

bool address_from_attribute(RtnetlinkBytes attributes, uint16_t type, int family, Address *ret) {
        Address a = { .any.sa_family = (sa_family_t) family };

        if (family == AF_INET
                        ? !rtnetlink_read(attributes, type, &a.ipv4.sin_addr, sizeof(struct in_addr))
                        : !rtnetlink_read(attributes, type, &a.ipv6.sin6_addr, sizeof(struct in6_addr)))
                return false;
        *ret = a;
        return true;
}

int address_find_route(const Address *a, Route *ret) {
        _cleanup_close_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
        _cleanup_free_ void *reply = malloc(RTNETLINK_BUFFER_SIZE);
        bool is_ipv4 = a->any.sa_family == AF_INET;
        Route route = { .source.any.sa_family = a->any.sa_family };
        RtnetlinkRequest request;
        RtnetlinkBytes attributes;
        size_t size;

        if (fd < 0 || !reply)
                return -errno;
        rtnetlink_request_route(&request, a->any.sa_family,
                is_ipv4 ? (const uint8_t *) &a->ipv4.sin_addr : a->ipv6.sin6_addr.s6_addr,
                is_ipv4 ? 0 : a->ipv6.sin6_scope_id);
        int r = rtnetlink_call(fd, &request.h, reply, &size);
        if (r < 0)
                return r;
        r = rtnetlink_reply(reply, size, RTM_NEWROUTE, sizeof(struct rtmsg), &attributes);
        if (r < 0)
                return r;
        unsigned type = ((const struct rtmsg *) NLMSG_DATA(reply))->rtm_type;
        if (type != RTN_UNICAST)
                return type == RTN_LOCAL ? -ELOOP : -ENETUNREACH;

        const RtnetlinkBytes index = rtnetlink_find(attributes, RTA_OIF),
                             source = rtnetlink_find(attributes, RTA_PREFSRC);
        if (index.size != sizeof(route.index))
                return -ENETUNREACH;
        memcpy(&route.index, index.first, index.size);
        if (!if_indextoname(route.index, route.interface))
                return -errno;
        if (is_ipv4 && source.size == sizeof(struct in_addr))
                memcpy(&route.source.ipv4.sin_addr, source.first, source.size);
        bool has_router =
                rtnetlink_find(attributes, RTA_GATEWAY).first || rtnetlink_find(attributes, RTA_VIA).first;
        route.is_neighbor = !has_router && find_own_mac(fd, &route);
        *ret = route;
        return 0;
}
