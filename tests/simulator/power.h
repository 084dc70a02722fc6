/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sites with power devices, which run the rules of peers/power and host-states.c. Their faults last minutes, and they have no guests: a start
 * gate that is open, or does not hold a domain, stands for them. */

#include "events.h"
#include "peers/power/forecast.h"
#include "peers/states/declarations.h"

enum { MACHINES_MAX = 4, SITE_TRACE_SIZE = 64 };

/* The first domain is always a member. The second is added to the groups of a host, and removed from them. */
typedef enum SiteDomain { DOMAIN_STEADY = 0, DOMAIN_CHANGING } SiteDomain;

/* The default of IsolationDelaySec=. */
#define ISOLATION_USEC (300 * SEC)

typedef enum MachineState {
        MACHINE_OFF = 0,
        MACHINE_BOOTING, /* no answers yet */
        MACHINE_UP,
        MACHINE_SERVICES_DOWN, /* its kernel answers, and its guests run */
        MACHINE_HUNG, /* until it loses power; its guests may run */
} MachineState;

/* A machine's first device is its BMC. The second is a PDU, which says "on" for a host that was shut down. */
enum { BMC, PDU };

typedef enum DeviceFault {
        FAULT_NONE = 0,
        FAULT_SLOW, /* often too slow for a turn */
        FAULT_DEAD,
        FAULT_SWAPPED, /* its identity is that of another machine */
        FAULT_IGNORES_OFF,
        FAULT_BUSY, /* for every other request */
        FAULT_REFUSES_OFF,
        FAULT_LATE, /* executes "off" after the turn has ended */
        FAULT_SHARES_PORT, /* unreachable for a while after its host has gone off */
        FAULT_LOGIN,
        _FAULT_MAX,
} DeviceFault;

typedef struct Device {
        DeviceFault fault;
        bool is_wrong; /* sometimes says "off" for a running host; see may_lie() */
        uint64_t
                n_resets; /* how often it has gone off, which drops the commands that it has yet to execute */
} Device;

typedef enum AccessStep {
        ACCESS_IDLE = 0,
        ACCESS_CHECKING,
        ACCESS_AWAITS_PONG,
        ACCESS_READING,
        ACCESS_POWERING_OFF,
        ACCESS_POWERING_ON,
} AccessStep;

/* One host's use of one device of a peer. */
typedef struct Access {
        /* executor state */
        AccessStep step;
        uint64_t job; /* the one that it is connected to, or 0 */
        bool is_withdrawn;
        PowerReading check; /* which awaits the PONG */
        uint64_t next_check_usec;

        /* for the checks */
        bool said_on, said_off; /* in a check while the peer was up; said_on with an answered probe */
        bool was_contradicted; /* an outlet that said "off" beside a second supply */
        bool has_replied; /* to this executor, since the peer was lost */
        uint64_t read_usec; /* when the carrier was read for that reply */
        uint64_t refused_usec; /* the last refused login */
        uint64_t commanded_usec,
                earlier_command_usec; /* the last "off" that, for all the host knows, may take effect */
} Access;

/* A power-off that has taken effect. */
typedef struct Cut {
        uint64_t epoch, ordered_usec; /* the target's epoch as the acting host knew it */
        size_t device;
} Cut;

/* One host's relation to a peer. */
typedef struct Relation {
        bool is_cut, is_linked; /* the network, and the transport; equal in both directions */
        bool is_filtered; /* likewise: a firewall drops everything but ARP */
        uint64_t session; /* changes with is_linked, and when an executor restarts */
        uint64_t unlinked_usec, last_arrival_usec;
        uint64_t answers_since_usec, echoes_since_usec; /* the peer's kernel, and ARP; 0: no answer */
        uint64_t probe_lost_usec;
        bool drops_probes, may_power_off;
        Access access[POWER_DEVICES_MAX];
        uint64_t asked_from_usec, asked_until_usec; /* a request waits for a domain of the peer */
        SiteDomain asked_domain;

        /* executor state */
        uint64_t own_session, last_message, up_usec;
        bool was_down, wants_declaration;
        PowerVerdict verdict;
        PeerDeclaration copy;

        /* for the checks: what the executor has been told */
        uint64_t hears_since_usec, heard_usec, ponged_usec, lost_usec, found_off_boot;
        bool has_ordered; /* since the last sign of life, and in this boot */
        Cut unconfirmed, confirmed;
        PowerForecast
                forecast; /* just before a single fault of the peer; it must hold until forecast_until_usec */
        uint64_t forecast_until_usec;
} Relation;

