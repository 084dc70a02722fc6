/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "check.h"
#include "log.h"
#include "names.h"
#include "output.h"
#include "verbs.h"

#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

static int spawn(int error_fd, pid_t *ret) {
        char *const arguments[] = { (char *) "fenced-exec", (char *) "--check", NULL };
        posix_spawn_file_actions_t actions;
        int r = posix_spawn_file_actions_init(&actions);

        if (r != 0)
                return -r;
        r = posix_spawn_file_actions_adddup2(&actions, error_fd, STDERR_FILENO);
        if (r == 0)
                r = posix_spawn(ret, LIBEXECDIR "/fenced-exec", &actions, NULL, arguments, environ);
        (void) posix_spawn_file_actions_destroy(&actions);
        return -r;
}

int check_configuration(char **ret_messages) {
        _cleanup_free_ char *messages = must(strdup(""));
        int fds[2], status;
        pid_t pid = -1;

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        FILE *f = must(fdopen(fds[0], "r"));
        int r = spawn(fds[1], &pid);
        (void) close(fds[1]);
        if (r >= 0 && getdelim(&messages, &(size_t){ 1 }, '\0', f) < 0)
                messages[0] = '\0';
        (void) fclose(f);
        if (r < 0)
                return r;
        if (waitpid(pid, &status, 0) < 0)
                return -errno;
        *ret_messages = TAKE(messages, NULL);
        return status == 0;
}

int verb_check(int argc, char *argv[]) {
        _cleanup_free_ char *messages = NULL;
        bool json = argc == 2 && strcmp(argv[1], "--json") == 0;

        if (argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)) {
                (void) puts("Usage: fence-virtctl check [--json]\n\nChecks everything in " CONFDIR ".");
                return EXIT_SUCCESS;
        }
        if (argc > 1 && !json) {
                log_error("check takes no arguments. It checks everything in " CONFDIR ".");
                return EXIT_USAGE;
        }
        int r = check_configuration(&messages);
        if (r < 0)
                return output_error(
                        json, "failed", "Cannot run " LIBEXECDIR "/fenced-exec: %s", strerror(-r));
        if (json) {
                json_object *document = output_document();

                put_bool(document, "valid", r > 0);
                json_object *lines = put_array(document, "messages");
                for (char *rest = messages, *line; (line = strsep(&rest, "\n"));)
                        if (*line)
                                put_string(lines, NULL, line);
                output_print(document);
        } else {
                (void) fputs(messages, stderr);
                if (r > 0)
                        (void) puts("The configuration in " CONFDIR " is valid.");
        }
        return r > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
