/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Files that have a password. systemd passes them to one service only, as credentials. */

#include "base.h"
#include "conf.h"

/* A password or a token. Never print it; cleanse it when it is not needed any more. */
typedef struct Secret {
        char text[4096]; /* "": none. Tokens of Keycloak are long */
} Secret;

void secret_cleanse(Secret *s);

/* A ConfParser. Leaves no copy of the secret in conf.c. */
int secret_parse(const char *value, void *target /* Secret */, const char **reason);

/* Reads a credential. Returns the number of bytes; 0 if there is none. */
size_t secret_read(const char *path, char *buffer, size_t size);

/* As conf_parse_file(), for the credential at this path. A missing one is empty. name: the file that the administrator has written. */
int secret_parse_file(const char *path, const char *name, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error);

/* A ConfParser for a text that is not empty. */
int secret_parse_text(const char *value, void *target /* char * */, const char **reason);
