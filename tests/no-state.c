/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Linked into every unit test and fuzz target, so that none uses the state of the machine that it runs on. A directory that the test has not
 * relocated does not exist, and not even root can create it. */

#include "state/directories.h"

/* Missing in a program that uses no state. */
#pragma weak state_dir_relocate

__attribute__((constructor)) static void hide_state(void) {
        void (*relocate)(StateDir, const char *) = state_dir_relocate;

        for (unsigned i = 0; relocate && i < STATE_INSTANCES_MAX * _STATE_DIR_MAX; i++)
                if (i % _STATE_DIR_MAX != DIR_NONE)
                        relocate((StateDir) i, "/proc/none/state");
}
