/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Makes the rows of the text of "fence-virtctl history". The records of one request share a row, and so do equal attempts between which
 * no domain or host has changed its state. */

#include "journal/history-merge.h"

typedef struct HistoryRows {
        Table table; /* with its heading */
        bool *failed; /* for each row below the heading: it tells of a failure or a loss */
        bool is_truncated; /* by the limit */
        bool omits_advice;
} HistoryRows;

/* Reads records back to since_usec, until it has `limit` rows (0: no limit). has_recorder adds the column SEEN BY. The caller frees
 * the rows, also after an error. */
int history_make_rows(
        HistoryMerge *m, uint64_t since_usec, unsigned limit, bool has_recorder, HistoryRows *ret);
void history_rows_done(HistoryRows *rows);
