/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Faults, repairs and requests at a site with power devices. An incident is either one fault of a whole site, which must be resolved if
 * the devices allow it, or a series of faults. */

#include "power.h"

/* One fault must be resolved within this many turns. That allows for two hosts that each try a faulty device first. */
enum { PROGRESS_TURNS = 24 };

typedef struct Incident Incident;
typedef void (*Phase)(Site *site, Incident *incident);

struct Incident {
        Phase phase;
        Machine *victim;
        unsigned n_faults; /* that are yet to come */
        Seen outcome;
        bool must_be_resolved;
        uint64_t n_down, deadline_usec;
};

static void on_phase(void *userdata, void *data) {
        Incident *incident = data;

        incident->phase(userdata, incident);
}

static void next_phase(
        Site *site, const Incident *incident, uint64_t least_usec, uint64_t most_usec, Phase phase) {
        Incident *next = xzalloc(sizeof(*next));

        *next = *incident;
        next->phase = phase;
        events_add(site->events, random_between(site->events, least_usec, most_usec), on_phase, site, next);
}

static Machine *any_machine(Site *site) {
        return &site->machines[random_below(site->events, site->n_machines)];
}

static Machine *any_other(Site *site, const Machine *m) {
        return &site->machines[(m->number + random_between(site->events, 1, site->n_machines - 1)) %
                               site->n_machines];
}

/* --- requests --- */

bool is_asked(const Site *site, const Machine *m, const Machine *peer) {
        return site_now(site) >= relation(m, peer)->asked_from_usec &&
               site_now(site) < relation(m, peer)->asked_until_usec;
}

/* Guests ask about every host, whether it is lost or not: never, once, or until they have a reply. */
static void choose_requests(Site *site) {
        FOR_EACH_MACHINE(m, site)
                for (Relation *r = m->relations; r < m->relations + site->n_machines; r++) {
                        uint64_t roll = random_below(site->events, 10);

                        r->asked_from_usec =
                                site_now(site) + (roll % 2 ? random_below(site->events, 40 * SEC) : 0);
                        r->asked_until_usec = roll == 0  ? 0
                                              : roll < 3 ? r->asked_from_usec + 28 * SEC
                                                         : UINT64_MAX;
                }
}

/* --- faults --- */

static void set_cut(Site *site, Machine *m, Machine *peer, bool is_cut) {
        if (m != peer && relation(m, peer)->is_cut != is_cut)
                site_trace(site, m, is_cut ? "is cut off from a host" : "reaches a host again", peer);
        relation(m, peer)->is_cut = relation(peer, m)->is_cut = is_cut;
}

static void set_isolated(Site *site, Machine *m, bool is_isolated) {
        FOR_EACH_MACHINE(peer, site)
                set_cut(site, m, peer, is_isolated);
        site_update_links(site);
}

static void toggle_link(Site *site, Machine *m, Machine *peer) {
        set_cut(site, m, peer, !relation(m, peer)->is_cut);
        site_update_links(site);
}

static void lose_power(Site *site, Machine *m, bool at_outlet) {
        site_trace(site, m, at_outlet ? "loses power at its outlet" : "goes off", NULL);
        m->outlet_is_off = m->outlet_is_off || at_outlet;
        machine_set_state(site, m, MACHINE_OFF);
}

static void break_down(Site *site, Machine *m, MachineState state) {
        if (m->state != MACHINE_UP)
                return;
        site_trace(site, m, state == MACHINE_HUNG ? "hangs" : "loses its services", NULL);
        machine_set_state(site, m, state);
}

static void on_thaw(void *userdata, void *data) {
        site_update_links(userdata);
}

static void stall(Site *site, Machine *m, bool whole_host) {
        uint64_t usec = random_between(site->events, 0, 45 * SEC);

        if (m->state != MACHINE_UP || site_now(site) < m->stalled_until_usec)
                return;
        site_trace(site, m, whole_host ? "freezes for a while" : "has a stalled executor", NULL);
        m->stalled_until_usec = site_now(site) + usec;
        if (!whole_host)
                return;
        m->frozen_until_usec = m->stalled_until_usec;
        site_update_links(site);
        events_add(site->events, usec, on_thaw, site, NULL);
}

static void restart_executor(Site *site, Machine *m) {
        if ((m->state != MACHINE_UP && m->state != MACHINE_SERVICES_DOWN) ||
                site_now(site) < m->frozen_until_usec)
                return;
        site_trace(site, m, "restarts its executor", NULL);
        executor_start(site, m, false);
}

static void set_transport_stopped(Site *site, Machine *m, bool is_stopped) {
        if (TAKE(m->transport_is_stopped, is_stopped) != is_stopped)
                site_trace(site, m, is_stopped ? "stops its transport" : "starts its transport", NULL);
        site_update_links(site);
}

