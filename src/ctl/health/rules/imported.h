/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/facts/facts.h"

/* The first socket unit that "import" has set up, and that is active or not. NULL if there is none. */
const char *imported_find_socket(const HostFacts *f, bool is_active);
