/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Looks up in the journal when an event last occurred. */

#include "base.h"

#include <systemd/sd-journal.h>

/* Large enough for "59 min ago". */
enum { AGO_SIZE = 32 };

/* Formats the age of the newest audit record that matches, or "-". `matches` is NULL-terminated; different fields are
 * ANDed, and values of the same field are ORed. */
void history_find_last(sd_journal *j, const char *const matches[], char ret[static AGO_SIZE]);

void history_format_ago(uint64_t usec, char ret[static AGO_SIZE]);
