/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A quiet domain is off when its QEMU has exited. libvirt cleans up later, which takes 0.2 s, or as long as the storage or a hook hangs. */

#include "libvirt/connection.h"

/* False if the clean-up is still pending at the deadline. libvirt then blocks on the domain, or reports it as running. The hooks that end
 * the clean-up are left to silence_await_hook(). */
bool cleanup_await(const Job *job, const char *name, uint64_t deadline_usec);
/* For the domain of an ACT job: true once libvirt answers, and is ready to start it. Connects, unless that fails until the deadline. */
bool cleanup_await_libvirt(Libvirt *libvirt, Job *job, uint64_t deadline_usec);
