/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A shell that catches SIGTERM and keeps running stands in for QEMU, and the test for libvirt. */

#include "basic/pidfd.h"
#include "qemu/hung-qemu.h"

#include "scratch.h"

#include <poll.h>
#include <signal.h>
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
static Qemu shell_start(const char *program, const char *uuid) {
        int in[2], out[2];
        char text[16];

        cr_assert(pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0);
        pid_t pid = fork();
        if (pid == 0) {
                (void) dup2(in[0], STDIN_FILENO);
                (void) dup2(out[1], STDOUT_FILENO);
                (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
                (void) execl("/bin/sh", "sh", "-c", program, "sh", "-uuid", uuid, NULL);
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

static Qemu qemu_start(const char *uuid) {
        return shell_start("trap echo TERM; echo; while :; do read x; done", uuid);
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

/* Plays libvirt. s: SIGSTOP, t: SIGTERM, l: the domain is locked from now on. The destroy returns after some polls. */
typedef struct Script {
        const Qemu *qemu;
        const char *steps;
        unsigned n_polls;
        bool locked, has_checkpoints;
} Script;

static void play(Script *s, char until) {
        for (; *s->steps != until; s->steps++)
                if (*s->steps == 's')
                        qemu_stop(s->qemu);
                else if (*s->steps == 't')
                        cr_assert_eq(kill(s->qemu->pid, SIGTERM), 0);
                else if (*s->steps == 'l')
                        s->locked = true;
}

static DestroyProgress check_progress(bool ask, void *userdata) {
        Script *s = userdata;
        char line;

        /* A running shell confirms the signal, which is no longer pending then. */
        bool confirms = strchr(s->steps, 'T');
        if (confirms)
                cr_assert(kill(s->qemu->pid, SIGTERM) == 0 && read(s->qemu->output, &line, 1) == 1);
        play(s, '\0');
        if (++s->n_polls > 10)
                return DESTROY_RETURNED;
        return ask && s->locked ? DESTROY_MAY_KILL : DESTROY_CALLED;
}

static bool has_checkpoints(void *userdata) {
        return ((const Script *) userdata)->has_checkpoints;
}

static void watch(const HungQemu *hung, uint64_t grace_usec, uint64_t flush_usec, Script *script) {
        hung_qemu_watch(
                hung, &(HungRules){ grace_usec, flush_usec, check_progress, has_checkpoints, script });
}

Test(hung_qemu, sigkill_is_sent_only_while_libvirt_waits_for_the_exit) {
        /* w: the destroy is called. T: SIGTERM is sent and handled */
        static const struct {
                const char *name, *steps;
                uint64_t grace_usec;
                bool killed;
        } table[] = {
                { "stopped", "swt", 0, true },
                { "stopped after the call", "wst", 0, true },
                { "within the grace period", "swtl", 3600 * USEC_PER_SEC, false },
                { "libvirt has not begun", "sw", 0, false },
                { "the signal is not libvirt's", "stw", 0, false },
                { "an earlier signal hides libvirt's", "stwl", 0, true },
                { "it takes the signal and stays", "wTl", 0, true },
                { "it takes another's signal while the call is queued", "wT", 0, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(qemu_done) Qemu q = qemu_start(UUID);
                _cleanup_(hung_qemu_close) HungQemu hung = { .pidfd = -1 };
                Script script = { &q, table[i].steps };

                play(&script, 'w');
                cr_assert_eq(hung_qemu_open(&domain, &hung), 0);
                watch(&hung, table[i].grace_usec, table[i].grace_usec, &script);
                cr_expect_eq(qemu_exits(&q, table[i].killed ? DIES_MS : SURVIVES_MS), table[i].killed, "%s",
                        table[i].name);
        }
}

Test(hung_qemu, a_process_that_has_taken_sigterm_may_store_its_checkpoints) {
        static const struct {
                const char *name, *steps;
                uint64_t flush_usec;
                bool has_checkpoints, killed;
        } table[] = {
                { "it has checkpoints", "wl", 3600 * USEC_PER_SEC, true, false },
                { "its time is up", "wl", 0, true, true },
                { "it has none", "wl", 3600 * USEC_PER_SEC, false, true },
                { "it does not take the signal", "swt", 3600 * USEC_PER_SEC, true, true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(qemu_done) Qemu q = shell_start(
                        table[i].killed ? "trap echo TERM; echo; while :; do read x; done"
                                        : "trap 'sleep 1; exit' TERM; echo; while :; do read x; done",
                        UUID);
                _cleanup_(hung_qemu_close) HungQemu hung = { .pidfd = -1 };
                Script script = { &q, table[i].steps, .has_checkpoints = table[i].has_checkpoints };
                siginfo_t end;

                play(&script, 'w');
                cr_assert_eq(hung_qemu_open(&domain, &hung), 0);
                watch(&hung, 0, table[i].flush_usec, &script);
                cr_assert_eq(waitid(P_PID, (id_t) q.pid, &end, WEXITED | WNOWAIT), 0);
                cr_expect_eq(end.si_code, table[i].killed ? CLD_KILLED : CLD_EXITED, "%s", table[i].name);
        }
}

Test(hung_qemu, the_next_instance_of_the_domain_is_left_alone) {
        Qemu first = qemu_start(UUID);
        _cleanup_(hung_qemu_close) HungQemu hung = { .pidfd = -1 };

        cr_assert_eq(hung_qemu_open(&domain, &hung), 0);
        _cleanup_(qemu_done) Qemu next = qemu_start(UUID);
        Script script = { &next, "stl" };
        qemu_done(&first);
        watch(&hung, 0, 0, &script);
        hung_qemu_kill_children(&hung);
        cr_expect_eq(script.n_polls, 0, "it returns with the exit of the process that it watches");
        cr_expect_not(qemu_exits(&next, SURVIVES_MS));
}

Test(hung_qemu, only_its_descendants_with_the_uuid_are_killed_with_a_wrapper) {
        _cleanup_(qemu_done) Qemu stranger = qemu_start(UUID);
        _cleanup_(qemu_done) Qemu wrapper =
                shell_start("exec 3<&0; sh -c 'echo; read x; :' sh \"$@\" <&3 & wait; echo; read x", UUID);
        _cleanup_(hung_qemu_close) HungQemu hung = { .pidfd = -1 };
        char line;

        cr_assert_eq(hung_qemu_open(&domain, &hung), 0);
        cr_expect_eq(hung.n_children, 1);
        hung_qemu_kill_children(&hung);
        cr_expect_eq(read(wrapper.output, &line, 1), 1, "the wrapper sees its child exit");
        cr_expect_not(qemu_exits(&stranger, SURVIVES_MS));
}

Test(hung_qemu, nothing_is_watched_without_a_valid_pid_file) {
        static const char *const table[] = { "", "0", "-1", "x", "2147483647" };
        HungQemu hung;

        cr_expect_eq(hung_qemu_open(&domain, &hung), -ENOENT);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                scratch_write_text("vm.pid", table[i]);
                cr_expect_lt(hung_qemu_open(&domain, &hung), 0, "%s", table[i]);
        }
        _cleanup_(qemu_done) Qemu other = qemu_start(OTHER);
        cr_expect_eq(hung_qemu_open(&domain, &hung), -EBADMSG, "it names the process %d of another domain",
                (int) other.pid);
}
