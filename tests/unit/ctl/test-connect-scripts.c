/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs the shell scripts of "connect" on a host whose files are in the scratch directory; see fake-program. */

#include "basic/names.h"
#include "basic/text-file.h"
#include "scratch.h"
#include "setup-scripts.h"
#include "setup/connect-steps.h"
#include "setup/key-files.h"
#include "setup/only-host.h"
#include "util/group-file.h"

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
        _cleanup_free_ char *copy = must(strdup(target)); /* it may be a scratch_path() */

        make_parents(path);
        cr_assert_eq(symlink(copy, scratch_path(path)), 0);
}

static void put_fifo(const char *path) {
        make_parents(path);
        cr_assert_eq(mkfifo(scratch_path(path), 0600), 0);
}

static void put_oversized(const char *path) {
        put(path, "");
        cr_assert_eq(truncate(scratch_path(path), 64LL << 30), 0);
}

static bool exists(const char *path) {
        return lstat(scratch_path(path), &(struct stat){}) >= 0;
}

static void expect_file(const char *path, const char *text) {
        _cleanup_free_ char *found = NULL;

        cr_assert_geq(text_file_read(scratch_path(path), &found), 0, "%s", path);
        cr_expect_str_eq(found, text, "%s has: %s", path, found);
}

static Bytes bytes_of(const char *text) {
        return (Bytes){ (char *) text, strlen(text) };
}

