/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/doctor.h"
#include "qemu/qemu-conf.h"
#include "qemu/relabel.h"

#include <criterion/criterion.h>

Test(doctor, arguments_are_not_expanded_and_are_quoted_in_commands) {
        _cleanup_(problems_done) Problems all = {};
        const Problem *p = problem_add(
                &all, PROBLEM_GROUP_FILE_IGNORED, "{reload} $(x)", "new_path", "a\nb", "reload", "restart");

        cr_expect_str_eq(p->summary, "{reload} $(x) is ignored");
        cr_assert_eq(p->n_commands, 2);
        cr_expect_str_eq(p->commands[0], "mv -n '{reload} $(x)' $'a\\x0ab'");
        cr_expect_str_eq(p->commands[1], "systemctl restart fence-virt-exec");
}

Test(doctor, a_variant_has_the_id_and_the_other_texts_of_its_base) {
        _cleanup_(problems_done) Problems all = {};
        const Problem *p = problem_add(&all, PROBLEM_SOCKET_STOPPED_FAILED, "a.socket", "masked", NULL);

        cr_expect_str_eq(p->id, "socket-stopped");
        cr_expect_str_eq(p->summary, "a.socket is not listening");
        cr_expect_str_eq(p->cause, "it failed to start. See journalctl -u a.socket");
        cr_assert_eq(p->n_commands, 1, "the command without its argument is left out");
        cr_expect_str_eq(p->commands[0], "systemctl start a.socket");
}

Test(doctor, an_unknown_id_is_a_failure) {
        _cleanup_(problems_done) Problems all = {};
        const Problem *p = problem_add_unknown(&all, "later", "kvm2", "why");

        cr_expect_eq(p->severity, SEVERITY_FAIL);
        cr_expect_str_eq(p->id, "later");
        cr_expect_str_eq(p->summary, "later kvm2");
        cr_expect_str_eq(p->cause, "why");
        cr_expect_eq(problem_key_variant(PROBLEM_HOOK_INACTIVE, "later"), PROBLEM_HOOK_INACTIVE);
}

Test(doctor, each_key_has_its_row_and_each_variant_its_id) {
        for (ProblemKey key = PROBLEM_UNKNOWN + 1; key < _PROBLEM_KEY_MAX; key++) {
                const char *name = problem_type(key)->name;

                cr_expect_eq(problem_key_from_string(name), key, "%s", name);
                cr_expect_eq(
                        problem_key_kind(key) == PROBLEM_UNKNOWN, starts_with(name, "any/"), "%s", name);
        }
}

Test(doctor, dynamic_ownership_is_on_unless_a_line_turns_it_off) {
        cr_expect(qemu_conf_number("", "dynamic_ownership", 1));
        cr_expect(
                qemu_conf_number("#dynamic_ownership = 0\n# dynamic_ownership = 0", "dynamic_ownership", 1));
        cr_expect(qemu_conf_number("dynamic_ownership = 1\nremember_owner = 0\n", "dynamic_ownership", 1));
        cr_expect_not(qemu_conf_number("dynamic_ownership=0", "dynamic_ownership", 1));
        cr_expect_not(
                qemu_conf_number("user = \"a\"\n\n  dynamic_ownership = 0 # NFS\n", "dynamic_ownership", 1));
        cr_expect_eq(qemu_conf_number(
                             "auto_start_delay_x = 1\r\nauto_start_delay = 8000\r\n", "auto_start_delay", 0),
                8000);
}

static xmlDocPtr domain_with(const char *label, const char *type, const char *disk) {
        _cleanup_free_ char *xml = text_format(
                "<domain>%s<devices><disk type='%s'>%s</disk></devices></domain>", label, type, disk);
        xmlDocPtr document = xml_parse(xml, strlen(xml));

        cr_assert_not_null(document, "%s", xml);
        return document;
}

Test(doctor, libvirt_resets_the_owner_of_exclusive_writable_images_that_it_labels) {
        static const struct {
                const char *label, *type, *disk;
                bool is_restored;
        } rows[] = {
                { "", "file", "<source file='/a'/>", true },
                { "", "volume", "<source pool='p' volume='a'/>", true },
                { "", "file", "<source file='/a'><seclabel model='selinux' relabel='no'/></source>", true },
                { "", "file", "<source file='/a'><seclabel model='dac' relabel='yes'/></source>", true },
                { "<seclabel type='none' model='apparmor'/>", "file", "<source file='/a'/>", true },
                { "<seclabel type='static' model='dac' relabel='yes'/>", "file", "<source file='/a'/>",
                        true },
                { "", "file", "<source file='/a'><seclabel model='dac' relabel='no'/></source>" },
                { "<seclabel type='static' model='dac' relabel='no'/>", "file", "<source file='/a'/>" },
                { "<seclabel type='none' model='dac'/>", "file", "<source file='/a'/>" },
                { "", "file", "<source file='/a'/><readonly/>" },
                { "", "file", "<source file='/a'/><shareable/>" },
                { "", "file", "<source file='/a' fdgroup='g'/>" },
                { "", "file", "<source/><backingStore type='file'><source file='/b'/></backingStore>" },
                { "", "block", "<source dev='/dev/sdb'/>" },
                { "", "network", "<source protocol='rbd' name='a'/>" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(xmlFreeDocp) xmlDocPtr domain =
                        domain_with(rows[i].label, rows[i].type, rows[i].disk);
                _cleanup_nodes_ xmlXPathObjectPtr sources = domain_restored_sources(domain);

                cr_expect_eq(
                        !!xml_item(sources, 0), rows[i].is_restored, "%s %s", rows[i].label, rows[i].disk);
        }
}

Test(doctor, no_script_edits_a_source_with_children_or_special_characters) {
        static const char *const disks[] = { "<source file='/a#b'/>", "<source file='/a&amp;b'/>",
                "<source file='/a*'/>", "<source file='/a'><seclabel model='dac' relabel='yes'/></source>" };

        for (size_t i = 0; i < ELEMENTSOF(disks); i++) {
                _cleanup_(xmlFreeDocp) xmlDocPtr domain = domain_with("", "file", disks[i]);
                _cleanup_nodes_ xmlXPathObjectPtr sources = domain_restored_sources(domain);

                cr_assert_not_null(xml_item(sources, 0));
                cr_expect_null(source_sed_script(xml_item(sources, 0)), "%s", disks[i]);
        }
}
