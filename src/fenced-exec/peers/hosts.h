/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The peers of this host: their states, their inventory, and a backend for each. */

#include "gate/maintenance.h"
#include "identity/keyring.h"
#include "peers/link/cluster-config.h"
#include "peers/link/message.h"
#include "peers/peer-backend.h"
#include "request/pipeline.h"

typedef struct Hosts Hosts;

typedef struct HostsPaths {
        const char *link; /* the socket of fenced-cluster or fenced-amqp */
        const char *outage; /* that of fenced-outage; NULL with AMQP */
        const char *enabled; /* exists if the socket unit of the link is enabled */
        StateDir state_dir, run_dir, gate_dir,
                hook_dir; /* DIR_EXEC_STATE, DIR_EXEC_RUN, DIR_GATE and DIR_HOOK_RUN */
        const char *power, *power_conf; /* the socket of fenced-power, and its configuration; may be NULL */
        const char *verdict; /* the socket of fence-virt-verdict@.service; may be NULL */
} HostsPaths;

/* Borrows the dispatcher and the paths. Takes over the cluster, also if it fails. hosts_configure() must follow.
 * This, that first hosts_configure(), hosts_remove_gate() and hosts_free() wait for the disk. Nothing else does. */
int hosts_new(Dispatcher *dispatcher, const HostsPaths *paths, Cluster *cluster, Hosts **ret);
/* Remaining references to a peer's backend find it unreachable. */
Hosts *hosts_free(Hosts *hosts);
DEFINE_CLEANUP(Hosts *, hosts_free)

/* Adopts the node list and the key of this cluster. False unless cluster_has_same_link(); that needs a new Hosts. */
bool hosts_set_nodes(Hosts *hosts, Cluster *c);
/* Applies the node list and the dispatcher's rules, and sets the dispatcher's backends. */
void hosts_configure(Hosts *hosts);

/* This host stops using peers. Tells them that it has no start gate any more (hosts may be NULL). The declaration stays in
 * force whenever a socket is enabled. */
void hosts_remove_gate(Hosts *hosts, const HostsPaths *cluster, const HostsPaths *amqp);

/* A lifecycle event of a local domain, as for inventory_event(). NULL: events may have been missed. */
void hosts_domain_changed(Hosts *hosts, const WorkerRecord *record);

/* For the status line: why the start gate is closed, and what would prevent recovery from a host failure. "" for nothing. */
const char *hosts_gate_reason(const Hosts *hosts);
const char *hosts_warning(const Hosts *hosts);

/* hosts-health.c and power/outlook.c: describe the hosts for the health model. Strings are valid until the event loop continues. */

typedef enum Answer { ANSWER_UNKNOWN = 0, ANSWER_NO, ANSWER_YES } Answer;

typedef struct PeerHealth {
        const char *name;
        const char *state; /* as in fence-virtctl host */
        const char *evidence; /* why it is down, or "" */
        const char *warning; /* or "" */
        const char
                *silence; /* what is known about it if it does not answer; org.fencevirt1(5) has the words */
        const Digests *groups; /* from its reply to the last survey */
        bool must_stay_off; /* a confirmation counts that its start gate does not back */
} PeerHealth;

/* False if the node is not a peer. */
bool hosts_peer_health(const Hosts *hosts, uint32_t node, PeerHealth *ret);

/* NULL if the transport has not told this host which node it is. */
const char *hosts_own_name(const Hosts *hosts);
/* "open", "closed", or "" without a start gate. */
const char *hosts_gate_state(const Hosts *hosts);
const Maintenance *hosts_maintenance(const Hosts *hosts);
bool hosts_save_failed(const Hosts *hosts);
/* What is wrong with corosync's configuration although the hosts are connected, with the remedy; or NULL. */
const char *hosts_objection(const Hosts *hosts);

/* Whether a failure of this node would be confirmed without an operator. node: INVENTORY_LOCAL for this host. *ret_why
 * explains any answer but ANSWER_YES. */
Answer hosts_confirms_failure(const Hosts *hosts, uint32_t node, const char **ret_why);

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
        DEVICE_STATE_DISABLED, /* it said "off" while the host was up, or has not passed its real test */
} DeviceState;

typedef struct DeviceHealth {
        const char *agent;
        DeviceState state;
        bool may_power_off;
        bool is_tested; /* by a real power-off, and it has refused none since */
        bool needs_test; /* only that enables it again */
        const char *problem; /* with the remedy; "" unless it is failing or disabled */
        const char *obstacle; /* why it cannot power off although it may, with the remedy; or "" */
} DeviceHealth;

typedef struct LossOutlook {
        LossOutcome outcome;
        /* What keeps it from being LOSS_POWER_OFF or LOSS_PACEMAKER, or what the power-off of a lost host waits for; as a clause, or "" */
        const char *why;
        bool needs_device; /* the remedy is to set up a power device for it, on the other hosts */
        size_t n_devices; /* that this host has for that peer; 0 for this host itself */
        DeviceHealth devices[POWER_DEVICES_MAX];
        const char *switching; /* "off" or "on" while this host repeats that command; else "" */
        const char *switch_error; /* why its last attempt has failed, or "" */
        bool has_device_failed; /* since the loss, or it has refused the last power-off */
} LossOutlook;

/* node: INVENTORY_LOCAL for this host, which is judged by what its peers have said. */
LossOutlook hosts_loss_outlook(const Hosts *hosts, uint32_t node);

/* For how long the power-off stays paused on this host, or 0. */
uint64_t hosts_pause_left(const Hosts *hosts);

/* For a node that is down: true if that also proves that this domain is off there. */
bool hosts_down_covers(const Hosts *hosts, uint32_t node, const char *uuid);

/* hosts-keys.c */

/* Takes a reference to the guests' keys. */
void hosts_set_keyring(Hosts *hosts, Keyring *keyring);

typedef struct KeyDifference {
        const char *key; /* its name; for "hosts", ClusterKind.common */
        /* "missing": the peer has no key of that name. "different": it has only others. "legacy": either of those, for fence_virtd's key.
         * "next", "previous": it lacks that key of a rotation. "hosts": it has not taken the new key of the hosts */
        const char *kind;
} KeyDifference;

/* The keys that the policy uses, and that this peer would refuse according to its reply to the last survey. Returns
 * their number. */
size_t hosts_compare_keys(const Hosts *hosts, uint32_t node, KeyDifference ret[static KEY_DIGESTS_MAX]);
