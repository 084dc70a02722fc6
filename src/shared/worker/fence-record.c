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

void fence_record_complete(const char *directory, Job *j, bool ran, const char *proof,
        bool (*start)(void *state, Job *j), void *state) {
        char why[WORKER_MESSAGE_SIZE];

        fence_record_write(directory, &j->request.request);
        job_succeed(j, ran ? WORKER_OFF_PROVEN : WORKER_ALREADY_OFF, proof);
        if (!ran || j->request.request.action != ACTION_REBOOT)
                return;
        if (!job_may_start_again(j)) {
                job_set_message(j, "Not restarted: another request wants it off");
                return;
        }
        if (start(state, j)) {
                job_succeed(j, WORKER_REBOOTED, proof);
                return;
        }
        memcpy(why, j->result.message, sizeof(why));
        job_succeed(j, WORKER_OFF_START_FAILED, proof);
        job_set_message(j, "Powered off, but failed to restart: %s", why);
}
