/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/node-disputes.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/names.h"
#include "state/files.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

enum { MARKER_NAME_SIZE = 64 };

/* False if this host cannot translate the node, and so refuses it anyway. */
static bool name_marker(
        const Policy *policy, uint32_t peer, const NodeClaim *claim, char ret[static MARKER_NAME_SIZE]) {
        const NodeNames names = node_names_for(policy, &claim->requester);
        char node[sizeof(claim->node)] = "";
        NodeTarget target;

        for (size_t i = 0; claim->node[i]; i++)
                node[i] = (char) tolower((unsigned char) claim->node[i]);
        if (!node_find_target(&names, node, &target, &(Reason){}))
                return false;
        (void) snprintf(ret, MARKER_NAME_SIZE, "%" PRIu32 "-%" PRIx64 "-%" PRIx64, peer,
                hash64_add(HASH64_INIT, node), hash64_add(HASH64_INIT, target.text));
        return true;
}

bool node_dispute_exists(const Policy *policy, uint32_t peer, const NodeClaim *claim) {
        char name[MARKER_NAME_SIZE];

        return name_marker(policy, peer, claim, name) && state_exists(DIR_DISPUTES, name);
}

void node_dispute_set(const Policy *policy, uint32_t peer, const NodeClaim *claim, bool is_disputed) {
        char name[MARKER_NAME_SIZE];

        if (!name_marker(policy, peer, claim, name))
                return;
        int r = is_disputed ? state_touch(DIR_DISPUTES, name, 0) : state_remove(DIR_DISPUTES, name);
        if (r < 0)
                log_warning_errno(r, "Failed to write to " NODE_DISPUTES_DIR ": %m");
}
