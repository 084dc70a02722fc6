/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "device.h"
#include "basic/hash.h"
#include "conf/system-uuid.h"
#include "config.h"
#include "state/directories.h"

#include <stdarg.h>
#include <stdio.h>

/* A check waits for the third SYN, since its silence is a fault. */
#define PROBE_USEC       (2 * USEC_PER_SEC)
#define CHECK_PROBE_USEC (4 * USEC_PER_SEC)
/* For the name in ip=: long enough for a second name server; and shorter, if the address of the last check can be used instead. */
#define RESOLVE_USEC       (12 * USEC_PER_SEC)
#define QUICK_RESOLVE_USEC (500 * USEC_PER_MSEC)

void device_set_message(Device *d, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(d->reply.message, sizeof(d->reply.message), format, ap);
        va_end(ap);
}

typedef struct ProbeNames {
        const char (*list)[POWER_NAME_SIZE];
        size_t n;
} ProbeNames;

static ProbeNames probe_names(const HostDevice *s, const PowerJob *job) {
        return s->probe_address[0] ? (ProbeNames){ &s->probe_address, 1 }
                                   : (ProbeNames){ job->addresses, POWER_ADDRESSES_MAX };
}

uint64_t device_digest(const HostDevice *settings, const PowerJob *job) {
        const ProbeNames names = probe_names(settings, job);
        uint64_t digest = host_device_binding(settings, job->system_uuid) + settings->probe_port;

        /* Names rather than their addresses: a reading must still count when the DNS server was lost with the host. */
        for (size_t i = 0; i < names.n; i++)
                digest += names.list[i][0] ? hash64_add(HASH64_INIT, names.list[i]) : 0;
        return digest ? digest : 1;
}

static const Driver *find_driver(DeviceProtocol protocol) {
        switch (protocol) {
        case PROTOCOL_IPMI:
                return &ipmi_driver;
        case PROTOCOL_REDFISH:
                return &redfish_driver;
        default:
                return &agent_driver;
        }
}

static bool host_is_up(const PowerJob *job) {
        return job->kind == POWER_JOB_CHECK || job->kind == POWER_JOB_TEST;
}

void device_init(
        Device *d, const HostDevice *settings, const PowerJob *job, const EchoSockets *echo, int watch) {
        uint64_t digest = device_digest(settings, job);
        const ProbeNames names = probe_names(settings, job);

        d->driver = find_driver(settings->protocol);
        d->learned = learned_load(settings, digest);
        d->connection =
                (Connection){ .job = job, .settings = settings, .learned = &d->learned, .watch = watch };
        d->probe = (Probe){ echo, &d->learned, host_is_up(job), settings->probe_port };
        probe_init(&d->probe, names.list, names.n);
        probe_read_carrier(&d->probe, &d->reply);

        d->reply.digest = digest;
        d->reply.may_power_off = settings->may_power_off;
        d->reply.is_outlet = settings->plug[0] != '\0';
        d->reply.is_tested = host_device_is_tested(settings, job->system_uuid);
        d->reply.delay_msec = settings->tested_delay_msec;
        memcpy(d->reply.agent, settings->agent, sizeof(d->reply.agent));
}

void device_done(Device *d) {
        if (d->driver->done)
                d->driver->done(&d->connection);
}

/* Prefers an address that this host has a route to. */
static bool resolve(const char *name, uint64_t deadline_usec, Address *ret) {
        Address found[8];
        int n = address_resolve(name, RESOLVE_OWN_FAMILIES, deadline_usec, found, ELEMENTSOF(found));

        for (int i = 0; i < n; i++)
                if (address_find_route(&found[i], &(Route){}) >= 0) {
                        *ret = found[i];
                        return true;
                }
        if (n > 0)
                *ret = found[0];
        return n > 0;
}

static bool look_up(Device *d) {
        Connection *c = &d->connection;
        const Endpoint at = device_endpoint(c->settings);
        bool is_known = d->learned.device.any.sa_family != AF_UNSPEC;
        uint64_t end_usec =
                now_monotonic() + (is_known && !host_is_up(c->job) ? QUICK_RESOLVE_USEC : RESOLVE_USEC);

        if (d->has_looked_up || !at.host[0])
                return true;
        bool is_resolved = resolve(
                at.host, end_usec < c->deadline_usec ? end_usec : c->deadline_usec, &d->learned.device);
        c->avoids_name = is_known && !is_resolved;
        /* An agent may understand more in ip= than a name. */
        d->has_looked_up = is_resolved || is_known || c->settings->protocol == PROTOCOL_OTHER;
        return d->has_looked_up ||
               connection_fail(c, DEVICE_FAILURE_NOT_ASKED,
                       "The BMC's name %.64s cannot be resolved. Correct ip=, or give its address", at.host);
}

