/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Records that a limit of libvirt is raised, so that it can be restored even if the process that raised it is killed. Each daemon
 * has one file, which is locked by the process that is responsible for the limit, and is empty while that is not raised. */

#include "daemon-uri.h"

#define LIMIT_RECORD_DIR "/run/fence-virt-change" /* RuntimeDirectory= of the units */

typedef struct LimitRecord {
        unsigned configured, raised;
        char uri[DAEMON_SOCKET_SIZE + 64]; /* of the admin socket */
} LimitRecord;

/* Returns the locked file of that daemon. -EWOULDBLOCK: another process has it. */
int limit_record_open(const char *uri);
int limit_record_write(int fd, const LimitRecord *record);
/* Empties and closes the file, which may be -1. */
void limit_record_release(int fd);

/* Calls `restore` for each record that no process has locked, and releases it if that returns true. Returns 0, or a negative
 * errno if a record remains. */
int limit_records_each_abandoned(bool (*restore)(const LimitRecord *record));
