/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "policy/policy-data.h"
#include "protocol/wire.h"

#define UUID1       "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
#define UUID1_UPPER "4DEA22B3-1D52-D8F3-2516-782E98AB3FA0"
#define UUID2       "11111111-2222-3333-4444-555555555555"
#define UUID3       "99999999-2222-3333-4444-555555555555"

#define DOMAIN(name, uuid) (&(PolicyDomain){ (name), (uuid), "" })

static void add_group(Policy *p, const char *name, const char *text) {
        ConfError error = {};

        cr_assert_eq(policy_parse_group(p, name, "test.conf", text, strlen(text), &error), 0, "%s: %s", name,
                error.message);
}

/* web: two domains by name and one by UUID, all actions. db: status and list only. net: sources are
 * addresses. self: no sources, members only. */
static Policy *example(void) {
        Policy *p = policy_new(POLICY_DEFAULT_DENY);

        cr_assert_not_null(p);
        add_group(p, "db",
                "[Group]\nMembers=db1 db2 web1\nSources=key:web key:db cid:3 " UUID3
                "\nActions=status list\n");
        add_group(p, "net", "[Group]\nMembers=net1\nSources=10.1.2.0/23 2001:db8::/33 192.168.122.11\n");
        add_group(p, "self", "[Group]\nMembers=" UUID2 " self2\nActions=off\n");
        add_group(p, "web", "[Group]\nMembers=web1 web2 " UUID1_UPPER "\nSources=key:web\n");
        policy_sort(p);
        return p;
}

/* Written as in a group file: "key:web", "cid:3", an address, a UUID; or "UUID name". Addresses and
 * CIDs get a key that no group names. */
static Requester requester(const char *text) {
        Requester i = {};
        unsigned cid;

        (void) snprintf(i.source, sizeof(i.source), "%s", text);
        if (strncmp(text, "key:", 4) == 0) {
                (void) snprintf(i.key, sizeof(i.key), "%s", text + 4);
                return i;
        }
        if (strlen(text) >= 36 && text[8] == '-') {
                (void) snprintf(i.uuid, sizeof(i.uuid), "%.36s", text);
                (void) snprintf(i.name, sizeof(i.name), "%s", text[36] ? text + 37 : "");
                return i;
        }
        (void) snprintf(i.key, sizeof(i.key), "other");
        if (sscanf(text, "cid:%u", &cid) == 1) {
                i.family = AF_VSOCK;
                i.cid = cid;
                return i;
        }
        i.family = strchr(text, ':') ? AF_INET6 : AF_INET;
        cr_assert_eq(inet_pton(i.family, text, i.address), 1, "%s", text);
        return i;
}

/* policy_check(), after verifying that the other entry points give the same verdict. */
static Verdict check(const Policy *p, const Requester *who, Action action, const PolicyDomain *domain,
        Reason *ret_reason) {
        Verdict v = policy_check(p, who, action, domain, ret_reason);
        PolicyScope scope;

        cr_expect_eq(policy_check(p, who, action, domain, NULL), v);
        memset(&scope, 0xa5, sizeof(scope));
        policy_scope(p, who, action, &scope);
        cr_expect_eq(policy_scope_check(&scope, domain), v);
        if (v == VERDICT_ALLOW)
                cr_expect_eq(policy_check_requester(p, who, action, NULL), VERDICT_ALLOW);
        return v;
}

