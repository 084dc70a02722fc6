/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "identity/keyring.h"
#include "scratch.h"
#include "vectors.h"

static uint8_t bytes[AUTH_KEY_MAX + 1];

static void set_up(void) {
        scratch_set_up();
        scratch_mkdir("keys");
        scratch_mkdir("credentials");
        for (size_t i = 0; i < sizeof(bytes); i++)
                bytes[i] = (uint8_t) (i * 7);
        log_set_max_level(LOG_ERR);
}

TestSuite(keyring, .init = set_up, .fini = scratch_tear_down);

/* Writes a key of 64 bytes that begins with the number. */
static void write_key(const char *name, uint8_t number) {
        uint8_t key[64] = { number, 0xaa };

        scratch_write(name, key, sizeof(key), 0600);
}

static int load(Keyring **ret, ConfError *ret_error) {
        return keyring_load(scratch_path("keys"), scratch_path("credentials"), ret, ret_error);
}

/* Loads both directories, which must be good. */
static Keyring *ring(void) {
        Keyring *k = NULL;
        ConfError error = {};

        cr_assert_eq(load(&k, &error), 0, "%s: %s", error.path, error.message);
        return k;
}

static void expect_refused(const char *file, const char *message) {
        Keyring *k = NULL;
        ConfError error = {};

        cr_expect_eq(load(&k, &error), -EBADMSG, "%s", file);
        cr_expect_null(k);
        cr_expect_str_eq(error.path, scratch_path(file));
        cr_expect(strstr(error.message, message), "%s: %s", file, error.message);
}

static void make_packet(uint8_t number, uint8_t ret[static WIRE_PACKET_SIZE]) {
        const Request r = { .action = ACTION_OFF, .hash = HASH_SHA512, .target = "web2" };
        uint8_t key[64] = { number, 0xaa };
        _cleanup_(auth_key_freep) AuthKey *k = NULL;

        cr_assert_eq(auth_key_new(key, sizeof(key), &k, NULL), 0);
        cr_assert_eq(wire_encode_packet(&r, WIRE_STREAM, ret), 0);
        cr_assert_eq(auth_sign_packet(k, ret), 0);
}

static const KeyringKey *find(const Keyring *k, uint8_t number) {
        uint8_t packet[WIRE_PACKET_SIZE];

        make_packet(number, packet);
        return keyring_find(k, packet);
}

/* Find a key by its number. NULL if the ring does not have it. */
static const char *name_of(const Keyring *k, uint8_t number) {
        const KeyringKey *key = find(k, number);

        return key ? key->name : NULL;
}

static const char *file_of(const Keyring *k, uint8_t number) {
        const KeyringKey *key = find(k, number);

        return key ? key->file : NULL;
}

Test(keyring, finds_each_key_by_what_it_signed_wherever_it_stands) {
        write_key("keys/web.key", 1);
        write_key("keys/db.key", 2);
        write_key("credentials/fence_xvm.key", 3);
        write_key("credentials/a.key", 4);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 4);
        cr_expect_str_eq(name_of(k, 1), "web");
        cr_expect_str_eq(name_of(k, 2), "db");
        cr_expect_str_eq(name_of(k, 3), "fence_xvm");
        cr_expect_str_eq(name_of(k, 4), "a");
        cr_expect_null(name_of(k, 5));
}

Test(keyring, finds_the_key_of_the_packets_that_the_real_host_took) {
        for (size_t i = 0; i < ELEMENTSOF(vector_keys); i++) {
                char name[64];

                (void) snprintf(name, sizeof(name), "keys/%s.key", vector_keys[i].name);
                if (vector_keys[i].size >= AUTH_KEY_MIN)
                        scratch_write(name, vector_keys[i].bytes, vector_keys[i].size, 0600);
        }
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        for (size_t i = 0; i < ELEMENTSOF(vector_packets); i++) {
                const struct VectorPacket *p = vector_packets + i;
                const KeyringKey *key = keyring_find(k, p->packet);

                cr_expect_str_eq(key ? key->name : "none", strcmp(p->key, "key7") == 0 ? "none" : p->key,
                        "%s", p->name);
        }
}

Test(keyring, an_empty_ring_is_valid_and_authenticates_nobody) {
        static const uint8_t zeros[WIRE_CHALLENGE_SIZE] = {};
        _cleanup_(keyring_unrefp) Keyring *k = ring(), *none = NULL;
        ConfError error;

        cr_assert_eq(keyring_load(scratch_path("nothing"), NULL, &none, &error), 0);
        cr_expect_eq(keyring_size(k), 0);
        cr_expect_eq(keyring_size(none), 0);
        cr_expect_null(name_of(k, 1));
        cr_expect(!keyring_is_host_challenge(k, zeros));
}

