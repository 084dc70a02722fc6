/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <stdio.h>
#include <string.h>

#include "backends/libvirt.h"
#include "backends/query.h"
#include "basic/text-file.h"
#include "jobs.h"
#include "scratch.h"
#include "workers.h"

#define VM1 "00000000-0000-4000-8000-000000000001"

static sd_event *event;

static void set_up(void) {
        event = loop_new();
}

static void tear_down(void) {
        sd_event_unref(event);
}

TestSuite(hypervisor, .init = set_up, .fini = tear_down);
TestSuite(query, .init = set_up, .fini = tear_down);

static Backend *start_with_timeout(const char *uri, unsigned workers, uint64_t connect_timeout_usec) {
        const Settings s = { .workers_max = workers, .connect_timeout_usec = connect_timeout_usec };
        Backend *h = NULL;

        cr_assert_eq(hypervisor_new(event, FAKE_WORKER, uri, &h), 0);
        queue_configure(h, &s);
        return h;
}

/* Only the backend that never answers gets a short timeout. */
static Backend *start(const char *uri, unsigned workers) {
        bool answers = strcmp(uri, "fake:silent") != 0;

        return start_with_timeout(uri, workers, answers ? LOOP_LIMIT_USEC : 200 * USEC_PER_MSEC);
}

Test(hypervisor, passes_every_kind_of_job_to_a_worker_and_back) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:good", 4);
        Outcome ping, resolve, list, act;

        ask(h, WORKER_JOB_PING, NULL, LOOP_LIMIT_USEC, &ping);
        ask(h, WORKER_JOB_RESOLVE, "vm5", LOOP_LIMIT_USEC, &resolve);
        ask(h, WORKER_JOB_LIST, NULL, LOOP_LIMIT_USEC, &list);
        ask(h, WORKER_JOB_ACT, VM1, LOOP_LIMIT_USEC, &act);
        cr_expect_eq(ping.n, 0, "the handler must not be called from within submit");
        loop_until(event, ping.n && resolve.n && list.n && act.n);
        cr_expect_eq(ping.event.result, WORKER_OK);
        cr_expect_eq(resolve.event.result, WORKER_FOUND);
        cr_expect_str_eq(resolve.event.name, "vm5");
        cr_expect_eq(resolve.event.power, POWER_OFF);
        cr_expect_eq(list.event.n_records, 8);
        cr_expect_str_eq(list.last.name, "slow");
        cr_expect_eq(act.event.result, WORKER_OFF_PROVEN);
}

Test(hypervisor, a_hanging_job_fails_at_its_deadline_and_delays_no_other) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:good", 2);
        Outcome hang, good;

        ask(h, WORKER_JOB_RESOLVE, "hang", 5 * USEC_PER_SEC, &hang);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &good);
        loop_until(event, good.n);
        cr_expect_eq(hang.n, 0);
        loop_until(event, hang.n);
        cr_expect_eq(hang.event.result, WORKER_FAILED);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &good);
        loop_until(event, good.n);
        cr_expect_eq(good.event.result, WORKER_FOUND);
}

Test(hypervisor, a_lost_worker_costs_its_job_one_more_try) {
        static const char *const targets[] = { "die", "stop" };
        _cleanup_(backend_unrefp) Backend *h = start("fake:good", 2);

        for (size_t i = 0; i < ELEMENTSOF(targets); i++) {
                Outcome bad, good;

                ask(h, WORKER_JOB_RESOLVE, targets[i], LOOP_LIMIT_USEC, &bad);
                ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &good);
                loop_until(event, bad.n && good.n);
                cr_expect_eq(bad.event.result, WORKER_FAILED, "%s", targets[i]);
                cr_expect_eq(good.event.result, WORKER_FOUND, "%s", targets[i]);
        }
}

Test(hypervisor, a_job_survives_when_all_idle_workers_have_stopped_unnoticed) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:good", 2);
        Outcome first, second;

        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &first);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &second);
        loop_until(event, first.n && second.n);
        ask(h, WORKER_JOB_RESOLVE, "stop-if-warm", LOOP_LIMIT_USEC, &first);
        loop_until(event, first.n);
        cr_expect_eq(first.event.result, WORKER_NOT_FOUND, "%s", first.event.message);
}

Test(hypervisor, workers_that_died_while_they_were_idle_cost_a_job_nothing) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:good", 4);
        Outcome o[4];

        for (size_t i = 0; i < ELEMENTSOF(o); i++)
                ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o[i]);
        loop_until(event, o[0].n && o[1].n && o[2].n && o[3].n);
        cr_assert_gt(kill_workers(), 0);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o[0]);
        loop_until(event, o[0].n);
        cr_expect_eq(o[0].event.result, WORKER_FOUND, "%s", o[0].event.message);
}

