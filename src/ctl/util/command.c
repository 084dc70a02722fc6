/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/command.h"
#include "basic/file-io.h"
#include "util/output.h"

#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>

enum { OUTPUT_MAX = 16 * 1024 * 1024 };

/* fds: its stdin, stdout and stderr; -1 inherits. */
static int spawn(const char *const argv[], const int fds[static 3], pid_t *ret) {
        posix_spawn_file_actions_t actions;
        int r = posix_spawn_file_actions_init(&actions);

        if (r != 0)
                return -r;
        for (int i = 0; r == 0 && i < 3; i++)
                if (fds[i] >= 0)
                        r = posix_spawn_file_actions_adddup2(&actions, fds[i], i);
        if (r == 0)
                r = posix_spawnp(ret, argv[0], &actions, NULL, (char *const *) argv, environ);
        (void) posix_spawn_file_actions_destroy(&actions);
        return -r;
}

int command_capture(const char *const argv[], char **ret_output) {
        int fds[2], status = 0;
        pid_t pid = -1;

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        int r = spawn(argv, (const int[]){ -1, fds[1], fds[1] }, &pid);
        (void) close(fds[1]);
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
int command_exchange(const char *const argv[], Bytes input, Bytes *ret_output, Bytes *ret_errors) {
        _cleanup_close_ int in = memfd_create("stdin", MFD_CLOEXEC),
                            out = memfd_create("stdout", MFD_CLOEXEC),
                            err = memfd_create("stderr", MFD_CLOEXEC);
        int status = 0;
        pid_t pid = -1;

        if (in < 0 || out < 0 || err < 0)
                return -errno;
        int r = write_all(in, input.data, input.size);
        if (r < 0)
                return r;
        if (lseek(in, 0, SEEK_SET) < 0)
                return -errno;
        r = spawn(argv, (const int[]){ in, out, err }, &pid);
        if (r < 0)
                return r;
        if (waitpid(pid, &status, 0) < 0)
                return -errno;
        r = read_back(out, ret_output);
        if (r < 0)
                return r;
        r = read_back(err, ret_errors);
        return r < 0 ? r : status;
}
