/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Replaces fence_virtd by the imported listener of that transport, and restores what ran before unless a trial request comes through.
 * Returns the exit status. */
int import_swap(const char *transport);
