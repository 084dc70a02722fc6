/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The machines and the network of a site with power devices. */

#include "power.h"

#include <inttypes.h>
#include <stdio.h>

/* Two clocks differ by twice this drift at most, which is what turns.c allows for. */
enum { SITE_EVENTS = 50000, DRIFT_PPM = 100 };

const char *const verdict_names[POWER_GO + 1] = { "not lost", "not requested", "in progress",
        "left to Pacemaker", "gate closed", "transport down", "no majority", "spent", "no device",
        "probe not silent", "turns unknown", "paused", "no quorum", "no carrier", "carrier changed",
        "awaits a dump", "too early", "awaits witnesses", "left to a witness", "awaits its turn", "go" };

typedef struct Boot {
        Machine *machine;
        uint64_t boot;
} Boot;

void site_trace(Site *site, const Machine *m, const char *what, const Machine *peer) {
        if (!site->violation)
                site->trace[site->n_lines++ % SITE_TRACE_SIZE] = (SiteLine){ site_now(site), m, peer, what };
}

uint64_t machine_clock(const Site *site, const Machine *m) {
        int64_t elapsed = (int64_t) (site_now(site) - m->boot_usec);

        return m->uptime_usec + (uint64_t) (elapsed + elapsed * m->drift_ppm / 1000000);
}

bool machine_has_booted(const Machine *m) {
        return m->state != MACHINE_OFF && m->state != MACHINE_BOOTING;
}

static bool kernel_answers(const Site *site, const Machine *m) {
        return (m->state == MACHINE_UP || m->state == MACHINE_SERVICES_DOWN) &&
               site_now(site) >= m->frozen_until_usec;
}

static bool has_transport(const Site *site, const Machine *m) {
        return m->state == MACHINE_UP && kernel_answers(site, m) && !m->transport_is_stopped;
}

bool machine_has_supply(const Machine *m) {
        return !m->outlet_is_off || m->has_second_supply;
}

bool machine_is_online(const Site *site, const Machine *m) {
        return m->has_carrier && site_now(site) >= m->forwards_usec && !m->is_blocked;
}

static bool card_answers(const Machine *m) {
        return m->card_answers && machine_has_supply(m);
}

static Machine *next_machine(Site *site, const Machine *m) {
        return &site->machines[(m->number + 1) % site->n_machines];
}

static void on_forwarding(void *userdata, void *data) {
        site_update_links(userdata);
}

static void update_carrier(Site *site, Machine *m) {
        const Machine *other = next_machine(site, m);
        bool has_far_end = site->has_direct_cable ? !other->cable_is_out && (other->state != MACHINE_OFF ||
                                                                                    card_answers(other))
                                                  : !site->switch_is_down;

        if (m->has_carrier == (has_far_end && !m->cable_is_out))
                return;
        m->has_carrier = !m->has_carrier;
        m->carrier_changes++;
        m->carrier_usec = site_now(site);
        site_trace(site, m, m->has_carrier ? "has a carrier" : "loses its carrier", NULL);
        if (!m->has_carrier || site->has_direct_cable)
                return;
        uint64_t delay = random_percent(site->events, 50) ? 30 * SEC : random_below(site->events, 30 * SEC);
        m->forwards_usec = site_now(site) + delay;
        events_add(site->events, delay, on_forwarding, site, NULL);
}

static void update_since(const Site *site, uint64_t *since_usec, bool holds) {
        if (!holds)
                *since_usec = 0;
        else if (*since_usec == 0)
                *since_usec = site_now(site);
}

static void update_link(Site *site, Machine *m, Machine *peer) {
        Relation *r = relation(m, peer);
        bool has_path = !r->is_cut && machine_is_online(site, m) && machine_is_online(site, peer),
             is_linked = has_path && !r->is_filtered && has_transport(site, m) && has_transport(site, peer);

        update_since(
                site, &r->answers_since_usec, has_path && !r->is_filtered && kernel_answers(site, peer));
        update_since(
                site, &r->echoes_since_usec, has_path && (kernel_answers(site, peer) || card_answers(peer)));
        if (r->is_linked == is_linked)
                return;
        r->is_linked = is_linked;
        r->unlinked_usec = site_now(site);
        r->session++;
        executor_notice_link(site, m, peer);
}

