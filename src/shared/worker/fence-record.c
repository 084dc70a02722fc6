/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "fence-record.h"
#include "log.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

static int open_record(const char *directory, const FenceRequest *request, int flags) {
        char path[256];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, request->uuid);
        return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

void fence_record_write(const char *directory, const FenceRequest *request) {
        _cleanup_close_ int fd = open_record(directory, request, O_WRONLY | O_CREAT);
        FenceRecord k = { .dead_usec = now_boottime() };

        memcpy(k.id, request->id, sizeof(k.id));
        memcpy(k.idempotency_key, request->idempotency_key, sizeof(k.idempotency_key));
        if (fd < 0 || pwrite(fd, &k, sizeof(k), 0) != sizeof(k))
                log_warning("Cannot write to %s. A repeated request would fence %s again", directory,
                        request->uuid);
}

bool fence_record_find(const char *directory, const FenceRequest *request, FenceRecord *ret) {
        _cleanup_close_ int fd = open_record(directory, request, O_RDONLY);
        FenceRecord k;

        if (fd < 0 || pread(fd, &k, sizeof(k), 0) != sizeof(k))
                return false;
        *ret = k;
        return k.dead_usec > request->received_usec ||
               fence_request_repeats(request, k.idempotency_key, k.dead_usec);
}

bool fence_record_satisfies(const char *directory, Job *j, const char *proof) {
        char id[AUDIT_ID_SIZE];
        FenceRecord k;

        if (!fence_record_find(directory, &j->request.request, &k))
                return false;
        audit_id_text(k.id, id);
        job_succeed(j, WORKER_ALREADY_FENCED, proof);
        job_set_message(j, "Already killed for the request %s", id);
        return true;
}
