/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The health model: whether each group member could be fenced, and what prevents it. The executor computes it by a dry
 * run of an off request for every member (GetHealth in org.fencevirt1(5)); this adds the state of the units and channels,
 * and the cause and cure of each problem. status, doctor, test and metrics are views of it.
 *
 *   problem ID              subject         meaning
 *   executor-not-running    the unit        also: the system bus does not answer
 *   executor-not-answering  the unit        it hangs, is busy, or is of an older release
 *   no-listener             ""
 *   configuration-rejected  ""              the cause is FILE:LINE: MESSAGE
 *   configuration-outdated  ""              the files have changed since they were loaded
 *   no-groups               ""
 *   no-domains              ""              Default=allow, and the backend shows no domain
 *   no-keys                 ""              a warning
 *   key-missing             the key         named in Sources=
 *   no-requester            the group       neither a member nor a source can send a request
 *   backend-unreachable     its address     the cause is its last error
 *   backend-timeout         its address     it did not answer within the timeout
 *   backend-read-only       its address     lookups work, but it cannot stop a domain
 *   member-absent           the member      as written in Members=
 *   member-ambiguous        the domain
 *   member-denied           the domain      by Never= or Actions=
 *   member-denied-by-peer   the domain      the groups of its host do not allow it
 *   member-state-unknown    the domain      the backend cannot tell whether it runs
 *   member-unreachable      ""              names the members that depend on a host that does not answer
 *   member-ungated          the domain      a host that is down has not declared it
 *   shared-storage          ""              names the domains that cannot be confirmed off; a warning while they run
 *   never-unmatched         the entry       of Never=; a warning
 *   peer-unreachable        the host
 *   peer-down               the host        a warning
 *   peer-warning            the host        the failure of that host could not be confirmed automatically
 *   loss-needs-person       the host        a warning; "" if it names several hosts
 *   power-device-failing    its host        a warning
 *   power-device-disabled   its host        a warning, which doctor makes a failure
 *   groups-differ           the host
 *   gate-closed             this host
 *   hook-inactive           the hook script
 *   states-not-saved        this host
 */

#include "base.h"
#include "hook-state.h"
#include "power-protocol.h"
#include "problem.h"

#include <json-c/json.h>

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
        const char *cause, *detail, *reason;
        const char *nearest; /* for an absent member: the most similar name of a domain */
} HealthMember;

typedef struct HealthDevice {
        const char *agent;
        const char *state; /* "unchecked", "working", "failing" or "disabled" */
        const char *problem; /* why it is failing or disabled */
        bool may_power_off;
} HealthDevice;

typedef struct HealthHost {
        const char *name;
        const char *state; /* "up", "unresponsive", "down" or "maintenance" */
        bool local;
        /* "needs-person", "read-power", "power-off" or "pacemaker"; "" without peers, or if the executor does not say */
        const char *if_lost;
        const char *why; /* the cause of the first two */
        bool needs_device; /* the remedy is a power device */
        HealthDevice devices[POWER_DEVICES_MAX]; /* that this host has for it */
        size_t n_devices;
} HealthHost;

enum { HEALTH_TRANSPORTS_MAX = 6 };

typedef struct Health {
        bool ready; /* every member can be fenced, and no problem is a failure */
        bool executor_answered; /* otherwise there are no members and no peers */
        char *summary; /* one line; starts with "Ready" if ready */
        const char *host; /* the name of this host */
        const char *backend; /* as in Backend=, never "auto"; "" if unknown */
        const char *gate; /* this host's start gate: "open", "closed", or "" if it has none */
        const char *transports
                [HEALTH_TRANSPORTS_MAX]; /* "serial", "vsock", "tcp", "multicast", "corosync", "AMQP" */
        size_t n_transports;
        bool knows_transports; /* systemd has answered */
        HealthHost *hosts; /* this host first */
        size_t n_hosts;
        HealthMember *members; /* sorted by group and name; a domain has an entry for each of its groups */
        size_t n_members;
        Problems problems;
        struct HealthStorage *storage; /* owns the strings */
} Health;

/* Returns within the timeout, whatever hangs. A dead executor, bus or backend is a problem in *ret, not an error. Logs
 * nothing. -EACCES: polkit denies the caller org.fencevirt1.explain. */
int health_load(uint64_t timeout_usec, Health *ret);
/* The same, assuming that requests reach the executor. */
int health_load_executor(uint64_t timeout_usec, Health *ret);
void health_done(Health *h);

bool health_has_transport(const Health *h, const char *transport);
/* TCP or multicast. */
bool health_has_ip_listener(const Health *h);

/* Adds "hook-inactive", for any state but HOOK_ACTIVE. */
void health_add_hook_problem(Problems *problems, HookState state);

/* Option.parse for --timeout=SECONDS. value is a uint64_t of microseconds. */
int health_parse_timeout(const char *text, void *value);

/* Reports an error of health_load() with output_error(). */
int health_report_error(int error, bool json);

bool health_host_is_up(const HealthHost *host);
/* Or in maintenance. */
bool health_host_is_down(const HealthHost *host);
bool health_host_needs_person(const HealthHost *host);
/* if_lost and its cause, in words. The caller frees it. */
char *health_host_outlook(const HealthHost *host);

/* The "hosts" array of the JSON documents. */
json_object *health_hosts_to_json(const Health *h);