Test(hypervisor, a_worker_that_sends_invalid_events_fails_the_job) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:broken", 2);
        Outcome o;

        ask(h, WORKER_JOB_ACT, VM1, LOOP_LIMIT_USEC, &o);
        loop_until(event, o.n);
        cr_expect_eq(o.event.result, WORKER_FAILED);
}

Test(hypervisor, a_worker_that_cannot_be_started_fails_the_job_at_once) {
        const Settings s = { .workers_max = 2, .connect_timeout_usec = USEC_PER_SEC };
        _cleanup_(backend_unrefp) Backend *h = NULL;
        Outcome o;

        cr_assert_eq(hypervisor_new(event, "/nonexistent", "fake:good", &h), 0);
        queue_configure(h, &s);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o);
        loop_until(event, o.n);
        cr_expect_eq(o.event.result, WORKER_FAILED);
}

Test(hypervisor, a_hung_backend_is_unresponsive_but_one_slow_domain_is_not) {
        _cleanup_(backend_unrefp) Backend *unresponsive =
                start_with_timeout("fake:silent", 2, 2 * USEC_PER_SEC);
        _cleanup_(backend_unrefp) Backend *slow = start_with_timeout("fake:good", 2, 2 * USEC_PER_SEC);
        Outcome a, b;

        ask(unresponsive, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &a);
        ask(slow, WORKER_JOB_RESOLVE, "hang", LOOP_LIMIT_USEC, &b);
        loop_until(event, a.unresponsive);
        cr_expect(unresponsive->unresponsive);
        cr_expect_eq(a.n, 0, "it still waits for its deadline");
        cr_expect_not(slow->unresponsive);
        cr_expect_eq(b.unresponsive, 0);
        task_cancel(a.job);
        task_cancel(b.job);
}

Test(hypervisor, queued_jobs_are_notified_of_an_unresponsive_backend) {
        _cleanup_(backend_unrefp) Backend *unresponsive = start("fake:silent", 2);
        Outcome outcomes[6];

        for (size_t i = 0; i < ELEMENTSOF(outcomes); i++)
                ask(unresponsive, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &outcomes[i]);
        for (size_t i = 0; i < ELEMENTSOF(outcomes); i++) {
                loop_until(event, outcomes[i].unresponsive);
                cr_expect_eq(outcomes[i].unresponsive, 1);
                cr_expect_eq(outcomes[i].n, 0);
        }
        for (size_t i = 0; i < ELEMENTSOF(outcomes); i++)
                task_cancel(outcomes[i].job);
}

static void recheck_set_up(void) {
        set_up();
        scratch_set_up();
}

static void recheck_tear_down(void) {
        remove_directory_of_workers(scratch);
        tear_down();
}

TestSuite(recheck, .init = recheck_set_up, .fini = recheck_tear_down);

/* Returns a backend whose last job has failed. It is down until the file "down" is removed. */
static Backend *start_with_error(void) {
        char uri[256];
        Outcome o;

        (void) snprintf(uri, sizeof(uri), "fake:good:%s", scratch_path("."));
        cr_assert_eq(text_file_write(scratch_path("down"), "", false), 0);
        Backend *h = start(uri, 2);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o);
        loop_until(event, o.n);
        cr_assert_str_eq(h->last_error, "it is down");
        return h;
}

static size_t count_pings(void) {
        _cleanup_free_ char *text = NULL;
        size_t n = 0;

        (void) text_file_read(scratch_path("pings"), &text);
        for (const char *p = text; p && *p; p++)
                n += *p == '\n';
        return n;
}

/* Longer than any pause that these tests reach. */
static void expect_no_wake_up(void) {
        while (sd_event_run(event, 0) > 0)
                ;
        cr_expect_eq(sd_event_run(event, 5 * USEC_PER_SEC), 0);
}

Test(recheck, an_error_is_cleared_without_a_request_and_then_the_pings_end) {
        _cleanup_(backend_unrefp) Backend *h = start_with_error();

        loop_until(event, count_pings() == 2);
        cr_expect_str_eq(h->last_error, "it is down");
        cr_assert_eq(unlink(scratch_path("down")), 0);
        loop_until(event, !h->last_error[0]);
        size_t n = count_pings();
        /* The next pause would have been at most 8 s. */
        for (uint64_t end = now_monotonic() + 9 * USEC_PER_SEC; now_monotonic() < end;)
                cr_assert_geq(sd_event_run(event, 100 * USEC_PER_MSEC), 0);
        cr_expect_eq(count_pings(), n);
}

