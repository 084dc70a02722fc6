/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/firewall/ruleset.h"

#include <json-c/json.h>

typedef struct NftablesVerdict {
        Passage passage;
        const char *family, *table,
                *chain; /* the base chain that decides, unless it is open. Borrowed from the document */
} NftablesVerdict;

/* document: the output of nft -j list ruleset. It skips the table of firewalld, and with skips_iptables that of iptables. */
NftablesVerdict nftables_judge(json_object *document, const GuestPacket *packet, bool skips_iptables);

/* family: as nft names it. */
bool nftables_is_chain_of_iptables(const char *family, const char *table, const char *chain);
#define NFTABLES_FIREWALLD_TABLE "firewalld"
