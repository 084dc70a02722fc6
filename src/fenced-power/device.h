/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads and switches the device of one job, and fills in the reply. All deadlines are CLOCK_MONOTONIC. */

#include "driver.h"
#include "probe.h"

typedef struct Device {
        const Driver *driver; /* NULL if this build has none for it */
        Connection connection;
        Learned learned;
        bool has_looked_up; /* the name in ip= */
        Probe probe;
        PowerReply reply;
} Device;

/* For PowerReply. The executor stores it, so it must not change. */
uint64_t device_digest(const HostDevice *settings, const PowerJob *job);

/* The device must not be moved afterwards. watch: as in Connection. */
void device_init(
        Device *d, const HostDevice *settings, const PowerJob *job, const EchoSockets *echo, int watch);
void device_done(Device *d);

/* Reads only the power. */
[[nodiscard]] DevicePower device_read_power(Device *d, uint64_t deadline_usec);
/* POWER_JOB_READ */
void device_read(Device *d, uint64_t deadline_usec);
/* After a device_read() while the host is up. */
void device_store_learned(Device *d);

/* See Driver. */
CommandResult device_command(Device *d, DevicePower wanted, uint64_t deadline_usec,
        bool (*may_send)(void *userdata), void *userdata);

void device_set_message(Device *d, const char *format, ...) _printf_(2, 3);
