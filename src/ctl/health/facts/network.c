/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/facts/network.h"

const Link *network_find_link(const NetworkFacts *network, unsigned index) {
        for (size_t i = 0; index != 0 && i < network->n_links; i++)
                if (network->links[i].index == index)
                        return &network->links[i];
        return NULL;
}

const Link *network_find_link_by_name(const NetworkFacts *network, const char *name) {
        for (size_t i = 0; i < network->n_links; i++)
                if (streq(network->links[i].name, name))
                        return &network->links[i];
        return NULL;
}
