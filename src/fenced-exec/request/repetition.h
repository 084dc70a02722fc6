/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds what an earlier attempt of a request has done, in the reply cache and the intent log. Private to pipeline.c. */

#include "intent-log.h"
#include "request/reply.h"

/* Replies and frees the request if it was answered a moment ago. */
bool repetition_reply_from_cache(RequestContext *e);

/* Finds an earlier attempt that has terminated a domain, and that domain. A pending operation is joined instead. */
bool repetition_find(const RequestContext *e, CompletedRequest *ret, Lookup *ret_domain);

/* Makes its termination that of this request, and writes the audit record. */
void repetition_adopt(RequestContext *e, const CompletedRequest *earlier);

/* True if the lookup shows a domain as stopped, but the worker of an earlier executor has yet to record its kill. */
bool repetition_is_unrecorded(const RequestContext *e, const QueryResult *result);
