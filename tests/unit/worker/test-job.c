/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/event-loop.h"
#include "protocol/wire.h"
#include "worker/job.h"

#include <criterion/criterion.h>
#include <string.h>
#include <sys/socket.h>

static void set_up(void) {
        cr_assert_eq(loop_init(), 0);
}

TestSuite(job, .init = set_up);

static void pair(int fds[2]) {
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
}

Test(job, message_is_one_printable_line_that_fits) {
        static const struct {
                const char *said, *kept;
        } table[] = {
                { "plain", "plain" },
                { "two\nlines\t\x1b[1m", "two?lines??[1m" },
                { "bad \xff\xc3 bytes", "bad ?? bytes" },
                { "d\xc3\xa9j\xc3\xa0", "d\xc3\xa9j\xc3\xa0" },
        };
        char longer[2 * WORKER_MESSAGE_SIZE];
        Job j = {};

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                job_set_message(&j, "%s", table[i].said);
                cr_expect_str_eq(j.result.message, table[i].kept);
        }
        /* the ellipsis must not split a character */
        for (size_t i = 0; i + 1 < sizeof(longer); i += 2)
                memcpy(longer + i, "\xc3\xa9", 2);
        longer[sizeof(longer) - 2] = '\0';
        job_set_message(&j, "%s", longer);
        cr_expect_eq(strlen(j.result.message), WORKER_MESSAGE_SIZE - 1);
        cr_expect(utf8_is_printable((const uint8_t *) j.result.message, strlen(j.result.message)));

        job_set_message(&j, "Start failed: %s: Permission denied", longer);
        cr_expect_eq(strncmp(j.result.message, "Start failed: ", strlen("Start failed: ")), 0);
        cr_expect_not_null(strstr(j.result.message, ": Permission denied"));
}

Test(job, does_not_begin_after_the_deadline) {
        int fds[2];
        Job j = { .input = { .deadline_usec = 1 } };
        char c;

        pair(fds);
        j.fd = fds[0];
        cr_expect_lt(job_begin(&j), 0);
        cr_expect_eq(recv(fds[1], &c, 1, MSG_DONTWAIT), -1, "something was sent");
        cr_expect_neq(j.result.message[0], '\0');
}

Test(job, does_not_begin_when_nobody_listens) {
        int fds[2];
        Job j = { .input = { .deadline_usec = UINT64_MAX } };

        pair(fds);
        j.fd = fds[0];
        (void) close(fds[1]);
        cr_expect_lt(job_begin(&j), 0);
        cr_expect_not(j.granted);
        cr_expect_neq(j.result.message[0], '\0');
}

Test(job, begins_when_it_is_granted_and_only_then) {
        static const struct {
                uint64_t id;
                uint32_t restart;
                bool begins;
        } table[] = { { 77, 0, true }, { 77, RESTART_UNLOCKED + 1, false }, { 76, 0, false } };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const WorkerGrant grant = { .id = table[i].id, .restart = table[i].restart };
                int fds[2];
                Job j = { .input = { .id = 77, .deadline_usec = UINT64_MAX } };
                WorkerEvent e;

                pair(fds);
                j.fd = fds[0];
                cr_assert_eq(ipc_send(fds[1], IPC_WORKER_GRANT, &grant, sizeof(grant), 0), 0);
                cr_expect_eq(job_begin(&j) == 0, table[i].begins, "row %zu", i);
                cr_expect_eq(j.granted, table[i].begins, "row %zu", i);
                cr_assert_eq(
                        recv(fds[1], &(IpcHeader){}, sizeof(IpcHeader), MSG_WAITALL), sizeof(IpcHeader));
                cr_assert_eq(recv(fds[1], &e, sizeof(e), MSG_WAITALL), (ssize_t) sizeof(e));
                cr_expect_eq(e.kind, WORKER_EVENT_READY);
                cr_expect_eq(e.id, 77);
                (void) close(fds[0]);
                (void) close(fds[1]);
        }
}

Test(job, finishes_a_reboot_without_its_executor) {
        int fds[2];
        Job j = { .input = { .id = 77 }, .granted = true };

        pair(fds);
        j.fd = fds[0];
        (void) close(fds[1]);
        cr_expect(job_may_start_again(&j));
}

Test(job, answers_with_its_records) {
        int fds[2];
        WorkerRecord records[2];
        Job j = {};
        WorkerEvent e;

        pair(fds);
        j.fd = fds[0];
        j.result = (WorkerEvent){ .kind = WORKER_EVENT_RESULT, .result = WORKER_OK, .n_records = 2 };
        j.records = calloc(2, sizeof(WorkerRecord));
        cr_assert_not_null(j.records);
        j.records[1].state = 5;
        cr_assert_eq(job_send_result(&j), 0);
        cr_assert_eq(recv(fds[1], &(IpcHeader){}, sizeof(IpcHeader), MSG_WAITALL), sizeof(IpcHeader));
        cr_assert_eq(recv(fds[1], &e, sizeof(e), MSG_WAITALL), (ssize_t) sizeof(e));
        cr_assert_eq(recv(fds[1], records, sizeof(records), MSG_WAITALL), (ssize_t) sizeof(records));
        cr_expect_eq(records[1].state, 5);
        job_done(&j);
        cr_expect_null(j.records);
}

Test(job, eof_is_clean_only_between_jobs) {
        static const char byte;
        int fds[2];
        Job j = { .fd = 42 };

        pair(fds);
        (void) close(fds[1]);
        cr_expect_eq(job_read(fds[0], &j), 0);
        (void) close(fds[0]);
        pair(fds);
        cr_assert_eq(send(fds[1], &byte, 1, 0), 1);
        (void) close(fds[1]);
        cr_expect_eq(job_read(fds[0], &j), -EPIPE);
        cr_expect_eq(j.fd, 42, "*ret was touched");
}

Test(job, of_another_version_is_refused_before_its_body_is_read) {
        IpcHeader h = ipc_header(IPC_WORKER_JOB, sizeof(WorkerJob));
        int fds[2];
        Job j;

        h.version++;
        pair(fds);
        cr_assert_eq(send(fds[1], &h, sizeof(h), 0), sizeof(h));
        cr_expect_eq(job_read(fds[0], &j), -EPROTONOSUPPORT);
}
