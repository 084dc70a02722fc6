/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Serial transport: a tty, a virtio port, or a TCP connection that terminates in the hypervisor (VM channel). It is not
 * authenticated, because the hypervisor controls what is at the other end. */

#include "reply-parser.h"
#include "request.h"

void device_request(const RequestSpec *spec, ReplyParser *ret);
void channel_request(const RequestSpec *spec, ReplyParser *ret);

/* Runs one session on `fd`, which stays open. Retransmits after a reconnect, or after `retransmit_usec` without
 * input. */
void serial_session(int fd, const RequestSpec *spec, uint64_t retransmit_usec, ReplyParser *ret);

/* Returns true if a host replies to "null" on the device before the deadline. Otherwise restores the tty settings. */
bool device_answers(const RequestSpec *spec);
