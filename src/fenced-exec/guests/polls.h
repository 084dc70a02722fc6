/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A channel carries one request at a time. If the guest has announced that it polls, a request that takes long is answered with
 * "pending", and continues for as long as the polls do. */

#include "guests/session.h"

void polls_store_announcement(const Session *session);
/* What this session's requester has announced about that request, as from announcement_find(). */
Announcement *polls_find_announcement(const Session *session, const uint8_t seqno[static 4]);

/* For a committed request that was announced. If this fails, the request holds the channel. */
void polls_allow(Session *session, Announcement *a);

/* Answers a poll or a cancellation, and frees its session. A cancellation gets the usual reply to null. */
void polls_answer(Session *session);
