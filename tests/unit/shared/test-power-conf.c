/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "agents/power-conf.h"

#include <stdio.h>

#define UUID    "00112233-4455-6677-8899-aabbccddeeff"
#define IPMI    "[Power]\nHost=kvm2\nAgent=fence_ipmilan\nOption=ip=bmc2\n"
#define REDFISH "[Power]\nHost=kvm2\nAgent=fence_redfish\nOption=ip=bmc2\n"
#define PDU     "[Power]\nHost=kvm2\nAgent=fence_apc\nOption=ip=pdu\n"

static PowerConf *parse(const char *text) {
        PowerConf *c = NULL;
        ConfError e = {};

        cr_assert_eq(power_conf_parse("power.conf", text, strlen(text), &c, &e), 0, "%s", e.message);
        return c;
}

static uint64_t binding(const char *text, const char *uuid) {
        _cleanup_(power_conf_freep) PowerConf *c = parse(text);

        return host_device_binding(c->devices, uuid);
}

Test(power_conf, a_device_only_reads_and_probes_port_22_by_default) {
        _cleanup_(power_conf_freep) PowerConf *c = parse(IPMI);

        cr_expect_not(c->devices->may_power_off);
        cr_expect_eq(c->devices->tested, 0);
        cr_expect_eq(c->devices->probe_port, 22);
        cr_expect_str_empty(c->devices->probe_address);
}

Test(power_conf, settings_belong_to_the_device_above_them) {
        _cleanup_(power_conf_freep) PowerConf *c =
                parse(IPMI "Host=kvm3\nAgent=fence_redfish\nOption=ip=bmc3\nMayPowerOff=yes # rack 4\n"
                           "Host=kvm2\nAgent=fence_apc\nOption=port=3,4\nTested=00000000000000ff\n");
        const HostDevice *bmc = power_conf_find(c, "kvm2", 0), *pdu = power_conf_find(c, "kvm2", 1),
                         *other = power_conf_find(c, "kvm3", 0);

        cr_assert(bmc && pdu && other);
        cr_expect(bmc->protocol == PROTOCOL_IPMI && !bmc->may_power_off);
        cr_expect(other->protocol == PROTOCOL_REDFISH && other->may_power_off);
        cr_expect(pdu->protocol == PROTOCOL_OTHER && !pdu->may_power_off && pdu->tested == 0xff);
        cr_expect_str_eq(pdu->plug, "3,4");
        cr_expect_eq(power_conf_count(c, "kvm"), 0);
}

Test(power_conf, an_option_is_read_as_the_agent_reads_it) {
        _cleanup_(power_conf_freep) PowerConf *c =
                parse(REDFISH "Option=passwd=\" a\"b # \\\"\nOption=ssl-insecure=1\n");
        char value[POWER_VALUE_SIZE];

        cr_expect(host_device_option(c->devices, "password", value));
        cr_expect_str_eq(value, " a\"b # \\");
        cr_expect(host_device_option(c->devices, "ssl_insecure", value));
        cr_expect_not(host_device_option(c->devices, "ssl", value));
}

Test(power_conf, a_flag_has_any_case_and_certificates_are_verified_unless_it_is_on) {
        _cleanup_(power_conf_freep) PowerConf *c = parse(REDFISH
                "Option=ssl_insecure=0\nHost=kvm3\nAgent=fence_ilo4\nOption=ip=bmc3\nOption=lanplus=False\n");

        cr_expect_not(host_device_flag(&c->devices[0], "ssl_insecure", true));
        cr_expect_not(host_device_flag(&c->devices[1], "lanplus", true));
        cr_expect(host_device_flag(&c->devices[1], "ssl_insecure", true));
}

Test(power_conf, a_bmc_key_is_padded_with_zeros) {
        char key[IPMI_KEY_SIZE];

        cr_assert(ipmi_key_parse("0x41ff0000", key));
        cr_expect_str_eq(key, "A\xff");
        cr_expect_not(ipmi_key_parse("414", key));
        cr_expect_not(ipmi_key_parse("414141414141414141414141414141414141414141", key));
}

Test(power_conf, a_pdu_whose_agent_has_a_flaw_that_the_real_test_reveals_is_accepted) {
        _cleanup_(power_conf_freep) PowerConf *c =
                parse("[Power]\nHost=kvm2\nAgent=fence_apc_snmp\nHost=kvm2\nAgent=fence_cyberpower_ssh\n");

        cr_expect_eq(c->n_devices, 2);
}

Test(power_conf, a_probe_has_an_address_or_a_port_or_both) {
        static const struct {
                const char *value, *address;
                unsigned port;
        } rows[] = { { "kvm2.example.com", "kvm2.example.com", 22 }, { "10.0.0.2:2222", "10.0.0.2", 2222 },
                { ":65535", "", 65535 }, { "fd00::2:80", "fd00::2:80", 22 }, { "[fd00::2]", "fd00::2", 22 },
                { "[fd00::2]:80", "fd00::2", 80 } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char text[256];

                (void) snprintf(text, sizeof(text), IPMI "Probe=%s\n", rows[i].value);
                _cleanup_(power_conf_freep) PowerConf *c = parse(text);
                cr_expect(strcmp(c->devices->probe_address, rows[i].address) == 0, "%s", rows[i].value);
                cr_expect_eq(c->devices->probe_port, rows[i].port, "%s", rows[i].value);
        }
}

