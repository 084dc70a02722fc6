/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares the import of each configuration in tests/data/import with its .expected file. After an intended change, run this
 * program with WRITE_EXPECTED=1 and review git diff. */

#include "config.h"
#include "configurations.h"
#include "import/plan.h"
#include "import/translate.h"

/* The caller frees the text. */
static char *import(const char *name) {
        _cleanup_(legacy_conf_done) LegacyConf old = {};
        _cleanup_(plan_done) Plan plan = {};
        ConfError error = {};
        char *output = NULL;
        size_t size;
        _cleanup_free_ char *text = configuration_text(name, &size);
        FILE *f = open_memstream(&output, &size);

        cr_assert(f);
        int r = legacy_conf_read(name, text, size, &old, &error);
        if (r >= 0)
                r = translate(name, &old, &plan, &error);
        cr_assert(r == 0 || r == -EBADMSG);
        if (r < 0)
                (void) fprintf(f, "%s:%u: %s\n", error.path, error.line, error.message);
        else
                report_plan(f, name, &plan);
        cr_assert_eq(fclose(f), 0);
        return output;
}

static void write_expected(const char *name, const char *text) {
        char path[1024];

        (void) snprintf(path, sizeof(path), IMPORT_DIR "/%s", name);
        FILE *f = fopen(path, "we");
        cr_assert(f && fputs(text, f) >= 0);
        cr_assert_eq(fclose(f), 0);
}

/* The expected texts name the default --libexecdir, at most once. The caller frees the result. */
static char *with_libexecdir(const char *text) {
        static const char usual[] = "/usr/lib/fence-virt";
        const char *path = strstr(text, usual);
        char *result;

        if (!path)
                return strdup(text);
        cr_assert_gt(
                asprintf(&result, "%.*s%s%s", (int) (path - text), text, LIBEXECDIR, path + strlen(usual)),
                0);
        return result;
}

static void compare(const char *configuration, void *userdata) {
        _cleanup_free_ char *output = import(configuration);
        char name[NAME_MAX + sizeof(".expected")];
        size_t size;

        (void) snprintf(name, sizeof(name), "%s.expected", configuration);
        if (getenv("WRITE_EXPECTED"))
                write_expected(name, output);
        _cleanup_free_ char *text = configuration_text(name, &size), *expected = with_libexecdir(text);
        cr_expect_str_eq(output, expected, "%s", configuration);
}

Test(import, output_matches_the_expected_files) {
        configurations_each(compare, NULL);
}
