/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tests socket-activated workers, which are not our children and exit when their connection closes. test-hypervisor.c
 * covers what all workers have in common. */

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "backends/remote.h"
#include "fake-manager.h"
#include "jobs.h"
#include "workers.h"

#define VM1        "00000000-0000-4000-8000-000000000001"
#define DIES_EARLY "00000000-0000-4000-8000-000000000006" /* its first worker dies before the grant */
#define MORTAL     "00000000-0000-4000-8000-000000000007" /* its first worker dies after the grant */
#define WAITING    "00000000-0000-4000-8000-000000000008" /* does not request the grant before "go" exists */

typedef struct Fixture {
        char directory[32], path[64], uri[64], acts[64];
        sd_event *event;
        sd_event_source *manager;
        Backend *backend;
} Fixture;

/* kind: see fake-worker.c; NULL: there is no socket */
static void start(Fixture *f, const char *kind, uint64_t connect_timeout_usec) {
        const Settings s = {
                .backend = BACKEND_OVIRT, .workers_max = 4, .connect_timeout_usec = connect_timeout_usec
        };

        *f = (Fixture){ .directory = "/tmp/test-ovirt-XXXXXX", .event = loop_new() };
        cr_assert_not_null(mkdtemp(f->directory));
        (void) snprintf(f->path, sizeof(f->path), "%s/socket", f->directory);
        (void) snprintf(f->acts, sizeof(f->acts), "%s/acts", f->directory);
        (void) snprintf(f->uri, sizeof(f->uri), "fake:%s:%s", kind ? kind : "", f->directory);
        if (kind)
                f->manager = fake_manager_new(f->event, f->path, f->uri);
        cr_assert_eq(remote_backend_new(f->event, f->path, &s, &f->backend), 0);
}

static void end(Fixture *f) {
        backend_unref(f->backend);
        sd_event_source_disable_unref(f->manager);
        sd_event_unref(f->event);
        remove_directory_of_workers(f->directory);
}

static off_t size_of_acts(const Fixture *f) {
        struct stat st;

        return stat(f->acts, &st) < 0 ? 0 : st.st_size;
}

Test(ovirt, supports_the_four_basic_tasks) {
        Outcome ping, resolve, list, act;
        Fixture f;

        start(&f, "good", LOOP_LIMIT_USEC);
        ask(f.backend, WORKER_JOB_PING, NULL, LOOP_LIMIT_USEC, &ping);
        ask(f.backend, WORKER_JOB_RESOLVE, "vm5", LOOP_LIMIT_USEC, &resolve);
        ask(f.backend, WORKER_JOB_LIST, NULL, LOOP_LIMIT_USEC, &list);
        ask(f.backend, WORKER_JOB_ACT, VM1, LOOP_LIMIT_USEC, &act);
        loop_until(f.event, ping.n && resolve.n && list.n && act.n);
        cr_expect_eq(ping.event.result, WORKER_OK);
        cr_expect_eq(resolve.event.power, POWER_OFF);
        cr_expect_eq(list.event.n_records, 8);
        cr_expect_eq(act.event.result, WORKER_OFF_PROVEN);
        cr_expect_str_eq(f.backend->type->name, "ovirt");
        end(&f);
}

Test(ovirt, rejects_tasks_that_need_a_local_hypervisor) {
        static const WorkerJobKind kinds[] = { WORKER_JOB_IDENTIFY_PROCESS, WORKER_JOB_IDENTIFY_CID,
                WORKER_JOB_IDENTIFY_PORT, WORKER_JOB_LIST_PORTS, WORKER_JOB_FINISH, WORKER_JOB_LIST_SHARED,
                WORKER_JOB_ABSENCE };
        Task *t;
        Fixture f;

        start(&f, "good", LOOP_LIMIT_USEC);
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                const TaskRequest r = { .kind = kinds[i],
                        .deadline_usec = now_monotonic() + LOOP_LIMIT_USEC };

                cr_expect_eq(task_new(f.backend, &r, &handler, NULL, &t), -EOPNOTSUPP, "%u", kinds[i]);
        }
        end(&f);
}

