/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* This host's system UUID. Only root can read the SMBIOS tables, so the executor reads a copy. */

#include "system-uuid.h"

/* For root, at each start and reload. An invalid override is logged, and the host then has no UUID. */
int system_uuid_copy(void);

/* In lower case; "" if there is none. */
void system_uuid_load(char ret[static SYSTEM_UUID_SIZE]);
