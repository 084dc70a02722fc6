/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the node of each host in the site that exists, and makes the node list of the site that is wanted. No I/O. */

#include "setup/connect-model.h"

/* Sets the plan's nodes and conf, and each host's listed, is_established, is_source, before, is_known and node. Returns NULL, or an error message that
 * the caller frees. */
char *connect_nodes_make(ConnectPlan *p);

/* The host that a node in the list of `lister` stands for, or NULL. */
const ConnectHost *connect_node_owner(const ConnectPlan *p, const ConnectHost *lister, const Node *node);
/* A node that is to stay although no host of the plan is it, or NULL. */
const Node *connect_find_unnamed(const ConnectPlan *p);
/* True if the host's corosync.conf lacks the nodes that are wanted. */
bool connect_list_differs(const ConnectPlan *p, const ConnectHost *h);
/* The address that corosync on that host takes for the text of a ringX_addr. NULL if there is none. The caller frees it. */
char *connect_look_up(const ConnectPlan *p, const ConnectHost *h, const char *text);
