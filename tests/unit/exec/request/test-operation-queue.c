/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "backends/libvirt.h"
#include "loop.h"
#include "request/operation-queue.h"
#include "worker/intent-log.h"
#include "workers.h"

#define VM1     "00000000-0000-4000-8000-000000000001"
#define VM2     "00000000-0000-4000-8000-000000000002"
#define VM3     "00000000-0000-4000-8000-000000000003"
#define MORTAL  "00000000-0000-4000-8000-000000000007" /* its first worker dies after the grant */
#define WAITING "00000000-0000-4000-8000-000000000008" /* does not request the grant before "go" exists */
#define SLOW    "00000000-0000-4000-8000-000000000009" /* starts, but does not finish before "go" exists */
#define WRITING "00000000-0000-4000-8000-00000000000d" /* the same, and says why */

typedef struct Fixture {
        char directory[32];
        sd_event *event;
        Backend *hypervisor;
        Audit *audit;
        unsigned n_records;
        OperationQueue *operations;
        const char *wanted_off; /* a UUID */
} Fixture;

typedef struct Client {
        unsigned n;
        WorkerEvent result;
        Waiter *waiter;
} Client;

static int count_record(const struct iovec *fields, int n, void *userdata) {
        ++*(unsigned *) userdata;
        return 0;
}

static bool is_wanted_off(const FenceRequest *o, void *userdata) {
        const Fixture *f = userdata;

        return f->wanted_off && strcmp(f->wanted_off, o->uuid) == 0;
}

static void on_died(const char *uuid, void *userdata) {}

static void fixture_start(Fixture *f) {
        const Settings settings = { .workers_max = 4, .connect_timeout_usec = USEC_PER_SEC };
        char uri[64];

        *f = (Fixture){ .directory = "/tmp/test-operation-XXXXXX", .event = loop_new() };
        cr_assert_not_null(mkdtemp(f->directory));
        state_dir_relocate(DIR_INTENTS, f->directory);
        (void) snprintf(uri, sizeof(uri), "fake:good:%s", f->directory);
        cr_assert_eq(hypervisor_new(f->event, FAKE_WORKER, uri, &f->hypervisor), 0);
        queue_configure(f->hypervisor, &settings);
        cr_assert_eq(audit_new(count_record, &f->n_records, &f->audit), 0);
        static Backends no_peers;
        cr_assert_eq(
                operations_new(f->audit, &no_peers, NULL, is_wanted_off, on_died, f, &f->operations), 0);
}

static void fixture_end(Fixture *f) {
        operations_free(f->operations);
        audit_free(f->audit);
        backend_unref(f->hypervisor);
        sd_event_unref(f->event);
        remove_directory_of_workers(f->directory);
}

static void touch_go(const Fixture *f) {
        char path[64];

        (void) snprintf(path, sizeof(path), "%s/go", f->directory);
        int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
        cr_assert_geq(fd, 0);
        close(fd);
}

/* How many times a domain was acted on. */
static unsigned n_acts(const Fixture *f) {
        char path[64], line[128];
        unsigned n = 0;

        (void) snprintf(path, sizeof(path), "%s/acts", f->directory);
        FILE *file = fopen(path, "re");
        while (file && fgets(line, sizeof(line), file))
                n++;
        if (file)
                (void) fclose(file);
        return n;
}

static void on_done(const WorkerEvent *result, void *userdata) {
        Client *a = userdata;

        a->n++;
        a->result = *result;
        a->waiter = NULL;
}

/* from: the requester's UUID, or "". */
static void request(Fixture *f, uint8_t idempotency_key, const char *from, Action action, const char *uuid,
        uint64_t usec, Client *a) {
        FenceRequest o = { .idempotency_key = { idempotency_key },
                .action = action,
                .deadline_usec = now_monotonic() + usec };

        (void) snprintf(o.uuid, sizeof(o.uuid), "%s", uuid);
        (void) snprintf(o.requester.uuid, sizeof(o.requester.uuid), "%s", from);
        *a = (Client){};
        cr_assert_eq(
                operation_join(f->operations, &o, f->hypervisor, false, NULL, on_done, a, &a->waiter), 0);
}

static void ask(Fixture *f, uint8_t idempotency_key, const char *uuid, Client *a) {
        request(f, idempotency_key, "", ACTION_OFF, uuid, LOOP_LIMIT_USEC, a);
}

