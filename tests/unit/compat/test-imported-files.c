/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The files that "fence-virtctl import" has written. Each start of fence_virtd compares them with its configuration, and
 * fails if they seem to differ. */

#include "golden-tree.h"

#include "ipc/callback-protocol.h"
#include "setup/connect-facts.h"

/* For the name of its copy. */
#include "import/import.c" /* NOLINT(bugprone-suspicious-include) */

#define UNITS "/etc/systemd/system/"

static const struct {
        const char *vector, *path;
} files[] = {
        { "import-multicast/fence_virt", "/etc/fence_virt.conf" },
        { "keys/long", "/etc/cluster/lab.key" },
        { "import-multicast/key", CONFDIR "/keys/lab.key" },
        { "import-multicast/settings", CONFDIR "/fence-virt.conf.d/imported.conf" },
        { "import-multicast/socket", UNITS "fence-virt-listen@multicast.socket.d/imported.conf" },
        { "import-multicast/listener-local",
                UNITS "fence-virt-listen@multicast.service.d/imported-local.conf" },
        { "import-multicast/callback-local", UNITS "fence-virt-callback.service.d/imported-local.conf" },
};

TestSuite(imported, .init = scratch_set_up, .fini = scratch_tear_down);

static void install_files(void) {
        for (size_t i = 0; i < ELEMENTSOF(files); i++) {
                GoldenPath path = golden_join(scratch, files[i].path + 1);

                cr_assert_eq(make_parents(path.text), 0);
                golden_install(files[i].vector, files[i].path);
        }
}

static int run_compare(void) {
        GoldenPath file = golden_join(scratch, files[0].path + 1);
        char verb[] = "import", compare[] = "--compare", root[] = "--root";
        char *argv[] = { verb, file.text, compare, root, scratch, NULL };

        return verb_import((int) ELEMENTSOF(argv) - 1, argv);
}

Test(imported, they_still_match_the_configuration_of_fence_virtd) {
        install_files();
        cr_expect_eq(run_compare(), EXIT_SUCCESS);
        scratch_write_text(CONFDIR "/fence-virt.conf.d/imported.conf", "");
        cr_expect_eq(run_compare(), EXIT_FAILURE);
}

Test(imported, both_drop_ins_still_admit_the_host_itself) {
        static const char *const vectors[] = { "import-multicast/listener-local",
                "import-multicast/callback-local" };
        static const char prefix[] = "\nEnvironment=";

        for (size_t i = 0; i < ELEMENTSOF(vectors); i++) {
                char text[512] = "";

                (void) golden_read(vectors[i], text, sizeof(text));
                char *rest = strstr(text, prefix);
                cr_assert(rest, "%s", vectors[i]);
                rest += strlen(prefix);
                const char *name = strsep(&rest, "="), *value = strsep(&rest, "\n");
                cr_assert(value && setenv(name, value, true) == 0, "%s", vectors[i]);
                cr_expect(environment_allows_local(), "%s", vectors[i]);
                cr_assert_eq(unsetenv(name), 0);
        }
}

/* "add --only-host" takes a file with other bytes for the administrator's. */
Test(imported, the_file_of_only_host_keeps_its_text) {
        golden_expect_text("import-multicast/only-host", ONLY_HOST_TEXT);
}

/* The vector has the last two without the configurable directory. */
Test(imported, the_files_keep_their_names) {
        const InstalledPath paths[] = { { DIR_ROOT_ACCEPTED, IMPORTED_NAME },
                { DIR_NONE, LOCAL_LISTENER_DROPIN }, { DIR_NONE, LOCAL_CALLBACK_DROPIN },
                { DIR_NONE, &ONLY_HOST_PATH[sizeof(CONFDIR)] },
                { DIR_NONE, &ONLY_HOST_REMOVED_PATH[sizeof(CONFDIR)] } };

        golden_expect_paths("paths/import", paths, ELEMENTSOF(paths));
}