Test(policy, allows_what_a_group_says_and_nothing_else) {
        static const struct {
                const char *requester;
                Action action;
                const char *name, *uuid;
                const char *group; /* the one that allows it, or NULL */
        } table[] = {
                { "key:web", ACTION_OFF, "web1", UUID3, "web" },
                { "key:web", ACTION_OFF, "web2", UUID3, "web" },
                { "key:web", ACTION_REBOOT, "web2", UUID3, "web" },
                { "key:web", ACTION_ON, "web2", "", "web" },
                { "key:web", ACTION_STATUS, "web1", UUID3, "db" },
                { "key:web", ACTION_LIST, "web2", UUID3, "web" },
                { "key:web", ACTION_OFF, "renamed", UUID1, "web" },
                { "key:web", ACTION_OFF, "", UUID1_UPPER, "web" },
                { "key:web", ACTION_OFF, "Web1", UUID3, NULL },
                { "key:web", ACTION_OFF, "web", UUID3, NULL },
                { "key:web", ACTION_OFF, "web11", UUID3, NULL },
                { "key:web", ACTION_OFF, "", UUID3, NULL },
                { "key:web", ACTION_OFF, "", "", NULL },
                { "key:web", ACTION_OFF, "db1", UUID3, NULL },
                { "key:web", ACTION_STATUS, "db1", UUID3, "db" },
                { "key:db", ACTION_STATUS, "db2", UUID3, "db" },
                { "key:db", ACTION_OFF, "db2", UUID3, NULL },
                { "key:db", ACTION_OFF, "web1", UUID3, NULL },
                { "key:we", ACTION_OFF, "web1", UUID3, NULL },
                { "key:web2", ACTION_OFF, "web1", UUID3, NULL },
                { "key:WEB", ACTION_OFF, "web1", UUID3, NULL },
                { "cid:3", ACTION_STATUS, "db1", UUID3, "db" },
                { "cid:33", ACTION_STATUS, "db1", UUID3, NULL },
                { "10.1.2.0", ACTION_OFF, "net1", UUID3, "net" },
                { "10.1.3.255", ACTION_OFF, "net1", UUID3, "net" },
                { "10.1.1.255", ACTION_OFF, "net1", UUID3, NULL },
                { "10.1.4.0", ACTION_OFF, "net1", UUID3, NULL },
                { "192.168.122.11", ACTION_OFF, "net1", UUID3, "net" },
                { "192.168.122.10", ACTION_OFF, "net1", UUID3, NULL },
                { "2001:db8:7fff::1", ACTION_OFF, "net1", UUID3, "net" },
                { "2001:db8:8000::", ACTION_OFF, "net1", UUID3, NULL },
                { "a01:200::", ACTION_OFF, "net1", UUID3, NULL }, /* first bytes as 10.1.2.0 */
                { UUID3, ACTION_STATUS, "db1", "", "db" },
                { UUID2, ACTION_OFF, "self2", UUID3, "self" },
                { UUID2, ACTION_ON, "self2", UUID3, NULL },
                { UUID1, ACTION_OFF, "web2", UUID3, "web" },
                { UUID1_UPPER, ACTION_OFF, "web2", UUID3, "web" },
                { UUID3 " self2", ACTION_OFF, "x", UUID2, "self" },
                { UUID3 " self3", ACTION_OFF, "x", UUID2, NULL },
        };
        _cleanup_(policy_unrefp) Policy *p = example();

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const Requester who = requester(table[i].requester);
                Reason reason = {};

                cr_expect_eq(check(p, &who, table[i].action, DOMAIN(table[i].name, table[i].uuid), &reason),
                        table[i].group ? VERDICT_ALLOW : VERDICT_DENY, "row %zu, %s: %s", i,
                        table[i].requester, reason.text);
                if (table[i].group)
                        cr_expect_str_eq(reason.group, table[i].group, "row %zu", i);
                cr_expect_neq(reason.text[0], '\0');
        }
}

Test(policy, denies_unauthorized_requesters_before_resolving) {
        static const struct {
                const char *requester;
                Action action;
                Verdict verdict;
        } table[] = {
                { "key:web", ACTION_OFF, VERDICT_ALLOW },
                { "key:db", ACTION_OFF, VERDICT_DENY },
                { "key:db", ACTION_LIST, VERDICT_ALLOW },
                { "key:nobody", ACTION_LIST, VERDICT_DENY },
                { UUID2, ACTION_OFF, VERDICT_ALLOW },
                { UUID2, ACTION_LIST, VERDICT_DENY },
                { UUID3 " self2", ACTION_OFF, VERDICT_ALLOW },
                { UUID3 " self3", ACTION_OFF, VERDICT_DENY },
                { "10.1.3.1", ACTION_REBOOT, VERDICT_ALLOW },
                { "10.1.9.1", ACTION_REBOOT, VERDICT_DENY },
        };
        _cleanup_(policy_unrefp) Policy *p = example();

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const Requester who = requester(table[i].requester);
                Reason reason = {};

                cr_expect_eq(policy_check_requester(p, &who, table[i].action, &reason), table[i].verdict,
                        "row %zu: %s", i, reason.text);
                cr_expect_neq(reason.text[0], '\0');
        }
}

