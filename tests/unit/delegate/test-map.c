/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "map.h"
#include "scratch.h"

#define UUID  "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
#define START "[Delegate]\nAgent=fence_pve\n"

static void set_up(void) {
        scratch_set_up();
        log_set_max_level(LOG_CRIT);
}

TestSuite(map, .init = set_up, .fini = scratch_tear_down);

static int load(const char *text, Map **ret, ConfError *ret_error) {
        scratch_write_text("delegate.conf", text);
        return map_new(scratch, ret, ret_error);
}

Test(map, reads_domains_as_people_type_them) {
        static const struct {
                const char *value, *name, *uuid, *plug; /* uuid: NULL for a derived one */
        } table[] = {
                { "web1=101", "web1", NULL, "101" },
                { "web1\t= 101 \r", "web1", NULL, "101" },
                { "\u00a0web1\u00a0=\u00a0101\u00a0", "web1", NULL, "101" },
                { "web1\t" UUID "=101", "web1", UUID, "101" },
                { "web1 4DEA22B31D52D8F32516782E98AB3FA0 = 101", "web1", UUID, "101" },
                { "web1=" UUID, "web1", UUID, UUID },
                { "my vm=my plug", "my vm", NULL, "my plug" },
                { "\"my vm\" " UUID "=\"VM # 2\" # a, b", "my vm", UUID, "VM # 2" },
                { "web1=VM #2", "web1", NULL, "VM #2" },
                { "web1=VM # 2", "web1", NULL, "VM # 2" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(map_freep) Map *m = NULL;
                ConfError e = {};
                char text[256];

                (void) snprintf(text, sizeof(text), "\ufeff" START "Domain=%s\n", table[i].value);
                cr_assert_eq(load(text, &m, &e), 0, "%s: %s", table[i].value, e.message);
                cr_expect_str_eq(m->machines->name, table[i].name, "%s", table[i].value);
                cr_expect_str_eq(m->machines->plug, table[i].plug, "%s", table[i].value);
                if (table[i].uuid)
                        cr_expect_str_eq(m->machines->uuid, table[i].uuid, "%s", table[i].value);
        }
}

Test(map, an_option_is_literal) {
        _cleanup_(map_freep) Map *m = NULL;

        cr_assert_eq(load(START "Option=password=\"a\" # b\\\nDomain=a=b\n", &m, &(ConfError){}), 0);
        cr_expect_str_eq(m->agents->options, "password=\"a\" # b\\\n");
}

Test(map, errors_name_the_line_but_no_password) {
        static const char *const lines[] = { "Option=password: secret=", "Option=secret", "password=secret",
                "Option password secret=", "Domain=a password=secret,", "Domain=a=c", "Domain=c=b" };

        for (size_t i = 0; i < ELEMENTSOF(lines); i++) {
                Map *m = NULL;
                ConfError e = {};
                char text[256];

                (void) snprintf(text, sizeof(text), START "Domain=a=b\n%s\n", lines[i]);
                cr_expect_eq(load(text, &m, &e), -EBADMSG, "%s", lines[i]);
                cr_expect_eq(e.line, 4, "%s", lines[i]);
                cr_expect_null(strstr(e.message, "secret"), "%s", e.message);
        }
}

Test(map, takes_4096_domains_and_refuses_the_next) {
        enum { SIZE = 32 * MACHINES_MAX };
        _cleanup_free_ char *text = malloc(SIZE);
        _cleanup_(map_freep) Map *m = NULL, *more = NULL;
        size_t n = (size_t) snprintf(text, SIZE, START);
        ConfError e = {};

        for (unsigned i = 0; i < MACHINES_MAX; i++)
                n += (size_t) snprintf(text + n, SIZE - n, "Domain=vm%u=%u\n", i, i);
        cr_assert_eq(load(text, &m, &e), 0, "%s", e.message);
        cr_expect_str_eq(map_find(m, "vm4095")->plug, "4095");
        (void) snprintf(text + n, SIZE - n, "Domain=a=b\n");
        cr_expect_eq(load(text, &more, &e), -EBADMSG);
        cr_expect_not_null(strstr(e.message, "at most 4096"), "%s", e.message);
}
