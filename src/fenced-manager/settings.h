/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses manager.conf: the engine's address and the logins. */

#include "conf/conf-list.h"
#include "conf/secret-file.h"

/* A user of the engine. */
typedef struct Login {
        struct Login *next;
        char group[64]; /* used for this group's requests; "": all others, and lookups */
        bool unmatched; /* there is no such group */
        char *user;
        Secret password;
        Secret token; /* "": not logged in */
} Login;

typedef struct ManagerSettings {
        char *url; /* "https://HOST" or "https://HOST:PORT" */
        char *ca_file; /* NULL: the system's trust store */
        bool filter; /* the engine shows only what the user was given a role for */
        Login login; /* the default login, and head of the list */
} ManagerSettings;

/* Returns the group's login, or the default one. */
Login *settings_login(ManagerSettings *settings, const char *group);

/* If the group has no login, but a Group= that names no group may have been meant for it, returns that name. Its
 * requests must then fail: the default login may have more rights. Otherwise NULL. */
const char *settings_misspelt_group(ManagerSettings *settings, const char *group);

/* Reads the credentials manager.conf and, if present, manager-ca.pem and groups. Returns like secret_file_load(). */
int settings_read(const char *directory, ManagerSettings *ret, ConfError *ret_error);

/* See secret_file_check(). */
int settings_check(const char *directory);

void settings_done(ManagerSettings *settings);

/* The names of the executor's groups, against which Group= in manager.conf is checked. */

/* Reads groups.d for a check, and otherwise the credential "groups". Returns 1, -ENOMEM, or 0 if the names are unknown. */
int group_names_load(const SecretSource *source, ConfList *ret);
