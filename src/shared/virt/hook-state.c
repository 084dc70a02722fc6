/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "hook-state.h"
#include "file-io.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define PROGRAM_TYPE "fence_virt_hook_exec_t" /* see selinux/fence_virt.fc */

enum { CONTEXT_SIZE = 4096 };

bool selinux_context_has_type(const char *context, const char *type) {
        char found[256];

        /* AppArmor's labels can have colons too, but only at the start, in a path or after a slash. */
        return sscanf(context, "%*[^:/ ]:%*[^:/ ]:%255[^:/ \n]", found) == 1 &&
               (!type || strcmp(found, type) == 0);
}

/* Sandboxes may hide /sys/fs/selinux, so this looks at the process's own label. */
bool selinux_is_active(void) {
        char context[CONTEXT_SIZE];
        ssize_t n = read_file_string(AT_FDCWD, "/proc/self/attr/current", 0, context, sizeof(context));

        /* EINVAL and ENOENT: the kernel has no security module that labels processes. */
        return n < 0 ? n != -EINVAL && n != -ENOENT : selinux_context_has_type(context, NULL);
}

/* The kernel reports a type that the loaded policy does not define as unlabeled_t. */
static bool has_policy(const char *program) {
        char context[CONTEXT_SIZE] = "";

        return getxattr(program, "security.selinux", context, sizeof(context) - 1) > 0 &&
               selinux_context_has_type(context, PROGRAM_TYPE);
}

static bool is_executable(const char *path) {
        struct stat st;

        return stat(path, &st) >= 0 && S_ISREG(st.st_mode) && (st.st_mode & 0111) != 0;
}

HookState hook_state(const char *script, const char *program) {
        if (!is_executable(script))
                return HOOK_MISSING;
        if (program && selinux_is_active() && !has_policy(program))
                return HOOK_NO_POLICY;
        return !program || is_executable(program) ? HOOK_USABLE : HOOK_MISSING;
}
