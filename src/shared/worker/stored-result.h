/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The result of an ACT in the files from which an operation is resumed, or a repeated request is answered. Those outlast an upgrade, so
 * this layout does not follow that of the messages. */

#include "ipc/worker-protocol.h"

typedef struct StoredResult {
        uint32_t reserved_1;
        WorkerResult result;
        uint64_t reserved_2;
        PowerState power;
        uint32_t reserved_3[2];
        uint32_t recorded;
        WorkerMigration migration;
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char labels[WORKER_LABELS_SIZE];
        char proof[WORKER_PROOF_SIZE];
        char message[WORKER_MESSAGE_SIZE];
} StoredResult;

StoredResult result_store(const WorkerEvent *result);
/* id: of the job that it answers. */
WorkerEvent result_restore(const StoredResult *stored, uint64_t id);
