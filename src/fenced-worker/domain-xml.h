/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the XML that libvirt writes about a live domain. Pure. */

#include "base.h"
#include "names.h"
#include "worker-protocol.h"

/* The domain's current vsock context identifier; 0 for none. */
uint32_t domain_xml_cid(const char *xml);

/* The labels in <fence:labels xmlns:fence="METADATA_URI">web db</fence:labels>, separated by single blanks. virDomainGetMetadata() returns the
 * element with or without its namespace. A label has 1 to 63 printable bytes, and all labels
 * together must fit. Otherwise the result is "": one bad label invalidates the others, so that
 * nobody wonders about half of them. */
void metadata_labels(const char *xml, char ret[static WORKER_LABELS_SIZE]);

/* The domain's network interfaces on bridges: calls `each` with the name of the host's end of each,
 * until it returns true. Returns what the last call did. */
bool domain_xml_any_port(const char *xml, bool (*each)(const char *port, void *userdata), void *userdata);

/* Reads a binding of libvirt's network filters. True for clean-traffic and clean-traffic-gateway
 * with a fixed address: the guest cannot fake its address. No other filter counts. */
bool filter_xml_is_clean(const char *xml);