Test(operation, a_retransmission_joins_and_gets_the_same_result) {
        Fixture f;
        Client a, b;
        const FenceRequest first = { .idempotency_key = { 1 } };

        fixture_start(&f);
        ask(&f, 1, SLOW, &a);
        loop_until(f.event, waiter_started(a.waiter));
        ask(&f, 1, SLOW, &b);
        cr_expect(operation_is_awaited(f.operations, &first));
        touch_go(&f);
        loop_until(f.event, a.n && b.n);
        cr_expect_eq(a.result.result, WORKER_OFF_PROVEN);
        cr_expect_eq(b.result.result, WORKER_OFF_PROVEN);
        cr_expect_eq(n_acts(&f), 1);
        cr_expect_not(operation_is_awaited(f.operations, &first));
        fixture_end(&f);
}

Test(operation, one_domain_is_acted_on_by_one_at_a_time_and_others_do_not_wait) {
        Fixture f;
        Client a, b, other;

        fixture_start(&f);
        ask(&f, 1, SLOW, &a);
        loop_until(f.event, waiter_started(a.waiter));
        ask(&f, 2, SLOW, &b);
        ask(&f, 3, VM1, &other);
        loop_until(f.event, other.n);
        cr_expect_eq(b.n, 0);
        cr_expect_not(waiter_started(b.waiter));
        touch_go(&f);
        loop_until(f.event, a.n && b.n);
        cr_expect_eq(n_acts(&f), 3);
        fixture_end(&f);
}

Test(operation, is_cancelled_without_a_waiter) {
        Fixture f;
        Client a, queued, other;

        fixture_start(&f);
        ask(&f, 1, WAITING, &a); /* at a worker, not granted */
        ask(&f, 2, WAITING, &queued); /* behind it */
        ask(&f, 3, VM1, &other);
        loop_until(f.event, other.n); /* so that the first is at its worker */
        queued.waiter = waiter_free(queued.waiter);
        a.waiter = waiter_free(a.waiter);
        touch_go(&f);
        ask(&f, 4, VM2, &other);
        loop_until(f.event, other.n);
        cr_expect_eq(n_acts(&f), 2, "only the two that were waited for");
        cr_expect_eq(a.n + queued.n, 0);
        fixture_end(&f);
}

Test(operation, cancelling_one_starts_the_next_for_that_domain) {
        Fixture f;
        Client a, b;

        fixture_start(&f);
        ask(&f, 1, WAITING, &a);
        ask(&f, 2, WAITING, &b);
        a.waiter = waiter_free(a.waiter);
        touch_go(&f);
        loop_until(f.event, b.n);
        cr_expect_eq(b.result.result, WORKER_OFF_PROVEN);
        cr_expect_eq(n_acts(&f), 1);
        fixture_end(&f);
}

Test(operation, once_started_continues_without_its_requester_and_is_recorded) {
        Fixture f;
        Client a;

        fixture_start(&f);
        ask(&f, 1, SLOW, &a);
        loop_until(f.event, waiter_started(a.waiter));
        a.waiter = waiter_free(a.waiter);
        touch_go(&f);
        loop_until(f.event, f.n_records == 1);
        cr_expect_eq(n_acts(&f), 1);
        cr_expect_eq(a.n, 0);
        fixture_end(&f);
}

Test(operation, one_that_misses_its_deadline_fails_and_is_not_done_later) {
        Fixture f;
        Client a, queued, b;

        fixture_start(&f);
        request(&f, 1, "", ACTION_OFF, WAITING, 200 * USEC_PER_MSEC, &a);
        request(&f, 2, "", ACTION_OFF, WAITING, 200 * USEC_PER_MSEC, &queued);
        loop_until(f.event, a.n && queued.n);
        cr_expect_eq(a.result.result, WORKER_FAILED);
        cr_expect_eq(queued.result.result, WORKER_FAILED);
        touch_go(&f);
        ask(&f, 3, VM1, &b);
        loop_until(f.event, b.n);
        cr_expect_eq(n_acts(&f), 1);
        fixture_end(&f);
}

Test(operation, once_started_is_finished_after_its_deadline) {
        Fixture f;
        Client a;

        fixture_start(&f);
        request(&f, 1, "", ACTION_OFF, SLOW, 500 * USEC_PER_MSEC, &a);
        loop_until(f.event, a.n);
        cr_expect_eq(a.result.result, WORKER_UNFINISHED);
        cr_expect_eq(f.n_records, 0, "the waiter records that");
        touch_go(&f);
        loop_until(f.event, f.n_records == 1);
        cr_expect_eq(n_acts(&f), 1);
        fixture_end(&f);
}

