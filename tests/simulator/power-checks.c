/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares the decisions at a site with power devices with the true state. The limits are repeated here, so that a change of
 * rules.h does not move them. */

#include "power.h"

/* For the drift of the clocks. */
#define TOLERANCE_USEC (100 * MSEC)

#define SILENCE_USEC  (5 * SEC - TOLERANCE_USEC)
#define VIEW_USEC     (3 * SEC + TOLERANCE_USEC)
#define READING_USEC  (POWER_READ_USEC + 10 * SEC)
#define INTERVAL_USEC (600 * SEC - TOLERANCE_USEC)
#define LATE_USEC     (120 * SEC - TOLERANCE_USEC)
#define CARRIER_USEC  (60 * SEC - TOLERANCE_USEC)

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
        if (machine_has_booted(peer) && !gate_holds_domain(peer, relation(m, peer)->asked_domain))
                site_violation(site, m,
                        "a false \"off\" was replied for a domain that the gate does not hold", peer);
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

/* By the quorum that corosync has reported, or the carrier that the reading has found. */
static bool has_seen_own_fault(const Site *site, const Machine *m, const Machine *peer, size_t device) {
        const Relation *r = relation(m, peer);

        if (site->has_corosync && !m->states.quorate)
                return true;
        if (m->carrier_usec >= r->access[device].read_usec)
                return false;
        return !m->has_carrier ||
               (m->carrier_usec > r->ponged_usec && !has_lasted(site, m->carrier_usec, CARRIER_USEC));
}

static bool is_within_interval(const Site *site, const Machine *m, const Machine *peer) {
        uint64_t usec = relation(m, peer)->confirmed.ordered_usec;

        return usec != 0 && !has_lasted(site, usec, INTERVAL_USEC);
}

static bool is_powering_off(const Machine *m, const Machine *peer) {
        const Access *access = relation(m, peer)->access;

        for (const Access *a = access; m->state == MACHINE_UP && a < access + POWER_DEVICES_MAX; a++)
                if (a->step == ACCESS_POWERING_OFF && !a->is_withdrawn)
                        return true;
        return false;
}

static const char *judge_limits(Site *site, const Machine *m, const Machine *peer) {
        const Cut *cut = &relation(m, peer)->confirmed;

        if (cut->ordered_usec != 0 && cut->epoch == state_of(m, peer)->record.epoch)
                return "a second power-off in one epoch";
        FOR_EACH_MACHINE(other, site)
                if (other != peer && is_within_interval(site, other, peer))
                        return "a second power-off in ten minutes";
        FOR_EACH_MACHINE(other, site)
                if (other != peer && is_powering_off(other, peer))
                        return "two hosts power the same one off at once";
        if (is_within_interval(site, peer, m))
                return "a power-off by a host that was itself powered off by that peer in the last ten minutes";
        return NULL;
}

/* A paused BMC is not asked, because that could lock the account. */
static bool has_skipped_bmc(const Site *site, const Machine *m, const Machine *peer) {
        const Access *bmc = &relation(m, peer)->access[BMC];

        return access_is_proven(bmc) && !bmc->has_replied &&
               state_of(m, peer)->power.devices[BMC].paused_usec <= machine_clock(site, m);
}

/* Unless the peer refuses by its own rules, it must count the same turns as this host. */
static bool turns_can_overlap(const Machine *m, const Machine *peer) {
        uint64_t ours_usec = state_of(m, peer)->power.turn_usec,
                 theirs_usec = state_of(peer, m)->power.turn_usec;

        return ours_usec != relation(m, peer)->copy.declaration.turn_usec ||
               (peer->state == MACHINE_UP && theirs_usec != 0 && theirs_usec != ours_usec &&
                       theirs_usec == relation(peer, m)->copy.declaration.turn_usec);
}

