/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/intent-log.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "state/files.h"

/* The file may be truncated, or from another version. Checks that its strings are terminated. */
static bool is_valid(const IntentRecord *record, ssize_t size) {
        const FenceRequest *request = &record->request;

        return size == sizeof(*record) &&
               memcmp(record->version, INTENT_LOG_VERSION, sizeof(INTENT_LOG_VERSION)) == 0 &&
               record->phase <= INTENT_COMPLETED && request->action < _ACTION_MAX &&
               memchr(record->uri, '\0', sizeof(record->uri)) &&
               memchr(request->uuid, '\0', sizeof(request->uuid)) &&
               memchr(request->name, '\0', sizeof(request->name)) &&
               memchr(record->labels, '\0', sizeof(record->labels)) &&
               memchr(record->proof, '\0', sizeof(record->proof));
}

void intent_log_read(int fd, IntentRecord *ret) {
        IntentRecord record = {};

        *ret = is_valid(&record, pread(fd, &record, sizeof(record), 0)) ? record : (IntentRecord){};
}

void intent_log_peek(const char *uuid, IntentRecord *ret) {
        _cleanup_close_ int fd = wire_is_uuid(uuid) ? state_open(DIR_INTENTS, uuid, O_RDONLY) : -1;

        intent_log_read(fd, ret);
}

bool intent_log_is_killing_for(const char *uuid, const FenceRequest *request) {
        IntentRecord record;

        intent_log_peek(uuid, &record);
        return record.phase == INTENT_KILL &&
               memcmp(record.request.idempotency_key, request->idempotency_key,
                       sizeof(request->idempotency_key)) == 0;
}

RequesterState intent_log_requester_state(const FenceRequest *request) {
        const char *uuid = requester_uuid(&request->requester);
        IntentRecord record;

        if (uuid_equal(uuid, request->uuid))
                return REQUESTER_ALIVE;
        intent_log_peek(uuid, &record);
        return record.dead_usec > request->received_usec ? REQUESTER_FENCED
               : record.phase == INTENT_KILL             ? REQUESTER_BEING_FENCED
                                                         : REQUESTER_ALIVE;
}

/* Change this whenever CompletedRequest changes. Files of other versions are ignored. */
#define COMPLETED_REQUEST_VERSION "fence-virt 1"

/* Goes by the files' times, so that no file has to be read. A step of the clock can only cost a repetition. */
static void remove_expired(StateDir dir) {
        _cleanup_listing_ StateListing listing = state_list(dir);
        uint64_t now = clock_usec(CLOCK_REALTIME);
        struct stat st;

        for (const char *name; (name = state_next(&listing));)
                if (state_stat(dir, name, &st) >= 0 && S_ISREG(st.st_mode) &&
                        timespec_usec(&st.st_mtim) + 2 * REPEAT_USEC < now)
                        (void) state_remove(dir, name);
}

void completed_request_write(
        StateDir dir, const FenceRequest *request, const WorkerEvent *result, bool is_final) {
        CompletedRequest completed = { COMPLETED_REQUEST_VERSION, now_boottime(), .is_final = is_final,
                .result = result_store(result) };
        char name[AUDIT_ID_SIZE];

        memcpy(completed.id, request->id, sizeof(completed.id));
        memcpy(completed.backend, request->backend, sizeof(completed.backend));
        memcpy(completed.result.name, request->name, sizeof(completed.result.name));
        memcpy(completed.result.uuid, request->uuid, sizeof(completed.result.uuid));
        if (dir == DIR_NONE)
                return;
        remove_expired(dir);
        audit_id_text(request->idempotency_key, name);
        _cleanup_close_ int fd = state_open(dir, name, O_WRONLY | O_CREAT);
        if (fd < 0 || write_all(fd, &completed, sizeof(completed)) < 0)
                log_warning("Cannot write %s/%s. A repetition of the request may fail, or fence %s again.",
                        state_dir_path(dir), name, request->name);
}

static bool is_terminated(const char *text, size_t size) {
        return memchr(text, '\0', size);
}

static bool completed_request_is_valid(const CompletedRequest *completed) {
        const StoredResult *result = &completed->result;

        return memcmp(completed->version, COMPLETED_REQUEST_VERSION, sizeof(COMPLETED_REQUEST_VERSION)) ==
                       0 &&
               result->migration < _WORKER_MIGRATION_MAX &&
               is_terminated(completed->backend, sizeof(completed->backend)) &&
               is_terminated(result->name, sizeof(result->name)) &&
               is_terminated(result->uuid, sizeof(result->uuid)) &&
               is_terminated(result->labels, sizeof(result->labels)) &&
               is_terminated(result->proof, sizeof(result->proof));
}

bool completed_request_find(StateDir dir, const FenceRequest *request, CompletedRequest *ret) {
        char name[AUDIT_ID_SIZE];
        CompletedRequest completed;

        audit_id_text(request->idempotency_key, name);
        if (state_read_bytes(dir, name, &completed, sizeof(completed)) != sizeof(completed) ||
                !completed_request_is_valid(&completed) ||
                !fence_request_repeats(request, request->idempotency_key, completed.usec))
                return false;
        *ret = completed;
        return true;
}
