/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as fence-virt.conf, channels.conf and os-release. A refusal has a printable message, and accepted values are within
 * their limits. */

#include "channel/channels-conf.h"
#include "fuzz-file.h"
#include "policy/settings.h"

static void check_result(int r, const ConfError *e) {
        check(r >= 0 || r == -EBADMSG);
        check(r == 0 || (e->message[0] && fuzz_is_printable(e->message, sizeof(e->message))));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(settings_freep) Settings *s = NULL;
        _cleanup_(channels_conf_done) ChannelsConf channels = {};
        const char *path = fuzz_write("settings.conf", data, size);
        ConfError e = {};

        check_result(settings_load(path, "/nonexistent", &s, &e), &e);
        if (s) {
                check(s->workers_max > 0 && s->operation_timeout_usec > 0 && s->minimum_hash != HASH_NONE);
        }
        check_result(channels_conf_read(path, &channels, &e), &e);
        for (char **d = channels.bind_directories; d && *d; d++)
                check(**d == '/');

        const char *why = NULL;
        (void) fuzz_write("etc/os-release", data, size);
        check(backend_kind_detect(fuzz_directory(), false, &why) == BACKEND_LIBVIRT ||
                memchr(data, 'V', size));
        check(why && *why);
        return 0;
}