Test(keyring, recognises_the_challenges_of_all_of_its_keys_and_no_other) {
        write_key("keys/a.key", 1);
        write_key("keys/b.key", 2);
        write_key("keys/c.key", 3);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        for (uint8_t number = 1; number <= 4; number++) {
                static const uint8_t random[32] = { 9 };
                uint8_t key[64] = { number, 0xaa }, challenge[WIRE_CHALLENGE_SIZE];
                _cleanup_(auth_key_freep) AuthKey *maker = NULL;

                cr_assert_eq(auth_key_new(key, sizeof(key), &maker, NULL), 0);
                auth_host_challenge(maker, random, challenge);
                cr_expect_eq(keyring_is_host_challenge(k, challenge), number <= 3, "key %u", number);
                challenge[63] ^= 1;
                cr_expect(!keyring_is_host_challenge(k, challenge));
        }
}

Test(keyring, the_same_bytes_are_one_key_with_the_first_of_its_names) {
        write_key("keys/b.key", 1);
        write_key("keys/c.key", 1);
        write_key("keys/d.key", 2);
        write_key("credentials/a.key", 1);
        write_key("credentials/d.key", 2);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 2);
        cr_expect_str_eq(name_of(k, 1), "a");
        cr_expect_str_eq(name_of(k, 2), "d");

        static const char *const known_as[][2] = { { "a", "" }, { "b", "a" }, { "c", "a" }, { "d", "" },
                { "e", "" } };
        for (size_t i = 0; i < ELEMENTSOF(known_as); i++)
                cr_expect_str_eq(keyring_known_as(k, known_as[i][0]) ?: "", known_as[i][1]);
}

Test(keyring, two_keys_of_one_name_are_refused) {
        write_key("keys/web.key", 1);
        write_key("credentials/web.key", 2);
        expect_refused("credentials/web.key", "another key already has the name web; rename one of the two");
}

Test(keyring, of_other_credentials_and_files_nothing_is_read) {
        scratch_write_text("credentials/token", "short");
        scratch_write_text("credentials/tls.pem", "short");
        scratch_write_text("keys/README", "short");
        scratch_write_text("keys/web.key~", "short");
        scratch_write_text("keys/.hidden.key", "short");
        write_key("keys/web.key", 1);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 1);
}

Test(keyring, the_legacy_credential_may_stand_for_no_key_and_nothing_else_may) {
        static const struct {
                const char *name;
                const char *text;
                int result;
                size_t n_keys;
        } table[] = {
                { "credentials/fence_xvm.key", "none", 0, 0 },
                { "credentials/fence_xvm.key", "none\n", 0, 1 },
                { "credentials/fence_xvm.key", "non", 0, 1 },
                { "credentials/fence_xvm.key", "", -EBADMSG },
                { "credentials/web.key", "none", 0, 1 },
                { "keys/fence_xvm.key", "none", 0, 1 },
                { "keys/fence_xvm.key", "", -EBADMSG },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(keyring_unrefp) Keyring *k = NULL;
                ConfError error;

                scratch_write(table[i].name, table[i].text, strlen(table[i].text), 0600);
                cr_expect_eq(load(&k, &error), table[i].result, "%s: %s", table[i].name, table[i].text);
                if (k)
                        cr_expect_eq(keyring_size(k), table[i].n_keys);
                scratch_remove(scratch_path(table[i].name));
        }
}

Test(keyring, one_bad_file_refuses_the_whole_ring_and_is_named) {
        static const struct {
                const char *name;
                size_t size;
                mode_t mode;
                const char *message;
        } table[] = {
                { "keys/x.key", 0, 0600, "1 to 4096 bytes" },
                { "keys/x.key", 64, 0640, "chmod 0600" },
                { "keys/x.key", 64, 0604, "chmod 0600" },
                { "keys/x.key", 64, 0610, "chmod 0600" },
                { "credentials/x.key", 0, 0400, "1 to 4096 bytes" },
                { "credentials/x.key", 64, 0460, "chmod 0600" },
                { "credentials/x.key", 64, 0404, "chmod 0600" },
                { "keys/with blank.key", 64, 0600, "rename the file" },
                { "keys/escape\033.key", 64, 0600, "rename the file" },
                { "keys/latin\xe9.key", 64, 0600, "rename the file" },
                { "keys/web.next.next.key", 64, 0600, "rename the file" },
                { "keys/name-of-64-bytes-78901234567890123456789012345678901234567890123.key", 64, 0600,
                        "rename the file" },
        };

        write_key("keys/good.key", 1);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                scratch_write(table[i].name, bytes, table[i].size, table[i].mode);
                expect_refused(table[i].name, table[i].message);
                scratch_remove(scratch_path(table[i].name));
        }
}

