/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: power.conf. It is refused with a printable message, or its devices can be replaced and removed without a change to the others. */

#include "agents/power-conf.h"
#include "fuzz.h"

static void check_edit(const char *text, const PowerConf *c, const HostDevice *old, const char *settings) {
        _cleanup_free_ char *edited = power_conf_replace(text, old, settings);
        _cleanup_(power_conf_freep) PowerConf *after = NULL;
        ConfError e = {};

        check(edited && power_conf_parse("power.conf", edited, strlen(edited), &after, &e) >= 0);
        check(after->n_devices == c->n_devices - (old != NULL) + (*settings != '\0'));
        const HostDevice *a = after->devices;
        for (const HostDevice *d = c->devices; d < c->devices + c->n_devices; d++) {
                if (d == old) {
                        a += *settings != '\0';
                        continue;
                }
                check(strcmp(a->host, d->host) == 0 && strcmp(a->options, d->options) == 0);
                check(a->may_power_off == d->may_power_off && a->tested == d->tested);
                check(host_device_binding(a++, "") == host_device_binding(d, ""));
        }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const char device[] = "Host=added\nAgent=fence_apc\nMayPowerOff=yes\n";
        _cleanup_(power_conf_freep) PowerConf *c = NULL;
        ConfError e = {};
        int r = power_conf_parse("power.conf", (const char *) data, size, &c, &e);

        if (r < 0) {
                check(r == -EBADMSG && e.message[0] && fuzz_is_printable(e.message, sizeof(e.message)));
                return 0;
        }
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        check(size == 0);
        if (c->n_devices == 0 || c->n_devices == POWER_CONF_DEVICES_MAX || power_conf_count(c, "added") > 0)
                return 0;
        check_edit(text, c, c->devices, "");
        check_edit(text, c, &c->devices[c->n_devices - 1], device);
        check_edit(text, c, NULL, device);
        return 0;
}
