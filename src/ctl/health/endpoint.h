/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How a guest without a channel reaches this host, for the fence devices that fence-virtctl prints. */

#include "health/facts/units.h"

typedef enum EndpointTransport { ENDPOINT_TCP, ENDPOINT_MULTICAST, ENDPOINT_VSOCK } EndpointTransport;

typedef struct NetworkEndpoint {
        EndpointTransport transport;
        ListenAddress address; /* of the first two */
        bool is_wildcard;
} NetworkEndpoint;

/* The first of these transports that listens; TCP if none does, because "add" then advises to enable it. */
NetworkEndpoint health_network_endpoint(void);
/* Whether it listens or not. */
NetworkEndpoint health_endpoint_of(EndpointTransport transport);
