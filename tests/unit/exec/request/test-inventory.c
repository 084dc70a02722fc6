/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <stdio.h>
#include <string.h>

#include "fake-backend.h"
#include "loop.h"
#include "request/inventory.h"

#define VM(last) "00000000-0000-4000-8000-00000000000" last

typedef struct Scene {
        sd_event *event;
        FakeDomain domains[3];
        Backends where;
        char directory[64], path[80];
        Inventory inventory;
} Scene;

static void open_scene(Scene *s) {
        *s = (Scene){ .event = loop_new(), .directory = "/tmp/test-census-XXXXXX" };
        cr_assert_not_null(mkdtemp(s->directory));
        (void) snprintf(s->path, sizeof(s->path), "%s/census", s->directory);
        Backend *b = fake_backend_new(s->event, s->domains);
        backends_replace(&s->where, &b, 1);
        cr_assert_geq(inventory_begin(&s->inventory, s->event, &s->where, s->path), 0);
}

static void close_scene(Scene *s) {
        inventory_done(&s->inventory);
        backends_replace(&s->where, NULL, 0);
        sd_event_unref(s->event);
        unlink(s->path);
        cr_expect_eq(rmdir(s->directory), 0);
}

static bool knows(const Scene *s, const char *text, const char *uuid) {
        Place p;

        return inventory_find(&s->inventory, text, &p) && strcmp(p.domain.uuid, uuid) == 0;
}

Test(inventory, keeps_what_the_hosts_have_had) {
        Scene s;

        open_scene(&s);
        loop_until(s.event, !s.inventory.query && loop_now() > 0);
        s.domains[0] = (FakeDomain){ "web1", VM("1"), POWER_ON };
        inventory_refresh_soon(&s.inventory);
        loop_until(s.event, knows(&s, "web1", VM("1")));
        s.domains[0] = (FakeDomain){ "web2", VM("2"), POWER_ON };
        inventory_refresh_soon(&s.inventory);
        loop_until(s.event, knows(&s, "web2", VM("2")));
        cr_expect(knows(&s, "web1", VM("1")), "its host may be off");
        cr_expect(knows(&s, VM("1"), VM("1")));
        cr_expect_not(knows(&s, "web3", VM("1")));
        close_scene(&s);
}

Test(inventory, a_restart_forgets_nothing) {
        Lookup a = { .name = "a name with\ta tab", .uuid = VM("1"), .labels = "blue green" };
        Place p;
        Scene s;

        open_scene(&s);
        inventory_note(&s.inventory, &a);
        inventory_done(&s.inventory);
        cr_assert_geq(inventory_begin(&s.inventory, s.event, &s.where, s.path), 0);
        cr_assert(inventory_find(&s.inventory, a.name, &p));
        cr_expect_str_eq(p.domain.uuid, VM("1"));
        cr_expect_str_eq(p.domain.labels, "blue green");
        close_scene(&s);
}

static bool is_undefined(const Scene *s, const char *text) {
        Place p;

        return inventory_find(&s->inventory, text, &p) && inventory_is_undefined(&s->inventory, &p.domain);
}

Test(inventory, knows_what_does_not_end_by_itself) {
        Scene s;

        open_scene(&s);
        s.domains[0] = (FakeDomain){ "web1", VM("1"), POWER_ON };
        s.domains[1] = (FakeDomain){ "web2", VM("2"), POWER_ON, .transient = true };
        inventory_refresh_soon(&s.inventory);
        loop_until(s.event, knows(&s, "web2", VM("2")));
        inventory_note(&s.inventory, &(Lookup){ .name = "web2", .uuid = VM("2") });
        inventory_done(&s.inventory);
        cr_assert_geq(inventory_begin(&s.inventory, s.event, &s.where, s.path), 0);
        cr_expect(is_undefined(&s, "web1"));
        cr_expect_not(is_undefined(&s, "web2"), "it was transient");
        s.where.list[0]->silent = true;
        cr_expect(is_undefined(&s, "web1"), "it was seen since that host is silent");
        s.where.list[0]->silent_usec = fence_request_now();
        cr_expect_not(is_undefined(&s, "web1"), "that host may have it");
        close_scene(&s);
}

