/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Loads and searches the keys. Policy refers to them by name. A name can have two keys, NAME.key and NAME.next.key, so
 * that a key can be rotated without interruption. */

#include "conf/conf.h"
#include "protocol/auth.h"

#define KEYRING_NEXT   ".next"
#define KEYRING_LEGACY "fence_xvm" /* the name of fence_virtd's key */

enum {
        KEYRING_MAX = 64, /* names */
        KEYRING_FILE_SIZE = WIRE_TARGET_MAX + sizeof(KEYRING_NEXT),
};

typedef struct Keyring Keyring;

typedef struct KeyringKey {
        char name[WIRE_TARGET_MAX + 1]; /* as used in Sources= */
        char file[KEYRING_FILE_SIZE]; /* NAME or NAME.next */
        AuthKey *auth;
} KeyringKey;

/* Loads every NAME.key in both directories; credentials_dir may be NULL. NAME is 1 to 63 printable bytes without
 * spaces. Files must be owned by root or our user. A credential fence_xvm.key that contains "none" counts as absent.
 *
 * If several files hold the same key, the first name in strcmp order wins, and NAME before NAME.next. Two different
 * keys with the same file name are an error, as is a secret that is a raw key in one file and FX2-only in another.
 *
 * Fails closed: one bad file rejects the whole keyring with -EBADMSG and *ret_error. Weak keys are accepted with a
 * warning. An empty keyring is valid and authenticates nothing. */
int keyring_load(const char *keys_dir, const char *credentials_dir, Keyring **ret, ConfError *ret_error);
/* The same without the credential fence_xvm.key. */
int keyring_load_without_legacy(
        const char *keys_dir, const char *credentials_dir, Keyring **ret, ConfError *ret_error);

/* Loads the keys for the last known good configuration. They are those in old_dir, except that
 *
 *   - a key whose secret has changed uses the current secret, unless its current file is bad
 *   - a removed key is dropped; a renamed key keeps its old name
 *   - a new key is ignored, because the old policy may grant it too much
 *
 * NAME.credential in old_dir marks a key that was not copied. distrusts_legacy: treat the credential fence_xvm.key as
 * bad, because its source file is. */
int keyring_load_with_fallback(const char *keys_dir, const char *credentials_dir, const char *old_dir,
        bool distrusts_legacy, Keyring **ret, ConfError *ret_error);

/* A session keeps the keyring it was opened with across a reload. */
Keyring *keyring_ref(Keyring *k);
Keyring *keyring_unref(Keyring *k);
DEFINE_CLEANUP(Keyring *, keyring_unref)

size_t keyring_size(const Keyring *k); /* keys, not names */
/* In the order of the names, NAME before NAME.next. NULL after the last. */
const KeyringKey *keyring_at(const Keyring *k, size_t index);
[[nodiscard]] bool keyring_has(const Keyring *k, const char *name);
/* NULL if there is no such key. Borrowed from the keyring. */
const AuthKey *keyring_get(const Keyring *k, const char *name);

/* If the ring lacks this name only because an earlier one has the same key, returns that one. Otherwise NULL. */
const char *keyring_known_as(const Keyring *k, const char *name);

/* Lists as many names as fit: "db web", or "none". Returns the buffer. */
const char *keyring_names(const Keyring *k, char *buffer, size_t size);

/* The key that verifies the packet, or NULL. Borrowed from the keyring. Tries all keys, even after a match. */
const KeyringKey *keyring_find(const Keyring *k, const uint8_t packet[static WIRE_PACKET_SIZE]);

/* Lists the files whose keys allow v1, like "db, web.next and 3 more", and returns their number. */
size_t keyring_v1_files(const Keyring *k, char *buffer, size_t size);

/* Detects reflection: true if a host made this challenge with any of these keys. */
[[nodiscard]] bool keyring_is_host_challenge(
        const Keyring *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);
