/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/child.h"
#include "basic/file-io.h"
#include "basic/pidfd.h"
#include "basic/wait.h"

#include <assert.h>
#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define KILL_TIMEOUT_USEC (100 * USEC_PER_MSEC)

/* All children of a call share one pipe, since there may be more of them than a process may have descriptors. */
typedef struct Reply {
        size_t index;
        alignas(max_align_t) uint8_t result[CHILD_RESULT_MAX];
} Reply;

static_assert(sizeof(Reply) <= PIPE_BUF, "a reply must be written atomically");

/* Children that have outlived SIGKILL. Until they are reaped, they count against TasksMax=. */
static pid_t abandoned[CHILD_ABANDONED_MAX];
static size_t n_abandoned;

/* The start */

void child_close_fds(int keep_a, int keep_b) {
        const int keep[] = { keep_a < keep_b ? keep_a : keep_b, keep_a < keep_b ? keep_b : keep_a };
        int next = 0, null;

        for (size_t i = 0; i < ELEMENTSOF(keep); i++) {
                if (keep[i] > next)
                        (void) close_range((unsigned) next, (unsigned) keep[i] - 1, 0);
                next = keep[i] < 0 ? 0 : keep[i] + 1;
        }
        (void) close_range((unsigned) next, ~0U, 0);

        /* Otherwise a library's messages would go to whatever is opened next. */
        do
                null = open("/dev/null", O_RDWR | O_CLOEXEC);
        while (null >= 0 && null <= STDERR_FILENO);
        safe_close(null);
}

static pid_t fork_keeping(int keep_a, int keep_b) {
        pid_t parent = getpid(), pid = fork();

        if (pid != 0)
                return pid < 0 ? -errno : pid;
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent)
                _exit(EXIT_FAILURE);
        n_abandoned = 0;
        child_close_fds(keep_a, keep_b);
        return 0;
}

pid_t child_fork(int keep_fd) {
        return fork_keeping(keep_fd, STDERR_FILENO);
}

/* The end */

/* Also true if the kernel has reaped the child because SIGCHLD is ignored. */
static bool try_reap(pid_t pid) {
        return waitpid(pid, NULL, WNOHANG) != 0;
}

static void reap_abandoned(void) {
        for (size_t i = n_abandoned; i-- > 0;)
                if (try_reap(abandoned[i]))
                        abandoned[i] = abandoned[--n_abandoned];
}

/* The kernel of a guest may lack pidfds. The agent then does not wait, and a later call reaps the child. */
static bool reap_until(pid_t pid, uint64_t deadline_usec) {
        _cleanup_close_ int pidfd = pidfd_open(pid, 0);

        if (pidfd >= 0)
                (void) poll_until(&(struct pollfd){ .fd = pidfd, .events = POLLIN }, 1, deadline_usec);
        return try_reap(pid);
}

/* Skips entries that are not positive. */
static void kill_and_reap(pid_t *pids, size_t n) {
        for (size_t i = 0; i < n; i++)
                if (pids[i] <= 0 || try_reap(pids[i]))
                        pids[i] = 0;
                else
                        (void) kill(pids[i], SIGKILL);

        uint64_t deadline_usec = now_monotonic() + KILL_TIMEOUT_USEC;
        for (size_t i = 0; i < n; i++)
                if (pids[i] > 0 && !reap_until(pids[i], deadline_usec) && n_abandoned < CHILD_ABANDONED_MAX)
                        abandoned[n_abandoned++] = pids[i];
}

void child_kill(pid_t pid) {
        reap_abandoned();
        kill_and_reap(&pid, 1);
}

/* Calls */

static size_t reply_size(const ChildCall *call) {
        return offsetof(Reply, result) + call->result_size;
}

static pid_t start_call(const ChildCall *call, size_t index, int fd) {
        pid_t pid = fork_keeping(fd, call->is_silent ? -1 : STDERR_FILENO);

        if (pid != 0)
                return pid;
        Reply reply = { .index = index };
        call->function(call->userdata, index, reply.result);
        _exit(write_all(fd, &reply, reply_size(call)) < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
}

static int collect_replies(
        const ChildCall *call, int fd, uint64_t deadline_usec, size_t n, uint8_t *results, bool *answered) {
        for (size_t i = 0; i < n; i++) {
                int r = poll_until(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, deadline_usec);
                Reply reply;

                if (r <= 0)
                        return r < 0 ? r : -ETIMEDOUT;
                if (read(fd, &reply, reply_size(call)) != (ssize_t) reply_size(call) || reply.index >= n)
                        return -ECHILD;
                memcpy(results + reply.index * call->result_size, reply.result, call->result_size);
                answered[reply.index] = true;
        }
        return 0;
}

int child_call_each(const ChildCall *call, size_t n, void *results, bool *answered) {
        int fds[2], fork_error = 0;

        memset(answered, 0, n * sizeof(*answered));
        if (call->result_size > CHILD_RESULT_MAX)
                return -EMSGSIZE;
        reap_abandoned();
        if (n_abandoned == CHILD_ABANDONED_MAX)
                return -EAGAIN;
        _cleanup_free_ pid_t *pids = calloc(n, sizeof(*pids));
        if (!pids)
                return -ENOMEM;
        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        _cleanup_close_ int reading = fds[0];

        uint64_t began_usec = now_monotonic(), deadline_usec = call->deadline_usec;
        for (size_t i = 0; i < n; i++) {
                pids[i] = start_call(call, i, fds[1]);
                if (pids[i] < 0)
                        fork_error = pids[i];
        }
        safe_close(fds[1]);
        if (n > 1 && deadline_usec != UINT64_MAX)
                deadline_usec += now_monotonic() - began_usec;
        int r = collect_replies(call, reading, deadline_usec, n, results, answered);
        kill_and_reap(pids, n);
        return fork_error < 0 ? fork_error : r;
}

int child_call(const ChildCall *call, void *ret_result) {
        bool answered;

        return child_call_each(call, 1, ret_result, &answered);
}
