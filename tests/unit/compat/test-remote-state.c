/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-manager and fenced-delegate finish the reboot that another worker has begun. */

#include "golden.h"

#include "worker/remote-operation.h"

TestSuite(state, .init = scratch_set_up_delegate, .fini = scratch_tear_down);

typedef struct Calls {
        unsigned n_stops, n_starts, n_records;
} Calls;

static void act(void *state, Job *j, RemoteOperation *op) {
        ((Calls *) state)->n_stops++;
        cr_expect_eq(j->input.request.action, ACTION_REBOOT);
        cr_expect_str_eq(j->input.request.uuid, SAMPLE_UUID(1));
        cr_expect_str_eq(j->input.request.requester.key_file, sample_request.requester.key_file);
        job_succeed(j, WORKER_ALREADY_OFF, "test"); /* only the file says that it was running */
}

static RemoteStart start(void *state, Job *j) {
        ((Calls *) state)->n_starts++;
        return REMOTE_START_DONE;
}

static int on_record(const struct iovec *fields, int n, void *userdata) {
        ((Calls *) userdata)->n_records++;
        return 0;
}

Test(state, a_reboot_continues_from_its_phase) {
        static const struct {
                const char *file;
                Calls want;
        } rows[] = {
                { "remote-operation-1/granted", { 1, 1, 1 } },
                { "remote-operation-1/dead", { 0, 1, 1 } },
                { "remote-operation-1/restarting", { 0, 1, 1 } },
                { "remote-operation-1/recorded", { 0, 0, 0 } },
        };
        Calls calls;
        const RemoteBackend b = { .directory = DIR_DELEGATE,
                .proof = "test",
                .resume_usec = REMOTE_RESUME_USEC,
                .state = &calls,
                .act = act,
                .start = start };
        _cleanup_(audit_freep) Audit *audit = NULL;

        cr_assert_geq(audit_new(on_record, &calls, &audit), 0);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Job j = { .fd = -1,
                        .audit = audit,
                        .input = { .kind = WORKER_JOB_ACT,
                                .deadline_usec = UINT64_MAX,
                                .request = sample_request } };

                calls = (Calls){};
                golden_install(rows[i].file, SAMPLE_UUID(1) ".lock");
                remote_finish(&b, audit);
                cr_expect_arr_eq(&calls, &rows[i].want, sizeof(calls), "%s", rows[i].file);

                job_reset(&j);
                remote_act(&b, &j);
                cr_expect(j.result.result == WORKER_REBOOTED && j.result.act.recorded, "%s", rows[i].file);
                cr_expect_arr_eq(&calls, &rows[i].want, sizeof(calls), "%s, repeated", rows[i].file);
        }
}
