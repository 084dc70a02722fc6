/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether the libvirt hook can do its work. The start gate and the migration markers count only if it can. */

#include "base.h"

typedef enum HookState {
        HOOK_MISSING = 0, /* libvirt finds nothing to execute */
        HOOK_NO_POLICY, /* SELinux is active, but our module is not loaded or the program lacks its label */
        HOOK_USABLE, /* libvirt calls it, once it has started or reloaded: see GATE_HOOK_ACTIVE */
} HookState;

/* script: what libvirt runs. program: what the script runs, or NULL to check only the script. */
HookState hook_state(const char *script, const char *program);

/* Permissive mode counts, because setenforce can end it at any time. True if in doubt. */
bool selinux_is_active(void);

/* True for an SELinux context (USER:ROLE:TYPE[:RANGE]) of this type, or of any type if that is NULL. */
bool selinux_context_has_type(const char *context, const char *type);
