/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/imported.h"
#include "basic/file-io.h"
#include "health/bus.h"
#include "protocol/auth.h"
#include "util/imported-files.h"

#include <openssl/crypto.h>
#include <sys/stat.h>

/* systemd makes this copy at the executor's start, and not at a reload. */
#define LOADED_KEY_PATH "/run/credentials/" EXECUTOR_UNIT "/fence_xvm.key"

static const char *find_imported_socket(const Health *h, bool is_active) {
        for (const Transport *t = health_transports; t < health_transports + HEALTH_TRANSPORTS_MAX; t++) {
                _cleanup_free_ char *dropin = text_format(UNIT_DROPIN, t->name, "socket");

                if (health_has_transport(h, t->name) == is_active && access(dropin, F_OK) == 0)
                        return t->unit;
        }
        return NULL;
}

const char *health_stopped_imported_socket(const Health *h) {
        return find_imported_socket(h, false);
}

typedef struct KeyBytes {
        uint8_t data[AUTH_KEY_MAX];
        ssize_t size; /* negative if the file cannot be read */
} KeyBytes;

static void key_bytes_done(KeyBytes *key) {
        OPENSSL_cleanse(key, sizeof(*key));
}

static void read_key_bytes(const char *path, KeyBytes *key) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, 0);

        key->size = fd < 0 ? fd : pread(fd, key->data, sizeof(key->data), 0);
}

static bool key_bytes_equal(const KeyBytes *a, const KeyBytes *b) {
        return a->size == b->size && CRYPTO_memcmp(a->data, b->data, (size_t) a->size) == 0;
}

/* An older file differs if a drop-in takes the credential from another place, which a restart would not change. */
static bool is_newer_than_executor(const Health *h, const char *path) {
        time_t started = (time_t) (health_unit_state(h, EXECUTOR_UNIT).active_since_usec / USEC_PER_SEC);
        struct stat file, entry;

        return stat(path, &file) >= 0 && lstat(path, &entry) >= 0 &&
               (file.st_ctime >= started || entry.st_ctime >= started);
}

void health_check_legacy_key(Health *h) {
        static const KeyBytes no_key = { LEGACY_KEY_NONE, sizeof(LEGACY_KEY_NONE) - 1 };
        _cleanup_(key_bytes_done) KeyBytes loaded = {}, current = {};

        if (!h->executor_answered || !(health_has_ip_listener(h) || health_has_transport(h, "vsock")))
                return;
        read_key_bytes(LOADED_KEY_PATH, &loaded);
        read_key_bytes(LEGACY_KEY_PATH, &current);
        if (loaded.size < 0 || current.size <= 0 || key_bytes_equal(&loaded, &current))
                return;
        /* Before the swap, a first key is for fence_virtd alone. */
        if (key_bytes_equal(&loaded, &no_key) && !find_imported_socket(h, true))
                return;
        if (is_newer_than_executor(h, LEGACY_KEY_PATH))
                problem_add(&h->problems, "configuration-outdated/legacy-key", LEGACY_KEY_PATH);
}
