/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Who asks libvirt for a start. libvirt does not tell its hooks. */

#include "base.h"

typedef enum StartOrigin {
        ORIGIN_CLIENT = 0, /* such as an administrator or Pacemaker */
        ORIGIN_AUTOSTART,
        ORIGIN_AUTOSTART_ONCE,
        ORIGIN_LIBVIRT_GUESTS,
} StartOrigin;

StartOrigin start_origin(const char *name, const char *uuid);

bool domain_has_autostart(const char *name);
