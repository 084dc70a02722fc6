/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the keys of this host. See fence-virt-keys(5). */

#include "basic/names.h"
#include "protocol/auth.h"
#include "setup/transaction.h"
#include "state/directories.h"
#include "util/command.h"

#define KEY_NEXT   ".next"
#define KEY_AMQP   "amqp"
#define KEY_LEGACY "fence_xvm"
#define KEY_MOVE_LEGACY_COMMAND                                                                    \
        "install -m 0600 -o " EXEC_USER " " LEGACY_KEY_PATH " " KEYS_DIR " && rm " LEGACY_KEY_PATH \
        " && systemctl restart " EXECUTOR_UNIT
/* The executor's copy of its configuration has NAME.credential for each credential. */
#define KEY_CREDENTIALS_DIR LAST_GOOD_CONF_DIR "/keys"

int key_check_name(Transaction *t, const char *name);

/* KEYS_DIR/NAME.key or NAME.next.key. The caller frees it. */
char *key_path(const char *name, bool next);
bool key_has_file(const char *name, bool next);
/* True if systemd passes the key to the executor. That includes fence_virtd's key. */
bool key_is_credential(const char *name);
/* True if the executor has the key, or will generate it when it starts. */
bool key_is_available(const char *name);

/* True if a transport that takes keys is active. */
bool key_has_listener(void);

/* Fails because the key is missing, and says how to get it. */
int key_refuse_missing(Transaction *t, const char *name);

/* Of a change to the groups or keys. */
typedef enum Moment { BEFORE, AFTER, _MOMENT_MAX } Moment;

typedef struct Key {
        char *name;
        bool next;
        char *path; /* NULL for a credential, which only the executor can read, and for a key that is to be made */
        AuthKey *auth; /* NULL without a path, or if the file is invalid */
        bool exists[_MOMENT_MAX];
} Key;

typedef struct Keys {
        Key *list; /* sorted by name, NAME before NAME.next */
        size_t n;
} Keys;

/* Lists the files and credentials, as existing at both moments. Call keys_done() whatever the result. */
int keys_load(Keys *keys);
/* The same, failing through the transaction. */
int keys_begin(Transaction *t, Keys *keys);
void keys_done(Keys *keys);
/* NULL if there is none. */
Key *keys_find(const Keys *keys, const char *name, bool next);
/* Adds a key that exists only afterwards, unless it is listed. path: where its secret is now, or NULL. */
void keys_plan(Keys *keys, const char *name, bool next, const char *path);
/* The executor knows equal keys by the first of their names. NULL if none of them exists at that moment. */
const Key *keys_first_equal(const Keys *keys, const Key *key, Moment when);

/* Returns 1 for an FX2-only key, 0 for a raw key, or an error for auth_key_error_hint(). */
int key_is_fx2(const char *path);

/* For copying a key file as it is. Follows links as state_open_path() does. */
int key_read(const char *path, Bytes *ret);
int key_read_fd(int fd, Bytes *ret);