/* Monitor tells a cluster that it cannot fence. */
Test(policy, monitor_is_allowed_to_whoever_can_switch_something_off) {
        static const struct {
                const char *requester;
                Verdict verdict;
        } table[] = {
                { "key:web", VERDICT_ALLOW },
                { "key:db", VERDICT_DENY }, /* queries only */
                { "key:nobody", VERDICT_DENY },
                { UUID2, VERDICT_ALLOW },
                { UUID3 " self3", VERDICT_DENY },
        };
        _cleanup_(policy_unrefp) Policy *p = example(), *open = policy_new(POLICY_DEFAULT_ALLOW),
                                        *reboots = policy_new(POLICY_DEFAULT_DENY);
        const Requester web = requester("key:web");
        Reason reason = {};

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const Requester who = requester(table[i].requester);

                cr_expect_eq(check(p, &who, ACTION_MONITOR, DOMAIN("", ""), &reason), table[i].verdict,
                        "row %zu: %s", i, reason.text);
                cr_expect_eq(check(open, &who, ACTION_MONITOR, DOMAIN("", ""), NULL), VERDICT_ALLOW);
        }
        add_group(reboots, "web", "[Group]\nMembers=web1\nSources=key:web\nActions=reboot\n");
        policy_sort(reboots);
        cr_expect_eq(check(reboots, &web, ACTION_MONITOR, DOMAIN("", ""), NULL), VERDICT_ALLOW);
}

Test(policy, null_is_allowed_and_what_is_no_action_is_not) {
        static const struct {
                Action action;
                Verdict verdict;
        } table[] = {
                { ACTION_NULL, VERDICT_ALLOW },
                { _ACTION_MAX, VERDICT_DENY },
                { (Action) 33, VERDICT_DENY },
                { (Action) -1, VERDICT_DENY },
        };
        _cleanup_(policy_unrefp) Policy *p = example(), *open = policy_new(POLICY_DEFAULT_ALLOW);
        const Requester who = requester("key:nobody");

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_eq(check(p, &who, table[i].action, DOMAIN("web1", UUID1), NULL), table[i].verdict);
                cr_expect_eq(
                        check(open, &who, table[i].action, DOMAIN("web1", UUID1), NULL), table[i].verdict);
                cr_expect_eq(policy_check_requester(p, &who, table[i].action, NULL), table[i].verdict);
        }
}

Test(policy, the_default_counts_only_without_any_group) {
        _cleanup_(policy_unrefp) Policy *deny = policy_new(POLICY_DEFAULT_DENY),
                                        *allow = policy_new(POLICY_DEFAULT_ALLOW),
                                        *group = policy_new(POLICY_DEFAULT_ALLOW);
        const Requester who = requester("key:any");
        Reason reason = {};

        cr_expect_eq(policy_n_groups(deny), 0);
        cr_expect_eq(check(deny, &who, ACTION_STATUS, DOMAIN("web1", UUID1), &reason), VERDICT_DENY);
        cr_expect_str_eq(reason.text, "there are no groups, and Default= is deny");
        cr_expect_eq(check(deny, &who, ACTION_MONITOR, DOMAIN("", ""), NULL), VERDICT_DENY);
        cr_expect_eq(policy_check_requester(deny, &who, ACTION_OFF, NULL), VERDICT_DENY);
        cr_expect_eq(check(allow, &who, ACTION_OFF, DOMAIN("web1", UUID1), &reason), VERDICT_ALLOW);
        cr_expect_str_eq(reason.text, "there are no groups, and Default= is allow");
        cr_expect_eq(check(allow, &who, ACTION_LIST, DOMAIN("", ""), NULL), VERDICT_ALLOW);

        const Requester channel = { .family = AF_UNIX, .uuid = UUID1 };
        Requester vsock = { .family = AF_VSOCK, .cid = 3, .uuid = UUID1 };
        cr_expect_eq(check(allow, &channel, ACTION_OFF, DOMAIN("web1", UUID1), NULL), VERDICT_ALLOW);
        cr_expect_eq(check(allow, &vsock, ACTION_OFF, DOMAIN("web1", UUID1), NULL), VERDICT_DENY);
        (void) snprintf(vsock.key, sizeof(vsock.key), "any");
        cr_expect_eq(check(allow, &vsock, ACTION_OFF, DOMAIN("web1", UUID1), NULL), VERDICT_ALLOW);

        add_group(group, "one", "[Group]\nMembers=web9\n");
        policy_sort(group);
        cr_expect_eq(policy_n_groups(group), 1);
        cr_expect_eq(check(group, &who, ACTION_STATUS, DOMAIN("web1", UUID1), &reason), VERDICT_DENY);
        cr_expect_str_eq(reason.text, "key:any with key:any is not a source of any group");
}