/* Hosts on a direct cable reach it by another network. */
static bool reaches_third_vote(const Site *site, const Machine *m) {
        return !site->third_vote_is_down && has_transport(site, m) &&
               (site->has_direct_cable || machine_is_online(site, m));
}

/* Two hosts have two_node, or a quorum device that prefers the lower node ID. */
static void update_quorum(Site *site, Machine *m) {
        unsigned n_votes = 1;

        FOR_EACH_MACHINE(peer, site)
                n_votes += relation(m, peer)->is_linked;
        bool has_quorum = 2 * n_votes > site->n_machines || !site->has_corosync;
        if (!has_quorum && site->n_machines == 2)
                has_quorum = !site->has_third_vote ||
                             (reaches_third_vote(site, m) &&
                                     (m->number == 0 || !reaches_third_vote(site, site->machines)));
        if (TAKE(m->has_quorum, has_quorum) != has_quorum)
                executor_notice_link(site, m, next_machine(site, m));
}

void site_update_links(Site *site) {
        FOR_EACH_MACHINE(m, site)
                update_carrier(site, m);
        FOR_EACH_MACHINE(m, site) {
                FOR_EACH_MACHINE(peer, site)
                        if (peer != m)
                                update_link(site, m, peer);
                update_quorum(site, m);
        }
}

void machine_cut_outlet(Machine *m) {
        m->outlet_is_off = true;
        m->devices[PDU].n_resets++;
}

void machine_set_state(Site *site, Machine *m, MachineState state) {
        if (state == MACHINE_OFF && m->state != MACHINE_OFF) {
                m->off_usec = site_now(site);
                m->devices[BMC].n_resets++;
        }
        m->state = state;
        site_update_links(site);
}

static void on_booted(void *userdata, void *data) {
        const Boot *b = data;

        if (b->machine->boot != b->boot || b->machine->state != MACHINE_BOOTING)
                return;
        site_trace(userdata, b->machine, "has booted", NULL);
        executor_start(userdata, b->machine, true);
}

void machine_switch_on(Site *site, Machine *m) {
        m->outlet_is_off = false;
        if (m->state != MACHINE_OFF)
                return;
        site_trace(site, m, "is switched on", NULL);
        m->owed_by = NULL;
        m->carrier_changes = 0;
        m->boot++;
        m->boot_usec = site_now(site);
        m->uptime_usec = m->boot == 1 ? random_between(site->events, SEC, 1000000 * SEC) : SEC;
        m->transport_is_stopped = false;
        m->frozen_until_usec = m->stalled_until_usec = 0;
        machine_set_state(site, m, MACHINE_BOOTING);

        Boot *b = xzalloc(sizeof(*b));
        *b = (Boot){ m, m->boot };
        events_add(site->events, random_between(site->events, SEC, 20 * SEC), on_booted, site, b);
}

static void set_up_machine(Site *site, Machine *m, uint64_t turn_usec) {
        Events *e = site->events;

        m->drift_ppm = random_percent(e, 50) ? DRIFT_PPM : -DRIFT_PPM;
        m->turn_usec = m->usual_turn_usec = random_percent(e, 3) ? 20 * SEC : turn_usec;
        m->has_changing_member = random_percent(e, 50);
        m->card_answers = random_percent(e, 10);
        m->n_devices = random_between(e, 1, POWER_DEVICES_MAX);
        for (size_t i = 0; i < m->n_devices; i++)
                m->devices[i] = (Device){ .fault = random_percent(e, 10) ? FAULT_DEAD : FAULT_NONE,
                        .is_wrong = random_percent(e, 15) };
        m->states.own = (HostRecord){ .node = m->number + 1 };
        host_states_begin_generation(&m->states, 1);
        FOR_EACH_MACHINE(peer, site) {
                (void) host_states_add(&m->states, peer->number + 1);
                relation(m, peer)->drops_probes = random_percent(e, 8);
                relation(m, peer)->may_power_off = random_percent(e, 85);
        }
}

