/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/lock-rule.h"

#include <assert.h>

/* libvirt has no child for a moment between two scripts, so one look is not enough. */
LockStage lock_after_look(LockStage stage, bool may_have_start) {
        assert(stage != LOCK_GONE);
        if (may_have_start)
                return LOCK_ENDED;
        return stage == LOCK_QUIET ? LOCK_GONE : LOCK_QUIET;
}

/* A lock that has ended still refuses. Otherwise:
 * 1. The administrator finds the guest off, and starts it here. A script of the site delays that.
 * 2. The other host completes its start, and releases the lock or lets it expire.
 * 3. The script ends, and libvirt launches a second instance.
 * fenced-gate has asked the other hosts before its own start. */
bool lock_refuses_start(LockStage stage, bool is_ours) {
        return stage == LOCK_HELD || (stage != LOCK_GONE && !is_ours);
}
