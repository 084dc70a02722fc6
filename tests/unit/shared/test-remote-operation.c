/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include "scratch.h"
#include "worker/remote-operation.h"

TestSuite(remote_operation, .init = scratch_set_up_delegate, .fini = scratch_tear_down);

typedef enum Death { NEVER = 0, BEFORE_GRANT, BEFORE_STOP, AFTER_STOP, BEFORE_START, AFTER_START } Death;

/* Shared with the worker process. */
typedef struct Platform {
        Death death;
        bool running;
        unsigned n_stops;
        char records[256]; /* each FENCE_RESULT, followed by a space */
} Platform;

static void die_at(const Platform *p, Death moment) {
        if (p->death == moment)
                _exit(EXIT_SUCCESS);
}

static void act(void *state, Job *j, RemoteOperation *op) {
        Platform *p = state;
        bool on = j->input.request.action == ACTION_ON;

        die_at(p, BEFORE_GRANT);
        if (p->running == on) {
                job_succeed(j, on ? WORKER_ALREADY_ON : WORKER_ALREADY_OFF, "test");
                return;
        }
        if (remote_begin(op, j, p->running) < 0)
                return;
        die_at(p, on ? BEFORE_START : BEFORE_STOP);
        p->running = on;
        p->n_stops += !on;
        die_at(p, on ? AFTER_START : AFTER_STOP);
        job_succeed(j, on ? WORKER_ON : WORKER_OFF_PROVEN, "test");
}

static RemoteStart start(void *state, Job *j) {
        Platform *p = state;

        die_at(p, BEFORE_START);
        p->running = true;
        die_at(p, AFTER_START);
        return REMOTE_START_DONE;
}

static int on_record(const struct iovec *fields, int n, void *userdata) {
        static const char name[] = "FENCE_RESULT=";
        Platform *p = userdata;
        size_t used = strlen(p->records);

        for (const struct iovec *f = fields; f < fields + n; f++)
                if (f->iov_len > strlen(name) && memcmp(f->iov_base, name, strlen(name)) == 0)
                        (void) snprintf(p->records + used, sizeof(p->records) - used, "%.*s ",
                                (int) (f->iov_len - strlen(name)),
                                (const char *) f->iov_base + strlen(name));
        return 0;
}

static Job new_job(Audit *audit, size_t machine, Action action, uint8_t id) {
        Job j = { .fd = -1, .audit = audit };

        j.input =
                (WorkerJob){ .kind = WORKER_JOB_ACT, .deadline_usec = now_monotonic() + 60 * USEC_PER_SEC };
        j.input.request = (FenceRequest){ .id = { id },
                .idempotency_key = { id },
                .action = action,
                .received_usec = now_boottime(),
                .deadline_usec = j.input.deadline_usec };
        (void) snprintf(
                j.input.request.uuid, DOMAIN_UUID_SIZE, "00000000-0000-4000-8000-%012u", (unsigned) machine);
        job_reset(&j);
        return j;
}

typedef enum Successor { SAME_JOB, FINISH, NEW_OFF, NEW_REBOOT } Successor;

