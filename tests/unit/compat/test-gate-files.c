/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The files that the hook and fenced-gate read. They do so from the moment when a new package is unpacked. */

#include "gate/gate.h"
#include "gate/held-start.h"
#include "gate/saved-image.h"
#include "golden.h"

#include "../../../src/fenced-gate/verbs.h"
#include "gate/start-lock.h"
#include "hook.h"
#include "qemu/change.h"
#include "qemu/domain-files.h"
#include "qemu/hook-state.h"

static const InstalledPath installed_paths[] = { { DIR_EXEC_STATE, GATE_FENCEABLE }, { DIR_GATE, GATE_OPEN },
        { DIR_GATE, GATE_PERMIT }, { DIR_GATE, GATE_REASON }, { DIR_HELD }, { DIR_STARTING },
        { DIR_HOOK_RUN, HOOK_CALLED_NAME } };

static const InstalledPath paths_of_the_hook[] = { { DIR_EXEC_STATE, GATE_DECLARATION },
        { DIR_GATE, GATE_FENCED }, { DIR_HELD_STORED }, { DIR_OUTDATED }, { DIR_HOOK_RUN, "booted" },
        { DIR_LEASES }, { DIR_HOOK_RUN, GATE_GUESTS }, { DIR_HOOK_RUN, HOOK_REPORT_NAME },
        { DIR_EXEC_RUN, "starting" }, { DIR_COMPLETED }, { DIR_EXEC_RUN, POLKIT_UNUSABLE_NAME },
        { DIR_ROOT_ACCEPTED } };

#include "gate-files.h"

/* libvirt's test driver has one domain, and no files. */
#define virConnectOpen(uri)                       (libvirt_answers ? virConnectOpen("test:///default") : NULL)
#define virDomainLookupByName(connection, name)   virDomainLookupByName(connection, "test")
#define virDomainManagedSaveRemove(domain, flags) unlink(image)
static bool libvirt_answers = true;
#include "../../../src/fenced-gate/images.c" /* NOLINT(bugprone-suspicious-include) */
#include "../../../src/fenced-gate/open.c" /* NOLINT(bugprone-suspicious-include) */
#include "../../../src/libvirt-host/gate/saved-image.c" /* NOLINT(bugprone-suspicious-include) */

#define XML(uuid, labels)                                                                     \
        "<domain><uuid>" uuid "</uuid><metadata><f:labels xmlns:f='" METADATA_URI "'>" labels \
        "</f:labels></metadata></domain>"

TestSuite(gate, .init = set_up, .fini = scratch_tear_down);

Test(gate, the_files_keep_their_names) {
        golden_expect_paths("paths/gate", installed_paths, ELEMENTSOF(installed_paths));
}

