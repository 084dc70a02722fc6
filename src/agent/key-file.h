/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds and reads the agent's key. */

#include "options.h"
#include "protocol/auth.h"

/* The credential's name (systemd.exec(5)), and the directory of system credentials, including those from SMBIOS. */
#define KEY_CREDENTIAL         "fence-virt.key"
#define KEY_SYSTEM_CREDENTIALS "/run/credentials/@system"

/* Two directories that may hold KEY_CREDENTIAL, and a key file, in this order. Each may be NULL. */
typedef struct KeySearchPath {
        const char *service_credentials;
        const char *system_credentials;
        const char *file;
} KeySearchPath;

/* The search path of this process. service_credentials points into the environment. */
KeySearchPath key_search_path(void);

/* Finds the first file that exists or cannot be shown to be absent. Does not validate it: an invalid key must be an
 * error, not a reason to try the next. Returns 1 and a path to free, 0 if there is none, or -ENOMEM. */
int key_file_find(const KeySearchPath *search, char **ret);

/* Loads o->key_file, logging errors. Returns 0 with *ret unchanged if it is absent and the transport needs no key. */
int key_file_load(const Options *o, AuthKey **ret);