static bool begin_request(Device *d, uint64_t deadline_usec) {
        Connection *c = &d->connection;

        c->deadline_usec = deadline_usec;
        c->failure = DEVICE_FAILURE_NONE;
        c->message[0] = '\0';
        if (!system_uuid_is_usable(c->job->system_uuid))
                return connection_fail(c, DEVICE_FAILURE_NOT_ASKED,
                        "%s has declared no system UUID that identifies it. Write the one that its BMC shows to " CONFDIR
                        "/system-uuid there, and run: systemctl reload fence-virt-exec. " SYSTEM_UUID_WARNING,
                        c->settings->host);
        return look_up(d);
}

static void end_request(Device *d) {
        d->reply.failure = d->connection.failure;
        d->reply.has_uuid = d->connection.has_uuid;
        d->reply.command_msec = (uint32_t) (d->connection.command_usec / USEC_PER_MSEC);
        COPY_STRING(d->reply.message, d->connection.message);
}

DevicePower device_read_power(Device *d, uint64_t deadline_usec) {
        DevicePower power =
                begin_request(d, deadline_usec) ? d->driver->read(&d->connection) : DEVICE_UNKNOWN;

        assert((power == DEVICE_UNKNOWN) == (d->connection.failure != DEVICE_FAILURE_NONE));
        end_request(d);
        d->reply.power = power;
        return power;
}

CommandResult device_command(Device *d, DevicePower wanted, uint64_t deadline_usec,
        bool (*may_send)(void *userdata), void *userdata) {
        CommandResult result = begin_request(d, deadline_usec)
                                       ? d->driver->command(&d->connection, wanted, may_send, userdata)
                                       : COMMAND_NOT_SENT;

        end_request(d);
        d->reply.power = DEVICE_UNKNOWN;
        return result;
}

void device_read(Device *d, uint64_t deadline_usec) {
        static const char *const powers[] = {
                [DEVICE_UNKNOWN] = "unknown", [DEVICE_ON] = "on", [DEVICE_OFF] = "off"
        };
        static const char *const probes[] = { [PROBE_FAILED] = "could not be sent",
                [PROBE_ANSWERED] = "was answered",
                [PROBE_SILENT] = "was not answered",
                [PROBE_ECHOED] = "was answered only by ARP or ICMP" };
        const Connection *c = &d->connection;

        probe_begin(&d->probe);
        bool is_unknown = device_read_power(d, deadline_usec) == DEVICE_UNKNOWN;
        d->reply.probe = probe_end(&d->probe,
                c->job->kind == POWER_JOB_CHECK ? CHECK_PROBE_USEC : PROBE_USEC, d->reply.message);
        probe_read_carrier(&d->probe, &d->reply);
        trace_request(&c->job->request, "The power of %s is %s, and the probe %s%s%s.", c->settings->host,
                powers[d->reply.power], probes[d->reply.probe], is_unknown ? ": " : "",
                is_unknown ? d->reply.message : "");
}

void device_store_learned(Device *d) {
        if (d->reply.power != DEVICE_ON || d->reply.probe != PROBE_ANSWERED)
                return;
        int r = learned_store(d->connection.settings, &d->learned);
        if (r < 0)
                device_set_message(d,
                        "Failed to store its addresses in " LEARNED_DIR
                        ": %s. Free some space there, or run: systemd-tmpfiles --create fence-virt.conf",
                        strerror(-r));
        else if (d->connection.outlet_that_is_off[0])
                device_set_message(d,
                        "Its outlet %s is off, so the host lacks a supply. Switch that outlet on, or remove it from plug=",
                        d->connection.outlet_that_is_off);
        else if (d->probe.echo_error != 0 && d->reply.may_power_off)
                device_set_message(d,
                        "Cannot probe the host by ARP or ICMP: %s. fence-virt-power@.service needs CAP_NET_RAW; remove any drop-in that takes it away",
                        strerror(d->probe.echo_error));
        d->reply.is_unprepared = d->reply.message[0] != '\0';
}
