/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes what the hook and fenced-gate read, as root, from the executor and its workers. The input becomes each of these files. No name may
 * lead out of a directory, no enum may leave its range, and a record that is written back must read the same. */

#include "fuzz-file.h"
#include "gate/held-start.h"
#include "gate/inventory-text.h"
#include "gate/saved-image.h"
#include "gate/start-lock.h"
#include "state/files.h"

#define UUID "00000000-0000-4000-8000-000000000001"

static void put(StateDir dir, const char *name, const uint8_t *data, size_t size) {
        check(state_write_bytes(dir, name, &(FileContents){ .bytes = data, .size = size }, STATE_NO_SYNC) ==
                0);
}

static void check_record(const HeldStart *held) {
        check(held->kind > HELD_NONE && held->kind < _HELD_KIND_MAX && held->permit < _PERMIT_MAX);
        check(streq(held->uuid, UUID) && !strchr(held->name, '/') && !strchr(held->name, '\n'));
}

static void check_dropped(const DroppedStart *dropped, void *userdata) {
        check_record(&dropped->held);
}

static void fuzz_records(const uint8_t *data, size_t size) {
        put(DIR_HELD, UUID, data, size);
        put(DIR_REPORTS, UUID, data, size);
        put(DIR_DROPPED, UUID, data, size);
        const HeldStart held = held_read(UUID);
        check_record(&held);
        check(held.id != 0);
        (void) held_age(&held);
        dropped_each(check_dropped, NULL);

        const StartProgress progress = held_report_read(&held).progress;
        check(progress.stage < _START_STAGE_MAX && progress.cause < _START_CAUSE_MAX);
        /* Its assertions must hold for any record and report. */
        (void) start_decide(&held, &progress, &(StartFacts){ .now_usec = now_boottime() });

        check(held_add(&held) == 0);
        const HeldStart again = held_read(UUID);
        check(again.kind == held.kind && again.id == held.id && streq(again.name, held.name) &&
                again.permit == held.permit && again.permit_end_usec == held.permit_end_usec);
}

static void fuzz_locks(const uint8_t *data, size_t size) {
        put(DIR_INTENTS, UUID START_LOCK_SUFFIX, data, size);
        put(DIR_LEASES, UUID, (const uint8_t *) "5", 1);
        put(DIR_RENEWALS, UUID, data, size);
        (void) start_lock_is_held(UUID);
        check(start_lease_read(DIR_LEASES, UUID).expiry_usec >= 5);
}

static void fuzz_images(const uint8_t *data, size_t size) {
        _cleanup_(fence_list_done) FenceList list = {};
        char cause[DOUBT_CAUSE_SIZE];
        ImageJob job;

        put(DIR_IMAGE_JOBS, UUID, data, size);
        check(image_job_read(UUID, &job) && !strchr(job.name, '/'));

        put(DIR_GATE, GATE_FENCED, data, size);
        put(DIR_GATE, GATE_DOUBT, data, size);
        check(fence_list_read(GATE_FENCED, &list) && (list.text || list.all));
        (void) fence_list_has(&list, &(GateDomain){ UUID });
        (void) doubt_covers(UUID, 1);
        doubt_explain(cause);
        check(!strpbrk(cause, "\n\033"));

        check(fence_list_store(&list) == 0);
        _cleanup_listing_ StateListing times = state_list(DIR_FENCE_TIMES);
        for (const char *name; (name = state_next(&times));) {
                check(streq(name, "all") || name[strspn(name, "0123456789")] == '\0');
                check(state_remove(DIR_FENCE_TIMES, name) == 0);
        }
}

static void fuzz_inventory(const uint8_t *data, size_t size) {
        put(DIR_EXEC_RUN, PENDING_INVENTORY_NAME, data, size);
        check(!held_was_seen_elsewhere(UUID, "web") || memmem(data, size, UUID, strlen(UUID)) ||
                memmem(data, size, "web", 3));
        check(inventory_count_running(2) == -ENODATA ||
                memmem(data, size, INVENTORY_TRAILER, strlen(INVENTORY_TRAILER)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        (void) fuzz_directory();
        fuzz_records(data, size);
        fuzz_locks(data, size);
        fuzz_images(data, size);
        fuzz_inventory(data, size);
        return 0;
}
