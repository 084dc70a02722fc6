/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One job's connection to a power device, and the three ways to talk to one. Deadlines are CLOCK_MONOTONIC. */

#include "learned.h"

typedef struct Connection {
        const PowerJob *job;
        const HostDevice *settings;
        Learned *learned;
        int watch; /* a request is abandoned when this becomes readable; -1: never */
        uint64_t deadline_usec;
        bool avoids_name; /* ip= is a name that cannot be resolved now */
        void *state; /* of the driver */

        /* Results */
        bool has_uuid;
        uint64_t
                command_usec; /* how long a power-off would take until its command is sent, by the last reading */
        char outlet_that_is_off[POWER_NAME_SIZE]; /* POWER_JOB_CHECK: although the device says "on"; or "" */
        DeviceFailure failure;
        char message[POWER_MESSAGE_SIZE];
} Connection;

typedef enum CommandResult {
        COMMAND_UNCERTAIN = 0, /* the device may have received it */
        COMMAND_NOT_SENT, /* or not taken: see the failure */
        COMMAND_REFUSED,
        COMMAND_NEEDLESS,
        COMMAND_ACCEPTED,
} CommandResult;

/* Unless they succeed, these set the failure and the message. */
typedef struct Driver {
        /* DEVICE_UNKNOWN unless the device is known to belong to the job's host. */
        DevicePower (*read)(Connection *c);
        /* Verifies the identity, too. Sends nothing if the power is as wanted, or once may_send(), if that is set, has said no. */
        CommandResult (*command)(
                Connection *c, DevicePower wanted, bool (*may_send)(void *userdata), void *userdata);
        void (*done)(Connection *c); /* may be NULL */
} Driver;

extern const Driver agent_driver, ipmi_driver, redfish_driver;

/* Sets the failure and the message, and returns false. */
bool connection_fail(Connection *c, DeviceFailure failure, const char *format, ...) _printf_(3, 4);
/* uuid: as the device reports it; "" if it has none, which a real test makes up for. */
bool connection_verify(Connection *c, const char *uuid);

/* The option ip=, without brackets, and the port that it or ipport= names, or "". */
typedef struct Endpoint {
        char host[POWER_VALUE_SIZE], port[POWER_VALUE_SIZE];
} Endpoint;

Endpoint device_endpoint(const HostDevice *d);
