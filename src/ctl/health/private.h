/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shared by health*.c. */

#include "health/health.h"
#include "policy/settings.h"
#include "util/group-file.h"

#include <limits.h>

/* A reply from the system bus. Both fields are empty if none arrived. */
typedef struct BusReply {
        sd_bus_message *message;
        sd_bus_error error;
} BusReply;

typedef struct HealthGroup {
        const char *name;
        bool has_network_sources, has_guest_sources;
} HealthGroup;

/* An entry of "findings" in the reply to GetHealth. */
typedef struct Finding {
        const char *id, *subject, *detail, *hint;
} Finding;

/* An entry of "executor" in that reply. */
typedef struct HealthProperty {
        const char *key, *value;
} HealthProperty;

/* An entry of the reply to GetVerdicts. */
typedef struct SiteVerdict {
        const char *host, *state;
        json_object *document; /* NULL unless a valid one has arrived */
} SiteVerdict;

typedef struct HealthStorage {
        sd_bus *bus;
        bool wants_verdicts;
        BusReply units, status_text, health, peers;
        SiteVerdict *verdicts;
        size_t n_verdicts;
        Settings *settings; /* NULL if they are invalid */
        const char *unit_state, *status; /* of the executor; "" if unknown */
        char host[HOST_NAME_MAX + 1];
        GroupFiles files;
        HealthProperty *properties;
        size_t n_properties;
        HealthGroup *groups;
        size_t n_groups;
} HealthStorage;

/* bus.c */

void bus_reply_done(BusReply *r);
/* For synchronous calls. NULL if there is no bus. */
sd_bus *health_open_bus(void);
/* Asks systemd and the executor in parallel, and fills in the replies, unit_state and status. Fails only without a bus. */
int health_query(HealthStorage *s, uint64_t timeout_usec);
/* True if the name of an active socket of fence-virt begins like this. */
bool health_has_active_unit(HealthStorage *s, const char *prefix);
/* Iterates over the failed units of fence-virt. Start with *started = false; returns NULL at the end. */
const char *health_next_failed_unit(HealthStorage *s, bool *started);
/* The last ERRNO= that a service has sent to systemd, or 0. */
int health_service_errno(const Health *h, const char *unit);

/* findings.c */

void health_add_executor_problem(Health *h, int bus_error);
void health_add_listener_problem(Health *h);
void health_add_unit_problems(Health *h);
void health_add_finding(Health *h, const Finding *finding);

/* Warns of the members on other hosts that resemble a domain in no group, and clears the suggestion of the others. */
void health_check_elsewhere(Health *h);
/* The sentence for HealthMember.reason, from the cause and detail of GetHealth. The caller frees it. */
char *health_member_reason(const HealthMember *member);
void health_add_member_problems(Health *h);
/* Call it after the findings have been added. */
void health_add_host_problems(Health *h);

/* requesters.c */

/* True if this host accepts keys over TCP or multicast. */
bool health_has_network(const Health *h);
/* Reports disconnected channels, and marks the members that no requester could fence, because none can reach a listener. */
void health_check_requesters(Health *h);
/* The same once the mute members of the peers are known. */
void health_check_site_requesters(Health *h, bool a_peer_has_network);
/* Warns of groups that allow less than a cluster needs. */
void health_check_groups(Health *h);

/* own-state.c */

void health_add_own_state(Health *h);
/* The other problems of a removed host follow from that, and their cures do not apply. */
void health_reduce_to_removal(Health *h);
/* Replaces the advice to confirm a host as off where that host still answers. */
void health_probe_lost_hosts(Health *h);

/* site.c */

/* Borrows the host and the state. */
void health_add_verdict(Health *h, const char *host, const char *state, const char *text);
bool health_peer_has_removed_key(const Health *h, const char *host, const char *key);
/* Adds what the peers have found to a complete model of this host, and replaces its verdict. */
void health_combine_site(Health *h);

/* held.c: these read the files of this host. */

void health_add_held_starts(Health *h);
/* Marks the stopped members that have migrated to an unknown host. Call it before their reasons are set. */
void health_check_departures(Health *h);

/* quiet.c: likewise. */

void health_check_quiet(Health *h);
