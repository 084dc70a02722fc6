/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/keyring.h"
#include "basic/log.h"
#include "basic/names.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

/* A name whose key is known by another one. */
typedef struct Duplicate {
        char name[WIRE_TARGET_MAX + 1];
        size_t kept; /* index in Keyring.keys */
} Duplicate;

struct Keyring {
        unsigned n_ref;
        size_t n;
        KeyringKey keys[2 * KEYRING_MAX];
        size_t n_duplicates;
        Duplicate duplicates[2 * KEYRING_MAX];
};

/* Userdata for conf_each_file(). */
typedef struct KeyringLoad {
        Keyring *ring;
        bool credentials;
        ConfError *error;
        Keyring *bad; /* collects the names of bad files; if NULL, a bad file is an error */
        bool distrusts_legacy;
        bool omits_legacy;
} KeyringLoad;

static size_t length_without_next(const char *s, size_t n) {
        size_t n_next = strlen(KEYRING_NEXT);

        return n > n_next && memcmp(s + n - n_next, KEYRING_NEXT, n_next) == 0 ? n - n_next : n;
}

/* Rejects names with a space, which Sources= could not express, and names that end in .next twice. */
static bool take_name(const char *file, KeyringKey *ret) {
        size_t n_file = strlen(file), n = length_without_next(file, n_file);

        *ret = (KeyringKey){};
        if (n >= sizeof(ret->name) || length_without_next(file, n) != n)
                return false;
        memcpy(ret->file, file, n_file);
        memcpy(ret->name, file, n);
        return wire_target_is_valid(ret->name) && !strchr(ret->name, ' ');
}

static void warn_about_key(const char *path, const char *name, unsigned warnings) {
        if (warnings & AUTH_KEY_SHORT)
                log_warning(
                        "%s: the key has fewer than %d bytes, and may be guessed from a recorded request; replace it with: fence-virtctl key rotate %.*s",
                        path, AUTH_KEY_RECOMMENDED, (int) length_without_next(name, strlen(name)), name);
        if (warnings & AUTH_KEY_LENGTH_EXTENSION)
                log_warning(
                        "%s: with a key of this length, recorded requests can be extended and sent to hosts that "
                        "run fence_virtd; 64 or 128 bytes are good lengths",
                        path);
}

static bool stands_for_no_key(int fd) {
        char bytes[sizeof(LEGACY_KEY_NONE)];

        return pread(fd, bytes, sizeof(bytes), 0) == (ssize_t) strlen(LEGACY_KEY_NONE) &&
               memcmp(bytes, LEGACY_KEY_NONE, strlen(LEGACY_KEY_NONE)) == 0;
}

/* Returns 1 for the placeholder credential. */
static int load_key(const char *path, const char *name, const KeyringLoad *load, AuthKey **ret) {
        /* systemd grants our user access to credentials through an ACL, whose mask appears in the group bits. */
        mode_t forbidden = load->credentials ? S_IWGRP | S_IXGRP | S_IRWXO : S_IRWXG | S_IRWXO;
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
        unsigned warnings = 0;
        struct stat st;

        if (fd < 0 || fstat(fd, &st) < 0)
                return conf_refuse(load->error, path, 0, "%s", auth_key_error_hint(errno));
        if (load->credentials && streq(name, KEYRING_LEGACY) && stands_for_no_key(fd))
                return 1;
        if (st.st_uid != 0 && st.st_uid != geteuid())
                return conf_refuse(load->error, path, 0,
                        "it belongs to user %u, who can change it; chown it to the user fence-virt or root",
                        (unsigned) st.st_uid);
        int r = auth_key_load_fd(fd, forbidden, ret, &warnings);
        if (r < 0)
                return r == -ENOMEM ? r : conf_refuse(load->error, path, 0, "%s", auth_key_error_hint(r));
        warn_about_key(path, name, warnings);
        return 0;
}

/* Keeps the ring sorted by name, NAME before NAME.next. */
static void insert_key(Keyring *k, const KeyringKey *key) {
        size_t i = k->n++;

        for (; i > 0; i--) {
                const KeyringKey *before = k->keys + i - 1;
                int order = strcmp(before->name, key->name);

                if (order < 0 || (order == 0 && strcmp(before->file, key->file) < 0))
                        break;
                k->keys[i] = *before;
        }
        k->keys[i] = *key;
}

