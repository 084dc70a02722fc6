/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as each of the one-line formats: a libvirt URI, a socket path and a requester of Explain. */

#include "channel/unit-name.h"
#include "fuzz.h"
#include "policy/requester.h"
#include "qemu/daemon-uri.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size), *read_only = daemon_uri_read_only(text);
        char path[SOCKET_PATH_SIZE], again[SOCKET_PATH_SIZE], unit[UNIT_NAME_SIZE];
        const char *reason = NULL;
        Requester requester;
        DaemonUri uri;

        check(read_only);
        if (daemon_uri_parse(text, &uri))
                check(uri.driver[0] && !strstr(uri.socket, "/../") &&
                        (!uri.socket[0] || strstr(uri.socket, "/run/libvirt/")));
        if (path_normalize(text, strlen(text), path) == 0) {
                check(path[0] == '/' && !strstr(path, "//") && !strstr(path, "/../"));
                check(path_normalize(path, strlen(path), again) == 0 && strcmp(path, again) == 0);
                check(unit_name_dial(path, unit) < 0 ||
                        (fuzz_is_printable(unit, sizeof(unit)) && !strpbrk(unit, "/ ")));
        }
        if (requester_parse(text, &requester, &reason) == -EINVAL)
                check(reason && *reason);
        return 0;
}