typedef struct Machine Machine;
struct Machine {
        unsigned number;
        MachineState state;
        bool outlet_is_off, has_second_supply, transport_is_stopped;
        bool card_answers; /* ARP, whatever the state of the kernel */
        bool cable_is_out, is_blocked; /* is_blocked: beyond its own switch, so it keeps its carrier */
        bool has_carrier, has_quorum;
        uint32_t carrier_changes;
        uint64_t carrier_usec, forwards_usec; /* the last change, and when its port forwards after that */
        uint64_t off_usec;
        uint64_t boot, boot_usec, uptime_usec; /* uptime_usec: its clock at boot_usec */
        int64_t drift_ppm;
        uint64_t turn_usec, usual_turn_usec; /* TurnSec= now, and after a repair */
        bool has_changing_member; /* DOMAIN_CHANGING */
        bool lists_stranger; /* its node list has a further host, which never runs */
        uint64_t paused_until_usec; /* survives its boots */
        uint64_t frozen_until_usec, stalled_until_usec; /* the whole host, and its executor */
        uint64_t thrashes_until_usec; /* its messages take seconds */
        size_t n_devices;
        Device devices[POWER_DEVICES_MAX];
        Relation relations[MACHINES_MAX];

        /* executor state */
        uint64_t incarnation, timer_usec, pinged_usec, fingerprint;
        bool knows_membership;
        HostStates states;
        OwnDeclaration declaration;

        /* for the checks: the last power-off of this host */
        const Machine *cut_by; /* NULL once its gate has opened again */
        const Machine *last_cut_by;
        uint64_t cut_ordered_usec;
        Machine *owed_by; /* that host must switch this one on */
        uint64_t owed_until_usec; /* set once the faults have ended */
        uint64_t spent_until_usec; /* until then, it may refuse a power-off because of an earlier one */
};

typedef enum Seen {
        SEEN_INCIDENTS,
        SEEN_DOWN,
        SEEN_OFF_REPLIES,
        SEEN_ORDERS,
        SEEN_REPEATED,
        SEEN_NOT_SENT,
        SEEN_CUT_HUNG,
        SEEN_CUT_SPLIT,
        SEEN_CUT_RETURNED,
        SEEN_CUT_LATE,
        SEEN_CUT_BY_ISOLATED,
        SEEN_SWITCHED_ON,
        SEEN_INTERRUPTED,
        SEEN_OUTAGES,
        SEEN_BETTER_SURVIVED,
        SEEN_LOST_PROBES,
        SEEN_ECHOES,
        SEEN_SECOND_SUPPLY,
        SEEN_FOUND_OFF,
        SEEN_LIES,
        SEEN_DISABLED,
        SEEN_BOTH_CLAIM,
        SEEN_REDECLARED,
        SEEN_UNCOVERED,
        SEEN_SWAPPED_TURNS,
        SEEN_PROMISES,
        SEEN_RESOLVED_DEAD,
        SEEN_RESOLVED_HUNG,
        SEEN_RESOLVED_SPLIT,
        SEEN_RESOLVED_CABLE,
        _SEEN_MAX,
} Seen;

typedef struct SiteCounts {
        uint64_t seen[_SEEN_MAX];
        uint64_t verdicts[POWER_GO + 1];
} SiteCounts;

typedef struct SiteLine {
        uint64_t usec;
        const Machine *machine, *peer;
        const char *what;
} SiteLine;

typedef struct Site {
        Events *events;
        unsigned n_machines;
        Machine machines[MACHINES_MAX];
        bool has_corosync, has_pacemaker;
        bool has_direct_cable, has_third_vote; /* only with two hosts */
        bool devices_share_network; /* so a host that is offline reaches none */
        bool switch_is_down, third_vote_is_down;
        Machine *loose; /* the host whose cable is loose */
        uint64_t kdump_usec;
        uint64_t late_until_usec; /* a device may still execute a command */
        bool is_in_outage; /* the only fault is a short one of the network, which every host can see */
        const Machine
                *better; /* the better-connected side of a split, if it is able to power the other off */
        uint64_t number; /* last ID given to a message or order */
        uint64_t witnessed_until_usec; /* a third host will hear each host for long after this time */
        SiteCounts *counts;
        SiteLine trace[SITE_TRACE_SIZE];
        size_t n_lines;
        const char *violation;
} Site;

