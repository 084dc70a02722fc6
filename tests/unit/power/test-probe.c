/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What the probe reads from files. tests/cluster/power-probe sends its packets. */

#include "carrier.h"
#include "learned.h"
#include "probe.h"
#include "scratch.h"

static void add_entry(const char *interface, const char *entry, const char *text) {
        char name[64];

        (void) mkdir(scratch_path(interface), 0700);
        (void) snprintf(name, sizeof(name), "%s/%s", interface, entry);
        scratch_write_text(name, text);
}

/* kind: an entry that only such an interface has. */
static void add_interface(const char *name, const char *kind, const char *carrier, const char *changes) {
        add_entry(name, kind, "");
        add_entry(name, "carrier", carrier);
        add_entry(name, "carrier_changes", changes);
}

static Ports ports_of(const char *interface) {
        Ports ports = {};

        ports_add(&ports, scratch, interface);
        return ports;
}

Test(probe, guests_do_not_keep_the_carrier_of_a_bridge_up, .init = scratch_set_up,
        .fini = scratch_tear_down) {
        add_interface("vnet0", "tun_flags", "1\n", "100\n");
        add_interface("veth0", "ifindex", "1\n", "200\n");
        add_interface("eth0", "device", "0\n", "3\n");
        add_interface("eth1", "device", "0\n", "5\n");
        add_interface("br0", "bridge", "1\n", "1\n");
        add_entry("br0", "lower_vnet0", "");
        cr_expect_eq(ports_of("br0").n, 0);

        add_entry("br0", "lower_veth0", "");
        cr_expect_eq(ports_of("br0").n_with_carrier, 1, "without a physical port, as in a container");

        add_entry("bond0", "lower_eth0", "");
        add_entry("bond0", "lower_eth1", "");
        add_entry("br0", "lower_bond0", "");
        add_entry("vlan7", "lower_br0", "");
        const Ports ports = ports_of("vlan7");
        cr_expect(ports.n == 2 && ports.n_with_carrier == 0 && ports.changes == 8);
        add_entry("eth1", "carrier", "1\n");
        cr_expect_eq(ports_of("vlan7").n_with_carrier, 1);
        cr_expect_eq(ports_of("missing").n, 0);
}

static const char learned[] = "fence-virt device 1\n"
                              "digest 77 \n"
                              "address 10.0.1.2\n"
                              "cipher 17\n"
                              "system /redfish/v1/Systems/1\n"
                              "target 10.0.0.2 52:54:0:a:b:c br0\n"
                              "target fd00::2 - eth1\n"
                              "end\n";

Test(probe, what_was_learned_is_read_and_written) {
        _cleanup_free_ char *copy = strdup(learned), *text = NULL;
        Learned l;

        cr_assert(learned_parse(copy, &l));
        cr_expect(l.digest == 77 && l.n_targets == 2 && l.targets[0].has_mac && !l.targets[1].has_mac);
        cr_expect_str_eq(l.targets[1].interface, "eth1");
        cr_assert_eq(learned_format(&l, &text), 0);
        cr_expect_str_eq(text, learned);
}

Test(probe, every_truncation_of_that_is_refused) {
        for (size_t size = 0; size < strlen(learned); size++) {
                _cleanup_free_ char *copy = strndup(learned, size);

                cr_expect_not(learned_parse(copy, &(Learned){}), "%zu bytes", size);
        }
}

/* Sends nothing: a socket pair stands for the connection that the host has accepted. */
Test(probe, a_part_of_the_addresses_is_not_learned) {
        char names[PROBE_TARGETS_MAX + 1][POWER_NAME_SIZE];
        EchoSockets echo = {};

        for (size_t i = 0; i < ELEMENTSOF(echo.fds); i++)
                echo.fds[i] = -EPERM;
        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                (void) snprintf(names[i], sizeof(names[i]), "192.0.2.%zu", i + 1);
        for (size_t n = PROBE_TARGETS_MAX; n <= ELEMENTSOF(names); n++) {
                char message[POWER_MESSAGE_SIZE] = "";
                Probe p = { &echo, &(Learned){}, true };
                int pair[2];

                probe_init(&p, (const char(*)[POWER_NAME_SIZE]) names, n);
                cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
                for (size_t i = 0; i < PROBE_TARGETS_MAX; i++)
                        p.attempts[i].fd = i == 0 ? pair[0] : -1;
                cr_expect_eq(
                        probe_end(&p, 0, message), n > PROBE_TARGETS_MAX ? PROBE_FAILED : PROBE_ANSWERED);
                cr_expect_eq(strstr(message, "too many addresses") != NULL, n > PROBE_TARGETS_MAX);
                close(pair[1]);
        }
}
