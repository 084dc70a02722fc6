/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/model.h"

/* Reads the files of this host. */
void health_check_quiet(Health *h);
