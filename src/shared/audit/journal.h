/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends records to journald (https://systemd.io/JOURNAL_NATIVE_PROTOCOL). sd_journal_sendv() would block while journald
 * hangs, and so delay fencing. */

#include "base.h"

#include <sys/uio.h>

#define JOURNAL_SOCKET_PATH "/run/systemd/journal/socket"

typedef struct Journal Journal;

int journal_new(const char *socket_path, Journal **ret);
Journal *journal_free(Journal *j);
DEFINE_CLEANUP(Journal *, journal_free)

/* Sends 1 to JOURNAL_FIELDS_MAX "NAME=value" fields without newlines (else -EINVAL). userdata is the Journal. Returns
 * the error of sendmsg(2); -EAGAIN if journald did not read within JOURNAL_TIMEOUT_USEC, after which calls do not block
 * until it reads again. */
enum { JOURNAL_FIELDS_MAX = 32 };
#define JOURNAL_TIMEOUT_USEC (100 * USEC_PER_MSEC)
int journal_send(const struct iovec *fields, int n, void *userdata);
