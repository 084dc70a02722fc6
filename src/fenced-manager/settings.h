/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses manager.conf: the engine's address and the logins. */

#include "secret.h"

/* A user of the engine. */
typedef struct Login {
        struct Login *next;
        char group[64]; /* used for this group's requests; "": all others, and lookups */
        char *user;
        Secret password;
        Secret token; /* "": not logged in */
} Login;

typedef struct Settings {
        char *url; /* "https://HOST" or "https://HOST:PORT" */
        char *ca_file; /* NULL: the system's trust store */
        bool filter; /* the engine shows only what the user was given a role for */
        bool bad_group; /* a Group= line is malformed */
        Login login; /* the default login, and head of the list */
} Settings;

/* Returns the group's login, or the default one. */
Login *settings_login(Settings *a, const char *group);

/* Reads the credentials manager.conf and, if present, manager-ca.pem. Returns 0, -ENOMEM, or -EBADMSG with *ret_error
 * set. */
int settings_read(const char *directory, Settings *ret, ConfError *ret_error);

void settings_done(Settings *a);
