/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "scratch.h"

#include "peers/inventory-file.h"
#include "policy/policy-data.h"

#include <string.h>

#define VM(last) "00000000-0000-4000-8000-00000000000" last

static Backend peer = { .node = 2 };
static Backends where = { .list = { &peer }, .n = 1 };
static Inventory c = { .backends = &where };

static const WorkerRecord domains[] = {
        { .name = "web1", .uuid = VM("1"), .state = WORKER_STATE_RUNNING, .labels = "blue green" },
        { .name = "a name with\ta tab", .uuid = VM("2"), .state = WORKER_STATE_SHUTOFF },
        { .name = "web3", .uuid = VM("3"), .state = WORKER_STATE_RUNNING, .transient = 1 },
};

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_EXEC_STATE, ".");
}

TestSuite(inventory, .init = set_up, .fini = scratch_tear_down);

static void list(size_t n) {
        inventory_replace(&c, 2, domains, n, c.serial);
}

static Listed listed(const char *name, const char *uuid) {
        Lookup l = { .other_host = true, .node = 2 };

        inventory_annotate(&c, name, uuid, &l, 1);
        return l.listed;
}

static bool is_undefined(const char *text) {
        CachedLocation p;

        cr_assert(inventory_find(&c, text, &p), "%s", text);
        return inventory_is_undefined(&c, &p.domain);
}

static int reload(void) {
        inventory_done(&c);
        c.backends = &where;
        return inventory_load(&c, DIR_EXEC_STATE, "inventory");
}

Test(inventory, a_peer_vetoes_by_name_and_by_uuid) {
        cr_expect_eq(listed("web9", VM("9")), LISTED_UNKNOWN);
        list(3);
        cr_expect_eq(listed("web9", VM("9")), LISTED_NOT);
        cr_expect_eq(listed("web1", VM("9")), LISTED_RUNNING);
        cr_expect_eq(listed("web9", VM("2")), LISTED_DEFINED);
        list(0);
        cr_expect_eq(listed("web1", VM("1")), LISTED_FORMERLY);
}

Test(inventory, a_start_on_a_peer_is_remembered_after_its_stop) {
        const FenceRequest running = { .name = "web1" }, stopped = { .uuid = VM("2") };
        int64_t before_usec = (int64_t) now_boottime() - 1;
        WorkerRecord event = domains[1];

        list(3);
        inventory_event(&c, 2, &domains[0]);
        cr_expect_not(
                inventory_has_started(&c, 2, &running, before_usec), "it has only been paused or resumed");
        event.state = WORKER_STATE_RUNNING;
        inventory_event(&c, 2, &event);
        inventory_event(&c, 2, &domains[1]);
        list(3);
        cr_expect(inventory_has_started(&c, 2, &stopped, before_usec));
        cr_expect_not(inventory_has_started(&c, 3, &stopped, before_usec));
        cr_expect_not(inventory_has_started(&c, 2, &stopped, (int64_t) now_boottime()));
}

Test(inventory, a_former_definition_vetoes_only_while_its_host_does_not_answer) {
        Lookup answered = { .kind = LOOKUP_NOT_FOUND, .other_host = true, .node = 2 };

        list(3);
        list(0);
        inventory_annotate(&c, "web1", VM("1"), &answered, 1);
        cr_expect_eq(answered.listed, LISTED_NOT);
        cr_assert_eq(inventory_save(&c, DIR_EXEC_STATE, "inventory"), 0);
        cr_assert_eq(reload(), 0);
        cr_expect_eq(listed("web1", VM("9")), LISTED_FORMERLY);
}

Test(inventory, a_late_list_does_not_undo_an_event) {
        uint64_t requested = c.serial;

        inventory_event(&c, 2, &domains[0]);
        inventory_replace(&c, 2, NULL, 0, requested);
        cr_expect_eq(listed("web1", ""), LISTED_RUNNING);
        list(0);
        cr_expect_not(is_undefined("web1"), "a transient domain that no list ever had");
}

/* Lets a day pass. The entries keep their order of age. */
static void expire(const char *members) {
        _cleanup_(policy_unrefp) Policy *policy = policy_new(POLICY_DEFAULT_DENY);
        ConfError e = {};
        char text[100];

        (void) snprintf(text, sizeof(text), "[Group]\nMembers=%s\n", members);
        cr_assert_eq(policy_parse_group(policy, "g", "g.conf", text, strlen(text), &e), 0, "%s", e.message);
        policy_sort(policy);
        for (size_t i = 0; i < c.n; i++)
                c.list[i].seen_sec = c.list[i].serial;
        inventory_expire(&c, policy);
}

Test(inventory, only_entries_that_a_host_no_longer_lists_expire) {
        CachedLocation p;

        list(3);
        list(1);
        expire("db1 db2");
        cr_expect(inventory_find(&c, "web1", &p));
        cr_expect_not(inventory_find(&c, "web3", &p));
}

