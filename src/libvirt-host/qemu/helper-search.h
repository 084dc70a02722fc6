/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the helper processes that libvirt has started to write for a guest: virtiofsd, nbdkit, swtpm and qemu-pr-helper. They are no children
 * of QEMU, need not be in its cgroup, and can complete a write after its exit. Needs root.
 *
 * The domain's status names their PID files. A process counts only if it holds the lock on such a file, or was forked by one that does.
 *
 * QEMU's process for asynchronous teardown counts as a helper if the guest has a device of the host, which works until it is unmapped. */

#include "qemu/pid-file.h"

/* An XPath below <domain>. QEMU then leaves its memory to a child, which frees that after the exit. */
#define ASYNC_TEARDOWN \
        "features/async-teardown[@enabled = 'yes'] | *[local-name() = 'commandline']/*[contains(@value, 'async-teardown')]"

/* Adds the helpers of the instance in the domain's status file to its record (helper-record.h). Returns 0, also if there is no such instance,
 * or a negative errno if the record may be incomplete.
 *
 * Some PID files are below /var/lib/libvirt, whose storage may hang. Unless may_block is set, these yield -EWOULDBLOCK. */
[[nodiscard]] int helper_search(const QemuDomain *qemu, bool may_block);
