/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-copy.h"
#include "setup/key-files.h"
#include "util/group-file.h"
#include "util/removed-keys.h"

#include <criterion/criterion.h>
#include <openssl/evp.h>

#define KEY(name, fill)    KEYS_DIR "/" name ".key", fill "0123456789abcdef0123456789abcdef"
#define GROUP(text)        GROUP_FILES_DIR "/web.conf", "[Group]\n" text
#define WEB                GROUP("Members=web1 web2\nSources=key:web\n"), KEY("web", "a")
#define NEVER(file, names) CONFDIR "/" file, "[Policy]\nNever=" names "\n"
#define BMC(host)                                                                      \
        POWER_CONF, "[Power]\nHost=" host "\nAgent=fence_ipmilan\nOption=ip=bmc-" host \
                    "\nOption=password=secret\n"

/* Paths and contents in turn, of the established kvm1 and kvm2, and of kvm3. */
typedef struct Case {
        const char *files[3][12], *want;
        char *state; /* of kvm1 */
} Case;

static void append_base64(char **facts, const char *prefix, const char *text) {
        _cleanup_free_ unsigned char *encoded = must(calloc(2, strlen(text) + 4));

        (void) EVP_EncodeBlock(encoded, (const unsigned char *) text, (int) strlen(text));
        text_append(facts, "", prefix);
        text_append(facts, "", (const char *) encoded);
}

static SiteFiles files_of(const char *host, const char *const *pairs) {
        _cleanup_free_ char *facts = must(strdup(""));

        for (; *pairs; pairs += 2) {
                append_base64(&facts, "\nfile=", pairs[0]);
                append_base64(&facts, " ", pairs[1]);
        }
        return site_files_parse(host, (Bytes){ facts, strlen(facts) });
}

/* The error; or the description, the warning, and the files. */
static char *outcome(const Case *c) {
        static const Nodes nodes = { 3, { { 1, "kvm1" }, { 2, "kvm2" }, { 3, "kvm3" } } };
        SiteFiles all[] = { files_of("kvm1", c->files[0]), files_of("kvm2", c->files[1]),
                files_of("kvm3", c->files[2]) };
        _cleanup_(copy_plan_done) CopyPlan p = {};
        all[0].state.data = c->state;
        char *text =
                copy_check_sources(all, 2) ?: copy_plan_make(all, 2, &all[2], &nodes, &nodes.list[2], &p);

        if (!text) {
                text = p.files.n > 0 ? copy_plan_describe(&p) : must(strdup("nothing"));
                text_append(&text, ";", p.warning ?: "");
                for (size_t i = 0; i < p.files.n; i++)
                        text_append(&text, "|", p.files.list[i].bytes.data);
        }
        for (size_t i = 0; i < ELEMENTSOF(all); i++)
                site_files_done(&all[i]);
        return text;
}

static void expect_all(const Case *cases, size_t n) {
        for (size_t i = 0; i < n; i++) {
                _cleanup_free_ char *got = outcome(&cases[i]);

                cr_expect_not_null(
                        strstr(got, cases[i].want), "case %zu: wanted %s, got %s", i, cases[i].want, got);
        }
}

