/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "device.h"
#include "basic/hash.h"
#include "config.h"
#include "identity.h"

#include <stdarg.h>
#include <stdio.h>

#define PROBE_USEC (2 * USEC_PER_SEC)

void device_set_message(Device *d, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(d->reply.message, sizeof(d->reply.message), format, ap);
        va_end(ap);
}

int device_init(Device *d) {
        const HostDevice *s = d->settings;
        const char(*names)[POWER_NAME_SIZE] = s->probe_address[0] ? &s->probe_address : d->job->addresses;
        size_t n_names = s->probe_address[0] ? 1 : POWER_ADDRESSES_MAX;
        uint64_t digest = host_device_binding(s, d->job->system_uuid) + s->probe_port;

        /* Names rather than their addresses: a reading must still count when the DNS server was lost with the host. */
        for (size_t i = 0; i < n_names; i++)
                digest += names[i][0] ? hash64_add(HASH64_INIT, names[i]) : 0;
        d->reply.digest = digest ? digest : 1;
        d->reply.may_power_off = s->may_power_off;
        memcpy(d->reply.agent, s->agent, sizeof(d->reply.agent));
        probe_init(&d->probe, names, n_names, s->probe_port);
        return s->protocol == PROTOCOL_IPMI ? ipmi_export_password(s) : 0;
}

static bool was_tested(Device *d) {
        const HostDevice *s = d->settings;

        if (s->tested == host_device_binding(s, d->job->system_uuid))
                return true;
        device_set_message(d,
                "The device of %s reports no system UUID, so it counts only after a real test%s. Move the guests off %s, and run: "
                "fence-virtctl host %s power --test-by-power-off%s %s OPTION=VALUE...",
                s->agent, s->tested ? ", and its options or the host have changed since the last one" : "",
                s->host, s->host, s->may_power_off ? " --may-power-off" : "", s->agent);
        return false;
}

bool device_verify(Device *d, uint64_t deadline_usec) {
        const HostDevice *s = d->settings;
        Identity i = { .device = s, .deadline_usec = deadline_usec, .watch = d->watch };

        d->reply.message[0] = '\0';
        if (!system_uuid_is_usable(d->job->system_uuid)) {
                device_set_message(d,
                        "%s has declared no system UUID that identifies it. Write the one that its BMC shows to " CONFDIR
                        "/system-uuid there, and run: systemctl reload fence-virt-exec",
                        s->host);
                return false;
        }
        trace_request(&d->job->request, "Waiting for the power device of %s to identify itself.", s->host);
        if ((s->protocol == PROTOCOL_IPMI && !ipmi_identify(&i)) ||
                (s->protocol == PROTOCOL_REDFISH && !redfish_identify(&i))) {
                device_set_message(d, "%s", i.message);
                return false;
        }
        memcpy(d->system_uri, i.system_uri, sizeof(d->system_uri));
        if (!system_uuid_is_usable(i.uuid))
                return was_tested(d);
        if (system_uuid_matches(i.uuid, d->job->system_uuid))
                return true;
        device_set_message(d,
                "The BMC belongs to another machine: its system UUID is %s, and that of %s is %s. Set ip= to the BMC of %s%s",
                i.uuid, s->host, d->job->system_uuid, s->host,
                i.has_other_systems ? ", or choose one of this BMC's systems with systems_uri=" : "");
        return false;
}

/* An IPMI agent gets no password (see identity.h), and fence_redfish is bound to the resource that was verified. */
static void make_options(const Device *d, char ret[static OPTIONS_SIZE]) {
        DeviceProtocol protocol = d->settings->protocol;
        const char *replaced = protocol == PROTOCOL_IPMI ? "password=" : "systems_uri=", *end;
        char *p = ret;

        for (const char *line = d->settings->options; *line; line = end) {
                end = strchr(line, '\n') + 1;
                if (protocol == PROTOCOL_OTHER || !starts_with(line, replaced))
                        p = mempcpy(p, line, (size_t) (end - line));
        }
        *p = '\0';
        /* These fit, since a BMC has only a few options. */
        if (protocol == PROTOCOL_IPMI)
                (void) stpcpy(p, "ipmitool_path=" LIBEXECDIR "/fenced-power\n");
        else if (protocol == PROTOCOL_REDFISH)
                (void) stpcpy(stpcpy(stpcpy(p, replaced), d->system_uri), "\n");
}

int device_run(Device *d, const char *action, uint64_t deadline_usec, char **ret_output) {
        char options[OPTIONS_SIZE];
        AgentRun run = { .name = d->settings->agent,
                .options = options,
                .action = action,
                .plug = d->settings->plug,
                .deadline_usec = deadline_usec,
                .watch = d->watch };

        trace_request(&d->job->request, "Waiting for %s (%s) for %s.", run.name, action, d->settings->host);
        make_options(d, options);
        int status = agent_run(&run, ret_output);
        explicit_bzero(options, sizeof(options));
        if (status > 0 || status == -ETIMEDOUT)
                device_set_message(d,
                        "%.400s. Check the device's address, user name, password and other options",
                        run.message);
        else if (status < 0)
                device_set_message(d, "%s", run.message);
        return status;
}

static DevicePower read_power(Device *d, uint64_t deadline_usec) {
        _cleanup_free_ char *output = NULL;

        if (!device_verify(d, deadline_usec))
                return DEVICE_UNKNOWN;
        uint64_t began_usec = now_monotonic();
        int status = device_run(d, "status", deadline_usec, &output);
        d->reply.status_msec = (uint32_t) ((now_monotonic() - began_usec) / USEC_PER_MSEC);
        if (status == 0)
                return DEVICE_ON;
        if (!agent_reports_off(status, output))
                return DEVICE_UNKNOWN;
        d->reply.message[0] = '\0';
        return DEVICE_OFF;
}

void device_read(Device *d, uint64_t deadline_usec) {
        static const char *const powers[] = {
                [DEVICE_UNKNOWN] = "unknown", [DEVICE_ON] = "on", [DEVICE_OFF] = "off"
        };
        static const char *const probes[] = { [PROBE_FAILED] = "could not be sent",
                [PROBE_ANSWERED] = "was answered",
                [PROBE_SILENT] = "was not answered" };

        probe_begin(&d->probe);
        d->reply.power = read_power(d, deadline_usec);
        d->reply.probe = probe_end(&d->probe, PROBE_USEC, d->reply.message);
        trace_request(&d->job->request, "The power of %s is %s, and the probe %s%s%s.", d->settings->host,
                powers[d->reply.power], probes[d->reply.probe], d->reply.power == DEVICE_UNKNOWN ? ": " : "",
                d->reply.power == DEVICE_UNKNOWN ? d->reply.message : "");
}
