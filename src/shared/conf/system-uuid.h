/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The SMBIOS system UUID, by which a host and its BMC are recognized as one machine. All UUIDs are in the 36-character form. */

#include "basic/base.h"

enum { SYSTEM_UUID_SIZE = 37 };

/* False for anything but a UUID, and for the placeholders that firmware gives to many machines. */
bool system_uuid_is_usable(const char *uuid);

/* True if both are usable and the same, in any of the three byte orders in which BMCs report one. */
bool system_uuid_matches(const char *a, const char *b);
