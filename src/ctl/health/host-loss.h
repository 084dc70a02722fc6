/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/model.h"

/* Call it after the findings have been added. */
void health_add_host_problems(Health *h);
