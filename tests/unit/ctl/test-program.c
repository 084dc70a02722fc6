/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs fence-virtctl with a scratch directory as --root. */

#include <sys/wait.h>

#include "scratch.h"

#define CONF  "etc/fence-virt/fence-virt.conf.d/imported.conf"
#define GROUP "etc/fence-virt/groups.d/web.conf"
#define KEY   "etc/fence-virt/keys/old.key"

static const char old[] =
        "fence_virtd { listener = \"tcp\"; backend = \"libvirt\"; }\n"
        "listeners { tcp { key_file = \"/old.key\"; address = \"10.0.0.1\"; } }\n"
        "backends { libvirt { uri = \"qemu:///system\"; } }\n"
        "groups { group = \"web\" { uuid = \"web1\"; uuid = \"web2\"; ip = \"10.0.0.2\"; } }\n";
static const char key[] = "a key with a line end behind it\n";

static void set_up(void) {
        scratch_set_up();
        scratch_write("old.key", key, strlen(key), 0644);
        scratch_write_text("old.conf", old);
}

TestSuite(program, .init = set_up, .fini = scratch_tear_down);

/* Returns the exit status. stdout and stderr go to the file "output". */
static int run(const char *arguments) {
        char command[1024];

        (void) snprintf(
                command, sizeof(command), "cd %s && " FENCE_VIRTCTL " %s >output 2>&1", scratch, arguments);
        int status = system(command); /* NOLINT(cert-env33-c) */
        cr_assert(WIFEXITED(status));
        return WEXITSTATUS(status);
}

static bool has(const char *name, const char *text) {
        char bytes[8192] = "";
        FILE *f = fopen(scratch_path(name), "re");

        if (!f)
                return false;
        (void) !fread(bytes, 1, sizeof(bytes) - 1, f);
        (void) fclose(f);
        return strstr(bytes, text) != NULL;
}

static unsigned count_lines(const char *name) {
        FILE *f = fopen(scratch_path(name), "re");
        unsigned n = 0;

        cr_assert(f);
        for (int c; (c = getc(f)) != EOF;)
                n += c == '\n';
        (void) fclose(f);
        return n;
}

static bool exists(const char *name) {
        return access(scratch_path(name), F_OK) == 0;
}

Test(program, import_writes_only_with_apply) {
        struct stat st;

        cr_expect_eq(run("import --root=. old.conf"), 0);
        cr_expect(has("output", "+Members=web1 web2\n+Sources=10.0.0.2\n"));
        cr_expect(has("output", "add --apply"));
        cr_expect_not(has("output", "a key with"));
        cr_expect_not(exists("etc"));

        cr_expect_eq(run("import old.conf --apply --root=."), 0);
        cr_expect_not(has("output", "systemctl enable"), "it would be this host that changes its daemon");
        cr_expect(has(GROUP, "[Group]\nMembers=web1 web2\nSources=10.0.0.2\n"));
        cr_expect(has(CONF, "URI=qemu:///system\n"));
        cr_expect(has("etc/systemd/system/fence-virt-listen@tcp.socket.d/imported.conf",
                "ListenStream=10.0.0.1:1229\n"));
        cr_expect(has(KEY, key));
        cr_assert_eq(stat(scratch_path(KEY), &st), 0);
        cr_expect_eq(st.st_mode & 07777, 0600);
        cr_expect_eq(st.st_size, (off_t) strlen(key));

        cr_expect_eq(run("import old.conf --apply --root=."), 0, "a second time");
        cr_expect(has("output", "web.conf is up to date"));
}

Test(program, import_changes_no_file_that_exists) {
        cr_assert_eq(run("import old.conf --apply --root=."), 0);
        scratch_write_text(GROUP, "[Group]\nMembers=web3\n");
        cr_assert_eq(unlink(scratch_path(CONF)), 0);
        cr_expect_eq(run("import old.conf --apply --root=."), 1);
        cr_expect(has("output", "-Members=web3\n+Members=web1 web2\n"));
        cr_expect(has("output", "web.conf exists, and import never overwrites a file"));
        cr_expect(has(GROUP, "[Group]\nMembers=web3\n"));
        cr_expect_not(exists(CONF), "all or nothing");
}

Test(program, import_keeps_a_key_that_exists) {
        cr_assert_eq(run("import old.conf --apply --root=."), 0);
        scratch_write("old.key", "another key of the same size...\n", strlen(key), 0600);
        cr_expect_eq(run("import old.conf --apply --root=."), 1);
        cr_expect(has("output", "old.key exists and contains a different key"));
        cr_expect(has(KEY, key));
}

Test(program, import_refuses_a_key_that_the_executor_would_refuse) {
        scratch_write("old.key", "", 0, 0600);
        cr_expect_eq(run("import old.conf --apply --root=."), 1);
        cr_expect(has("output", "a key has 1 to 4096 bytes"));
        cr_expect_not(exists("etc"));
}

