/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/backend.h"
#include "loop.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

static thread_local pid_t helper; /* Criterion has threads that poll, too */
static unsigned n_polls;

static void wait_for_exit(pid_t pid) {
        cr_assert_eq(waitid(P_PID, (id_t) pid, &(siginfo_t){}, WEXITED | WNOWAIT), 0);
}

/* Replace the functions of libc. The helper exits between the two polls of one iteration of the event loop. */
__attribute__((visibility("default"))) int epoll_wait(
        int epfd, struct epoll_event *events, int maxevents, int timeout) {
        if (helper > 0 && ++n_polls == 2) {
                cr_assert_eq(kill(helper, SIGKILL), 0);
                wait_for_exit(helper);
        }
        return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}

__attribute__((visibility("default"))) int epoll_pwait2(int epfd, struct epoll_event *events, int maxevents,
        const struct timespec *timeout, const sigset_t *ss) {
        return epoll_wait(
                epfd, events, maxevents, timeout ? (int) (timespec_usec(timeout) / USEC_PER_MSEC) : -1);
}

/* systemd 262 makes that system call without the function, and falls back to epoll_wait(). qemu-user has no seccomp. */
static void refuse_epoll_pwait2(void) {
        struct sock_filter rules[] = {
                BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
                BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_epoll_pwait2, 0, 1),
                BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
                BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        };
        const struct sock_fprog program = { ELEMENTSOF(rules), rules };

        (void) prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        (void) prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

static int on_exit_seen(sd_event_source *s, const siginfo_t *si, void *userdata) {
        sd_event_source **source = userdata;

        *source = sd_event_source_disable_unref(*source);
        return 0;
}

static pid_t spawn(bool stays) {
        pid_t pid = fork();

        cr_assert_geq(pid, 0);
        if (pid > 0)
                return pid;
        if (stays && prctl(PR_SET_PDEATHSIG, SIGKILL) >= 0)
                (void) pause();
        _exit(EXIT_SUCCESS);
}

Test(child_exit, an_exit_is_seen_while_that_of_a_worker_is_handled) {
        sd_event *event = loop_new();
        sd_event_source *worker_source = NULL, *helper_source = NULL;
        pid_t worker = spawn(false);

        refuse_epoll_pwait2();
        wait_for_exit(worker);
        helper = spawn(true);
        cr_assert_geq(sd_event_add_child(event, &worker_source, worker, WEXITED | WSTOPPED, on_exit_seen,
                              &worker_source),
                0);
        cr_assert_geq(event_add_exit(event, &helper_source, helper, on_exit_seen, &helper_source), 0);
        loop_until(event, !worker_source && !helper_source);
        sd_event_unref(event);
}
