/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads libvirt's files and the hook's markers for the rules of quiet.h. Needs root. These functions look at storage that may hang, and
 * give up after half a second. */

#include "qemu/quiet.h"

DomainFiles domain_files_read(const char *name, const char *uuid);
/* The same with more patience, for files_stayed_quiet(). */
DomainFiles domain_files_read_after_exit(const char *name, const char *uuid);

/* LOG_END_HERE if there is no log. */
[[nodiscard]] LogEnd domain_log_end(const char *name, LogInstance *ret_guest);

[[nodiscard]] Presence domain_has_image(const char *name);
[[nodiscard]] Presence domain_has_checkpoints(const char *name);
