/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Describes the hosts for the health model. Strings are valid until the event loop continues. */

#include "peers/group-digests.h"
#include "peers/hosts.h"

typedef enum Answer { ANSWER_UNKNOWN = 0, ANSWER_NO, ANSWER_YES } Answer;

typedef struct PeerHealth {
        const char *name;
        const char *state; /* as in fence-virtctl host */
        const char *evidence; /* why it is down, or "" */
        const char *warning; /* or "" */
        const GroupDigests *groups; /* from its reply to the last survey */
} PeerHealth;

/* False if the node is not a peer. */
bool hosts_peer_health(const Hosts *all, uint32_t node, PeerHealth *ret);

/* NULL if the transport has not told this host which node it is. */
const char *hosts_own_name(const Hosts *all);
/* "open", "closed", or "" without a start gate. */
const char *hosts_gate_state(const Hosts *all);
bool hosts_save_failed(const Hosts *all);

/* Whether a failure of this node would be confirmed without an operator. node: INVENTORY_LOCAL for this host. *ret_why
 * explains any answer but ANSWER_YES. */
Answer hosts_confirms_failure(const Hosts *all, uint32_t node, const char **ret_why);

/* What follows when a host is lost. */
typedef enum LossOutcome {
        LOSS_NEEDS_PERSON = 0,
        LOSS_READ, /* resolved if the host is off and a power device says so; a hang or a split needs a person */
        LOSS_POWER_OFF, /* resolved while a power device answers */
        LOSS_PACEMAKER, /* Pacemaker fences the host */
} LossOutcome;

typedef enum DeviceState {
        DEVICE_STATE_UNCHECKED = 0, /* the first check has not ended, or the host has not been up for one */
        DEVICE_STATE_WORKING,
        DEVICE_STATE_FAILING, /* it does not answer, belongs to another machine, or the probe does not work */
        DEVICE_STATE_DISABLED, /* it said "off" while the host was up */
} DeviceState;

typedef struct DeviceHealth {
        const char *agent;
        DeviceState state;
        bool may_power_off;
        const char *problem; /* with the remedy; "" unless it is failing or disabled */
} DeviceHealth;

typedef struct LossOutlook {
        LossOutcome outcome;
        const char *
                why; /* what keeps it from being LOSS_POWER_OFF or LOSS_PACEMAKER, as a clause without a remedy; else "" */
        bool needs_device; /* the remedy is to set up a power device for it, on the other hosts */
        size_t n_devices; /* that this host has for that peer; 0 for this host itself */
        DeviceHealth devices[POWER_DEVICES_MAX];
} LossOutlook;

/* node: INVENTORY_LOCAL for this host, which is judged by what its peers have said. */
LossOutlook hosts_loss_outlook(const Hosts *all, uint32_t node);

/* For a node that is down: true if that also proves that this domain is off there. */
bool hosts_down_covers(const Hosts *all, uint32_t node, const char *uuid);
