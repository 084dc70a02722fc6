/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include <stdbool.h>

/* fence-virtctl key list. Returns the exit status. */
int key_list(bool json);
