/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* When something happened last, by the records in the journal. */

#include "base.h"

#include <systemd/sd-journal.h>

/* Room for "59 min ago". */
enum { AGO_SIZE = 32 };

/* The newest record of the executor with all these fields. Two values of one field: either of them.
 * "-" if the journal has none. matches ends with NULL. */
void history_find_last(sd_journal *j, const char *const matches[], char ret[static AGO_SIZE]);

void history_format_ago(uint64_t usec, char ret[static AGO_SIZE]);
