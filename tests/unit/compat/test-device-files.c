/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What fenced-power has learned about a device, in version 1. While its host is down, that cannot be learned again. */

#include "golden-tree.h"

#include "device.h"
#include "learned.h"
#include "peers/power/rules.h"

#define DEVICES "devices"
#define SYSTEM  "/redfish/v1/Systems/1"

static const HostDevice ipmi = { .host = "kvm2", .agent = "fence_ipmilan" },
                        redfish = { .host = "kvm2", .agent = "fence_redfish" },
                        outlet = { .host = "kvm3", .agent = "fence_netio" };
static const struct ether_addr sample_mac = { { 0x52, 0x54, 0x00, 0x0a, 0xbc, 0x12 } };

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_POWER, DEVICES);
        cr_assert_eq(chdir(scratch), 0);
        scratch_mkdir(DEVICES);
}

TestSuite(devices, .init = set_up, .fini = scratch_tear_down);

static Address address_of(const char *text) {
        Address a = {};

        cr_assert(address_parse(text, &a), "%s", text);
        return a;
}

Test(devices, their_files_keep_their_names_and_texts) {
        const Learned of_ipmi = { .digest = 51,
                .device = address_of("10.78.0.112"),
                .cipher = "17",
                .n_targets = 2,
                .targets = { { address_of(SAMPLE_ADDRESS), "eth0", true, sample_mac },
                        { address_of("2001:db8::12") } } };
        const Learned of_redfish = {
                .digest = UINT64_MAX, .device = address_of("2001:db8::112"), .system = SYSTEM
        };

        cr_expect_str_eq(state_dir_rules(DIR_POWER)->path, "/var/lib/fence-virt-power");
        cr_assert_eq(learned_store(&ipmi, &of_ipmi), 0);
        cr_assert_eq(learned_store(&redfish, &of_redfish), 0);
        cr_assert_eq(learned_store(&outlet, &(Learned){ .digest = 53,
                                                    .n_targets = 1,
                                                    .targets = { { address_of("10.77.0.13"), "br0" } } }),
                0);
        golden_expect_tree("device-1/samples", DEVICES);
}

Test(devices, their_files_are_found_and_read) {
        golden_install_tree("device-1/samples", DEVICES);

        Learned l = learned_load(&ipmi, 51);
        cr_expect(streq(address_format(&l.device).text, "10.78.0.112"));
        cr_expect(streq(l.cipher, "17") && !l.system[0]);
        cr_assert_eq(l.n_targets, 2);
        cr_expect(streq(address_format(&l.targets[0].address).text, SAMPLE_ADDRESS));
        cr_expect(l.targets[0].has_mac && streq(l.targets[0].interface, "eth0"));
        cr_expect_arr_eq(&l.targets[0].mac, &sample_mac, sizeof(sample_mac));
        cr_expect(streq(address_format(&l.targets[1].address).text, "2001:db8::12"));
        cr_expect(!l.targets[1].has_mac && !l.targets[1].interface[0]);

        l = learned_load(&redfish, UINT64_MAX);
        cr_expect(streq(address_format(&l.device).text, "2001:db8::112"));
        cr_expect(streq(l.system, SYSTEM) && !l.cipher[0] && l.n_targets == 0);

        l = learned_load(&outlet, 53);
        cr_expect(l.device.any.sa_family == AF_UNSPEC && l.n_targets == 1 &&
                  streq(l.targets[0].interface, "br0"));
        cr_expect_eq(learned_load(&outlet, 54).n_targets, 0, "its settings have changed");
}

Test(devices, the_bmc_of_a_site_stays_trusted_and_known) {
        const PowerJob job = {
                .host = "kvm2", .system_uuid = SAMPLE_SYSTEM_UUID, .addresses = { SAMPLE_ADDRESS }
        };
        _cleanup_(power_conf_freep) PowerConf *c = NULL;
        char conf[1024] = "", states[1024] = "";
        ConfError e = {};
        HostStates s;

        size_t size = golden_read("power.conf/bmc", conf, sizeof(conf));
        cr_assert_eq(power_conf_parse("power.conf", conf, size, &c, &e), 0, "%s", e.message);
        (void) golden_read("hosts-3/site", states, sizeof(states));
        cr_assert_eq(host_states_parse(states, &s), 0);
        const HostDevice *bmc = power_conf_find(c, "kvm2", 0);
        const HostState *h = host_states_find(&s, 2);
        cr_assert(bmc && h);
        cr_expect(power_device_is_trusted(&h->power.devices[0], device_digest(bmc, &job)));
        cr_expect_eq(h->power.devices[0].key, power_agent_key(bmc->agent));

        golden_install_tree("device-1/site", DEVICES);
        const Learned l = learned_load(bmc, device_digest(bmc, &job));
        cr_expect(streq(l.cipher, "3") && l.n_targets == 1 && l.targets[0].has_mac);
}
