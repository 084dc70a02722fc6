/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Imports configurations as people save and type them, and at their limits. */

#include "configurations.h"
#include "import/plan.h"
#include "import/translate.h"
#include "import/verify.h"
#include "policy/policy-data.h"

#define BOM    "\xef\xbb\xbf"
#define DAEMON "fence_virtd { listener = \"serial\"; backend = \"libvirt\"; }\n"

static_assert(
        (int) IMPORT_GROUPS_MAX == (int) POLICY_GROUPS_MAX, "import must refuse what the executor refuses");

static void expect_valid_groups(const Plan *plan) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
        ConfError e = {};

        for (size_t i = 0; i < plan->n_files; i++) {
                const PlanFile *f = &plan->files[i];

                if (strstr(f->path, GROUPS_DIR))
                        cr_expect_eq(policy_parse_group(p, "g", f->path, f->text, f->size, &e), 0, "%s",
                                e.message);
        }
}

/* Returns the report, or the error. The caller frees it. */
static char *import(const char *text, size_t size) {
        _cleanup_(legacy_conf_done) LegacyConf old = {};
        _cleanup_(plan_done) Plan plan = {};
        ConfError error = {};
        char *output = NULL;
        size_t n;
        FILE *f = open_memstream(&output, &n);

        cr_assert(f);
        if (legacy_conf_read("old", text, size, &old, &error) < 0 ||
                translate("old", &old, &plan, &error) < 0)
                (void) fprintf(f, "refused:%u: %s\n", error.line, error.message);
        else
                report_plan(f, "old", &plan);
        expect_valid_groups(&plan);
        cr_assert_eq(fclose(f), 0);
        return output;
}

static void expect_output(const char *text, const char *wanted) {
        _cleanup_free_ char *output = import(text, strlen(text));

        cr_expect(strstr(output, wanted), "%.300s\nlacks \"%s\":\n%.2000s", text, wanted, output);
}

static void compare_forms(const char *name, void *userdata) {
        static const struct {
                const char *start, *line_end;
        } forms[] = { { BOM, "\n" }, { "", "\r\n" }, { "", " \t\n" }, { BOM " ", " \r\n" } };
        size_t size, n;
        _cleanup_free_ char *clean = configuration_text(name, &size), *expected = import(clean, size);

        for (size_t i = 0; i < ELEMENTSOF(forms); i++) {
                _cleanup_free_ char *text = NULL;
                FILE *f = open_memstream(&text, &n);

                cr_assert(f && fputs(forms[i].start, f) >= 0);
                for (const char *p = clean; *p; p++)
                        (void) (*p == '\n' ? fputs(forms[i].line_end, f) : fputc(*p, f));
                cr_assert_eq(fclose(f), 0);
                _cleanup_free_ char *output = import(text, n);
                cr_expect_str_eq(output, expected, "%s in form %zu", name, i);
        }
}

Test(import_forms, byte_order_marks_crlf_and_trailing_blanks_change_nothing) {
        configurations_each(compare_forms, NULL);
}

