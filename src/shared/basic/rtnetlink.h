/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Queries the kernel over an rtnetlink(7) socket passed by systemd (ListenNetlink=route), which belongs to the host's
 * network namespace even if the process has a private one. The kernel replies immediately, so nothing blocks. */

#include "basic/base.h"

#include <linux/rtnetlink.h>
#include <net/if.h>

enum { RTNETLINK_BUFFER_SIZE = 32 * 1024 }; /* the kernel's largest reply chunk */

/* Large enough for all our requests. */
typedef union RtnetlinkRequest {
        struct nlmsghdr h;
        uint8_t bytes[128];
} RtnetlinkRequest;

/* A sequence of messages or attributes, with the kernel's alignment. */
typedef struct RtnetlinkBytes {
        const uint8_t *first;
        size_t size;
} RtnetlinkBytes;

/* True for an rtnetlink socket that is bound to exactly these groups (RTMGRP_*). */
bool rtnetlink_is_socket(int fd, uint32_t groups);

/* Begins a message without attributes. Returns its fixed part, which is zero. */
void *rtnetlink_begin(struct nlmsghdr *h, uint16_t type, size_t fixed_size);

/* The caller ensures that the attribute fits. */
void rtnetlink_append(struct nlmsghdr *h, uint16_t type, const void *value, size_t size);

/* Builds a route query. address: 4 bytes for AF_INET, 16 for AF_INET6. scope: the interface of an IPv6 link-local
 * address, else 0. */
void rtnetlink_request_route(RtnetlinkRequest *q, int family, const uint8_t *address, uint32_t scope);

/* Discards all pending input. Returns 0 or a negative errno. */
int rtnetlink_drain(int fd);

/* Sends a request and reads the first chunk of the reply, at most RTNETLINK_BUFFER_SIZE bytes. If request is NULL,
 * reads the next chunk. Returns 0 or a negative errno; -EMSGSIZE if the chunk was larger, and is lost. */
int rtnetlink_call(int fd, const struct nlmsghdr *request, void *reply, size_t *ret_size);

/* Returns the first message and advances the chunk. NULL if no complete message is left. */
const struct nlmsghdr *rtnetlink_next(RtnetlinkBytes *chunk);

/* A dump that has failed halfway ends with NLMSG_DONE, too. Returns 0, or the negative errno in that message. */
int rtnetlink_dump_result(const struct nlmsghdr *done);

/* Extracts the attributes of a reply that starts with a message of this type. Returns the kernel's error for
 * NLMSG_ERROR, and -EBADMSG for any other message. */
int rtnetlink_reply(
        const void *reply, size_t size, uint16_t type, size_t fixed_size, RtnetlinkBytes *ret_attributes);

/* Returns the value of an attribute, which may be nested. `first` is NULL if it is missing. */
RtnetlinkBytes rtnetlink_find(RtnetlinkBytes attributes, uint16_t type);

/* Copies the first `size` bytes of an attribute. False if it is shorter or missing. */
bool rtnetlink_read(RtnetlinkBytes attributes, uint16_t type, void *ret, size_t size);

/* Copies the name from the attributes of an RTM_NEWLINK. False if it is not valid. */
bool rtnetlink_interface_name(RtnetlinkBytes attributes, char ret[static IFNAMSIZ]);

typedef struct RouteReply {
        unsigned type; /* RTN_LOCAL for an address of this host, RTN_UNICAST for another machine, ... */
        uint32_t interface; /* from rtnetlink_route(), for an address of this host: the one that has it */
        bool indirect; /* through a gateway or tunnel */
} RouteReply;

/* Returns 0, the kernel's error, or -EBADMSG for an unexpected message. */
int rtnetlink_parse_route(const void *bytes, size_t size, RouteReply *ret);

/* The route to an address; see rtnetlink_request_route(). -ENETUNREACH and the like when there is none. */
int rtnetlink_route(int fd, int family, const uint8_t *address, uint32_t scope, RouteReply *ret);