/* Checks that the key conflicts with none in the keyring and that its name fits. Returns 1 if it is already there. */
static int compare_with_ring(const KeyringKey *key, const char *path, const KeyringLoad *load) {
        const Keyring *k = load->ring;
        size_t n_names = 0;
        bool known = false;

        for (size_t i = 0; i < k->n; i++) {
                const KeyringKey *other = k->keys + i;
                bool same_bytes = auth_key_same_bytes(other->auth, key->auth);

                if (same_bytes && !auth_key_equal(other->auth, key->auth))
                        return conf_refuse(load->error, path, 0,
                                "the key %s has the same secret, but only one of the two is for FX2 only; "
                                "make a new one with fence-virt-keygen --fx2",
                                other->file);
                if (streq(other->file, key->file) && same_bytes)
                        return 1;
                if (streq(other->file, key->file))
                        return conf_refuse(load->error, path, 0,
                                "another key already has the name %s; rename one of the two", key->file);
                known = known || streq(other->name, key->name);
                n_names += i == 0 || !streq(other->name, k->keys[i - 1].name);
        }
        if (!known && n_names >= KEYRING_MAX)
                return conf_refuse(
                        load->error, path, 0, "there are more than %d keys; remove some", KEYRING_MAX);
        return 0;
}

static int add_key(const char *path, const char *file, const KeyringLoad *load) {
        KeyringKey key;

        if (!take_name(file, &key))
                return conf_refuse(load->error, path, 0,
                        "the name of a key is 1 to %d bytes of text without spaces, and " KEYRING_NEXT
                        " once at its end; rename the file",
                        WIRE_TARGET_MAX);
        _cleanup_(auth_key_freep) AuthKey *auth = NULL;
        int r = load_key(path, file, load, &auth);
        if (r != 0)
                return r;
        key.auth = auth;
        r = compare_with_ring(&key, path, load);
        if (r != 0)
                return r;
        insert_key(load->ring, &key);
        auth = NULL;
        return 0;
}

static int add_file(const char *path, const char *file, void *userdata) {
        const KeyringLoad *load = userdata;
        bool is_legacy = load->credentials && streq(file, KEYRING_LEGACY);

        if (is_legacy && load->omits_legacy)
                return 0;
        int r = is_legacy && load->distrusts_legacy ? -EBADMSG : add_key(path, file, load);
        if (r != -EBADMSG || !load->bad)
                return r;
        if (load->bad->n < ELEMENTSOF(load->bad->keys))
                (void) snprintf(
                        load->bad->keys[load->bad->n++].file, sizeof(load->bad->keys->file), "%.63s", file);
        return 0;
}

static int add_directory(const char *directory, bool credentials, KeyringLoad *load) {
        load->credentials = credentials;
        int r = conf_each_file(directory, ".key", add_file, load);
        if (r >= 0 || r == -EBADMSG || r == -ENOMEM)
                return r;
        return conf_refuse_access(load->error, directory, "the directory cannot be read", r);
}

/* Keeps the first of equal keys. */
static void remove_duplicates(Keyring *k) {
        size_t n = 0;

        for (size_t i = 0; i < k->n; i++) {
                size_t first = 0;

                while (first < n && !auth_key_equal(k->keys[first].auth, k->keys[i].auth))
                        first++;
                if (first == n) {
                        k->keys[n++] = k->keys[i];
                        continue;
                }
                Duplicate *d = &k->duplicates[k->n_duplicates++];
                memcpy(d->name, k->keys[i].name, sizeof(d->name));
                d->kept = first;
                auth_key_free(k->keys[i].auth);
        }
        k->n = n;
}

static int load_directories(
        const char *keys_dir, const char *credentials_dir, KeyringLoad *load, Keyring **ret) {
        _cleanup_(keyring_unrefp) Keyring *k = calloc(1, sizeof(*k));

        if (!k)
                return -ENOMEM;
        k->n_ref = 1;
        load->ring = k;
        int r = add_directory(keys_dir, false, load);
        if (r < 0)
                return r;
        r = credentials_dir ? add_directory(credentials_dir, true, load) : 0;
        if (r < 0)
                return r;
        remove_duplicates(k);
        *ret = TAKE(k, NULL);
        return 0;
}

int keyring_load(const char *keys_dir, const char *credentials_dir, Keyring **ret, ConfError *ret_error) {
        return load_directories(keys_dir, credentials_dir, &(KeyringLoad){ .error = ret_error }, ret);
}

int keyring_load_without_legacy(
        const char *keys_dir, const char *credentials_dir, Keyring **ret, ConfError *ret_error) {
        return load_directories(
                keys_dir, credentials_dir, &(KeyringLoad){ .error = ret_error, .omits_legacy = true }, ret);
}

static KeyringKey *find_file(Keyring *k, const char *file) {
        for (size_t i = 0; i < k->n; i++)
                if (streq(k->keys[i].file, file))
                        return k->keys + i;
        return NULL;
}

static bool has_secret(const Keyring *k, const AuthKey *key) {
        for (size_t i = 0; i < k->n; i++)
                if (auth_key_same_bytes(k->keys[i].auth, key))
                        return true;
        return false;
}

static void move_key(Keyring *to, KeyringKey *key) {
        KeyringKey copy = *key;

        if (to->n == ELEMENTSOF(to->keys))
                return;
        key->auth = NULL;
        insert_key(to, &copy);
}

