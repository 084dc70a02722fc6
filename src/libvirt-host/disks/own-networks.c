/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/own-networks.h"

#include "basic/text-file.h"
#include "basic/xml.h"

#include <arpa/inet.h>
#include <stdio.h>

static bool parse_ipv4(const char *text, uint32_t *ret) {
        struct in_addr address;

        if (inet_pton(AF_INET, text, &address) != 1)
                return false;
        *ret = ntohl(address.s_addr);
        return true;
}

/* mask: a prefix length, or a netmask. */
static bool parse_subnet(const char *address, const char *mask, Subnet *ret) {
        uint64_t bits = 0;
        Subnet subnet;

        if (!parse_ipv4(address, &subnet.address))
                return false;
        if (!parse_ipv4(mask, &subnet.mask)) {
                if (mask[strspn(mask, "0123456789")] ||
                        !text_take_number(&(char *){ (char *) mask }, 32, &bits))
                        return false;
                subnet.mask = (uint32_t) (UINT64_MAX << (32 - bits));
        }
        *ret = subnet;
        return true;
}

void own_networks_add(OwnNetworks *networks, const char *xml) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
        _cleanup_nodes_ xmlXPathObjectPtr addresses = xml_select(xmlDocGetRootElement(doc),
                "/networkstatus/network[not(forward) or forward/@mode='nat']/ip", "");
        const xmlNode *ip;

        for (int i = 0; networks->n < OWN_NETWORKS_MAX && (ip = xml_item(addresses, i)); i++)
                networks->n += parse_subnet(xml_get(ip, "address"),
                        xml_get(ip, xml_get(ip, "prefix")[0] ? "prefix" : "netmask"),
                        &networks->list[networks->n]);
}

static bool subnet_contains(Subnet outer, Subnet inner) {
        return (inner.mask & outer.mask) == outer.mask &&
               ((inner.address ^ outer.address) & outer.mask) == 0;
}

bool own_networks_contain(const OwnNetworks *networks, const char *client) {
        static const Subnet loopback = { INADDR_LOOPBACK, IN_CLASSA_NET };
        const char *slash = strchr(client, '/');
        char address[INET_ADDRSTRLEN + 1];
        Subnet subnet;

        if (streq(client, "localhost") || streq(client, "::1") || streq(client, "::1/128"))
                return true;
        (void) snprintf(address, sizeof(address), "%.*s", (int) strcspn(client, "/"), client);
        if (!parse_subnet(address, slash ? slash + 1 : "32", &subnet))
                return false;
        for (size_t i = 0; i < networks->n; i++)
                if (subnet_contains(networks->list[i], subnet))
                        return true;
        return subnet_contains(loopback, subnet);
}
