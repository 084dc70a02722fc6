/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the saved replay cache. The executor starts with any file, and keeps only entries that the file contains. */

#include "fuzz-file.h"
#include "identity/replay.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(replay_freep) Replay *r = NULL;

        fuzz_write_state(DIR_EXEC_STATE, REPLAY_NAME, data, size);
        check(replay_open(DIR_NONE, DIR_EXEC_STATE, &r) == 0);
        const ReplayRing *ring = replay_ring(r);
        size_t n = replay_ring_size(ring) * REPLAY_DIGEST_SIZE, start = offsetof(ReplayRing, digests);
        check(replay_ring_is_valid(ring));
        check(n == 0 || (start + n < size && memcmp(ring->digests, data + start, n) == 0));
        return 0;
}
