/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the files of remote operations. Input: a fence record, then bytes that are XORed into the progress file of a completed reboot,
 * whose layout is private. The backend gets only valid requests, and a new request is not satisfied by another's progress. */

#include "fuzz-file.h"
#include "worker/remote-operation.h"

#define UUID "00000000-0000-4000-8000-000000000001"

enum { PROGRESS_MAX = 4096 };

static const FenceRequest first = { .id = "first request",
        .received_usec = 1000,
        .deadline_usec = INT64_MAX,
        .action = ACTION_REBOOT,
        .uuid = UUID };
static const FenceRequest second = { .id = "second request",
        .idempotency_key = "second key",
        .received_usec = 2000,
        .deadline_usec = INT64_MAX,
        .action = ACTION_OFF,
        .uuid = UUID };

typedef struct Platform {
        bool works;
        unsigned n_calls;
} Platform;

static RemoteStart start(void *state, Job *j) {
        Platform *p = state;

        p->n_calls++;
        check(job_check(j));
        return p->works ? REMOTE_START_DONE : REMOTE_START_FAILED;
}

static void act(void *state, Job *j, RemoteOperation *op) {
        check(remote_begin(op, j, true) == 0);
        if (start(state, j) == REMOTE_START_DONE)
                job_succeed(j, WORKER_OFF_PROVEN, "state");
}

static int check_record(const struct iovec *fields, int n, void *userdata) {
        for (int i = 0; i < n; i++)
                check(utf8_is_printable(fields[i].iov_base, fields[i].iov_len));
        return 0;
}

static WorkerResult run(const RemoteBackend *b, Audit *audit, const FenceRequest *request) {
        Job j = { .fd = -1,
                .audit = audit,
                .input = { .kind = WORKER_JOB_ACT, .deadline_usec = INT64_MAX, .request = *request } };

        job_reset(&j);
        remote_act(b, &j);
        return j.result.result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static uint8_t completed[PROGRESS_MAX];
        static ssize_t n;
        _cleanup_(audit_freep) Audit *audit = NULL;
        Platform p = {};
        const RemoteBackend b = { DIR_DELEGATE, "state", REMOTE_RESUME_USEC, &p, act, start };
        uint8_t progress[PROGRESS_MAX];
        FenceRecord record = {};

        check(audit_new(check_record, NULL, &audit) == 0);
        state_dir_relocate(DIR_DELEGATE, fuzz_directory());
        if (n == 0) {
                const char *path = fuzz_write(UUID ".lock", "", 0);

                p.works = true;
                check(run(&b, audit, &first) == WORKER_REBOOTED);
                n = read_file(AT_FDCWD, path, 0, completed, sizeof(completed));
                check(n > 0 && n < PROGRESS_MAX);
                p.works = false;
        }
        size_t n_record = size < sizeof(record) ? size : sizeof(record);
        if (n_record > 0)
                memcpy(&record, data, n_record);
        (void) fuzz_write(UUID, &record, n_record);
        for (size_t i = 0; i < (size_t) n; i++)
                progress[i] = completed[i] ^ (n_record + i < size ? data[n_record + i] : 0);

        (void) fuzz_write(UUID ".lock", progress, (size_t) n);
        remote_finish(&b, audit);
        p.n_calls = 0;
        remote_finish(&b, audit);
        check(p.n_calls == 0);

        (void) fuzz_write(UUID ".lock", progress, (size_t) n);
        (void) run(&b, audit, &first);

        (void) fuzz_write(UUID ".lock", progress, (size_t) n);
        WorkerResult result = run(&b, audit, &second);
        if (result == WORKER_FAILED || memmem(progress, (size_t) n, second.id, sizeof(second.id)))
                return 0;
        check(result == WORKER_ALREADY_FENCED && n_record == sizeof(record));
        check(record.dead_usec > second.received_usec ||
                memcmp(record.idempotency_key, second.idempotency_key, sizeof(record.idempotency_key)) == 0);
        return 0;
}
