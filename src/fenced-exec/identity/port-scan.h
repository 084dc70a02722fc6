/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out which domain is at which port of a bridge, before requests need it for
 * LocalGuestsOnly=. Each time settings were loaded, logs once which domains can fake the address of
 * another. */

#include "identity/port-cache.h"
#include "request/context.h"

typedef struct PortScan {
        Dispatcher *dispatcher;
        PortCache ports;
        struct Query *query;
        bool asked, said; /* since settings were loaded */
} PortScan;

/* Call this when settings were loaded. Asks if LocalGuestsOnly= is on for a transport in use. */
void port_scan_loaded(PortScan *s);

/* Call this when a request came by such a transport. Asks once after each load. */
void port_scan_in_use(PortScan *s);

/* Remembers where a domain was found. If it was not known there, other domains may have moved, too:
 * asks again. */
void port_scan_learn(PortScan *s, const char *port, const char *uuid);

void port_scan_done(PortScan *s);
