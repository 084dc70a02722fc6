/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "race-rule.h"

#include <assert.h>

/* For a node that is slow, or has to win an election first. */
#define MARGIN_USEC (40 * USEC_PER_SEC)

static uint64_t longest_delay(const RaceSettings *s) {
        unsigned device_sec = s->delay_max > s->delay_base ? s->delay_max : s->delay_base;

        return ((uint64_t) s->priority_delay + device_sec + s->agent_delay) * USEC_PER_SEC;
}

static uint64_t length_of_wait(const Race *race, Suspicion suspicion) {
        uint64_t delay_usec = longest_delay(&race->settings), weak_usec = delay_usec + MARGIN_USEC;

        if (suspicion == SUSPICION_NONE)
                return 0;
        if (race->explicit_sec > 0)
                return race->explicit_sec * USEC_PER_SEC;
        /* A node with weak evidence is delayed before its wait, and again if that ends between two attempts. */
        return suspicion == SUSPICION_WEAK ? weak_usec : 2 * weak_usec + delay_usec;
}

/* If both nodes have lost their network, they get it back at the same moment. The one that Pacemaker has held back must again be the
 * later one, although that delay has long passed. A longer lag shows that the split is not the cause of this fence. */
static uint64_t repeated_delay(const Race *race) {
        const RaceSettings *s = &race->settings;
        uint64_t fixed_usec = (s->priority_delay ?: s->delay_base) * USEC_PER_SEC;

        if (fixed_usec == 0 || race->lag_usec < fixed_usec ||
                race->lag_usec > 2 * (longest_delay(s) + MARGIN_USEC))
                return 0;
        return race->lag_usec;
}

/* Leaves half of an attempt for the request, and one more attempt in case that fails. */
static uint64_t latest_end(const Race *race) {
        unsigned last = race->settings.max_attempts > 1 ? race->settings.max_attempts - 1 : 1;

        if (race->n_attempts < last)
                return UINT64_MAX;
        return race->attempt_usec +
               (race->n_attempts == last ? race->settings.timeout * USEC_PER_SEC / 2 : 0);
}

Race race_begin(Membership membership, uint64_t now_usec) {
        return (Race){ .settings = RACE_SETTINGS_ASSUMED,
                .membership = membership.id,
                .began_usec = now_usec,
                .lag_usec = membership.age_usec };
}

bool race_continues(const Race *race, Membership membership, Partition partition, uint64_t now_usec) {
        if (membership.id != 0 && membership.id == race->membership)
                return true;
        /* Pacemaker still makes an attempt that it had begun to delay before the nodes have met again. Any other has a new cause. */
        if (membership.id != 0 && (race->has_asked || partition != PARTITION_ALL))
                return false;
        return now_usec < race->looked_usec + race->settings.timeout * USEC_PER_SEC +
                                  longest_delay(&race->settings) + MARGIN_USEC;
}

void race_note_attempt(Race *race, uint64_t now_usec) {
        race->n_attempts++;
        race->attempt_usec = now_usec;
}

void race_note_look(Race *race, Suspicion suspicion, uint64_t now_usec) {
        if (suspicion < race->suspicion)
                race->improved_usec = now_usec;
        race->suspicion = suspicion;
        race->looked_usec = now_usec;
}

void race_note_request(Race *race, Membership membership) {
        race->membership = membership.id;
        race->has_asked = true;
}

uint64_t race_end(const Race *race) {
        uint64_t end_usec = race->began_usec + length_of_wait(race, race->suspicion);

        assert(race->n_attempts > 0);
        if (race->improved_usec != 0 && race->improved_usec + repeated_delay(race) > end_usec)
                end_usec = race->improved_usec + repeated_delay(race);
        end_usec = min_usec(end_usec, race->began_usec + length_of_wait(race, SUSPICION_STRONG));
        return min_usec(end_usec, latest_end(race));
}
