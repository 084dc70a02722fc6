/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The part of a kill that ends the target, and concludes that the guest has ended with it. */

#include "rules/deciding.h"

/* Why the files do not allow signals for this process, or CAUSE_NONE. */
[[nodiscard]] Cause target_signal_obstacle(Evaluation *e, int32_t pid);

[[nodiscard]] KillStep target_after_signal(Deciding *d);

/* libvirt's state shows neither a migration, nor a save or a restore. */
[[nodiscard]] bool target_looks_quiet(Evaluation *e);

/* One attempt to end the target. */
[[nodiscard]] KillStep target_end(Deciding *d);

[[nodiscard]] KillStep target_after_abort(Deciding *d);

[[nodiscard]] KillStep target_after_destroy(Deciding *d);

/* Events are ordered: once the stop event has arrived, so have all earlier ones. A domain that was still starting may emit none. */
[[nodiscard]] KillStep target_after_await_stop(Deciding *d);
