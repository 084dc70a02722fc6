/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The names of the executor's groups, against which Group= in manager.conf is checked. */

#include "conf-list.h"
#include "secret-file.h"

/* Reads groups.d for a check, and otherwise the credential "groups". Returns 1, -ENOMEM, or 0 if the names are unknown. */
int group_names_load(const SecretSource *source, ConfList *ret);

/* True if `written`, which is no group, may have been meant as this group. */
bool group_name_is_near(const char *written, const char *group);
