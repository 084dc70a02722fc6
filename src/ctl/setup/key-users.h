/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out from the journal which requesters have switched to the new key of a rotation. */

#include "base.h"

enum { KEY_USERS_DAYS = 7, KEY_USERS_MAX = 4096 };

typedef struct KeyUser {
        char *source;
        bool has_new_key; /* in its latest request */
} KeyUser;

typedef struct KeyUsers {
        KeyUser *list;
        size_t n;
} KeyUsers;

/* Lists the requesters since KEY_USERS_DAYS before the new key was created. -E2BIG beyond KEY_USERS_MAX. */
int key_users_load(const char *name, KeyUsers *ret);
void key_users_done(KeyUsers *users);

/* The sources that have the new or the old key, separated by spaces. The caller frees the result. */
char *key_users_join(const KeyUsers *users, bool with_new_key);
