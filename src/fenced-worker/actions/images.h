/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Hands the managed save images of this host's QEMU driver to fenced-gate, since a worker can neither see nor move them. */

#include "libvirt/connection.h"

/* Keeps the hook from restoring any image that the domain has now. Does not wait for that image to go. Logs a failure. */
int libvirt_note_fence(const char *uuid, const char *name);
/* Waits for fenced-gate. Returns 0, -ETIME if it does not answer, or another negative errno. */
int libvirt_discard_image(Job *job, virDomainPtr domain);
