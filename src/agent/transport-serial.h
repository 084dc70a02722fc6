/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A serial line: a tty, a virtio port, or a TCP connection that ends at the hypervisor (VM
 * channel). There is no authentication, because the hypervisor decides who is at the other end. */

#include "reply-parser.h"
#include "request.h"

void device_request(const RequestSpec *spec, ReplyParser *ret);
void channel_request(const RequestSpec *spec, ReplyParser *ret);

/* Holds one conversation over an open line, which stays the caller's. Sends the same frame again
 * when the host was away and comes back, and whenever the host was silent for `retransmit_usec`. */
void serial_session(int fd, const RequestSpec *spec, uint64_t retransmit_usec, ReplyParser *ret);

/* True if a host answers "null" on q->options->device before the deadline. Otherwise restores the
 * settings of a tty. */
bool device_answers(const RequestSpec *spec);
