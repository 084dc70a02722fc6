/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* corosync's key, which also authenticates peer messages. */

#include "auth.h"
#include "conf.h"

#define COROSYNC_KEY "/etc/corosync/authkey"

/* As root. The key is COROSYNC_KEY if that exists, as in release 0.1.0, and else what corosync.conf names in keyfile: or key:. */
int cluster_key_check(ConfError *ret_error);
/* As root: makes the key readable for the executor. No key is not an error here. */
int cluster_key_copy(void);

/* Reads the credential "corosync.authkey" in this directory, or else the copy. */
int cluster_key_load(const char *credentials, AuthKey **ret, ConfError *ret_error);
