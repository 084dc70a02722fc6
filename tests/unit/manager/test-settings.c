/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "scratch.h"
#include "settings.h"

TestSuite(settings, .init = scratch_set_up, .fini = scratch_tear_down);

#define ABOUT "User=fence@internal\nPassword=se cret\n"

/* Parses the text as manager.conf, and formats the error. */
static int read_text(const char *text, ManagerSettings *ret, char why[static 600]) {
        ConfError error = {};

        scratch_write_text("manager.conf", text);
        int r = settings_read(scratch, ret, &error);
        (void) snprintf(why, 600, "%s:%u: %s", error.path, error.line, error.message);
        return r;
}

Test(settings, takes_the_address_in_each_usual_form) {
        static const char *const tails[] = { "", "/", "/ovirt-engine", "/ovirt-engine/",
                "/ovirt-engine/api" };

        for (size_t i = 0; i < ELEMENTSOF(tails); i++) {
                char text[256], why[600];
                ManagerSettings a = {};

                (void) snprintf(
                        text, sizeof(text), "[Manager]\nUrl=https://engine.test:8443%s\n" ABOUT, tails[i]);
                cr_assert_eq(read_text(text, &a, why), 0, "%s", why);
                cr_expect_str_eq(a.url, "https://engine.test:8443");
                cr_expect_str_eq(a.login.user, "fence@internal");
                cr_expect_str_eq(a.login.password.text, "se cret");
                cr_expect(a.filter);
                settings_done(&a);
                cr_expect_str_empty(a.login.password.text);
        }
}

Test(settings, takes_the_address_that_the_host_knows_if_the_file_names_none) {
        static const struct {
                const char *hosted, *registered, *own, *url;
        } rows[] = {
                { "vmid=1\nfqdn=he.test\nfqdn2=no.test\n", "vdc_host_name=reg.test\n", "",
                        "https://he.test" },
                { "#", "[vars]\nvdc_host_name = reg.test\nvdc_host_port = 8443\n", "",
                        "https://reg.test:8443" },
                { "#", "[vars]\nvdc_host_port=443\nvdc_host_name=reg.test", "", "https://reg.test:443" },
                { "fqdn=he.test\n", "#", "Url=https://own.test\n", "https://own.test" },
                { "#", "[vars]\nvdc_host_name=None\nvdc_host_port=443\n", "", NULL },
                { "fqdn=\n", "#", "", NULL },
                { "fqdn=a/b\n", "#vdc_host_name=reg.test\n", "", NULL },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char text[256], why[600];
                ManagerSettings a = {};

                scratch_write_text("hosted-engine.conf", rows[i].hosted);
                scratch_write_text("vdsm-reg.conf", rows[i].registered);
                (void) snprintf(text, sizeof(text), "[Manager]\n%s" ABOUT, rows[i].own);
                cr_expect_eq(read_text(text, &a, why), rows[i].url ? 0 : -EBADMSG, "%zu: %s", i, why);
                cr_expect_str_eq(a.url ? a.url : "", rows[i].url ? rows[i].url : "", "%zu", i);
                settings_done(&a);
        }
}