Test(policy, an_unauthenticated_requester_is_denied_whatever_its_address) {
        _cleanup_(policy_unrefp) Policy *p = example(), *allow = policy_new(POLICY_DEFAULT_ALLOW);
        Requester who = requester("10.1.2.3");
        Reason reason = {};

        cr_expect_eq(check(p, &who, ACTION_OFF, DOMAIN("net1", UUID3), NULL), VERDICT_ALLOW);
        who.key[0] = '\0';
        cr_expect_eq(check(p, &who, ACTION_OFF, DOMAIN("net1", UUID3), &reason), VERDICT_DENY);
        cr_expect_str_eq(reason.text, "the requester has neither a key nor a verified domain");
        cr_expect_eq(policy_check_requester(p, &who, ACTION_OFF, NULL), VERDICT_DENY);
        cr_expect_eq(check(allow, &who, ACTION_OFF, DOMAIN("net1", UUID3), NULL), VERDICT_DENY);
}

static void add_never(Policy *p, const char *word) {
        const char *reason = "";

        cr_assert_eq(policy_add_never(p, word, &reason), 0, "%s: %s", word, reason);
}

Test(policy, never_protects_from_power_off) {
        static const struct {
                const char *requester;
                Action action;
                PolicyDomain domain;
                const char *reason; /* NULL: allowed */
        } table[] = {
                { "key:web", ACTION_OFF, { "web1", UUID3, "" }, "web1 is protected by Never=" },
                { "key:web", ACTION_REBOOT, { "web1", UUID3, "" }, "web1 is protected by Never=" },
                { "key:web", ACTION_ON, { "web1", UUID3, "" }, NULL },
                { "key:web", ACTION_STATUS, { "web1", UUID3, "" }, NULL },
                { "key:web", ACTION_LIST, { "web1", UUID3, "" }, NULL },
                { "key:web", ACTION_OFF, { "web2", UUID1_UPPER, "" }, "web2 is protected by Never=" },
                { "key:web", ACTION_OFF, { "", UUID1, "" }, UUID1 " is protected by Never=" },
                { "key:web", ACTION_OFF, { "web2", UUID3, "x pet" }, "web2 is protected by Never=" },
                { "key:web", ACTION_OFF, { "web2", UUID3, "pets x" }, NULL },
                /* unauthorized requesters do not learn about Never= */
                { "key:db", ACTION_OFF, { "web1", UUID3, "" }, "group db does not allow off" },
                { "key:no", ACTION_OFF, { "web1", UUID3, "" },
                        "key:no with key:no is not a source of any group" },
        };
        _cleanup_(policy_unrefp) Policy *p = example(), *open = policy_new(POLICY_DEFAULT_ALLOW);

        for (int i = 0; i < 2; i++) {
                add_never(i ? open : p, "web1");
                add_never(i ? open : p, UUID1_UPPER);
                add_never(i ? open : p, "metadata:pet");
                policy_sort(i ? open : p);
        }
        cr_expect(policy_uses_labels(p));
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const Requester who = requester(table[i].requester);
                const PolicyDomain *d = &table[i].domain;
                Verdict want = table[i].reason ? VERDICT_DENY : VERDICT_ALLOW;
                Reason reason = {};

                cr_expect_eq(check(p, &who, table[i].action, d, &reason), want, "row %zu", i);
                if (table[i].reason)
                        cr_expect_str_eq(reason.text, table[i].reason, "row %zu", i);

                /* Default=allow does not help either */
                if (strcmp(table[i].requester, "key:web") == 0)
                        cr_expect_eq(check(open, &who, table[i].action, d, NULL), want, "row %zu", i);
        }
}

