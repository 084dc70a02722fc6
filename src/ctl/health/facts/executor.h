/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor's replies to GetHealth and GetVerdicts; see org.fencevirt1(5). A word of a later release is OTHER, and is kept as text. */

#include "gate/maintenance.h"
#include "ipc/health-protocol.h"
#include "ipc/power-protocol.h"
#include "policy/settings.h"
#include "problems/problem-keys.h"

#include <json-c/json.h>

typedef enum CallResult {
        CALL_FAILED = 0, /* also in time */
        CALL_NO_NAME, /* the executor is not on the bus */
        CALL_BUSY,
        CALL_ANSWERED,
} CallResult;

typedef enum HealthAnswer { HEALTH_UNKNOWN = 0, HEALTH_NO, HEALTH_YES } HealthAnswer;

typedef struct MemberAnswer {
        MemberState state;
        HealthAnswer fenceable; /* an off request would succeed now */
        HealthAnswer fenceable_if_crashed; /* and also after the domain has stopped by itself */
        HealthAnswer fenceable_if_host_dies; /* and also, without an operator, after its host has failed */
        MemberCause cause; /* why the first of these is not HEALTH_YES */
        const char *detail;
} MemberAnswer;

typedef struct HealthGroup {
        const char *name;
        bool has_network_sources, has_guest_sources;
} HealthGroup;

typedef enum PowerDeviceState {
        POWER_DEVICE_OTHER = 0,
        POWER_DEVICE_UNCHECKED,
        POWER_DEVICE_WORKING,
        POWER_DEVICE_FAILING,
        POWER_DEVICE_DISABLED,
        _POWER_DEVICE_STATE_MAX,
} PowerDeviceState;

typedef struct HealthDevice {
        const char *agent;
        PowerDeviceState state;
        const char *problem; /* why it is failing or disabled */
        bool may_power_off;
        HealthAnswer tested; /* by a real power-off */
        bool needs_test; /* only that enables it again */
        const char *state_text;
} HealthDevice;

typedef enum PeerState {
        PEER_OTHER = 0,
        PEER_UP,
        PEER_UNRESPONSIVE,
        PEER_DOWN,
        PEER_MAINTENANCE,
        _PEER_STATE_MAX,
} PeerState;

/* What happens if a host is lost. */
typedef enum IfLost {
        IF_LOST_NOT_SAID = 0, /* without peers */
        IF_LOST_OTHER,
        IF_LOST_NEEDS_PERSON,
        IF_LOST_READ_POWER,
        IF_LOST_POWER_OFF,
        IF_LOST_PACEMAKER,
        _IF_LOST_MAX,
} IfLost;

/* What the executor knows about a peer that does not answer. */
typedef enum Silence {
        SILENCE_OTHER = 0,
        SILENCE_WRONG_KEY,
        SILENCE_INCOMPATIBLE,
        SILENCE_OWN_TRANSPORT,
        SILENCE_CONNECTED,
        SILENCE_NO_EXECUTOR,
        SILENCE_MAINTENANCE, /* it is in maintenance, but does not count as down */
        SILENCE_ANSWERS,
        SILENCE_HAS_POWER,
        SILENCE_UNLISTED,
        SILENCE_SILENT,
        _SILENCE_MAX,
} Silence;

typedef struct HealthHost { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        const char *name;
        PeerState state;
        bool local;
        IfLost if_lost;
        const char *why; /* the cause of NEEDS_PERSON or READ_POWER, or what a power-off waits for */
        bool needs_device; /* the remedy is a power device */
        HealthDevice devices[POWER_DEVICES_MAX]; /* that this host has for it */
        size_t n_devices;
        const char *switching; /* "off" or "on" while this host repeats that command; else "" */
        const char *switch_error; /* of its last attempt, or "" */
        bool has_device_failed; /* since the loss, or it has refused the last power-off */
        Silence silence;
        const char *state_text, *if_lost_text;
        HealthAnswer ready; /* by its own examination. Only in a Health */
} HealthHost;

typedef struct Finding {
        ProblemKey kind;
        const char *subject, *detail, *hint;
        const struct LibvirtDaemon
                *daemon; /* if the subject is a libvirt of this host that does not answer */
        const char *id; /* for PROBLEM_UNKNOWN */
} Finding;

typedef enum VerdictDelivery { VERDICT_IS_MISSING = 0, VERDICT_HAS_ARRIVED } VerdictDelivery;

