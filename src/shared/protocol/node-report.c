/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "protocol/node-report.h"

#include <assert.h>
#include <stdio.h>

enum { NAME_AT = 1 + 2 * ETH_ALEN };

static const char *const ends[] = {
        [REPORT_END_NONE] = "", [REPORT_END_FENCING] = ".", [REPORT_END_NO_FENCING] = "!"
};

bool mac_equal(const struct ether_addr *a, const struct ether_addr *b) {
        return memcmp(a, b, sizeof(*a)) == 0;
}

bool mac_is_zero(const struct ether_addr *mac) {
        return mac_equal(mac, &(struct ether_addr){});
}

bool node_report_takes_name(const char *name) {
        for (const char *p = name; *p; p++)
                if (*p <= ' ' || *p > '~' || *p == ',')
                        return false;
        return name[0] && strlen(name) <= EXTENSION_NODE_MAX;
}

/* The Nth capital stands for N * N seconds. */
static char letter_of(const ReportedNode *node) {
        unsigned n = 1;

        assert(node->age_sec <= NODE_REPORT_AGE_MAX);
        while (n * n < node->age_sec)
                n++;
        if (node->sign == NODE_SIGN_MEMBER)
                return (char) ('A' + n - 1);
        return node->sign == NODE_SIGN_SELF ? 's' : 'l';
}

static bool take_letter(char letter, ReportedNode *node) {
        unsigned n = letter >= 'A' && letter <= 'Z' ? (unsigned) (letter - 'A') + 1 : 0;

        node->sign = letter == 's' ? NODE_SIGN_SELF : n > 0 ? NODE_SIGN_MEMBER : NODE_SIGN_NONE;
        node->age_sec = n * n;
        return node->sign != NODE_SIGN_NONE || letter == 'l';
}

void node_report_format(const NodeReport *report, char ret[static NODE_REPORT_SIZE]) {
        size_t n = 0;

        assert(report->n <= NODE_REPORT_NODES_MAX);
        for (const ReportedNode *node = report->nodes; node < report->nodes + report->n; node++) {
                const uint8_t *mac = node->mac.ether_addr_octet;

                assert(node_report_takes_name(node->name));
                n += (size_t) snprintf(ret + n, NODE_REPORT_SIZE - n, "%c%02x%02x%02x%02x%02x%02x%s,",
                        letter_of(node), mac[0], mac[1], mac[2], mac[3], mac[4], mac[5], node->name);
        }
        (void) snprintf(ret + n, NODE_REPORT_SIZE - n, "%s", ends[report->end]);
}

static bool parse_entry(const char *entry, size_t size, ReportedNode *ret) {
        ReportedNode node = {};

        if (size <= NAME_AT || size >= NODE_REPORT_ENTRY_MAX ||
                !extension_decode_hex(entry + 1, node.mac.ether_addr_octet, ETH_ALEN))
                return false;
        memcpy(node.name, entry + NAME_AT, size - NAME_AT);
        if (!node_report_takes_name(node.name))
                return false;
        *ret = node;
        return true;
}

bool node_report_has(const NodeReport *report, const char *node) {
        for (size_t i = 0; i < report->n; i++)
                if (strcasecmp(report->nodes[i].name, node) == 0)
                        return true;
        return false;
}

NodeReport node_report_parse(const char *text) {
        NodeReport report = {};
        ReportedNode node;

        for (const char *end; report.n < NODE_REPORT_NODES_MAX && (end = strchr(text, ',')) &&
                              parse_entry(text, (size_t) (end - text), &node);
                text = end + 1)
                if (take_letter(*text, &node) && !node_report_has(&report, node.name))
                        report.nodes[report.n++] = node;
        report.end = (ReportEnd) find_word(ends, ELEMENTSOF(ends), text, REPORT_END_NONE);
        return report;
}
