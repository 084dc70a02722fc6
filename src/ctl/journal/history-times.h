/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Times and ages, as the operator reads and writes them. A time in microseconds is one of CLOCK_REALTIME. */

#include "basic/base.h"

/* Large enough for "59 min ago". */
enum { AGO_SIZE = 32 };

/* Formats how long ago a time was. */
void history_format_ago(uint64_t then_usec, char ret[static AGO_SIZE]);
void history_format_age(uint64_t then_usec, uint64_t now_usec, char ret[static AGO_SIZE]);

/* In local time, as "2026-03-01 12:30:15". */
enum { HISTORY_TIME_SIZE = 32 };
void history_format_time(uint64_t usec, char ret[static HISTORY_TIME_SIZE]);

/* Accepts "2026-03-01", the same with " 12:30" or " 12:30:15" (local time), "today", "yesterday", "@SECONDS" since the
 * epoch, and an age such as "90s", "-30min", "2h" or "3 days ago". Fails with -EINVAL. */
int history_parse_time(const char *text, time_t now, time_t *ret);
