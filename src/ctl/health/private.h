/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shared by health*.c. */

#include "health/health.h"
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

typedef struct HealthStorage {
        sd_bus *bus;
        BusReply units, status_text, health;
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
/* Reports disconnected channels, and marks the members that no requester could fence, because none can reach a listener. */
void health_check_requesters(Health *h);
/* Warns of the members on other hosts that resemble a domain in no group, and clears the suggestion of the others. */
void health_check_elsewhere(Health *h);
/* The sentence for HealthMember.reason, from the cause and detail of GetHealth. The caller frees it. */
char *health_member_reason(const HealthMember *member);
void health_add_member_problems(Health *h);
/* Call it after the findings have been added. */
void health_add_host_problems(Health *h);

/* held.c: these read the files of this host. */

void health_add_held_starts(Health *h);
/* Marks the stopped members that have migrated to an unknown host. Call it before their reasons are set. */
void health_check_departures(Health *h);