/* Credentials are not copied; only a marker file is. */
static bool was_credential(const char *old_dir, const KeyringKey *key) {
        char path[4096];

        (void) snprintf(path, sizeof(path), "%s/%s.credential", old_dir, key->file);
        return access(path, F_OK) >= 0;
}

int keyring_load_with_fallback(const char *keys_dir, const char *credentials_dir, const char *old_dir,
        bool distrusts_legacy, Keyring **ret, ConfError *ret_error) {
        _cleanup_(keyring_unrefp) Keyring *k = calloc(1, sizeof(*k)), *bad = calloc(1, sizeof(*bad)),
                                          *old = NULL, *current = NULL;
        bool counts[ELEMENTSOF(k->keys)];

        if (!k || !bad)
                return -ENOMEM;
        k->n_ref = bad->n_ref = 1;
        int r = keyring_load(old_dir, NULL, &old, ret_error);
        if (r < 0)
                return r;
        r = load_directories(keys_dir, credentials_dir,
                &(KeyringLoad){ .error = ret_error, .bad = bad, .distrusts_legacy = distrusts_legacy },
                &current);
        if (r < 0)
                return r;
        for (size_t i = 0; i < old->n; i++)
                counts[i] = find_file(bad, old->keys[i].file) || has_secret(current, old->keys[i].auth);
        for (size_t i = 0; i < old->n; i++) {
                KeyringKey *now = find_file(current, old->keys[i].file);

                if (now || counts[i])
                        move_key(k, now ? now : old->keys + i);
        }
        for (size_t i = 0; i < current->n; i++)
                if (current->keys[i].auth && was_credential(old_dir, current->keys + i))
                        move_key(k, current->keys + i);
        remove_duplicates(k);
        *ret = TAKE(k, NULL);
        return 0;
}

Keyring *keyring_ref(Keyring *k) {
        k->n_ref++;
        return k;
}

Keyring *keyring_unref(Keyring *k) {
        if (!k || --k->n_ref > 0)
                return NULL;
        for (size_t i = 0; i < k->n; i++)
                auth_key_free(k->keys[i].auth);
        free(k);
        return NULL;
}

size_t keyring_size(const Keyring *k) {
        return k->n;
}

const KeyringKey *keyring_at(const Keyring *k, size_t index) {
        return index < k->n ? &k->keys[index] : NULL;
}

const AuthKey *keyring_get(const Keyring *k, const char *name) {
        for (size_t i = 0; i < k->n; i++)
                if (streq(k->keys[i].name, name))
                        return k->keys[i].auth;
        return NULL;
}

bool keyring_has(const Keyring *k, const char *name) {
        return keyring_get(k, name);
}

const char *keyring_known_as(const Keyring *k, const char *name) {
        for (size_t i = 0; i < k->n_duplicates; i++)
                if (streq(k->duplicates[i].name, name) && !keyring_has(k, name))
                        return k->keys[k->duplicates[i].kept].name;
        return NULL;
}

const char *keyring_names(const Keyring *k, char *buffer, size_t size) {
        size_t used = 0;

        (void) snprintf(buffer, size, "none");
        for (size_t i = 0; i < k->n && used < size; i++)
                if (i == 0 || !streq(k->keys[i].name, k->keys[i - 1].name))
                        used += (size_t) snprintf(
                                buffer + used, size - used, "%s%s", i > 0 ? " " : "", k->keys[i].name);
        return buffer;
}

const KeyringKey *keyring_find(const Keyring *k, const uint8_t packet[static WIRE_PACKET_SIZE]) {
        const KeyringKey *found = NULL;

        for (size_t i = 0; i < k->n; i++)
                if (auth_verify_packet(k->keys[i].auth, packet) == 0)
                        found = k->keys + i;
        return found;
}

bool keyring_is_host_challenge(const Keyring *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]) {
        bool ours = false;

        for (size_t i = 0; i < k->n; i++)
                ours |= auth_is_host_challenge(k->keys[i].auth, challenge);
        return ours;
}

size_t keyring_v1_files(const Keyring *k, char *buffer, size_t size) {
        enum { ROOM_FOR_REST = sizeof(" and 128 more") };
        size_t used = 0, n_named = 0, n = 0;

        *buffer = '\0';
        for (size_t i = 0; i < k->n; i++) {
                const char *file = k->keys[i].file;

                if (auth_key_is_fx2_only(k->keys[i].auth))
                        continue;
                if (n_named == n && used + strlen(file) + strlen(", ") + ROOM_FOR_REST <= size)
                        used += (size_t) snprintf(
                                buffer + used, size - used, "%s%s", n_named++ ? ", " : "", file);
                n++;
        }
        if (n_named < n)
                (void) snprintf(buffer + used, size - used, " and %zu more", n - n_named);
        return n;
}
