/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The requests that fenced-change serves from libvirt's files and the kernel alone. */

#include "qemu/destroy.h"

/* CHANGE_READ_FILES. On success, *ret_fd is the file with the reports. */
[[nodiscard]] ChangeReply read_domain_files(const char *target, ReadDepth depth, int *ret_fd);

/* CHANGE_LOCATE_DISKS. On success, *ret_fd is the file with the Locations. */
[[nodiscard]] ChangeReply locate_disks(const char *name, uint64_t deadline_usec, int *ret_fd);

/* For the reboot of a domain that libvirt calls transient. Logs a failure. */
void keep_definition_from_status(const char *uuid);

/* CHANGE_SIGNAL and CHANGE_SIGNAL_FOR_REBOOT. */
[[nodiscard]] ChangeReply signal_domain(const char *uuid, bool for_reboot, DestroyHandler handler);