Test(operation, a_late_one_and_those_behind_it_fail_with_what_its_worker_waits_for) {
        Fixture f;
        Client a, b, c;

        fixture_start(&f);
        request(&f, 1, "", ACTION_OFF, WRITING, 2 * USEC_PER_SEC, &a);
        loop_until(f.event, a.n);
        cr_expect_eq(a.result.result, WORKER_UNFINISHED);
        cr_expect_str_eq(a.result.message, "A write may still reach vdb");
        request(&f, 2, "", ACTION_OFF, WRITING, 100 * USEC_PER_MSEC, &b);
        loop_until(f.event, b.n);
        cr_expect_eq(b.result.result, WORKER_FAILED);
        cr_expect(strstr(b.result.message, "A write may still reach vdb"), "%s", b.result.message);
        touch_go(&f);
        ask(&f, 3, WRITING, &c);
        loop_until(f.event, c.n);
        cr_expect_eq(c.result.result, WORKER_OFF_PROVEN);
        fixture_end(&f);
}

Test(operation, one_whose_worker_died_is_finished_by_another) {
        Fixture f;
        Client a;

        fixture_start(&f);
        ask(&f, 1, MORTAL, &a);
        loop_until(f.event, a.n);
        cr_expect_eq(a.result.result, WORKER_OFF_PROVEN);
        cr_expect_eq(n_acts(&f), 1);
        fixture_end(&f);
}

Test(operation, of_two_domains_that_fence_each_other_one_lives) {
        Fixture f;
        Client a, b;

        fixture_start(&f);
        request(&f, 1, VM1, ACTION_OFF, SLOW, LOOP_LIMIT_USEC, &a); /* vm1 fences first */
        loop_until(f.event, waiter_started(a.waiter));
        request(&f, 2, SLOW, ACTION_OFF, VM1, LOOP_LIMIT_USEC, &b);
        request(&f, 3, VM2, ACTION_OFF, VM3, LOOP_LIMIT_USEC, &(Client){});
        loop_until(f.event, n_acts(&f) == 1); /* others are not held up */
        cr_expect_not(waiter_started(b.waiter));
        touch_go(&f);
        loop_until(f.event, a.n && b.n);
        cr_expect_eq(a.result.result, WORKER_OFF_PROVEN);
        cr_expect_eq(b.result.result, WORKER_CANCELLED);
        cr_expect_eq(n_acts(&f), 2);
        fixture_end(&f);
}

Test(operation, a_domain_that_one_wants_rebooted_and_another_off_stays_off) {
        Fixture f;
        Client reboot, off;

        fixture_start(&f);
        request(&f, 1, "", ACTION_REBOOT, SLOW, LOOP_LIMIT_USEC, &reboot);
        loop_until(f.event, waiter_started(reboot.waiter));
        request(&f, 2, "", ACTION_OFF, SLOW, LOOP_LIMIT_USEC, &off);
        touch_go(&f);
        loop_until(f.event, reboot.n && off.n);
        cr_expect_eq(reboot.result.result, WORKER_OFF_PROVEN);
        request(&f, 3, "", ACTION_REBOOT, SLOW, LOOP_LIMIT_USEC, &reboot);
        loop_until(f.event, reboot.n);
        cr_expect_eq(reboot.result.result, WORKER_REBOOTED);
        f.wanted_off = SLOW; /* by a request that is still in its lookup */
        request(&f, 4, "", ACTION_REBOOT, SLOW, LOOP_LIMIT_USEC, &reboot);
        loop_until(f.event, reboot.n);
        cr_expect_eq(reboot.result.result, WORKER_OFF_PROVEN);
        fixture_end(&f);
}

/* As the worker of an earlier executor does. */
static void write_intent(const Fixture *f, IntentPhase phase, uint64_t dead_usec) {
        const IntentRecord b = { .version = INTENT_LOG_VERSION, .phase = phase, .dead_usec = dead_usec };
        char path[128];

        (void) snprintf(path, sizeof(path), "%s/" VM1, f->directory);
        _cleanup_close_ int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
        cr_assert_eq(write(fd, &b, sizeof(b)), sizeof(b));
}

Test(operation, a_requester_that_an_earlier_executor_is_fencing_waits_for_the_result) {
        for (uint64_t dead_usec = 0; dead_usec <= 1; dead_usec++) {
                Fixture f;
                Client a, other;

                fixture_start(&f);
                write_intent(&f, INTENT_KILL, 0);
                request(&f, 1, VM1, ACTION_OFF, VM2, LOOP_LIMIT_USEC, &a);
                ask(&f, 2, VM3, &other);
                loop_until(f.event, other.n > 0);
                cr_expect_eq(a.n, 0);
                write_intent(&f, INTENT_COMPLETED, dead_usec);
                loop_until(f.event, a.n > 0);
                cr_expect_eq(a.result.result == WORKER_CANCELLED, dead_usec > 0);
                cr_expect_eq(n_acts(&f), 2 - dead_usec);
                fixture_end(&f);
        }
}
