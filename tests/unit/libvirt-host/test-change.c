/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* On libvirt's test driver, in this process. */

#include "qemu/change.h"

#include "scratch.h"

#include <time.h>

#define WEB       "00000000-0000-4000-8000-000000000001"
#define TRANSIENT "00000000-0000-4000-8000-000000000002"
#define UNKNOWN   "00000000-0000-4000-8000-00000000000f"

static virConnectPtr connection;

static void print_nothing(void *userdata, virErrorPtr error) {}

static void set_up(void) {
        char uri[600];

        scratch_set_up();
        scratch_mkdir("kept");
        scratch_relocate(DIR_CHANGE_RUN, "kept");
        scratch_write_text("domains.xml",
                "<node xmlns:test='http://libvirt.org/schemas/domain/test/1.0'>"
                "<domain type='test'><name>web</name><uuid>" WEB
                "</uuid><memory>1024</memory><os><type>hvm</type></os></domain>"
                "<domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'><name>transient</name><uuid>" TRANSIENT
                "</uuid><memory>1024</memory><os><type>hvm</type></os><test:transient/></domain></node>");
        (void) snprintf(uri, sizeof(uri), "test://%s", scratch_path("domains.xml"));
        virSetErrorFunc(NULL, print_nothing);
        connection = virConnectOpen(uri);
        cr_assert_not_null(connection);
}

static void tear_down(void) {
        (void) virConnectClose(connection);
        scratch_tear_down();
}

TestSuite(change, .init = set_up, .fini = tear_down, .timeout = 60);

static int change(ChangeKind kind, const char *uuid) {
        return change_domain(connection, &(ChangeContext){ true, UINT64_MAX }, kind, uuid).error;
}

/* -1: libvirt does not know it */
static int runs(const char *uuid) {
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(connection, uuid);

        return d ? virDomainIsActive(d) : -1;
}

Test(change, kills_and_starts) {
        cr_expect_eq(change(CHANGE_KILL, WEB), 0);
        cr_expect_eq(runs(WEB), 0);
        cr_expect_eq(change(CHANGE_KILL, WEB), VIR_ERR_OPERATION_INVALID, "it is off");
        cr_expect_eq(change(CHANGE_START, WEB), 0);
        cr_expect_eq(runs(WEB), 1);
        cr_expect_neq(change(CHANGE_START, WEB), 0, "it runs");
}

Test(change, a_transient_domain_cannot_be_started_after_a_plain_kill) {
        cr_expect_eq(change(CHANGE_KILL, TRANSIENT), 0);
        cr_expect_eq(runs(TRANSIENT), -1);
        cr_expect_eq(change(CHANGE_START, TRANSIENT), VIR_ERR_NO_DOMAIN);
        cr_expect_eq(change(CHANGE_START, UNKNOWN), VIR_ERR_NO_DOMAIN);
}

Test(change, a_transient_domain_is_restarted_from_its_saved_definition) {
        struct stat st;

        cr_expect_eq(change(CHANGE_KILL_FOR_REBOOT, TRANSIENT), 0);
        cr_expect_eq(runs(TRANSIENT), -1);
        cr_assert_eq(stat(scratch_path("kept/" TRANSIENT), &st), 0);
        cr_expect_eq(st.st_mode & 0777, 0600, "it has passwords");
        cr_expect_eq(change(CHANGE_RESTART, TRANSIENT), 0);
        cr_expect_eq(runs(TRANSIENT), 1);

        /* as an on request asks */
        cr_expect_eq(change(CHANGE_KILL_FOR_REBOOT, TRANSIENT), 0);
        cr_expect_eq(change(CHANGE_START, TRANSIENT), 0);
        cr_expect_eq(runs(TRANSIENT), 1);
}

static bool has_live_change(virDomainPtr d, unsigned flags) {
        _cleanup_free_ char *xml = virDomainGetXMLDesc(d, flags);

        cr_assert_not_null(xml);
        return strstr(xml, "live-only");
}

