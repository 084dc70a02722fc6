/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Answers a monitor request with a dry run. */

#include "request/reply.h"

/* The QueryDone callback of its PING. userdata: the RequestContext. */
void request_reply_monitor(const QueryResult *result, void *userdata);
