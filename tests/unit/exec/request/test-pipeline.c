/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tests that a request needs no guest, bus or particular backend, so that a peer or an operator can also make one. */

#include <stdio.h>
#include <string.h>

#include "backends/query.h"
#include "fake-backend.h"
#include "loop.h"
#include "request/dispatcher.h"
#include "scratch.h"
#include "virtual-clock.h"

#define VM(last) "00000000-0000-4000-8000-00000000000" last

typedef struct Fixture {
        sd_event *event;
        Dispatcher dispatcher;
        FakeDomain here[3], there[2];
        char record[8192]; /* the last audit record, one field on each line */
        unsigned n_records;
} Fixture;

static int capture(const struct iovec *fields, int n, void *userdata) {
        Fixture *s = userdata;
        size_t used = 0;

        for (int i = 0; i < n; i++)
                used += (size_t) snprintf(s->record + used, sizeof(s->record) - used, "%.*s\n",
                        (int) fields[i].iov_len, (const char *) fields[i].iov_base);
        s->n_records++;
        return 0;
}

static void set_up(Fixture *s) {
        ConfError e = {};
        Audit *audit;

        *s = (Fixture){ .event = loop_new(),
                .here = { { "web1", VM("1"), POWER_ON }, { "web2", VM("2"), POWER_OFF } },
                .there = { { "db1", VM("3"), POWER_ON } } };
        Backend *both[] = { fake_backend_new(s->event, s->here), fake_backend_new(s->event, s->there) };
        cr_assert_eq(audit_new(capture, s, &audit), 0);
        cr_assert_eq(dispatcher_init(&s->dispatcher, s->event, audit), 0);
        backends_replace(&s->dispatcher.backends, both, ELEMENTSOF(both));
        cr_assert_eq(settings_load("/nonexistent", "/nonexistent", &s->dispatcher.rules.settings, &e), 0);
        cr_assert_eq(policy_load("/nonexistent", POLICY_DEFAULT_ALLOW, NULL, INVALID_GROUPS_FAIL,
                             &s->dispatcher.rules.policy, &e),
                0);
}

static void tear_down(Fixture *s) {
        dispatcher_done(&s->dispatcher);
        sd_event_unref(s->event);
}

typedef struct Outcome {
        bool done;
        Reply reply;
        size_t n_records;
        char uuid[DOMAIN_UUID_SIZE];
} Outcome;

static bool on_done(const RequestResult *result, void *userdata) {
        Outcome *o = userdata;

        *o = (Outcome){ .done = true, .reply = result->reply, .n_records = result->n_records };
        memcpy(o->uuid, result->request->uuid, sizeof(o->uuid));
        return true;
}

static Outcome execute_as(Fixture *s, uint8_t idempotency_key, Action action, const char *target) {
        FenceRequest request = { .idempotency_key = { idempotency_key },
                .received_usec = now_boottime(),
                .deadline_usec = now_monotonic() + LOOP_LIMIT_USEC,
                .action = action,
                .requester = { .transport = "operator", .source = "root", .key = "operator" } };
        Outcome o = {};
        RequestContext *e;

        (void) snprintf(request.target, sizeof(request.target), "%s", target);
        cr_assert_eq(request_new(&s->dispatcher, &request, &(RequestedNode){}, NULL,
                             s->dispatcher.rules.policy, on_done, &o, &e),
                0);
        cr_assert_not(o.done, "never before it returns");
        loop_until(s->event, o.done);
        return o;
}

static Outcome execute(Fixture *s, Action action, const char *target) {
        static uint8_t number;

        return execute_as(s, ++number, action, target);
}

Test(context, a_reboot_that_is_repeated_after_a_restart_and_other_requests_is_not_executed,
        .init = scratch_set_up, .fini = scratch_tear_down) {
        Fixture s;

        scratch_relocate(DIR_COMPLETED, ".");
        set_up(&s);
        s.dispatcher.completed_requests = DIR_COMPLETED;
        cr_expect_eq(execute_as(&s, 201, ACTION_REBOOT, "web1").reply, REPLY_SUCCESS);
        cr_expect_eq(execute_as(&s, 202, ACTION_REBOOT, "web1").reply, REPLY_SUCCESS);
        cr_expect_not_null(strstr(s.record, "FENCE_RESULT=rebooted\n"), "%s", s.record);
        tear_down(&s);

        set_up(&s);
        s.dispatcher.completed_requests = DIR_COMPLETED;
        s.here[0].error = "the lookup is not needed";
        Outcome o = execute_as(&s, 201, ACTION_REBOOT, "web1");
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_str_eq(o.uuid, VM("1"));
        cr_expect_not_null(strstr(s.record, "FENCE_RESULT=already-fenced\n"), "%s", s.record);
        cr_expect_eq(s.n_records, 1);
        cr_expect_eq(execute_as(&s, 203, ACTION_REBOOT, "web1").reply, REPLY_FAILURE, "another request");

        policy_unref(s.dispatcher.rules.policy);
        cr_assert_eq(policy_load("/nonexistent", POLICY_DEFAULT_DENY, NULL, INVALID_GROUPS_FAIL,
                             &s.dispatcher.rules.policy, &(ConfError){}),
                0);
        cr_expect_eq(
                execute_as(&s, 202, ACTION_REBOOT, "web1").reply, REPLY_DENIED, "the policy still applies");
        tear_down(&s);
}

