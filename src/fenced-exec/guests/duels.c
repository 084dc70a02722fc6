/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/duels.h"

/* True if the requester of `session` may be the target of `other`, and the other way round, while the operation queue could not tell. */
static bool may_duel(const Session *session, const Session *other) {
        const FenceRequest *ours = &session->request, *theirs = &other->request;

        if (!action_kills((Action) ours->action) || !action_kills((Action) theirs->action))
                return false;
        if (identify_has_domain(&session->identify) && identify_has_domain(&other->identify))
                return false;
        return !streq(ours->target, theirs->target) &&
               !requester_same_address(&ours->requester, &theirs->requester);
}

bool duel_must_hold(const Session *session) {
        const Session *other;

        LIST_FOREACH(other, &session->guests->sessions, entry) {
                bool is_earlier =
                        other->phase > PHASE_HELD ||
                        (other->phase == PHASE_HELD &&
                                (session->phase != PHASE_HELD || other->held_usec < session->held_usec));

                if (is_earlier && may_duel(session, other))
                        return true;
        }
        return false;
}

void duels_release(Guests *guests) {
        Session *session;

        LIST_FOREACH(session, &guests->sessions, entry)
                if (session->phase == PHASE_HELD && !duel_must_hold(session))
                        event_arm(session->hold_timer, 0);
}
