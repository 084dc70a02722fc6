/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "power-agents.h"

#define DEVICE(id, agent, options)                                                             \
        "<primitive id='" id "' class='stonith' type='" agent "'><instance_attributes id='" id \
        "-a'>" options "</instance_attributes></primitive>"
#define OPTION(name, value)           "<nvpair name='" name "' value='" value "'/>"
#define LEVEL(target, index, devices) "<fencing-level " target " index='" index "' devices='" devices "'/>"
#define IPMI                          DEVICE("ipmi", "fence_ipmilan", "")
#define PING                          DEVICE("ping", "fence_heuristics_ping", "")

Test(power_agents, every_way_to_fence_the_node_must_cut_power) {
        static const struct {
                const char *rejection, *resources, *levels, *properties, *registered;
        } rows[] = {
                { NULL, IPMI, .registered = "<item name='device'>ipmi</item>" },
                { NULL, DEVICE("own", "fence_site", "") },
                { "no fence device", "" },
                { NULL, "",
                        .properties =
                                OPTION("have-watchdog", "true") OPTION("stonith-watchdog-timeout", "10s") },
                { "uses null", DEVICE("x", "null", "") },
                { "uses fence_ipmilan2", DEVICE("x", "fence_ipmilan2", "") },
                { "uses fence_scsi", IPMI "<clone>" DEVICE("x", "fence_scsi", "") "</clone>" },
                { "uses fence_scsi", IPMI
                        "<template id='t' class='stonith' type='fence_scsi'/><primitive id='x' template='t'/>" },
                { "uses fence_heuristics_ping", IPMI PING },
                { NULL, IPMI DEVICE("x", "null", OPTION("pcmk_host_list", "kvm1,kvm22")) },
                { "uses null", IPMI DEVICE("x", "null", OPTION("pcmk_host_map", "kvm1:1;KVM2:2")) },
                { "uses null", IPMI DEVICE("x", "null",
                                       OPTION("pcmk_host_list", "kvm1") OPTION("pcmk_host_check", "none")) },
                { "uses null", IPMI DEVICE("x", "null", "<rule/>" OPTION("pcmk_host_list", "kvm1")) },
                { "sets network-fencing", DEVICE("x", "fence_azure_arm", OPTION("network-fencing", "on")) },
                { "sets pcmk_reboot_action",
                        DEVICE("x", "fence_ipmilan", OPTION("pcmk_reboot_action", "diag")) },
                { NULL, DEVICE("x", "fence_ipmilan", OPTION("pcmk_reboot_action", "off")) },
                { "sets missing_as_off",
                        DEVICE("x", "fence_bladecenter", OPTION("missing_as_off", "false")) },
                { NULL, DEVICE("x", "fence_sbd", "") },
                { NULL, DEVICE("x", "fence_xenapi", "") },
                { "reports suspended machines as off", DEVICE("x", "fence_vmware_rest", "") },
                { "reports saved machines as off", DEVICE("x", "external/libvirt", "") },
                { NULL, DEVICE("listed", "fence_pve", "") },
                { "only cuts storage or network", DEVICE("listed", "fence_mpath", "") },
                { "level 1", DEVICE("listed", "fence_mpath", ""), LEVEL("target='kvm2'", "1", "listed") },
                { "sets missing_as_off", DEVICE("x", "fence_virsh", "<nvpair id-ref='o'/>"),
                        .properties = "<nvpair id='o' name='missing_as_off' value='1'/>" },
                { NULL, IPMI PING, LEVEL("target='kvm2'", "1", "ping,ipmi") },
                { NULL, IPMI PING, LEVEL("target-pattern='^kvm[0-9]'", "1", "ping,ipmi") },
                { NULL, IPMI PING, LEVEL("target-attribute='rack' target-value='7'", "1", "ping,ipmi") },
                { "uses fence_heuristics_ping", IPMI PING, LEVEL("target='kvm1'", "1", "ping,ipmi") },
                { "level 2", IPMI PING,
                        LEVEL("target='kvm2'", "1", "ipmi") LEVEL("target='kvm2'", "2", "ping") },
                { "proof of a crash; if no guest or stranger can send one, add it to PowerAgents=",
                        IPMI DEVICE("dump", "fence_kdump", ""),
                        LEVEL("target='kvm2'", "1", "dump") LEVEL("target='kvm2'", "2", "ipmi") },
                { "proof of a crash", IPMI DEVICE("dump", "fence_kdump", "") },
                { "if it always fails, add it to PowerAgents=, and otherwise add a power agent to that level",
                        IPMI DEVICE("x", "fence_dummy", OPTION("type", "fail")),
                        LEVEL("target='kvm2'", "1", "x") LEVEL("target='kvm2'", "2", "ipmi") },
                { "or always fails, add it to PowerAgents=", IPMI DEVICE("x", "fence_notify", ""),
                        LEVEL("target='kvm2'", "1", "x") LEVEL("target='kvm2'", "2", "ipmi") },
                { "level 1", IPMI, LEVEL("target='kvm2'", "1", "missing") },
                { "set method=onoff", DEVICE("x", "fence_ipmilan", OPTION("method", "cycle")) },
                { "set method=onoff", DEVICE("x", "fence_ipmilan", OPTION("method", "\"Cycle\"")) },
                { "set method=onoff", DEVICE("listed", "fence_pve", OPTION("method", "cycle")) },
                { "set method=onoff", PING DEVICE("x", "fence_ipmilan", OPTION("method", "cycle")),
                        LEVEL("target='kvm2'", "1", "x,ping") },
                { NULL, DEVICE("x", "fence_ipmilan", OPTION("method", "onoff")) },
                { NULL, DEVICE("x", "fence_sbd", OPTION("method", "cycle")) },
                { "set method=onoff", DEVICE("x", "fence_gce", "") },
                { "set method=onoff", DEVICE("x", "fence_gce", "<rule/>" OPTION("method", "onoff")) },
                { "set method=onoff", DEVICE("x", "fence_gce", OPTION("METHOD", "onoff")) },
                { NULL, DEVICE("x", "fence_gce", OPTION("method", "onoff")) },
                { "unknown power state as off; to accept that, add it to PowerAgents=",
                        DEVICE("x", "fence_cisco_ucs", "") },
                { "unknown power state", DEVICE("x", "fence_ilo5_ssh", ""),
                        LEVEL("target='kvm2'", "1", "x") },
                { NULL, DEVICE("listed", "fence_apc_snmp", "") },
                { "does not read the power state back", DEVICE("x", "external/ipmi", "") },
                { "reports undefined machines as off", DEVICE("x", "fence_zvmip", "") },
                { "reports saved or migrated machines as off", DEVICE("x", "fence_xvm", "") },
                { "--deregister manual", IPMI, LEVEL("target='kvm2'", "1", "ipmi"),
                        .registered = "<item name='device'>manual</item>" },
                { "not in the CIB", IPMI, .registered = "<item name='device'>manual</item>" },
        };
        char xml[2048], rejection[REJECTION_SIZE];

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                (void) snprintf(xml, sizeof(xml),
                        "<configuration><crm_config>%s</crm_config><nodes><node uname='kvm2'><instance_attributes>"
                        "<nvpair name='rack' value='7'/></instance_attributes></node></nodes>"
                        "<resources>%s</resources><fencing-topology>%s</fencing-topology></configuration>",
                        rows[i].properties ?: "", rows[i].resources, rows[i].levels ?: "");
                _cleanup_(xmlFreeDocp) xmlDocPtr cib = xml_parse(xml, strlen(xml)),
                                                 registered = xml_parse(rows[i].registered ?: "",
                                                         strlen(rows[i].registered ?: ""));

                (void) power_agents_check(
                        &(FenceDevices){ xmlDocGetRootElement(cib), xmlDocGetRootElement(registered),
                                "fence_site\nfence_pve\nfence_mpath\nfence_apc_snmp\n" },
                        "kvm2", rejection);
                cr_expect(rows[i].rejection ? strstr(rejection, rows[i].rejection) != NULL : !rejection[0],
                        "row %zu: %s", i, rejection);
        }
}

