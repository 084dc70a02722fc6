/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "reply.h"

#define ID       "0d37ca3b-cdbc-4b78-b0b9-7cd71ddc7e35"
#define VM(in)   "<vm href='/x' id='" ID "'><actions><link rel='stop'/></actions><name>web1</name>" in "</vm>"
#define FOUR(s)  VM("<status>" s "</status>")
#define THREE(s) VM("<status><state>" s "</state><detail>down</detail></status>")

static Vm read_one(const char *xml) {
        _cleanup_free_ Vm *vms = NULL;
        size_t n;

        cr_assert_eq(reply_vms(xml, strlen(xml), &vms, &n), 0, "%s", xml);
        cr_assert_eq(n, 1);
        return *vms;
}

Test(reply, knows_what_each_status_means) {
        static const struct {
                const char *three, *four;
                VmState state;
                PowerState power;
        } rows[] = {
#define ROW(word, state, power) { THREE(word), FOUR(word), state, power }
                ROW("up", VM_RUNNING, POWER_ON),
                ROW("powering_up", VM_RUNNING, POWER_ON),
                ROW("powering_down", VM_RUNNING, POWER_ON),
                ROW("paused", VM_RUNNING, POWER_ON),
                ROW("migrating", VM_RUNNING, POWER_ON),
                ROW("reboot_in_progress", VM_RUNNING, POWER_ON),
                ROW("not_responding", VM_RUNNING, POWER_ON),
                ROW("wait_for_launch", VM_STARTING, POWER_ON),
                ROW("restoring_state", VM_STARTING, POWER_ON),
                ROW("saving_state", VM_SUSPENDING, POWER_ON),
                ROW("suspended", VM_SUSPENDED, POWER_OFF),
                ROW("image_locked", VM_LOCKED, POWER_OFF),
                ROW("down", VM_DOWN, POWER_OFF),
                ROW("unknown", VM_UNKNOWN, POWER_UNKNOWN),
                ROW("unassigned", VM_UNKNOWN, POWER_UNKNOWN),
                ROW("powered_down", VM_UNKNOWN, POWER_UNKNOWN), /* in RHEV 3.0, while QEMU may still run */
                ROW("Down", VM_UNKNOWN, POWER_UNKNOWN),
                ROW("down ", VM_UNKNOWN, POWER_UNKNOWN),
                ROW("down_but_not_quite_as_you_know_it", VM_UNKNOWN, POWER_UNKNOWN),
                ROW("", VM_UNKNOWN, POWER_UNKNOWN),
                { VM("<status/>"), VM(""), VM_UNKNOWN, POWER_UNKNOWN },
                { VM("<status><detail>down</detail><state/></status>"),
                        VM("<host><status>down</status></host>"), VM_UNKNOWN, POWER_UNKNOWN },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Vm three = read_one(rows[i].three), four = read_one(rows[i].four);

                cr_expect_eq(vm_state(&three), rows[i].state, "%s", rows[i].three);
                cr_expect_eq(vm_power(&three), rows[i].power, "%s", rows[i].three);
                cr_expect_eq(vm_state(&four), rows[i].state, "%s", rows[i].four);
                cr_expect_eq(vm_power(&four), rows[i].power, "%s", rows[i].four);
        }
}

Test(reply, detects_the_legacy_api) {
        static const struct {
                const char *xml;
                bool is_api, is_legacy;
        } rows[] = {
                { "<api><product_info><version major='3' minor='6'/></product_info></api>", true, true },
                { "<api><product_info><version major='4' minor='0'/></product_info></api>", true, false },
                { "<api><product_info><version><major>3</major></version></product_info></api>", true,
                        false },
                { "<api><product_info/></api>", true, false },
                { "<html><version major='3'/></html>", false, false },
                { "", false, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                cr_expect_eq(reply_is_api(rows[i].xml, strlen(rows[i].xml)), rows[i].is_api, "%zu", i);
                cr_expect_eq(
                        reply_is_legacy_api(rows[i].xml, strlen(rows[i].xml)), rows[i].is_legacy, "%zu", i);
        }
}

/* libxml2 limits several of its buffers to 10 MB. */
Test(reply, reads_a_list_of_twelve_megabytes) {
        enum { N_VMS = 600, PADDING = 20000 };
        _cleanup_free_ char *xml = NULL;
        _cleanup_free_ Vm *vms = NULL;
        size_t size = 0, n = 0;
        FILE *f = open_memstream(&xml, &size);

        cr_assert(f);
        fputs("<vms>", f);
        for (int i = 0; i < N_VMS; i++)
                fprintf(f, "<vm id='" ID "'><comment>%*d</comment><name>vm%d</name></vm>", PADDING, i, i);
        fputs("</vms>", f);
        cr_assert_eq(fclose(f), 0);
        cr_expect_eq(reply_vms(xml, size - 1, &vms, &n), -EBADMSG, "a truncated list");
        cr_assert_eq(reply_vms(xml, size, &vms, &n), 0);
        cr_assert_eq(n, N_VMS);
        cr_expect_str_eq(vms[N_VMS - 1].name, "vm599");
}

Test(reply, reads_names_as_they_are) {
        Vm vm = read_one("<vm id='0D37CA3B-CDBC-4B78-B0B9-7CD71DDC7E35'><name> a&lt;b &amp; c </name></vm>");

        cr_expect_str_eq(vm.name, " a<b & c ");
        cr_expect_str_eq(vm.id, ID);
}

Test(reply, rejects_documents_that_are_not_vms) {
        static const char *const texts[] = {
                "",
                "vm",
                "<html><body/></html>",
                "<vm><name>web1</name></vm>",
                "<vm id='1'/>",
                "<vms><vm/></vms>",
                "<!DOCTYPE vm [<!ENTITY d 'down'>]>" FOUR("&d;"),
                "<vms>",
                "<action><status>down</status></action>",
        };

        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                Vm *vms = NULL;
                size_t n = 77;

                cr_expect_eq(reply_vms(texts[i], strlen(texts[i]), &vms, &n), -EBADMSG, "%s", texts[i]);
                cr_expect_null(vms);
                cr_expect_eq(n, 77);
        }
}

