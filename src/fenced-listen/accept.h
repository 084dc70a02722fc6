/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Accepts connections and datagrams on the sockets that systemd passed. */

#include "listener.h"

/* The event loop serves guests from now on. */
int accept_start(Listener *l);
