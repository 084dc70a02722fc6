/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "libvirt/domain-xml.h"

#define DOMAIN(devices) "<domain type='kvm' id='3'><name>vm1</name><devices>" devices "</devices></domain>"

Test(domain_xml, a_cid_is_the_one_the_domain_has_now) {
        static const struct {
                const char *xml;
                uint32_t cid;
        } cids[] = {
                { DOMAIN("<vsock model='virtio'><cid auto='yes' address='4711'/></vsock>"), 4711 },
                { DOMAIN(""), 0 },
                { DOMAIN("<vsock><cid auto='yes'/></vsock>"), 0 },
                { DOMAIN("<vsock><cid auto='no' address='3x'/></vsock>"), 0 },
                { DOMAIN("<vsock><cid auto='no' address='4294967296'/></vsock>"), 0 },
                { DOMAIN("<vsock><cid auto='no' address='4294967295'/></vsock>"), UINT32_MAX },
                { "", 0 },
        };

        for (size_t i = 0; i < ELEMENTSOF(cids); i++)
                cr_expect_eq(domain_xml_cid(cids[i].xml), cids[i].cid, "%zu", i);
}

#define INTERFACE(type, source, port) \
        "<interface type='" type "'>" source "<target dev='" port "'/></interface>"
#define ON_BRIDGE "<source network='default' portid='7' bridge='virbr0'/>"

static bool collect(const char *port, void *userdata) {
        char *names = userdata;

        strcat(strcat(names, port), " ");
        return strcmp(port, "last") == 0;
}

Test(domain_xml, ports_are_those_on_a_bridge) {
        static const struct {
                const char *xml, *ports;
                bool stopped;
        } rows[] = {
                { DOMAIN(INTERFACE("network", ON_BRIDGE, "vnet1")), "vnet1 ", false },
                { DOMAIN(INTERFACE("network", ON_BRIDGE, "vnet1")
                                  INTERFACE("bridge", "<source bridge='br0'/>", "it&apos;s")),
                        "vnet1 it's ", false },
                { DOMAIN(INTERFACE("network", ON_BRIDGE, "last") INTERFACE("network", ON_BRIDGE, "vnet1")),
                        "last ", true },
                { DOMAIN(INTERFACE("direct", "<source dev='eth0' mode='bridge'/>", "macvtap0")), "", false },
                { DOMAIN("<interface type='user'><model type='virtio'/></interface>"), "", false },
                { DOMAIN("<filesystem type='mount'><source bridge='a'/><target dev='vnet9'/></filesystem>"),
                        "", false },
                { DOMAIN(""), "", false },
                { "no xml", "", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char names[64] = "";

                cr_expect_eq(domain_xml_any_port(rows[i].xml, collect, names), rows[i].stopped, "%zu", i);
                cr_expect_str_eq(names, rows[i].ports, "%zu", i);
        }
}

Test(domain_xml, an_interface_has_its_address_and_its_bridge_or_network) {
        static const char xml[] =
                "<domain><devices>"
                "<interface type='bridge'><mac address='52:54:00:00:0a:01'/><source bridge='br0'/></interface>"
                "<interface type='user'/>"
                "<interface type='network'><mac address='52:54:00:00:0a:02'/><source network='lan'/></interface>"
                "</devices></domain>";
        DomainInterface found[WORKER_MACS_MAX];

        cr_assert_eq(domain_xml_interfaces(xml, found), 2);
        cr_expect_arr_eq(&found[0].mac, "\x52\x54\x00\x00\x0a\x01", ETH_ALEN);
        cr_expect(streq(found[0].bridge, "br0") && streq(found[0].network, ""));
        cr_expect(streq(found[1].bridge, "") && streq(found[1].network, "lan"));
        cr_expect_eq(domain_xml_interfaces("", found), 0);
}
