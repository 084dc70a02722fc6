/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/command.h"
#include "basic/file-io.h"
#include "basic/subprocess.h"
#include "util/output.h"
#include "util/waiting.h"

#include <sys/mman.h>
#include <sys/wait.h>

enum { OUTPUT_MAX = 16 * 1024 * 1024 };

int command_capture(const char *const argv[], char **ret_output) {
        int fds[2], status = 0;
        pid_t pid = -1;

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        int r = subprocess_spawn(
                argv, environ, (const int[]){ -1, fds[1], fds[1], -1 }, SPAWN_INHERIT, &pid);
        (void) close(fds[1]);
        WAITING_FOR(0, "%s", streq(argv[0], "systemctl") ? "systemd" : argv[0]);
        ssize_t n = r < 0 ? r : read_all_alloc(fds[0], OUTPUT_MAX, ret_output);
        (void) close(fds[0]);
        if (r >= 0 && waitpid(pid, &status, 0) < 0)
                return -errno;
        if (n > 0 && (*ret_output)[n - 1] == '\n')
                (*ret_output)[n - 1] = '\0';
        return n < 0 ? (int) n : status;
}

bool command_run(const char *const argv[], char **ret_output) {
        _cleanup_free_ char *output = NULL;
        int status = command_capture(argv, &output);

        *ret_output = status < 0 ? text_format("Cannot run %s: %s", argv[0], strerror(-status))
                                 : TAKE(output, NULL);
        return status == 0;
}

void bytes_done(Bytes *b) {
        if (b->data)
                explicit_bzero(b->data, b->size);
        free(b->data);
        *b = (Bytes){};
}

static int read_back(int fd, Bytes *ret) {
        if (lseek(fd, 0, SEEK_SET) < 0)
                return -errno;
        ssize_t n = read_all_alloc(fd, OUTPUT_MAX, &ret->data);
        if (n < 0)
                return (int) n;
        ret->size = (size_t) n;
        return 0;
}

/* Memory files, unlike pipes, neither fill up nor wait for a daemon that has inherited them. */
CommandRun command_start(const char *const argv[], Bytes input) {
        _cleanup_close_ int in = memfd_create("stdin", MFD_CLOEXEC);
        CommandRun run = { .output = memfd_create("stdout", MFD_CLOEXEC),
                .errors = memfd_create("stderr", MFD_CLOEXEC) };

        run.error =
                in < 0 || run.output < 0 || run.errors < 0 ? -errno : write_all(in, input.data, input.size);
        if (run.error >= 0 && lseek(in, 0, SEEK_SET) < 0)
                run.error = -errno;
        if (run.error >= 0)
                run.error = subprocess_spawn(argv, environ, (const int[]){ in, run.output, run.errors, -1 },
                        SPAWN_INHERIT, &run.pid);
        return run;
}

int command_finish(CommandRun run, Bytes *ret_output, Bytes *ret_errors) {
        _cleanup_close_ int out = run.output, err = run.errors;
        int status = 0;

        if (run.error < 0)
                return run.error;
        if (waitpid(run.pid, &status, 0) < 0)
                return -errno;
        int r = read_back(out, ret_output);
        if (r < 0)
                return r;
        r = read_back(err, ret_errors);
        return r < 0 ? r : status;
}
