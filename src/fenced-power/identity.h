/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks a BMC for the system UUID of its machine, with the address, credentials and security settings that its agent uses. */

#include "agents/power-conf.h"
#include "conf/system-uuid.h"

#include <stdio.h>

typedef struct Identity {
        const HostDevice *device;
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        int watch; /* as in Subprocess */

        char uuid[SYSTEM_UUID_SIZE]; /* "" if the device answers that it has none */
        char system_uri[POWER_VALUE_SIZE]; /* Redfish: the resource that has this UUID */
        bool has_other_systems; /* Redfish */
        char message[POWER_MESSAGE_SIZE]; /* after a failure: its cause and remedy */
} Identity;

/* These return false if there is no answer to believe. */
bool ipmi_identify(Identity *i);
bool redfish_identify(Identity *i);

/* Sets the message, and returns false. */
#define identity_fail(i, ...) ((void) snprintf((i)->message, sizeof((i)->message), __VA_ARGS__), false)

/* IPMI agents pass the password to ipmitool in argv. So they get none, and run this program instead of ipmitool, which then reads the
 * password from the environment. ipmi_export_password() puts it there, and ipmi_exec_tool() is that program's main(). */
int ipmi_export_password(const HostDevice *d);
int ipmi_exec_tool(char *argv[]);