Test(power_agents, levels_that_cut_no_power_count_once_their_agents_are_listed) {
        static const char xml[] = "<configuration><resources>" IPMI DEVICE("dump", "fence_kdump", "") DEVICE(
                "x", "fence_dummy", "") "</resources><fencing-topology>" LEVEL("target='kvm2'", "1", "dump")
                LEVEL("target='kvm2'", "2", "x")
                        LEVEL("target='kvm2'", "3", "ipmi") "</fencing-topology></configuration>";
        static const char *const lists[] = { "fence_kdump\nfence_dummy\n", "fence_kdump\n",
                "fence_dummy\n" };
        _cleanup_(xmlFreeDocp) xmlDocPtr cib = xml_parse(xml, strlen(xml));
        char rejection[REJECTION_SIZE];

        for (size_t i = 0; i < ELEMENTSOF(lists); i++) {
                (void) power_agents_check(
                        &(FenceDevices){ xmlDocGetRootElement(cib), NULL, lists[i] }, "kvm2", rejection);
                cr_expect_eq(!rejection[0], i == 0, "list %zu: %s", i, rejection);
        }
}

#define SBD            DEVICE("sbd", "fence_sbd", "")
#define TIMEOUT(value) OPTION("stonith-watchdog-timeout", value)

Test(power_agents, a_node_needs_sbd_if_sbd_alone_can_fence_it) {
        static const struct {
                bool needs_sbd;
                const char *resources, *levels, *properties;
        } rows[] = {
                { false, IPMI },
                { true, SBD },
                { true, IPMI DEVICE("x", "external/sbd", "") },
                { false, IPMI DEVICE("x", "fence_sbd", OPTION("pcmk_host_list", "kvm1")) },
                { false, IPMI SBD, LEVEL("target='kvm2'", "1", "ipmi") },
                { false, IPMI SBD, LEVEL("target='kvm2'", "1", "sbd,ipmi") },
                { true, PING SBD, LEVEL("target='kvm2'", "1", "ping,sbd") },
                { true, IPMI SBD, LEVEL("target='kvm2'", "1", "ipmi") LEVEL("target='kvm2'", "2", "sbd") },
                { true, IPMI, LEVEL("target='kvm2'", "1", "watchdog") },
                { true, "", .properties = TIMEOUT("10s") },
                { true, IPMI, .properties = OPTION("fencing-watchdog-timeout", "-1") },
                { true, IPMI, .properties = TIMEOUT("0") TIMEOUT("10") },
                { false, IPMI, .properties = TIMEOUT("0s") },
                { false, IPMI DEVICE("watchdog", "fence_watchdog", OPTION("pcmk_host_list", "kvm1")),
                        .properties = TIMEOUT("10") },
                { true, IPMI DEVICE("watchdog", "fence_watchdog", OPTION("pcmk_host_list", "kvm2")),
                        .properties = TIMEOUT("10") },
        };
        char xml[2048];

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                (void) snprintf(xml, sizeof(xml),
                        "<configuration><crm_config>%s</crm_config><resources>%s</resources>"
                        "<fencing-topology>%s</fencing-topology></configuration>",
                        rows[i].properties ?: "", rows[i].resources, rows[i].levels ?: "");
                _cleanup_(xmlFreeDocp) xmlDocPtr cib = xml_parse(xml, strlen(xml));

                cr_expect_eq(power_agents_check(&(FenceDevices){ xmlDocGetRootElement(cib), NULL, "" },
                                     "kvm2", (char[REJECTION_SIZE]){}),
                        rows[i].needs_sbd, "row %zu", i);
        }
}

