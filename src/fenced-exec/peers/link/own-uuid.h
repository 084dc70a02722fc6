/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* This host's system UUID. Only root can read the SMBIOS tables, so the executor reads a copy. */

#include "conf/system-uuid.h"

typedef struct OwnUuid {
        char uuid[SYSTEM_UUID_SIZE]; /* in lower case; "" if there is none */
        bool is_from_firmware;
} OwnUuid;

/* As root, at each start and reload. An override that is invalid, or was written on other hardware, is logged, and the host then has no UUID. */
int own_uuid_copy(void);
OwnUuid own_uuid_load(void);
