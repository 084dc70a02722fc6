/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How to reach the engine, and as whom: manager.conf. */

#include "secret.h"

/* A user of the engine. */
typedef struct Login {
        struct Login *next;
        char group[64]; /* carries out what this group allows; "": all the rest, and looks machines up */
        char *user;
        Secret password;
        Secret token; /* "": not logged in */
} Login;

typedef struct Account {
        char *url; /* "https://HOST" or "https://HOST:PORT" */
        char *ca_file; /* what signs the engine's certificate; NULL: the system's certificates */
        bool filter; /* the engine shows only what the user was given a role for */
        bool bad_group; /* a line Group= cannot be read */
        Login login; /* the first */
} Account;

/* Who carries out what this group allows. */
Login *account_login(Account *a, const char *group);

/* Reads the credential manager.conf, and takes manager-ca.pem if there is one. 0, -ENOMEM, or -EBADMSG
 * with *ret_error, which tells the operator what to write. */
int account_read(const char *directory, Account *ret, ConfError *ret_error);

void account_done(Account *a);
