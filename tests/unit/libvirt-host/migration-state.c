/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Prints migration_state_read() for scripts: migration-state UUID. Appends "timed" if the stop time is known. */

#include <stdio.h>

#include "qemu/migration-state.h"

int main(int argc, char *argv[]) {
        static const char *const names[] = {
                [MIGRATION_UNKNOWN] = "unknown",
                [MIGRATION_OTHER_HOST] = "left",
                [MIGRATION_SPLIT_BRAIN] = "torn",
                [MIGRATION_STOPPED_HERE] = "ended",
        };
        uint64_t usec;
        MigrationState w;

        if (argc != 2)
                return EXIT_FAILURE;
        w = migration_state_read(argv[1], &usec);
        (void) printf("%s%s\n", names[w], usec > 0 ? " timed" : "");
        return EXIT_SUCCESS;
}
