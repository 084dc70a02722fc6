/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* All keys. Policy refers to them by name. A name can have two keys, NAME.key and NAME.next.key: to
 * replace a key without a gap, give the guests the next one while both are valid. */

#include "auth.h"
#include "base.h"
#include "conf.h"

#define KEYRING_NEXT   ".next"
#define KEYRING_LEGACY "fence_xvm" /* the name of fence_virtd's key */

enum {
        KEYRING_MAX = 64, /* names */
        KEYRING_FILE_SIZE = WIRE_TARGET_MAX + sizeof(KEYRING_NEXT),
};

typedef struct Keyring Keyring;

typedef struct KeyringKey {
        char name[WIRE_TARGET_MAX + 1]; /* by which policy knows its holders */
        char file[KEYRING_FILE_SIZE]; /* NAME or NAME.next */
        AuthKey *auth;
} KeyringKey;

/* Loads every NAME.key of both directories; credentials_dir may be NULL. NAME is 1 to 63 printable
 * bytes without blanks. Files must belong to root or to our user. A credential fence_xvm.key that
 * contains "none" counts as absent.
 *
 * If several files hold the same key, only the first name in strcmp order counts, and NAME before
 * NAME.next. Two different keys in files of the same name are an error. So is a secret that is in
 * one file a raw key and in another for FX2 only.
 *
 * One bad file refuses the whole ring (H9): -EBADMSG, and *ret_error says which file and what to
 * do. Weak keys are taken with a warning in the log. An empty ring is valid and authenticates
 * nobody. */
int keyring_load(const char *keys_dir, const char *credentials_dir, Keyring **ret, ConfError *ret_error);

/* The keys for old rules. They are those of old_dir, but
 *
 *   - a key that has another secret today counts with that secret, unless its file is bad
 *   - a key that was removed does not count; one that was renamed has its old name
 *   - a new key does not count, because the old rules may allow it too much
 *
 * NAME.credential in old_dir stands for a key of which there is no copy. distrusts_legacy: the credential
 * fence_xvm.key is bad, because of what its source is. */
int keyring_load_with_fallback(const char *keys_dir, const char *credentials_dir, const char *old_dir,
        bool distrusts_legacy, Keyring **ret, ConfError *ret_error);

/* A session keeps the ring with which it was opened, also after a reload. */
Keyring *keyring_ref(Keyring *k);
Keyring *keyring_unref(Keyring *k);
DEFINE_CLEANUP(Keyring *, keyring_unref)

size_t keyring_size(const Keyring *k); /* keys, not names */
bool keyring_has(const Keyring *k, const char *name);
/* NULL: there is no such key. Valid as long as the ring. */
const AuthKey *keyring_get(const Keyring *k, const char *name);

/* Lists the names, as far as there is room: "db web", or "none". Returns the buffer. */
const char *keyring_names(const Keyring *k, char *buffer, size_t size);

/* The key that verifies the packet, or NULL. Valid as long as the ring. Tries all keys, also after
 * a match. */
const KeyringKey *keyring_find(const Keyring *k, const uint8_t packet[static WIRE_PACKET_SIZE]);

/* Lists the files whose keys allow v1, like "db, web.next and 3 more", and returns their number. */
size_t keyring_v1_files(const Keyring *k, char *buffer, size_t size);

/* H1: did a host make this challenge with any of these keys? */
bool keyring_is_host_challenge(const Keyring *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);
