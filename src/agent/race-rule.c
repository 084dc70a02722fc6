/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "race-rule.h"

#include <assert.h>

/* For a node that is slow, or has to win an election first. */
#define MARGIN_USEC (40 * USEC_PER_SEC)
/* For a node that has its network back at about the same time. */
#define HEAD_START_USEC (10 * USEC_PER_SEC)

static uint64_t device_delay(const RaceSettings *s) {
        return (s->delay_max > s->delay_base ? s->delay_max : s->delay_base) * USEC_PER_SEC;
}

static uint64_t longest_delay(const RaceSettings *s) {
        return ((uint64_t) s->priority_delay + s->level_delay + s->agent_delay) * USEC_PER_SEC +
               device_delay(s);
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

/* Longer for a node that Pacemaker has delayed for more of that time. */
static uint64_t scale_lag(const Race *race, uint64_t delay_usec) {
        if (delay_usec == 0)
                return 0;
        return HEAD_START_USEC / USEC_PER_MSEC * min_usec(race->lag_usec, delay_usec) /
               (delay_usec / USEC_PER_MSEC);
}

/* Two nodes that have both lost their network get it back together, when Pacemaker's delays have long passed. They must still ask in the
 * order of those delays. But the other node may also have stayed cut off, and its wait goes on, so this one is short. */
static uint64_t head_start(const Race *race) {
        const RaceSettings *s = &race->settings;

        if (s->priority_delay == 0 || s->preference == PREFERENCE_UNKNOWN)
                return scale_lag(race, s->priority_delay * USEC_PER_SEC + device_delay(s));
        uint64_t usec = scale_lag(race, s->delay_base * USEC_PER_SEC);
        if (s->preference != PREFERENCE_TARGET)
                return usec;
        /* Once it has rejoined, the other node has its network, but it may be between two attempts. */
        return usec + HEAD_START_USEC + (race->partition == PARTITION_ALL ? device_delay(s) : 0);
}

/* The last attempt is for the request, or half of it if it is the only one. */
static uint64_t latest_end(const Race *race) {
        if (race->n_attempts < race->settings.max_attempts)
                return UINT64_MAX;
        return race->attempt_usec + (race->n_attempts == 1 ? race->settings.timeout * USEC_PER_SEC / 2 : 0);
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

void race_note_look(Race *race, Suspicion suspicion, Partition partition, uint64_t now_usec) {
        if (suspicion < race->suspicion)
                race->improved_usec = now_usec;
        race->suspicion = suspicion;
        race->partition = partition;
        race->looked_usec = now_usec;
}

void race_note_request(Race *race, Membership membership) {
        race->membership = membership.id;
        race->has_asked = true;
}

/* Each attempt then counts from the split, and assumes that those before it have followed each other without a delay. */
void race_note_unstored(Race *race) {
        if (race->membership == 0)
                race->settings.max_attempts = 1;
        race->began_usec -= min_usec(TAKE(race->lag_usec, 0), race->began_usec);
        uint64_t n_attempts =
                1 + (race->attempt_usec - race->began_usec) / (race->settings.timeout * USEC_PER_SEC);
        if (n_attempts > race->n_attempts)
                race->n_attempts = (unsigned) n_attempts;
}

uint64_t race_end(const Race *race) {
        uint64_t end_usec = race->began_usec + length_of_wait(race, race->suspicion);

        assert(race->n_attempts > 0);
        /* A carrier may return to both nodes, and the network only to the other one. */
        uint64_t after_usec = race->improved_usec + head_start(race) +
                              (race->suspicion == SUSPICION_NONE ? 0 : MARGIN_USEC);
        if (race->improved_usec != 0 && after_usec > end_usec)
                end_usec = after_usec;
        end_usec = min_usec(end_usec, race->began_usec + length_of_wait(race, SUSPICION_STRONG));
        return min_usec(end_usec, latest_end(race));
}