static void set_up(void) {
        static const char *const programs[] = { "/bin/sh", "/bin/setpriv", "/bin/systemctl",
                "/bin/systemd-id128", "/bin/hostname", "/bin/getent", "/bin/corosync", "/bin/dpkg-query",
                "/bin/corosync-cmapctl", (SBINDIR "/fence-virtctl") };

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

Test(scripts, a_state_file_that_cannot_be_read_in_time_is_an_error) {
        _cleanup_(bytes_done) Bytes facts = {};

        put(STATE_DIR "/declaration.2", DECLARATION);
        cr_assert_eq(setenv("FAKE_FAILS", "^setpriv.*declaration", 1), 0);
        _cleanup_free_ char *why = facts_gather(&(Site){}, &host, NULL, &facts);
        cr_expect(why && strstr(why, "Timed out reading"), "%s", why);
}

Test(scripts, so_it_is_with_the_timeout_of_the_rust_coreutils) {
        _cleanup_(bytes_done) Bytes facts = {};

        put("/bin/timeout", "#!/bin/sh\nexit 124\n");
        cr_assert_eq(chmod(scratch_path("/bin/timeout"), 0755), 0);
        _cleanup_free_ char *why = facts_gather(&(Site){}, &host, NULL, &facts);
        cr_expect(why && strstr(why, "Timed out reading"), "%s", why);
}

Test(scripts, too_many_state_files_are_an_error) {
        _cleanup_(bytes_done) Bytes facts = {};

        for (unsigned i = 0; i < 300; i++) {
                _cleanup_free_ char *path = text_format(STATE_DIR "/declaration.%u", i);

                put(path, "");
        }
        _cleanup_free_ char *why = facts_gather(&(Site){}, &host, NULL, &facts);
        cr_expect(why && strstr(why, "too many files"), "%s", why);
}

Test(scripts, the_settings_give_the_backend_and_only_host) {
        put(CONFDIR "/fence-virt.conf", "Backend = \"amqp\" # a comment\n");
        put(ONLY_HOST_PATH, ONLY_HOST_TEXT);
        _cleanup_(bytes_done) Bytes facts = gather();

        expect_fact(facts, "other-backend", "Backend=amqp");
        expect_fact(facts, "only-host", NULL);
        cr_expect(facts_have(facts, "has", "only-host-file"));
}

Test(scripts, the_state_has_the_nodes_of_corosync_and_no_fact_from_the_name_of_a_peer) {
        _cleanup_(bytes_done) Bytes state = {};

        put("/corosync-cmapctl.output",
                "nodelist.node.0.name (str) = kvm2\nnodelist.node.0.nodeid (u32) = 2\nruntime.members.2.status (str) = joined\n");
        put("/fence-virtctl.output",
                "{\"hosts\":[{\"name\":\"kvm2\",\"state\":\"up\"},{\"name\":\"x\\nmember=3\\n\"}]}\n");
        cr_assert_null(facts_gather_state(&host, &state));
        expect_fact(state, "loaded-name:2", "kvm2");
        expect_fact(state, "member", "2");
        expect_fact(state, "peer:kvm2", "up");
}

/* Copying files */

static void expect_listed(Bytes facts, const char *base64) {
        _cleanup_free_ char *end = text_format(" %s\n", base64);

        cr_expect(strstr(facts.data, end), "%s in: %s", base64, facts.data);
}

Test(scripts, keys_and_groups_are_read_as_they_are) {
        static const char largest[2 * AUTH_KEY_MAX];
        _cleanup_(bytes_done) Bytes facts = {};

        put(GROUP_FILES_DIR "/web.conf", "group");
        put(KEYS_DIR "/$(a)'\\n*.key", "odd");
        scratch_write(KEYS_DIR "/web.key", "\0\n\n", 3, 0600);
        scratch_write(KEYS_DIR "/largest.key", largest, sizeof(largest), 0600);
        cr_assert_null(facts_gather_files(&host, &facts));
        expect_listed(facts, "Z3JvdXA=");
        expect_listed(facts, "b2Rk");
        expect_listed(facts, "AAoK");
}

static void expect_key_refused(const char *path, const char *message) {
        _cleanup_(bytes_done) Bytes facts = {};
        _cleanup_free_ char *why = facts_gather_files(&host, &facts);

        cr_expect(why && strstr(why, message) && !strchr(why, '\n'), "%s: %s", path, why);
        cr_assert_eq(unlink(scratch_path(path)), 0);
}

Test(scripts, a_linked_key_is_read_by_the_executors_user) {
        _cleanup_(bytes_done) Bytes facts = {};

        put("/secrets/web", "linked");
        put_link(KEYS_DIR "/web.key", scratch_path("/secrets/web"));
        cr_assert_null(facts_gather_files(&host, &facts));
        expect_listed(facts, "bGlua2Vk");
}

Test(scripts, a_dangling_link_a_fifo_an_oversized_file_and_a_name_with_a_newline_are_no_key) {
        put_link(KEYS_DIR "/link.key", scratch_path("/none"));
        expect_key_refused(KEYS_DIR "/link.key", "link.key is not a regular file");
        put_fifo(KEYS_DIR "/fifo.key");
        expect_key_refused(KEYS_DIR "/fifo.key", "fifo.key is not a regular file");
        put_oversized(KEYS_DIR "/large.key");
        expect_key_refused(KEYS_DIR "/large.key", "large.key is not a regular file");
        put(KEYS_DIR "/a\nb.key", "key");
        expect_key_refused(KEYS_DIR "/a\nb.key", "a?b.key has a control character");
}

static void copy_key(const char *path) {
        SiteFile file = { FILE_KEY, (char *) path, bytes_of("new") };
        struct stat st;

        cr_assert_null(copy_plan_apply(&(CopyPlan){ .files = { .list = &file, .n = 1 } }, &host));
        cr_assert_eq(lstat(scratch_path(path), &st), 0);
        cr_expect_eq(st.st_mode, S_IFREG | 0600);
        expect_file(path, "new");
}

Test(scripts, a_key_replaces_a_link_or_a_fifo_and_is_written_by_the_executors_user) {
        _cleanup_free_ char *calls = NULL;

        put("/outside/file", "old");
        put_link(KEYS_DIR "/.connect.new", scratch_path("/outside/file"));
        put_link(KEYS_DIR "/a.key", scratch_path("/outside/file"));
        copy_key(KEYS_DIR "/a.key");
        put_fifo(KEYS_DIR "/.connect.new");
        put_link(KEYS_DIR "/b.key", scratch_path("/outside"));
        copy_key(KEYS_DIR "/b.key");
        put_fifo(KEYS_DIR "/$(c) '.key");
        copy_key(KEYS_DIR "/$(c) '.key");
        expect_file("/outside/file", "old");
        cr_assert_geq(text_file_read(scratch_path("/calls"), &calls), 0);
        cr_expect(
                strstr(calls, "--reuid=" EXEC_USER " --regid=" EXEC_USER " --clear-groups dd of=" KEYS_DIR));
}

Test(scripts, the_power_devices_follow_a_renamed_host) {
        put(POWER_CONF, "Host=a.b\n Host = \"a.b\"\nHost=axb\nHost=a.bc\nHost=c\n");
        put(COROSYNC_CONF_REMOVED, "");
        cr_assert_null(site_run_script(
                &host, SCRIPT_WRITE_CONF, COMMAND("a.b", "kvm1", "c", "2"), bytes_of("new"), NULL));
        expect_file(POWER_CONF, "Host=kvm1\n Host = \"kvm1\"\nHost=axb\nHost=a.bc\nHost=2\n");
        expect_file(COROSYNC_CONF, "new");
        cr_expect_not(exists(COROSYNC_CONF_REMOVED));
}

static void expect_calls_after_new_conf(const char *state, const char *calls) {
        put("/calls", "");
        put("/systemctl.output", state);
        cr_assert_null(site_run_script(&host, SCRIPT_WRITE_CONF, NULL, bytes_of("new"), NULL));
        expect_file("/calls", calls);
}

Test(scripts, the_executor_loads_a_new_corosync_conf_even_while_it_starts) {
        expect_calls_after_new_conf("active\n",
                "systemctl is-active " EXECUTOR_UNIT "\n"
                "systemctl --no-block try-reload-or-restart " EXECUTOR_UNIT "\n");
        expect_calls_after_new_conf("activating\n", "systemctl is-active " EXECUTOR_UNIT "\n"
                                                    "systemctl --no-block try-restart " EXECUTOR_UNIT "\n");
}

Test(scripts, an_empty_input_replaces_no_file_of_corosync) {
        _cleanup_free_ char *conf = site_run_script(&host, SCRIPT_WRITE_CONF, NULL, (Bytes){}, NULL),
                            *key = site_run_script(&host, SCRIPT_STEP_COPY_KEY, NULL, (Bytes){}, NULL);

        cr_expect(conf && key);
        expect_file(COROSYNC_CONF, CONF);
        expect_file(COROSYNC_KEY, "key");
}

/* Steps */

typedef enum Way { TAKEN, TYPED, N_WAYS } Way;

/* Takes the step on kvm1, or types there what a dry run prints. kvm2 and kvm3 are being removed. key may be NULL. */
static void take_step(ConnectStep step, Way way, const char *key) {
        _cleanup_free_ Connect *c = must(calloc(1, sizeof(*c)));
        json_object *report = json_tokener_parse("{\"changes\":[],\"commands\":[]}");

        c->site = (Site){ .json = true, .dry_run = way == TYPED, .hosts = { host }, .n = 1 };
        c->site.hosts[0].report = report;
        c->plan.n = 3;
        c->plan.hosts[0] = (ConnectHost){ .name = "kvm1", .facts = bytes_of("\ndevice=kvm3\n") };
        c->plan.hosts[0].needs[step] = true;
        c->plan.hosts[1] = (ConnectHost){ .name = "kvm2", .wish = WISH_REMOVED };
        c->plan.hosts[2] = (ConnectHost){ .name = "kvm3", .wish = WISH_REMOVED };
        c->delete_keys[0] = (ConfList){ (char **) &key, key ? 1 : 0 };
        cr_assert_eq(connect_take_steps(c), EXIT_SUCCESS);
        const char *command = json_object_get_string(
                json_object_array_get_idx(json_object_object_get(report, "commands"), 0));
        cr_expect(!strchr(command, '\n') && !strstr(command, "$@"), "%s", command);
        if (way == TYPED)
                cr_assert_null(site_run(&host, COMMAND("sh", "-c", command), (Bytes){}, NULL));
        json_object_put(report);
}

Test(scripts, the_steps_for_removed_hosts_get_their_names) {
        for (Way way = 0; way < N_WAYS; way++) {
                put("/calls", "");
                take_step(STEP_FORGET, way, NULL);
                take_step(STEP_REMOVE_DEVICES, way, NULL);
                expect_file("/calls", "systemctl try-reload-or-restart " EXECUTOR_UNIT "\n"
                                      "fence-virtctl host kvm2 forget\n"
                                      "fence-virtctl host kvm3 forget\n"
                                      "fence-virtctl host kvm3 power --remove\n");
        }
}

Test(scripts, the_executor_is_reloaded_once_the_socket_exists_and_its_own_start_has_ended) {
        for (Way way = 0; way < N_WAYS; way++) {
                put("/calls", "");
                take_step(STEP_SOCKET, way, NULL);
                expect_file("/calls", "systemctl -q enable --now " CLUSTER_UNIT "\n"
                                      "systemctl start " EXECUTOR_UNIT "\n"
                                      "systemctl reload " EXECUTOR_UNIT "\n");
        }
}

Test(scripts, forgetting_fails_only_for_a_host_that_is_still_listed) {
        cr_assert_eq(setenv("FAKE_FAILS", "kvm2 forget", 1), 0);
        cr_expect_null(site_run_script(&host, SCRIPT_STEP_FORGET, COMMAND("kvm2", "kvm3"), (Bytes){}, NULL));
        put("/fence-virtctl.output", "kvm2 down\n");
        _cleanup_free_ char *why =
                site_run_script(&host, SCRIPT_STEP_FORGET, COMMAND("kvm2", "kvm3"), (Bytes){}, NULL);
        cr_expect_not_null(why);
}

Test(scripts, the_file_of_only_host_stays_if_the_executor_keeps_the_setting) {
        put(ONLY_HOST_PATH, ONLY_HOST_TEXT);
        cr_assert_eq(setenv("FAKE_FAILS", "try-reload", 1), 0);
        free(site_run_script(&host, SCRIPT_STEP_DROP_ONLY_HOST, NULL, (Bytes){}, NULL));
        cr_expect(exists(ONLY_HOST_PATH));
        cr_assert_eq(unsetenv("FAKE_FAILS"), 0);
        take_step(STEP_DROP_ONLY_HOST, TYPED, NULL);
        cr_expect_not(exists(ONLY_HOST_PATH) || exists(ONLY_HOST_REMOVED_PATH));
}

Test(scripts, deleting_the_secrets_follows_no_link) {
        put("/outside/keys/file", "kept");
        put(KEYS_DIR "/own.key", "kept");
        put(STATE_DIR "/accepted.1/groups.d/keys.conf", "kept");
        put_link(STATE_DIR "/accepted", scratch_path("/outside"));
        for (Way way = 0; way < N_WAYS; way++) {
                put(COROSYNC_KEY, "key");
                put(STATE_DIR "/accepted.1/keys/web.key", "key");
                put_fifo(STATE_DIR "/accepted.1/keys/a\nb");
                put_link(STATE_DIR "/accepted.2/keys", scratch_path("/outside/keys"));
                put_link(KEYS_DIR "/* $(a)'.key", scratch_path("/outside/keys/file"));
                take_step(STEP_DELETE_SECRETS, way, KEYS_DIR "/* $(a)'.key");
                cr_expect_not(exists(STATE_DIR "/accepted.1/keys") || exists(KEYS_DIR "/* $(a)'.key"));
                cr_expect_not(exists(COROSYNC_KEY) || exists(COROSYNC_CONF));
                expect_file("/outside/keys/file", "kept");
                expect_file(KEYS_DIR "/own.key", "kept");
                expect_file(STATE_DIR "/accepted.1/groups.d/keys.conf", "kept");
        }
}

Test(scripts, dropping_the_peers_follows_no_link) {
        put("/outside", "kept");
        put_link(STATE_DIR "/hosts", scratch_path("/outside"));
        put_fifo(EXEC_RUN_DIR "/hosts");
        put_oversized(STATE_DIR "/declaration.2 *\n");
        put(STATE_DIR "/declaration", "kept");
        take_step(STEP_SEPARATE, TAKEN, NULL);
        cr_expect_not(exists(STATE_DIR "/hosts") || exists(EXEC_RUN_DIR "/hosts") ||
                      exists(STATE_DIR "/declaration.2 *\n"));
        expect_file("/outside", "kept");
        expect_file(STATE_DIR "/declaration", "kept");
}