Test(recheck, a_request_that_succeeds_ends_it) {
        _cleanup_(backend_unrefp) Backend *h = start_with_error();
        Outcome o;

        cr_assert_eq(unlink(scratch_path("down")), 0);
        ask(h, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o);
        loop_until(event, o.n);
        cr_expect_str_eq(h->last_error, "");
        expect_no_wake_up();
}

Test(recheck, a_host_that_needs_no_libvirt_stays_idle_until_it_does) {
        Settings s = {
                .workers_max = 2, .connect_timeout_usec = LOOP_LIMIT_USEC, .backend = BACKEND_DELEGATE
        };
        _cleanup_(backend_unrefp) Backend *h = start_with_error();

        queue_configure(h, &s);
        expect_no_wake_up();
        cr_assert_eq(unlink(scratch_path("down")), 0);
        s.backend = BACKEND_LIBVIRT;
        queue_configure(h, &s);
        loop_until(event, !h->last_error[0]);
}

Test(recheck, the_error_of_a_lost_worker_is_cleared_too) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:good", 2);
        Outcome o;

        ask(h, WORKER_JOB_RESOLVE, "die", LOOP_LIMIT_USEC, &o);
        loop_until(event, o.n);
        cr_expect_str_neq(h->last_error, "");
        loop_until(event, !h->last_error[0]);
}

Test(hypervisor, the_queue_is_bounded) {
        _cleanup_(backend_unrefp) Backend *h = start("fake:silent", 2);
        Task *jobs[QUEUE_MAX], *more = NULL;

        TaskRequest r = { .kind = WORKER_JOB_PING, .deadline_usec = now_monotonic() + LOOP_LIMIT_USEC };
        for (size_t i = 0; i < ELEMENTSOF(jobs); i++)
                cr_assert_eq(task_new(h, &r, &handler, NULL, &jobs[i]), 0);
        cr_expect_eq(task_new(h, &r, &handler, NULL, &more), -EBUSY);
        for (size_t i = 0; i < ELEMENTSOF(jobs); i++)
                task_cancel(jobs[i]);
}

typedef struct Found {
        unsigned n;
        QueryResult result;
        Lookup domain;
        char last_error[256];
} Found;

static void on_queried(const QueryResult *result, void *userdata) {
        Found *f = userdata;

        f->n++;
        f->result = *result;
        if (result->domain)
                f->domain = *result->domain;
        strncpy(f->last_error, result->last_error, sizeof(f->last_error) - 1);
}

/* remembered: the target's cached location, or NULL. */
static Found start_query(
        Backend **list, size_t n, WorkerJobKind kind, const char *target, const CachedLocation *cached) {
        Backends all = { .n = n };
        Query *q = NULL;
        Found f = {};

        memcpy(all.list, list, n * sizeof(*list));
        if (cached)
                location_cache_store(&all.locations, target, cached->backend, &cached->domain);
        TaskRequest r = {
                .kind = kind, .target = target, .deadline_usec = now_monotonic() + LOOP_LIMIT_USEC
        };
        cr_assert_eq(query_new(&all, &r, false, on_queried, &f, &q), 0);
        loop_until(event, f.n);
        location_cache_clear(&all.locations);
        return f;
}

Test(query, finds_a_domain_wherever_it_is) {
        _cleanup_(backend_unrefp) Backend *good = start("fake:good", 2);
        _cleanup_(backend_unrefp) Backend *other = start("fake:other", 2);
        Backend *both[] = { good, other };

        Found f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm1", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND);
        cr_expect_eq(f.result.backend, good);
        cr_expect(f.result.certain);
        cr_expect_str_eq(f.domain.uuid, VM1);
        f = start_query(both, 2, WORKER_JOB_RESOLVE, "elsewhere", NULL);
        cr_expect_eq(f.result.backend, other);
        f = start_query(both, 2, WORKER_JOB_RESOLVE, "nowhere", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_NOT_FOUND);
}

Test(query, an_unreachable_backend_hides_no_domain_and_proves_nothing) {
        _cleanup_(backend_unrefp) Backend *good = start("fake:good", 2);
        _cleanup_(backend_unrefp) Backend *down = start("fake:down", 2);
        Backend *both[] = { down, good };

        Found f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm1", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND);
        cr_expect_not(f.result.certain);
        f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm5", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_UNREACHABLE);
        cr_expect_not_null(strstr(f.last_error, "it is down"));
        f = start_query(both, 2, WORKER_JOB_PING, NULL, NULL);
        cr_expect_eq(f.result.n_answered < f.result.n_asked, true);
        f = start_query(both, 2, WORKER_JOB_LIST, NULL, NULL);
        cr_expect_eq(f.result.n_records, 8);
        cr_expect_eq(f.result.n_answered, 1);
        cr_expect_str_eq(down->last_error, "it is down");
}