Test(import_forms, typed_text_is_understood_or_refused) {
        static const char *const table[][2] = {
                { "fence_xvmd -LX -U \"qemu:///system\"", "+URI=qemu:///system\n" },
                { "fence_xvmd -L \\\n -U'qemu:///system' # -I br0", "+URI=qemu:///system\n" },
                { "fence_xvmd -L \\\r\n -k /etc/my\\ key", "a copy of /etc/my key." },
                { "fence_xvmd -L -k \"/etc/my \\\"key\"", "a copy of /etc/my \"key." },
                { "fence_xvmd -L -i ipv6 -p 1230", "+ListenDatagram=[ff05::3:1]:1230\n" },
                { "fence_xvmd -L -a ff02::3:1", "refused:1: fence-virt does not support the link-local" },
                { "fence_xvmd -L -U \"qemu:///system", "refused:1: missing closing quote" },
                { "fence_xvmd -L -k \"$KEY\"", "refused:1: shell variables" },
                { DAEMON "groups\xc2\xa0{ group { uuid = \"a\"; } }", "+Members=a\n" },
                { DAEMON "# a comment\rgroups { group { uuid = \"a\"; } }", "+Members=a\n" },
                { DAEMON "groups { group { uuid = \"my vm\"; uuid = \"a,b\"; uuid = \"#c\"; } }",
                        "+Members=\"my vm\" \"a,b\" \"#c\"\n" },
                { "\xff\xfe"
                  "fence",
                        "refused:1: this is UTF-16" },
                { "\n\n<?xml version='1.0'?>\n<cluster>\n<a></cluster>",
                        "refused:5: this is not valid XML: " },
                { "<!DOCTYPE cluster [<!ENTITY e SYSTEM 'e'>]>\n<cluster><fence_xvmd/>&e;</cluster>",
                        "refused:2: this element uses an XML entity" },
                { "<cluster><fence_xvmd/>\n<fencedevice name='d' agent='fence_xvm'/></cluster>",
                        "old:2: fencedevice: d is not imported" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                expect_output(table[i][0], table[i][1]);
}

Test(import_forms, arguments_from_proc_are_literal) {
        static const char text[] = "fence_xvmd\0-L\0-k\0/etc/it's a $key";
        _cleanup_free_ char *output = import(text, sizeof(text));

        cr_expect(strstr(output, "a copy of /etc/it's a $key."), "%s", output);
}

static char *import_device(const char *agent, const char *of_fencedevice, const char *of_device) {
        _cleanup_free_ char *text = NULL;
        int n = asprintf(&text,
                "<cluster><device name='d' domain=' web1 ' %s/>\n<fencedevice name='d' agent='%s' %s/></cluster>",
                of_device, agent, of_fencedevice);

        cr_assert_gt(n, 0);
        return import(text, (size_t) n);
}

Test(import_forms, every_attribute_is_translated_or_reported) {
        static const struct {
                const char *agent, *attribute, *wanted;
        } table[] = {
                { "fence_xvm", "key_file='/etc/cluster/h1.key'", "+Members=web1\n+Sources=key:h1\n" },
                { "fence_xvm", "multicast_address='225.0.1.1'", "+ListenDatagram=225.0.1.1:1229\n" },
                { "fence_xvm", "multicast_address='ff05::7'", "+ListenDatagram=[ff05::7]:1229\n" },
                { "fence_xvm", "ip_family='ipv6' IPPORT='1230'", "+ListenDatagram=[ff05::3:1]:1230\n" },
                { "fence_xvm", "hash='sha1' auth='sha512'",
                        "+MinimumHash=sha1\n+MulticastChallenge=sha512\n" },
                { "fence_xvm", "ipaddr='192.0.2.1'", "ipaddr: has no effect" },
                { "fence_xvm", "ipport=''", "ipport: is empty" },
                { "fence_xvm", "delay='5'", "delay: concerns only the guests' agent" },
                { "fence_xvm", "passwd='secret'", "passwd: not a parameter of fence_xvm or fence_virt\n" },
                { "fence_xvm", "port='web2'", "refused:1: this device names two domains" },
                { "fence_virt", "ipaddr='kvm1' ipport='7'", "+ListenStream=0.0.0.0:7\n" },
                { "fence_virt", "ipaddr='kvm1' auth='sha1'", "auth: has no effect" },
                { "fence_virt", "vsock='2' ipport='7'", "+ListenStream=vsock::7\n" },
                { "fence_virt", "serial_device='/dev/ttyS1'", "serial_device: selects serial" },
                { "fence_virt", "channel_address='10.0.2.179'", "channel_address: selects serial" },
                { "fence_virt", "key_file='/k'", "key_file: has no effect" },
                { "fence_virt", "", "listen@serial.socket" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                for (int on_device = 0; on_device < 2; on_device++) {
                        const char *a = table[i].attribute;
                        _cleanup_free_ char *output =
                                import_device(table[i].agent, on_device ? "" : a, on_device ? a : "");

                        cr_expect(strstr(output, table[i].wanted) && !strstr(output, "secret"), "%s: %s", a,
                                output);
                }
}

static void expect_repeated(const char *head, const char *format_start, const char *format_end, unsigned n,
        const char *tail, const char *wanted) {
        _cleanup_free_ char *text = NULL;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        cr_assert(f && fputs(head, f) >= 0);
        for (unsigned i = 0; i < n; i++)
                (void) fprintf(f, "%s%u%s", format_start, i, format_end);
        cr_assert(fputs(tail, f) >= 0 && fclose(f) == 0);
        expect_output(text, wanted);
}

Test(import_forms, the_result_is_within_the_limits_of_the_executor) {
        expect_repeated(DAEMON "groups { group {", "uuid = \"guest", "\";", 10000, "} }", " guest9999\n");
        expect_repeated(
                DAEMON "groups {", "group { uuid = \"", "\"; }", IMPORT_GROUPS_MAX, "}", "/group-4096.conf");
        expect_repeated(DAEMON "groups {", "group { uuid = \"", "\"; }", IMPORT_GROUPS_MAX + 1, "}",
                "refused:2: there are more than 4096 groups");
}

Test(import_forms, only_known_problems_allow_the_swap) {
        static const struct {
                const char *id;
                Severity severity;
                bool prevents;
        } table[] = {
                { "backend-unreachable", SEVERITY_FAIL, true },
                { "backend-read-only", SEVERITY_FAIL, true },
                { "key-missing", SEVERITY_FAIL, true },
                { "of-a-later-release", SEVERITY_FAIL, true },
                { "never-unmatched", SEVERITY_WARN, false },
                { "member-absent", SEVERITY_FAIL, false },
                { "shared-storage", SEVERITY_FAIL, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(import_is_prevented_by(
                                     &(Problem){ table[i].severity, problem_key_from_string(table[i].id) }),
                        table[i].prevents, "%s", table[i].id);
}
