/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether a write of an instance that has exited can still reach a disk. */

#include "sources/observer.h"

void observe_writes(Observer *o);

/* For CauseDetails.disks. */
void observer_describe_disks(const Observer *o, Cause cause, char ret[static CAUSE_DISKS_SIZE]);

/* Before a kill waits for the exit or for the writes, which has no practical limit. Does nothing unless the domain has recorded disks. */
void observer_explain_wait(const Observer *o, Cause cause);

/* Before a kill. libvirt forgets the disks of the instance when it cleans up, and without the hook nobody else records them. */
void observer_record_disks(Observer *o);
