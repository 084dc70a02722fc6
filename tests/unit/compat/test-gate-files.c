/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The hook and fenced-gate read the files that the executor of release da320ab4 has written. They do so from the moment when
 * a new package is unpacked. */

#include "golden.h"

#include "../../../src/fenced-gate/verbs.h"
#include "qemu/change.h"
#include "qemu/domain-files.h"

static const char installed_paths[] =
        STATE_DIR "/" GATE_FENCEABLE "\n" GATE_DIR "/" GATE_OPEN "\n" GATE_DIR "/" GATE_PERMIT "\n" GATE_DIR
                  "/" GATE_REASON "\n" GATE_DIR "/" GATE_FINAL "\n" GATE_HELD_DIR "\n" GATE_STARTING_DIR
                  "\n" GATE_HOOK_ACTIVE "\n";

/* The modules have fixed paths, so they are compiled here with paths below the working directory. libvirt's test driver has one domain,
 * and no files. */
#undef GATE_DIR
#undef HOOK_RUN_DIR
#undef HOOK_STATE_DIR
#undef LIBVIRT_DEFINITION_DIR
#undef LIBVIRT_SAVE_DIR
#define GATE_DIR                                  "gate"
#define HOOK_RUN_DIR                              "."
#define HOOK_STATE_DIR                            "."
#define LIBVIRT_DEFINITION_DIR                    "definitions"
#define LIBVIRT_SAVE_DIR                          "save"
#define virConnectOpen(uri)                       (libvirt_answers ? virConnectOpen("test:///default") : NULL)
#define virDomainLookupByName(connection, name)   virDomainLookupByName(connection, "test")
#define virDomainManagedSaveRemove(domain, flags) unlink(image)
static bool libvirt_answers = true;
#include "../../../src/fenced-gate/images.c" /* NOLINT(bugprone-suspicious-include) */
#include "../../../src/fenced-gate/open.c" /* NOLINT(bugprone-suspicious-include) */
#include "../../../src/shared/gate/gate.c" /* NOLINT(bugprone-suspicious-include) */

#define XML(uuid, labels)                                                                     \
        "<domain><uuid>" uuid "</uuid><metadata><f:labels xmlns:f='" METADATA_URI "'>" labels \
        "</f:labels></metadata></domain>"

static void set_up(void) {
        scratch_set_up();
        cr_assert_eq(chdir(scratch), 0);
}

TestSuite(gate, .init = set_up, .fini = scratch_tear_down);

Test(gate, the_files_keep_their_names) {
        golden_expect("gate/paths", installed_paths, strlen(installed_paths));
}

Test(gate, the_same_domains_are_fenceable) {
        static const struct {
                const char *file, *name, *xml;
                bool want;
        } rows[] = {
                { "gate/fenceable", "web1", XML(SAMPLE_UUID(1), ""), true },
                { "gate/fenceable", "other", XML(SAMPLE_UUID(2), ""), true },
                { "gate/fenceable", "other", XML(SAMPLE_UUID(3), "a web"), true },
                { "gate/fenceable", "other", XML(SAMPLE_UUID(3), "a"), false },
                { "gate/fenceable", "db1", XML(SAMPLE_UUID(3), ""), false },
                { "gate/fenceable", "web1", XML(SAMPLE_UUID(1), "holy"), false },
                { "gate/fenceable-all", "other", XML(SAMPLE_UUID(3), ""), true },
                { "gate/fenceable-all", "db1", XML(SAMPLE_UUID(3), ""), false },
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

/* web1 and web2 have a managed save image. */
static void open_with(const char *permit) {
        _cleanup_(gate_done) Gate gate = {};
        char fenceable[512] = "";

        scratch_mkdir(GATE_DIR);
        scratch_mkdir(LIBVIRT_DEFINITION_DIR);
        scratch_mkdir(LIBVIRT_SAVE_DIR);
        scratch_write_text(LIBVIRT_DEFINITION_DIR "/web1.xml", XML(SAMPLE_UUID(1), ""));
        scratch_write_text(LIBVIRT_DEFINITION_DIR "/web2.xml", XML(SAMPLE_UUID(2), ""));
        scratch_write_text(LIBVIRT_SAVE_DIR "/web1.save", "");
        scratch_write_text(LIBVIRT_SAVE_DIR "/web2.save", "");
        golden_install(permit, GATE_DIR "/" GATE_PERMIT);
        (void) golden_read("gate/fenceable", fenceable, sizeof(fenceable));
        cr_assert_eq(policy_parse_fenceable(fenceable, &gate.old_list), 0);
        cr_assert_eq(gate_open(&gate, false), 0);
        cr_expect_eq(access(GATE_DIR "/" GATE_OPEN, F_OK), 0);
}

static bool can_resume(const char *image) {
        return access(image, F_OK) == 0;
}

Test(gate, a_permit_names_the_fenced_and_the_running_domains) {
        char text[512] = "";

        open_with("gate/permit");
        cr_expect_not(can_resume(LIBVIRT_SAVE_DIR "/web1.save"));
        cr_expect(can_resume(LIBVIRT_SAVE_DIR "/web2.save"));
        (void) golden_read("gate/permit", text, sizeof(text));
        cr_expect(text_has_line(text, "running ", SAMPLE_UUID(2)));
}

Test(gate, a_permit_can_declare_all_domains_fenced) {
        open_with("gate/permit-all");
        cr_expect_not(can_resume(LIBVIRT_SAVE_DIR "/web1.save"));
        cr_expect_not(can_resume(LIBVIRT_SAVE_DIR "/web2.save"));
}

Test(gate, an_image_that_stays_is_marked_until_it_is_gone) {
        const GateDomain web1 = { SAMPLE_UUID(1), true }, web2 = { SAMPLE_UUID(2), true };

        libvirt_answers = false;
        open_with("gate/permit");
        cr_expect(image_is_outdated("web1", &web1));
        cr_expect_not(image_is_outdated("web2", &web2));
        cr_expect_not(images_retry_all());
        libvirt_answers = true;
        cr_expect(images_retry_all());
        cr_expect_not(can_resume(LIBVIRT_SAVE_DIR "/web1.save"));
        cr_expect_eq(access(LIBVIRT_SAVE_DIR "/web1.fenced", F_OK), 0);
        cr_expect_not(image_is_outdated("web1", &web1));
}

Test(gate, a_fence_does_not_apply_to_the_image_of_a_later_boot) {
        const GateDomain web1 = { SAMPLE_UUID(1), true }, unreadable = { "", true };

        scratch_mkdir(GATE_DIR);
        scratch_mkdir(GATE_BOOTED_DIR);
        golden_install("gate/permit", GATE_DIR "/" GATE_FENCED);
        cr_expect(image_is_outdated("web1", &web1));
        cr_expect(image_is_outdated("web2", &unreadable));
        cr_expect_not(image_is_outdated("dns", &(GateDomain){}));
        image_record_boot("web1");
        cr_expect_not(image_is_outdated("web1", &web1));
        cr_assert_eq(text_file_write(GATE_DIR "/" GATE_FENCED, FENCED_ALL, false), 0);
        cr_expect(image_is_outdated("web1", &web1));
}
