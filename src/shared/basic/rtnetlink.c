/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/rtnetlink.h"
#include "basic/socket-address.h"

bool rtnetlink_is_socket(int fd, uint32_t groups) {
        SocketAddress sa = {};
        socklen_t length = sizeof(sa), size = sizeof(int);
        int protocol;

        return getsockname(fd, &sa.any, &length) >= 0 && sa.any.sa_family == AF_NETLINK &&
               sa.netlink.nl_groups == groups &&
               getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size) >= 0 && protocol == NETLINK_ROUTE;
}

void *rtnetlink_begin(struct nlmsghdr *h, uint16_t type, size_t fixed_size) {
        memset(h, 0, NLMSG_SPACE(fixed_size));
        h->nlmsg_len = (uint32_t) NLMSG_SPACE(fixed_size);
        h->nlmsg_type = type;
        h->nlmsg_flags = NLM_F_REQUEST;
        return NLMSG_DATA(h);
}

void rtnetlink_append(struct nlmsghdr *h, uint16_t type, const void *value, size_t size) {
        struct rtattr *a = (struct rtattr *) ((uint8_t *) h + h->nlmsg_len);

        memset(a, 0, RTA_SPACE(size));
        a->rta_len = (uint16_t) RTA_LENGTH(size);
        a->rta_type = type;
        memcpy(RTA_DATA(a), value, size);
        h->nlmsg_len += (uint32_t) RTA_SPACE(size);
}

void rtnetlink_request_route(RtnetlinkRequest *q, int family, const uint8_t *address, uint32_t scope) {
        struct rtmsg *m = rtnetlink_begin(&q->h, RTM_GETROUTE, sizeof(*m));
        uint8_t size = family == AF_INET ? 4 : 16;

        m->rtm_family = (uint8_t) family;
        m->rtm_dst_len = (uint8_t) (size * 8);
        rtnetlink_append(&q->h, RTA_DST, address, size);
        if (scope != 0)
                rtnetlink_append(&q->h, RTA_OIF, &scope, sizeof(scope));
}

int rtnetlink_drain(int fd) {
        uint8_t byte;

        while (recv(fd, &byte, sizeof(byte), MSG_TRUNC | MSG_DONTWAIT) >= 0 || errno == EINTR ||
                errno == ENOBUFS)
                ;
        return errno == EAGAIN ? 0 : -errno;
}

int rtnetlink_call(int fd, const struct nlmsghdr *request, void *reply, size_t *ret_size) {
        static const SocketAddress kernel = { .netlink = { .nl_family = AF_NETLINK } };
        SocketAddress from = {};
        ssize_t n;

        /* A process that died before reading its reply has left it in the socket. */
        int r = request ? rtnetlink_drain(fd) : 0;
        if (r < 0)
                return r;
        if (request && sendto(fd, request, request->nlmsg_len, MSG_DONTWAIT, &kernel.any,
                               sizeof(kernel.netlink)) < 0)
                return -errno;
        do {
                socklen_t length = sizeof(from);

                n = recvfrom(fd, reply, RTNETLINK_BUFFER_SIZE, MSG_TRUNC | MSG_DONTWAIT, &from.any, &length);
                if (n < 0 && errno != EINTR)
                        return -errno;
        } while (n < 0 || from.netlink.nl_pid != 0); /* trust only the kernel */
        if (n > RTNETLINK_BUFFER_SIZE)
                return -EMSGSIZE;
        *ret_size = (size_t) n;
        return 0;
}

const struct nlmsghdr *rtnetlink_next(RtnetlinkBytes *chunk) {
        const struct nlmsghdr *h = (const struct nlmsghdr *) chunk->first;

        if (!NLMSG_OK(h, chunk->size))
                return NULL;
        /* NLMSG_NEXT() would underflow if the last message is not padded. */
        size_t n = NLMSG_ALIGN(h->nlmsg_len) < chunk->size ? NLMSG_ALIGN(h->nlmsg_len) : chunk->size;
        *chunk = (RtnetlinkBytes){ chunk->first + n, chunk->size - n };
        return h;
}

int rtnetlink_dump_result(const struct nlmsghdr *done) {
        int error = 0;

        if (done->nlmsg_len >= NLMSG_LENGTH(sizeof(error)))
                memcpy(&error, NLMSG_DATA(done), sizeof(error));
        return error < 0 ? error : 0;
}

