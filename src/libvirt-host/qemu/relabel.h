/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirt gives a writable image to QEMU's user at a start, and to root when it cleans up after that instance. On a shared file system, a late
 * clean-up takes the image from an instance on another host. */

#include "basic/xml.h"
#include "protocol/wire.h"
#include "qemu/pid-file.h"

/* The <source> elements of those images, in a definition or a status. domain: may be NULL. */
xmlXPathObjectPtr domain_restored_sources(xmlDocPtr domain);
/* False if qemu.conf turns that off for all domains. Needs root. */
[[nodiscard]] bool libvirt_restores_owners(void);

/* Whether the domain's instance on this host has such an image on a shared file system. Root notes that, and every user can read it. */
int relabel_note(const QemuDomain *qemu, bool has_shared_image);
/* True if that instance has exited, and libvirt has yet to clean up. Its status file goes only after the labels are restored. */
[[nodiscard]] bool relabel_is_pending(const char *uuid);
/* Finds a domain for which that is so. */
[[nodiscard]] bool relabel_find_pending(char ret_uuid[static WIRE_UUID_SIZE + 1]);
