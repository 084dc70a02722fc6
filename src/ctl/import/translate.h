/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Translates a legacy configuration into fence-virt files, preserving what is allowed and what is denied. A setting
 * without a counterpart gets a note. Does no I/O. */

#include "basic/names.h"
#include "conf/conf.h"
#include "import/legacy-tree.h"
#include "import/plan.h"
#include "util/imported-files.h"

#define GROUPS_DIR    CONFDIR "/groups.d"
#define IMPORTED_CONF CONFDIR "/fence-virt.conf.d/imported.conf"

/* The limits of the executor. */
enum { IMPORT_GROUPS_MAX = 4096, IMPORT_NAME_SIZE = 256 };

/* Returns -EBADMSG with *ret_error if the configuration cannot be translated. `path` is for messages. */
int translate(const char *path, const LegacyConf *old, Plan *ret, ConfError *ret_error);