Test(connect_copy, a_new_host_gets_what_the_others_share) {
        static const Case cases[] = {
                { { { WEB }, { WEB } },
                        "1 group and 1 key copied;|a0123456789abcdef0123456789abcdef|[Group]" },
                { { { WEB }, { WEB }, { WEB } }, "nothing;" },
                { { { WEB }, { GROUP("# mine\nSources=key:web\nMembers=web2, web1\n"), KEY("web", "a") } },
                        "1 group and 1 key copied" },
                { { { WEB, KEY("default", "b") }, { WEB, KEY("default", "c") }, { KEY("default", "d") } },
                        "1 group and 1 key copied" },
                { { { WEB, KEY("web.next", "b") }, { WEB, KEY("web.next", "b") } },
                        "1 group and 2 keys copied" },
                { { { GROUP("Members=a\nSources=key:default\n"), KEY("default", "b") },
                          { GROUP("Members=a\nSources=key:default\n"), KEY("default", "b") },
                          { KEY("default", "d") } },
                        "1 group and 1 key copied" },
                { { { NEVER("fence-virt.conf", "a b") }, { NEVER("fence-virt.conf.d/x.conf", "b a") } },
                        "1 settings file copied;|" },
                { { { NEVER("fence-virt.conf", "a") }, { NEVER("fence-virt.conf", "a") },
                          { NEVER("fence-virt.conf", "b") } },
                        "nothing;Never= differs between kvm1 and kvm3" },
                { { { BMC("kvm2") }, { BMC("kvm1") } }, "2 power devices copied;|[Power]\nHost=kvm1\n" },
                { { { BMC("kvm3") }, { BMC("kvm1") }, { BMC("kvm1") } }, "nothing;" },
                { { { CONFDIR "/system-uuid", "x", "/etc/shadow", "x", KEYS_DIR "/../x.key", "x", AMQP_KEY,
                            "x" },
                          { AMQP_KEY, "x" } },
                        "nothing;" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect_copy, a_disagreement_stops_it) {
        static const Case cases[] = {
                { { { WEB }, {} }, "web.conf differs between kvm1 and kvm2" },
                { { {}, { WEB } }, "web.conf differs between kvm1 and kvm2" },
                { { { GROUP("Members=a\nNodes=a=x\n") }, { GROUP("Members=a\nNodes=a=y\n") } },
                        "web.conf differs" },
                { { { GROUP("nonsense\n") }, { GROUP("nonsense\n") } }, "web.conf is invalid" },
                { { { WEB }, { WEB, KEY("web.next", "b") } }, "web.next.key differs" },
                { { { NEVER("fence-virt.conf", "a") }, {} }, "Never= differs between kvm1 and kvm2" },
                { { { WEB }, { WEB }, { GROUP("Members=other\n") } },
                        "kvm3 has another " GROUP_FILES_DIR "/web.conf" },
                { { { WEB }, { WEB }, { KEY("web", "b") } }, "kvm3 has another " KEYS_DIR "/web.key" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect_copy, a_removed_key_does_not_join_with_its_host) {
        const char *key[] = { KEY("old", "z") };
        _cleanup_free_ char *fingerprint = must(key_file_fingerprint(key[1], strlen(key[1]))),
                            *line = text_format("%s old\n", fingerprint);
        const Case cases[] = {
                { { {}, { REMOVED_KEYS_PATH, line }, { KEY("renamed", "z") } },
                        "still has a key that the cluster has removed" },
                { { {}, { REMOVED_KEYS_PATH, line }, { KEY("old", "y") } }, line },
                { { { KEY("old", "z") }, { KEY("old", "z") }, { REMOVED_KEYS_PATH, line, KEY("old", "y") } },
                        "old.key on kvm1 is a key that was removed or revoked on kvm3" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect_copy, a_group_that_another_host_will_lack_is_named) {
        _cleanup_(site_files_done) SiteFiles own = files_of("kvm3", (const char *[]){ WEB, NULL });
        const SiteFiles empty = { "kvm1" };
        _cleanup_free_ char *lacks = copy_check_group(&own, false, &own.list[0], &empty, &(CopyPlan){});
        _cleanup_free_ char *has = copy_check_group(&own, false, &own.list[0], &own, &(CopyPlan){});
        _cleanup_free_ char *gets = copy_check_group(&own, false, &own.list[0], &empty, &(CopyPlan){ own });

        cr_assert_not_null(lacks);
        cr_expect_not_null(
                strstr(lacks, "kvm3 keeps " GROUP_FILES_DIR "/web.conf, which kvm1 does not have"));
        cr_expect_null(has);
        cr_expect_null(gets);
}

Test(connect_copy, a_device_that_a_host_does_not_trust_is_not_copied) {
        const Case faulty = { { { BMC("kvm2") }, { BMC("kvm1") } },
                "1 power device copied;A power device of kvm2 does not work on kvm1",
                (char[]){ "\nfaulty-device=kvm2\n" } };

        expect_all(&faulty, 1);
}