Test(keyring, a_name_of_63_bytes_is_a_name) {
        write_key("keys/name-of-63-bytes-7890123456789012345678901234567890123456789012.key", 1);
        write_key("keys/name-of-63-bytes-7890123456789012345678901234567890123456789012.next.key", 2);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(strlen(name_of(k, 1)), 63);
        cr_expect_eq(strlen(name_of(k, 2)), 63);
        cr_expect_eq(strlen(file_of(k, 2)), 68);
}

/* systemd grants our user access through an ACL, whose mask appears in the group bits. */
Test(keyring, a_credential_may_show_read_access_of_the_group) {
        scratch_write("credentials/web.key", bytes, 64, 0440);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 1);
}

Test(keyring, what_is_no_regular_file_is_refused_at_once, .timeout = 10) {
        cr_assert_eq(mkfifo(scratch_path("keys/x.key"), 0600), 0);
        expect_refused("keys/x.key", "not a regular file");
        scratch_remove(scratch_path("keys/x.key"));
        scratch_mkdir("keys/x.key");
        expect_refused("keys/x.key", "directory");
        scratch_remove(scratch_path("keys/x.key"));
        cr_assert_eq(symlink("nowhere", scratch_path("keys/x.key")), 0);
        expect_refused("keys/x.key", "does not exist");
}

Test(keyring, a_directory_that_cannot_be_read_is_an_error_that_names_it) {
        Keyring *k = NULL;
        ConfError error = {};

        scratch_write_text("file", "");
        cr_expect_eq(keyring_load(scratch_path("file"), NULL, &k, &error), -EBADMSG);
        cr_expect_str_eq(error.path, scratch_path("file"));
        cr_expect_str_eq(error.message, "the directory cannot be read: Not a directory");
        cr_expect_eq(keyring_load(scratch_path("keys"), scratch_path("file"), &k, &error), -EBADMSG);
}

static bool fallback_has(const char *name, bool distrusts_legacy, uint8_t number) {
        _cleanup_(keyring_unrefp) Keyring *k = NULL;
        ConfError error = {};

        cr_assert_eq(keyring_load_with_fallback(scratch_path("keys"), scratch_path("credentials"),
                             scratch_path("old"), distrusts_legacy, &k, &error),
                0, "%s", error.message);
        const KeyringKey *key = find(k, number);
        return key && strcmp(key->name, name) == 0;
}

Test(keyring, old_rules_get_the_keys_that_they_had) {
        scratch_mkdir("old");
        write_key("old/web.key", 1);
        write_key("old/db.key", 2);
        write_key("old/fence_xvm.key", 3);
        write_key("old/mail.key", 4);
        write_key("old/shop.key", 5);
        scratch_write_text("old/sealed.credential", "");
        scratch_write("keys/web.key", "", 0, 0600); /* bad */
        write_key("keys/post.key", 4); /* renamed */
        write_key("keys/shop.key", 6); /* changed */
        write_key("keys/new.key", 7);
        write_key("credentials/fence_xvm.key", 8);
        write_key("credentials/sealed.key", 9);

        cr_expect(fallback_has("web", false, 1));
        cr_expect_not(fallback_has("db", false, 2), "it was removed");
        cr_expect(fallback_has("mail", false, 4));
        cr_expect(fallback_has("shop", false, 6));
        cr_expect_not(fallback_has("shop", false, 5));
        cr_expect_not(fallback_has("new", false, 7), "the old rules may allow it too much");
        cr_expect(fallback_has("sealed", false, 9));
        cr_expect(fallback_has("fence_xvm", false, 8));
        cr_expect(fallback_has("fence_xvm", true, 3));
        cr_expect_not(fallback_has("fence_xvm", true, 8));
}

/* Only root can chown a file. Other users check only that their own file is accepted. */
Test(keyring, a_file_of_another_user_is_refused_and_the_own_is_not) {
        write_key("keys/x.key", 1);
        if (geteuid() == 0) {
                cr_assert_eq(chown(scratch_path("keys/x.key"), 12345, (gid_t) -1), 0);
                expect_refused("keys/x.key",
                        "it belongs to user 12345, who can change it; chown it to the user fence-virt or root");
                cr_assert_eq(chmod(scratch, 0755), 0);
                cr_assert_eq(chmod(scratch_path("keys"), 0755), 0);
                cr_assert_eq(chmod(scratch_path("credentials"), 0755), 0);
                cr_assert_eq(seteuid(12345), 0);
        }
        keyring_unref(ring());
        if (getuid() == 0)
                cr_assert_eq(seteuid(0), 0);
}

