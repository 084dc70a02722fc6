/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What the hosts must and must not refuse. This looks only at the true state and at what a witness could see, never at a sighting.
 *
 * Once a host has had the evidence of a mistake, it must refuse until the cure. It may refuse from the mistake until it can know of the
 * cure. At any other time it must not. */

#include "identity.h"

/* The product's margin, and the second that a domain's log leaves out. */
#define STOPPED_USEC (3 * SEC)

void note_cure(GuestCluster *c, Member *m, bool by_configuration) {
        if (by_configuration && !c->monitor.server && servers_are_connected(c))
                m->lingering &= ~(unsigned) m->mistake;
        m->mistake = MISTAKE_NONE;
        m->cured_usec = cluster_now(c);
        FOR_EACH_SERVER(s, c)
                s->has_evidence[m->number] = false;
}

/* Of connected hosts, one that reboots forgets that the domain has run. */
void note_start(GuestCluster *c, Member *m) {
        if (!m->mistake && c->n_servers == 1 && !c->monitor.server && cluster_now(c) > m->cured_usec + SEC)
                m->lingering &= ~(unsigned) MISTAKE_OLD_COPY;
}

/* NULL unless the node runs, and is reported with its own address. */
static const ReportedNode *find_answer(const Monitor *monitor, const Member *m) {
        const struct ether_addr mac = member_address(m);

        for (size_t i = 0; i < monitor->report.n; i++) {
                const ReportedNode *node = &monitor->report.nodes[i];

                if (m->runs && streq(node->name, m->name) && mac_equal(&node->mac, &mac))
                        return node;
        }
        return NULL;
}

static bool shows_mistake(const GuestCluster *c, const Member *m, const ReportedNode *answer) {
        const Monitor *monitor = &c->monitor;
        bool is_of_known_cluster =
                c->by_names || !(monitor->asker->mistake & (MISTAKE_CLONE | MISTAKE_OLD_COPY));

        if (m->mistake == MISTAKE_EXCHANGE)
                return true;
        uint64_t stopped_before_usec = monitor->usec - answer->age_sec * SEC - STOPPED_USEC;
        if (m->paired->stopped_usec == 0 || m->paired->stopped_usec > stopped_before_usec ||
                (c->n_servers > 1 && c->changed_usec > stopped_before_usec))
                return false;
        return mac_equal(&answer->mac, &m->paired->record.macs[0]) || is_of_known_cluster;
}

/* For one that has reached all hosts while nothing has changed. */
static void note_monitor(GuestCluster *c) {
        FOR_EACH_MEMBER(m, c) {
                const ReportedNode *answer = find_answer(&c->monitor, m);

                if (!m->mistake && answer)
                        m->lingering = 0;
                if (m->mistake && answer && shows_mistake(c, m, answer))
                        FOR_EACH_SERVER(s, c)
                                s->has_evidence[m->number] = true;
        }
}

void check_monitor(GuestCluster *c) {
        const Monitor *monitor = &c->monitor;
        bool is_overtaken = c->changed_usec >= monitor->usec, may_fail = false, must_fail = false;

        if (!monitor->asker)
                return;
        if (!is_overtaken && servers_are_connected(c))
                note_monitor(c);
        FOR_EACH_MEMBER(m, c) {
                may_fail = may_fail || m->lingering;
                must_fail = must_fail || (monitor->server->has_evidence[m->number] && !is_overtaken);
        }
        if (monitor->fails && !may_fail)
                c->violation = "a monitor failed although configuration and world agree";
        if (!monitor->fails && must_fail)
                c->violation = "a monitor passed although its host has had the evidence";
        c->tallies[TALLY_MONITORS]++;
        c->tallies[TALLY_FAILED_MONITORS] += monitor->fails;
        c->tallies[TALLY_RACES] += is_overtaken;
}

void check_node_fence(GuestCluster *c, Server *s, const Member *m, bool is_refused) {
        if (m->mistake == MISTAKE_OLD_COPY && m->paired->stopped_usec != 0 &&
                bridge_find_frame(c, m->paired) > m->paired->stopped_usec + STOPPED_USEC) {
                if (!TAKE(s->has_evidence[m->number], true))
                        c->changed_usec = cluster_now(c); /* a monitor in progress may have missed it */
                c->tallies[TALLY_BY_BRIDGE]++;
        }
        if (is_refused && !m->lingering)
                c->violation = "a fence was refused although configuration and world agree";
        if (!is_refused && s->has_evidence[m->number])
                c->violation = m->paired->server ? "another node was killed in spite of the evidence"
                                                 : "a node was reported as off in spite of the evidence";
        if (!m->mistake) {
                c->tallies[TALLY_RIGHT_FENCES] += !is_refused;
                c->tallies[TALLY_FENCES_AFTER_CURE] += !is_refused && m->cured_usec != 0;
        } else if (!is_refused)
                c->tallies[TALLY_UNSEEN]++;
        else
                c->tallies[m->mistake == MISTAKE_EXCHANGE ? TALLY_EXCHANGES
                           : m->mistake == MISTAKE_CLONE  ? TALLY_CLONES
                                                          : TALLY_OLD_COPIES]++;
}
