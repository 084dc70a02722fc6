/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/model.h"

/* Call it after the failed units have been added, whose cures it completes. */
void health_check_starts(Health *h);
