/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <spawn.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "fake-manager.h"
#include "ipc/worker-protocol.h"
#include "loop.h"

static int on_exit_of_worker(sd_event_source *s, const siginfo_t *si, void *userdata) {
        return 0;
}

static int on_connection(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        _cleanup_close_ int accepted = accept4(fd, NULL, NULL, SOCK_CLOEXEC);
        char uri[128];
        char *const argv[] = { (char *) "fake-worker", uri, NULL };
        posix_spawn_file_actions_t actions;
        pid_t pid;

        cr_assert_geq(accepted, 0);
        (void) snprintf(uri, sizeof(uri), "--uri=%s", (const char *) userdata);
        posix_spawn_file_actions_init(&actions);
        cr_assert_eq(posix_spawn_file_actions_adddup2(&actions, accepted, WORKER_FD), 0);
        cr_assert_eq(posix_spawn(&pid, FAKE_WORKER, &actions, NULL, argv, NULL), 0);
        posix_spawn_file_actions_destroy(&actions);
        cr_assert_geq(sd_event_add_child(
                              sd_event_source_get_event(s), NULL, pid, WEXITED, on_exit_of_worker, NULL),
                0);
        return 0;
}

sd_event_source *fake_manager_new(sd_event *event, const char *path, const char *uri) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        sd_event_source *s = NULL;

        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", path);
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0);
        cr_assert_eq(listen(fd, 16), 0);
        cr_assert_geq(sd_event_add_io(event, &s, fd, EPOLLIN, on_connection, (void *) uri), 0);
        cr_assert_geq(sd_event_source_set_io_fd_own(s, true), 0);
        return s;
}
