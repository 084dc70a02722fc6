/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A reason is prose, which may come from an older release or another program. It says what has happened, and often what to do. */

#include "journal/history-record.h"

/* Copies the clauses that say what has happened. Returns true if it has left others out. */
bool reason_without_advice(const char *reason, char ret[static HISTORY_REASON_SIZE]);

/* True if they differ at most in words that are numbers, such as the seconds that are left. */
bool reasons_are_alike(const char *a, const char *b);
