/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "transport.h"

/* Asks a host until it answers, or until the deadline. A host that boots or restarts its services
 * is back in a moment.
 *
 * - "reboot" is sent again only if the host cannot have begun it, or will recognise the request.
 *   Otherwise the domain would reboot twice.
 * - A host that refuses a request hangs up each time. So a host that only hangs up is asked for a
 *   few seconds, and so is a host that cannot be reached if the question is about the host itself.
 *
 * After a successful "off" without a tag, the agent also asks for the status. If the domain is
 * still on, the "off" has failed: old hosts say "off" without proof. No other status counts,
 * because a host may forbid the question, or may no longer know the domain. An answer with a tag
 * comes from a new host, which gives proof. There, "on" could mean that somebody has rightly
 * started the domain again.
 *
 * The caller frees *ret with reply_parser_done(). */
void request_with_retry(const Transport *t, const RequestSpec *spec, ReplyParser *ret);

/* Asks the same host once more, for up to five seconds. The caller frees *ret with reply_parser_done(). */
void request_follow_up(const Transport *t, const RequestSpec *spec, Action action, ReplyParser *ret);
