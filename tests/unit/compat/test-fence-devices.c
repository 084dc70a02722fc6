/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The fence devices that fence-virtctl has printed are stored in the CIBs of its users. The agent must keep their meaning. */

#include "golden.h"

#include "options.h"

/* The lines of the vector. */
typedef enum Device { DEVICE_CHANNEL, DEVICE_TCP, DEVICE_MULTICAST, DEVICE_VSOCK } Device;

/* Passes the parameters as Pacemaker does for a reboot of node2. It keeps those that begin with pcmk_, and applies the map. */
static Options parse_device(Device device) {
        static char input[1024]; /* the options point into this text */
        char text[2048] = "", agent[16], *rest = text, *line = NULL;
        int n = 0;
        Options o;

        (void) golden_read("fence-devices", text, sizeof(text));
        for (unsigned i = 0; i <= device; i++)
                line = strsep(&rest, "\n");
        cr_assert(line && sscanf(line, "pcs stonith create %*s %15s %n", agent, &n) == 1);
        line += n;
        COPY_STRING(input, "action=reboot\nnodename=node2\n");
        for (const char *word; (word = strsep(&line, " ")) && !streq(word, "meta");) {
                size_t size = strlen(input);
                const char *pair = strstr(word, ";node2:"), *domain = pair ? strchr(pair, ':') + 1 : NULL;

                if (domain)
                        (void) snprintf(input + size, sizeof(input) - size, "plug=%.*s\n",
                                (int) strcspn(domain, ";\""), domain);
                else if (!starts_with(word, "pcmk_"))
                        (void) snprintf(input + size, sizeof(input) - size, "%s\n", word);
        }
        options_init(&o, program_by_path(agent));
        cr_assert_eq(options_parse_input(&o, input), 0);
        cr_assert_eq(options_check(&o), 0);
        cr_expect(o.action == ACTION_REBOOT && o.port == 1229);
        return o;
}

Test(fence_devices, that_for_a_channel_sends_the_node_name) {
        const Options o = parse_device(DEVICE_CHANNEL);

        cr_expect(o.node_names && !o.multicast && !o.host && o.cid == 0);
        cr_expect_str_eq(o.target, "node2");
}

Test(fence_devices, that_for_tcp_sends_the_domain_name_to_its_host) {
        const Options o = parse_device(DEVICE_TCP);

        cr_expect(!o.node_names && !o.multicast);
        cr_expect_str_eq(o.host ?: "", "10.77.0.11");
        cr_expect_str_eq(o.target, "web2");
}

Test(fence_devices, that_for_multicast_sends_the_uuid) {
        const Options o = parse_device(DEVICE_MULTICAST);

        cr_expect(!o.node_names && o.multicast && !o.group);
        cr_expect_str_eq(o.target, SAMPLE_UUID(2));
}

Test(fence_devices, that_for_vsock_sends_the_domain_name_to_the_host) {
        const Options o = parse_device(DEVICE_VSOCK);

        cr_expect(!o.node_names && !o.multicast && o.cid == 2);
        cr_expect_str_eq(o.target, "web2");
}