typedef struct SiteVerdict {
        const char *host;
        VerdictDelivery delivery;
        json_object *document; /* NULL unless a valid one has arrived */
} SiteVerdict;

typedef enum StartGate {
        START_GATE_NONE = 0,
        START_GATE_OPEN,
        START_GATE_CLOSED,
        _START_GATE_MAX
} StartGate;

typedef enum FenceWait {
        WAIT_OTHER = 0,
        WAIT_ANSWER,
        WAIT_LOOKUP,
        WAIT_OPERATION,
        WAIT_PROOF,
        _FENCE_WAIT_MAX,
} FenceWait;

/* An off or reboot request that this host has received, and not answered yet. */
typedef struct WaitingFence {
        const char *requester, *action, *target;
        FenceWait wait;
        const char *wait_text;
        const char *backend; /* for which it waits, or "" */
        uint64_t
                since_usec; /* CLOCK_REALTIME. gather_waiting() goes back to the first of the attempts that have failed */
        const char *since_text;
} WaitingFence;

/* Without an answer, there are no groups, findings and peers. */
typedef struct ExecutorFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        CallResult call;
        const char *error; /* of the call or the bus, or NULL */
        const char *rejection; /* why it cannot start, by its unit's status line; or NULL */
        const char *host; /* the name of this host */
        BackendKind backend; /* BACKEND_AUTO if it is unknown */
        const char *backend_text;
        StartGate gate;
        uint64_t loaded_usec; /* when it last loaded its configuration (CLOCK_REALTIME), or 0 */
        uint64_t paused_until_usec; /* the end of the pause of the power-off (CLOCK_REALTIME), or 0 */
        const char *paused_until_text;
        Maintenance maintenance; /* without an answer, from its record */
        const char *maintenance_since_text; /* NULL if that is unknown */
        size_t n_foreign_nodes; /* in the guests' clusters: physical nodes, and guests of independent hosts */
        WaitingFence *waiting;
        size_t n_waiting;
        HealthHost *hosts; /* this host first, also without an answer */
        size_t n_hosts;
        HealthGroup *groups;
        size_t n_groups;
        Finding *findings;
        size_t n_findings;
        CallResult verdicts_call;
        SiteVerdict *verdicts;
        size_t n_verdicts;
} ExecutorFacts;

/* The words on the bus, in JSON and in the metrics. */
extern const char *const power_device_state_names[_POWER_DEVICE_STATE_MAX];
extern const char *const peer_state_names[_PEER_STATE_MAX];
extern const char *const if_lost_names[_IF_LOST_MAX];
extern const char *const start_gate_names[_START_GATE_MAX];

static inline bool health_device_is_untested(const HealthDevice *device) {
        return device->may_power_off && device->tested == HEALTH_NO && device->state == POWER_DEVICE_WORKING;
}

static inline bool health_host_is_up(const HealthHost *host) {
        return host->state == PEER_UP;
}

static inline bool health_host_is_lost(const HealthHost *host) {
        return !host->local && host->state == PEER_UNRESPONSIVE;
}

static inline bool health_host_is_down(const HealthHost *host) {
        return host->state == PEER_DOWN ||
               (host->state == PEER_MAINTENANCE && host->silence != SILENCE_MAINTENANCE);
}

/* NULL if there is none. A subject that is NULL matches any. */
const Finding *executor_find_finding(const ExecutorFacts *e, ProblemKey kind, const char *subject);
const HealthHost *executor_find_peer(const ExecutorFacts *e, const char *name);
const HealthGroup *executor_find_group(const ExecutorFacts *e, const char *name);
const SiteVerdict *executor_find_verdict(const ExecutorFacts *e, const char *host);
/* The later of `usec` and the last fence of that domain that a peer has reported. */
uint64_t executor_last_fence(const ExecutorFacts *e, const char *uuid, uint64_t usec);
size_t executor_count_hosts_up(const ExecutorFacts *e);
size_t executor_count_hosts_lost(const ExecutorFacts *e);
/* As the executor counts it: one of two hosts is a majority. */
bool executor_has_majority(const ExecutorFacts *e);
/* It has lost a peer, and no other is up or counts as down. */
bool executor_has_lost_all_peers(const ExecutorFacts *e);

/* The document in a peer's text, or NULL if that is not valid. The caller releases it. */
json_object *verdict_parse(const char *text);
