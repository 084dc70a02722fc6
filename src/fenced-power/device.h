/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads and switches the device of one job. All deadlines are CLOCK_MONOTONIC. */

#include "agents/power-conf.h"
#include "probe.h"

typedef struct Device {
        const PowerJob *job;
        const HostDevice *settings;
        int watch; /* a program is killed when this becomes readable; -1: never */
        Probe probe;
        char system_uri[POWER_VALUE_SIZE]; /* the Redfish resource that was verified last */
        PowerReply reply;
} Device;

/* Fills the fields of the reply that describe the device, and resolves the names to probe. */
int device_init(Device *d);

/* True if the device belongs to the job's host. Sets or clears the reply's message. */
bool device_verify(Device *d, uint64_t deadline_usec);

/* agent_run() for a device that was just verified. Sets the reply's message unless the result is 0. */
int device_run(Device *d, const char *action, uint64_t deadline_usec, char **ret_output);

/* POWER_JOB_READ */
void device_read(Device *d, uint64_t deadline_usec);

void device_set_message(Device *d, const char *format, ...) _printf_(2, 3);
