/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Faults, repairs and requests at a site with power devices. An incident is either one fault of a whole site, which must be resolved if
 * the devices allow it, or a series of faults. */

#include "power.h"

/* One fault must be resolved within this many turns. That allows for two hosts that each try a faulty device first. */
enum { PROGRESS_TURNS = 24 };
/* From the end of all faults until a host that was powered off is on, and until no host wants to switch another any more. */
#define SWITCH_ON_USEC (240 * SEC)
#define SETTLE_USEC    (3600 * SEC)
/* The longest pause after a refused login, for each host. */
#define LOGIN_PAUSE_USEC (620 * SEC)

typedef struct Incident Incident;
typedef void (*Phase)(Site *site, Incident *incident);

struct Incident {
        Phase phase;
        Machine *victim;
        unsigned n_faults; /* that are yet to come */
        Seen outcome;
        bool must_be_resolved;
        uint64_t n_down, deadline_usec;
        uint64_t repaired_usec;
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

                        r->asked_domain = DOMAIN_STEADY;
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

static void set_filtered(Site *site, Machine *m, bool is_filtered) {
        if (is_filtered)
                site_trace(site, m, "drops everything but ARP", NULL);
        FOR_EACH_MACHINE(peer, site)
                relation(m, peer)->is_filtered = relation(peer, m)->is_filtered = is_filtered;
        site_update_links(site);
}

static void set_cable_out(Site *site, Machine *m, bool is_out) {
        m->cable_is_out = is_out;
        site_update_links(site);
}

static void set_switch_down(Site *site, bool is_down) {
        site->switch_is_down = is_down;
        site_update_links(site);
}

static void shake_cable(Site *site, Incident *incident) {
        Machine *m = incident->victim;

        if (site->loose != m)
                return;
        set_cable_out(site, m, !m->cable_is_out);
        next_phase(site, incident, SEC, 25 * SEC, shake_cable);
}

static void break_down(Site *site, Machine *m, MachineState state) {
        if (m->state != MACHINE_UP)
                return;
        site_trace(site, m, state == MACHINE_HUNG ? "hangs" : "loses its services", NULL);
        machine_set_state(site, m, state);
}

static void lose_power(Site *site, Machine *m, bool at_outlet) {
        if (at_outlet)
                machine_cut_outlet(m);
        if (at_outlet && m->has_second_supply) {
                site_trace(site, m, "loses one of two supplies", NULL);
                break_down(site, m, MACHINE_HUNG);
                return;
        }
        site_trace(site, m, at_outlet ? "loses power at its outlet" : "goes off", NULL);
        if (at_outlet)
                m->owed_by = NULL;
        machine_set_state(site, m, MACHINE_OFF);
}

static void reboot(Site *site, Machine *m) {
        if (m->state == MACHINE_OFF)
                return;
        lose_power(site, m, false);
        machine_switch_on(site, m);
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

static void pause_power_off(Site *site, Machine *m, uint64_t usec) {
        site_trace(site, m, "pauses the power-off", NULL);
        m->paused_until_usec = site_now(site) + usec;
}

static void set_turn(Site *site, Machine *m, uint64_t usec) {
        site_trace(site, m, "gets another TurnSec=", NULL);
        m->turn_usec = usec;
        executor_reload(site, m);
}

static void change_groups(Site *site, Machine *m) {
        m->has_changing_member = !m->has_changing_member;
        site_trace(site, m, m->has_changing_member ? "gains a member" : "loses a member", NULL);
        executor_reload(site, m);
        FOR_EACH_MACHINE(peer, site)
                relation(peer, m)->asked_domain = DOMAIN_CHANGING;
}

static void change_node_list(Site *site, Machine *m) {
        m->lists_stranger = !m->lists_stranger;
        site_trace(site, m, m->lists_stranger ? "lists a further host" : "no longer lists a further host",
                NULL);
        executor_reload(site, m);
}

static void change_declaration(Site *site, Machine *m) {
        uint64_t roll = random_below(site->events, 4);

        if (roll < 2)
                change_groups(site, m);
        else if (roll == 2)
                change_node_list(site, m);
        else
                set_turn(site, m, m->turn_usec == 15 * SEC ? 30 * SEC : 15 * SEC);
}

static void inject_fault(Site *site, Machine *m) {
        uint64_t roll = random_below(site->events, 28);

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
        case 19 ... 20:
                set_cable_out(site, m, !m->cable_is_out);
                break;
        case 21:
                set_filtered(site, m, !relation(m, m)->is_filtered);
                break;
        case 22:
                site->third_vote_is_down = !site->third_vote_is_down;
                site_update_links(site);
                break;
        case 23:
                reboot(site, m);
                break;
        case 24:
                pause_power_off(site, m, random_below(site->events, 120 * SEC));
                break;
        case 25 ... 26:
                change_declaration(site, m);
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
                                        state_of(m, peer)->synced &&
                                        state_of(m, peer)->has_our_declaration &&
                                        state_of(m, peer)->power.wanted == WANT_NOTHING &&
                                        site_now(site) >= m->stalled_until_usec &&
                                        site_now(site) > relation(m, peer)->unlinked_usec + 30 * SEC))
                                return false;
        return site_now(site) > site->late_until_usec;
}

