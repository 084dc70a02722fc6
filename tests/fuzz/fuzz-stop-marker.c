/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the hook's stop marker. No input can know the fingerprint of the hook, so none may prove a stop. */

#include "fuzz-file.h"
#include "migration-state.h"

#define UUID "00000000-0000-4000-8000-000000000001"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *script = strdup(fuzz_write("hooks/qemu.d/hook", "", 0));
        const MarkerPaths paths = { fuzz_directory(), fuzz_directory(), script };
        uint64_t usec;

        check(script);
        (void) fuzz_write("ended/" UUID, data, size);
        check(migration_state_read(&paths, UUID, &usec) == MIGRATION_UNKNOWN && usec == 0);
        return 0;
}
