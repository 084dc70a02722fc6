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
static int read_text(const char *text, Settings *ret, char why[static 600]) {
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
                Settings a = {};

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
                Settings a = {};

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
                { "[Manager]\nUrl=http://engine.test\n" ABOUT,
                        "manager.conf:2: Url=http://engine.test: expected https://" },
                { "[Manager]\nUrl=https://\n" ABOUT, "manager.conf:2: Url=" },
                { "[Manager]\nUrl=https://engine.test/other\n" ABOUT, "manager.conf:2: Url=" },
                { "[Manager]\nPassword=secret\nPassword=secret\n", "given twice" },
                { "[Manager]\nPassword secret\n", "manager.conf:2: " },
                { "[Manager]\nUser=\n", "manager.conf:2: User=" },
                { "[Manager]\nFilter=perhaps\n", "expected yes or no" },
                { "[Manager]\nUrl=https://engine.test\nGroup=secret\n" ABOUT, "GROUP USER PASSWORD" },
                { "[Manager]\nUrl=https://engine.test\nGroup=web secret\n" ABOUT, "GROUP USER PASSWORD" },
                { "[Manager]\nUrl=https://engine.test\nGroup=\n" ABOUT, "GROUP USER PASSWORD" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char why[600];
                Settings a = {};

                cr_expect_eq(read_text(rows[i].text, &a, why), -EBADMSG, "%zu", i);
                cr_expect_not_null(strstr(why, rows[i].why), "%s", why);
                cr_expect_null(strstr(why, "cret"), "%s", why);
                cr_expect_null(a.url);
        }
}

Test(settings, has_a_user_for_each_group) {
        char why[600];
        Settings a = {};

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
        Settings a = {};

        memset(text + n, 'x', sizeof(a.login.password.text));
        cr_expect_eq(read_text(text, &a, why), -EBADMSG);
        text[n + sizeof(a.login.password.text) - 1] = '\0';
        cr_assert_eq(read_text(text, &a, why), 0, "%s", why);
        settings_done(&a);
}

Test(settings, prefers_the_ca_of_the_file_then_that_of_the_credential) {
        static const char base[] = "[Manager]\nUrl=https://engine.test\n" ABOUT;
        char text[256], why[600];
        Settings a = {};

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
