/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Replies to neighbour.c's requests like the kernel, for one guest behind port vnet7 of the bridge virbr0. */

#include "identity/neighbour.h"

/* A test's deviations from the normal case, which is all zero. */
typedef struct FakeKernel {
        int route_error, link_error, neighbour_error, fdb_error; /* negative errno to reply with */
        unsigned route_type;
        uint32_t route_interface, fdb_port; /* FAKE_NOTHING: 0 */
        uint32_t gateway; /* IPv4, network order */
        const char *kind; /* of the interface; "" to omit it */
        uint8_t vlan_filtering;
        uint16_t default_vlan;
        uint16_t neighbour_state, fdb_state;
        size_t mac_missing; /* bytes; MAC_SIZE: there is no attribute */
        const char *port_name;
        size_t cut; /* bytes cut from the end of every reply */

        /* what was asked */
        unsigned n_asked;
        uint16_t asked_vlan; /* in the last FDB request; 0: none */
        uint32_t asked_scope; /* in the last route request; 0: none */
} FakeKernel;

enum { FAKE_BRIDGE = 5, FAKE_PORT = 9, FAKE_NOTHING = 0x7fffffff };

/* For NeighbourKernel; userdata is a FakeKernel. */
int fake_kernel_ask(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata);