#define DISABLED(role)                                                                     \
        "<primitive id='x' class='stonith' type='fence_ipmilan'><meta_attributes>" OPTION( \
                "target-role", role) "</meta_attributes></primitive>"

Test(power_agents, pacemaker_may_fence_a_node_unless_it_certainly_has_no_way) {
        static const struct {
                bool may_fence;
                const char *resources, *levels, *properties, *registered;
        } rows[] = {
                { false, "" },
                { false, DEVICE("guests", "fence_virt", OPTION("pcmk_host_list", "node1")) },
                { false, DISABLED("Stopped") },
                { false, DISABLED("stopped") },
                { true, DISABLED("Started") },
                { false, DISABLED("Stopped"), LEVEL("target='kvm2'", "1", "x") },
                { true, DISABLED("Started"), LEVEL("target='kvm2'", "1", "x") },
                { true, IPMI },
                { true, DEVICE("x", "fence_scsi", "") },
                { true, "", LEVEL("target='kvm2'", "1", "watchdog") },
                { true, "", .properties = TIMEOUT("10s") },
                { true, "", .registered = "<item name='device'>manual</item>" },
        };
        char xml[2048];

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                (void) snprintf(xml, sizeof(xml),
                        "<configuration><crm_config>%s</crm_config><resources>%s</resources>"
                        "<fencing-topology>%s</fencing-topology></configuration>",
                        rows[i].properties ?: "", rows[i].resources, rows[i].levels ?: "");
                const char *list = rows[i].registered ?: "<list/>";
                _cleanup_(xmlFreeDocp) xmlDocPtr cib = xml_parse(xml, strlen(xml)),
                                                 registered = xml_parse(list, strlen(list));

                cr_expect_eq(power_agents_may_fence(&(FenceDevices){ xmlDocGetRootElement(cib),
                                                            xmlDocGetRootElement(registered), "" },
                                     "kvm2"),
                        rows[i].may_fence, "row %zu", i);
        }
}
