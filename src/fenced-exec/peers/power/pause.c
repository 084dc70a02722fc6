/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The operator's pause of the power-off. Its end is stored by the wall clock, so that it survives a boot. The executor counts it down by
 * CLOCK_BOOTTIME, so that a step of the clock neither ends nor prolongs it. */

#include "peers/power/private.h"
#include "state/files.h"

/* A wall clock that has gone back during a boot prolongs the pause, but only up to the limit. */
static uint64_t to_boottime(uint64_t end_usec) {
        uint64_t now_usec = clock_usec(CLOCK_REALTIME);

        return end_usec > now_usec ? now_boottime() + min_usec(end_usec - now_usec, POWER_PAUSE_MAX_USEC)
                                   : 0;
}

uint64_t power_pause_load(void) {
        return to_boottime(state_read_number(DIR_ROOT_ACCEPTED, POWER_PAUSE_NAME));
}

static void record(const Hosts *hosts, const char *user, const char *result, const char *reason) {
        hosts_announce_event(hosts, "pause", user, result, reason);
}

static void end_pause(Hosts *hosts, const char *user, const char *result) {
        if (TAKE(hosts->power->pause_end_usec, 0) == 0)
                return;
        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i]->control->verdict == POWER_PAUSED)
                        hosts->peers[i]->control->reason[0] = '\0';
        record(hosts, user, result, "It may power other hosts off again");
}

void hosts_power_set_pause(Hosts *hosts, uint64_t end_usec, const char *user) {
        uint64_t usec = to_boottime(end_usec);
        char reason[64];

        if (usec == 0) {
                end_pause(hosts, user, "ended");
                return;
        }
        hosts->power->pause_end_usec = usec;
        (void) snprintf(reason, sizeof(reason), "It powers no host off for %llu min",
                (unsigned long long) ((usec - min_usec(usec, now_boottime())) / USEC_PER_SEC + 59) / 60);
        record(hosts, user, "begun", reason);
}

void hosts_update_pause(Hosts *hosts, uint64_t now_usec) {
        if (now_usec < hosts->power->pause_end_usec)
                power_wake_at(hosts, hosts->power->pause_end_usec);
        else
                end_pause(hosts, NULL, "expired");
}

uint64_t hosts_pause_left(const Hosts *hosts) {
        return hosts->power->pause_end_usec - min_usec(hosts->power->pause_end_usec, now_boottime());
}
