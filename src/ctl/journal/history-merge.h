/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Merges the histories of several hosts by time. What two hosts have recorded alike, such as a forwarded request, comes once. */

#include "journal/history-json.h"

typedef struct HistoryMerge HistoryMerge;

HistoryMerge *history_merge_new(void) __attribute__((returns_nonnull));
HistoryMerge *history_merge_free(HistoryMerge *m);
DEFINE_CLEANUP(HistoryMerge *, history_merge_free)

/* Borrows a journal whose records have been selected. host: may be NULL. */
void history_merge_add_journal(HistoryMerge *m, const char *host, History *journal);
/* Takes a reference to the JSON of "fence-virtctl history" on that host. */
void history_merge_add_document(HistoryMerge *m, const char *host, json_object *document);

/* Like history_previous(). *ret_host is valid until the merge is freed. */
int history_merge_previous(HistoryMerge *m, HistoryRecord *ret, const char **ret_host);
