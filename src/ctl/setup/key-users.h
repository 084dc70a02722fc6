/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out from the journal which requesters have switched to the new key of a rotation, and whether that is every guest. */

#include "setup/access.h"

typedef struct KeyUser {
        char *source, *uuid; /* as in the journal; the UUID is "" unless the domain was identified */
        bool has_new_key; /* in its latest request */
        bool is_this_host;
} KeyUser;

typedef struct KeyUsers {
        KeyUser *list;
        size_t n;
} KeyUsers;

/* Lists the requesters since a week before the new key was created. -E2BIG if there are thousands. */
int key_users_load(const char *name, KeyUsers *ret);
void key_users_done(KeyUsers *users);

/* The sources that have the new or the old key, separated by spaces, or NULL. The caller frees the result. */
char *key_users_join(const KeyUsers *users, bool with_new_key);

/* The guests are the domains and single addresses that lose access with the old key. Returns NULL if each has used the new key, else a
 * sentence about what is missing, which the caller frees. complete: no domain exists beyond the parties. No I/O. */
char *key_users_lack(const KeyUsers *users, const Access *revocation, bool complete);
