/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as each of the foreign texts that fence-virtctl interprets: the output of "iptables -S", a rich rule of firewalld, and
 * libvirt's capabilities and domain XML. */

#include "doctor/firewall-rules.h"
#include "fuzz.h"
#include "setup/channel-device.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size), *opened = NULL;
        _cleanup_free_ char *domain = fuzz_take_string(&data, &size);

        check(!iptables_blocks(text, "tcp", 1229) || strstr(text, "DROP") || strstr(text, "REJECT"));
        check(asprintf(&opened, "-A INPUT -p udp --dport 1229 -j ACCEPT\n%s", text) > 0);
        check(!iptables_blocks(opened, "udp", 1229));

        RichRule rule = firewalld_rich_rule(text, "tcp", 1229);
        check(rule != RICH_RULE_OPENS || strstr(text, "accept"));
        check(rule != RICH_RULE_REJECTS_ALL || strstr(text, "reject") || strstr(text, "drop"));

        check(!strstr(channel_device_xml(text, domain), "selinux") || *text);
        return 0;
}
