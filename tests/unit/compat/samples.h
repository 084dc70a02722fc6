/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The values from which the releases wrote their files in tests/data/vectors/formats. */

#include "worker/stored-result.h"

#include <sys/socket.h>

#define SAMPLE_KEY       "0123456789abcdef0123456789abcdef"
#define SAMPLE_UUID(n)   "00000000-0000-4000-8000-00000000000" #n
#define SAMPLE_CLOCK_SEC 1000

/* Initializes an ID with 16 characters, without their NUL. */
#define ID_BYTES(s) \
        { FOUR_BYTES(s, 0), FOUR_BYTES(s, 4), FOUR_BYTES(s, 8), FOUR_BYTES(s, 12) }
#define FOUR_BYTES(s, i) (s)[i], (s)[(i) + 1], (s)[(i) + 2], (s)[(i) + 3]

/* Of kvm2 */
#define SAMPLE_SYSTEM_UUID "0a1b2c3d-4e5f-4061-8273-000000000012"
#define SAMPLE_ADDRESS     "10.77.0.12"

/* groups.d/web.conf */
#define SAMPLE_GROUP \
        "[Group]\nMembers=web1 " SAMPLE_UUID(2) " metadata:web db1\nSources=key:web 192.0.2.0/24\n"

static const FenceRequest sample_request = {
        .id = ID_BYTES("request-id-00001"),
        .idempotency_key = ID_BYTES("idempotency-key1"),
        .received_usec = 999000000,
        .action = ACTION_REBOOT,
        .exclusive = 1,
        .uuid = SAMPLE_UUID(1),
        .requester = { .transport = "tcp",
                .source = "192.0.2.1",
                .family = AF_INET,
                .address = { 192, 0, 2, 1 },
                .interface = 5,
                .cid = 6,
                .key = "web",
                .key_file = "web.next",
                .protocol = "fx2",
                .uuid = SAMPLE_UUID(2),
                .name = "web2",
                .labels = "a b",
                .port = "vnet1",
                .likely_uuid = SAMPLE_UUID(3),
                .unused = "none" },
};

static const WorkerEvent sample_result = {
        .job = WORKER_JOB_ACT,
        .result = WORKER_OFF_PROVEN,
        .power = POWER_OFF,
        .name = "web1",
        .uuid = SAMPLE_UUID(1),
        .labels = "a b",
        .act = { .migration = WORKER_MIGRATION_RECENT, .proof = "pidfd" },
        .message = "Größe",
};

/* The same in the vectors of stored results, which have a number in a reserved field. */
static inline StoredResult sample_stored_result(void) {
        StoredResult stored = result_store(&sample_result);

        stored.reserved_3[1] = 3;
        return stored;
}