Test(ovirt, a_worker_that_dies_is_replaced_before_and_after_the_grant) {
        static const char *const targets[] = { DIES_EARLY, MORTAL };

        for (size_t i = 0; i < ELEMENTSOF(targets); i++) {
                Outcome o;
                Fixture f;

                start(&f, "good", LOOP_LIMIT_USEC);
                ask(f.backend, WORKER_JOB_ACT, targets[i], LOOP_LIMIT_USEC, &o);
                loop_until(f.event, o.n);
                cr_expect_eq(o.event.result, WORKER_OFF_PROVEN, "%s", o.event.message);
                cr_expect_eq(size_of_acts(&f), (off_t) strlen("off " VM1 "\n"), "once");
                end(&f);
        }
}

Test(ovirt, a_request_cancelled_before_the_grant_changes_nothing) {
        char go[64];
        Outcome o;
        Fixture f;

        start(&f, "good", LOOP_LIMIT_USEC);
        ask(f.backend, WORKER_JOB_ACT, WAITING, LOOP_LIMIT_USEC, &o);
        loop_until(f.event, list_workers()[0]);
        task_cancel(o.job);
        (void) snprintf(go, sizeof(go), "%s/go", f.directory);
        close(open(go, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        loop_until(f.event, !list_workers()[0]);
        cr_expect_eq(size_of_acts(&f), 0);
        cr_expect_eq(o.n, 0);
        end(&f);
}

Test(ovirt, a_hung_worker_is_unresponsive_after_the_connect_timeout) {
        Outcome o;
        Fixture f;

        start(&f, "silent", 200 * USEC_PER_MSEC);
        ask(f.backend, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o);
        loop_until(f.event, o.unresponsive);
        cr_expect(f.backend->unresponsive);
        cr_expect_eq(o.n, 0, "it still waits for its deadline");
        task_cancel(o.job);
        end(&f);
}

Test(ovirt, hung_inquiries_leave_a_worker_for_a_fence) {
        const TaskRequest request = { WORKER_JOB_RESOLVE, now_monotonic() + LOOP_LIMIT_USEC, .target = "vm1",
                .precedes_act = true };
        Outcome hung[8], lookup = {}, act;
        Fixture f;

        start(&f, "good", LOOP_LIMIT_USEC);
        for (size_t i = 0; i < ELEMENTSOF(hung); i++)
                ask(f.backend, WORKER_JOB_RESOLVE, "hang", 2 * LOOP_LIMIT_USEC, &hung[i]);
        cr_assert_eq(task_new(f.backend, &request, &handler, &lookup, &lookup.job), 0);
        ask(f.backend, WORKER_JOB_ACT, VM1, LOOP_LIMIT_USEC, &act);
        loop_until(f.event, lookup.n && act.n);
        cr_expect_eq(lookup.event.result, WORKER_FOUND);
        cr_expect_eq(act.event.result, WORKER_OFF_PROVEN);
        for (size_t i = 0; i < ELEMENTSOF(hung); i++)
                task_cancel(hung[i].job);
        end(&f);
}

Test(ovirt, a_missing_socket_fails_the_job_at_once_and_is_named) {
        Outcome o;
        Fixture f;

        start(&f, NULL, LOOP_LIMIT_USEC);
        ask(f.backend, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o);
        loop_until(f.event, o.n);
        cr_expect_eq(o.event.result, WORKER_FAILED);
        cr_expect_str_eq(f.backend->last_error, "fence-virt-manager.socket is not running");
        f.manager = fake_manager_new(f.event, f.path, "fake:good");
        ask(f.backend, WORKER_JOB_RESOLVE, "vm1", LOOP_LIMIT_USEC, &o);
        loop_until(f.event, o.n);
        cr_expect_eq(o.event.result, WORKER_FOUND);
        cr_expect_str_empty(f.backend->last_error);
        end(&f);
}

Test(ovirt, an_invalid_event_fails_the_job) {
        Outcome o;
        Fixture f;

        start(&f, "broken", LOOP_LIMIT_USEC);
        ask(f.backend, WORKER_JOB_ACT, VM1, LOOP_LIMIT_USEC, &o);
        loop_until(f.event, o.n);
        cr_expect_eq(o.event.result, WORKER_FAILED);
        cr_expect_str_eq(f.backend->last_error, "the worker sent an invalid event");
        end(&f);
}
