/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Saves and loads the inventory. docs/internals/host-states.md has the format. */

#include "request/inventory.h"
#include "state/directories.h"

int inventory_save(const Inventory *inventory, StateDir dir, const char *name);

/* Also reads a census, which has no header. -EBADMSG: the file is damaged; the entries before the damage are loaded, and no list counts as
 * complete. */
int inventory_load(Inventory *inventory, StateDir dir, const char *name);
