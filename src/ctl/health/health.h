/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The health model: whether each group member could be fenced, and what prevents it. The executor computes it by a dry
 * run of an off request for every member (GetHealth in org.fencevirt1(5)); this adds the state of the units and channels,
 * and the cause and cure of each problem. status, doctor, test and metrics are views of it. */

#include "gate/held-start.h"
#include "health/problem.h"
#include "ipc/power-protocol.h"
#include "journal/history.h"

#include <stdio.h>
#include <systemd/sd-bus.h>

/* Leaves time to read the journal within three seconds. */
#define HEALTH_TIMEOUT_USEC     (2300 * USEC_PER_MSEC)
#define HEALTH_TIMEOUT_MAX_USEC (60 * USEC_PER_SEC)

typedef enum HealthAnswer { HEALTH_UNKNOWN = 0, HEALTH_NO, HEALTH_YES } HealthAnswer;

/* All strings are borrowed from the Health, and are never NULL. Unknown ones are "". */
typedef struct HealthMember {
        const char *group; /* "" with Default=allow, which covers all domains */
        const char *name; /* of the domain; as written in Members= if there is none */
        const char *uuid;
        const char *node; /* from Nodes= */
        const char *host; /* where it runs, or was last known to; else a host that defines it */
        const char *state; /* "on", "off", "unknown" or "absent" */
        HealthAnswer fenceable; /* an off request would succeed now */
        HealthAnswer fenceable_if_crashed; /* and also after the domain has stopped by itself */
        HealthAnswer fenceable_if_host_dies; /* and also, without an operator, after its host has failed */
        /* Why the first of these answers is not HEALTH_YES: as in org.fencevirt1(5), or "no-requester"; and as a sentence */
        const char *cause, *detail;
        char *reason;
        const char *nearest; /* for an absent member: the most similar name of a domain */
        bool is_mute; /* it runs, but without a connected channel or another way for its host to identify it */
} HealthMember;

/* It is not on this host, as AllowAbsent= permits. */
static inline bool health_member_is_elsewhere(const HealthMember *member) {
        return member->cause && streq(member->cause, "elsewhere");
}

typedef struct HealthDevice {
        const char *agent;
        const char *state; /* "unchecked", "working", "failing" or "disabled" */
        const char *problem; /* why it is failing or disabled */
        bool may_power_off;
        HealthAnswer tested; /* by a real power-off */
        bool needs_test; /* only that enables it again */
} HealthDevice;

static inline bool health_device_is_untested(const HealthDevice *device) {
        return device->may_power_off && device->tested == HEALTH_NO && streq(device->state, "working");
}

typedef struct HealthHost {
        const char *name;
        const char *state; /* "up", "unresponsive", "down" or "maintenance" */
        bool local;
        /* "needs-person", "read-power", "power-off" or "pacemaker"; "" without peers, or if the executor does not say */
        const char *if_lost;
        const char *why; /* the cause of the first two, or what a power-off waits for */
        bool needs_device; /* the remedy is a power device */
        HealthDevice devices[POWER_DEVICES_MAX]; /* that this host has for it */
        size_t n_devices;
        const char *switching; /* "off" or "on" while this host repeats that command; else "" */
        const char *switch_error; /* of its last attempt, or "" */
        HealthAnswer ready; /* by its own examination */
} HealthHost;

typedef struct Transport {
        const char *name, *unit;
        bool has_port;
} Transport;

#define COROSYNC_UNIT "corosync.service"

enum { HEALTH_TRANSPORTS_MAX = 6 };
extern const Transport health_transports[HEALTH_TRANSPORTS_MAX];

typedef struct Health {
        bool ready; /* every member can be fenced, and no host has a failure */
        bool executor_answered; /* otherwise there are no members and no peers */
        bool may_need_reload; /* a file of corosync has changed, and nothing shows that it has loaded it */
        char *summary; /* one line, which starts with "Ready" or "Not ready" */
        const char *host; /* the name of this host */
        const char *backend; /* as in Backend=, never "auto"; "" if unknown */
        const char *gate; /* this host's start gate: "open", "closed", or "" if it has none */
        const char *transports[HEALTH_TRANSPORTS_MAX]; /* the names of the active ones */
        size_t n_transports;
        HealthHost *hosts; /* this host first */
        size_t n_hosts;
        HealthMember *members; /* sorted by group and name; a domain has an entry for each of its groups */
        size_t n_members;
        Problems problems;
        sd_bus *bus; /* NULL unless systemd has answered: each further call would wait for its timeout */
        struct HealthStorage *storage; /* owns the strings */
} Health;

