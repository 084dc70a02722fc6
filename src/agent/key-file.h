/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds and reads the agent's key. */

#include "auth.h"
#include "options.h"

/* The name of the credential (systemd.exec(5), systemd-creds(1)), and the directory for credentials
 * of the whole system. systemd also puts credentials there that the hypervisor passes by SMBIOS. */
#define KEY_CREDENTIAL         "fence-virt.key"
#define KEY_SYSTEM_CREDENTIALS "/run/credentials/@system"

/* Two directories that may hold KEY_CREDENTIAL, and a key file, in this order. Each may be NULL. */
typedef struct KeySearchPath {
        const char *service_credentials;
        const char *system_credentials;
        const char *file;
} KeySearchPath;

/* The places of this process. One string belongs to the environment. */
KeySearchPath key_search_path(void);

/* Finds the first file that exists, or whose absence cannot be confirmed. Does not check the key:
 * if the first key is invalid, the agent must fail and not use another key. Returns 1 and a path to
 * be freed, 0 if there is no file, or -ENOMEM. */
int key_file_find(const KeySearchPath *search, char **ret);

/* Reads the key file that the options name, or logs why not. Returns 0 and leaves *ret alone if
 * there is no file and the chosen transport works without a key. */
int key_file_load(const Options *o, AuthKey **ret);
