/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What an agent tells the host about its cluster before a monitor: docs/internals/fx2.md, section 10. No I/O. */

#include "protocol/extension.h"

#include <net/ethernet.h>

enum {
        NODE_REPORT_NODES_MAX = 32,
        NODE_REPORT_ENTRY_MAX = 1 + 2 * ETH_ALEN + EXTENSION_NODE_MAX + 1, /* bytes */
        NODE_REPORT_SIZE = NODE_REPORT_NODES_MAX * NODE_REPORT_ENTRY_MAX + 2, /* with its end mark and NUL */
};

typedef enum NodeSign {
        NODE_SIGN_NONE = 0, /* it is only in the list of nodes */
        NODE_SIGN_MEMBER, /* the agent's corosync has heard it */
        NODE_SIGN_SELF, /* it is the agent's own node */
} NodeSign;

enum { NODE_REPORT_AGE_MAX = 26 * 26 }; /* seconds */

typedef struct ReportedNode {
        NodeSign sign;
        struct ether_addr mac; /* zero if the agent does not know it */
        unsigned age_sec; /* it was alive at most this long before the report. The text rounds it up */
        char name[EXTENSION_NODE_MAX + 1];
} ReportedNode;

typedef enum ReportEnd {
        REPORT_END_NONE = 0, /* nodes may be missing: it was cut short, or is from the agent of 0.9.0 */
        REPORT_END_FENCING,
        REPORT_END_NO_FENCING, /* the cluster has stonith-enabled=false */
} ReportEnd;

typedef struct NodeReport {
        size_t n;
        ReportedNode nodes[NODE_REPORT_NODES_MAX];
        ReportEnd end;
} NodeReport;

/* True for 1 to EXTENSION_NODE_MAX characters of ASCII, without blanks or commas. */
bool node_report_takes_name(const char *name);

void node_report_format(const NodeReport *report, char ret[static NODE_REPORT_SIZE]);

/* Ends at the first entry that is incomplete or invalid. Skips an entry with an unknown letter, and the second of a node. */
NodeReport node_report_parse(const char *text);

[[nodiscard]] bool node_report_has(const NodeReport *report, const char *node);

bool mac_is_zero(const struct ether_addr *mac);
bool mac_equal(const struct ether_addr *a, const struct ether_addr *b);
