/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirt's network filters, as a domain's <interface> and a port's <filterbinding> name them. No I/O. */

#include "basic/xml.h"

/* True if the <filterref> is clean-traffic or clean-traffic-gateway with a fixed IP address, so that the guest cannot spoof addresses. Without
 * one, libvirt learns the address from the guest. Takes NULL. */
bool filterref_is_clean(const xmlNode *filterref);