Test(inventory, a_name_can_have_meant_several_domains) {
        Lookup a = { .name = "web", .uuid = VM("1") };
        char uuids[4][WORKER_UUID_SIZE];
        Scene s;

        open_scene(&s);
        inventory_note(&s.inventory, &a);
        inventory_note(&s.inventory, &a);
        cr_expect_eq(inventory_uuids(&s.inventory, "web", uuids, 4), 1);
        uint64_t before = fence_request_now();
        loop_until(s.event, fence_request_now() > before);
        memcpy(a.uuid, VM("2"), sizeof(VM("2")));
        inventory_note(&s.inventory, &a);
        cr_expect_eq(inventory_uuids(&s.inventory, "web", uuids, 4), 2);
        cr_expect(knows(&s, "web", VM("2")), "the last one");
        memcpy(a.name, "new", sizeof("new"));
        inventory_note(&s.inventory, &a);
        cr_expect_eq(inventory_uuids(&s.inventory, "web", uuids, 4), 2, "it was renamed");
        cr_expect_eq(inventory_uuids(&s.inventory, "web", uuids, 1), 1);
        close_scene(&s);
}

static unsigned count(const QueryResult *list, const char *name, uint8_t state) {
        unsigned n = 0;

        for (size_t i = 0; i < list->n_records; i++)
                n += strcmp(list->records[i].name, name) == 0 && list->records[i].state == state;
        return n;
}

Test(inventory, a_list_names_what_a_silent_host_may_have) {
        const WorkerRecord all[] = {
                { .name = "web1", .uuid = VM("1"), .state = WORKER_STATE_RUNNING },
                { .name = "blue", .state = WORKER_STATE_LABELS },
                { .name = "web2", .uuid = VM("2"), .state = WORKER_STATE_RUNNING },
                { .name = "web2", .uuid = VM("2"), .state = WORKER_STATE_SHUTOFF },
                { .name = "web3", .uuid = VM("3"), .state = WORKER_STATE_SHUTOFF },
        };
        const QueryResult gone = { .records = all + 4, .n_records = 1, .n_asked = 2, .n_answered = 2 },
                          whole = { .records = all, .n_records = 4, .n_asked = 2, .n_answered = 2 };
        QueryResult rest = { .records = all + 3, .n_records = 1, .n_asked = 2, .n_answered = 1 };
        Scene s;

        open_scene(&s);
        inventory_add(&s.inventory, &gone);
        inventory_add(&s.inventory, &whole);
        cr_expect_null(inventory_complete(&s.inventory, &(QueryResult){ .n_asked = 2, .n_answered = 2 }));
        inventory_add(&s.inventory, &rest);
        WorkerRecord *completed = inventory_complete(&s.inventory, &rest);
        cr_expect_not_null(completed);
        cr_expect_eq(count(&rest, "web1", WORKER_STATE_RUNNING), 1);
        cr_expect_eq(count(&rest, "blue", WORKER_STATE_LABELS), 1);
        cr_expect_eq(count(&rest, "web2", WORKER_STATE_RUNNING), 1, "it may run there");
        cr_expect_eq(count(&rest, "web2", WORKER_STATE_SHUTOFF), 1, "the answer that there is");
        cr_expect_eq(count(&rest, "web3", WORKER_STATE_SHUTOFF), 0, "no host had it any more");
        free(completed);
        rest = (QueryResult){ .records = all + 2, .n_records = 1, .n_asked = 2, .n_answered = 1 };
        inventory_add(&s.inventory, &rest);
        rest.records = all + 3;
        completed = inventory_complete(&s.inventory, &rest);
        cr_expect_eq(
                count(&rest, "web2", WORKER_STATE_RUNNING), 0, "it ran here meanwhile, so it is not there");
        free(completed);
        s.where.list[0]->silent = s.where.list[0]->off = true;
        rest = (QueryResult){ .records = all + 3, .n_records = 1, .n_asked = 2, .n_answered = 1 };
        inventory_add(&s.inventory, &rest);
        completed = inventory_complete(&s.inventory, &rest);
        cr_expect_eq(count(&rest, "web1", WORKER_STATE_SHUTOFF), 1, "nothing runs on a host that is off");
        free(completed);
        close_scene(&s);
}
