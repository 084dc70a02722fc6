/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Persists the replay cache. The ring is mapped from a file in /run (tmpfs), so no request waits for a disk and a crash
 * loses nothing. A clean shutdown also saves a copy to disk, which is read after a reboot. A power failure loses the
 * packets since the last copy. */

#include "identity/replay.h"

/* Starts empty if there is no usable file. Renames a bad file to NAME.bad and logs that. Either path may be NULL. Fails
 * only with -ENOMEM. */
int replay_open(const char *run_path, const char *state_path, Replay **ret);

/* Replaces the copy atomically and syncs it to disk. */
int replay_save(const Replay *r, const char *state_path);
