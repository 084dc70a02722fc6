/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-proofs.h"

#include "basic/file-io.h"
#include "journal/history-record.h"
#include "state/files.h"

#include <stdio.h>
#include <sys/stat.h>

enum { UUID_LENGTH = 36 };

static bool is_canonical_uuid(const char *uuid) {
        return strlen(uuid) == UUID_LENGTH && strspn(uuid, "0123456789abcdef-") == UUID_LENGTH;
}

uint64_t history_time_of_proof(const char *uuid) {
        struct stat st;

        if (!is_canonical_uuid(uuid) || state_stat(DIR_CTL_STATE, uuid, &st) < 0 || st.st_size == 0)
                return 0;
        return (uint64_t) st.st_mtime * USEC_PER_SEC;
}

int history_add_proof(const char *uuid, const char *requester) {
        char line[32 + HISTORY_FIELD_SIZE];

        if (!is_canonical_uuid(uuid))
                return -EINVAL;
        _cleanup_close_ int fd = state_open(DIR_CTL_STATE, uuid, O_WRONLY | O_CREAT | O_APPEND);
        if (fd < 0)
                return fd;
        (void) snprintf(
                line, sizeof(line), "%lld %.*s\n", (long long) time(NULL), HISTORY_FIELD_SIZE, requester);
        return write_all(fd, line, strlen(line));
}