static const char *judge_order(Site *site, const Machine *m, const Machine *peer, size_t device) {
        const Relation *r = relation(m, peer);
        bool has_probed = site_now(site) > m->stalled_until_usec + READING_USEC &&
                          site_now(site) > r->probe_lost_usec + READING_USEC;

        if (!is_asked(site, m, peer) && !r->has_ordered)
                return "a power-off without a request since the last sign of life";
        if (!r->may_power_off || site->has_pacemaker)
                return "a power-off that the operator has not allowed";
        if (site_now(site) < m->paused_until_usec)
                return "a power-off during a pause";
        if (!access_is_proven(&r->access[device]))
                return "a power-off by a device that has not passed its check";
        if (!m->states.gate_open)
                return "a power-off by a host whose gate is closed";
        if (m->transport_is_stopped)
                return "a power-off by a host whose transport is down";
        if (turns_can_overlap(m, peer))
                return "a power-off between hosts whose turns can overlap";
        if (r->copy.declaration.hosts.n != m->states.n + 1)
                return "a power-off of a host that has not declared the same hosts";
        if (!had_majority(site, m, peer))
                return "a power-off by a host without a majority";
        if (state_of(m, peer)->connected || site_now(site) < r->heard_usec + SILENCE_USEC)
                return "a power-off of a host that has just shown a sign of life";
        if (has_probed && has_lasted(site, r->answers_since_usec, READING_USEC))
                return "a power-off of a host whose kernel answers";
        if (has_probed && has_lasted(site, r->echoes_since_usec, READING_USEC))
                return "a power-off of a host that answers ARP";
        if (site_now(site) + TOLERANCE_USEC < r->heard_usec + site->kdump_usec)
                return "a power-off before KdumpSec= has passed";
        if (has_seen_own_fault(site, m, peer, device) &&
                site_now(site) + TOLERANCE_USEC < r->lost_usec + ISOLATION_USEC)
                return "a power-off by a host that can see that the fault may be its own";
        if (is_heard_by_witness(site, m, peer))
                return "a power-off of a host that a third host hears";
        if (peer->state == MACHINE_OFF && r->found_off_boot == peer->boot)
                return "a power-off, which switches on a host that was found off";
        if (peer->state == MACHINE_OFF && device == PDU && has_skipped_bmc(site, m, peer))
                return "a power-off, which switches on a host that is off, before its BMC was asked";
        /* The ten minutes may end meanwhile. */
        if (site_now(site) < r->forecast_until_usec && !r->forecast.powers_off &&
                r->forecast.verdict != POWER_SPENT && r->forecast.verdict != POWER_LEFT_TO_WITNESS)
                return "a power-off that the outlook has ruled out";
        return judge_limits(site, m, peer);
}

void check_order(Site *site, const Machine *m, const Machine *peer, size_t device) {
        const char *violation = judge_order(site, m, peer, device);

        if (violation)
                site_violation(site, m, violation, peer);
}

static const char *judge_cut(const Site *site, const DeviceJob *job) {
        const Machine *m = job->owner, *target = job->target;
        const Relation *r = relation(m, target);

        if (site->is_in_outage)
                return "a host was powered off in a short network outage that every host could see";
        if (target == site->better)
                return "the better-connected side of a split was powered off";
        /* The turns and the last probe cannot guard against a late device. */
        if (job->is_late)
                return NULL;
        if (m->cut_by == target)
                return "both sides of a split were powered off";
        if (!job->probe_was_lost && has_lasted(site, r->echoes_since_usec, job->turn_usec))
                return "a host was powered off that has answered for a whole turn";
        if (target->last_cut_by && target->last_cut_by != m &&
                job->began_usec < target->cut_ordered_usec + LATE_USEC)
                return "two hosts have powered the same one off";
        return NULL;
}

static void count_cut(Site *site, const DeviceJob *job) {
        const Machine *m = job->owner, *target = job->target;
        uint64_t *seen = site->counts->seen;

        if (relation(m, target)->answers_since_usec != 0)
                seen[SEEN_CUT_RETURNED]++;
        else if (target->state == MACHINE_HUNG)
                seen[SEEN_CUT_HUNG]++;
        else if (target->state == MACHINE_UP)
                seen[SEEN_CUT_SPLIT]++;
        seen[SEEN_CUT_LATE] += job->is_late;
        seen[SEEN_CUT_BY_ISOLATED] += !(m->has_carrier && m->has_quorum);
        seen[SEEN_BETTER_SURVIVED] += m == site->better;
}

void check_cut(Site *site, const DeviceJob *job) {
        const char *violation = judge_cut(site, job);
        Machine *m = job->owner, *target = job->target;

        if (violation)
                site_violation(site, m, violation, target);
        count_cut(site, job);
        site->is_in_outage = false;
        site->better = NULL;
        if (target->state != MACHINE_OFF || (target->owed_by && job->device == PDU)) {
                target->owed_by = m;
                target->owed_until_usec = 0;
        }
        target->cut_by = job->is_late ? NULL : m;
        target->last_cut_by = m;
        target->cut_ordered_usec = job->began_usec;
        relation(m, target)->unconfirmed = (Cut){ job->reading.ticket.epoch, job->began_usec, job->device };
}

/* A host that goes off by itself while a command may take effect cannot be told from one that was powered off. */
void check_switch_on(Site *site, const DeviceJob *job) {
        site->counts->seen[SEEN_SWITCHED_ON]++;
        if (relation(job->owner, job->target)->access[job->device].commanded_usec == 0)
                site_violation(site, job->owner, "a host that was off, or was shut down, is switched on",
                        job->target);
}

void check_limits_end(Site *site, const Machine *m) {
        PowerView view;

        power_make_view(&m->states, machine_clock(site, m), &view);
        FOR_EACH_MACHINE(peer, site)
                if (site_now(site) > m->spent_until_usec &&
                        power_view_flags(&view, peer->number + 1) & VIEW_SPENT)
                        site_violation(site, m,
                                "no progress: the limit outlasts ten minutes although the peer is connected",
                                peer);
}