#define FOR_EACH_MACHINE(m, site) \
        for (Machine * (m) = (site)->machines; (m) < (site)->machines + (site)->n_machines; (m)++)

static inline uint64_t site_now(const Site *site) {
        return events_now(site->events);
}

static inline Relation *relation(const Machine *m, const Machine *peer) {
        return (Relation *) &m->relations[peer->number];
}

static inline HostState *state_of(const Machine *m, const Machine *peer) {
        return host_states_find(&m->states, peer->number + 1);
}

/* power-site.c: machines and the network. */
extern const char *const verdict_names[POWER_GO + 1];
/* Simulates one site per seed until n_events have run. Prints the result, and returns false after a violation. */
bool simulate_power_sites(uint64_t seed, uint64_t n_events);
/* peer may be NULL. */
void site_trace(Site *site, const Machine *m, const char *what, const Machine *peer);
uint64_t machine_clock(const Site *site, const Machine *m);
bool machine_has_booted(const Machine *m);
bool machine_has_supply(const Machine *m);
/* Whether its packets get beyond its switch. */
bool machine_is_online(const Site *site, const Machine *m);
/* The caller sets the state that follows. */
void machine_cut_outlet(Machine *m);
void machine_set_state(Site *site, Machine *m, MachineState state);
void machine_switch_on(Site *site, Machine *m);
/* Call it after each change of a machine or the network. */
void site_update_links(Site *site);

/* power-incidents.c: faults, repairs and requests. Also checks progress. */
void incidents_begin(Site *site);
bool is_asked(const Site *site, const Machine *m, const Machine *peer);

/* power-executor.c: the transport, and the executor's calls of the rules. */
typedef void (*ExecutorHandler)(Site *site, Machine *m, Machine *peer, const void *data);
/* The call waits while the executor is stalled, and is lost when it exits. */
void executor_call(Site *site, Machine *m, Machine *peer, uint64_t delay, ExecutorHandler handler,
        const void *data, size_t size);
/* As for the status, with devices that answer. */
PowerForecast executor_forecast(const Site *site, const Machine *m, const Machine *peer);
void executor_start(Site *site, Machine *m, bool has_booted);
/* An executor that does not run reads its configuration when it starts. */
void executor_reload(Site *site, Machine *m);
void executor_notice_link(Site *site, Machine *m, Machine *peer);

/* power-declarations.c: what the hosts declare. Each write is on disk at once. */
/* These two are for an executor that starts, and one that has got another configuration. */
void declarations_load(Site *site, Machine *m);
void declarations_configure(Machine *m);
void declarations_update(Site *site, Machine *m);
void declarations_done(Machine *m);
/* Whether the evidence that the peer is down would answer the request. */
bool declaration_covers_request(const Site *site, const Machine *m, const Machine *peer);
bool gate_holds_domain(const Machine *m, SiteDomain domain);

/* power-devices.c: the devices and fenced-power. */
typedef struct DeviceJob {
        Machine *owner, *target;
        uint64_t boot, incarnation; /* of the owner */
        uint64_t number, began_usec, read_usec;
        ExecutorHandler reply; /* gets the job */
        size_t device;
        bool is_check;
        PowerReading reading;

        /* POWER_JOB_OFF */
        PowerOrder order;
        uint64_t turn_usec;
        PowerOffResult result;
        bool probe_was_lost, is_effective, is_late;
        uint64_t n_resets, end_usec;
} DeviceJob;

void job_read(Site *site, const DeviceJob *job);
void job_off(Site *site, const DeviceJob *job);
void job_on(Site *site, const DeviceJob *job);
bool access_is_proven(const Access *access);

/* power-checks.c: compares decisions with the true state. */
void site_violation(Site *site, const Machine *m, const char *violation, const Machine *peer);
void check_evidence(Site *site, const Machine *m, const Machine *peer);
void check_off_reply(Site *site, const Machine *m, const Machine *peer);
void check_order(Site *site, const Machine *m, const Machine *peer, size_t device);
/* The command takes the power from the host. */
void check_cut(Site *site, const DeviceJob *job);
/* The command starts a host that is off. */
void check_switch_on(Site *site, const DeviceJob *job);
/* For a site that is whole. */
void check_limits_end(Site *site, const Machine *m);