Test(policy, a_label_of_the_metadata_makes_a_member_and_a_name_like_one_does_not) {
        static const struct {
                PolicyDomain requester, target;
                Verdict verdict;
        } table[] = {
                { { "a", UUID1, "web" }, { "b", UUID2, "web" }, VERDICT_ALLOW },
                { { "a", UUID1, "db web" }, { "b", UUID2, "web db" }, VERDICT_ALLOW },
                { { "a", UUID1, "web" }, { "named", UUID2, "" }, VERDICT_ALLOW },
                { { "named", UUID1, "" }, { "b", UUID2, "web" }, VERDICT_ALLOW },
                { { "a", UUID1, "web" }, { "b", UUID2, "" }, VERDICT_DENY },
                { { "a", UUID1, "" }, { "b", UUID2, "web" }, VERDICT_DENY },
                { { "a", UUID1, "web" }, { "b", UUID2, "webx we Web" }, VERDICT_DENY },
                { { "a", UUID1, "web" }, { "b", UUID2, "named" }, VERDICT_DENY },
                { { "a", UUID1, "web" }, { "metadata:web", UUID2, "" }, VERDICT_DENY },
                { { "metadata:web", UUID1, "" }, { "named", UUID2, "" }, VERDICT_DENY },
                { { "a", UUID1, "metadata:web" }, { "named", UUID2, "" }, VERDICT_DENY },
                { { "a", UUID1, "web" }, { "b", UUID2, "  web" }, VERDICT_DENY },
                { { "a", UUID1, "key:k" }, { "named", UUID2, "" }, VERDICT_DENY },
        };
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY), *without = example();

        cr_expect_not(policy_uses_labels(without));
        add_group(p, "g", "[Group]\nMembers=metadata:web named\nSources=key:k\n");
        policy_sort(p);
        cr_expect(policy_uses_labels(p));
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Requester who = {};

                (void) snprintf(who.name, sizeof(who.name), "%s", table[i].requester.name);
                (void) snprintf(who.uuid, sizeof(who.uuid), "%s", table[i].requester.uuid);
                (void) snprintf(who.labels, sizeof(who.labels), "%s", table[i].requester.labels);
                cr_expect_eq(
                        check(p, &who, ACTION_OFF, &table[i].target, NULL), table[i].verdict, "row %zu", i);
        }
}

Test(policy, knows_who_is_in_any_group) {
        _cleanup_(policy_unrefp) Policy *p = example(), *all = policy_new(POLICY_DEFAULT_ALLOW);

        cr_expect(policy_has_member(p, DOMAIN("web1", UUID3)));
        cr_expect(policy_has_member(p, DOMAIN("any", UUID1)));
        cr_expect_not(policy_has_member(p, DOMAIN("any", UUID3)), "who may ask is no member");
        cr_expect(policy_has_member(all, DOMAIN("any", UUID3)), "without groups everybody is");
}

/* An attacker who can name domains gives one the UUID of another as its name. */
Test(policy, a_domain_named_like_the_uuid_of_a_member_is_no_member) {
        _cleanup_(policy_unrefp) Policy *p = example();
        const Requester who = requester("key:web"), impostor = requester(UUID3 " " UUID1);

        cr_expect_eq(check(p, &who, ACTION_OFF, DOMAIN(UUID1, UUID3), NULL), VERDICT_DENY);
        cr_expect_eq(check(p, &impostor, ACTION_OFF, DOMAIN("web2", ""), NULL), VERDICT_DENY);
}

/* A name without a UUID is not a verified domain. */
Test(policy, a_name_without_a_uuid_makes_no_requester_a_member) {
        _cleanup_(policy_unrefp) Policy *p = example();
        Requester who = requester("key:nobody");

        (void) snprintf(who.name, sizeof(who.name), "self2");
        cr_expect_eq(check(p, &who, ACTION_OFF, DOMAIN("self2", ""), NULL), VERDICT_DENY);
}

/* A domain may be named like a key, and a key like a UUID. */
Test(policy, no_field_can_pass_for_another) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
        Requester key = { .key = UUID1 }, member = { .key = "x", .uuid = UUID3, .name = "key:web" };
        const Requester web = requester("key:web");

        add_group(p, "a", "[Group]\nMembers=key:web cid:3\nSources=" UUID1 " key:web\n");
        policy_sort(p);
        cr_expect_eq(check(p, &key, ACTION_OFF, DOMAIN("cid:3", ""), NULL), VERDICT_DENY);
        cr_expect_eq(check(p, &web, ACTION_OFF, DOMAIN("key:web", ""), NULL), VERDICT_ALLOW);
        cr_expect_eq(check(p, &web, ACTION_OFF, DOMAIN("10.0.0.1", ""), NULL), VERDICT_DENY);
        cr_expect_eq(check(p, &member, ACTION_OFF, DOMAIN("cid:3", ""), NULL), VERDICT_ALLOW,
                "a domain of that name");
}