/* Returns within the timeout, whatever hangs. A dead executor, bus or backend is a problem in *ret, not an error. Logs
 * nothing. -EACCES: polkit denies the caller org.fencevirt1.explain. */
int health_load(uint64_t timeout_usec, Health *ret);
/* The same without what the peers find on themselves. */
int health_load_host(uint64_t timeout_usec, Health *ret);
/* Likewise, and assuming that requests reach the executor. */
int health_load_executor(uint64_t timeout_usec, Health *ret);
void health_done(Health *h);

/* What a model of health_load_host() tells the peers. The caller releases it. */
json_object *health_own_verdict(const Health *h);
/* It belongs to the verdict. */
const char *health_verdict_text(json_object *verdict);

/* True if corosync was stopped on this host, which has closed its gate for that. */
bool health_has_left_cluster(void);

static inline bool health_has_transport(const Health *h, const char *transport) {
        for (size_t i = 0; i < h->n_transports; i++)
                if (streq(h->transports[i], transport))
                        return true;
        return false;
}

static inline bool health_has_ip_listener(const Health *h) {
        return health_has_transport(h, "tcp") || health_has_transport(h, "multicast");
}

static inline bool health_backend_is_engine(const Health *h) {
        return streq(h->backend, "ovirt") || streq(h->backend, "rhevm");
}

/* The number of members, from the one at this index on, that are in the same group. */
static inline size_t health_group_size(const Health *h, size_t first) {
        size_t end = first;

        while (end < h->n_members && streq(h->members[end].group, h->members[first].group))
                end++;
        return end - first;
}

/* True if the running domain lacks the channel of its definition, and cannot get it before a power-off. */
bool health_channel_awaits_power_off(const char *name);

/* One entry for each member, which the caller frees. Members that were not looked up by the deadline show no activity. */
MemberHistory *health_load_history(const Health *h, uint64_t deadline_usec);

/* Option.parse for --timeout=SECONDS. value is a uint64_t of microseconds. */
int health_parse_timeout(const char *text, void *value);

/* Reports an error of health_load() with output_error(). */
int health_report_error(int error, bool json);

static inline bool health_host_is_up(const HealthHost *host) {
        return streq(host->state, "up");
}

static inline size_t health_count_hosts_up(const Health *h) {
        size_t n = 0;

        for (size_t i = 0; i < h->n_hosts; i++)
                n += health_host_is_up(&h->hosts[i]);
        return n;
}

static inline bool health_host_is_down(const HealthHost *host) {
        return streq(host->state, "down") || streq(host->state, "maintenance");
}

static inline bool health_host_needs_person(const HealthHost *host) {
        return streq(host->if_lost, "needs-person");
}

/* if_lost and its cause, in words. The caller frees it. */
char *health_host_outlook(const HealthHost *host);

/* What a held start waits for, as a clause. The caller frees it. */
char *health_held_reason(const HeldStart *held, bool gate_is_closed);
/* "restart" or "autostart" */
const char *health_held_kind(const HeldStart *held);
/* False for the record of a request that is still waiting for the start, and for one that has ended. */
bool health_start_is_held(const HeldStart *held);

/* HEALTH_UNKNOWN is null. */
void health_put_answer(json_object *parent, const char *key, HealthAnswer answer);
/* The "hosts" array of the JSON documents. */
json_object *health_hosts_to_json(const Health *h);

/* Writes text that is valid both as OpenMetrics and in Prometheus' text format; see fence-virt-metrics(8). */
void metrics_write(FILE *f, const Health *h, const MemberHistory *history, uint64_t now_usec);

/* The state of a systemd unit. All false if systemd does not answer. */
typedef struct UnitState {
        bool exists, masked, enabled, active, inactive, failed;
        uint64_t active_since_usec; /* its last start in this boot (CLOCK_REALTIME), or 0 */
} UnitState;

UnitState health_unit_state(const Health *h, const char *unit);

typedef struct ListenAddress {
        char host[64]; /* such as "::" or "225.0.0.12" */
        unsigned port;
} ListenAddress;

/* The first IP address of a socket unit. False if there is none. */
bool health_socket_address(const Health *h, const char *unit, ListenAddress *ret);

/* How a guest without a channel reaches this host. */
typedef struct NetworkEndpoint {
        enum { ENDPOINT_TCP, ENDPOINT_MULTICAST, ENDPOINT_VSOCK } transport;
        ListenAddress address; /* of the first two */
        bool is_wildcard;
} NetworkEndpoint;

/* The first of these transports that listens; TCP if none does, because "add" then advises to enable it. */
NetworkEndpoint health_network_endpoint(void);
