/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "connect" needs to know about a host, as lines of KEY=VALUE. A key may be repeated. The host may have another release.
 *
 *   machine, hostname   its machine ID and hostname
 *   host-id             the ID by which its peers know it
 *   host-id:NODE        that of the machine which it knows under this node ID
 *   has=met-peers       there is such a line
 *   own-node            the node ID that it had last
 *   address             an address of its own, other than loopback and link-local ones
 *   looked-up           the name of a host, or a name that its corosync.conf has for an address
 *   resolves:NAME       an address that such a name has there
 *   has                 "fence-virt", "corosync"; else "apt-get" or "dnf" if that can install corosync;
 *                       "conf" for a corosync.conf, and "stock-conf" if that is the distribution's;
 *                       "unloaded-change" if corosync may not have loaded its files; "restart-dropin"; "been-removed" by connect;
 *                       "unconnected-executor" if the socket is active, but no executor uses it;
 *                       "fixed-backend" for Backend=cluster;
 *                       "only-host-file" for the file of "add --only-host", or if its removal was interrupted
 *   only-host           another file that sets OnlyHost=yes
 *   conf                a line of corosync.conf
 *   key                 corosync's key, in base64
 *   active, enabled     a unit
 *   device              a host for which it has a power device
 *   other-backend       a file or setting that selects another backend
 *   invalid             an error in fence-virt's configuration
 *   file                only from facts_gather_files(): a path and its contents, both in base64, with a space between them
 *
 * Its state is what changes while "connect" waits:
 *
 *   loaded, member      a node ID in the list of the running corosync, and in its membership
 *   loaded-name:NODE, loaded-address:NODE
 *   has=peers           its executor has listed the other hosts; then:
 *   peer:NAME           the state of one, as in "fence-virtctl host"
 *   faulty-device       one whose power device is failing or disabled there
 *   gate                "open" or "closed", if it has a start gate
 *   domain              the name, and the UUID, of a domain that runs there
 *
 * and from facts_gather_members():
 *
 *   guest               a member of one of its groups
 *   runs, runs:HOST     such a member that runs there, or on that host
 *   has=unknown-guests  it cannot tell which run there
 */

#include "basic/names.h"
#include "setup/site.h"

#define CLUSTER_UNIT       "fence-virt-cluster.socket"
#define METRICS_TIMER_UNIT "fence-virt-metrics.timer"
#define LISTENER_UNITS     SERIAL_SOCKET_UNIT " " VSOCK_SOCKET_UNIT " " TCP_SOCKET_UNIT " " MULTICAST_SOCKET_UNIT
#define RESTART_DROPIN_DIR "/etc/systemd/system/corosync.service.d"
#define RESTART_DROPIN     RESTART_DROPIN_DIR "/fence-virt.conf"
/* The file of "add --only-host", until the executor has dropped the setting. */
#define ONLY_HOST_REMOVED_PATH CONFDIR "/fence-virt.conf.d/.only-host.conf.removed"

/* These change nothing there, and return like site_run(). names: to look up besides those of the site, or NULL. */
char *facts_gather(const Site *s, SiteHost *h, const Nodes *names, Bytes *ret);
char *facts_gather_state(SiteHost *h, Bytes *ret);
/* Appends to the state. */
void facts_gather_members(SiteHost *h, Bytes *state);
/* The groups, keys, settings and power devices. Without the file of "add --only-host", which is true of no other host. */
char *facts_gather_files(SiteHost *h, Bytes *ret);

/* These take empty facts, too. */
bool facts_have(Bytes facts, const char *key, const char *value);
/* The value of the index'th line with this key, or NULL. The caller frees it. */
char *facts_get(Bytes facts, const char *key, size_t index);
/* The first value of a key such as "peer:kvm2", or NULL. The caller frees it. */
char *facts_find(Bytes facts, const char *key_format, ...) _printf_(2, 3);
/* The value of "key"; empty if there is none. */
Bytes facts_key(Bytes facts);
/* The text of corosync.conf, or "". The caller frees it. */
char *facts_conf(Bytes facts);
