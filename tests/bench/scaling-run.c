/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs a command without privileges and without standard output, and prints its CPU time (us) and peak memory (KiB). A
 * child of the Python script would inherit the interpreter's peak. */

#include <err.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NOBODY = 65534 };

static void execute(char *argv[]) {
        /* The user may not be able to reach the build directory. */
        int program = open(argv[0], O_RDONLY | O_CLOEXEC), null = open("/dev/null", O_WRONLY | O_CLOEXEC);

        if (program >= 0 && null >= 0 && dup2(null, STDOUT_FILENO) >= 0 &&
                (geteuid() != 0 || (setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0)))
                (void) fexecve(program, argv, environ);
        err(EXIT_FAILURE, "Cannot run %s", argv[0]);
}

int main(int argc, char *argv[]) {
        struct rusage used;
        int status;

        if (argc < 2)
                errx(EXIT_FAILURE, "Expected a command");
        pid_t pid = fork();
        if (pid == 0)
                execute(argv + 1);
        if (pid < 0 || wait4(pid, &status, 0, &used) < 0)
                err(EXIT_FAILURE, "Cannot run %s", argv[1]);
        printf("%lld %ld\n",
                (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000LL + used.ru_utime.tv_usec +
                        used.ru_stime.tv_usec,
                used.ru_maxrss);
        return status == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
