/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The state of the start gate is below the working directory, and the macros for its paths are redefined to match. libvirt's directories
 * cannot be relocated, so the modules that use them are compiled after this header. */

#include "golden.h"

#include "gate/held-start.h"
#include "gate/saved-image.h"
#include "gate/start-lock.h"
#include "qemu/domain-files.h"
#include "state/files.h"

#undef GATE_DIR
#undef HOOK_RUN_DIR
#undef HOOK_STATE_DIR
#undef LIBVIRT_DEFINITION_DIR
#undef LIBVIRT_SAVE_DIR
#define GATE_DIR               "gate"
#define HOOK_RUN_DIR           "hook-run"
#define HOOK_STATE_DIR         "hook-lib"
#define LIBVIRT_DEFINITION_DIR "definitions"
#define LIBVIRT_SAVE_DIR       "save"

static const GateDomain web1 = { SAMPLE_UUID(1), true }, web2 = { SAMPLE_UUID(2), true },
                        web3 = { SAMPLE_UUID(3), true };

static inline void set_up(void) {
        scratch_set_up();
        cr_assert_eq(chdir(scratch), 0);
        state_tree_relocate(DIR_GATE, GATE_DIR);
        state_tree_relocate(DIR_HOOK_RUN, HOOK_RUN_DIR);
        state_tree_relocate(DIR_HOOK_STATE, HOOK_STATE_DIR);
        scratch_mkdir(HOOK_RUN_DIR);
        scratch_mkdir(HOOK_STATE_DIR);
}