static void on_reload(Site *site, Machine *m, Machine *peer, const void *data) {
        power_end_pauses(state_of(m, peer));
}

/* The operator repairs its devices, but leaves the rest to the host that has powered it off. Returns whether that is yet to happen. */
static bool await_switch_on(Site *site, Machine *m) {
        if (!m->owed_by || m->owed_by->state == MACHINE_OFF) {
                machine_switch_on(site, m);
                return false;
        }
        for (size_t i = 0; i < m->n_devices; i++)
                m->devices[i].fault = FAULT_NONE;
        executor_call(site, m->owed_by, m, 0, on_reload, NULL, 0);
        if (m->owed_until_usec == 0 || m->owed_by->state != MACHINE_UP)
                m->owed_until_usec = site_now(site) + SWITCH_ON_USEC;
        if (site_now(site) > m->owed_until_usec)
                site_violation(site, m->owed_by, "a host that was powered off is not switched on again", m);
        return true;
}

static void repair(Site *site, Incident *incident) {
        bool is_waiting = false;

        site->is_in_outage = site->third_vote_is_down = site->switch_is_down = false;
        site->better = site->loose = NULL;
        if (incident->repaired_usec == 0)
                incident->repaired_usec = site_now(site);
        FOR_EACH_MACHINE(m, site) {
                if (m->state == MACHINE_HUNG)
                        lose_power(site, m, false);
                if (m->state == MACHINE_SERVICES_DOWN)
                        restart_executor(site, m);
                if (m->states.own.evidence == EVIDENCE_MAINTENANCE)
                        executor_call(site, m, NULL, 0, on_maintenance, NULL, 0);
                if (!m->owed_by)
                        machine_switch_on(site, m);
                FOR_EACH_MACHINE(peer, site)
                        relation(m, peer)->forecast_until_usec = 0;
                m->cable_is_out = m->is_blocked = false;
                m->paused_until_usec = 0;
                if (m->lists_stranger)
                        change_node_list(site, m);
                if (m->turn_usec != m->usual_turn_usec)
                        set_turn(site, m, m->usual_turn_usec);
                set_transport_stopped(site, m, false);
                set_filtered(site, m, false);
                set_isolated(site, m, false);
        }
        FOR_EACH_MACHINE(m, site)
                is_waiting = await_switch_on(site, m) || is_waiting;
        if (site_now(site) > incident->repaired_usec + SETTLE_USEC && !is_whole(site))
                site_violation(site, site->machines,
                        "no progress: the site has not settled an hour after its repair", NULL);
        if (is_waiting)
                next_phase(site, incident, 10 * SEC, 20 * SEC, repair);
        else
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

/* No evidence results from the power-off: the host that has cut the power loses its services, or its witnesses stall, until the victim runs
 * again. The split then outlasts the ten minutes. */
static void end_lost_result(Site *site, Incident *incident) {
        machine_switch_on(site, incident->victim);
        FOR_EACH_MACHINE(m, site)
                if (m->state == MACHINE_SERVICES_DOWN)
                        restart_executor(site, m);
        next_phase(site, incident, 700 * SEC, 700 * SEC, repair);
}

static void await_cut(Site *site, Incident *incident) {
        const Machine *cut_by = incident->victim->cut_by;

        if (!cut_by) {
                next_phase(site, incident, 0, SEC,
                        site_now(site) < incident->deadline_usec ? await_cut : repair);
                return;
        }
        if (site->n_machines == 2 || random_percent(site->events, 30))
                break_down(site, &site->machines[cut_by->number], MACHINE_SERVICES_DOWN);
        else
                FOR_EACH_MACHINE(m, site)
                        if (m != cut_by && m != incident->victim)
                                m->stalled_until_usec = site_now(site) + 110 * SEC;
        next_phase(site, incident, 30 * SEC, 90 * SEC, end_lost_result);
}

static void begin_lost_result(Site *site, Incident *incident) {
        set_isolated(site, incident->victim, true);
        incident->deadline_usec = site_now(site) + 60 * SEC;
        await_cut(site, incident);
}

/* The victim goes off by itself. Its BMC says so while the witnesses stall, and then fails. The outlet is still on. */
static void lose_bmc(Site *site, Incident *incident) {
        incident->victim->devices[BMC].fault = FAULT_DEAD;
        next_phase(site, incident, 90 * SEC, 120 * SEC, repair);
}

static void begin_unwitnessed_off(Site *site, Incident *incident) {
        lose_power(site, incident->victim, false);
        any_other(site, incident->victim)->stalled_until_usec = site_now(site) + 40 * SEC;
        next_phase(site, incident, 15 * SEC, 20 * SEC, lose_bmc);
}

/* As soon as a host has ordered the power-off, the others change sides, and the victim has the majority. */
static void await_order(Site *site, Incident *incident) {
        FOR_EACH_MACHINE(m, site) {
                if (m == incident->victim || m->state != MACHINE_UP ||
                        !state_of(m, incident->victim)->power.is_switching)
                        continue;
                set_isolated(site, incident->victim, false);
                set_isolated(site, m, true);
                next_phase(site, incident, 60 * SEC, 90 * SEC, repair);
                return;
        }
        next_phase(site, incident, 0, 400 * MSEC,
                site_now(site) < incident->deadline_usec ? await_order : repair);
}

static void begin_changing_sides(Site *site, Incident *incident) {
        set_isolated(site, incident->victim, true);
        incident->deadline_usec = site_now(site) + 60 * SEC;
        await_order(site, incident);
}

/* A host that is switching a peer's power is restarted or rebooted, or that peer goes off, returns or changes a device, or either changes
 * its declaration. */
static void interrupt(Site *site, Incident *incident) {
        Machine *victim = incident->victim, *m = any_other(site, victim);

        if (site_now(site) > incident->deadline_usec) {
                repair(site, incident);
                return;
        }
        if (m->state != MACHINE_UP || state_of(m, victim)->power.wanted == WANT_NOTHING) {
                next_phase(site, incident, 0, 3 * SEC, interrupt);
                return;
        }
        site->counts->seen[SEEN_INTERRUPTED]++;
        switch (random_below(site->events, 10)) {
        case 0 ... 2:
                restart_executor(site, m);
                break;
        case 3:
                reboot(site, m);
                break;
        case 4:
                lose_power(site, victim, false);
                break;
        case 5:
                set_isolated(site, victim, false);
                break;
        case 6 ... 7:
                site->counts->seen[SEEN_REDECLARED]++;
                change_declaration(site, random_percent(site->events, 50) ? m : victim);
                break;
        default:
                change_device(site, victim);
        }
        next_phase(site, incident, 0, 20 * SEC, interrupt);
}

static void begin_interrupted(Site *site, Incident *incident) {
        if (random_percent(site->events, 50))
                break_down(site, incident->victim, MACHINE_HUNG);
        else
                set_isolated(site, incident->victim, true);
        incident->deadline_usec = site_now(site) + 100 * SEC;
        interrupt(site, incident);
}

/* Two hosts differ in TurnSec=. After their split, or just before they notice it, each gets the value of the other. */
static void swap_turns(Site *site, Incident *incident) {
        Machine *victim = incident->victim, *m = any_other(site, victim);
        uint64_t usec = m->turn_usec;

        site->counts->seen[SEEN_SWAPPED_TURNS]++;
        set_turn(site, m, victim->turn_usec);
        set_turn(site, victim, usec);
        if (random_percent(site->events, 50)) {
                restart_executor(site, m);
                restart_executor(site, victim);
        }
        next_phase(site, incident, 60 * SEC, 90 * SEC, repair);
}

static void split_with_other_turns(Site *site, Incident *incident) {
        set_isolated(site, incident->victim, true);
        next_phase(site, incident, 0, random_percent(site->events, 50) ? SEC : 20 * SEC, swap_turns);
}

static void begin_swapped_turns(Site *site, Incident *incident) {
        set_turn(site, incident->victim, incident->victim->turn_usec + 10 * SEC);
        next_phase(site, incident, 0, 20 * SEC, split_with_other_turns);
}

/* One device may execute its command after the other has cut the power, and the victim has been switched on again. */
static void begin_late_devices(Site *site, Incident *incident) {
        incident->victim->devices[BMC].fault = incident->victim->devices[PDU].fault = FAULT_LATE;
        break_down(site, incident->victim, MACHINE_HUNG);
        next_phase(site, incident, 150 * SEC, 180 * SEC, repair);
}

/* --- a network outage of up to two minutes, which every host can see --- */

static void end_outage(Site *site, Incident *incident) {
        site->counts->seen[SEEN_OUTAGES] += site->is_in_outage;
        repair(site, incident);
}

static void restore_path(Site *site, Incident *incident) {
        site_trace(site, incident->victim, "has its network back", NULL);
        incident->victim->is_blocked = incident->victim->cable_is_out = false;
        set_switch_down(site, false);
}

static void restart_victim(Site *site, Incident *incident) {
        restart_executor(site, incident->victim);
}

/* A switch further away costs the hosts their quorum, but not their carrier. Its ports, too, forward up to 30 s apart. */
static void block_paths(Site *site, uint64_t usec) {
        FOR_EACH_MACHINE(m, site) {
                site_trace(site, m, "loses its network, but not its carrier", NULL);
                m->is_blocked = true;
                next_phase(site, &(Incident){ .victim = m }, usec - 30 * SEC, usec, restore_path);
        }
        site_update_links(site);
}

static void begin_outage(Site *site, Incident *incident) {
        bool can_lose_quorum = site->has_corosync && (site->has_third_vote || site->n_machines > 2);

        site->is_in_outage = true;
        if (site->has_direct_cable) {
                set_cable_out(site, incident->victim, true);
                next_phase(site, incident, 0, 120 * SEC, restore_path);
        } else if (can_lose_quorum && random_percent(site->events, 50))
                block_paths(site, random_between(site->events, 45 * SEC, 120 * SEC));
        else {
                set_switch_down(site, true);
                next_phase(site, incident, 0, 90 * SEC, restore_path);
        }
        if (random_percent(site->events, 50))
                next_phase(site, incident, 0, 120 * SEC, restart_victim);
        next_phase(site, incident, 150 * SEC, 150 * SEC, end_outage);
}

/* --- one fault --- */

static bool is_usable(const Site *site, const Access *a) {
        return access_is_proven(a) && !a->was_contradicted &&
               (a->refused_usec == 0 ||
                       site_now(site) > a->refused_usec + site->n_machines * LOGIN_PAUSE_USEC);
}

static bool may_power_off(Site *site, const Machine *m, const Machine *victim) {
        FOR_EACH_MACHINE(other, site)
                if (site_now(site) < other->spent_until_usec ||
                        (other != victim && relation(other, victim)->echoes_since_usec != 0))
                        return false;
        return relation(m, victim)->may_power_off && !site->has_pacemaker &&
               m->turn_usec == victim->turn_usec;
}

static bool can_resolve(Site *site, const Machine *m, const Machine *victim) {
        const Relation *r = relation(m, victim);
        bool is_off = victim->state == MACHINE_OFF;

        if (r->asked_until_usec != UINT64_MAX || (!is_off && !may_power_off(site, m, victim)) ||
                (site->devices_share_network && !machine_is_online(site, m)))
                return false;
        for (size_t i = 0; i < victim->n_devices; i++) {
                DeviceFault fault = victim->devices[i].fault;

                if (!is_usable(site, &r->access[i]) || victim->devices[i].is_wrong ||
                        (i == PDU && victim->has_second_supply))
                        continue;
                if (is_off ? (i == PDU) == victim->outlet_is_off && fault != FAULT_DEAD &&
                                        fault != FAULT_SWAPPED && fault != FAULT_LOGIN && fault != FAULT_BUSY
                           : fault == FAULT_NONE)
                        return true;
        }
        return false;
}

/* Quorum counts first, then the carrier. */
static unsigned isolation_rank(const Machine *m) {
        return (m->has_quorum ? 0 : 2U) + (m->has_carrier ? 0 : 1U);
}

/* The other host waits only so long, so this one must succeed at its first attempts. */
static bool must_survive(Site *site, const Machine *m, const Machine *other) {
        for (size_t i = 0; i < other->n_devices; i++)
                if (other->devices[i].fault != FAULT_NONE)
                        return false;
        return !other->has_second_supply && isolation_rank(m) < isolation_rank(other) &&
               can_resolve(site, m, other);
}

/* Both sides of a split, after a late command; judge_cut() rejects any other cause. */
static bool is_dark(Site *site) {
        FOR_EACH_MACHINE(m, site)
                if (m->state != MACHINE_OFF)
                        return false;
        return true;
}

/* Either of two hosts may win a split. */
static void await_resolution(Site *site, Incident *incident) {
        if (site->counts->seen[SEEN_DOWN] > incident->n_down) {
                site->counts->seen[incident->outcome] += incident->must_be_resolved;
                next_phase(site, incident, 0, 40 * SEC, repair);
        } else if (site_now(site) < incident->deadline_usec)
                next_phase(site, incident, 5 * SEC, 5 * SEC, await_resolution);
        else if (incident->must_be_resolved && !is_dark(site))
                site_violation(site, incident->victim,
                        "no progress: a lost host with a working device was not resolved", NULL);
        else
                repair(site, incident);
}

static void break_victim(Site *site, Incident *incident) {
        Machine *victim = incident->victim;

        switch (incident->outcome) {
        case SEEN_RESOLVED_DEAD:
                lose_power(site, victim, random_percent(site->events, 40));
                break;
        case SEEN_RESOLVED_HUNG:
                break_down(site, victim, MACHINE_HUNG);
                break;
        case SEEN_RESOLVED_SPLIT:
                set_isolated(site, victim, true);
                break;
        default:
                set_cable_out(site, victim, true);
        }
}

/* The outlook knows neither the faults of the devices, nor whether a request will come, nor that a network card answers for a hung host. */
static bool may_be_taken_at_its_word(Site *site, const Machine *m, const Machine *victim) {
        const Relation *r = relation(m, victim);

        for (size_t i = 0; i < victim->n_devices; i++)
                if (victim->devices[i].fault != FAULT_NONE || victim->devices[i].is_wrong ||
                        (access_is_proven(&r->access[i]) && !is_usable(site, &r->access[i])))
                        return false;
        return r->asked_until_usec == UINT64_MAX && !victim->has_second_supply && !victim->card_answers &&
               !site->devices_share_network;
}

/* Returns whether a host promises to power the victim off. */
static bool note_outlooks(Site *site, const Machine *victim) {
        bool is_promised = false;

        FOR_EACH_MACHINE(m, site) {
                Relation *r = relation(m, victim);

                if (m == victim)
                        continue;
                r->forecast = executor_forecast(site, m, victim);
                r->forecast_until_usec = site_now(site) + site->kdump_usec + 60 * SEC;
                is_promised =
                        is_promised || (r->forecast.powers_off && may_be_taken_at_its_word(site, m, victim));
        }
        site->counts->seen[SEEN_PROMISES] += is_promised;
        return is_promised;
}

/* Returns for how long. */
static uint64_t pause_all(Site *site) {
        uint64_t usec = random_between(site->events, 30 * SEC, 600 * SEC);

        FOR_EACH_MACHINE(m, site) {
                pause_power_off(site, m, usec);
                FOR_EACH_MACHINE(peer, site)
                        relation(m, peer)->forecast_until_usec = 0;
        }
        return usec;
}

static void lose_victim(Site *site, Incident *incident) {
        Machine *victim = incident->victim;
        uint64_t usec = site->kdump_usec;
        bool is_isolated = false;

        bool is_promised = note_outlooks(site, victim);
        site->third_vote_is_down = random_percent(site->events, 30);
        break_victim(site, incident);
        /* The pause delays only a power-off. It matters most where one of two hosts is better connected. */
        if (random_percent(site->events, site->n_machines == 2 && isolation_rank(victim) > 0 ? 50 : 15)) {
                uint64_t pause_usec = pause_all(site);

                usec += victim->state == MACHINE_OFF ? 0 : pause_usec;
        }
        incident->must_be_resolved = is_promised && victim->state != MACHINE_OFF;
        FOR_EACH_MACHINE(m, site) {
                if (m == victim)
                        continue;
                incident->must_be_resolved = incident->must_be_resolved || can_resolve(site, m, victim);
                is_isolated = is_isolated || isolation_rank(m) > 0;
                if (site->n_machines == 2 && victim->state == MACHINE_UP)
                        site->better = must_survive(site, m, victim)   ? m
                                       : must_survive(site, victim, m) ? victim
                                                                       : NULL;
        }
        if (incident->outcome == SEEN_RESOLVED_CABLE && !is_isolated && random_percent(site->events, 30)) {
                incident->must_be_resolved = false;
                site->loose = victim;
                next_phase(site, incident, SEC, 25 * SEC, shake_cable);
        }
        if (victim->state != MACHINE_OFF && is_isolated && (incident->must_be_resolved || site->better))
                usec += ISOLATION_USEC + 8 * victim->turn_usec;
        incident->n_down = site->counts->seen[SEEN_DOWN];
        incident->deadline_usec = site_now(site) + usec +
                                  victim->turn_usec * (incident->must_be_resolved ? PROGRESS_TURNS : 5);
        await_resolution(site, incident);
}

static void begin_loss(Site *site, Incident *incident) {
        uint64_t usec = random_percent(site->events, 10) ? 70 * SEC : 0;

        incident->outcome = (Seen) random_between(site->events, SEEN_RESOLVED_DEAD, SEEN_RESOLVED_CABLE);
        incident->victim->thrashes_until_usec = site_now(site) + usec;
        next_phase(site, incident, usec, usec, lose_victim);
}

/* With a third vote, both hosts can be isolated, but unequally. */
static void begin_dead_cable(Site *site, Incident *incident) {
        FOR_EACH_MACHINE(m, site)
                m->devices[BMC].fault = m->devices[PDU].fault = FAULT_NONE;
        incident->outcome = SEEN_RESOLVED_CABLE;
        next_phase(site, incident, 620 * SEC, 700 * SEC, lose_victim);
}

static void begin_partial_split(Site *site, Incident *incident) {
        toggle_link(site, incident->victim, any_other(site, incident->victim));
        site->witnessed_until_usec = site_now(site) + 30 * SEC;
        next_phase(site, incident, 90 * SEC, 90 * SEC, repair);
}

/* Only a BMC that every peer trusts can expose it. */
static bool may_add_supply(Site *site, const Machine *m) {
        FOR_EACH_MACHINE(peer, site)
                if (peer != m && !access_is_proven(&relation(peer, m)->access[BMC]))
                        return false;
        return m->n_devices > PDU && !m->devices[BMC].is_wrong && !site->devices_share_network;
}

/* On a site that is whole, no command can take effect any more. */
static void forget_commands(Site *site) {
        FOR_EACH_MACHINE(m, site)
                for (Relation *r = m->relations; r < m->relations + site->n_machines; r++)
                        r->access[BMC].commanded_usec = r->access[PDU].commanded_usec = 0;
}

static void begin_series(Site *site, Incident *incident) {
        uint64_t roll = random_below(site->events, 10);

        if (random_percent(site->events, 15))
                change_declaration(site, incident->victim);
        if (roll < 3)
                set_isolated(site, incident->victim, true);
        else if (roll < 5)
                break_down(site, incident->victim, MACHINE_HUNG);
        else if (roll < 6)
                set_filtered(site, incident->victim, true);
        next_phase(site, incident, 0, 30 * SEC, continue_series);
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
        FOR_EACH_MACHINE(m, site)
                check_limits_end(site, m);
        forget_commands(site);
        incident->victim->outlet_is_off = false;
        incident->victim->has_second_supply =
                may_add_supply(site, incident->victim) && random_percent(site->events, 30);
        change_device(site, any_machine(site));
        change_device(site, incident->victim);
        choose_requests(site);
        if (roll < 35)
                begin_loss(site, incident);
        else if (roll < 39 && site->n_machines > 2)
                begin_partial_split(site, incident);
        else if (roll < 47)
                begin_brief_return(site, incident);
        else if (roll < 50)
                begin_lost_result(site, incident);
        else if (roll < 60)
                begin_interrupted(site, incident);
        else if (roll < 67)
                begin_outage(site, incident);
        else if (roll < 77 && incident->victim->n_devices > PDU)
                begin_late_devices(site, incident);
        else if (roll < 90 && site->n_machines > 2 && random_percent(site->events, 50))
                begin_changing_sides(site, incident);
        else if (roll < 83 && site->n_machines > 2 && incident->victim->n_devices > PDU)
                begin_unwitnessed_off(site, incident);
        else if (roll < 90 && site->has_third_vote)
                begin_dead_cable(site, incident);
        else if (roll >= 96 && site->n_machines == 2)
                begin_swapped_turns(site, incident);
        else
                begin_series(site, incident);
}

void incidents_begin(Site *site) {
        repair(site, &(Incident){});
}
