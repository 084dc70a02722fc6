/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Removes the start locks that this host has granted (start-lock.h), once they have ended and no start that began under them is left. */

#include "peers/link/message.h"

#include <systemd/sd-event.h>

typedef struct GrantedLocks GrantedLocks;

int granted_locks_new(sd_event *event, GrantedLocks **ret);
/* Accepts NULL, returns NULL. */
GrantedLocks *granted_locks_free(GrantedLocks *locks);

/* Looks for locks that are not known yet: those of an earlier executor, and those of this host's own requests. */
void granted_locks_poll(GrantedLocks *locks);
/* A worker has just taken or renewed the lock for this peer. */
void granted_locks_note(GrantedLocks *locks, const char *uuid, uint32_t node);
void granted_locks_release(GrantedLocks *locks, const LockRelease *release);
/* The peer is down, so that the guests that it has locked can be started here at once. */
void granted_locks_revoke(GrantedLocks *locks, uint32_t node);
