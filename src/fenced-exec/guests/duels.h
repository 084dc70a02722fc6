/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Of two guests that fence each other, one must survive. The operation queue sees to that if it knows their domains. Otherwise the second
 * requester is challenged only after the first request has ended, so that a guest that was killed cannot answer. */

#include "guests/session.h"

/* How long a challenge waits for the fence of another guest, which may hang. */
#define DUEL_USEC (900 * USEC_PER_MSEC)

/* True while an earlier request may be one to fence this requester. */
bool duel_must_hold(const Session *session);

/* A fence has ended. Fires the hold_timer of each session that need wait no longer. */
void duels_release(Guests *guests);
