/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* From the configuration of an old host to files of fence-virt. What was allowed stays allowed, and
 * what was denied stays denied. A setting without a counterpart gets a note. Pure. */

#include "conf.h"
#include "import/legacy-conf.h"
#include "import/plan.h"
#include "names.h"

#define GROUPS_DIR    CONFDIR "/groups.d"
#define IMPORTED_CONF CONFDIR "/fence-virt.conf.d/imported.conf"

/* -EBADMSG: nothing can be made of it, and *ret_error says why. `path` is for messages. */
int translate(const char *path, const LegacyConf *old, Plan *ret, ConfError *ret_error);
