/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Judges the disks of a start with PERMIT_DISKS again, for root. */

#include "gate/start-rule.h"

/* True if the disks are now known to be shared, or if the domain's definition has changed and they are not known to be local. A disk that is
 * merely absent is left to libvirt, which refuses the start. name: the domain's present one. */
[[nodiscard]] bool held_disks_have_become_shared(const HeldStart *held, const char *name);

/* True if libvirt has rewritten or removed the stored definition during the attempt that has the lease. */
[[nodiscard]] bool held_is_redefined(const char *uuid, const char *name);
