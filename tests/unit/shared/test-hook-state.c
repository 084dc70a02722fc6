/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "hook-state.h"

Test(hook_state, only_selinux_contexts_have_a_type) {
        static const struct {
                const char *context;
                bool any, ours;
        } rows[] = {
                { "system_u:object_r:our_t:s0", true, true },
                { "system_u:object_r:our_t", true, true },
                { "system_u:object_r:our_t\n", true, true },
                { "system_u:system_r:init_t:s0-s0:c0.c1023", true, false },
                { "system_u:object_r:our_tt:s0", true, false },
                { "our_t:our_t:unlabeled_t:our_t", true, false },
                { "kernel", false, false }, /* SELinux without a policy */
                { "unconfined\n", false, false },
                { "libvirtd (enforce)\n", false, false },
                { ":lxd-host:unconfined\n", false, false },
                { "lxd-host//&:lxd-host:unconfined (enforce)\n", false, false },
                { "", false, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const char *context = rows[i].context;

                cr_expect_eq(selinux_context_has_type(context, NULL), rows[i].any, "%s", context);
                cr_expect_eq(selinux_context_has_type(context, "our_t"), rows[i].ours, "%s", context);
        }
}

Test(hook_state, the_script_must_be_an_executable_file) {
        cr_expect_eq(hook_state("/bin/sh", NULL), HOOK_USABLE);
        cr_expect_eq(hook_state("/nonexistent", NULL), HOOK_MISSING);
        cr_expect_eq(hook_state("/etc/passwd", NULL), HOOK_MISSING);
        cr_expect_eq(hook_state("/etc", NULL), HOOK_MISSING);
}

Test(hook_state, a_script_without_its_program_is_not_usable) {
        cr_expect_neq(hook_state("/bin/sh", "/nonexistent"), HOOK_USABLE);
}
