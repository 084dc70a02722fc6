/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A shell that catches SIGTERM and keeps running stands in for QEMU, and the test for libvirt. */

#include "hung-qemu.h"

#include "scratch.h"

#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define UUID  "00000000-0000-4000-8000-0000000000a1"
#define OTHER "00000000-0000-4000-8000-0000000000a2"

enum { SURVIVES_MS = 200, DIES_MS = 60000 };

TestSuite(hung_qemu, .init = scratch_set_up, .fini = scratch_tear_down, .timeout = 120);

static const QemuDomain domain = { PROC_DIR, scratch, "vm", UUID };

typedef struct Qemu {
        pid_t pid;
        int pidfd, input, output;
} Qemu;

/* The shell prints a line when it is ready. */
static Qemu qemu_start(const char *uuid) {
        int in[2], out[2];
        char text[16];

        cr_assert(pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0);
        pid_t pid = fork();
        if (pid == 0) {
                (void) dup2(in[0], STDIN_FILENO);
                (void) dup2(out[1], STDOUT_FILENO);
                (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
                (void) execl("/bin/sh", "sh", "-c", "trap : TERM; echo; while :; do read x; done", "sh",
                        "-uuid", uuid, NULL);
                _exit(127);
        }
        cr_assert_gt(pid, 0);
        safe_close(in[0]);
        safe_close(out[1]);
        Qemu q = { pid, pidfd_open(pid, 0), in[1], out[0] };
        cr_assert_eq(read(q.output, text, 1), 1);
        (void) snprintf(text, sizeof(text), "%d", (int) pid);
        scratch_write_text("vm.pid", text);
        return q;
}

static void qemu_stop(const Qemu *q) {
        cr_assert_eq(kill(q->pid, SIGSTOP), 0);
        cr_assert_eq(waitpid(q->pid, NULL, WUNTRACED), q->pid);
}

static bool qemu_exits(const Qemu *q, int timeout_ms) {
        return poll(&(struct pollfd){ .fd = q->pidfd, .events = POLLIN }, 1, timeout_ms) == 1;
}

static void qemu_done(Qemu *q) {
        (void) kill(q->pid, SIGKILL);
        cr_assert_eq(waitpid(q->pid, NULL, 0), q->pid);
        safe_close(q->pidfd);
        safe_close(q->input);
        safe_close(q->output);
}

Test(hung_qemu, only_a_sigterm_that_stays_pending_during_the_destroy_is_escalated) {
        /* s: SIGSTOP, t: SIGTERM, w: the destroy is called, u: it returns */
        static const struct {
                const char *name, *uuid, *steps;
                uint64_t grace_usec;
                bool killed;
        } table[] = {
                { "stopped", UUID, "swt", 0, true },
                { "stopped after the call", UUID, "wst", 0, true },
                { "within the grace period", UUID, "swt", 3600 * USEC_PER_SEC, false },
                { "libvirt has not begun", UUID, "sw", 0, false },
                { "libvirt has answered", UUID, "swut", 0, false },
                { "the signal is not libvirt's", UUID, "stw", 0, false },
                { "the PID file names another domain's process", OTHER, "swt", 0, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(qemu_done) Qemu q = qemu_start(table[i].uuid);
                pid_t watcher = -1;

                for (const char *step = table[i].steps; *step; step++)
                        if (*step == 's')
                                qemu_stop(&q);
                        else if (*step == 't')
                                cr_assert_eq(kill(q.pid, SIGTERM), 0);
                        else if (*step == 'w')
                                watcher = hung_qemu_watch(&domain, table[i].grace_usec);
                        else
                                hung_qemu_unwatch(TAKE(watcher, -1));
                cr_expect_eq(qemu_exits(&q, table[i].killed ? DIES_MS : SURVIVES_MS), table[i].killed, "%s",
                        table[i].name);
                hung_qemu_unwatch(watcher);
        }
}

Test(hung_qemu, the_next_instance_of_the_domain_is_left_alone) {
        Qemu first = qemu_start(UUID);
        pid_t watcher = hung_qemu_watch(&domain, 0);
        _cleanup_(qemu_done) Qemu next = qemu_start(UUID);

        cr_assert_gt(watcher, 0);
        qemu_stop(&next);
        cr_assert_eq(kill(next.pid, SIGTERM), 0);
        qemu_done(&first);
        cr_assert_eq(waitpid(watcher, NULL, 0), watcher, "it exits with the process that it watches");
        cr_expect_not(qemu_exits(&next, SURVIVES_MS));
}

Test(hung_qemu, nothing_is_watched_without_a_valid_pid_file) {
        static const char *const table[] = { "", "0", "-1", "x", "2147483647" };

        cr_expect_eq(hung_qemu_watch(&domain, 0), -ENOENT);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                scratch_write_text("vm.pid", table[i]);
                cr_expect_lt(hung_qemu_watch(&domain, 0), 0, "%s", table[i]);
        }
}
