/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The keys that were removed or revoked on this host, so that a host which has missed that cannot bring them back. Each line of the file
 * has a fingerprint, a space and the name. */

#include "protocol/auth.h"
#include "state/directories.h"
#include "util/output.h"

#define REMOVED_KEYS_NAME "removed-keys"
#define REMOVED_KEYS_PATH CTL_STATE_DIR "/" REMOVED_KEYS_NAME

/* As "key list" shows it. NULL if there is no key, or it has none. The caller frees it. */
char *key_fingerprint(const AuthKey *key);
/* The same for the contents of a key file, but a guessable key has one too: only root can read the list. */
char *key_file_fingerprint(const void *bytes, size_t size);

/* The text of the file, "" if there is none, or NULL if it cannot be read. The caller frees it. */
char *removed_keys_read(void);
bool removed_keys_have(const char *text, const char *fingerprint);
/* Appends an object with "name" and "fingerprint" for each line. */
void removed_keys_put(json_object *array);
