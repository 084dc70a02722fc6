/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Notices that a guest was deleted or reverted while its restart was under way. After an early reply, such a script finds the guest off, so
 * that its "virsh destroy" does nothing. */

#include "gate/start-domain.h"

/* True if the domain was reverted to a snapshot after the record was accepted. */
bool disposal_finds_revert(virConnectPtr connection, const HeldStart *held);

typedef enum InstanceFate {
        FATE_RUNS = 0,
        FATE_EXITED,
        FATE_DELETED, /* the domain was undefined, so the instance has been destroyed */
} InstanceFate;

/* Watches a restarted QEMU for this long. libvirt delays "virsh undefine" until the start has ended,
 * and then leaves the guest running as a transient one. was_defined: the domain was persistent before that start. */
InstanceFate disposal_watch(
        virConnectPtr connection, const HeldStart *held, int pidfd, bool was_defined, uint64_t usec);