Test(inventory, the_latest_entry_of_a_member_does_not_expire) {
        const WorkerRecord again = {
                .name = "web3", .uuid = VM("4"), .state = WORKER_STATE_RUNNING, .transient = 1
        };
        CachedLocation p;

        list(3);
        inventory_replace(&c, 2, &again, 1, c.serial);
        list(0);
        expire("web3 db1");
        cr_assert_eq(c.n, 1);
        cr_assert(inventory_find(&c, "web3", &p));
        cr_expect_str_eq(p.domain.uuid, VM("4"));
        cr_expect_not(is_undefined("web3"));
}

Test(inventory, knows_which_domains_were_undefined) {
        list(3);
        peer.unresponsive = true;
        cr_expect_not(is_undefined("web1"), "its host is down");
        where.n = 0;
        cr_expect_not(is_undefined("web1"), "its host was removed");
        where.n = 1;
        list(0);
        cr_expect(is_undefined("web1"), "an unrelated host being down says nothing");
        cr_expect_not(is_undefined("web3"), "transient");
}

Test(inventory, a_restart_loses_nothing_and_a_truncated_file_vetoes) {
        struct stat st;
        CachedLocation p;

        list(3);
        cr_assert_eq(inventory_save(&c, DIR_EXEC_STATE, "inventory"), 0);
        cr_assert_eq(reload(), 0);
        cr_expect_eq(listed(domains[1].name, ""), LISTED_DEFINED);
        cr_expect_eq(listed("web9", ""), LISTED_NOT);
        cr_expect_not(is_undefined("web3"));
        cr_assert(inventory_find(&c, VM("1"), &p));
        cr_expect_str_eq(p.domain.labels, "blue green");

        cr_assert_eq(stat(scratch_path("inventory"), &st), 0);
        while (--st.st_size > 0) {
                cr_assert_eq(truncate(scratch_path("inventory"), st.st_size), 0);
                cr_expect_eq(reload(), -EBADMSG);
                cr_expect_eq(listed("web9", ""), LISTED_UNKNOWN);
        }
}

Test(inventory, a_name_can_have_meant_several_domains) {
        char uuids[4][WORKER_UUID_SIZE];
        CachedLocation p;

        list(1);
        inventory_record_lookup(&c, &(Lookup){ .name = "web1", .uuid = VM("1"), .node = 3 }, c.serial);
        cr_expect_eq(inventory_uuids(&c, "web1", uuids, 4), 1);
        inventory_record_lookup(&c, &(Lookup){ .name = "web1", .uuid = VM("2") }, c.serial);
        cr_assert(inventory_find(&c, "web1", &p));
        cr_expect_str_eq(p.domain.uuid, VM("2"), "the last one");
        cr_expect_eq(inventory_uuids(&c, "web1", uuids, 4), 2);
        cr_expect_eq(inventory_uuids(&c, "web1", uuids, 1), 1);
}

/* The host's list has this domain, if any, and on host 2 a stopped web1 with the UUID 1. */
static void list_beside_web1(uint32_t node, const char *name, uint32_t state) {
        WorkerRecord records[] = { { .name = "web1", .uuid = VM("1"), .state = WORKER_STATE_SHUTOFF },
                { .uuid = VM("2"), .state = state } };

        COPY_STRING(records[1].name, name);
        inventory_replace(&c, node, records + (node != 2), (node == 2) + (*name != 0), c.serial);
}

static void list_old_web1(uint32_t node) {
        inventory_replace(&c, node,
                &(WorkerRecord){ .name = "web1", .uuid = VM("2"), .state = WORKER_STATE_RUNNING }, 1,
                c.serial);
}

static void let_time_pass(void) {
        for (size_t i = 0; i < c.n; i++)
                c.list[i].stopped_usec /= 2;
}

Test(inventory, a_name_does_not_mean_the_domain_that_was_deleted) {
        list_old_web1(2);
        list_beside_web1(2, "", 0);
        cr_expect_not(inventory_has_namesake(&c, "web1", VM("1")));
        let_time_pass();
        list_beside_web1(3, "web1-old", WORKER_STATE_RUNNING);
        cr_expect_not(inventory_has_namesake(&c, "web1", VM("1")), "and defined again on another host");
}

Test(inventory, nor_the_one_that_was_renamed_wherever_it_runs) {
        list_old_web1(2);
        list_beside_web1(2, "web1-old", WORKER_STATE_SHUTOFF);
        let_time_pass();
        list_beside_web1(2, "web1-old", WORKER_STATE_RUNNING);
        cr_expect_not(inventory_has_namesake(&c, "web1", VM("1")));
        list_beside_web1(4, "web1-old", WORKER_STATE_RUNNING);
        list_beside_web1(2, "", 0);
        cr_expect_not(inventory_has_namesake(&c, "web1", VM("1")));
}

