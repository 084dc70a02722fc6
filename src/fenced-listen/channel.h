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