Test(power_conf, an_error_names_its_line_and_remedy_but_no_password) {
        static const struct {
                const char *text;
                unsigned line;
                const char *message;
        } rows[] = {
                { "[Power]\nAgent=fence_apc\n", 2, "write Host= above" },
                { "[Power]\nHost=kvm2 kvm3\n", 2, "one host's name" },
                { "[Power]\nHost=kvm2\n", 2, "add Agent=" },
                { "[Power]\nHost=kvm2\nOption=password=s3cret\n", 3, "write Agent= above" },
                { "[Power]\nHost=kvm2\nAgent=fence_ipmilan\n", 2, "ip=ADDRESS" },
                { "[Power]\nHost=kvm2\nAgent=fence_virsh\n", 3, "proves that the power is off" },
                { "[Power]\nHost=kvm2\nAgent=fence_sbd\n", 3, "proves that the power is off" },
                { "[Power]\nHost=kvm2\nAgent=fence_unheard_of\n", 3, "proves that the power is off" },
                { IPMI "Agent=fence_apc\n", 5, "begin each device with Host=" },
                { IPMI IPMI, 6, "two devices with fence_ipmilan" },
                { IPMI REDFISH PDU, 10, "at most two" },
                { IPMI "Option=ipaddr=bmc3\n", 5, "that option already" },
                { IPMI "Option=s3cret\n", 5, "Option=NAME=VALUE" },
                { IPMI "Option=\"password=s3cret\"\n", 5, "only the value may be quoted" },
                { IPMI "Password=s3cret\n", 5, "unknown key" },
                { IPMI "Option=ipmitool_path=/bin/true\n", 5, "an IPMI device takes" },
                { IPMI "Option=cipher=3 -H other\n", 5, "a single word" },
                { IPMI "Option=method=cycle\n", 5, "before the power is off" },
                { REDFISH "Option=ssl_insecure=maybe\n", 5, "1 or 0" },
                { REDFISH "Option=auth=md5\n", 5, "auth=session" },
                { IPMI "Option=hexadecimal_kg=s3cret\n", 5, "hexadecimal digits" },
                { IPMI "Option=hexadecimal_kg=010002\n", 5, "00 only at the end" },
                { PDU "TestedDelaySec=2h\n", 5, "at most 90s" },
                { PDU "Option=delay=5\n", 5, "take turns" },
                { PDU "Option=action=off\n", 5, "sets this itself" },
                { PDU "Option=missing-as-off=1\n", 5, "may still run" },
                { PDU "Option=plug=1\nOption=port=2\n", 6, "that option already" },
                { PDU "Option=plug=1 # left supply\n", 5, "line of its own" },
                { PDU "MayPowerOff=perhaps\n", 5, "MayPowerOff=" },
                { PDU "Probe=\n", 5, "ADDRESS:PORT" },
                { PDU "Probe=kvm2:0\n", 5, "ADDRESS:PORT" },
                { PDU "Probe=kvm2:65536\n", 5, "ADDRESS:PORT" },
                { PDU "Probe=pdu:23\n", 2, "goes to its device" },
                { PDU "Tested=yes\n", 5, "--test-by-power-off" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                PowerConf *c = NULL;
                ConfError e = {};

                cr_expect_eq(power_conf_parse("power.conf", rows[i].text, strlen(rows[i].text), &c, &e),
                        -EBADMSG, "%s", rows[i].text);
                cr_expect(e.line == rows[i].line && strstr(e.message, rows[i].message) &&
                                  !strstr(e.message, "s3cret"),
                        "row %zu: line %u: %s", i, e.line, e.message);
                (void) power_conf_free(c);
        }
}

Test(power_conf, a_real_test_outlasts_only_a_new_password_order_or_permission) {
        uint64_t tested = binding(PDU "Option=plug=1\nOption=username=a\nOption=password=a\n", UUID);

        cr_expect_eq(tested,
                binding(PDU "Option=password=b\nOption=login=\"a\"\nOption=port=1\nMayPowerOff=yes\n",
                        UUID));
        cr_expect_neq(tested, binding(PDU "Option=plug=2\nOption=username=a\n", UUID));
        cr_expect_neq(tested, binding(PDU "Option=plug=1\nOption=username=a\nOption=ipport=24\n", UUID));
        cr_expect_neq(tested,
                binding(PDU "Option=plug=1\nOption=username=a\n", "00112233-4455-6677-8899-aabbccddeefe"));
        /* Users' files have this value in Tested=. */
        cr_expect_eq(tested, UINT64_C(0x958e7b7f4228760e));
}

Test(power_conf, an_edit_keeps_comments_and_other_devices) {
        static const char text[] = "[Power]\nHost=a\n# left\nAgent=fence_apc\nHost=b\nAgent=fence_apc";
        _cleanup_(power_conf_freep) PowerConf *c = parse(text);
        _cleanup_free_ char *replaced = power_conf_replace(text, c->devices, "X\n"),
                            *removed = power_conf_replace(text, c->devices + 1, ""),
                            *added = power_conf_replace(text, NULL, "X\n"),
                            *created = power_conf_replace("", NULL, "X\n");

        cr_expect_str_eq(replaced, "[Power]\nX\n# left\nHost=b\nAgent=fence_apc");
        cr_expect_str_eq(removed, "[Power]\nHost=a\n# left\nAgent=fence_apc\n");
        cr_expect_str_eq(added, "[Power]\nHost=a\n# left\nAgent=fence_apc\nHost=b\nAgent=fence_apc\n\nX\n");
        cr_expect_str_eq(created, "[Power]\nX\n");
}

Test(power_conf, secrets_are_told_from_the_files_that_hold_them) {
        cr_expect(power_option_is_secret("passwd=x"));
        cr_expect(power_option_is_secret("snmp-priv-passwd=x"));
        cr_expect(power_option_is_secret("community=x"));
        cr_expect_not(power_option_is_secret("password_script=/x"));
        cr_expect_not(power_option_is_secret("username=password"));
}
