/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A QEMU with an image on a file server cannot exit while that server is away: the kernel waits to close the image and to release its lock.
 * Once none of its threads can run again, such a QEMU is halted, and counts as if it had exited. Whether its writes have ended is a question
 * for each disk; see writes/write-rule.h. */

#include "basic/base.h"

#include <sys/types.h>

/* Notes that this QEMU has such an image. Needs root. proc: PROC_DIR. Returns 0, also if it has exited, or a negative errno. */
int qemu_may_halt(const char *proc, pid_t pid);

/* False for a process that has exited. */
[[nodiscard]] bool qemu_is_halted(const char *proc, pid_t pid);
