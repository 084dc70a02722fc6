/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "command.h"
#include "file-io.h"
#include "output.h"

#include <spawn.h>
#include <string.h>
#include <sys/wait.h>

enum { OUTPUT_MAX = 16 * 1024 * 1024 };

static int spawn(const char *const argv[], int output, pid_t *ret) {
        posix_spawn_file_actions_t actions;
        int r = posix_spawn_file_actions_init(&actions);

        if (r != 0)
                return -r;
        r = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        if (r == 0)
                r = posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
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
        int r = spawn(argv, fds[1], &pid);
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
