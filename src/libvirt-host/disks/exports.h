/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses the files that say which directories this host shares with others. What is malformed is skipped, as far as it cannot be understood. */

#include "disks/own-networks.h"

/* has_submounts: the file systems that are mounted below the directory are shared too. */
typedef void ExportHandler(const char *directory, bool has_submounts, void *userdata);

/* The format of exports(5), which /var/lib/nfs/etab has too. Reports each entry that a client outside of these networks may write to. */
void exports_parse(const char *text, const OwnNetworks *own, ExportHandler *each, void *userdata);

/* Reports each directory in the shared_filesystems of a qemu.conf. */
void shared_filesystems_parse(const char *text, ExportHandler *each, void *userdata);
