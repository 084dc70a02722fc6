/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "connect" needs to know about a host, as lines of KEY=VALUE. A key may be repeated. Only programs that every release has are
 * needed there.
 *
 *   machine, hostname   its machine ID and hostname
 *   host-id             the ID by which its peers know it
 *   host-id:NODE        that of the machine which it knows under this node ID
 *   address             an address of its own, other than loopback and link-local ones
 *   looked-up           the name of a host, or a name that its corosync.conf has for an address
 *   resolves:NAME       an address that such a name has there
 *   has                 "fence-virt", "corosync"; else "apt-get" or "dnf" if that can install corosync;
 *                       "conf" for a corosync.conf, and "stock-conf" if that is the distribution's;
 *                       "unloaded-change" if corosync may not have loaded its files; "restart-dropin"
 *   conf                a line of corosync.conf
 *   key                 corosync's key, in base64
 *   loaded, member      a node ID in the list of the running corosync, and in its membership
 *   active, enabled     a unit
 *   other-backend       a file or setting that selects another backend
 *   invalid             an error in fence-virt's configuration
 *   file                only from facts_gather_files(): a path and its contents, both in base64, with a space between them
 */

#include "basic/names.h"
#include "setup/site.h"

#define CLUSTER_UNIT       "fence-virt-cluster.socket"
#define LISTENER_UNITS     SERIAL_SOCKET_UNIT " " VSOCK_SOCKET_UNIT " " TCP_SOCKET_UNIT " " MULTICAST_SOCKET_UNIT
#define RESTART_DROPIN_DIR "/etc/systemd/system/corosync.service.d"
#define RESTART_DROPIN     RESTART_DROPIN_DIR "/fence-virt.conf"
/* The directory of the keys belongs to that user, who could plant a symlink for root. */
#define AS_EXECUTOR "setpriv --reuid=" EXEC_USER " --regid=" EXEC_USER " --clear-groups "

/* A shell command that writes its input to a file in /etc/corosync, which appears complete or not at all. */
#define RECEIVE(umask, filter, path)                                                             \
        "mkdir -p /etc/corosync && umask " umask " && " filter " >" path ".new && test -s " path \
        ".new && sync " path ".new && mv " path ".new " path

/* The format of a refusal, for a path and two hosts. */
#define UNSAFE_RELOAD \
        "%s differs between %s and %s, so the reload of corosync could split them. Make it the same first."

/* These change nothing there, and return like site_run(). names: to look up besides those of the site, or NULL. */
char *facts_gather(const Site *s, SiteHost *h, const Nodes *names, Bytes *ret);
/* The groups, keys, settings and power devices. */
char *facts_gather_files(SiteHost *h, Bytes *ret);

/* These take empty facts, too. */
bool facts_have(Bytes facts, const char *key, const char *value);
/* The value of the index'th line with this key, or NULL. The caller frees it. */
char *facts_get(Bytes facts, const char *key, size_t index);
/* The value of "key"; empty if there is none. */
Bytes facts_key(Bytes facts);
/* The text of corosync.conf, or "". The caller frees it. */
char *facts_conf(Bytes facts);
/* True if the running corosync has a node list, and not that of these nodes. */
bool facts_have_other_nodes(Bytes facts, const Nodes *nodes);
