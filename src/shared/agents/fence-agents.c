/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "agents/fence-agents.h"

static const char unknown_is_off[] = "reports an unknown power state as off",
                  no_read_back[] = "does not read the power state back";

const FenceAgent fence_agents[] = {
        /* Management controllers and power distribution units */
        { "fence_alom", AGENT_POWER },
        { "fence_amt_ws", AGENT_POWER },
        { "fence_apc", AGENT_POWER },
        { "fence_bladecenter", AGENT_POWER },
        { "fence_cdu", AGENT_POWER },
        { "fence_drac", AGENT_POWER },
        { "fence_drac5", AGENT_POWER },
        { "fence_eaton_snmp", AGENT_POWER },
        { "fence_eaton_ssh", AGENT_POWER },
        { "fence_eps", AGENT_POWER },
        { "fence_epsr2", AGENT_POWER },
        { "fence_hds_cb", AGENT_POWER },
        { "fence_hpblade", AGENT_POWER },
        { "fence_idrac", AGENT_POWER },
        { "fence_ilo", AGENT_POWER },
        { "fence_ilo2", AGENT_POWER },
        { "fence_ilo3", AGENT_POWER },
        { "fence_ilo4", AGENT_POWER },
        { "fence_ilo5", AGENT_POWER },
        { "fence_ilo_moonshot", AGENT_POWER },
        { "fence_imm", AGENT_POWER },
        { "fence_ipmilan", AGENT_POWER },
        { "fence_ipmilanplus", AGENT_POWER },
        { "fence_ironic", AGENT_POWER },
        { "fence_lindypdu", AGENT_POWER },
        { "fence_netio", AGENT_POWER },
        { "fence_powerman", AGENT_POWER },
        { "fence_raritan", AGENT_POWER },
        { "fence_redfish", AGENT_POWER },
        { "fence_rsa", AGENT_POWER },
        { "fence_rsb", AGENT_POWER },
        { "fence_shelly_gen2", AGENT_POWER },
        /* Platforms whose agents report a suspended machine as on, or as unknown */
        { "fence_docker", AGENT_POWER },
        { "fence_gce", AGENT_POWER, .cycles_by_default = true },
        { "fence_hetzner_cloud", AGENT_POWER },
        { "fence_ibm_powervs", AGENT_POWER },
        /* It fails unless it can write its token, by default below /run. Each of our services has a /dev/shm of its own. */
        { "fence_ibm_vpc", AGENT_POWER, .default_options = "token_file=/dev/shm/[hash].token\n" },
        { "fence_kubevirt", AGENT_POWER },
        { "fence_ldom", AGENT_POWER },
        { "fence_openstack", AGENT_POWER },
        { "fence_xenapi", AGENT_POWER },
        /* cluster-glue */
        { "external/riloe", AGENT_POWER },
        { "external/vcenter", AGENT_POWER },

        { "fence_aliyun", AGENT_POWER_IF_RUNNING, "hibernated" },
        { "fence_amt", AGENT_POWER_IF_RUNNING, "sleeping" },
        { "fence_aws", AGENT_POWER_IF_RUNNING, "hibernated" },
        { "fence_azure_arm", AGENT_POWER_IF_RUNNING, "hibernated" },
        { "fence_ibmz", AGENT_POWER_IF_RUNNING, "paused or degraded" },
        { "fence_lpar", AGENT_POWER_IF_RUNNING, "suspended or migrating" },
        { "fence_nutanix_ahv", AGENT_POWER_IF_RUNNING, "paused" },
        { "fence_ovm", AGENT_POWER_IF_RUNNING, "suspended" },
        { "fence_pve", AGENT_POWER_IF_RUNNING, "hibernated" },
        { "fence_vbox", AGENT_POWER_IF_RUNNING, "saved" },
        { "fence_virt", AGENT_POWER_IF_RUNNING, "saved or migrated" },
        /* It ignores the result of "virsh destroy", which waits at least 40 s for QEMU to exit. "in shutdown" is off to it. */
        { "fence_virsh", AGENT_POWER_IF_RUNNING, "suspended, saved or terminating", 40 },
        { "fence_vmware", AGENT_POWER_IF_RUNNING, "suspended" },
        { "fence_vmware_rest", AGENT_POWER_IF_RUNNING, "suspended" },
        { "fence_vmware_soap", AGENT_POWER_IF_RUNNING, "suspended" },
        { "fence_vmware_vcloud", AGENT_POWER_IF_RUNNING, "suspended" },
        { "fence_xvm", AGENT_POWER_IF_RUNNING, "saved or migrated" },
        { "fence_zvmip", AGENT_POWER_IF_RUNNING, "undefined" },
        { "external/libvirt", AGENT_POWER_IF_RUNNING, "saved" },

        { "fence_ecloud", AGENT_UNTRUSTED, "offline" },
        { "fence_skalar", AGENT_UNTRUSTED, "suspended or unreachable" },
        { "fence_apc_snmp", AGENT_UNTRUSTED, .flaw = unknown_is_off, .counts_after_test = true },
        { "fence_cyberpower_ssh", AGENT_UNTRUSTED, .flaw = "takes outlets 10 to 19 for outlet 1",
                .counts_after_test = true },
        { "fence_cisco_ucs", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_emerson", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ibmblade", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ilo3_ssh", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ilo4_ssh", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ilo5_ssh", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ilo_mp", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ilo_ssh", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_intelmodular", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_ipdu", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_rhevm", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_tripplite_snmp", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_wti", AGENT_UNTRUSTED, .flaw = unknown_is_off },
        { "fence_raritan_px3", AGENT_UNTRUSTED, .flaw = no_read_back },
        { "external/drac5", AGENT_UNTRUSTED, .flaw = no_read_back },
        { "external/ibmrsa", AGENT_UNTRUSTED, .flaw = no_read_back },
        { "external/ipmi", AGENT_UNTRUSTED, .flaw = no_read_back },
        { "external/rackpdu", AGENT_UNTRUSTED, .flaw = no_read_back },

        { "fence_sbd", AGENT_WATCHDOG },
        { "fence_watchdog", AGENT_WATCHDOG },
        { "external/sbd", AGENT_WATCHDOG },

        { "fence_aws_vpc_net", AGENT_FABRIC },
        { "fence_brocade", AGENT_FABRIC },
        { "fence_cisco_mds", AGENT_FABRIC },
        { "fence_ifmib", AGENT_FABRIC },
        { "fence_mpath", AGENT_FABRIC },
        { "fence_sanbox2", AGENT_FABRIC },
        { "fence_scsi", AGENT_FABRIC },

        { "fence_kdump", AGENT_CRASH_WITNESS },

        { "fence_ack_manual", AGENT_NO_POWER },
        { "fence_compute", AGENT_NO_POWER },
        { "fence_crosslink", AGENT_NO_POWER },
        { "fence_dummy", AGENT_NO_POWER },
        { "fence_evacuate", AGENT_NO_POWER },
        { "fence_heuristics_ping", AGENT_NO_POWER },
        { "fence_manual", AGENT_NO_POWER },
        {},
};

const FenceAgent *fence_agent_find(const char *name) {
        static const FenceAgent unknown = { "", AGENT_UNTRUSTED };

        for (const FenceAgent *agent = fence_agents; agent->name; agent++)
                if (streq(agent->name, name))
                        return agent;
        return &unknown;
}
