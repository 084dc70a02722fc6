/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/netlink-dump.h"

#include <sys/socket.h>

int netlink_dump_matching(int protocol, struct nlmsghdr *request, size_t fixed_size,
        void (*visit)(const void *fixed, RtnetlinkBytes attributes, void *userdata), void *userdata) {
        _cleanup_close_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
        _cleanup_free_ void *reply = malloc(RTNETLINK_BUFFER_SIZE);

        if (fd < 0 || !reply)
                return -errno;
        request->nlmsg_flags |= NLM_F_DUMP;
        for (const struct nlmsghdr *first = request;; first = NULL) {
                RtnetlinkBytes chunk = { reply }, attributes;

                int r = rtnetlink_call(fd, first, reply, &chunk.size);
                if (r < 0)
                        return r;
                for (const struct nlmsghdr *h; (h = rtnetlink_next(&chunk));) {
                        if (h->nlmsg_type == NLMSG_DONE)
                                return rtnetlink_dump_result(h);
                        r = rtnetlink_reply(h, h->nlmsg_len, h->nlmsg_type, fixed_size, &attributes);
                        if (r < 0)
                                return r;
                        visit(NLMSG_DATA(h), attributes, userdata);
                }
        }
}

int netlink_dump(int protocol, uint16_t type, size_t fixed_size,
        void (*visit)(const void *fixed, RtnetlinkBytes attributes, void *userdata), void *userdata) {
        RtnetlinkRequest request;

        (void) rtnetlink_begin(&request.h, type, fixed_size);
        return netlink_dump_matching(protocol, &request.h, fixed_size, visit, userdata);
}

int netlink_change(int protocol, struct nlmsghdr *request) {
        _cleanup_close_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
        _cleanup_free_ void *reply = malloc(RTNETLINK_BUFFER_SIZE);
        size_t size = 0;

        if (fd < 0 || !reply)
                return -errno;
        request->nlmsg_flags |= NLM_F_ACK;
        return rtnetlink_call(fd, request, reply, &size)
                       ?: rtnetlink_reply(
                                  reply, size, NLMSG_ERROR, sizeof(struct nlmsgerr), &(RtnetlinkBytes){});
}

const char *netlink_string(RtnetlinkBytes attributes, uint16_t type) {
        const RtnetlinkBytes value = rtnetlink_find(attributes, type);

        return value.first && memchr(value.first, '\0', value.size) ? (const char *) value.first : "";
}
