/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "driver.h"
#include "conf/system-uuid.h"
#include "config.h"

#include <stdarg.h>
#include <stdio.h>

bool connection_fail(Connection *c, DeviceFailure failure, const char *format, ...) {
        va_list ap;

        c->failure = failure;
        va_start(ap, format);
        (void) vsnprintf(c->message, sizeof(c->message), format, ap);
        va_end(ap);
        return false;
}

bool connection_verify(Connection *c, const char *uuid) {
        const HostDevice *s = c->settings;

        c->has_uuid = system_uuid_matches(uuid, c->job->system_uuid);
        if (c->has_uuid)
                return true;
        if (system_uuid_is_usable(uuid))
                return connection_fail(c, DEVICE_FAILURE_IDENTITY,
                        "The BMC belongs to another machine: its system UUID is %s, and that of %s is %s. Correct ip=. "
                        "Only if this is the right BMC, write the former UUID to " CONFDIR
                        "/system-uuid on that host, and run there: systemctl reload fence-virt-exec. " SYSTEM_UUID_WARNING,
                        uuid, s->host, c->job->system_uuid);
        if (s->tested == host_device_test_mark(s, c->job->system_uuid, true))
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The device of %s reports no system UUID, although it did in its real test. If that lasts, check its address, and "
                        "run: fence-virtctl host %s power --test-by-power-off %s",
                        s->agent, s->host, s->agent);
        return s->tested == host_device_test_mark(s, c->job->system_uuid, false) ||
               connection_fail(c, DEVICE_FAILURE_IDENTITY,
                       "The device of %s reports no system UUID, so it counts only after a real test%s. Move the guests off %s, and type "
                       "\"fence-virtctl host %s power --test-by-power-off%s %s\" followed by all of its options",
                       s->agent,
                       s->tested ? ", and its options or the host have changed since the last one" : "",
                       s->host, s->host, s->may_power_off ? " --may-power-off" : "", s->agent);
}

Endpoint device_endpoint(const HostDevice *d) {
        char value[POWER_VALUE_SIZE], *host = value;
        Endpoint e;

        (void) host_device_option(d, "ip", value);
        (void) host_device_option(d, "ipport", e.port);
        char *colon = strrchr(value, ':'), *bracket = strchr(value, ']');
        if (colon && (bracket ? colon > bracket : colon == strchr(value, ':'))) {
                *colon = '\0';
                COPY_STRING(e.port, colon + 1);
        }
        if (*value == '[' && bracket) {
                *bracket = '\0';
                host++;
        }
        COPY_STRING(e.host, host);
        return e;
}
