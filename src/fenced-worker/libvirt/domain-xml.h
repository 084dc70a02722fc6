/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Extracts values from libvirt's XML for a running domain. Performs no I/O. */

#include "basic/names.h"
#include "ipc/worker-protocol.h"

/* The domain's current vsock context identifier; 0 for none. */
uint32_t domain_xml_cid(const char *xml);

/* Calls `each` with the host-side name of each bridged interface until it returns true. Returns the last result. */
bool domain_xml_any_port(const char *xml, bool (*each)(const char *port, void *userdata), void *userdata);

/* True if an interface has this MAC address, which is given in lower case and without colons. */
bool domain_xml_has_mac(const char *xml, const char *digits);

typedef struct DomainInterface {
        struct ether_addr mac;
        char bridge[WORKER_PORT_SIZE], network[WORKER_NAME_SIZE]; /* or "" */
} DomainInterface;

/* Also for a stored definition. Returns how many it has found. */
size_t domain_xml_interfaces(const char *xml, DomainInterface ret[static WORKER_MACS_MAX]);