static void on_maintenance(Site *site, Machine *m, Machine *peer, const void *data) {
        bool is_in_maintenance = m->states.own.evidence == EVIDENCE_MAINTENANCE;

        site_trace(site, m, is_in_maintenance ? "leaves maintenance" : "enters maintenance", NULL);
        if (is_in_maintenance)
                host_states_begin_epoch(&m->states, m->boot);
        else
                host_states_enter_maintenance(&m->states);
}

static void change_device(Site *site, Machine *m) {
        Device *d = &m->devices[random_below(site->events, m->n_devices)];

        d->fault = random_percent(site->events, 50) ? FAULT_NONE
                                                    : (DeviceFault) random_below(site->events, _FAULT_MAX);
}

static void inject_fault(Site *site, Machine *m) {
        uint64_t roll = random_below(site->events, 20);

        switch (roll) {
        case 0 ... 1:
                lose_power(site, m, roll == 0);
                break;
        case 2 ... 3:
                machine_switch_on(site, m);
                break;
        case 4 ... 5:
                break_down(site, m, roll == 4 ? MACHINE_HUNG : MACHINE_SERVICES_DOWN);
                break;
        case 6 ... 9:
                set_isolated(site, m, roll < 8);
                break;
        case 10 ... 11:
                toggle_link(site, m, any_other(site, m));
                break;
        case 12 ... 13:
                stall(site, m, roll == 12);
                break;
        case 14 ... 15:
                restart_executor(site, m);
                break;
        case 16:
                set_transport_stopped(site, m, !m->transport_is_stopped);
                break;
        case 17:
                executor_call(site, m, NULL, 0, on_maintenance, NULL, 0);
                break;
        case 18:
                change_device(site, m);
                break;
        default:
                choose_requests(site);
        }
}

/* --- repairs --- */

static void begin_incident(Site *site, Incident *incident);

static bool is_whole(Site *site) {
        FOR_EACH_MACHINE(m, site)
                FOR_EACH_MACHINE(peer, site)
                        if (peer != m &&
                                !(m->states.gate_open && relation(m, peer)->is_linked &&
                                        state_of(m, peer)->synced && relation(m, peer)->order == 0 &&
                                        site_now(site) >= m->stalled_until_usec &&
                                        site_now(site) > relation(m, peer)->unlinked_usec + 30 * SEC))
                                return false;
        return true;
}

static void repair(Site *site, Incident *incident) {
        FOR_EACH_MACHINE(m, site) {
                if (m->state == MACHINE_HUNG)
                        lose_power(site, m, false);
                if (m->state == MACHINE_SERVICES_DOWN)
                        restart_executor(site, m);
                if (m->states.own.evidence == EVIDENCE_MAINTENANCE)
                        executor_call(site, m, NULL, 0, on_maintenance, NULL, 0);
                machine_switch_on(site, m);
                set_transport_stopped(site, m, false);
                set_isolated(site, m, false);
        }
        next_phase(site, incident, 60 * SEC, random_percent(site->events, 50) ? 90 * SEC : 700 * SEC,
                begin_incident);
}

/* --- a series of faults --- */

static void continue_series(Site *site, Incident *incident) {
        inject_fault(site, any_machine(site));
        if (incident->n_faults-- == 0)
                next_phase(
                        site, incident, 0, random_percent(site->events, 95) ? 90 * SEC : 900 * SEC, repair);
        else
                next_phase(site, incident, 0, random_percent(site->events, 50) ? 3 * SEC : 30 * SEC,
                        continue_series);
}

/* The victim returns while a reading of "off" is under way, just long enough for its gate to open. */
static void await_brief_return(Site *site, Incident *incident) {
        Machine *m = incident->victim;

        if (m->state == MACHINE_OFF)
                machine_switch_on(site, m);
        if (site_now(site) < incident->deadline_usec && !(machine_has_booted(m) && m->states.gate_open)) {
                next_phase(site, incident, 0, SEC, await_brief_return);
                return;
        }
        set_isolated(site, m, true);
        next_phase(site, incident, 0, 40 * SEC, continue_series);
}

static void begin_brief_return(Site *site, Incident *incident) {
        Machine *m = incident->victim;

        m->devices[BMC].fault = FAULT_SLOW;
        lose_power(site, m, false);
        toggle_link(site, m, any_other(site, m));
        incident->deadline_usec = site_now(site) + 60 * SEC;
        next_phase(site, incident, 5 * SEC, 20 * SEC, await_brief_return);
}

/* The host that has cut the power loses its services until the victim runs again, so it never learns the result. The split then outlasts
 * the ten minutes. */
static void end_lost_result(Site *site, Incident *incident) {
        FOR_EACH_MACHINE(m, site)
                restart_executor(site, m);
        next_phase(site, incident, 700 * SEC, 700 * SEC, repair);
}

