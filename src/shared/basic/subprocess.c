/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/subprocess.h"
#include "basic/file-io.h"
#include "basic/pidfd.h"
#include "basic/text-file.h"
#include "basic/wait.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

/* How long to wait for killed processes. One in uninterruptible disk sleep may take longer. */
#define KILL_TIMEOUT_USEC (5 * USEC_PER_SEC)
/* A dying process may leave children, which must be killed too. */
enum { POLL_MSEC = 20 };
enum { STOP_MSEC = 500 };

/* Kills all current children and returns the PID of one, or 0. Orphans are reparented to this process
 * (PR_SET_CHILD_SUBREAPER), so repeated calls reach all descendants. */
static pid_t kill_children(void) {
        char text[4096];
        pid_t last = 0;

        (void) read_file_string(AT_FDCWD, "/proc/thread-self/children", 0, text, sizeof(text));
        /* A truncated PID has no trailing space and is skipped. */
        for (char *p = text, *end; (end = strchr(p, ' ')); p = end + 1) {
                uint64_t pid = 0;

                if (!text_take_number(&p, INT_MAX, &pid) || pid == 0)
                        continue;
                last = (pid_t) pid;
                (void) kill(last, SIGKILL);
        }
        return last;
}

/* Kills and reaps until ECHILD proves that no descendant is left. Returns 0 or -EDEADLK. */
static int kill_all(void) {
        uint64_t end = now_monotonic() + KILL_TIMEOUT_USEC;

        for (;;) {
                pid_t child;

                while ((child = waitpid(-1, NULL, WNOHANG)) > 0)
                        ;
                if (child < 0 && errno == ECHILD)
                        return 0;
                if (now_monotonic() >= end)
                        return -EDEADLK;
                child = kill_children();
                _cleanup_close_ int pidfd = child > 0 ? pidfd_open(child, 0) : -1;
                struct pollfd p = { .fd = pidfd, .events = POLLIN };
                (void) poll(&p, 1, child > 0 && pidfd < 0 ? 0 : POLL_MSEC);
        }
}

/* fd must be readable, so that this does not block. */
static int read_output(int fd, char *text, size_t *n) {
        ssize_t k = read(fd, text + *n, SUBPROCESS_OUTPUT_MAX - *n);

        *n += k > 0 ? (size_t) k : 0;
        return *n == SUBPROCESS_OUTPUT_MAX ? -EFBIG : 0;
}

static int set_attributes(posix_spawnattr_t *attributes, SpawnMode mode) {
        static const short flags[] = {
                [SPAWN_UNBLOCKED] = POSIX_SPAWN_SETSIGMASK,
                [SPAWN_ISOLATED] = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID,
        };
        sigset_t none, all;

        (void) sigemptyset(&none);
        (void) sigfillset(&all);
        if (posix_spawnattr_setsigmask(attributes, &none) != 0 ||
                posix_spawnattr_setsigdefault(attributes, &all) != 0)
                return -EINVAL;
        return -posix_spawnattr_setflags(attributes, flags[mode]);
}

int subprocess_spawn(const char *const argv[], char *const environment[], const int fds[static SPAWN_FDS],
        SpawnMode mode, pid_t *ret) {
        _cleanup_(posix_spawn_file_actions_destroy) posix_spawn_file_actions_t actions = {};
        _cleanup_(posix_spawnattr_destroy) posix_spawnattr_t attributes = {};

        if (posix_spawn_file_actions_init(&actions) != 0 || posix_spawnattr_init(&attributes) != 0)
                return -ENOMEM;
        int r = set_attributes(&attributes, mode);
        if (r < 0)
                return r;
        for (int i = 0; i < SPAWN_FDS; i++)
                if (fds[i] >= 0 && posix_spawn_file_actions_adddup2(&actions, fds[i], i) != 0)
                        return -ENOMEM;
        if (mode == SPAWN_ISOLATED &&
                posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1) != 0)
                return -ENOMEM;
        return -posix_spawnp(ret, argv[0], &actions, &attributes, (char *const *) argv, environment);
}

/* Collects the program's output until it exits. Returns 0 or a negative errno. */
static int wait_for_exit(const Subprocess *r, int pidfd, int output, int errors) {
        struct pollfd p[] = { { .fd = pidfd, .events = POLLIN }, { .fd = r->watch, .events = POLLIN },
                { .fd = output, .events = POLLIN }, { .fd = errors, .events = POLLIN } };
        char *const texts[] = { r->output, r->errors };
        size_t n[2] = {};
        bool ended = false;

        while (!ended) {
                int left = msec_until(r->deadline_usec);

                if (left == 0)
                        return -ETIMEDOUT;
                if (poll(p, ELEMENTSOF(p), left) < 0)
                        continue;
                if (p[1].revents)
                        return -ECANCELED;
                ended = p[0].revents;
                for (size_t i = 0; i < 2; i++)
                        for (struct pollfd *from = &p[2 + i]; from->revents; (void) poll(from, 1, 0))
                                if (read_output(from->fd, texts[i], &n[i]) < 0)
                                        return -EFBIG;
        }
        return 0;
}

static int spawn_and_wait(const Subprocess *r, int input, const int output[2], const int errors[2]) {
        const int fds[] = { input, output[1], errors[1], -1 };
        const char *const path_only[] = { r->path, NULL };
        pid_t pid;
        int status, e = subprocess_spawn(r->argv ?: path_only, environ, fds, SPAWN_ISOLATED, &pid);

        if (e < 0)
                return e;
        _cleanup_close_ int pidfd = pidfd_open(pid, 0);
        e = pidfd < 0 ? -errno : wait_for_exit(r, pidfd, output[0], errors[0]);
        if (e < 0 && r->stop_signal != 0 && pidfd >= 0 && kill(pid, r->stop_signal) >= 0)
                (void) poll(&(struct pollfd){ .fd = pidfd, .events = POLLIN }, 1, STOP_MSEC);
        /* Get the status before kill_all() reaps the child. */
        if (e == 0 && waitpid(pid, &status, WNOHANG) == pid)
                e = WIFEXITED(status) ? WEXITSTATUS(status) : -EINTR;
        else if (e == 0)
                e = -EINTR;
        int killed = kill_all();
        return killed < 0 ? killed : e;
}

int subprocess_run(Subprocess *r) {
        _cleanup_close_ int input = memfd_create("input", MFD_CLOEXEC);
        int output[2], errors[2] = { -1, -1 };

        r->output = calloc(SUBPROCESS_OUTPUT_MAX + 1, 1);
        r->errors = calloc(SUBPROCESS_OUTPUT_MAX + 1, 1);
        if (!r->output || !r->errors)
                return -ENOMEM;
        if (input < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || pipe2(output, O_CLOEXEC) < 0)
                return -errno;
        int e = write_all(input, r->input, strlen(r->input));
        if (e >= 0 && (lseek(input, 0, SEEK_SET) < 0 || pipe2(errors, O_CLOEXEC) < 0))
                e = -errno;
        if (e >= 0)
                e = spawn_and_wait(r, input, output, errors);
        for (size_t i = 0; i < 2; i++) {
                (void) safe_close(output[i]);
                (void) safe_close(errors[i]);
        }
        return e;
}

void subprocess_done(Subprocess *r) {
        char *texts[] = { TAKE(r->output, NULL), TAKE(r->errors, NULL) };

        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                if (texts[i])
                        explicit_bzero(texts[i], strlen(texts[i]));
                free(texts[i]);
        }
}
