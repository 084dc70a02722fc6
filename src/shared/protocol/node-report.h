/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What an agent tells the host about its cluster before a monitor: docs/internals/fx2.md, section 10. No I/O. */

#include "protocol/extension.h"

#include <net/ethernet.h>

enum {
        NODE_REPORT_NODES_MAX = 32,
        NODE_REPORT_ENTRY_MAX = 1 + 2 * ETH_ALEN + EXTENSION_NODE_MAX + 1, /* bytes */
        NODE_REPORT_SIZE = NODE_REPORT_NODES_MAX * NODE_REPORT_ENTRY_MAX + 1, /* of the text, with its NUL */
};

/* The values are the letters on the wire. */
typedef enum NodeSign {
        NODE_SIGN_NEIGHBOR = 'n', /* ARP or neighbor discovery was answered, perhaps by a proxy */
        NODE_SIGN_DIRECT =
                'd', /* and a ping that no router would have forwarded, and the node is in the cluster */
        NODE_SIGN_SELF = 's', /* it is the agent's own node */
} NodeSign;

typedef struct ReportedNode {
        NodeSign sign;
        struct ether_addr mac; /* zero if the agent does not know its own */
        char name[EXTENSION_NODE_MAX + 1];
} ReportedNode;

typedef struct NodeReport {
        size_t n;
        ReportedNode nodes[NODE_REPORT_NODES_MAX];
} NodeReport;

/* True for 1 to EXTENSION_NODE_MAX characters of ASCII, without blanks or commas. */
bool node_report_takes_name(const char *name);

void node_report_format(const NodeReport *report, char ret[static NODE_REPORT_SIZE]);

/* Ends at the first entry that is incomplete or invalid. Skips an entry with an unknown letter, and the second of a node. */
NodeReport node_report_parse(const char *text);

bool mac_is_zero(const struct ether_addr *mac);
bool mac_equal(const struct ether_addr *a, const struct ether_addr *b);
