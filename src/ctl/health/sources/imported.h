/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/facts/facts.h"

/* Sets fence_virtd and fence_virtd_has_unit. Of several processes, it takes one that runs outside fence_virtd.service. */
void imported_find_fence_virtd(ImportFacts *imported);
