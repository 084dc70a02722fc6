/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as each of the foreign texts that fence-virtctl interprets: the rules and settings of firewalls, and
 * libvirt's capabilities and domain XML. */

#include "fuzz.h"
#include "health/firewall/firewalld.h"
#include "health/firewall/iptables.h"
#include "health/firewall/nftables.h"
#include "setup/channel-device.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        _cleanup_free_ char *domain = fuzz_take_string(&data, &size);

        RichRule rule = firewalld_rich_rule(text, "tcp", 1229);
        check(rule != RICH_RULE_OPENS || strstr(text, "accept"));
        check(rule != RICH_RULE_REJECTS_ALL || strstr(text, "reject") || strstr(text, "drop"));

        const GuestPacket packet = { "br0", .protocol = "tcp", .port = 1229 };
        json_object *document = json_tokener_parse(text);
        check(iptables_judge(text, &packet) == PASSAGE_OPEN || strstr(text, "INPUT"));
        const NftablesVerdict verdict = nftables_judge(document, &packet, false);
        check(verdict.passage == PASSAGE_OPEN || verdict.chain);
        check(firewalld_judge(document, &packet).zone);
        json_object_put(document);
        check(!strstr(channel_device_xml(text, domain), "selinux") || *text);
        return 0;
}
