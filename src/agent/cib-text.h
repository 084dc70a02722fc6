/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the XML that cibadmin prints. The agent is linked statically, and has no XML library. */

#include "basic/base.h"

enum { CIB_TEXT_SIZE = 1024 };

/* prefix: as in ' name="'. A quotation mark in a value is escaped. */
[[nodiscard]] bool cib_read_attribute(
        const char *element, const char *prefix, char ret[static CIB_TEXT_SIZE]);

/* True for "stonith-" or "fencing-" with this suffix. Pacemaker 3.0.2 has renamed the cluster's options. */
[[nodiscard]] bool cib_is_option(const char *name, const char *suffix);
