/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Writes and edits the corosync.conf of the clusters that "connect" makes. No I/O. The caller frees the results. */

#include "conf/corosync-conf.h"

/* Of the first address of each node. */
char *corosync_conf_new(const Nodes *nodes);

/* True if corosync_conf_new() has written it, and nobody has since added what depends on the nodes: further links, a quorum device or
 * numbers of votes. */
bool corosync_conf_is_editable(const char *conf);

/* Adds, changes and removes node sections until the file has these nodes, and sets two_node accordingly. All other lines stay. */
char *corosync_conf_set_nodes(const char *conf, const Nodes *wanted);
