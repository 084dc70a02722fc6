/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One channel of a guest: a permanent connection and its exchange. No other code reads from or
 * writes to channels. A line ends when the other end hangs up or does not take its replies. */

#include "listener.h"

/* The line has been freed. */
typedef void (*ChannelCloseHandler)(void *userdata);

/* Takes a seat without checking limits. Owns fd, which must not block, also on failure. ret may be
 * NULL. `ended` may be NULL. If not, the line also ends when the executor refuses a request: the
 * caller can then connect again, perhaps to another process. On failure `ended` is not called. */
int channel_new(Listener *l, int fd, ChannelCloseHandler on_close, void *userdata, Slot **ret);
