/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The records in the JSON of "fence-virtctl history", which a host also reads from the others. */

#include "journal/history.h"
#include "util/output.h"

/* The document has an array for each kind. */
extern const char *const record_array_names[_RECORD_KIND_MAX];

/* Appends to the array of its kind, which must exist. recorder: the host whose journal has it, or NULL. */
void history_record_put(json_object *document, const HistoryRecord *r, const char *recorder);
/* What is missing or has another type is empty. */
void history_record_parse(json_object *entry, HistoryRecord *ret);
