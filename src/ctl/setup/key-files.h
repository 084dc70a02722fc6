/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the keys of this host. See fence-virt-keys(5). */

#include "basic/names.h"
#include "setup/transaction.h"
#include "util/command.h"

#define KEYS_DIR   CONFDIR "/keys"
#define KEY_NEXT   ".next"
#define KEY_AMQP   "amqp"
#define KEY_LEGACY "fence_xvm"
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

/* Returns 1 for an FX2-only key, 0 for a raw key, or an error for auth_key_error_hint(). */
int key_is_fx2(const char *path);

/* For copying a key file as it is. KEYS_DIR belongs to the executor's user, so no symlink is followed. */
int key_read(const char *path, Bytes *ret);
int key_read_fd(int fd, Bytes *ret);