Test(gate, the_same_domains_are_fenceable) {
        static const struct {
                const char *file, *name, *xml;
                bool want;
        } rows[] = {
                { "fenceable/listed", "web1", XML(SAMPLE_UUID(1), ""), true },
                { "fenceable/listed", "other", XML(SAMPLE_UUID(2), ""), true },
                { "fenceable/listed", "other", XML(SAMPLE_UUID(3), "a web"), true },
                { "fenceable/listed", "other", XML(SAMPLE_UUID(3), "a"), false },
                { "fenceable/listed", "db1", XML(SAMPLE_UUID(3), ""), false },
                { "fenceable/listed", "web1", XML(SAMPLE_UUID(1), "holy"), false },
                { "fenceable/all", "other", XML(SAMPLE_UUID(3), ""), true },
                { "fenceable/all", "db1", XML(SAMPLE_UUID(3), ""), false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(gate_done) Gate gate = {};
                char text[512] = "";

                (void) golden_read(rows[i].file, text, sizeof(text));
                cr_assert_eq(policy_parse_fenceable(text, &gate.old_list), 0);
                cr_expect_eq(gate_match(&gate, rows[i].name, rows[i].xml, strlen(rows[i].xml)).fenceable,
                        rows[i].want, "row %zu", i);
        }
}

/* offset_sec: from now, by the clock of the file system. */
static void save_at(const char *image, time_t offset_sec) {
        struct stat st;

        (void) mkdir(LIBVIRT_SAVE_DIR, 0700);
        scratch_write_text(image, "memory");
        cr_assert_eq(stat(image, &st), 0);
        st.st_mtim.tv_sec += offset_sec;
        cr_assert_eq(utimensat(AT_FDCWD, image, (const struct timespec[]){ st.st_mtim, st.st_mtim }, 0), 0);
}

static void save_all(void) {
        scratch_mkdir(GATE_DIR);
        scratch_mkdir(LIBVIRT_DEFINITION_DIR);
        scratch_write_text(LIBVIRT_DEFINITION_DIR "/web1.xml", XML(SAMPLE_UUID(1), ""));
        scratch_write_text(LIBVIRT_DEFINITION_DIR "/web2.xml", XML(SAMPLE_UUID(2), ""));
        save_at(LIBVIRT_SAVE_DIR "/web1.save", -1);
        save_at(LIBVIRT_SAVE_DIR "/web2.save", -1);
        save_at(LIBVIRT_SAVE_DIR "/web3.save", -1);
}

static void open_with(const char *fenced) {
        save_all();
        golden_install(fenced, GATE_DIR "/" GATE_FENCED);
        scratch_write_text(GATE_DIR "/" GATE_PERMIT, "");
        cr_assert_eq(gate_open(false), 0);
        cr_expect_eq(access(GATE_DIR "/" GATE_OPEN, F_OK), 0);
}

Test(gate, a_fence_of_all_domains_puts_all_images_in_doubt) {
        open_with("gate/fenced-all");
        cr_expect_eq(image_state("web1", &web1), IMAGE_IN_DOUBT);
        cr_expect_eq(image_state("web2", &web2), IMAGE_IN_DOUBT);
        cr_expect_eq(image_state("web2", &(GateDomain){ SAMPLE_UUID(2) }), IMAGE_CURRENT,
                "unless it cannot be fenced");
}

Test(gate, an_image_that_stays_is_marked_until_it_is_gone) {
        libvirt_answers = false;
        open_with("gate/fenced");
        cr_expect_eq(image_state("web1", &web1), IMAGE_OUTDATED);
        cr_expect_eq(image_state("web2", &web2), IMAGE_CURRENT);
        cr_expect_not(images_retry_all());
        libvirt_answers = true;
        cr_expect(images_retry_all());
        cr_expect_eq(image_state("web1", &web1), IMAGE_NONE);
        cr_expect_eq(access(LIBVIRT_SAVE_DIR "/web1.fenced", F_OK), 0);
        cr_expect_lt(access(HOOK_STATE_DIR "/outdated/web1.save", F_OK), 0);
}

Test(gate, a_fence_applies_to_an_older_image_whenever_it_appears_but_not_to_a_later_one) {
        open_with("gate/fenced");
        save_at(LIBVIRT_SAVE_DIR "/web1.save", -60);
        cr_expect_eq(image_state("web1", &web1), IMAGE_OUTDATED);

        uint64_t earlier_usec = state_time(DIR_FENCE_TIMES, hash_file(web1.uuid).text) - 30 * USEC_PER_SEC;
        cr_assert_eq(state_remove(DIR_FENCE_TIMES, hash_file(web1.uuid).text), 0);
        cr_assert_eq(fence_time_store(web1.uuid, earlier_usec), 0);
        save_at(LIBVIRT_SAVE_DIR "/web1.save", 0);
        cr_expect_eq(image_state("web1", &(GateDomain){ SAMPLE_UUID(1), false }), IMAGE_CURRENT);
        cr_expect_eq(
                image_state("web1", &web1), IMAGE_IN_DOUBT, "a member, while the clock is behind the image");
}

Test(gate, an_image_from_the_future_stays_outdated_while_libvirt_does_not_answer) {
        libvirt_answers = false;
        save_all();
        save_at(LIBVIRT_SAVE_DIR "/web1.save", 0);
        scratch_write_text(GATE_DIR "/" GATE_FENCED, FENCED_BEFORE "1000000\n");
        FILE *list = fopen(GATE_DIR "/" GATE_FENCED, "ae");
        cr_assert(list && fprintf(list, "fenced %s\n", hash_file(web1.uuid).text) > 0 && fclose(list) == 0);
        cr_assert_eq(gate_open(false), 0);
        cr_expect_lt(access(GATE_DIR "/" GATE_FENCED, F_OK), 0);
        cr_expect_eq(image_state("web1", &web1), IMAGE_OUTDATED);
}

/* The clock of this test is decades behind that of the files, as after a boot with an empty battery. */
Test(gate, a_new_fence_also_applies_to_an_image_from_the_future) {
        save_all();
        save_at(LIBVIRT_SAVE_DIR "/web1.save", 3600);
        golden_install("gate/fenced", GATE_DIR "/" GATE_FENCED);
        cr_expect_eq(image_state("web1", &web1), IMAGE_OUTDATED);
        cr_expect_eq(image_state("web2", &(GateDomain){ "", true }), IMAGE_IN_DOUBT, "its UUID is unknown");
        cr_expect_eq(image_state("web2", &(GateDomain){}), IMAGE_CURRENT);
}

Test(gate, the_files_of_the_hook_keep_their_names) {
        golden_expect_paths("paths/hook", paths_of_the_hook, ELEMENTSOF(paths_of_the_hook));
}

Test(gate, a_declaration_holds_the_same_domains) {
        static const struct {
                const char *file, *name, *xml;
                bool want;
        } rows[] = {
                { "declaration-1/listed", "web1", XML(SAMPLE_UUID(5), ""), true },
                { "declaration-1/listed", "other", XML(SAMPLE_UUID(2), ""), true },
                { "declaration-1/listed", "db1", XML(SAMPLE_UUID(4), ""), false },
                { "declaration-1/all", "other", XML(SAMPLE_UUID(5), ""), true },
                { "declaration-1/all", "db1", XML(SAMPLE_UUID(5), ""), false },
                { "declaration-1/all", "other", XML(SAMPLE_UUID(4), ""), false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(gate_done) Gate gate = {};
                char text[1024] = "";

                (void) golden_read(rows[i].file, text, sizeof(text));
                cr_assert_eq(declaration_parse(text, &gate.declaration), 0);
                cr_expect_eq(gate_match(&gate, rows[i].name, rows[i].xml, strlen(rows[i].xml)).fenceable,
                        rows[i].want, "row %zu", i);
        }
}

Test(gate, the_list_of_fenced_domains_outdates_their_images) {
        save_all();
        golden_install("gate/fenced", GATE_DIR "/" GATE_FENCED);
        cr_expect(image_state("web1", &web1) == IMAGE_OUTDATED &&
                  image_state("web3", &web3) == IMAGE_OUTDATED);
        cr_expect_eq(image_state("web2", &web2), IMAGE_CURRENT);
        golden_install("gate/fenced-all", GATE_DIR "/" GATE_FENCED);
        cr_expect_eq(image_state("web2", &web2), IMAGE_IN_DOUBT);
}

Test(gate, held_starts_and_outdated_images_are_marked_the_same_way) {
        static const char *const markers[] = { "hook-run/held/" SAMPLE_UUID(1),
                "hook-run/held/" SAMPLE_UUID(2), "hook-lib/held/" SAMPLE_UUID(2),
                "hook-lib/outdated/my vm.save" };

        cr_assert_eq(held_add_automatic(SAMPLE_UUID(1), "web1", false), 0);
        cr_assert_eq(held_add_automatic(SAMPLE_UUID(2), "web2", true), 0);
        cr_assert_eq(image_mark_outdated("my vm"), 0);
        for (size_t i = 0; i < ELEMENTSOF(markers); i++)
                cr_expect_eq(access(markers[i], F_OK), 0, "%s", markers[i]);

        save_at(LIBVIRT_SAVE_DIR "/my vm.save", -1);
        save_at(LIBVIRT_SAVE_DIR "/web1.save", -1);
        cr_expect_eq(image_state("my vm", &(GateDomain){}), IMAGE_OUTDATED);
        cr_expect_eq(image_state("web1", &(GateDomain){}), IMAGE_CURRENT);

        cr_assert_eq(chdir(GOLDEN_DIR "/held-automatic"), 0);
        cr_expect_eq(held_read(SAMPLE_UUID(1)).kind, HELD_AUTOSTART);
        cr_expect_eq(held_read(SAMPLE_UUID(2)).kind, HELD_ONCE);
        cr_expect_eq(held_read(SAMPLE_UUID(3)).kind, HELD_NONE);
        cr_expect(state_exists(DIR_OUTDATED, image_file("my vm").text));
}

Test(gate, an_override_is_recognized) {
        scratch_mkdir(GATE_DIR);
        scratch_mkdir(LIBVIRT_DEFINITION_DIR);
        cr_assert_eq(gate_open(true), 0);
        golden_expect_file("gate/open-overridden", GATE_DIR "/" GATE_OPEN);
        golden_install("gate/open-overridden", GATE_DIR "/" GATE_OPEN);
        cr_expect(gate_is_open() && gate_is_overridden());
}

Test(gate, a_start_lease_keeps_its_expiry) {
        static const struct {
                const char *file;
                uint64_t expiry_sec;
                StartVeto want;
        } rows[] = {
                { "leases/valid", SAMPLE_CLOCK_SEC + 1, START_VETO_NONE },
                { "leases/expired", SAMPLE_CLOCK_SEC, START_VETO_EXPIRED },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                safe_close(start_lease_begin(DIR_LEASES, SAMPLE_UUID(1), rows[i].expiry_sec * USEC_PER_SEC));
                golden_expect_file(rows[i].file, GATE_LEASE_DIR "/" SAMPLE_UUID(1));
                golden_install(rows[i].file, GATE_LEASE_DIR "/" SAMPLE_UUID(1));
                const StartLease lease = start_lease_read(DIR_LEASES, SAMPLE_UUID(1));
                cr_expect(lease.exists);
                cr_expect_eq(start_recheck(&(HeldStart){ HELD_RESTART }, lease.expiry_usec,
                                     &(StartFacts){ now_boottime() }),
                        rows[i].want);
        }
}

Test(gate, the_report_of_the_hook_is_read) {
        const HookReport sample = { HOOK_ACTIVE,
                " 801:11:1000.000000001 801:12:1000.000000002 801:13:1000.000000003" };

        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &sample), 0);
        golden_expect_file("hook-markers/state", HOOK_REPORT_PATH);
        golden_install("hook-markers/state", HOOK_REPORT_PATH);
        const HookReport report = hook_report_read(DIR_HOOK_RUN);
        cr_expect_eq(report.state, HOOK_ACTIVE);
        cr_expect_str_eq(report.fingerprint, sample.fingerprint);
}

Test(gate, an_instance_stays_bound_to_its_job) {
        static const char file[] = HOOK_RUN_DIR "/job-" SAMPLE_UUID(1);
        DomainStatus status = {
                .state = "paused", .has_job = true, .job = "snapshot", .job_id = "1000000", .complete = true
        };

        cr_assert_eq(job_instance_bind(SAMPLE_UUID(1), &status), 0);
        golden_expect_file("hook-markers/job", file);
        cr_assert_eq(job_instance_abandon(SAMPLE_UUID(1), &status), 0);
        golden_expect_file("hook-markers/job-abandoned", file);

        golden_install("hook-markers/job", file);
        cr_expect_eq(job_instance_stop_kind(SAMPLE_UUID(1), &status), STOP_BEFORE_START);
        COPY_STRING(status.job_id, "2000000");
        cr_expect_eq(job_instance_stop_kind(SAMPLE_UUID(1), &status), STOP_HERE);
        golden_install("hook-markers/job-abandoned", file);
        cr_expect_eq(job_instance_stop_kind(SAMPLE_UUID(1), &status), STOP_BEFORE_START);
}
