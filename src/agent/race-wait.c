/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "race-wait.h"
#include "basic/child.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "cluster-links.h"
#include "cluster-nodes.h"
#include "network-facts.h"
#include "race-settings.h"
#include "retry.h"

#include <stdio.h>
#include <syslog.h>

/* Change the number whenever Race changes. */
#define RACE_FILE "/run/fence_virt.race1"

#define LOOK_USEC   (200 * USEC_PER_MSEC)
#define STATUS_USEC (5 * USEC_PER_SEC)

enum { MESSAGE_SIZE = 2 * ISOLATION_TEXT_SIZE };

typedef struct Wait {
        const Transport *transport;
        const RequestSpec *fence;
        Race race;
        char evidence[ISOLATION_TEXT_SIZE]; /* the last that this attempt has found, or "" */
        uint64_t next_status_usec;
} Wait;

static void write_to_syslog(const void *message, size_t index, void *result) {
        openlog(NULL, 0, LOG_DAEMON);
        syslog(LOG_WARNING, "%s", (const char *) message);
}

/* Pacemaker logs our output only after our exit, which this node may not live to see. syslog() can block. */
static void log_twice(const char *message) {
        log_warning("%s", message);
        (void) child_call(
                &(ChildCall){ write_to_syslog, message, .deadline_usec = now_monotonic() + USEC_PER_SEC },
                &(char){ 0 });
}

/* --- the stored race --- */

static bool load_race(Wait *w, Membership membership) {
        if (read_file(AT_FDCWD, RACE_FILE, O_NOFOLLOW, &w->race, sizeof(w->race)) != sizeof(w->race))
                return false;
        /* The query of corosync is slow, and its result rarely matters. */
        return race_continues(&w->race, membership, PARTITION_ALL, now_monotonic()) &&
               race_continues(&w->race, membership, cluster_partition(), now_monotonic());
}

static void store_race(Wait *w) {
        int r = write_file_atomic(
                RACE_FILE, &(FileContents){ &w->race, .size = sizeof(w->race), .has_other_writers = true });

        if (r >= 0)
                return;
        log_full_errno(LOG_DEBUG, r, "Cannot write " RACE_FILE ", counting the wait from the split: %m");
        race_note_unstored(&w->race);
}

/* --- the wait --- */

static void look(Wait *w) {
        const NetworkFacts facts = network_facts_gather();
        Isolation seen = isolation_judge(&facts), isolation = isolation_since(&facts, w->race.suspicion);
        bool needs_partition =
                isolation == ISOLATION_GATEWAY_SILENT ||
                (isolation == ISOLATION_NONE && w->race.settings.preference == PREFERENCE_TARGET);
        Partition partition = needs_partition ? cluster_partition() : PARTITION_NO_MAJORITY;

        race_note_look(&w->race, isolation_suspicion(isolation, partition), partition, now_monotonic());
        if (seen != ISOLATION_NONE)
                isolation_describe(&facts, seen, w->evidence);
        else
                log_debug(
                        "Nothing shows that this node has lost its network (links of corosync: %zu, default gateways: %zu)",
                        facts.n_links, facts.n_gateways);
}

/* Such a node is in no race. */
static bool is_target_off(Wait *w) {
        _cleanup_(reply_parser_done) ReplyParser status = {};
        RequestSpec spec = *w->fence;

        if (now_monotonic() < w->next_status_usec)
                return false;
        spec.deadline = UINT64_MAX;
        request_follow_up(w->transport, &spec, ACTION_STATUS, &status);
        w->next_status_usec = now_monotonic() + STATUS_USEC;
        return status.verdict == VERDICT_OFF;
}

static void log_wait(const Wait *w) {
        unsigned sec = (unsigned) ((usec_until(race_end(&w->race)) + USEC_PER_SEC / 2) / USEC_PER_SEC);
        char message[MESSAGE_SIZE];

        if (w->race.suspicion == SUSPICION_NONE)
                (void) snprintf(message, sizeof(message),
                        "This node has its network again. Waiting %u s, so that the cluster's delays still decide if the other node has too",
                        sec);
        else
                (void) snprintf(message, sizeof(message),
                        "This node seems to have lost its network: %s. Waiting up to %u s, so that a healthy node can fence first",
                        w->evidence[0] ? w->evidence : "see the previous attempt", sec);
        log_twice(message);
}

static void await_end(Wait *w) {
        int logged = -1; /* a Suspicion */

        while (now_monotonic() < race_end(&w->race)) {
                store_race(w);
                if (is_target_off(w)) {
                        log_info("Not waiting for a healthy node to fence first, since %s is off",
                                w->fence->options->target);
                        return;
                }
                if (TAKE(logged, (int) w->race.suspicion) != (int) w->race.suspicion)
                        log_wait(w);
                if (wait_interval(LOOK_USEC, race_end(&w->race)))
                        look(w);
        }
}

void race_wait(const Transport *t, const RequestSpec *fence) {
        const Membership membership = cluster_membership();
        unsigned sec = fence->options->isolation_delay_sec;
        Wait w = { t, fence };

        bool continues = load_race(&w, membership);
        if (!continues)
                w.race = race_begin(membership, now_monotonic());
        race_note_attempt(&w.race, now_monotonic());
        look(&w);
        if (!continues && w.race.suspicion == SUSPICION_NONE)
                return;
        w.race.explicit_sec = sec == ISOLATION_DELAY_AUTO ? 0 : sec;
        if (!w.race.settings.are_known)
                w.race.settings = race_settings_read();
        await_end(&w);
        race_note_request(&w.race, cluster_membership());
        store_race(&w);
}

void race_warn(void) {
        const NetworkFacts facts = network_facts_gather();
        Isolation isolation = isolation_judge(&facts);
        char evidence[ISOLATION_TEXT_SIZE], message[MESSAGE_SIZE];

        /* With more nodes, one that has a majority does not wait for its gateway. */
        if (isolation_suspicion(isolation, isolation != ISOLATION_NONE && cluster_count_nodes() > 2
                                                   ? PARTITION_MAJORITY
                                                   : PARTITION_NO_MAJORITY) == SUSPICION_NONE)
                return;
        isolation_describe(&facts, isolation, evidence);
        (void) snprintf(message, sizeof(message),
                "After a split, this node would fence late and might lose, because %s. Repair that, or set isolation_delay=0 on the fence device",
                evidence);
        log_twice(message);
}
