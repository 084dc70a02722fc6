/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Implements the methods of the private bus (names.h). */

#include "guests/bus-peer.h"

int bus_session_serve(BusPeer *p);
