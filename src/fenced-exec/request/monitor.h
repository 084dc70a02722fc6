/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Answers monitor requests. Pacemaker stops a device whose monitor fails, so it fails only if a local backend does not
 * answer, or if all backends have answered and none has a domain that the requester may fence. */

#include "backends/query.h"

/* The callback of the PING query. userdata: the RequestContext, which is freed when the request is finished. */
void monitor_on_pinged(const QueryResult *result, void *userdata);
