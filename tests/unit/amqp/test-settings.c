/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "scratch.h"
#include "settings.h"

TestSuite(settings, .init = scratch_set_up, .fini = scratch_tear_down);

#define ABOUT "User=kvm1\nPassword=se cret\n"

/* Parses the text as amqp.conf, and formats the error. */
static int read_text(const char *text, Settings *ret, char why[static 600]) {
        ConfError error = {};

        scratch_write_text("amqp.conf", text);
        int r = settings_read(scratch, ret, &error);
        (void) snprintf(why, 600, "%s:%u: %s", error.path, error.line, error.message);
        return r;
}

Test(settings, needs_an_address_and_a_password) {
        char why[600], hostname[65] = "";
        Settings a = {};

        cr_assert_eq(
                read_text("[Amqp]\nUrl=amqps://mq.test:5671/fence-virt\n" ABOUT, &a, why), 0, "%s", why);
        cr_expect_str_eq(a.url, "amqps://mq.test:5671/fence-virt");
        cr_expect_str_eq(a.user, "kvm1");
        cr_expect_str_eq(a.password.text, "se cret");
        cr_expect_str_empty(a.certificate);
        cr_assert_eq(gethostname(hostname, sizeof(hostname) - 1), 0);
        cr_expect_str_eq(a.name, hostname);
        settings_done(&a);
        cr_expect_str_empty(a.password.text);
}

Test(settings, or_an_address_and_a_certificate) {
        char why[600];
        Settings a = {};

        scratch_write_text("amqp.pem", "-----BEGIN CERTIFICATE-----\n...");
        cr_assert_eq(read_text("[Amqp]\nUrl=amqps://mq.test\nName=kvm7\n", &a, why), 0, "%s", why);
        cr_expect_str_eq(a.certificate, scratch_path("amqp.pem"));
        cr_expect_str_eq(a.name, "kvm7");
        settings_done(&a);
        scratch_write_text("amqp.pem", "#");
        cr_expect_eq(
                read_text("[Amqp]\nUrl=amqps://mq.test\n", &a, why), -EBADMSG, "systemd made that file");
}

Test(settings, says_what_is_wrong_but_never_the_password) {
        static const struct {
                const char *text, *why;
        } rows[] = {
                { "", "Url=amqps://HOST" },
                { "[Amqp]\n" ABOUT, "Url=amqps://HOST" },
                { "[Amqp]\nUrl=amqps://mq.test\nUser=kvm1\nPassword=\n", "Password=" },
                { "[Amqp]\nUrl=amqps://kvm1:secret@mq.test\n" ABOUT, "Url=amqps://HOST" },
                { "[Amqp]\nUrl=amqp://mq.test\n" ABOUT, "amqp.conf:2: Url=: expected amqps://" },
                { "[Amqp]\nUrl=amqps://\n" ABOUT, "amqp.conf:2: Url=" },
                { "[Amqp]\nPassword=secret\nPassword=secret\n", "given twice" },
                { "[Amqp]\nPassword: secret==\n", "amqp.conf:2: unknown key" },
                { "[Amqp]\nName=\n", "amqp.conf:2: Name=" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char why[600];
                Settings a = {};

                cr_expect_eq(read_text(rows[i].text, &a, why), -EBADMSG, "%zu", i);
                cr_expect(strstr(why, rows[i].why), "%zu: %s", i, why);
                cr_expect_not(strstr(why, "secret"), "%s", why);
                cr_expect_null(a.url);
        }
}
