/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/endpoint.h"
#include "basic/names.h"
#include "health/sources/unit-query.h"
#include "protocol/wire.h"

static const char *const sockets[] = {
        [ENDPOINT_TCP] = TCP_SOCKET_UNIT,
        [ENDPOINT_MULTICAST] = MULTICAST_SOCKET_UNIT,
        [ENDPOINT_VSOCK] = VSOCK_SOCKET_UNIT,
};

static NetworkEndpoint read_endpoint(sd_bus *bus, EndpointTransport transport) {
        NetworkEndpoint e = { .transport = transport, .address = { "::", WIRE_PORT } };

        if (transport == ENDPOINT_VSOCK)
                return (NetworkEndpoint){ .transport = transport };
        unit_query_address(bus, sockets[transport], &e.address);
        e.is_wildcard = streq(e.address.host, "::") || streq(e.address.host, "0.0.0.0");
        return e;
}

NetworkEndpoint health_endpoint_of(EndpointTransport transport) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = unit_query_open_bus();

        return read_endpoint(bus, transport);
}

NetworkEndpoint health_network_endpoint(void) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = unit_query_open_bus();

        for (EndpointTransport transport = ENDPOINT_TCP; transport <= ENDPOINT_VSOCK; transport++) {
                const UnitState socket = unit_query_state(bus, sockets[transport]);

                if (unit_is_active(&socket))
                        return read_endpoint(bus, transport);
        }
        return read_endpoint(bus, ENDPOINT_TCP);
}