Test(context, executes_every_action_on_any_backend) {
        static const struct {
                Action action;
                const char *target, *uuid;
                Reply reply;
                const char *result;
        } rows[] = {
                { ACTION_MONITOR, "", "", REPLY_SUCCESS, "ok" },
                { ACTION_LIST, "", "", REPLY_LIST, "listed" },
                { ACTION_STATUS, "web1", VM("1"), REPLY_SUCCESS, "status-on" },
                { ACTION_STATUS, "web2", VM("2"), REPLY_OFF, "status-off" },
                { ACTION_OFF, "web1", VM("1"), REPLY_SUCCESS, "off-proven" },
                { ACTION_STATUS, "web1", VM("1"), REPLY_OFF, "status-off" },
                { ACTION_OFF, "web1", VM("1"), REPLY_SUCCESS, "already-off" },
                { ACTION_ON, "web1", VM("1"), REPLY_SUCCESS, "on" },
                { ACTION_REBOOT, VM("3"), VM("3"), REPLY_SUCCESS, "rebooted" },
                { ACTION_OFF, "nosuch", "", REPLY_FAILURE, "not-found" },
        };
        Fixture s;

        set_up(&s);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Outcome o = execute(&s, rows[i].action, rows[i].target);
                char result[64];

                (void) snprintf(result, sizeof(result), "FENCE_RESULT=%s\n", rows[i].result);
                cr_expect_eq(o.reply, rows[i].reply, "row %zu", i);
                cr_expect_str_eq(o.uuid, rows[i].uuid, "row %zu", i);
                cr_expect_eq(o.n_records, rows[i].reply == REPLY_LIST ? 3 : 0, "row %zu", i);
                cr_expect_eq(s.n_records, i + 1, "one record for each request");
                cr_expect_not_null(strstr(s.record, result), "row %zu: %s", i, s.record);
                cr_expect_not_null(strstr(s.record, "FENCE_BACKEND=fake\n"), "row %zu", i);
        }
        cr_expect_eq(s.here[0].power, POWER_ON);
        cr_expect_eq(s.there[0].power, POWER_ON);
        tear_down(&s);
}

Test(context, a_record_has_the_whole_message_of_a_backend) {
        static const Action actions[] = { ACTION_STATUS, ACTION_OFF, ACTION_REBOOT, ACTION_ON };
        char error[WORKER_MESSAGE_SIZE] = "";
        Fixture s;

        memset(error, 'x', sizeof(error) - 1);
        set_up(&s);
        s.here[0].error = error;
        for (size_t i = 0; i < ELEMENTSOF(actions); i++) {
                cr_expect_eq(execute(&s, actions[i], "web1").reply, REPLY_FAILURE, "row %zu", i);
                const char *reason = strstr(s.record, "\nFENCE_REASON=");
                cr_assert_not_null(reason, "row %zu: %s", i, s.record);
                cr_expect_not_null(strstr(reason, error), "row %zu: %s", i, s.record);
                cr_expect_lt(strstr(s.record, error), reason, "row %zu: MESSAGE has it, too", i);
        }
        tear_down(&s);
}

static void on_nothing(const QueryResult *result, void *userdata) {}

Test(context, no_backend_is_asked_what_it_cannot_answer) {
        const TaskRequest request = { .kind = WORKER_JOB_IDENTIFY_CID, .subject = 3 };
        Query *q;
        Fixture s;

        set_up(&s);
        cr_expect_eq(query_new(&s.dispatcher.backends, &request, false, on_nothing, NULL, &q), -EOPNOTSUPP);
        tear_down(&s);
}

static void on_looked_up(const QueryResult *result, void *userdata) {
        *(bool *) userdata = true;
}

Test(context, a_kept_lookup_answers_only_its_own_question) {
        const TaskRequest request = { WORKER_JOB_RESOLVE, UINT64_MAX, .target = "web1" };
        TaskRequest other_target = request, with_labels = request;
        bool is_done = false;
        Query *q;
        Fixture s;

        virtual_clock_start();
        set_up(&s);
        const Backends *all = &s.dispatcher.backends, one = { .list = { all->list[0] }, .n = 1 };
        other_target.target = "web2";
        with_labels.labels = true;
        cr_assert_eq(query_new(all, &request, false, on_looked_up, &is_done, &q), 0);
        query_keep(q);
        cr_expect_not(query_hand_over(q, all, &request, on_nothing, NULL), "it has not ended");
        loop_until(s.event, is_done);
        cr_expect_not(query_hand_over(q, all, &other_target, on_nothing, NULL));
        cr_expect_not(query_hand_over(q, all, &with_labels, on_nothing, NULL));
        cr_expect_not(query_hand_over(q, &one, &request, on_nothing, NULL));
        is_done = false;
        cr_assert(query_hand_over(q, all, &request, on_looked_up, &is_done));
        cr_expect_not(is_done, "never before it returns");
        loop_until(s.event, is_done);

        is_done = false;
        cr_assert_eq(query_new(all, &request, false, on_looked_up, &is_done, &q), 0);
        query_keep(q);
        _cleanup_(sd_event_unrefp) sd_event *idle = loop_new();
        cr_assert_eq(sd_event_run(idle, QUERY_KEPT_USEC), 0);
        loop_until(s.event, is_done);
        cr_expect_not(
                query_hand_over(q, all, &request, on_nothing, NULL), "it has just ended, but was slow");
        query_free(q);

        s.here[0].error = "libvirt does not answer";
        is_done = false;
        cr_assert_eq(query_new(all, &request, false, on_looked_up, &is_done, &q), 0);
        query_keep(q);
        loop_until(s.event, is_done);
        cr_expect_not(query_hand_over(q, all, &request, on_nothing, NULL), "its result is not certain");
        query_free(q);
        tear_down(&s);
}
