/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Accepts connections and datagrams on the sockets that systemd passed. */

#include "listener.h"

/* Adds the sockets to the event loop and joins the multicast groups. */
int accept_start(Listener *l);
