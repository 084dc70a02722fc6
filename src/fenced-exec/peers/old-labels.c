/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/old-labels.h"
#include "labels.h"
#include "request/listing.h"

#include <stdio.h>

int old_labels_convert(const PeerQuery *query, WorkerEvent *result, WorkerRecord **records) {
        const WorkerRecord *old = *records;
        size_t n = 0;

        if (query->kind == WORKER_JOB_RESOLVE)
                labels_from_old_peer(result->labels);
        if (query->kind != WORKER_JOB_LIST || !query->labels || result->n_records == 0)
                return 0;
        size_t n_domains = list_count(old, result->n_records);
        if (n_domains > WORKER_DOMAINS_MAX)
                return -E2BIG;
        WorkerRecord *converted = calloc(2 * n_domains + 1, sizeof(*converted));
        if (!converted)
                return -ENOMEM;
        for (size_t i = 0; i < result->n_records; i++) {
                if (old[i].state == WORKER_STATE_LABELS)
                        continue;
                converted[n++] = old[i];
                WorkerRecord *labels = &converted[n++];
                labels->state = WORKER_STATE_LABELS;
                (void) snprintf(labels->name, LABELS_SIZE, "%.*s", LABELS_SIZE - 1,
                        list_labels_of(old, result->n_records, i));
                labels_from_old_peer(labels->name);
        }
        free(TAKE(*records, converted));
        result->n_records = (uint32_t) n;
        return 0;
}
