/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: the body of a Redfish reply, or the output of ipmitool. Whatever is taken from it can go into a URL and a message. */

#include "bmc-reply.h"
#include "fuzz.h"
#include "protocol/wire.h"

static void check_systems(const char *body, size_t size) {
        _cleanup_free_ RedfishSystems *systems = calloc(1, sizeof(*systems));

        if (!systems || !redfish_parse_systems(body, size, "https://bmc", systems))
                return;
        size_t n = systems->n;
        bool has_next = systems->next[0];
        for (size_t i = 0; i < n; i++)
                check(i < REDFISH_SYSTEMS_MAX && redfish_is_path(systems->paths[i]));
        check(!has_next || (systems->next[0] == '/' && !strpbrk(systems->next, " \r\n#@")));
        /* A page that leads to itself. */
        check(redfish_parse_systems(body, size, "https://bmc", systems));
        check(systems->n == n && !systems->next[0]);
        check(!has_next || !redfish_systems_are_complete(systems));
}

static void check_redfish(const char *body, size_t size) {
        char path[POWER_VALUE_SIZE];
        RedfishSystem system;

        check(!redfish_parse_root(body, size, "https://bmc", path) || redfish_is_path(path));
        (void) redfish_parse_chassis(body, size, &(bool){ false });
        if (!redfish_parse_system(body, size, "https://bmc", &system))
                return;
        check(!system.uuid[0] || wire_is_uuid(system.uuid));
        check(!system.reset[0] || redfish_is_path(system.reset));
        check(!system.chassis[0] || redfish_is_path(system.chassis));
        check(streq(system.on_type, "On") || streq(system.on_type, "ForceOn"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        char uuid[SYSTEM_UUID_SIZE];

        check_systems((const char *) data, size);
        check_redfish((const char *) data, size);
        _cleanup_free_ char *output = fuzz_take_string(&data, &size);
        check(!ipmi_parse_guid(output, uuid) || wire_is_uuid(uuid));
        check(ipmi_parse_chassis_status(output) == DEVICE_UNKNOWN ||
                !output[strspn(output, "0123456789abcdef \n")]);
        (void) ipmi_parse_error(output);
        (void) redfish_parse_session(output, output, strlen(output), (char[POWER_VALUE_SIZE]){});
        return 0;
}
