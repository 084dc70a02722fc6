/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The channel sockets are open to QEMU's default group. This admits a QEMU that runs under another user and group, by an ACL entry for
 * that user alone. The entry only allows connecting: the requester is still identified by its process. */

#include "channel/channel.h"

#include <sys/types.h>

/* True if the running domain has a DAC label with a user other than root, and with a group that may not be the socket's. Does not look
 * names up, so it cannot block. */
bool socket_access_is_needed(const char *path, const Channels *channels);

/* The user of the domain's DAC label. -ESRCH if there is none of that name. */
int socket_access_find_user(const Channels *channels, uid_t *ret);

bool socket_access_has_acl(const char *path);

/* Admits these users, and with `keep` also those admitted before. Entries for groups stay. Only for paths in a directory of root. */
int socket_access_set(const char *path, const uid_t *users, size_t n_users, bool keep);
