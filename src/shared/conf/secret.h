/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Passwords in configuration files. See secret-file.h for the files. */

#include "base.h"
#include "conf.h"

/* A password or token. Never log it, and wipe it after use. */
typedef struct Secret {
        char text[4096]; /* "": unset. Keycloak tokens are long */
} Secret;

void secret_cleanse(Secret *s);

/* A ConfParser. Its item needs CONF_SECRET. */
int secret_parse(const char *value, void *target /* Secret */, const char **reason);

/* A ConfParser for a non-empty string. */
int secret_parse_text(const char *value, void *target /* char * */, const char **reason);