Test(keyring, a_name_and_its_next_are_one_identity_and_two_keys) {
        write_key("keys/web.key", 1);
        write_key("keys/web.next.key", 2);
        write_key("keys/web-b.key", 3); /* strcmp() puts it between the two */
        write_key("credentials/db.next.key", 4);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 4);
        cr_expect_str_eq(name_of(k, 1), "web");
        cr_expect_str_eq(file_of(k, 1), "web");
        cr_expect_str_eq(name_of(k, 2), "web");
        cr_expect_str_eq(file_of(k, 2), "web.next");
        cr_expect_str_eq(file_of(k, 3), "web-b");
        cr_expect_str_eq(name_of(k, 4), "db", "also when there is no other any more");
        cr_expect_str_eq(file_of(k, 4), "db.next");
}

Test(keyring, a_next_key_with_the_same_bytes_is_the_key) {
        write_key("keys/web.next.key", 1);
        write_key("credentials/web.key", 1);
        write_key("credentials/web.next.key", 1);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 1);
        cr_expect_str_eq(file_of(k, 1), "web");
}

Test(keyring, two_next_keys_of_one_name_are_refused) {
        write_key("keys/web.next.key", 1);
        write_key("credentials/web.next.key", 2);
        expect_refused("credentials/web.next.key",
                "another key already has the name web.next; rename one of the two");
}

/* The text of an FX2-only key file whose secret is this character 48 times. */
static void fx2_text(char fill, char ret[static 128]) {
        static const char *const base64[] = { ['a'] = "YWFh", ['b'] = "YmJi" };

        strcpy(ret, AUTH_KEY_FX2 "\n");
        for (int i = 0; i < 16; i++)
                strcat(ret, base64[(uint8_t) fill]);
}

static void write_fx2_key(const char *name, char fill) {
        char text[128];

        fx2_text(fill, text);
        scratch_write(name, text, strlen(text), 0600);
}

static const char *file_of_fx2(const Keyring *k, char fill) {
        const Request r = {
                .action = ACTION_OFF, .hash = HASH_FX2, .flags = WIRE_FLAG_FX2, .target = "web2"
        };
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        uint8_t packet[WIRE_PACKET_SIZE];
        char text[128];

        fx2_text(fill, text);
        cr_assert_eq(auth_key_new(text, strlen(text), &key, NULL), 0);
        cr_assert_eq(wire_encode_packet(&r, WIRE_STREAM, packet), 0);
        cr_assert_eq(auth_sign_packet(key, packet), 0);
        const KeyringKey *found = keyring_find(k, packet);
        return found ? found->file : NULL;
}

Test(keyring, keys_of_both_kinds_stand_side_by_side_also_under_one_name) {
        write_key("keys/web.key", 1);
        write_fx2_key("keys/web.next.key", 'a');
        write_fx2_key("keys/db.key", 'b');
        write_key("keys/db.next.key", 2);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_str_eq(file_of(k, 1), "web");
        cr_expect_str_eq(file_of(k, 2), "db.next");
        cr_expect_str_eq(file_of_fx2(k, 'a'), "web.next");
        cr_expect_str_eq(file_of_fx2(k, 'b'), "db");
}

Test(keyring, a_secret_that_is_for_fx2_only_is_nowhere_a_raw_key) {
        static const char *const names[][3] = {
                /* the raw key, the other one, and which of them is read last */
                { "keys/web.key", "keys/web.next.key", "keys/web.next.key" },
                { "keys/web.next.key", "keys/web.key", "keys/web.next.key" },
                { "keys/a.key", "keys/b.key", "keys/b.key" },
                { "keys/b.key", "keys/a.key", "keys/b.key" },
                { "credentials/a.key", "keys/b.key", "credentials/a.key" },
                { "keys/web.key", "credentials/web.key", "credentials/web.key" },
        };
        char secret[48];

        memset(secret, 'a', sizeof(secret));
        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                scratch_write(names[i][0], secret, sizeof(secret), 0600);
                write_fx2_key(names[i][1], 'a');
                expect_refused(names[i][2], "only one of the two is for FX2 only");
                scratch_remove(scratch_path(names[i][0]));
                scratch_remove(scratch_path(names[i][1]));
        }
}

