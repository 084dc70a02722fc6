/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirt's test driver in place of qemu:///system, on the host of host-fixture.h. It has the domain "web". A start calls the real hook, and
 * launches a process that locks the PID file as QEMU does. */

#include "host-fixture.h"

typedef struct FakeLibvirt {
        unsigned long version;
        void (*before_hook)(const char *operation); /* a hook of the site; may be NULL */
        unsigned n_attempts, n_launches;
} FakeLibvirt;

extern FakeLibvirt libvirt;

void libvirt_set_up(void);
void libvirt_tear_down(void);

/* As virsh start. */
bool libvirt_start(void);
void libvirt_set_autostart(void);
