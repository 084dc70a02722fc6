/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The part of a peer's state that power-rules.h works on. Times are CLOCK_BOOTTIME; 0 is "never". */

#include "corosync-conf.h"
#include "peers/clocks.h"
#include "power-protocol.h"

/* What was known of the peer when a reading began. The reading is void once any of it has changed. */
typedef struct PowerTicket {
        uint64_t epoch, signs_of_life, began_usec;
} PowerTicket;

/* See PowerReply. */
typedef struct PowerReading {
        uint64_t digest;
        DevicePower power;
        ProbeResult probe;
        bool may_power_off;
        PowerTicket ticket;
        uint64_t ended_usec;
} PowerReading;

typedef struct PowerDevice {
        uint64_t
                verified; /* stored: the digest with which it said "on", and the probe was answered, while the peer was up */
        uint64_t disabled; /* stored: the digest with which it said "off" while the peer was up */
        PowerReading reading; /* the last one while the peer was lost */
        bool found_off; /* it has said "off" since the peer was lost, and not "on" after that */
} PowerDevice;

/* These values are wire numbers. */
typedef enum PowerViewFlags {
        VIEW_HEARS = 1 << 0, /* the sender has a sign of life from that host */
        VIEW_CLAIMS = 1 << 1, /* it waits for its turn to power that host off */
        VIEW_SPENT = 1 << 2, /* it has done so in this epoch, or in the last ten minutes */
        VIEW_READS = 1 << 3, /* for the status only: it could read that host's power */
        VIEW_SWITCHES = 1 << 4, /* likewise, and cut it */
} PowerViewFlags;

/* What a host tells its peers about each of them, in every PING and PONG. */
typedef struct PowerView {
        uint32_t n;
        struct {
                uint32_t node, flags;
        } hosts[NODES_MAX];
} PowerView;

typedef struct PeerPower {
        PowerDevice devices[POWER_DEVICES_MAX];
        uint64_t off_epoch, off_usec; /* stored: of this host's last power-off of the peer */
        Clocks clocks; /* stored until this host reboots: from the best round trip */
        uint64_t clocks_boot; /* likewise: the peer's boot ID then */

        uint64_t signs_of_life; /* only its changes matter */
        uint64_t lost_usec; /* since when there has been none */
        uint64_t lost_signs; /* signs_of_life then */
        uint64_t claim_usec; /* since when this host has claimed the power-off */
        size_t n_revoked; /* power-offs that failed since the peer was lost */

        PowerView view; /* the peer's latest */
        uint64_t view_asked_usec; /* that view is newer than this time, at which an answered PING was sent */
} PeerPower;
