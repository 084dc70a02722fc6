/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs the shell scripts of "connect" on a host whose files are in the scratch directory; see fake-program. */

#include "basic/names.h"
#include "scratch.h"
#include "setup/connect-facts.h"

#define MACHINE     "0123456789abcdef0123456789abcdef"
#define DECLARATION "fence-virt declaration 1\nmachine " MACHINE "\n"
#define CONF        "totem {\n}\n"

static SiteHost host = { .name = "kvm1", .local = true };

static void make_parents(const char *path) {
        for (const char *slash = path; (slash = strchr(slash + 1, '/'));) {
                _cleanup_free_ char *parent = must(strndup(path, (size_t) (slash - path)));

                (void) mkdir(scratch_path(parent), 0755);
        }
}

static void put(const char *path, const char *text) {
        make_parents(path);
        scratch_write_text(path, text);
}

static void put_link(const char *path, const char *target) {
        make_parents(path);
        cr_assert_eq(symlink(target, scratch_path(path)), 0);
}

static void put_fifo(const char *path) {
        make_parents(path);
        cr_assert_eq(mkfifo(scratch_path(path), 0600), 0);
}

static void put_oversized(const char *path) {
        put(path, "");
        cr_assert_eq(truncate(scratch_path(path), 64LL << 30), 0);
}

static void set_up(void) {
        static const char *const programs[] = { "/bin/sh", "/bin/setpriv", "/bin/systemctl",
                "/bin/systemd-id128", "/bin/hostname", "/bin/getent", "/bin/corosync", "/bin/dpkg-query",
                (SBINDIR "/fence-virtctl") };

        scratch_set_up();
        for (size_t i = 0; i < ELEMENTSOF(programs); i++)
                put_link(programs[i], FAKE_PROGRAM);
        _cleanup_free_ char *path = text_format("%s/bin:%s", scratch, getenv("PATH"));
        cr_assert_eq(setenv("PATH", path, 1), 0);
        cr_assert_eq(setenv("FAKE_ROOT", scratch, 1), 0);
        put("/etc/machine-id", "m1\n");
        put(COROSYNC_CONF, CONF);
        put(COROSYNC_KEY, "key");
}

TestSuite(scripts, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

static void expect_fact(Bytes facts, const char *key, const char *value) {
        _cleanup_free_ char *first = facts_get(facts, key, 0), *second = facts_get(facts, key, 1);

        cr_expect_str_eq(first ?: "none", value ?: "none", "%s in: %s", key, facts.data);
        cr_expect_null(second, "%s in: %s", key, facts.data);
}

/* Also checks the facts that come from root's files. */
static Bytes gather(void) {
        Bytes facts = {};
        _cleanup_free_ char *why = facts_gather(&(Site){}, &host, NULL, &facts);

        cr_assert_null(why, "%s", why);
        _cleanup_free_ char *conf = facts_conf(facts);
        cr_expect_str_eq(conf, CONF);
        expect_fact(facts, "key", "a2V5");
        expect_fact(facts, "machine", "m1");
        cr_expect_eq(strlen(facts.data), facts.size);
        return facts;
}

Test(scripts, the_state_of_the_executor_gives_the_peers_and_the_own_node) {
        put(STATE_DIR "/declaration.2", DECLARATION);
        put(STATE_DIR "/hosts", "fence-virt hosts 2\n7 3 11 -\n2 3 21 kvm2\n");
        _cleanup_(bytes_done) Bytes facts = gather();

        expect_fact(facts, "host-id:2", MACHINE);
        expect_fact(facts, "own-node", "7");
        cr_expect(facts_have(facts, "has", "met-peers"));
}

Test(scripts, the_name_of_a_state_file_begins_no_fact) {
        put(STATE_DIR "/declaration.2\\nconf", DECLARATION);
        put(STATE_DIR "/declaration.3.\\nkey", DECLARATION);
        put(STATE_DIR "/declaration.4\nkey", DECLARATION);
        put(STATE_DIR "/declaration.5x.6", DECLARATION);
        _cleanup_(bytes_done) Bytes facts = gather();

        cr_expect_null(strstr(facts.data, "host-id:"));
        cr_expect_not(facts_have(facts, "has", "met-peers"));
}

Test(scripts, the_contents_of_a_state_file_neither_begin_nor_hide_a_fact) {
        static const char text[] = "machine \0\n1 \0\nkey=x\nmachine a\\nkey=x\nmachine " MACHINE "\rkey=x";

        make_parents(STATE_DIR "/");
        scratch_write(STATE_DIR "/declaration.2", text, sizeof(text) - 1, 0600);
        scratch_write(STATE_DIR "/hosts", text, sizeof(text) - 1, 0600);
        _cleanup_(bytes_done) Bytes facts = gather();

        expect_fact(facts, "host-id:2", NULL);
        expect_fact(facts, "own-node", "1");
}

Test(scripts, an_error_about_the_name_of_a_key_begins_no_fact) {
        put("/fence-virtctl.output", "a\\0\\nkey=x\nconf=x.key is invalid\n");
        cr_assert_eq(setenv("FAKE_FAILS", "is-enabled|fence-virtctl check", 1), 0);
        _cleanup_(bytes_done) Bytes facts = gather();

        cr_expect(facts_have(facts, "invalid", "conf=x.key is invalid"));
}

Test(scripts, a_link_a_fifo_and_an_oversized_state_file_give_no_fact) {
        put("/outside", DECLARATION);
        put_link(STATE_DIR "/declaration.2", scratch_path("/outside"));
        put_fifo(STATE_DIR "/declaration.3");
        put_oversized(STATE_DIR "/declaration.4");
        put_fifo(STATE_DIR "/hosts");
        _cleanup_(bytes_done) Bytes facts = gather();

        cr_expect_null(strstr(facts.data, "host-id:"));
        expect_fact(facts, "own-node", NULL);
}