/* ID, name and status as an independent parser reads them. */
Test(reply, reads_the_replies_of_real_engines) {
        static const struct {
                const char *file, *wanted;
        } rows[] = {
                { "vm-cbcc5944.xml", "4f6dd4c3-5241-494f-8afc-f1c67254bf77 123 down\n" },
                { "vm-ce178c1f.xml", "0d37ca3b-cdbc-4b78-b0b9-7cd71ddc7e35 my-cirros-vm up\n" },
                { "vms-b5557c05.xml", "bd7c88c7-720a-4180-ad05-dd4e20ebab4a cycro2 down\n"
                                      "68a5a5d0-90bb-410d-993a-d597f8c9aaf5 fails down\n"
                                      "0d37ca3b-cdbc-4b78-b0b9-7cd71ddc7e35 my-cirros-vm up\n"
                                      "d247a90f-678e-4639-84b2-d9aa8acae9f5 vm1 down\n" },
                { "vms-c05941a4.xml",
                        "8070fa6d-5b82-412c-9d41-a00017205c73 vm_off down\n"
                        "a1293e54-dae8-496f-baa4-27719592113e vm_on unknown\n"
                        "0a221304-b874-4309-8ed5-f84810072596 vm_on_with_snapshots unknown\n" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char path[4096], text[256 * 1024], got[1024] = "";
                _cleanup_free_ Vm *vms = NULL;
                size_t n = 0;

                (void) snprintf(path, sizeof(path), REPLIES_DIR "/%s", rows[i].file);
                FILE *f = fopen(path, "re");
                cr_assert_not_null(f, "%s", path);
                size_t size = fread(text, 1, sizeof(text), f);
                (void) fclose(f);
                cr_assert_eq(reply_vms(text, size, &vms, &n), 0, "%s", path);
                for (size_t k = 0; k < n; k++)
                        (void) snprintf(got + strlen(got), sizeof(got) - strlen(got), "%s %s %s\n",
                                vms[k].id, vms[k].name, vms[k].status);
                cr_expect_str_eq(got, rows[i].wanted, "%s: %s", path, got);
        }
}

/* 2018-01-21T11:38:59.513+02:00 is 1516527539. */
Test(reply, detects_a_start_after_the_request) {
        static const struct {
                const char *start_time;
                int64_t date;
                uint64_t fence_request_sec; /* the call began at 1000 */
                bool is;
        } rows[] = {
                { "2018-01-21T11:38:59.513+02:00", 1516527549, 987, true }, /* ten seconds old */
                { "2018-01-21T09:38:59Z", 1516527549, 987, true },
                { "2018-01-21T11:38:59.513+02:00", 1516527549, 988, false }, /* perhaps twelve */
                { "2018-01-21T11:38:59.513+02:00", 1516527549, 999, false },
                { "2018-01-21T11:38:59.513+02:00", 1516527538, 1, false }, /* the clock was set back */
                { "2018-01-21T11:38:59.513+02:00", -1, 1, false },
                { "2018-01-21", 1516527549, 1, false },
                { "", 1516527549, 1, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char xml[512];

                (void) snprintf(xml, sizeof(xml), VM("<start_time>%s</start_time>"), rows[i].start_time);
                Vm vm = read_one(xml);
                cr_expect_eq(vm_started_after(&vm, rows[i].date, 1000 * USEC_PER_SEC,
                                     rows[i].fence_request_sec * USEC_PER_SEC),
                        rows[i].is, "%zu", i);
        }
}

Test(reply, a_recent_down_is_believed_only_after_our_own_stop) {
        static const int64_t stop = 1516527539;
        static const struct {
                const char *xml;
                int64_t date;
                uint64_t left_off_sec; /* the call began at 1000 */
                bool is_unsettled;
        } rows[] = {
#define STOPPED(status) VM("<status>" status "</status><stop_time>2018-01-21T11:38:59.513+02:00</stop_time>")
                { STOPPED("down"), stop, 0, true },
                { STOPPED("down"), stop + 19, 0, true },
                { STOPPED("down"), stop + 20, 0, false },
                { STOPPED("down"), stop + 10, 990, false },
                { STOPPED("down"), stop - 1, 1000, false }, /* the Date header may be a second old */
                { STOPPED("down"), stop + 10, 980, true }, /* it has run since our stop */
                { STOPPED("down"), stop - 3600, 990, true }, /* the clock was set back */
                { STOPPED("down"), -1, 0, true },
                { STOPPED("up"), stop, 0, false },
                { VM("<status>down</status>"), stop, 0, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Vm vm = read_one(rows[i].xml);

                cr_expect_eq(vm_is_unsettled(&vm, rows[i].date, 1000 * USEC_PER_SEC,
                                     rows[i].left_off_sec * USEC_PER_SEC),
                        rows[i].is_unsettled, "row %zu", i);
        }
}

#define FAULT "<fault><reason>Operation Failed</reason><detail>[VM is not running.]</detail></fault>"

Test(reply, detects_whether_an_action_was_accepted) {
        static const struct {
                const char *xml, *why;
                bool is;
        } rows[] = {
                { "<action><status>complete</status></action>", "", true },
                { "<action><status><state>complete</state></status></action>", "", true },
                { "<action><async>true</async><status>pending</status></action>", "", true },
                { "<action/>", "", true },
                { "<action><status>failed</status></action>", "", false },
                { "<action><status><state>failed</state></status></action>", "", false },
                { "<action>" FAULT "<status>complete</status></action>", "[VM is not running.]", false },
                { "<action><fault><reason>Operation Failed</reason></fault></action>", "Operation Failed",
                        false },
                { FAULT, "[VM is not running.]", false },
                { FOUR("down"), "", false },
                { "<html><body>done</body></html>", "", false },
                { "", "", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char why[REPLY_TEXT_SIZE] = "before";

                cr_expect_eq(reply_is_accepted(rows[i].xml, strlen(rows[i].xml), why), rows[i].is, "%s",
                        rows[i].xml);
                cr_expect_str_eq(why, rows[i].why, "%s: %s", rows[i].xml, why);
        }
}

Test(reply, finds_a_string_member_in_json) {
        static const struct {
                const char *json, *token;
        } rows[] = {
                { "{\"access_token\":\"a-b_c\",\"token_type\":\"bearer\"}", "a-b_c" },
                { " { \"exp\" : 12, \"access_token\" : \"abc\" } ", "abc" },
                { "{\"a\":\"access_token\",\"b\":\"no\",\"access_token\":\"yes\"}", "yes" },
                { "{\"a\":\"\\\",\\\"access_token\\\":\\\"no\",\"access_token\":\"yes\"}", "yes" },
                { "{\"a\":\"access_token\",\"b\":\"no\"}", NULL },
                { "{\"access_token\":null,\"b\":\"no\"}", NULL },
                { "{\"a\":{\"access_token\":\"no\"}}", NULL },
                { "{\"access_token\":\"longer than it may be\"}", NULL },
                { "{\"access_token\":\"no", NULL },
                { "{\"access_token\":\"a\r\nX: b\"}", NULL },
                { "{\"access_token\":\"no\\", NULL },
                { "[\"access_token\",\"no\"]", NULL },
                { "{\"a\":{\"access_token\":\"no\"},\"b\":[1,{}],\"access_token\":\"yes\"}", "yes" },
                { "{\"access_token\":\"a\\/b\\u003d\"}", "a/b=" },
                { "{\"access_token\":\"123456789012345\"}", "123456789012345" },
                { "{\"access_token\":\"1234567890123456\"}", NULL },
                { "{\"access_token\":\"a\\r\\nX: b\"}", NULL },
                { "{\"access_token\":\"a\\u0000b\"}", NULL },
                { "{\"access_token\":12}", NULL },
                { "{\"access_token\":\"no\"", NULL },
                { "<html/>", NULL },
                { "", NULL },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char got[16] = "";

                cr_expect_eq(reply_json_text(rows[i].json, "access_token", got, sizeof(got)),
                        rows[i].token != NULL, "%zu", i);
                cr_expect_str_eq(got, rows[i].token ? rows[i].token : "", "%zu: %s", i, got);
        }
}
