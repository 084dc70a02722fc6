/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The part of a peer's state that the rules in peers/power work on. Times are CLOCK_BOOTTIME, and 0 is "never". */

#include "conf/corosync-conf.h"
#include "ipc/power-protocol.h"
#include "peers/states/clocks.h"

/* What was known of the peer when a reading began. The reading is void once any of it has changed. */
typedef struct PowerTicket {
        uint64_t epoch, signs_of_life, began_usec;
} PowerTicket;

/* See PowerReply. */
typedef struct PowerReading {
        uint64_t digest;
        DevicePower power;
        ProbeResult probe;
        bool may_power_off; /* and is fast enough for the turn */
        bool is_outlet;
        DeviceFailure failure;
        Carrier carrier;
        uint32_t carrier_changes;
        PowerTicket ticket;
        uint64_t ended_usec;
} PowerReading;

typedef struct PowerDevice {
        uint64_t key; /* stored: see ListedDevice */
        /* Stored: its digest when the peer was up, and it said "on" with an answered probe; and when it said "off" wrongly, or needed a test */
        uint64_t verified, disabled;
        bool has_refused; /* stored: the last power-off */
        uint64_t
                commanded_usec; /* stored: of the last "off" that may have reached it, until that needs no "on" any more */
        uint64_t carrier_mark; /* stored until this host reboots: 1 + the last carrier_changes */

        PowerReading reading; /* the last one while the peer was lost */
        uint64_t
                found_off_usec; /* when it first said "off" since the peer was lost, unless it has said "on" after that */
        uint64_t contradicted_usec; /* for an outlet: when the BMC said "on" after that */
        uint64_t paused_usec; /* it is left alone until then, because it has refused the login */
        unsigned n_unanswered; /* checks in a row in which the kernel did not answer the probe */
} PowerDevice;

/* These values are wire numbers. */
typedef enum PowerViewFlags {
        VIEW_HEARS = 1 << 0, /* the sender has a sign of life from that host */
        VIEW_CLAIMS = 1 << 1, /* it waits for its turn to power that host off */
        VIEW_SPENT = 1 << 2, /* it is doing so, or has done so in this epoch or in the last ten minutes */
        VIEW_READS = 1 << 3, /* for the status only: it could read that host's power */
        VIEW_SWITCHES = 1 << 4, /* likewise, and cut it */
        VIEW_ECHOES = 1 << 5, /* its probe of that host has the result PROBE_ECHOED */
        VIEW_HAS_BROKER =
                1 << 6, /* for the status only, and the same for each host: the broker runs on the sender */
        VIEW_PACEMAKER = 1 << 7, /* the sender's Pacemaker fences that host */
} PowerViewFlags;

/* What a host tells its peers about each of them, in every PING and PONG. */
typedef struct PowerView {
        uint32_t n;
        struct {
                uint32_t node, flags;
        } hosts[NODES_MAX];
} PowerView;

/* What this host wants the peer's power to be; see wanted.h. These values are stored. */
typedef enum WantedPower {
        WANT_NOTHING = 0,
        WANT_OFF = 1,
        WANT_OFF_WITHDRAWN = 2, /* no further command is sent, but an earlier one may still take effect */
        WANT_ON = 3,
} WantedPower;

enum { POWER_DOUBTED_MAX = 4 };

typedef struct PeerPower {
        PowerDevice devices[POWER_DEVICES_MAX];

        /* Stored */
        uint64_t
                doubted[POWER_DOUBTED_MAX]; /* the keys of the devices that need a real test; see places.h */
        WantedPower wanted;
        uint64_t wanted_epoch; /* the peer's, when `wanted` was set */
        uint64_t on_usec; /* WANT_ON: when "on" is due */
        uint64_t off_epoch, off_usec; /* of this host's last confirmed power-off of the peer */
        uint64_t struck_usec; /* since when the peer has said that it has powered this host off */

        /* Stored until this host reboots */
        Clocks clocks; /* from the best round trip */
        uint64_t clocks_boot; /* the peer's boot ID then */
        uint64_t
                carrier_changed_usec; /* when this host last found its carrier changed, or its quorum missing */

        /* The length of this host's turns with the peer, or 0; see power_update_turn(). In a file of its own until this host reboots */
        uint64_t turn_usec;

        /* Only their changes matter. Echoes veto a power-off, but unlike signs of life, no evidence */
        uint64_t signs_of_life, echoes;
        uint64_t lost_usec; /* since when there has been neither */
        uint64_t lost_count; /* their sum then */
        uint64_t isolated_usec; /* since when this host has had reason to think that the fault is its own */
        uint64_t claim_usec; /* since when this host has claimed the power-off */

        bool is_switching; /* a POWER_JOB_OFF has not replied yet */
        uint64_t earlier_command_usec; /* commanded_usec of its device before that job */
        size_t n_failed_offs; /* since the peer was lost */
        bool has_tried_on;

        PowerView view; /* the peer's latest */
        uint64_t view_asked_usec; /* that view is newer than this time, at which an answered PING was sent */
} PeerPower;
