/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Stored, queued and listed fences, and doubts, still decide about managed save images. */

#include "gate-files.h"
#include "golden-tree.h"

#include "gate/gate.h"

static const InstalledPath installed_paths[] = { { DIR_REPORTS }, { DIR_RESUMING }, { DIR_FENCE_TIMES },
        { DIR_FENCE_TIMES_RUN }, { DIR_IMAGE_JOBS }, { DIR_GATE, GATE_DOUBT }, { DIR_DEPARTED },
        { DIR_RENEWALS }, { DIR_INTENTS }, { DIR_CHANGE_RUN }, { DIR_NONE, VERDICT_SOCKET_PATH } };

/* Of the UUIDs of web1 and web3 */
#define HASH_1 "3480239522"
#define HASH_3 "3446684284"

static void set_up_images(void) {
        set_up();
        scratch_mkdir(GATE_DIR);
        scratch_mkdir(IMAGE_QUEUE_DIR);
        scratch_mkdir(LIBVIRT_SAVE_DIR);
}

TestSuite(fences, .init = set_up_images, .fini = scratch_tear_down);

static ImageState state_if_saved_at(const GateDomain *domain, time_t sec) {
        scratch_write_text(LIBVIRT_SAVE_DIR "/guest.save", "memory");
        golden_set_time(LIBVIRT_SAVE_DIR "/guest.save", sec);
        return image_state("guest", domain);
}

static void expect_until(const GateDomain *domain, time_t sec, ImageState want) {
        cr_expect_eq(state_if_saved_at(domain, sec), want, "%s", domain->uuid);
        cr_expect_eq(state_if_saved_at(domain, sec + 1), IMAGE_CURRENT, "%s", domain->uuid);
}

Test(fences, the_files_keep_their_names) {
        golden_expect_paths("paths/images", installed_paths, ELEMENTSOF(installed_paths));
}

Test(fences, their_times_are_stored_the_same_way) {
        cr_assert_eq(fence_time_store(web1.uuid, 900 * USEC_PER_SEC), 0);
        cr_assert_eq(fence_list_store(&(FenceList){ .all = true, .usec = 800 * USEC_PER_SEC }), 0);
        cr_assert_eq(rename(HOOK_STATE_DIR, "away"), 0);
        scratch_write_text(HOOK_STATE_DIR, "no directory");
        cr_assert_eq(fence_time_store(web3.uuid, 950 * USEC_PER_SEC), 0);
        cr_assert_eq(unlink(HOOK_STATE_DIR), 0);
        cr_assert_eq(rename("away", HOOK_STATE_DIR), 0);

        golden_expect_tree("fence-times", ".");
        golden_expect_time("hook-lib/fenced/all", 800);
        golden_expect_time("hook-lib/fenced/" HASH_1, 900);
        golden_expect_time("hook-run/fenced/" HASH_3, 950);
}

Test(fences, a_stored_time_applies_to_earlier_images) {
        golden_install_tree("fence-times", ".");
        golden_set_time("hook-lib/fenced/all", 800);
        golden_set_time("hook-lib/fenced/" HASH_1, 900);
        golden_set_time("hook-run/fenced/" HASH_3, 950);

        expect_until(&web1, 900, IMAGE_OUTDATED);
        expect_until(&web2, 800, IMAGE_IN_DOUBT);
        expect_until(&web3, 950, IMAGE_OUTDATED);
}

/* test-text-state.c writes it. */
Test(fences, those_that_a_peer_has_owed_are_as_old_as_the_doubt) {
        golden_install("gate/fenced-before", GATE_DIR "/" GATE_FENCED);
        expect_until(&web1, 900, IMAGE_OUTDATED);
        cr_expect_eq(state_if_saved_at(&web2, 900), IMAGE_CURRENT);
}

Test(fences, a_doubt_keeps_its_beginning_and_its_hosts) {
        char cause[DOUBT_CAUSE_SIZE];

        scratch_write_text(GATE_DIR "/" GATE_DOUBT, "900000000 ");
        cr_assert_eq(doubt_write(DIR_GATE, "kvm2"), 0);
        golden_expect_file("gate/doubt", GATE_DIR "/" GATE_DOUBT);
        cr_assert_eq(unlink(GATE_DIR "/" GATE_DOUBT), 0);
        cr_assert_eq(doubt_write(DIR_GATE, NULL), 0);
        golden_expect_file("gate/doubt-new", GATE_DIR "/" GATE_DOUBT);

        golden_install("gate/doubt", GATE_DIR "/" GATE_DOUBT);
        expect_until(&web1, 900, IMAGE_IN_DOUBT);
        doubt_explain(cause);
        cr_expect(starts_with(cause, "kvm2 "), "%s", cause);
        golden_install("gate/doubt-new", GATE_DIR "/" GATE_DOUBT);
        cr_expect_eq(doubt_began(DIR_GATE), SAMPLE_CLOCK_SEC * USEC_PER_SEC);
}

static const struct {
        const char *file;
        ImageJob job;
} queued[] = {
        { SAMPLE_UUID(1), { IMAGE_JOB_FENCED, SAMPLE_UUID(1), "web1" } },
        { SAMPLE_UUID(3), { IMAGE_JOB_DISCARD, SAMPLE_UUID(3), "web3" } },
};

Test(fences, image_jobs_are_queued_the_same_way) {
        ImageJob failed;

        for (size_t i = 0; i < ELEMENTSOF(queued); i++)
                cr_assert_eq(image_job_add(queued[i].job.kind, queued[i].job.uuid, queued[i].job.name), 0);
        cr_assert_eq(image_job_add(IMAGE_JOB_FENCED, SAMPLE_UUID(4), "web4"), 0);
        cr_assert(image_job_read(SAMPLE_UUID(4), &failed));
        image_job_finish(&failed, false);
        golden_expect_tree("image-jobs", IMAGE_QUEUE_DIR);
}

Test(fences, queued_image_jobs_are_read_and_count_at_once) {
        ImageJob job;

        golden_install_tree("image-jobs", IMAGE_QUEUE_DIR);
        for (size_t i = 0; i < ELEMENTSOF(queued); i++) {
                const ImageJob *want = &queued[i].job;

                golden_set_time(golden_join(IMAGE_QUEUE_DIR, queued[i].file).text, 900);
                cr_assert(image_job_read(queued[i].file, &job), "%s", want->name);
                cr_expect(job.kind == want->kind && job.usec == 900 * USEC_PER_SEC, "%s", want->name);
                cr_expect_str_eq(job.uuid, want->uuid);
                cr_expect_str_eq(job.name, want->name);
                cr_expect_eq(image_job_result(want->uuid), -EINPROGRESS);
        }
        cr_expect_not(image_job_read("." SAMPLE_UUID(4), &job));
        cr_expect_eq(image_job_result(SAMPLE_UUID(4)), -EIO);

        expect_until(&web1, 900, IMAGE_OUTDATED);
        cr_expect_eq(state_if_saved_at(&web2, 900), IMAGE_CURRENT);
        cr_expect_eq(state_if_saved_at(&web3, 900), IMAGE_OUTDATED);
}
