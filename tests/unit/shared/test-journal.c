/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "audit/audit.h"
#include "audit/trace.h"
#include "basic/log.h"
#include "scratch.h"

#include <sys/socket.h>
#include <sys/un.h>

TestSuite(journal, .init = scratch_set_up, .fini = scratch_tear_down, .timeout = 60);

static int bind_socket(void) {
        union {
                struct sockaddr sa;
                struct sockaddr_un un;
        } a = { .un.sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        cr_assert_geq(fd, 0);
        strcpy(a.un.sun_path, scratch_path("socket"));
        cr_assert_eq(bind(fd, &a.sa, sizeof(a.un)), 0);
        return fd;
}

static int send_text(Journal *j, const char *text) {
        const struct iovec field = { .iov_base = (char *) text, .iov_len = strlen(text) };

        return journal_send(&field, 1, j);
}

static void expect_received(int fd, const char *text) {
        char buffer[4096];
        ssize_t n = recv(fd, buffer, sizeof(buffer), 0);

        cr_assert_eq(n, (ssize_t) strlen(text), "%zd bytes", n);
        cr_expect_eq(memcmp(buffer, text, strlen(text)), 0);
}

Test(journal, a_record_is_one_datagram_with_a_line_for_each_field) {
        static const char *const texts[] = { "MESSAGE=web1 off", "PRIORITY=6", "EMPTY=" };
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;
        struct iovec fields[ELEMENTSOF(texts)];

        for (size_t i = 0; i < ELEMENTSOF(texts); i++)
                fields[i] = (struct iovec){ .iov_base = (char *) texts[i], .iov_len = strlen(texts[i]) };
        cr_assert_eq(journal_new(scratch_path("socket"), &j), 0);
        cr_expect_eq(journal_send(fields, ELEMENTSOF(fields), j), 0);
        expect_received(fd, "MESSAGE=web1 off\nPRIORITY=6\nEMPTY=\n");
}

Test(journal, a_field_cannot_smuggle_in_another) {
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;
        char byte;

        cr_assert_eq(journal_new(scratch_path("socket"), &j), 0);
        cr_expect_eq(send_text(j, "MESSAGE=a\nPRIORITY=0"), -EINVAL);
        cr_expect_eq(send_text(j, "MESSAGE=a\n"), -EINVAL);
        cr_expect_eq(recv(fd, &byte, 1, 0), -1);
        cr_expect_eq(errno, EAGAIN);
}

Test(journal, accepts_1_to_32_fields) {
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;
        struct iovec fields[JOURNAL_FIELDS_MAX + 1];
        char byte;

        for (size_t i = 0; i < ELEMENTSOF(fields); i++)
                fields[i] = (struct iovec){ .iov_base = (char *) "A=b", .iov_len = 3 };
        cr_assert_eq(journal_new(scratch_path("socket"), &j), 0);
        cr_expect_eq(journal_send(fields, JOURNAL_FIELDS_MAX + 1, j), -EINVAL);
        cr_expect_eq(journal_send(fields, 0, j), -EINVAL);
        cr_expect_eq(recv(fd, &byte, 1, 0), -1);
        cr_expect_eq(journal_send(fields, JOURNAL_FIELDS_MAX, j), 0);
        cr_expect_eq(recv(fd, &byte, 1, 0), 1);
}

/* sd_journal_sendv() would wait for ever here. */
Test(journal, blocks_only_once_while_journald_hangs) {
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;
        uint64_t before, waited;
        char buffer[64];
        int r = 0;

        cr_assert_eq(journal_new(scratch_path("socket"), &j), 0);
        before = now_monotonic();
        for (unsigned i = 0; r == 0 && i < 1000000; i++)
                r = send_text(j, "MESSAGE=nobody reads");
        waited = now_monotonic() - before;
        cr_expect_eq(r, -EAGAIN);
        cr_expect_geq(waited, JOURNAL_TIMEOUT_USEC / 2, "%llu", (unsigned long long) waited);

        /* 1000 timeouts would take 100 s, longer than this test may run */
        for (unsigned i = 0; i < 1000; i++)
                cr_expect_eq(send_text(j, "MESSAGE=nobody reads"), -EAGAIN);

        while (recv(fd, buffer, sizeof(buffer), 0) > 0)
                ;
        cr_expect_eq(send_text(j, "MESSAGE=here"), 0);
        expect_received(fd, "MESSAGE=here\n");
}

Test(journal, fails_without_journald_and_recovers_after_its_restart) {
        _cleanup_(journal_freep) Journal *j = NULL;
        int fd;

        cr_assert_eq(journal_new(scratch_path("socket"), &j), 0);
        cr_expect_eq(send_text(j, "A=b"), -ENOENT);
        fd = bind_socket();
        cr_expect_eq(send_text(j, "A=b"), 0);
        fd = safe_close(fd);
        cr_expect_eq(send_text(j, "A=b"), -ECONNREFUSED);
        cr_assert_eq(unlink(scratch_path("socket")), 0);
        fd = bind_socket();
        cr_expect_eq(send_text(j, "A=c"), 0);
        expect_received(fd, "A=c\n");
        fd = safe_close(fd);
}

Test(journal, an_overlong_socket_path_is_refused) {
        Journal *j = NULL;
        char path[200];

        memset(path, 'a', sizeof(path));
        path[sizeof(path) - 1] = '\0';
        cr_expect_eq(journal_new(path, &j), -ENAMETOOLONG);
        cr_expect_null(j);
        cr_expect_null(journal_free(NULL));
}

static const char *receive_text(int fd) {
        static char buffer[4096];
        ssize_t n = recv(fd, buffer, sizeof(buffer) - 1, 0);

        buffer[n < 0 ? 0 : n] = '\0';
        return buffer;
}

Test(journal, a_trace_has_the_id_of_its_request_and_is_not_an_audit_record) {
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;

        cr_assert_eq(journal_new_lossy(scratch_path("socket"), &j), 0);
        TraceOutput output = { j, LOG_DEBUG };
        trace_output_send(&output, (Trace){ { 0xab, [15] = 1 } }, "one\nSYSLOG_IDENTIFIER=fence-virt", 0);
        const char *text = receive_text(fd);
        cr_expect(starts_with(text, "MESSAGE=one?SYSLOG_IDENTIFIER=fence-virt\nPRIORITY=7\n"), "%s", text);
        cr_expect_not_null(
                strstr(text, "\nFENCE_REQUEST_ID=ab000000000000000000000000000001\n"), "%s", text);
        cr_expect_null(strstr(text, "\nSYSLOG_IDENTIFIER=fence-virt\n"));
        trace_output_send(&output, (Trace){}, "two", 0);
        text = receive_text(fd);
        cr_expect(starts_with(text, "MESSAGE=two\n") && !strstr(text, "FENCE_REQUEST_ID"), "%s", text);
}

Test(journal, a_trace_that_is_not_read_is_dropped_and_counted) {
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;
        uint64_t n_queued = 0;
        char expected[80];

        cr_assert_eq(journal_new_lossy(scratch_path("socket"), &j), 0);
        TraceOutput output = { j, LOG_DEBUG };
        for (unsigned i = 0; i < 1000; i++)
                trace_output_send(&output, (Trace){ { 1 } }, "step", 0);
        while (*receive_text(fd))
                n_queued++;
        cr_expect(n_queued > 0 && n_queued < 128, "journald's queue has 512 places");
        (void) snprintf(expected, sizeof(expected), "MESSAGE=next (%u earlier lines were lost)\n",
                (unsigned) (1000 - n_queued));
        trace_output_send(&output, (Trace){ { 1 } }, "next", 0);
        cr_expect(starts_with(receive_text(fd), expected));
        cr_expect_eq(output.n_lost, 0);
}

Test(journal, a_trace_is_passed_on_while_the_level_is_debug_or_the_sender_traces) {
        cr_expect_not(trace_pass_on((Trace){ { 1 } }).forced);
        cr_expect(trace_pass_on((Trace){ { 1 }, true }).forced);
        log_set_max_level(LOG_DEBUG);
        cr_expect(trace_pass_on((Trace){ { 1 } }).forced);
}

Test(journal, a_trace_stops_while_journald_is_behind) {
        _cleanup_close_ int fd = bind_socket();
        _cleanup_(journal_freep) Journal *j = NULL;
        const uint64_t first = 1000 * USEC_PER_SEC, late = first + TRACE_BEHIND_USEC;

        cr_assert_eq(journal_new_lossy(scratch_path("socket"), &j), 0);
        TraceOutput output = { j, LOG_DEBUG };
        trace_output_send(&output, (Trace){}, "one", first);
        trace_output_send(&output, (Trace){}, "two", late - 1);
        cr_expect_not(trace_output_is_behind(&output, late - 1));
        cr_expect(trace_output_is_behind(&output, late));
        trace_output_send(&output, (Trace){}, "three", late);
        cr_expect(starts_with(receive_text(fd), "MESSAGE=one\n"));
        cr_expect(starts_with(receive_text(fd), "MESSAGE=two\n"));
        cr_expect_str_eq(receive_text(fd), "");
        cr_expect_not(trace_output_is_behind(&output, 2 * late), "it has read everything");
        trace_output_send(&output, (Trace){}, "four", 2 * late);
        cr_expect(starts_with(receive_text(fd), "MESSAGE=four (1 earlier lines were lost)\n"));
}
