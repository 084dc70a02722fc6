/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Prints where fence-virt will answer otherwise than fence_virtd on this host. docs/migration.md has all differences. */

#include "import/plan.h"
#include "setup/domains.h"

void differences_print(const Plan *plan, const Domains *domains, bool is_only_host);
