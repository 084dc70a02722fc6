/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/key-files.h"
#include "basic/file-io.h"
#include "conf/conf.h"
#include "state/paths.h"
#include "util/host-settings.h"

#include <sys/stat.h>

/* Only the beginning of a long file is the key, but the hosts compare whole files. scripts/executor-files.sh has the same limit. */
enum { KEY_FILE_MAX = 1024 * 1024 };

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
        if (streq(name, KEY_LEGACY))
                return exists(LEGACY_KEY_PATH);
        _cleanup_free_ char *marker = text_format(KEY_CREDENTIALS_DIR "/%s.credential", name);
        _cleanup_close_ int fd = state_open_path(marker, O_PATH);
        return fd >= 0;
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

bool key_has_listener(void) {
        _cleanup_free_ char *states = NULL;

        return command_run(
                COMMAND("systemctl", "is-active", TCP_SOCKET_UNIT, MULTICAST_SOCKET_UNIT, VSOCK_SOCKET_UNIT),
                &states);
}

int key_refuse_missing(Transaction *t, const char *name) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_free_ char *quoted = shell_quote(name), *error = NULL;

        if (host_settings_load(&settings, &error) < 0 || !backend_kind_has_peers(settings->backend))
                return transaction_fail(t,
                        "There is no key %s. To create it, run: fence-virtctl key new %s --fx2", name,
                        quoted);
        if (streq(name, KEY_LEGACY))
                report_cure(t, "Copy " LEGACY_KEY_PATH
                               " from a host that has it, with mode 0600, and restart " EXECUTOR_UNIT ".");
        else {
                report_cure(t,
                        "Copy it from a host that has it, since a new key would differ. On that host, run:");
                report_cure(t, "  fence-virtctl key new %s --all-hosts", quoted);
                report_cure(t, "Only if no host has it, add --fx2 to create it.");
        }
        return transaction_fail(t, "There is no key %s on this host", name);
}

static int load_key(const char *path, mode_t forbidden, AuthKey **ret) {
        _cleanup_close_ int fd = state_open_path(path, 0);

        return fd < 0 ? fd : auth_key_load_fd(fd, forbidden, ret, NULL);
}

Key *keys_find(const Keys *keys, const char *name, bool next) {
        for (size_t i = 0; i < keys->n; i++)
                if (streq(keys->list[i].name, name) && keys->list[i].next == next)
                        return &keys->list[i];
        return NULL;
}

static int compare_keys(const void *a, const void *b) {
        const Key *x = a, *y = b;

        return strcmp(x->name, y->name) ?: x->next - y->next;
}

static void add_key(Keys *keys, const char *name, bool next, const char *path, bool exists_before) {
        if (keys_find(keys, name, next))
                return;
        keys->list = must(array_grow(keys->list, keys->n, sizeof(*keys->list)));
        Key *key = &keys->list[keys->n++];
        *key = (Key){ must(strdup(name)), next, path ? must(strdup(path)) : NULL,
                .exists = { exists_before, true } };
        if (path)
                (void) load_key(path, exists_before ? S_IRWXG | S_IRWXO : 0, &key->auth);
        qsort(keys->list, keys->n, sizeof(*keys->list), compare_keys);
}

void keys_plan(Keys *keys, const char *name, bool next, const char *path) {
        add_key(keys, name, next, path, false);
}

static int add_file(const char *path, const char *stem, void *userdata) {
        const char *suffix = strrchr(stem, '.');
        bool next = suffix && streq(suffix, KEY_NEXT);
        _cleanup_free_ char *name = must(strndup(stem, next ? (size_t) (suffix - stem) : strlen(stem)));

        add_key(userdata, name, next, path, true);
        return 0;
}

static int add_credential(const char *path, const char *stem, void *userdata) {
        return add_file(NULL, stem, userdata);
}

int keys_load(Keys *keys) {
        int r = conf_each_file(KEYS_DIR, ".key", add_file, keys);

        if (r < 0)
                return r;
        if (key_is_credential(KEY_LEGACY))
                add_key(keys, KEY_LEGACY, false, LEGACY_KEY_PATH, true);
        return conf_each_file(KEY_CREDENTIALS_DIR, ".credential", add_credential, keys);
}

int keys_begin(Transaction *t, Keys *keys) {
        int r = keys_load(keys);

        return r < 0 ? transaction_fail(t, "Cannot list the keys: %s", strerror(-r)) : 0;
}

void keys_done(Keys *keys) {
        for (size_t i = 0; i < keys->n; i++) {
                free(keys->list[i].name);
                free(keys->list[i].path);
                auth_key_free(keys->list[i].auth);
        }
        free(keys->list);
        *keys = (Keys){};
}

const Key *keys_first_equal(const Keys *keys, const Key *key, Moment when) {
        for (const Key *k = keys->list; k < keys->list + keys->n; k++)
                if (k->exists[when] &&
                        (k == key || (k->auth && key->auth && auth_key_equal(k->auth, key->auth))))
                        return k;
        return NULL;
}

int key_is_fx2(const char *path) {
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        int r = load_key(path, S_IRWXG | S_IRWXO, &key);

        return r < 0 ? r : auth_key_is_fx2_only(key);
}

int key_read_fd(int fd, Bytes *ret) {
        ssize_t n = read_all_alloc(fd, KEY_FILE_MAX, &ret->data);

        if (n < 0)
                return (int) n;
        ret->size = (size_t) n;
        return 0;
}

int key_read(const char *path, Bytes *ret) {
        _cleanup_close_ int fd = state_open_path(path, 0);

        return fd < 0 ? fd : key_read_fd(fd, ret);
}
