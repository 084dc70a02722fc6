/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/interrupts.h"

static const int interrupts[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM };

bool interrupts_block(sigset_t *ret_before) {
        sigset_t set;

        sigemptyset(&set);
        for (size_t i = 0; i < ELEMENTSOF(interrupts); i++)
                sigaddset(&set, interrupts[i]);
        return sigprocmask(SIG_BLOCK, &set, ret_before) == 0;
}

bool interrupt_is_pending(void) {
        sigset_t set;

        sigemptyset(&set);
        (void) sigpending(&set);
        for (size_t i = 0; i < ELEMENTSOF(interrupts); i++)
                if (sigismember(&set, interrupts[i]) > 0)
                        return true;
        return false;
}
