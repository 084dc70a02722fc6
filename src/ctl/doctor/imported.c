/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks what a host has taken over from fence_virtd. */

#include "basic/file-io.h"
#include "doctor/doctor.h"
#include "protocol/auth.h"
#include "util/imported-files.h"

#include <sys/stat.h>

static void check_listener(Doctor *d, const char *transport, const char *unit) {
        _cleanup_free_ char *path = text_format(UNIT_DROPIN, transport, "socket"), *text = NULL;

        if (!health_has_transport(&d->health, transport) ||
                read_file_alloc(AT_FDCWD, path, CONF_FILE_MAX, &text) < 0)
                return;
        if (starts_with(text, OLD_SWAP_LINES))
                problem_add(&d->checks, "import-outdated/conflicts", unit);
        if (streq(transport, "multicast") &&
                (!path_may_exist(LOCAL_LISTENER_DROPIN) || !path_may_exist(LOCAL_CALLBACK_DROPIN)))
                problem_add(&d->checks, "import-outdated", MULTICAST_SERVICE_UNIT);
}

/* "fenced-exec --check" warns of the other keys, but does not get this one. */
static void check_legacy_key(Doctor *d) {
        struct stat st;

        if (health_has_ip_listener(&d->health) && stat(LEGACY_KEY_PATH, &st) >= 0 && st.st_size > 0 &&
                st.st_size < AUTH_KEY_MIN)
                problem_add(&d->checks, "key-weak", LEGACY_KEY_PATH, "size", DECIMAL(st.st_size));
}

void doctor_check_imported(Doctor *d) {
        for (size_t i = 0; i < HEALTH_TRANSPORTS_MAX; i++)
                check_listener(d, health_transports[i].name, health_transports[i].unit);
        check_legacy_key(d);
}
