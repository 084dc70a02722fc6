/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "connect" needs to know about a host, as lines of KEY=VALUE. A key may be repeated.
 *
 *   machine, hostname   its machine ID and hostname
 *   address             an address of its own, other than loopback and link-local ones
 *   resolves:NAME       an address that one of the names has there
 *   has                 "fence-virt", "corosync"; else "apt-get" or "dnf" if that can install corosync;
 *                       "conf" for a corosync.conf, and "stock-conf" if that is the distribution's
 *   conf                a line of corosync.conf
 *   key                 corosync's key, in base64
 *   active, enabled     a unit
 *   other-backend       a file or setting that selects another backend
 *   invalid             an error in fence-virt's configuration
 */

#include "setup/site.h"

#define COROSYNC_AUTHKEY "/etc/corosync/authkey"
#define CLUSTER_UNIT     "fence-virt-cluster.socket"

/* Changes nothing there. Returns like site_run(). */
char *facts_gather(const Site *s, const SiteHost *h, Bytes *ret);

/* These take empty facts, too. */
bool facts_have(Bytes facts, const char *key, const char *value);
/* The value of the index'th line with this key, or NULL. The caller frees it. */
char *facts_get(Bytes facts, const char *key, size_t index);
/* The value of "key"; empty if there is none. */
Bytes facts_key(Bytes facts);
