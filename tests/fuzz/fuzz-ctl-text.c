/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as each of the foreign texts that fence-virtctl interprets: a rich rule of firewalld, and libvirt's capabilities
 * and domain XML. */

#include "doctor/doctor.h"
#include "fuzz.h"
#include "setup/channel-device.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        _cleanup_free_ char *domain = fuzz_take_string(&data, &size);

        RichRule rule = firewalld_rich_rule(text, "tcp", 1229);
        check(rule != RICH_RULE_OPENS || strstr(text, "accept"));
        check(rule != RICH_RULE_REJECTS_ALL || strstr(text, "reject") || strstr(text, "drop"));

        check(!strstr(channel_device_xml(text, domain), "selinux") || *text);
        return 0;
}