static void await_cut(Site *site, Incident *incident) {
        const Machine *cut_by = incident->victim->cut_by;

        if (cut_by) {
                break_down(site, &site->machines[cut_by->number], MACHINE_SERVICES_DOWN);
                next_phase(site, incident, 30 * SEC, 90 * SEC, end_lost_result);
        } else if (site_now(site) < incident->deadline_usec)
                next_phase(site, incident, 0, SEC, await_cut);
        else
                repair(site, incident);
}

static void begin_lost_result(Site *site, Incident *incident) {
        set_isolated(site, incident->victim, true);
        incident->deadline_usec = site_now(site) + 60 * SEC;
        await_cut(site, incident);
}

/* --- one fault --- */

static bool can_resolve(Site *site, const Machine *m, const Machine *victim) {
        const Relation *r = relation(m, victim);
        bool is_off = victim->state == MACHINE_OFF;

        FOR_EACH_MACHINE(other, site)
                if (!is_off && site_now(site) < other->spent_until_usec)
                        return false;
        if (!is_off && (r->asked_until_usec != UINT64_MAX || !r->may_power_off || site->has_pacemaker ||
                               m->turn_usec != victim->turn_usec))
                return false;
        for (size_t i = 0; i < victim->n_devices; i++) {
                DeviceFault fault = victim->devices[i].fault;

                if (!access_is_proven(&r->access[i]) || victim->devices[i].is_wrong)
                        continue;
                if (is_off ? (i == PDU) == victim->outlet_is_off && fault != FAULT_DEAD &&
                                        fault != FAULT_SWAPPED
                           : fault == FAULT_NONE)
                        return r->asked_until_usec == UINT64_MAX;
        }
        return false;
}

/* Either of two hosts may win a split. */
static void await_resolution(Site *site, Incident *incident) {
        if (site->counts->seen[SEEN_DOWN] > incident->n_down) {
                site->counts->seen[incident->outcome] += incident->must_be_resolved;
                next_phase(site, incident, 0, 40 * SEC, repair);
        } else if (site_now(site) < incident->deadline_usec)
                next_phase(site, incident, 5 * SEC, 5 * SEC, await_resolution);
        else if (incident->must_be_resolved)
                site_violation(site, incident->victim,
                        "no progress: a lost host with a working device was not resolved", NULL);
        else
                repair(site, incident);
}

static void lose_victim(Site *site, Incident *incident) {
        Machine *victim = incident->victim;

        if (incident->outcome == SEEN_RESOLVED_DEAD)
                lose_power(site, victim, random_percent(site->events, 40));
        else if (incident->outcome == SEEN_RESOLVED_HUNG)
                break_down(site, victim, MACHINE_HUNG);
        else
                set_isolated(site, victim, true);
        FOR_EACH_MACHINE(m, site)
                if (m != victim && can_resolve(site, m, victim))
                        incident->must_be_resolved = true;
        incident->n_down = site->counts->seen[SEEN_DOWN];
        incident->deadline_usec =
                site_now(site) + victim->turn_usec * (incident->must_be_resolved ? PROGRESS_TURNS : 5);
        await_resolution(site, incident);
}

static void begin_loss(Site *site, Incident *incident) {
        uint64_t usec = random_percent(site->events, 10) ? 70 * SEC : 0;

        incident->outcome = (Seen) random_between(site->events, SEEN_RESOLVED_DEAD, SEEN_RESOLVED_SPLIT);
        incident->victim->thrashes_until_usec = site_now(site) + usec;
        next_phase(site, incident, usec, usec, lose_victim);
}

static void begin_partial_split(Site *site, Incident *incident) {
        toggle_link(site, incident->victim, any_other(site, incident->victim));
        site->witnessed_until_usec = site_now(site) + 30 * SEC;
        next_phase(site, incident, 90 * SEC, 90 * SEC, repair);
}

static void begin_incident(Site *site, Incident *incident) {
        uint64_t roll = random_below(site->events, 100);

        if (!is_whole(site)) {
                repair(site, incident);
                return;
        }
        *incident = (Incident){ .victim = any_machine(site),
                .n_faults = (unsigned) random_below(site->events, 16) };
        site->counts->seen[SEEN_INCIDENTS]++;
        change_device(site, any_machine(site));
        change_device(site, incident->victim);
        choose_requests(site);
        if (roll < 35)
                begin_loss(site, incident);
        else if (roll < 40 && site->n_machines > 2)
                begin_partial_split(site, incident);
        else if (roll < 50)
                begin_brief_return(site, incident);
        else if (roll < 53)
                begin_lost_result(site, incident);
        else {
                if (roll < 65)
                        set_isolated(site, incident->victim, true);
                else if (roll < 75)
                        break_down(site, incident->victim, MACHINE_HUNG);
                next_phase(site, incident, 0, 30 * SEC, continue_series);
        }
}

void incidents_begin(Site *site) {
        repair(site, &(Incident){});
}
