/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* When a power device's "off" is evidence, and when this host may power a peer off. No I/O: the simulator runs this code, and
 * tests/model/power.pml models it. docs/host-states.md has the rules. Times are CLOCK_BOOTTIME.
 *
 *   up:    read --> PING, PONG --> power_verify()
 *   lost:  read --> power_record() --> "off" --> witnesses --> evidence
 *                                 `--> "on" --> claim --> witnesses --> turn --> power_begin_off() --> power_record()        */

#include "peers/states/host-states.h"

/* Between two power-offs of one peer. */
#define POWER_OFF_INTERVAL_USEC (600 * USEC_PER_SEC)
/* How long a peer must have been without a sign of life before it is powered off. */
#define POWER_SILENCE_USEC (5 * USEC_PER_SEC)
/* How long a reading and a witness's view count. */
#define POWER_READING_USEC (10 * USEC_PER_SEC)
#define POWER_VIEW_USEC    (3 * USEC_PER_SEC)

/* True while the peer's devices should be read: it shows no sign of life, and there is no lasting evidence. */
bool power_peer_is_lost(const HostStates *s, const HostState *h, uint64_t now_usec);

PowerTicket power_begin_reading(const HostState *h, uint64_t now_usec);
/* For a reading during which the peer was up: it was connected at the start, and has answered a PING that was sent after the end. */
void power_verify(HostState *h, size_t device, const PowerReading *reading);
/* For any other reading. */
void power_record(HostState *h, size_t device, const PowerReading *reading);
bool power_device_is_trusted(const PowerDevice *device, uint64_t digest);

/* Sets all flags but those for the status. */
void power_make_view(const HostStates *s, uint64_t now_usec, PowerView *ret);
uint32_t power_view_flags(const PowerView *view, uint32_t node);
/* asked_usec: when the PING was sent that this view answers; 0 for the view in a PING. */
void power_receive_view(HostStates *s, HostState *from, const PowerView *view, uint64_t asked_usec);
/* The round trip of a PING, as for clocks_compare(). boot: the peer's boot ID. */
void power_compare_clocks(HostState *h, uint64_t boot, uint64_t sent_usec, uint64_t arrived_usec,
        uint64_t answered_usec, uint64_t now_usec);

typedef struct PowerConditions {
        bool is_requested; /* an authorized off or reboot waits for a domain that was last seen running there, and that its gate holds */
        bool transport_is_up;
        bool pacemaker_fences;
        uint64_t own_turn_usec, peer_turn_usec; /* as each host has declared it */
} PowerConditions;

/* Why the peer is not powered off now. */
typedef enum PowerVerdict {
        POWER_NOT_LOST = 0,
        POWER_NOT_REQUESTED,
        POWER_LEFT_TO_PACEMAKER,
        POWER_GATE_CLOSED,
        POWER_TRANSPORT_DOWN,
        POWER_CANNOT_LAST,
        POWER_SPENT,
        POWER_NO_DEVICE, /* none that is trusted and allowed to has just said "on" */
        POWER_PROBE_NOT_SILENT,
        POWER_TURNS_UNKNOWN,
        /* From here on, this host claims the power-off. */
        POWER_TOO_EARLY,
        POWER_AWAITS_WITNESSES,
        POWER_LEFT_TO_WITNESS,
        POWER_AWAITS_TURN,
        POWER_GO,
} PowerVerdict;

/* The arguments of POWER_JOB_OFF. */
typedef struct PowerOrder {
        size_t device;
        uint64_t digest, send_by_usec;
} PowerOrder;

/* Turns a reading of "off" into evidence, and updates the claim. Call it after every change, and several times a second while the peer is
 * lost. Sets *ret for POWER_GO. */
PowerVerdict power_decide(
        HostStates *s, HostState *h, const PowerConditions *conditions, uint64_t now_usec, PowerOrder *ret);
/* From the start of a turn until the agent is killed. */
uint64_t power_time_to_send(uint64_t turn_usec);
/* True while PINGs should ask the other hosts for their views, once a second. */
bool power_needs_witnesses(const HostState *h, uint64_t now_usec);

/* Call this, and store the state, before the job is sent. */
void power_begin_off(HostState *h, uint64_t now_usec);
/* The power was certainly not cut: POWER_OFF_NOT_BEGUN or POWER_OFF_STILL_ON. */
void power_revoke_off(HostState *h);
/* After this host has booted, which voids its times. */
void power_after_boot(HostState *h, uint64_t now_usec);
