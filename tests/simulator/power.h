/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sites with power devices, which run power-rules.c and host-states.c. Their faults last minutes, and they have no guests: an open start
 * gate stands for them. */

#include "events.h"
#include "peers/states/power-rules.h"

enum { MACHINES_MAX = 4, SITE_TRACE_SIZE = 64 };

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
        _FAULT_MAX,
} DeviceFault;

typedef struct Device {
        DeviceFault fault;
        bool is_wrong; /* sometimes says "off" for a running host; see may_lie() */
} Device;

/* One host's use of one device of a peer. */
typedef struct Access {
        bool said_on, said_off; /* in a check while the peer was up; said_on with an answered probe */

        /* executor state */
        bool is_busy, awaits_pong;
        PowerReading check; /* which awaits it */
        uint64_t next_check_usec, next_reading_usec;
} Access;

/* One host's relation to a peer. */
typedef struct Relation {
        bool is_cut, is_linked; /* the network, and the transport; equal in both directions */
        uint64_t session; /* changes with is_linked, and when an executor restarts */
        uint64_t unlinked_usec, last_arrival_usec;
        uint64_t answers_since_usec; /* the peer's kernel; 0: it does not */
        bool drops_probes, may_power_off;
        Access access[POWER_DEVICES_MAX];
        uint64_t asked_from_usec, asked_until_usec; /* a request waits for a domain of the peer */

        /* executor state */
        uint64_t own_session, last_message;
        uint64_t order,
                order_signs; /* the POWER_JOB_OFF that it is connected to, or 0; signs_of_life at its start */
        bool order_is_done, was_down;
        PowerVerdict verdict;

        /* for the checks: what the executor has been told */
        uint64_t hears_since_usec, heard_usec, found_off_boot;
} Relation;

typedef struct Machine Machine;
struct Machine {
        unsigned number;
        MachineState state;
        bool outlet_is_off, transport_is_stopped;
        uint64_t boot, boot_usec, uptime_usec; /* uptime_usec: its clock at boot_usec */
        int64_t drift_ppm;
        uint64_t turn_usec;
        uint64_t frozen_until_usec, stalled_until_usec; /* the whole host, and its executor */
        uint64_t thrashes_until_usec; /* its messages take seconds */
        size_t n_devices;
        Device devices[POWER_DEVICES_MAX];
        Relation relations[MACHINES_MAX];

        /* executor state */
        uint64_t incarnation, timer_usec, pinged_usec, fingerprint;
        HostStates states;

        /* for the checks: the last power-off of this host */
        const Machine *cut_by; /* NULL once its gate has opened again */
        uint64_t cut_epoch, cut_ordered_usec;
        uint64_t spent_until_usec; /* until then, it may refuse a power-off because of an earlier one */
};

typedef enum Seen {
        SEEN_INCIDENTS,
        SEEN_DOWN,
        SEEN_OFF_REPLIES,
        SEEN_ORDERS,
        SEEN_REVOKED,
        SEEN_CUT_HUNG,
        SEEN_CUT_SPLIT,
        SEEN_CUT_RETURNED,
        SEEN_SWITCHED_ON,
        SEEN_FOUND_OFF,
        SEEN_LIES,
        SEEN_DISABLED,
        SEEN_BOTH_CLAIM,
        SEEN_RESOLVED_DEAD,
        SEEN_RESOLVED_HUNG,
        SEEN_RESOLVED_SPLIT,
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
void executor_start(Site *site, Machine *m, bool has_booted);
void executor_notice_link(Site *site, Machine *m, Machine *peer);

/* power-devices.c: the devices and fenced-power. */
typedef struct DeviceJob {
        Machine *owner, *target;
        uint64_t boot, incarnation, session; /* of the owner; session: 0 if the target was not connected */
        ExecutorHandler reply; /* gets the job */
        size_t device;
        PowerReading reading;

        /* POWER_JOB_OFF */
        uint64_t number, ordered_usec;
        PowerOrder order;
        PowerOffResult result;
        uint64_t switch_on_usec;
} DeviceJob;

void job_read(Site *site, const DeviceJob *job);
void job_off(Site *site, const DeviceJob *job);
bool access_is_proven(const Access *access);

/* power-checks.c: compares decisions with the true state. */
void site_violation(Site *site, const Machine *m, const char *violation, const Machine *peer);
void check_evidence(Site *site, const Machine *m, const Machine *peer);
void check_off_reply(Site *site, const Machine *m, const Machine *peer);
void check_order(Site *site, const Machine *m, const Machine *peer, size_t device);
/* The command takes effect. */
void check_cut(Site *site, const DeviceJob *job);