Test(query, does_not_wait_needlessly_for_an_unresponsive_backend) {
        _cleanup_(backend_unrefp) Backend *good = start("fake:good", 2);
        _cleanup_(backend_unrefp) Backend *unresponsive = start("fake:silent", 2);
        Backend *both[] = { unresponsive, good };
        const CachedLocation place = { .backend = good, .domain.uuid = VM1 };

        Found f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm1", &place);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND);
        f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm1", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND);
        f = start_query(both, 2, WORKER_JOB_LIST, NULL, NULL);
        cr_expect_eq(f.result.n_answered, 1);
}

Test(query, waits_for_the_others_when_another_domain_bears_the_name_now) {
        _cleanup_(backend_unrefp) Backend *good = start("fake:good", 2);
        _cleanup_(backend_unrefp) Backend *unresponsive = start("fake:silent", 2);
        Backend *both[] = { unresponsive, good };
        const CachedLocation place = { .backend = good,
                .domain.uuid = "00000000-0000-4000-8000-000000000002" };

        Found f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm1", &place);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND);
        cr_expect(unresponsive->unresponsive, "it was given the time to answer");
}

Test(query, waits_briefly_for_a_backend_that_could_make_a_name_ambiguous) {
        _cleanup_(backend_unrefp) Backend *good = start_with_timeout("fake:good", 2, LOOP_LIMIT_USEC);
        _cleanup_(backend_unrefp) Backend *unresponsive =
                start_with_timeout("fake:silent", 2, LOOP_LIMIT_USEC);
        Backend *both[] = { unresponsive, good };
        const CachedLocation place = { .backend = good, .domain.uuid = VM1 };

        uint64_t begin = now_monotonic();
        Found f = start_query(both, 2, WORKER_JOB_RESOLVE, "vm1", &place);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND);
        cr_expect_geq(now_monotonic() - begin, QUERY_GRACE_USEC);
        cr_expect_not(unresponsive->unresponsive, "it was found before the connect timeout");
}

Test(query, ends_at_once_if_all_backends_are_unresponsive) {
        _cleanup_(backend_unrefp) Backend *unresponsive = start("fake:silent", 3);
        Backend *list[] = { unresponsive };

        Found f = start_query(list, 1, WORKER_JOB_RESOLVE, "vm1", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_UNREACHABLE);
        cr_expect(unresponsive->unresponsive);
        uint64_t begin = now_monotonic();
        f = start_query(list, 1, WORKER_JOB_RESOLVE, "vm1", NULL);
        cr_expect_eq(f.result.outcome, RESOLVE_UNREACHABLE);
        cr_expect_lt(now_monotonic() - begin, LOOP_LIMIT_USEC / 2, "long before its deadline");
}

Test(query, waits_for_an_unresponsive_backend_if_the_result_depends_on_it) {
        _cleanup_(backend_unrefp) Backend *good = start("fake:good", 2);
        _cleanup_(backend_unrefp) Backend *unresponsive = start("fake:silent", 3);
        const Backends both = { .list = { unresponsive, good }, .n = 2 };
        const uint64_t deadline = now_monotonic() + 2 * USEC_PER_SEC;
        TaskRequest r = { .kind = WORKER_JOB_RESOLVE, .target = "nowhere", .deadline_usec = deadline };
        Query *q = NULL;
        Found f = {};

        cr_assert_eq(query_new(&both, &r, true, on_queried, &f, &q), 0);
        loop_until(event, f.n);
        cr_expect_eq(f.result.outcome, RESOLVE_UNREACHABLE);
        cr_expect_geq(now_monotonic(), deadline, "it may be back");

        r.deadline_usec = now_monotonic() + LOOP_LIMIT_USEC;
        cr_assert_eq(query_new(&both, &r, true, on_queried, &f, &q), 0);
        loop_until(event, f.n == 2);
        cr_expect_eq(f.result.outcome, RESOLVE_UNREACHABLE);
        cr_expect_lt(now_monotonic(), r.deadline_usec, "but not for ever");

        r.target = "vm1";
        r.deadline_usec += LOOP_LIMIT_USEC;
        cr_assert_eq(query_new(&both, &r, true, on_queried, &f, &q), 0);
        loop_until(event, f.n == 3);
        cr_expect_eq(f.result.outcome, RESOLVE_FOUND, "which does not depend on it");
}
