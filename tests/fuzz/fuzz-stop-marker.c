/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the hook's stop marker and the report of its state. No input can know the fingerprint of the hook, so none may
 * prove a stop. */

#include "fuzz-file.h"
#include "qemu/hook-state.h"
#include "qemu/migration-state.h"

#define UUID "00000000-0000-4000-8000-000000000001"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *script = strdup(fuzz_write("hooks/qemu.d/hook", "", 0));
        uint64_t usec;

        check(script);
        fuzz_write_state(DIR_HOOK_RUN, HOOK_REPORT_NAME, data, size);
        HookReport hook = hook_report_read(DIR_HOOK_RUN);
        check(hook.state != HOOK_ACTIVE ||
                (size > strlen("active") && memcmp(data, "active", strlen("active")) == 0));

        hook.state = HOOK_ACTIVE;
        check(hook_fingerprint(script, hook.fingerprint) == 0 &&
                hook_report_write(DIR_HOOK_RUN, &hook) == 0);
        fuzz_write_state(DIR_STOPPED, UUID, data, size);
        check(migration_state_read(UUID, &usec) == MIGRATION_UNKNOWN && usec == 0);
        return 0;
}
