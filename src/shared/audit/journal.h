/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends records to journald (https://systemd.io/JOURNAL_NATIVE_PROTOCOL). sd_journal_sendv() would
 * wait for as long as journald hangs, and so delay fencing. */

#include "base.h"

#include <sys/uio.h>

#define JOURNAL_SOCKET_PATH "/run/systemd/journal/socket"

typedef struct Journal Journal;

int journal_new(const char *socket_path, Journal **ret);
Journal *journal_free(Journal *j);
DEFINE_CLEANUP(Journal *, journal_free)

/* Sends one record of 1 to JOURNAL_FIELDS_MAX fields "NAME=value" without line ends, else -EINVAL.
 * -EAGAIN: journald did not read it within JOURNAL_TIMEOUT_USEC. From then on this does not wait,
 * until journald reads again. Or another errno of sendmsg(2). userdata: the Journal. */
enum { JOURNAL_FIELDS_MAX = 32 };
#define JOURNAL_TIMEOUT_USEC (100 * USEC_PER_MSEC)
int journal_send(const struct iovec *fields, int n, void *userdata);
