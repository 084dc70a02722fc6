/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/stored-result.h"

StoredResult result_store(const WorkerEvent *result) {
        StoredResult stored = { .result = result->result,
                .power = result->power,
                .recorded = result->act.recorded,
                .migration = result->act.migration };

        COPY_STRING(stored.name, result->name);
        COPY_STRING(stored.uuid, result->uuid);
        COPY_STRING(stored.labels, result->labels);
        COPY_STRING(stored.proof, result->act.proof);
        COPY_STRING(stored.message, result->message);
        return stored;
}

WorkerEvent result_restore(const StoredResult *stored, uint64_t id) {
        WorkerEvent result = { .kind = WORKER_EVENT_RESULT,
                .job = WORKER_JOB_ACT,
                .id = id,
                .result = stored->result,
                .power = stored->power,
                .act = { .migration = stored->migration, .recorded = stored->recorded != 0 } };

        /* The file's strings may lack their terminator. */
        memcpy(result.name, stored->name, sizeof(result.name) - 1);
        memcpy(result.uuid, stored->uuid, sizeof(result.uuid) - 1);
        memcpy(result.labels, stored->labels, sizeof(result.labels) - 1);
        memcpy(result.act.proof, stored->proof, sizeof(result.act.proof) - 1);
        memcpy(result.message, stored->message, sizeof(result.message) - 1);
        return result;
}
