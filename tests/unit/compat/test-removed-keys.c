/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A key that was removed must not be accepted again. */

#include "golden-tree.h"

#include "util/removed-keys.h"

/* For its static writer. */
#include "setup/key.c" /* NOLINT(bugprone-suspicious-include) */

#define STORED "state/" REMOVED_KEYS_NAME

/* A guessable key has another kind of fingerprint. */
#define GUESSABLE_KEY "a guessable password"

static void set_up(void) {
        scratch_set_up();
        cr_assert_eq(chdir(scratch), 0);
        scratch_mkdir("state");
        scratch_relocate(DIR_CTL_STATE, "state");
}

TestSuite(removed_keys, .init = set_up, .fini = scratch_tear_down);

static void remove_key(const char *name) {
        KeyCommand k = { .name = name };

        record_removal(&k, "key");
        cr_assert_eq(k.t.n_undos, 1, "%s", name);
        free(k.t.undos[0].text);
        free(k.t.undos);
}

static bool is_removed(const void *key, size_t size) {
        _cleanup_free_ char *text = removed_keys_read(), *fingerprint = key_file_fingerprint(key, size);

        cr_assert(text && fingerprint);
        return removed_keys_have(text, fingerprint);
}

Test(removed_keys, they_are_recorded_the_same_way) {
        cr_expect_str_eq(state_dir_rules(DIR_CTL_STATE)->path, "/var/lib/fence-virtctl");
        cr_expect_str_eq(REMOVED_KEYS_NAME, "removed-keys");
        golden_install("keys/old.key", "key");
        remove_key("old");
        golden_expect_file("removed-keys/one", STORED);
        golden_install("keys/web.key", "key");
        remove_key("web");
        scratch_write("key", GUESSABLE_KEY, strlen(GUESSABLE_KEY), 0600);
        remove_key("weak");
        golden_expect_file("removed-keys/three", STORED);
}

Test(removed_keys, they_are_recognized) {
        uint8_t key[8192];

        golden_install("removed-keys/three", STORED);
        cr_expect(is_removed(key, golden_read("keys/old.key", key, sizeof(key))));
        cr_expect(is_removed(key, golden_read("keys/web.key", key, sizeof(key))));
        cr_expect(is_removed(GUESSABLE_KEY, strlen(GUESSABLE_KEY)));
        cr_expect_not(is_removed(key, golden_read("keys/db.key", key, sizeof(key))));
}

Test(removed_keys, short_and_long_ones_are_recorded_and_recognized_the_same_way) {
        static const char *const names[] = { "short", "long", "long-guessable" };
        uint8_t key[8192];

        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                golden_install(golden_join("keys", names[i]).text, "key");
                remove_key(names[i]);
        }
        golden_expect_file("removed-keys/short-and-long", STORED);

        golden_install("removed-keys/short-and-long", STORED);
        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                size_t size = golden_read(golden_join("keys", names[i]).text, key, sizeof(key));

                cr_expect(is_removed(key, size), "%s", names[i]);
        }
}