Test(remote_operation, an_interrupted_operation_is_finished_and_recorded_once) {
        static const struct {
                Action action;
                Death death;
                Successor successor;
                WorkerResult result; /* of the successor; FINISH has none */
                const char *records;
                unsigned n_stops;
                bool running, stale;
        } rows[] = {
                { ACTION_REBOOT, NEVER, SAME_JOB, WORKER_REBOOTED, "rebooted ", 1, true },
                { ACTION_REBOOT, BEFORE_GRANT, SAME_JOB, WORKER_REBOOTED, "rebooted ", 1, true },
                { ACTION_REBOOT, BEFORE_STOP, SAME_JOB, WORKER_REBOOTED, "rebooted ", 1, true },
                { ACTION_REBOOT, AFTER_STOP, SAME_JOB, WORKER_REBOOTED, "rebooted ", 1, true },
                { ACTION_REBOOT, BEFORE_START, SAME_JOB, WORKER_REBOOTED, "rebooted ", 1, true },
                { ACTION_REBOOT, AFTER_START, SAME_JOB, WORKER_REBOOTED, "rebooted ", 1, true },
                { ACTION_REBOOT, NEVER, FINISH, WORKER_FAILED, "rebooted ", 1, true },
                { ACTION_REBOOT, BEFORE_GRANT, FINISH, WORKER_FAILED, "", 0, true },
                { ACTION_REBOOT, BEFORE_STOP, FINISH, WORKER_FAILED, "rebooted ", 1, true },
                { ACTION_REBOOT, AFTER_STOP, FINISH, WORKER_FAILED, "rebooted ", 1, true },
                { ACTION_REBOOT, BEFORE_START, FINISH, WORKER_FAILED, "rebooted ", 1, true },
                { ACTION_REBOOT, AFTER_START, FINISH, WORKER_FAILED, "rebooted ", 1, true },
                { ACTION_REBOOT, AFTER_STOP, NEW_OFF, WORKER_ALREADY_FENCED, "off-proven ", 1, false },
                { ACTION_REBOOT, AFTER_STOP, NEW_REBOOT, WORKER_ALREADY_FENCED, "rebooted ", 1, true },
                /* The earlier stop does not count for the machine that has been restarted since. */
                { ACTION_REBOOT, AFTER_START, NEW_OFF, WORKER_OFF_PROVEN, "rebooted off-proven ", 2, false },
                { ACTION_REBOOT, BEFORE_STOP, FINISH, WORKER_FAILED, "failed ", 0, true, .stale = true },
                { ACTION_OFF, BEFORE_STOP, FINISH, WORKER_FAILED, "off-proven ", 1, false },
                { ACTION_OFF, AFTER_STOP, SAME_JOB, WORKER_OFF_PROVEN, "off-proven ", 1, false },
                { ACTION_ON, BEFORE_START, FINISH, WORKER_FAILED, "on ", 0, true },
                { ACTION_ON, BEFORE_START, NEW_OFF, WORKER_ALREADY_OFF, "failed ", 0, false },
        };
        Platform *p = mmap(NULL, sizeof(*p), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        RemoteBackend b = {
                .directory = DIR_DELEGATE, .proof = "test", .state = p, .act = act, .start = start
        };
        _cleanup_(audit_freep) Audit *audit = NULL;

        cr_assert(p != MAP_FAILED && audit_new(on_record, p, &audit) >= 0);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Job j = new_job(audit, i, rows[i].action, 1);
                int status;

                j.input.request.deadline_usec = now_monotonic();
                *p = (Platform){ .death = rows[i].death, .running = rows[i].action != ACTION_ON };
                pid_t worker = fork();
                if (worker == 0) {
                        remote_act(&b, &j);
                        _exit(EXIT_SUCCESS);
                }
                cr_assert(waitpid(worker, &status, 0) == worker && status == 0);
                p->death = NEVER;
                b.resume_usec = rows[i].stale ? 0 : REMOTE_RESUME_USEC;
                if (rows[i].successor == NEW_OFF || rows[i].successor == NEW_REBOOT)
                        j = new_job(audit, i, rows[i].successor == NEW_OFF ? ACTION_OFF : ACTION_REBOOT, 2);
                if (rows[i].successor != FINISH)
                        remote_act(&b, &j);
                cr_expect_eq(j.result.result, rows[i].result, "row %zu: %u", i, j.result.result);
                cr_expect(rows[i].successor != SAME_JOB || j.result.act.recorded, "row %zu", i);
                remote_finish(&b, audit);
                cr_expect_str_eq(p->records, rows[i].records, "row %zu: %s", i, p->records);
                cr_expect(p->running == rows[i].running && p->n_stops == rows[i].n_stops, "row %zu", i);
        }
}
