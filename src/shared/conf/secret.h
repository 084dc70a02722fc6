/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads files that contain passwords. systemd passes each to a single service, as a credential. */

#include "base.h"
#include "conf.h"

/* A password or token. Never log it, and wipe it after use. */
typedef struct Secret {
        char text[4096]; /* "": unset. Keycloak tokens are long */
} Secret;

void secret_cleanse(Secret *s);

/* A ConfParser. Leaves no copy of the secret in conf.c. */
int secret_parse(const char *value, void *target /* Secret */, const char **reason);

/* Reads a credential. Returns the number of bytes; 0 if there is none. */
size_t secret_read(const char *path, char *buffer, size_t size);

/* Like conf_parse_file() for a credential; a missing one is empty. name: the original file, for messages. */
int secret_parse_file(const char *path, const char *name, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error);

/* A ConfParser for a non-empty string. */
int secret_parse_text(const char *value, void *target /* char * */, const char **reason);
