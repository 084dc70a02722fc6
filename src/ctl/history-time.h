/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses the argument of "history --since". */

#include "base.h"

/* Accepts "2026-03-01", the same with " 12:30" or " 12:30:15" (local time), "today", "yesterday", "@SECONDS" since the
 * epoch, and an age such as "90s", "-30min", "2h" or "3 days ago". Fails with -EINVAL. */
int history_parse_time(const char *text, time_t now, time_t *ret);
