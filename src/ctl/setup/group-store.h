/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Writes and deletes group files, as steps of a transaction. */

#include "setup/transaction.h"

/* Replaces the file atomically, and keeps its owner and mode. Writes through a symlink. before: its contents, or NULL
 * if it does not exist. */
int group_store_write(Transaction *t, const char *path, const char *before, const char *text);

/* The file is only renamed until group_store_commit(), which follows the last step. */
int group_store_delete(Transaction *t, const char *path);
void group_store_commit(Transaction *t);
