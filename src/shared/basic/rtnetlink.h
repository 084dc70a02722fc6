/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Questions to the kernel by rtnetlink(7), on a socket that systemd has passed
 * (ListenNetlink=route). Such a socket belongs to the host's network, even when the process has no
 * network. The kernel answers at once, so nothing here waits. */

#include "base.h"

#include <linux/rtnetlink.h>
#include <net/if.h>

enum { RTNETLINK_BUFFER_SIZE = 32 * 1024 }; /* the kernel's largest piece of an answer */

/* Room for every question that we ask. */
typedef union RtnetlinkRequest {
        struct nlmsghdr h;
        uint8_t bytes[128];
} RtnetlinkRequest;

/* Messages, or attributes. They are aligned as the kernel aligns them. */
typedef struct RtnetlinkBytes {
        const uint8_t *first;
        size_t size;
} RtnetlinkBytes;

/* True for an rtnetlink socket that is bound to exactly these groups (RTMGRP_*). */
bool rtnetlink_is_socket(int fd, uint32_t groups);

/* Begins a message without attributes. Returns its fixed part, which is zero. */
void *rtnetlink_begin(struct nlmsghdr *h, uint16_t type, size_t fixed_size);

/* The caller makes sure that there is room for the attribute. */
void rtnetlink_append(struct nlmsghdr *h, uint16_t type, const void *value, size_t size);

/* Asks for the route to an address: 4 bytes for AF_INET, 16 for AF_INET6. scope: the interface of
 * an IPv6 link-local address, else 0. */
void rtnetlink_request_route(RtnetlinkRequest *q, int family, const uint8_t *address, uint32_t scope);

/* Throws away what the socket has to read. 0 or a negative errno. */
int rtnetlink_drain(int fd);

/* Sends a question and reads the first piece of its answer, at most RTNETLINK_BUFFER_SIZE bytes.
 * With question NULL: reads the next piece. 0 or a negative errno. */
int rtnetlink_call(int fd, const struct nlmsghdr *request, void *reply, size_t *ret_size);

/* Takes the first message off a piece. NULL: no complete message is left. */
const struct nlmsghdr *rtnetlink_next(RtnetlinkBytes *chunk);

/* The attributes of an answer, which begins with a message of this type. Returns the kernel's error
 * if the kernel answered with one, and -EBADMSG for any other message. */
int rtnetlink_reply(
        const void *reply, size_t size, uint16_t type, size_t fixed_size, RtnetlinkBytes *ret_attributes);

/* The value of an attribute, which may consist of attributes. Missing: first is NULL. */
RtnetlinkBytes rtnetlink_find(RtnetlinkBytes attributes, uint16_t type);

/* Copies the name from the attributes of an RTM_NEWLINK. False if it is not valid. */
bool rtnetlink_interface_name(RtnetlinkBytes attributes, char ret[static IFNAMSIZ]);

/* The type of the route to an address (see rtnetlink_request_route()): RTN_LOCAL for an address of
 * this host, RTN_UNICAST for another machine. -ENETUNREACH and the like when there is no route. */
int rtnetlink_route_type(int fd, int family, const uint8_t *address, uint32_t scope, unsigned *ret_type);
