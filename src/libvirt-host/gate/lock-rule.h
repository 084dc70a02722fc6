/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The rule for the file of a start lock (start-lock.h) on the host that has granted it. No I/O: the simulator uses it too. */

#include "basic/base.h"

typedef enum LockStage {
        LOCK_GONE = 0,
        LOCK_HELD,
        LOCK_ENDED, /* released or expired. A start that began under it may still be in the site's scripts */
        LOCK_QUIET, /* the last look has found no such start */
} LockStage;

/* For the executor, each time that it looks at libvirt after the end of the lock. */
LockStage lock_after_look(LockStage stage, bool may_have_start);

/* For the hook. is_ours: the start is that of fenced-gate. */
[[nodiscard]] bool lock_refuses_start(LockStage stage, bool is_ours);
