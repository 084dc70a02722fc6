/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Socket I/O for a guest's channel, a permanent connection. It is closed when the other end hangs up or does not read
 * its replies. */

#include "listener.h"

/* Called after the channel has been freed. */
typedef void (*ChannelCloseHandler)(void *userdata);

/* Takes a slot without checking limits. Owns fd, which must be non-blocking, even on failure. ret and on_close may be
 * NULL. With on_close, the channel is also closed when the executor refuses a request, so that the caller can
 * reconnect, possibly to a different process. on_close is not called on failure. */
int channel_new(Listener *l, int fd, ChannelCloseHandler on_close, void *userdata, Slot **ret);

/* Connects and reconnects to a channel on which QEMU listens (mode='bind'). Exits the event loop when the socket is
 * removed, because only a new process gets a bind mount of the new socket. */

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
