/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/rtnetlink.h"

/* Asks the kernel for all objects of a type, and visits the fixed part and the attributes of each. The fixed part of the request is zero.
 * protocol: NETLINK_ROUTE, or NETLINK_NETFILTER, whose messages have the same form. Returns 0 or a negative errno. */
int netlink_dump(int protocol, uint16_t type, size_t fixed_size,
        void (*visit)(const void *fixed, RtnetlinkBytes attributes, void *userdata), void *userdata);

/* The same with a request from rtnetlink_begin(), whose fixed part may differ from that of the replies, as with NETLINK_SOCK_DIAG. */
int netlink_dump_matching(int protocol, struct nlmsghdr *request, size_t fixed_size,
        void (*visit)(const void *fixed, RtnetlinkBytes attributes, void *userdata), void *userdata);

/* Sends a request that has no reply but the kernel's acknowledgement. Returns 0 or a negative errno. */
int netlink_change(int protocol, struct nlmsghdr *request);

/* "" unless the attribute is a string. */
const char *netlink_string(RtnetlinkBytes attributes, uint16_t type);