Test(policy, says_why_in_a_sentence) {
        static const struct {
                const char *requester;
                Action action;
                const char *name;
                const char *group, *text;
        } table[] = {
                { "key:web", ACTION_OFF, "web2", "web", "group web allows off" },
                { "key:db", ACTION_OFF, "db1", "db", "group db does not allow off" },
                { "key:db", ACTION_OFF, "web9", "db", "group db does not allow off" },
                { "key:db", ACTION_STATUS, "web9", "", "web9 is not in any of the requester's groups" },
                { "key:web", ACTION_OFF, "db1", "db", "group db does not allow off" },
                { "cid:4", ACTION_OFF, "web1", "", "cid:4 with key:other is not a source of any group" },
                { UUID1 " x", ACTION_ON, "no\nsuch\033", "",
                        "no?such? is not in any of the requester's groups" },
        };
        _cleanup_(policy_unrefp) Policy *p = example();
        Reason reason = {};

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const Requester who = requester(table[i].requester);

                (void) check(p, &who, table[i].action, DOMAIN(table[i].name, ""), &reason);
                cr_expect_str_eq(reason.group, table[i].group, "row %zu", i);
                cr_expect_str_eq(reason.text, table[i].text, "row %zu", i);
        }
}

Test(policy, every_bit_of_a_network_counts_and_no_bit_behind_it) {
        for (unsigned bits = 0; bits <= 128; bits++) {
                _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
                Requester who = requester("2001:db8:1234:5678:9abc:def0:55aa:aa55");
                char network[POLICY_TEXT_SIZE], text[128];

                policy_network_text(AF_INET6, who.address, bits, network);
                (void) snprintf(text, sizeof(text), "[Group]\nMembers=a\nSources=%s\n", network);
                add_group(p, "g", text);
                policy_sort(p);
                for (unsigned bit = 0; bit < 128; bit++) {
                        who.address[bit / 8] ^= (uint8_t) (0x80 >> bit % 8);
                        cr_expect_eq(check(p, &who, ACTION_OFF, DOMAIN("a", ""), NULL),
                                bit >= bits ? VERDICT_ALLOW : VERDICT_DENY, "%s, bit %u", network, bit);
                        who.address[bit / 8] ^= (uint8_t) (0x80 >> bit % 8);
                }
        }
}

Test(policy, handles_a_thousand_groups_of_fifty) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);
        enum { GROUPS = 1000, MEMBERS = 50 };

        for (unsigned g = 0; g < GROUPS; g++) {
                char text[2048], name[16];
                int n = snprintf(text, sizeof(text), "[Group]\nSources=key:k%u key:all\nMembers=", g);

                for (unsigned m = 0; m < MEMBERS; m++)
                        n += snprintf(text + n, sizeof(text) - (size_t) n, "vm%u ", g * MEMBERS + m);
                (void) snprintf(name, sizeof(name), "g%04u", g);
                add_group(p, name, text);
        }
        policy_sort(p);
        for (unsigned i = 0; i < GROUPS * MEMBERS; i += 7) {
                char name[16], key[16], other[16], group[16];
                Requester who, stranger, all = requester("key:all");
                Reason reason = {};

                (void) snprintf(name, sizeof(name), "vm%u", i);
                (void) snprintf(key, sizeof(key), "key:k%u", i / MEMBERS);
                (void) snprintf(other, sizeof(other), "key:k%u", (i / MEMBERS + 1) % GROUPS);
                (void) snprintf(group, sizeof(group), "g%04u", i / MEMBERS);
                who = requester(key);
                stranger = requester(other);
                cr_assert_eq(
                        check(p, &who, ACTION_OFF, DOMAIN(name, ""), &reason), VERDICT_ALLOW, "%s", name);
                cr_assert_str_eq(reason.group, group);
                cr_assert_eq(check(p, &all, ACTION_OFF, DOMAIN(name, ""), &reason), VERDICT_ALLOW);
                cr_assert_str_eq(reason.group, group);
                cr_assert_eq(
                        check(p, &stranger, ACTION_OFF, DOMAIN(name, ""), NULL), VERDICT_DENY, "%s", name);
        }
}
