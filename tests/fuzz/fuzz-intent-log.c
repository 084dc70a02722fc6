/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the record of an operation in progress. Its enumerations are in range, and its strings are terminated. */

#include "fuzz-file.h"
#include "worker/intent-log.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, fuzz_write("record", data, size), 0);
        IntentRecord b;

        check(fd >= 0);
        intent_log_read(fd, &b);
        check(b.phase <= INTENT_COMPLETED && b.request.action < _ACTION_MAX);
        check(memchr(b.uri, 0, sizeof(b.uri)) && memchr(b.labels, 0, sizeof(b.labels)) &&
                memchr(b.proof, 0, sizeof(b.proof)));
        check(memchr(b.request.uuid, 0, sizeof(b.request.uuid)) &&
                memchr(b.request.name, 0, sizeof(b.request.name)));
        check(size >= sizeof(b) || (b.phase == INTENT_NONE && b.dead_usec == 0));
        return 0;
}