Test(inventory, it_means_an_instance_that_has_migrated_to_another_name_until_that_stops) {
        list_old_web1(2);
        list_beside_web1(3, "other", WORKER_STATE_RUNNING);
        list_beside_web1(2, "", 0);
        cr_expect(inventory_has_namesake(&c, "web1", VM("1")));
        list_beside_web1(2, "other", WORKER_STATE_RUNNING);
        list_beside_web1(3, "", 0);
        cr_assert_eq(inventory_save(&c, DIR_EXEC_STATE, "inventory"), 0);
        cr_assert_eq(reload(), 0);
        for (size_t i = 0; i < c.n; i++)
                c.list[i].seen_sec = 0;
        inventory_expire(&c, &(Policy){});
        cr_expect(inventory_has_namesake(&c, "web1", VM("1")), "after its way back, a restart and a day");
        list_beside_web1(2, "other", WORKER_STATE_SHUTOFF);
        cr_expect_not(inventory_has_namesake(&c, "web1", VM("1")));
        list_beside_web1(2, "other", WORKER_STATE_RUNNING);
        cr_expect_not(inventory_has_namesake(&c, "web1", VM("1")));
}

/* What is appended to an answer with these records, as "NAME:LAST DIGIT OF THE UUID:STATE" or "[LABELS]". */
static const char *appended(LookupKind kind, const WorkerRecord *answer, size_t n) {
        static char text[256];
        const Lookup lookup = { .kind = kind, .node = 2 };
        QueryResult result = { .lookups = &lookup, .n_asked = 1, .records = answer, .n_records = n };
        _cleanup_free_ WorkerRecord *records = NULL;
        int used = 0;

        cr_assert_eq(inventory_complete(&c, &result, &records), 0);
        cr_assert(n == 0 || memcmp(result.records, answer, n * sizeof(*answer)) == 0);
        text[0] = '\0';
        for (size_t i = n; i < result.n_records; i++) {
                const WorkerRecord *r = &result.records[i];

                used += snprintf(text + used, sizeof(text) - (size_t) used, "%s%s:%c:%s",
                        used > 0 ? " " : "", r->name, r->uuid[35],
                        r->state == WORKER_STATE_RUNNING ? "on" : "off");
                if (r->labels[0])
                        used += snprintf(text + used, sizeof(text) - (size_t) used, "[%s]", r->labels);
        }
        return text;
}

#define expect_appended(wanted, ...)                          \
        do {                                                  \
                const char *_text = appended(__VA_ARGS__);    \
                cr_expect_str_eq(_text, wanted, "%s", _text); \
        } while (0)

Test(inventory, a_list_includes_the_domains_of_an_unresponsive_host) {
        list(2);
        expect_appended("", LOOKUP_FOUND, domains, 2);
        expect_appended("a name with\ta tab:2:off web1:1:on[blue green]", LOOKUP_UNREACHABLE, NULL, 0);
        inventory_clear(&c, 2, DOMAIN_RUNNING);
        expect_appended("a name with\ta tab:2:off web1:1:off[blue green]", LOOKUP_UNREACHABLE, NULL, 0);
}

Test(inventory, a_list_includes_a_stopped_transient_domain_but_no_undefined_one) {
        WorkerRecord labelled = domains[2];

        list(3);
        expect_appended("", LOOKUP_FOUND, domains, 3);
        COPY_STRING(labelled.labels, domains[0].labels);
        inventory_replace(&c, 2, &labelled, 1, c.serial);
        /* The answer can precede the event. */
        expect_appended("web3:3:on[blue green]", LOOKUP_FOUND, NULL, 0);
        list(0);
        expect_appended("web3:3:off[blue green]", LOOKUP_FOUND, NULL, 0);
        expect_appended("web3:3:off[blue green]", LOOKUP_UNREACHABLE, NULL, 0);
}

Test(inventory, a_list_includes_only_the_last_domain_that_had_a_name) {
        WorkerRecord next = {
                .name = "web3", .uuid = VM("4"), .state = WORKER_STATE_RUNNING, .transient = 1
        };

        list(3);
        list(0);
        expect_appended("", LOOKUP_FOUND, &next, 1);
        inventory_replace(&c, 2, &next, 1, c.serial);
        list(0);
        expect_appended("web3:4:off", LOOKUP_FOUND, NULL, 0);

        next.transient = 0;
        inventory_replace(&c, 2, &next, 1, c.serial);
        list(0);
        cr_expect(is_undefined("web3"));
        expect_appended("", LOOKUP_FOUND, NULL, 0);
}

Test(inventory, a_list_omits_the_former_name_of_a_running_domain) {
        const WorkerRecord renamed = { .name = "new", .uuid = VM("3"), .state = WORKER_STATE_RUNNING };

        list(3);
        inventory_replace(&c, 2, &renamed, 1, c.serial);
        expect_appended("", LOOKUP_FOUND, &renamed, 1);
}
