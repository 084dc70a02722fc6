/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides which addresses fenced-callback may connect to, and how often. No I/O. */

#include "basic/token-bucket.h"
#include "ipc/callback-protocol.h"

/* The burst equals a listener's connection limit. That many guests, each retrying every two seconds, need 256 callbacks
 * per second. The rate is four times that, so that a few hostile guests ([Limits] in fence-virt.conf) cannot starve the
 * rest. */
enum { CALL_BURST = 512, CALL_RATE = 1000 };
#define CALL_LIMIT ((Rate){ .per_second = CALL_RATE, .burst = CALL_BURST })

/* True for a canonical unicast address and an unprivileged port, or none. Loopback only if `local`. */
bool address_check_request(const CallbackRequest *request, bool local);

/* True when the route leads to another machine, or to ourselves if `local`. route_type: RTN_*. */
bool address_check_route(unsigned route_type, bool local);
