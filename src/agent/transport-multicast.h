/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Multicast transport: repeats the request from all local addresses until a host connects back and authenticates. */

#include "reply-parser.h"
#include "request.h"

void multicast_request(const RequestSpec *spec, ReplyParser *ret);
