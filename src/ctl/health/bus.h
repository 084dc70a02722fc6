/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The client of systemd and of the executor. */

#include "health/storage.h"

typedef struct Transport {
        const char *name, *unit;
        bool has_port;
} Transport;

extern const Transport health_transports[HEALTH_TRANSPORTS_MAX];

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
/* The program of its first ExecStart=, or NULL. The caller frees it. */
char *health_service_program(const Health *h, const char *unit);

/* The state of a systemd unit. All false if systemd does not answer. */
typedef struct UnitState {
        bool is_known, exists, loaded, masked, enabled, active, inactive, failed;
        uint64_t active_since_usec; /* its last start in this boot (CLOCK_REALTIME), or 0 */
} UnitState;

UnitState health_unit_state(const Health *h, const char *unit);

typedef struct ListenAddress {
        char host[64]; /* such as "::" or "225.0.0.12" */
        unsigned port;
} ListenAddress;

/* The first IP address of a socket unit. False if there is none. */
bool health_socket_address(const Health *h, const char *unit, ListenAddress *ret);

typedef enum EndpointTransport { ENDPOINT_TCP, ENDPOINT_MULTICAST, ENDPOINT_VSOCK } EndpointTransport;

/* How a guest without a channel reaches this host. */
typedef struct NetworkEndpoint {
        EndpointTransport transport;
        ListenAddress address; /* of the first two */
        bool is_wildcard;
} NetworkEndpoint;

/* The first of these transports that listens; TCP if none does, because "add" then advises to enable it. */
NetworkEndpoint health_network_endpoint(void);
/* Whether it listens or not. */
NetworkEndpoint health_endpoint_of(EndpointTransport transport);
