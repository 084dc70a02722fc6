/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares the decisions at a site with power devices with the true state. The limits are repeated here, so that a change of
 * power-rules.h does not move them. */

#include "power.h"

/* For the drift of the clocks. */
#define TOLERANCE_USEC (100 * MSEC)

#define SILENCE_USEC  (5 * SEC - TOLERANCE_USEC)
#define VIEW_USEC     (3 * SEC + TOLERANCE_USEC)
#define READING_USEC  (POWER_READ_USEC + 10 * SEC)
#define INTERVAL_USEC (600 * SEC - TOLERANCE_USEC)

void site_violation(Site *site, const Machine *m, const char *violation, const Machine *peer) {
        site_trace(site, m, violation, peer);
        if (!site->violation)
                site->violation = violation;
}

void check_evidence(Site *site, const Machine *m, const Machine *peer) {
        const HostRecord *r = &state_of(m, peer)->record;

        if (r->evidence == EVIDENCE_POWERED_OFF && machine_has_booted(peer) && r->boot == peer->boot)
                site_violation(site, m,
                        "a false \"off\": there is evidence for the boot in which a host still runs", peer);
}

void check_off_reply(Site *site, const Machine *m, const Machine *peer) {
        if (machine_has_booted(peer) && peer->states.gate_open)
                site_violation(site, m, "a false \"off\" was replied for a host whose gate is open", peer);
}

static bool has_lasted(const Site *site, uint64_t since_usec, uint64_t usec) {
        return since_usec != 0 && site_now(site) > since_usec + usec;
}

static bool had_majority(Site *site, const Machine *m, const Machine *peer) {
        unsigned n = 1;

        FOR_EACH_MACHINE(other, site) {
                const Relation *r = relation(m, other);

                n += other != m && other != peer &&
                     (r->is_linked || !has_lasted(site, r->unlinked_usec, VIEW_USEC));
        }
        return site->n_machines == 2 || 2 * n > site->n_machines;
}

static bool is_heard_by_witness(Site *site, const Machine *m, const Machine *peer) {
        FOR_EACH_MACHINE(other, site)
                if (other != m && other != peer && state_of(m, other)->connected &&
                        has_lasted(site, relation(other, peer)->hears_since_usec, VIEW_USEC))
                        return true;
        return false;
}

static const char *judge_order(Site *site, const Machine *m, const Machine *peer, size_t device) {
        const Relation *r = relation(m, peer);

        if (!is_asked(site, m, peer))
                return "a power-off without a waiting request";
        if (!r->may_power_off || site->has_pacemaker)
                return "a power-off that the operator has not allowed";
        if (!access_is_proven(&r->access[device]))
                return "a power-off by a device that has not passed its check";
        if (!m->states.gate_open)
                return "a power-off by a host whose gate is closed";
        if (m->transport_is_stopped)
                return "a power-off by a host whose transport is down";
        if (!had_majority(site, m, peer))
                return "a power-off by a host without a majority";
        if (state_of(m, peer)->connected || site_now(site) < r->heard_usec + SILENCE_USEC)
                return "a power-off of a host that has just shown a sign of life";
        if (has_lasted(site, r->answers_since_usec, READING_USEC) &&
                site_now(site) > m->stalled_until_usec + READING_USEC)
                return "a power-off of a host whose kernel answers";
        if (is_heard_by_witness(site, m, peer))
                return "a power-off of a host that a third host hears";
        if (peer->state == MACHINE_OFF && r->found_off_boot == peer->boot)
                return "a power-off, which switches on a host that was found off";
        return NULL;
}

void check_order(Site *site, const Machine *m, const Machine *peer, size_t device) {
        const char *violation = judge_order(site, m, peer, device);

        if (violation)
                site_violation(site, m, violation, peer);
}

static const char *judge_cut(const Site *site, const DeviceJob *job) {
        const Machine *target = job->target;

        if (job->owner->cut_by == target)
                return "both sides of a split were powered off";
        if (has_lasted(site, relation(job->owner, target)->answers_since_usec, job->owner->turn_usec))
                return "a host was powered off whose kernel has answered for a whole turn";
        if (target->cut_epoch == job->reading.ticket.epoch)
                return "a second power-off in one epoch";
        if (target->cut_ordered_usec != 0 && job->ordered_usec < target->cut_ordered_usec + INTERVAL_USEC)
                return "a second power-off in ten minutes";
        return NULL;
}

void check_cut(Site *site, const DeviceJob *job) {
        const char *violation = judge_cut(site, job);
        Machine *target = job->target;

        if (violation)
                site_violation(site, job->owner, violation, target);
        if (relation(job->owner, target)->answers_since_usec != 0)
                site->counts->seen[SEEN_CUT_RETURNED]++;
        else if (target->state == MACHINE_HUNG)
                site->counts->seen[SEEN_CUT_HUNG]++;
        else if (target->state == MACHINE_UP)
                site->counts->seen[SEEN_CUT_SPLIT]++;
        target->cut_by = job->owner;
        target->cut_epoch = job->reading.ticket.epoch;
        target->cut_ordered_usec = job->ordered_usec;
}