Test(change, only_a_reboot_keeps_the_live_definition) {
        static const struct {
                ChangeKind steps[4];
                bool kept;
        } table[] = {
                { { CHANGE_KILL_FOR_REBOOT, CHANGE_RESTART }, true },
                { { CHANGE_KILL_FOR_REBOOT, CHANGE_KILL_FOR_REBOOT, CHANGE_RESTART }, true },
                { { CHANGE_KILL_FOR_REBOOT, CHANGE_RESTART, CHANGE_KILL_FOR_REBOOT, CHANGE_RESTART }, true },
                { { CHANGE_KILL_FOR_REBOOT, CHANGE_START }, false },
                { { CHANGE_KILL, CHANGE_START }, false },
                { { CHANGE_FORGET_DEFINITION, CHANGE_KILL, CHANGE_RESTART }, false },
        };
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(connection, WEB);

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_assert_eq(virDomainSetMetadata(d, VIR_DOMAIN_METADATA_TITLE, "live-only", NULL, NULL,
                                     VIR_DOMAIN_AFFECT_LIVE),
                        0);
                for (size_t k = 0; k < ELEMENTSOF(table[i].steps) && table[i].steps[k]; k++)
                        (void) change(table[i].steps[k], WEB);
                cr_assert_eq(runs(WEB), 1, "row %zu", i);
                cr_expect_eq(has_live_change(d, 0), table[i].kept, "row %zu", i);
                cr_expect_not(has_live_change(d, VIR_DOMAIN_XML_INACTIVE), "row %zu", i);
                cr_expect_eq(virDomainIsPersistent(d), 1, "row %zu", i);
        }
}

Test(change, the_stored_definition_replaces_a_live_one_that_is_refused) {
        cr_assert_eq(change(CHANGE_KILL, WEB), 0);
        cr_assert_eq(definition_keep(true, WEB, "<domain/>"), 0);
        cr_expect_eq(change(CHANGE_RESTART, WEB), 0);
        cr_expect_eq(runs(WEB), 1);
}

Test(change, a_restart_never_leaves_a_managed_save_image_behind) {
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(connection, WEB);

        cr_assert_eq(change(CHANGE_KILL_FOR_REBOOT, WEB), 0);
        cr_assert_eq(virDomainCreate(d), 0);
        cr_assert_eq(virDomainManagedSave(d, 0), 0);
        /* It is newer than the kill, so the domain resumes from it. */
        cr_expect_eq(change(CHANGE_RESTART, WEB), 0);
        cr_expect_eq(runs(WEB), 1);
        cr_expect_eq(virDomainHasManagedSaveImage(d, 0), 0);
}

Test(change, a_domain_that_is_undefined_during_its_reboot_stays_off) {
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(connection, WEB);

        cr_assert_eq(change(CHANGE_KILL_FOR_REBOOT, WEB), 0);
        cr_assert_eq(virDomainUndefine(d), 0);
        cr_expect_eq(change(CHANGE_RESTART, WEB), VIR_ERR_NO_DOMAIN);
        cr_expect_eq(runs(WEB), -1);
}

Test(change, only_migration_jobs_are_aborted) {
        cr_expect_neq(change(CHANGE_ABORT_MIGRATION, WEB), 0);
        cr_expect_eq(runs(WEB), 1);
}

Test(change, invalid_kinds_and_unknown_domains_are_rejected) {
        cr_expect_eq(change(CHANGE_CONNECT, WEB), VIR_ERR_INVALID_ARG);
        cr_expect_eq(change((ChangeKind) 99, WEB), VIR_ERR_INVALID_ARG);
        cr_expect_eq(change(CHANGE_KILL, UNKNOWN), VIR_ERR_NO_DOMAIN);
}

Test(change, a_saved_definition_expires) {
        const struct timespec old[2] = { { .tv_sec = time(NULL) - 3600 }, { .tv_sec = time(NULL) - 3600 } };

        cr_assert_eq(definition_keep(false, WEB, "<domain/>"), 0);
        _cleanup_free_ char *xml = definition_find(false, WEB);
        cr_expect_str_eq(xml, "<domain/>");
        cr_assert_eq(utimensat(AT_FDCWD, scratch_path("kept/" WEB), old, 0), 0);
        cr_expect_null(definition_find(false, WEB));
        cr_assert_eq(definition_keep(false, TRANSIENT, "<domain/>"), 0);
        cr_expect_neq(access(scratch_path("kept/" WEB), F_OK), 0);
}