Test(settings, says_what_is_wrong_but_never_the_password) {
        static const struct {
                const char *text, *why;
        } rows[] = {
                { "", "Url=https://HOST" },
                { "[Manager]\n" ABOUT, "Url=https://HOST" },
                { "[Manager]\nUrl=https://engine.test\nUser=fence\nPassword=\n", "Password=" },
                { "[Manager]\nUrl=https://fence:secret@engine.test\n" ABOUT, "Url=https://HOST" },
                { "[Manager]\nUrl=http://engine.test\n" ABOUT, "manager.conf:2: Url=: expected https://" },
                { "[Manager]\nUrl=https://\n" ABOUT, "manager.conf:2: Url=" },
                { "[Manager]\nUrl=https://engine.test/other\n" ABOUT, "manager.conf:2: Url=" },
                { "[Manager]\nPassword=secret\nPassword=secret\n", "given twice" },
                { "[Manager]\nPassword secret\n", "manager.conf:2: " },
                { "[Manager]\nPassword: secret==\n", "manager.conf:2: unknown key" },
                { "[Manager]\nPassword=\nsecret=\n", "manager.conf:3: unknown key" },
                { "[Manager]\npassword=secret\n", "did you mean Password=?" },
                { "secret=\n", "manager.conf:1: this line is outside" },
                { "[Manager]\n[secret]\n", "manager.conf:2: unknown section" },
                { "[Manager]\nFilter=no Password=secret\n", "manager.conf:2: Filter=no...: expected" },
                { "[Manager]\nUrl=secret@engine.test\n", "manager.conf:2: Url=" },
                { "[Manager]\nUser=\n", "manager.conf:2: User=" },
                { "[Manager]\nFilter=perhaps\n", "expected yes or no" },
                { "[Manager]\nUrl=https://engine.test\nGroup=secret\n" ABOUT, "GROUP USER PASSWORD" },
                { "[Manager]\nUrl=https://engine.test\nGroup=web secret\n" ABOUT, "GROUP USER PASSWORD" },
                { "[Manager]\nUrl=https://engine.test\nGroup=\n" ABOUT, "GROUP USER PASSWORD" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char why[600];
                ManagerSettings a = {};

                cr_expect_eq(read_text(rows[i].text, &a, why), -EBADMSG, "%zu", i);
                cr_expect_not_null(strstr(why, rows[i].why), "%s", why);
                cr_expect_null(strstr(why, "cret"), "%s", why);
                cr_expect_null(a.url);
        }
}

Test(settings, has_a_user_for_each_group) {
        char why[600];
        ManagerSettings a = {};

        cr_assert_eq(read_text("[Manager]\nUrl=https://engine.test\nGroup=web web@internal  a b\n"
                               "Group=db\tdb@internal c\n" ABOUT,
                             &a, why),
                0, "%s", why);
        cr_expect_str_eq(settings_login(&a, "web")->user, "web@internal");
        cr_expect_str_eq(settings_login(&a, "web")->password.text, "a b");
        cr_expect_str_eq(settings_login(&a, "db")->user, "db@internal");
        cr_expect_eq(settings_login(&a, "we"), &a.login);
        cr_expect_eq(settings_login(&a, ""), &a.login);
        settings_done(&a);
        cr_expect_null(a.login.next);
}

Test(settings, refuses_a_password_that_does_not_fit) {
        char text[8192] = "[Manager]\nUrl=https://engine.test\nUser=fence\nPassword=", why[600];
        size_t n = strlen(text);
        ManagerSettings a = {};

        memset(text + n, 'x', sizeof(a.login.password.text));
        cr_expect_eq(read_text(text, &a, why), -EBADMSG);
        text[n + sizeof(a.login.password.text) - 1] = '\0';
        cr_assert_eq(read_text(text, &a, why), 0, "%s", why);
        settings_done(&a);
}

Test(settings, prefers_the_ca_of_the_file_then_that_of_the_credential) {
        static const char base[] = "[Manager]\nUrl=https://engine.test\n" ABOUT;
        char text[256], why[600];
        ManagerSettings a = {};

        scratch_write_text("manager-ca.pem", "x");
        cr_assert_eq(read_text(base, &a, why), 0, "%s", why);
        cr_expect_str_eq(a.ca_file, scratch_path("manager-ca.pem"));
        settings_done(&a);
        (void) snprintf(text, sizeof(text), "%sCaFile=/etc/ca.pem\nFilter=no\n", base);
        cr_assert_eq(read_text(text, &a, why), 0, "%s", why);
        cr_expect_str_eq(a.ca_file, "/etc/ca.pem");
        cr_expect_not(a.filter);
        settings_done(&a);
}

Test(settings, a_password_is_literal_and_the_other_values_are_not) {
        static const struct {
                const char *lines, *password;
        } rows[] = {
                { "User=a # the login\nPassword=b # c\n", "b # c" },
                { "User=\"a\"\r\nPassword=\"b\" \r\n", "\"b\"" },
                { "User=a\u00a0\nPassword=\u00a0b,;\u00a0\n", "\u00a0b,;\u00a0" },
                { "Password=b\\\nUser=a\n", "b\\" },
                { "User=a\nPassword=b\\", "b\\" },
                { "User=a\nPassword=b\\\nc\n", "b c" },
                { "User=a \\\nPassword=b\n", "b" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char text[256], why[600];
                ManagerSettings a = {};

                (void) snprintf(
                        text, sizeof(text), "\ufeff[Manager]\nUrl='https://e' ; x\n%s", rows[i].lines);
                cr_assert_eq(read_text(text, &a, why), 0, "%zu: %s", i, why);
                cr_expect_str_eq(a.login.user, "a", "%zu", i);
                cr_expect_str_eq(a.login.password.text, rows[i].password, "%zu", i);
                settings_done(&a);
        }
}

Test(settings, a_misspelt_group_does_not_get_the_default_login) {
        static const struct {
                const char *written;
                bool web_fails;
        } rows[] = { { "web" }, { "\"web\"" }, { "web2" }, { "storage" }, { "Web", true }, { "wbe", true },
                { "www", true }, { "web.conf", true }, { "webservers", true } };

        scratch_write_text("groups", "mail\nweb\nweb2\n");
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char text[256], why[600];
                ManagerSettings a = {};

                (void) snprintf(text, sizeof(text), "[Manager]\nUrl=https://e\nGroup=%s u p\n" ABOUT,
                        rows[i].written);
                cr_assert_eq(read_text(text, &a, why), 0, "%s", why);
                cr_expect_eq(settings_misspelt_group(&a, "web") != NULL, rows[i].web_fails, "%s",
                        rows[i].written);
                cr_expect_null(settings_misspelt_group(&a, "mail"));
                cr_expect_null(settings_misspelt_group(&a, ""));
                settings_done(&a);
        }
}

Test(settings, the_last_valid_copy_replaces_an_invalid_file_but_not_a_removed_one) {
        static const char old[] = "[Manager]\nUrl=https://old\n" ABOUT;
        static const struct {
                const char *text, *copy, *url; /* NULL: refused */
        } rows[] = {
                { "[Manager]\nUrl=https://new\n" ABOUT, old, "https://new" },
                { "[Manager]\nURL=https://new\n" ABOUT, old, "https://old" },
                { "[Manager]\nURL=https://new\n" ABOUT, "#", NULL },
                { "", old, "https://old" },
                { "#", old, NULL },
                { "[Manager]\nUrl=https://new\nCaFile=/nonexistent\n" ABOUT, old, "https://old" },
                { "[Manager]\nUrl=https://new\nGroup=a b c\nGroup=a d e\n" ABOUT, old, "https://old" },
                { "[Manager]\nUrl=https://new\nGroup=a b c\nGroup=a d e\n" ABOUT, "#", "https://new" },
                { "[Manager]\nUrl=https://new\nGroup=a b c\nGroup=a d e\n" ABOUT, "damaged", "https://new" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char why[600];
                ManagerSettings a = {};

                scratch_write_text("manager.conf.accepted", rows[i].copy);
                cr_expect_eq(
                        read_text(rows[i].text, &a, why), rows[i].url ? 0 : -EBADMSG, "%zu: %s", i, why);
                cr_expect_str_eq(a.url ? a.url : "", rows[i].url ? rows[i].url : "", "%zu", i);
                settings_done(&a);
        }
}