static Site *site_new(uint64_t seed, SiteCounts *counts) {
        static const unsigned sizes[] = { 2, 3, 2, 3, 2, 3, MACHINES_MAX };
        Site *site = xzalloc(sizeof(*site));

        site->events = events_new(seed);
        site->n_machines = sizes[seed % ELEMENTSOF(sizes)];
        site->counts = counts;
        site->has_corosync = random_percent(site->events, 60);
        site->has_pacemaker = random_percent(site->events, 5);
        site->has_direct_cable = site->n_machines == 2 && random_percent(site->events, 25);
        site->has_third_vote =
                site->n_machines == 2 && site->has_corosync && random_percent(site->events, 60);
        site->devices_share_network = !site->has_direct_cable && random_percent(site->events, 20);
        site->kdump_usec = random_percent(site->events, 10) ? 60 * SEC : 0;
        uint64_t turn_usec = random_percent(site->events, 80) ? 15 * SEC : 30 * SEC;
        for (unsigned i = 0; i < site->n_machines; i++)
                site->machines[i].number = i;
        FOR_EACH_MACHINE(m, site)
                set_up_machine(site, m, turn_usec);
        incidents_begin(site);
        return site;
}

static Site *site_free(Site *site) {
        FOR_EACH_MACHINE(m, site)
                declarations_done(m);
        events_free(site->events);
        free(site);
        return NULL;
}
DEFINE_CLEANUP(Site *, site_free)

static void print_trace(const Site *site) {
        for (size_t i = site->n_lines > SITE_TRACE_SIZE ? site->n_lines - SITE_TRACE_SIZE : 0;
                i < site->n_lines; i++) {
                const SiteLine *l = &site->trace[i % SITE_TRACE_SIZE];

                (void) printf("%8" PRIu64 ".%03" PRIu64 " s  h%u  %s", l->usec / SEC, l->usec % SEC / MSEC,
                        l->machine->number, l->what);
                if (l->peer)
                        (void) printf(": h%u", l->peer->number);
                (void) putchar('\n');
        }
}

/* Returns false if something has never happened. */
static bool print_counts(const char *title, const char *const *names, const uint64_t *counts, size_t n) {
        bool is_complete = true;

        (void) fputs(title, stdout);
        for (size_t i = 0; i < n; i++) {
                (void) printf("%s %s %" PRIu64, i == 0 ? ":" : ",", names[i], counts[i]);
                is_complete = is_complete && counts[i] > 0;
        }
        (void) putchar('\n');
        return is_complete;
}

static bool print_statistics(const SiteCounts *counts) {
        static const char *const seen[_SEEN_MAX] = { "incidents", "down by a device", "\"off\" replies",
                "orders", "repeated", "not sent", "hung hosts cut", "split hosts cut",
                "cut just after their return", "cut late", "cut by an isolated host", "switched on",
                "acting hosts interrupted", "outages survived", "better-connected survivors", "lost probes",
                "echoes", "outlets off beside a second supply", "found off", "wrong readings",
                "devices disabled", "claims on both sides of a split",
                "declarations changed during a power-off", "requests that a down host has not declared",
                "turns swapped in a split", "outlooks that promise a power-off", "dead hosts resolved",
                "hung hosts resolved", "splits resolved", "dead cables resolved" };
        bool is_complete = print_counts("Power", seen, counts->seen, _SEEN_MAX);

        return print_counts("Verdicts", verdict_names, counts->verdicts, POWER_GO + 1) && is_complete;
}

bool simulate_power_sites(uint64_t seed, uint64_t n_events) {
        SiteCounts counts = {};
        uint64_t done = 0;

        for (; done < n_events; seed++) {
                _cleanup_(site_freep) Site *site = site_new(seed, &counts);

                for (unsigned n = 0; n < SITE_EVENTS && !site->violation && events_step(site->events); n++)
                        done++;
                if (site->violation) {
                        (void) printf("FAIL the power simulator with seed %" PRIu64 ": %s\n", seed,
                                site->violation);
                        print_trace(site);
                        return false;
                }
        }
        if (!print_statistics(&counts)) {
                (void) puts(
                        "FAIL the power simulator: a count above is 0. Run more events, or add the fault that leads to it");
                return false;
        }
        (void) printf("PASS the power simulator: no violations in %" PRIu64 " events\n", done);
        return true;
}
