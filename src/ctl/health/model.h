/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The health model: whether each group member could be fenced, and what prevents it. health.h builds it. */

#include "health/problem.h"
#include "ipc/power-protocol.h"

#include <systemd/sd-bus.h>

/* Leaves time to read the journal within three seconds. */
#define HEALTH_TIMEOUT_USEC     (2300 * USEC_PER_MSEC)
#define HEALTH_TIMEOUT_MAX_USEC (60 * USEC_PER_SEC)

typedef enum HealthAnswer { HEALTH_UNKNOWN = 0, HEALTH_NO, HEALTH_YES } HealthAnswer;

/* All strings are borrowed from the Health, and are never NULL. Unknown ones are "". */
typedef struct HealthMember { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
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

/* Only one cause is named, but a transient domain may have this one too. */
static inline bool health_member_has_shared_storage(const HealthMember *member) {
        return streq(member->cause, "shared-storage") ||
               (streq(member->cause, "transient") && member->detail[0]);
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

typedef struct HealthHost { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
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
        const char *
                silence; /* what the executor knows about it if it does not answer, as in org.fencevirt1(5) */
} HealthHost;

#define COROSYNC_UNIT "corosync.service"

/* Peers and scripts take a first line that starts with "Ready" for the exit status 0. */
#define STATUS_LIMITED "Ready, but "

enum { HEALTH_TRANSPORTS_MAX = 6 };

typedef struct Health {
        bool ready; /* every member can be fenced, and no host has a failure */
        bool executor_answered; /* otherwise there are no members and no peers */
        bool may_need_reload; /* a file of corosync has changed, and nothing shows that it has loaded it */
        char *summary; /* one line, which starts with "Ready:", STATUS_LIMITED or STATUS_NOT_READY */
        const char *host; /* the name of this host */
        const char *backend; /* as in Backend=, never "auto"; "" if unknown */
        const char *gate; /* this host's start gate: "open", "closed", or "" if it has none */
        const char *
                starter; /* the unit that the executor needs for starts; "" for an old one, which needs none */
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

/* It is ready, and no warning has a Limit. */
static inline bool health_is_fully_ready(const Health *h) {
        return h->ready && !starts_with(h->summary, STATUS_LIMITED);
}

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

/* A domain is a member once for each of its groups. */
static inline bool health_member_is_repeated(const Health *h, const HealthMember *member) {
        for (const HealthMember *earlier = h->members; earlier < member; earlier++)
                if (streq(earlier->uuid, member->uuid))
                        return true;
        return false;
}

/* It runs on this host, or is stopped and belongs to it. */
static inline bool health_member_is_here(const Health *h, const HealthMember *member) {
        return h->n_hosts <= 1 || streq(member->host, h->host);
}

static inline bool health_host_is_up(const HealthHost *host) {
        return streq(host->state, "up");
}

static inline size_t health_count_hosts_up(const Health *h) {
        size_t n = 0;

        for (size_t i = 0; i < h->n_hosts; i++)
                n += health_host_is_up(&h->hosts[i]);
        return n;
}

static inline bool health_host_is_lost(const HealthHost *host) {
        return !host->local && streq(host->state, "unresponsive");
}

static inline size_t health_count_unresponsive(const Health *h) {
        size_t n = 0;

        for (size_t i = 0; i < h->n_hosts; i++)
                n += health_host_is_lost(&h->hosts[i]);
        return n;
}

static inline bool health_host_is_down(const HealthHost *host) {
        return streq(host->state, "down") || streq(host->state, "maintenance");
}

static inline bool health_host_needs_person(const HealthHost *host) {
        return streq(host->if_lost, "needs-person");
}
