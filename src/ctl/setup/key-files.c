/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/key-files.h"
#include "basic/file-io.h"
#include "conf/conf.h"
#include "protocol/auth.h"

#include <sys/stat.h>

int key_check_name(Transaction *t, const char *name) {
        const char *suffix = strrchr(name, '.');

        if (wire_target_is_valid(name) && !strpbrk(name, " /") && name[0] != '.' &&
                !(suffix && (streq(suffix, KEY_NEXT) || streq(suffix, ".key"))))
                return 0;
        return transaction_fail(t,
                "Invalid key name \"%s\": use 1 to %d bytes of text, without a space, a slash, a leading dot, "
                "or the suffix .key or " KEY_NEXT,
                name, WIRE_TARGET_MAX);
}

char *key_path(const char *name, bool next) {
        return text_format(KEYS_DIR "/%s%s.key", name, next ? KEY_NEXT : "");
}

static bool exists(const char *path) {
        struct stat st;

        return lstat(path, &st) == 0;
}

bool key_has_file(const char *name, bool next) {
        _cleanup_free_ char *path = key_path(name, next);

        return exists(path);
}

bool key_is_credential(const char *name) {
        _cleanup_free_ char *marker = text_format(KEY_CREDENTIALS_DIR "/%s.credential", name);

        return exists(streq(name, KEY_LEGACY) ? LEGACY_KEY_PATH : marker);
}

static int refuse_guest_key(const char *path, const char *stem, void *userdata) {
        return streq(stem, KEY_AMQP) ? 0 : -EEXIST;
}

bool key_is_available(const char *name) {
        if (key_has_file(name, false) || key_has_file(name, true) || key_is_credential(name))
                return true;
        /* The conditions of fence-virt-keygen.service. */
        return streq(name, "default") && !key_is_credential(KEY_LEGACY) &&
               conf_each_file(KEYS_DIR, ".key", refuse_guest_key, NULL) >= 0;
}

int key_is_fx2(const char *path) {
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, 0);
        int r = fd < 0 ? fd : auth_key_load_fd(fd, S_IRWXG | S_IRWXO, &key, NULL);

        return r < 0 ? r : auth_key_is_fx2_only(key);
}

int key_read_fd(int fd, Bytes *ret) {
        ssize_t n = read_all_alloc(fd, AUTH_KEY_MAX, &ret->data);

        if (n < 0)
                return (int) n;
        ret->size = (size_t) n;
        return 0;
}

int key_read(const char *path, Bytes *ret) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, O_NOFOLLOW);

        return fd < 0 ? fd : key_read_fd(fd, ret);
}