int rtnetlink_reply(
        const void *reply, size_t size, uint16_t type, size_t fixed_size, RtnetlinkBytes *ret_attributes) {
        const struct nlmsghdr *h = reply;
        const struct nlmsgerr *e = NLMSG_DATA(h);

        if (!NLMSG_OK(h, size))
                return -EBADMSG;
        if (h->nlmsg_type == NLMSG_ERROR && h->nlmsg_len >= NLMSG_LENGTH(sizeof(*e)) && e->error < 0)
                return e->error;
        if (h->nlmsg_type != type || h->nlmsg_len < NLMSG_SPACE(fixed_size))
                return -EBADMSG;
        *ret_attributes = (RtnetlinkBytes){ (const uint8_t *) reply + NLMSG_SPACE(fixed_size),
                h->nlmsg_len - NLMSG_SPACE(fixed_size) };
        return 0;
}

RtnetlinkBytes rtnetlink_find(RtnetlinkBytes attributes, uint16_t type) {
        for (size_t at = 0; at < attributes.size;) {
                const struct rtattr *a = (const struct rtattr *) (attributes.first + at);

                if (!RTA_OK(a, attributes.size - at))
                        break;
                if ((a->rta_type & NLA_TYPE_MASK) == type)
                        return (RtnetlinkBytes){ RTA_DATA(a), RTA_PAYLOAD(a) };
                at += RTA_ALIGN(a->rta_len); /* RTA_NEXT() would underflow, too */
        }
        return (RtnetlinkBytes){};
}

bool rtnetlink_read(RtnetlinkBytes attributes, uint16_t type, void *ret, size_t size) {
        const RtnetlinkBytes value = rtnetlink_find(attributes, type);

        if (!value.first || value.size < size)
                return false;
        memcpy(ret, value.first, size);
        return true;
}

bool rtnetlink_interface_name(RtnetlinkBytes attributes, char ret[static IFNAMSIZ]) {
        const RtnetlinkBytes name = rtnetlink_find(attributes, IFLA_IFNAME);
        size_t n = name.size > 0 ? strnlen((const char *) name.first, name.size) : 0;

        if (n == 0 || n >= IFNAMSIZ)
                return false;
        memset(ret, 0, IFNAMSIZ);
        memcpy(ret, name.first, n);
        return true;
}

int rtnetlink_parse_route(const void *bytes, size_t size, RouteReply *ret) {
        const struct rtmsg *m = NLMSG_DATA(bytes);
        RtnetlinkBytes all;
        int r = rtnetlink_reply(bytes, size, RTM_NEWROUTE, sizeof(*m), &all);

        if (r < 0)
                return r;
        *ret = (RouteReply){
                .type = m->rtm_type,
                .indirect = rtnetlink_find(all, RTA_GATEWAY).first || rtnetlink_find(all, RTA_VIA).first ||
                            rtnetlink_find(all, RTA_ENCAP).first || rtnetlink_find(all, RTA_MULTIPATH).first,
        };
        (void) rtnetlink_read(all, RTA_OIF, &ret->interface, sizeof(ret->interface));
        return 0;
}

static int ask_route(int fd, const RtnetlinkRequest *request, void *reply, RouteReply *ret) {
        size_t size = 0;
        int r = rtnetlink_call(fd, &request->h, reply, &size);

        return r < 0 ? r : rtnetlink_parse_route(reply, size, ret);
}

int rtnetlink_route(int fd, int family, const uint8_t *address, uint32_t scope, RouteReply *ret) {
        _cleanup_free_ void *reply = NULL;
        RtnetlinkRequest request;

        if (family != AF_INET && family != AF_INET6)
                return -EAFNOSUPPORT;
        reply = malloc(RTNETLINK_BUFFER_SIZE);
        if (!reply)
                return -ENOMEM;
        rtnetlink_request_route(&request, family, address, scope);
        int r = ask_route(fd, &request, reply, ret);
        if (r < 0 || ret->type != RTN_LOCAL)
                return r;
        /* That route leads to the loopback device. Its entry in the table has the address's own. */
        ((struct rtmsg *) NLMSG_DATA(&request.h))->rtm_flags |= RTM_F_FIB_MATCH;
        return ask_route(fd, &request, reply, ret);
}
