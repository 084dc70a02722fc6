/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The guest listens and sends the request from all its addresses, again and again. Hosts call back.
 * The first host that proves that it has the key gives the answer. */

#include "reply-parser.h"
#include "request.h"

void multicast_request(const RequestSpec *spec, ReplyParser *ret);