Test(keyring, a_file_for_fx2_only_that_is_damaged_refuses_the_ring) {
        static const char *const texts[] = { AUTH_KEY_FX2 "\n\n\n\n", AUTH_KEY_FX2 "\nYWFh",
                AUTH_KEY_FX2 " YWFh",
                AUTH_KEY_FX2 "\n?WFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh" };

        write_key("keys/good.key", 1);
        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                scratch_write("keys/x.key", texts[i], strlen(texts[i]), 0600);
                expect_refused("keys/x.key", "fence-virt-keygen --fx2");
        }
}

Test(keyring, takes_64_names_with_two_keys_each_and_no_other_name) {
        char name[64];

        for (unsigned i = 0; i < 2 * KEYRING_MAX; i++) {
                (void) snprintf(name, sizeof(name), "keys/%02u%s.key", i % KEYRING_MAX,
                        i < KEYRING_MAX ? "" : KEYRING_NEXT);
                write_key(name, (uint8_t) i);
        }
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_size(k), 2 * KEYRING_MAX);
        for (unsigned i = 0; i < 2 * KEYRING_MAX; i++) {
                (void) snprintf(name, sizeof(name), "%02u", i % KEYRING_MAX);
                cr_expect_str_eq(name_of(k, (uint8_t) i), name);
        }
        write_key("credentials/one-more.key", 200);
        expect_refused("credentials/one-more.key", "there are more than 64 keys; remove some");
}

Test(keyring, names_the_keys_that_allow_v1_as_far_as_there_is_room) {
        char text[64], little[sizeof("db, mail") + sizeof(" and 128 more") + 2];
        _cleanup_(keyring_unrefp) Keyring *empty = ring();

        cr_expect_eq(keyring_v1_files(empty, text, sizeof(text)), 0);
        cr_expect_str_empty(text);
        write_fx2_key("keys/fx2.key", 'a');
        write_key("keys/web.next.key", 1);
        _cleanup_(keyring_unrefp) Keyring *one = ring();
        cr_expect_eq(keyring_v1_files(one, text, sizeof(text)), 1);
        cr_expect_str_eq(text, "web.next");
        write_key("keys/db.key", 2);
        write_key("keys/mail.key", 3);
        write_key("keys/x.key", 4);
        _cleanup_(keyring_unrefp) Keyring *k = ring();
        cr_expect_eq(keyring_v1_files(k, text, sizeof(text)), 4);
        cr_expect_str_eq(text, "db, mail, web.next, x");
        cr_expect_eq(keyring_v1_files(k, little, sizeof(little)), 4);
        cr_expect_str_eq(little, "db, mail and 2 more");
}

Test(keyring, a_session_keeps_its_ring_after_a_reload) {
        write_key("keys/web.key", 1);
        Keyring *k = ring();
        _cleanup_(keyring_unrefp) Keyring *of_session = keyring_ref(k);
        cr_expect_null(keyring_unref(k));
        cr_expect_str_eq(name_of(of_session, 1), "web");
        cr_expect_null(keyring_unref(NULL));
}

/* Loads the ring and returns what was logged. */
static const char *warnings_of_load(void) {
        static char text[2048];
        int saved = dup(STDERR_FILENO), fd = open(scratch_path("log"), O_RDWR | O_CREAT | O_TRUNC, 0600);
        ssize_t n;

        cr_assert(saved >= 0 && fd >= 0);
        cr_assert_geq(dup2(fd, STDERR_FILENO), 0);
        log_set_max_level(LOG_WARNING);
        keyring_unref(ring());
        cr_assert_geq(dup2(saved, STDERR_FILENO), 0);
        n = pread(fd, text, sizeof(text) - 1, 0);
        cr_assert_geq(n, 0);
        text[n] = '\0';
        saved = safe_close(saved);
        fd = safe_close(fd);
        return text;
}

Test(keyring, a_questionable_key_is_taken_with_a_warning_that_names_it) {
        static const struct {
                size_t size;
                bool is_short, extendable;
        } table[] = {
                { 16, true, true },
                { 32, false, true },
                { 64, false, false },
                { 128, false, false },
                { 4096, false, false },
                { 8 + 64, false, false },
                { 20 + 64, false, true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const char *text;

                scratch_write("keys/x.key", bytes, table[i].size, 0600);
                text = warnings_of_load();
                cr_expect_eq(!!strstr(text, "fewer than 32 bytes"), table[i].is_short, "%zu", table[i].size);
                cr_expect_eq(!!strstr(text, "can be extended"), table[i].extendable, "%zu", table[i].size);
                if (table[i].is_short || table[i].extendable)
                        cr_expect(strstr(text, "keys/x.key: "));
        }
}
