/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides whether fenced-gate may start a held domain (HOST_START): looks for another instance by UUID and by name, then takes the
 * start lock on the hosts that have answered. One domain at a time. */

#include "peers/hosts.h"

#include <stdio.h>

typedef struct StartPermission StartPermission;

/* Begins or polls the check of "UUID NAME". Allocates *permission on first use. Writes the text of the reply, and returns its errno. */
int start_permission_poll(StartPermission **permission, Dispatcher *dispatcher, const Hosts *hosts,
        const char *domain, FILE *reply);

/* Accepts NULL, returns NULL. */
StartPermission *start_permission_free(StartPermission *p);