Test(program, import_refuses_default_allow_if_groups_exist) {
        cr_assert_eq(run("import old.conf --apply --root=."), 0);
        cr_assert_eq(unlink(scratch_path(CONF)), 0);
        scratch_write("all.conf", old, (size_t) (strstr(old, "groups") - old), 0600);
        cr_expect_eq(run("import all.conf --apply --root=."), 1);
        cr_expect(has("output", "Default=allow has no effect"));
        cr_expect_not(exists(CONF));
}

Test(program, import_reads_standard_input) {
        cr_expect_eq(run("import --root=/nowhere - <old.conf"), 1, "there is no key");
        cr_expect(has("output", "+Members=web1 web2\n"));
}

/* The groups come last: without them, a truncated file would be imported as Default=allow. */
Test(program, import_refuses_input_beyond_the_size_limit) {
        const size_t limit = (size_t) 4 * 1024 * 1024, head = (size_t) (strstr(old, "groups") - old),
                     tail = strlen(old) - head;
        _cleanup_free_ char *text = malloc(limit + tail);

        cr_assert(text);
        memset(text, ' ', limit);
        memcpy(text, old, head);
        memcpy(text + limit, old + head, tail);
        scratch_write("large.conf", text, limit + tail, 0600);
        cr_expect_eq(run("import large.conf --apply --root=."), 1);
        cr_expect(has("output", "Failed to read large.conf: larger than 4194304 bytes"));
        cr_expect_eq(run("import - --apply --root=. <large.conf"), 1);
        cr_expect(has("output", "larger than 4194304 bytes"));
        cr_expect_not(exists("etc"));

        scratch_write("large.conf", text, limit + 1, 0600);
        cr_expect_eq(run("import large.conf --root=."), 1);
        cr_expect(has("output", "larger than 4194304 bytes"));
        scratch_write("large.conf", text, limit, 0600);
        cr_expect_eq(run("import large.conf --root=."), 0, "exactly the limit");
}

Test(program, exit_status_distinguishes_usage_errors) {
        static const struct {
                const char *arguments, *output;
                int status;
        } table[] = {
                { "--help", "import FILE [--apply]", 0 },
                { "import --help", "--root=DIR", 0 },
                { "--version", "fence-virtctl ", 0 },
                { "status x", "argument", 2 },
                { "status -h", "--timeout=SECONDS", 0 },
                { "status --timeout 30 --help", "Usage", 0 },
                { "status --timeout=30 --help", "Usage", 0 },
                { "status --timeout 0", "a number of seconds", 2 },
                { "status --timeout", "requires an argument", 2 },
                { "--timeout 0", "a number of seconds", 2 },
                { "metrics --output x.prom --timeout 30 --help", "--output=FILE", 0 },
                { "metrics --output x.prom --json", "exclude each other", 2 },
                { "improt x", "Unknown verb \"improt\". Did you mean import?", 2 },
                { "import", "run: fence-virtctl import --help", 2 },
                { "import --aply old.conf", "Unknown option --aply. Did you mean --apply?", 2 },
                { "connect a/b", "run: fence-virtctl connect --help", 2 },
                { "connect kvm1=127.0.1.1 a/b", "Invalid address", 1 },
                { "key list --all-hosts", "run: fence-virtctl key --help", 2 },
                { "check x", "Unexpected argument \"x\"", 2 },
                { "help", "import FILE [--apply]", 0 },
                { "help help", "import FILE [--apply]", 0 },
                { "help history", "--since=TIME", 0 },
                { "help frobnicate", "run: fence-virtctl help", 2 },
                { "--dry-run add", "--dry-run must follow a verb", 2 },
                { "history a b", "Unexpected argument \"b\"", 2 },
                { "history --limit x", "Invalid --limit", 2 },
                { "history --limit=x", "Invalid --limit", 2 },
                { "history --json=1", "--json takes no argument", 2 },
                { "history --password=secret", "Unknown option --password. ", 2 },
                { "history -xy", "Unknown option -x.", 2 },
                { "explain", "REQUESTER is missing", 2 },
                { "explain web1", "ACTION is missing", 2 },
                { "explain web1 web2", "The action \"web2\"", 2 },
                { "explain web1 off web2 web3", "Unexpected argument \"web3\"", 2 },
                { "test", "GROUP is missing", 2 },
                { "test web web2", "only for --real", 2 },
                { "add", "run: fence-virtctl add --help", 2 },
                { "import --verify old.conf", "run: fence-virtctl import --help", 2 },
                { "import missing", "Failed to read missing", 1 },
                { "import old.key", "old.key:1: ", 1 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_eq(run(table[i].arguments), table[i].status, "%s", table[i].arguments);
                cr_expect(has("output", table[i].output), "%s", table[i].arguments);
                if (table[i].status == 2)
                        cr_expect_leq(count_lines("output"), 2, "%s", table[i].arguments);
        }
}
