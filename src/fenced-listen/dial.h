/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Connects and reconnects to a channel on which QEMU listens (mode='bind'). Exits the event loop when the socket is
 * removed, because only a new process gets a bind mount of the new socket. */

#include "listener.h"

#define DIAL_PAUSE_USEC_MIN (100 * USEC_PER_MSEC)
#define DIAL_PAUSE_USEC_MAX (2 * USEC_PER_SEC)

typedef struct Dial Dial;

/* The listener must outlive the dial. path: see dial_path_is_valid(). */
int dial_new(Listener *l, const char *path, Dial **ret);
void dial_free(Dial *d);
DEFINE_CLEANUP(Dial *, dial_free);

/* True for the absolute path of a file that fits into the address of a socket. */
bool dial_path_is_valid(const char *path);

/* The delay before reconnecting. lasted_usec: the duration of the last connection, or 0 if connecting failed.
 * before_usec: the previous delay. */
uint64_t dial_pause(uint64_t before_usec, uint64_t lasted_usec);
