/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Maps bridge ports to domains before requests need that for LocalGuestsOnly=. After each load of the settings, logs
 * once which domains can spoof addresses. */

#include "identity/port-cache.h"
#include "request/pipeline.h"

typedef struct PortScan {
        Dispatcher *dispatcher;
        PortCache ports;
        struct Query *query;
        bool scanned, logged; /* since settings were loaded */
} PortScan;

/* Call after loading the settings. Scans if LocalGuestsOnly= is on for a transport in use. */
void port_scan_loaded(PortScan *s);

/* Call when a request arrives over such a transport. Scans once per load. */
void port_scan_in_use(PortScan *s);

/* Records where a domain was found. Rescans if that is new, since other domains may have moved too. */
void port_scan_learn(PortScan *s, const char *port, const char *uuid);

void port_scan_done(PortScan *s);
