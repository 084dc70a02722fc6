/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "isolation.h"

#include <assert.h>
#include <stdio.h>

static size_t count_links(const NetworkFacts *f, LinkFault fault) {
        size_t n = 0;

        for (size_t i = 0; i < f->n_links; i++)
                n += f->links[i].fault == fault;
        return n;
}

static size_t count_gateways(const NetworkFacts *f, GatewayFault fault) {
        size_t n = 0;

        for (size_t i = 0; i < f->n_gateways; i++)
                n += f->gateways[i].fault == fault;
        return n;
}

/* The other family does not count, since iptables and ip6tables have separate rules. */
static bool blocks_gateways(const NetworkFacts *f, int family) {
        size_t n = 0;

        for (const Gateway *gateway = f->gateways; gateway < f->gateways + f->n_gateways; gateway++) {
                if (gateway->address.any.sa_family != family || gateway->fault == GATEWAY_SILENT)
                        continue;
                if (gateway->fault != GATEWAY_BLOCKED)
                        return false;
                n++;
        }
        return n > 0;
}

Isolation isolation_judge(const NetworkFacts *f) {
        assert(f->n_links <= CLUSTER_LINKS_MAX && f->n_gateways <= GATEWAYS_MAX);

        /* Without corosync this is no node of a cluster, and there is no race to lose. */
        if (f->n_links == 0)
                return ISOLATION_NONE;
        if (count_links(f, LINK_NO_FAULT) + count_links(f, LINK_PEERS_BLOCKED) == 0)
                return ISOLATION_LINKS_DOWN;
        if (f->n_gateways > 0 && count_gateways(f, GATEWAY_SILENT) == f->n_gateways)
                return ISOLATION_GATEWAY_SILENT;
        /* Neither refusal is enough by itself. A hardened firewall without state refuses the gateway, and one that blocks only the other nodes leaves
         * this one its clients. */
        for (const ClusterLink *link = f->links; link < f->links + f->n_links; link++)
                if (link->fault == LINK_NO_FAULT ||
                        (link->fault == LINK_PEERS_BLOCKED &&
                                !blocks_gateways(f, link->address.any.sa_family)))
                        return ISOLATION_NONE;
        return ISOLATION_FIREWALL;
}

/* A node loses its default route when the router's advertisement or the lease expires. */
Isolation isolation_since(const NetworkFacts *f, Suspicion before) {
        Isolation isolation = isolation_judge(f);

        if (isolation != ISOLATION_NONE)
                return isolation;
        if (before == SUSPICION_STRONG && f->n_links == 0)
                return ISOLATION_LINKS_DOWN;
        return before == SUSPICION_WEAK && f->n_gateways == 0 ? ISOLATION_GATEWAY_SILENT : ISOLATION_NONE;
}

/* A gateway can fail by itself, or be an address of the node that was lost. If most nodes hear this one, its network works. */
Suspicion isolation_suspicion(Isolation isolation, Partition partition) {
        if (isolation == ISOLATION_GATEWAY_SILENT)
                return partition == PARTITION_NO_MAJORITY ? SUSPICION_WEAK : SUSPICION_NONE;
        return isolation == ISOLATION_NONE ? SUSPICION_NONE : SUSPICION_STRONG;
}

void isolation_describe(const NetworkFacts *f, Isolation isolation, char ret[static ISOLATION_TEXT_SIZE]) {
        const ClusterLink *link = &f->links[0];
        const char *others = f->n_links > 1 ? ", and corosync's other links are down too" : "";

        assert(isolation != ISOLATION_NONE);
        if (isolation == ISOLATION_FIREWALL)
                (void) snprintf(ret, ISOLATION_TEXT_SIZE,
                        "its firewall refuses to send to the other nodes and to the default gateway");
        else if (isolation == ISOLATION_GATEWAY_SILENT)
                (void) snprintf(ret, ISOLATION_TEXT_SIZE, "the default gateway %s does not answer",
                        address_format(&f->gateways[0].address).text);
        else if (link->fault == LINK_ON_LOCALHOST)
                (void) snprintf(ret, ISOLATION_TEXT_SIZE, "corosync has fallen back to %s%s",
                        address_format(&link->address).text, others);
        else if (link->fault == LINK_ADDRESS_GONE)
                (void) snprintf(ret, ISOLATION_TEXT_SIZE, "no interface has corosync's address %s%s",
                        address_format(&link->address).text, others);
        else
                (void) snprintf(ret, ISOLATION_TEXT_SIZE, "%s, with corosync's address %s, has no carrier%s",
                        link->interface, address_format(&link->address).text, others);
}
