/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* When a power device's "off" is evidence, and when this host may power a peer off. No I/O, here and in the four headers below: the
 * simulator runs this code, and tests/model/power.pml models it. docs/internals/host-states.md has the rules. Times are CLOCK_BOOTTIME.
 *
 *   up:    read --> PING, PONG --> power_verify()
 *   lost:  read --> power_record() --> "off" --> witnesses --> evidence
 *                                 `--> "on" --> claim --> witnesses --> turn --> power_begin_off() --> power_finish_off()        */

#include "peers/power/places.h"
#include "peers/power/readings.h"
#include "peers/power/turns.h"
#include "peers/power/wanted.h"

/* Between two power-offs of one host by another, in either direction. */
#define POWER_OFF_INTERVAL_USEC (600 * USEC_PER_SEC)
/* How long a peer must have been without a sign of life before it is powered off. */
#define POWER_SILENCE_USEC (5 * USEC_PER_SEC)
/* After a change of the carrier or the return of quorum, until the switch can be expected to forward again. */
#define POWER_CARRIER_USEC (60 * USEC_PER_SEC)
/* How long a witness's view counts. */
#define POWER_VIEW_USEC (3 * USEC_PER_SEC)

/* True while the peer's devices should be read: it shows no sign of life, and there is no lasting evidence. */
[[nodiscard]] bool power_peer_is_lost(const HostStates *s, const HostState *h, uint64_t now_usec);
/* For the reply to any job but a check that power_verify() gets. */
void power_record(const HostStates *s, HostState *h, size_t device, const PowerReading *reading);
/* True if one of the two hosts has powered the other off in the last ten minutes. */
[[nodiscard]] bool power_is_rate_limited(const HostState *h, uint64_t now_usec);

/* Sets all flags but those for the status. */
void power_make_view(const HostStates *s, uint64_t now_usec, PowerView *ret);
uint32_t power_view_flags(const PowerView *view, uint32_t node);
/* asked_usec: when the PING was sent that this view answers; 0 for the view in a PING. */
void power_receive_view(
        HostStates *s, HostState *from, const PowerView *view, uint64_t asked_usec, uint64_t now_usec);

typedef struct PowerConditions {
        bool is_requested; /* an authorized off or reboot waits for this peer, and its gate holds that domain */
        bool transport_is_up;
        bool lacks_quorum; /* corosync's; false with a broker */
        bool pacemaker_fences;
        bool is_paused; /* by the operator, for work on the network. Devices are still read, and a host is still switched on */
        uint64_t own_turn_usec, peer_turn_usec; /* PeerPower.turn_usec, and what the peer has declared */
        uint64_t isolation_usec, kdump_usec; /* [Power] IsolationDelaySec= and KdumpSec= */
} PowerConditions;

/* Why the peer is not powered off now. */
typedef enum PowerVerdict {
        POWER_NOT_LOST = 0,
        POWER_NOT_REQUESTED,
        POWER_IN_PROGRESS, /* a command is on its way, or the peer is to be switched on */
        POWER_LEFT_TO_PACEMAKER,
        POWER_GATE_CLOSED,
        POWER_TRANSPORT_DOWN,
        POWER_CANNOT_LAST,
        POWER_SPENT,
        POWER_NO_DEVICE, /* none that is trusted and allowed to has just said "on" */
        POWER_PROBE_NOT_SILENT,
        POWER_TURNS_UNKNOWN,
        POWER_PAUSED,
        /* From here on, waiting is enough. */
        POWER_NO_QUORUM,
        POWER_NO_CARRIER,
        POWER_CARRIER_CHANGED,
        POWER_AWAITS_DUMP,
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

/* Turns a reading of "off" into evidence, and updates the wanted power and the claim. Call it after every change, and several times a
 * second while the peer is lost. Sets *ret for POWER_GO. */
[[nodiscard]] PowerVerdict power_decide(
        HostStates *s, HostState *h, const PowerConditions *conditions, uint64_t now_usec, PowerOrder *ret);
/* True while PINGs should ask the other hosts for their views, once a second. */
[[nodiscard]] bool power_needs_witnesses(const HostState *h, uint64_t now_usec);

/* After this host has booted, which voids its times. */
void power_after_boot(HostState *h, uint64_t now_usec);
