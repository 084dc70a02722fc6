/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "basic/names.h"
#include "key-file.h"

static char top[] = "/tmp/test-key-file-XXXXXX";
static char service[64], system_wide[64], file[64];

static void set_up(void) {
        cr_assert(mkdtemp(top));
        (void) snprintf(service, sizeof(service), "%s/service", top);
        (void) snprintf(system_wide, sizeof(system_wide), "%s/system", top);
        (void) snprintf(file, sizeof(file), "%s/file", top);
        cr_assert_eq(mkdir(service, 0700), 0);
        cr_assert_eq(mkdir(system_wide, 0700), 0);
}

static void tear_down(void) {
        char command[128];

        (void) snprintf(command, sizeof(command), "rm -rf %s", top);
        cr_expect_eq(system(command), 0);
}

TestSuite(key_file, .init = set_up, .fini = tear_down);

/* The path of entry 0, 1 or 2 of the search path. */
static const char *path_of(int place, char ret[static 128]) {
        const char *const directories[] = { service, system_wide };

        if (place == 2)
                (void) snprintf(ret, 128, "%s", file);
        else
                (void) snprintf(ret, 128, "%s/fence-virt.key", directories[place]);
        return ret;
}

static void put(int place, const void *bytes, size_t size, mode_t mode) {
        char path[128];
        int fd = open(path_of(place, path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);

        cr_assert_geq(fd, 0, "%s", path);
        cr_assert_eq(write(fd, bytes, size), (ssize_t) size);
        (void) close(fd);
}

static const KeySearchPath *search(void) {
        static KeySearchPath p;

        p = (KeySearchPath){ service, system_wide, file };
        return &p;
}

/* Returns the index of the entry that was found, or -1. */
static int found(const KeySearchPath *p) {
        _cleanup_free_ char *path = NULL;
        char expected[128];
        int r = key_file_find(p, &path);

        cr_assert_geq(r, 0);
        if (r == 0) {
                cr_assert_null(path);
                return -1;
        }
        for (r = 0; r < 3 && strcmp(path, path_of(r, expected)) != 0; r++)
                ;
        return r;
}

Test(key_file, uses_the_first_file_found) {
        char path[128];

        for (unsigned there = 0; there < 8; there++) {
                int first = there & 1 ? 0 : there & 2 ? 1 : there & 4 ? 2 : -1;

                for (int i = 0; i < 3; i++)
                        if (there & 1U << i)
                                put(i, "x", 1, 0600);
                        else
                                (void) unlink(path_of(i, path));
                cr_expect_eq(found(search()), first, "those that are there: %u", there);
        }
}

Test(key_file, skips_missing_directories) {
        KeySearchPath p = { NULL, "/nonexistent", NULL };

        cr_expect_eq(found(&p), -1);
        p = (KeySearchPath){ "", NULL, file };
        cr_expect_eq(found(&p), -1);
        put(2, "x", 1, 0600);
        cr_expect_eq(found(&p), 2);
}

/* If the agent skipped an invalid file, it could use another key with fewer rights. */
Test(key_file, never_skips_an_invalid_file) {
        char path[128];

        put(1, "0123456789abcdef", 16, 0600);
        put(2, "0123456789abcdef", 16, 0600);
        cr_assert_eq(mkdir(path_of(0, path), 0700), 0);
        cr_expect_eq(found(search()), 0, "a directory");
        cr_assert_eq(rmdir(path), 0);
        cr_assert_eq(symlink("/nonexistent", path), 0);
        cr_expect_eq(found(search()), 0, "a link to nowhere");
        cr_assert_eq(unlink(path), 0);
        put(0, "", 0, 0);
        cr_expect_eq(found(search()), 0, "an empty, unreadable file");
        cr_assert_eq(unlink(path), 0);
        cr_assert_eq(rmdir(service), 0);
        cr_assert_eq(symlink(file, service), 0);
        cr_expect_eq(found(search()), 0, "something below a file");
}

Test(key_file, search_path_is_as_documented) {
        KeySearchPath p;

        cr_assert_eq(unsetenv("CREDENTIALS_DIRECTORY"), 0);
        p = key_search_path();
        cr_expect_null(p.service_credentials);
        cr_expect_str_eq(p.system_credentials, "/run/credentials/@system");
        cr_expect_str_eq(p.file, "/etc/cluster/fence_xvm.key");
        cr_assert_eq(setenv("CREDENTIALS_DIRECTORY", "/run/credentials/pacemaker.service", 1), 0);
        p = key_search_path();
        cr_expect_str_eq(p.service_credentials, "/run/credentials/pacemaker.service");
}

static int load_for(const char *host, unsigned cid, unsigned port, bool there, AuthKey **ret) {
        Options o;

        options_init(&o, program_by_path("fence_virt"));
        o.key_file = file;
        o.has_key_file = there;
        o.host = host;
        o.cid = cid;
        o.port = port;
        return key_file_load(&o, ret);
}

static int load(const char *words, bool there, AuthKey **ret) {
        bool tcp = strcmp(words, "tcp") == 0;

        return load_for(tcp ? "h" : NULL, tcp ? 0 : 2, 1229, there, ret);
}

Test(key_file, only_vsock_tolerates_an_absent_key) {
        AuthKey *k = NULL;

        cr_expect_eq(load("tcp", false, &k), -ENOENT);
        cr_expect_eq(load("vsock", true, &k), -ENOENT);
        cr_expect_eq(load("vsock", false, &k), 0);
        cr_expect_null(k);
        put(2, "", 0, 0600);
        cr_expect_eq(load("vsock", false, &k), -EMSGSIZE);
        cr_expect_null(k);
}

/* Without a key, the agent must trust only root on the host. */
Test(key_file, keyless_vsock_requires_a_privileged_host_port) {
        static const struct {
                unsigned cid, port;
                int r;
        } table[] = {
                { 2, 1229, 0 }, /* the default, which means 929 */
                { 2, 929, 0 },
                { 2, 1, 0 },
                { 2, 1023, 0 },
                { 2, 1024, -ENOKEY },
                { 2, 1228, -ENOKEY },
                { 2, 1230, -ENOKEY },
                { 2, 65535, -ENOKEY },
                { 3, 1229, -ENOKEY },
                { 3, 929, -ENOKEY },
                { 4294967294, 929, -ENOKEY },
        };
        AuthKey *k = NULL;

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_eq(
                        load_for(NULL, table[i].cid, table[i].port, false, &k), table[i].r, "row %zu", i);
                cr_assert_null(k);
        }
        put(2, "0123456789abcdef", 16, 0600);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_eq(
                        load_for(NULL, table[i].cid, table[i].port, false, &k), 0, "row %zu, with a key", i);
                k = auth_key_free(k);
        }
}

Test(key_file, loads_raw_and_fx2_keys_and_refuses_others) {
        static const char raw[] = "0123456789abcdef",
                          only[] = "FENCE-FX2-KEY\nAAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=\n";
        AuthKey *k = NULL;

        put(2, raw, strlen(raw), 0600);
        cr_assert_eq(load("tcp", true, &k), 0);
        cr_expect_not(auth_key_is_fx2_only(k));
        k = auth_key_free(k);
        put(2, only, strlen(only), 0600);
        cr_assert_eq(load("tcp", true, &k), 0);
        cr_expect(auth_key_is_fx2_only(k));
        k = auth_key_free(k);
        put(2, only, strlen(only) - 2, 0600); /* one character of the base64 is missing */
        cr_expect_eq(load("tcp", true, &k), -EBADMSG);
        cr_expect_null(k);
}
