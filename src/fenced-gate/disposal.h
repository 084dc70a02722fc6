/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Notices that a guest was deleted or reverted while its restart was under way. After an early reply, such a script finds the guest off, so
 * that its "virsh destroy" does nothing. */

#include "gate/start-domain.h"

/* True if the domain was reverted to a snapshot after the record was accepted. */
bool disposal_finds_revert(virConnectPtr connection, const HeldStart *held);

/* Watches for the removal of a domain's definition, which no file shows once the domain is defined again. */
typedef struct UndefineWatch {
        int fd; /* -1 unless the record is a restart */
        char name[DOMAIN_NAME_SIZE]; /* the domain's when the watch began */
        bool has_fired;
} UndefineWatch;

UndefineWatch undefine_watch_begin(const HeldStart *held);
void undefine_watch_done(UndefineWatch *watch);
/* False for a domain that has been renamed, which also removes that file. */
bool undefine_watch_has_fired(UndefineWatch *watch, const HeldStart *held);

typedef enum InstanceFate {
        FATE_RUNS = 0,
        FATE_EXITED,
        FATE_DELETED, /* the domain was undefined, so the instance has been destroyed */
} InstanceFate;

/* Waits this long for the end of a restarted QEMU. libvirt delays "virsh undefine" until the start has ended, and then leaves the guest
 * running as a transient one. */
[[nodiscard]] InstanceFate disposal_await(
        virConnectPtr connection, const HeldStart *held, UndefineWatch *watch, int pidfd, uint64_t usec);
