/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "base.h"

/* Returns the nodes on which sbd is connected to corosync; none if that cannot be read. */
size_t sbd_group_read(uint32_t *ret, size_t max);
