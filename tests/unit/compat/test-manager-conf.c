/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "settings.h"

Test(manager_conf, it_keeps_its_engine_and_its_logins, .init = scratch_set_up, .fini = scratch_tear_down) {
        ManagerSettings s = {};
        ConfError e = {};

        golden_install("manager.conf", "manager.conf");
        cr_assert_eq(settings_read(scratch, &s, &e), 0, "%s", e.message);
        cr_expect_str_eq(s.url, "https://engine.example.com");
        cr_expect_str_eq(s.login.user, "look@internal");
        cr_expect_str_eq(s.login.password.text, "...");
        cr_expect_str_eq(settings_login(&s, "web")->user, "fence-web@internal");
        cr_expect_str_eq(settings_login(&s, "db")->user, "fence-db@internal");
        cr_expect_str_eq(settings_login(&s, "db")->password.text, "PASSWORD");
        settings_done(&s);
}
