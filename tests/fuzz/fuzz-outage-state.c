/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the state file of fenced-outage. Only a file of the current ring is restored, with a valid number of nodes. */

#include "fuzz-file.h"
#include "state-file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        State file = {};

        fuzz_write_state(DIR_OUTAGE, "state", data, size);
        if (size > 0)
                memcpy(&file, data, size < sizeof(file) ? size : sizeof(file));
        State same = { .ring_node = file.ring_node, .history.ring = file.history.ring }, other = same;
        other.history.ring++;
        state_restore(&same);
        state_restore(&other);
        check(same.history.n <= HISTORY_NODES_MAX && other.history.n == 0);
        check(same.history.n == 0 || (size >= sizeof(file) && file.version == STATE_VERSION) ||
                (size >= offsetof(State, sbd) && file.version == 2));
        return 0;
}
