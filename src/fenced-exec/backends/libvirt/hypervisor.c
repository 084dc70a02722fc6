/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/libvirt/hypervisor.h"
#include "backends/libvirt/client-slots.h"
#include "subprocess.h"

#include <stdio.h>
#include <sys/socket.h>

static int start(const char *path, const char *uri, bool events, int fd, pid_t *ret) {
        const char *journal = getenv("JOURNAL_STREAM");
        _cleanup_free_ char *uri_option = NULL, *journal_variable = NULL;

        if (asprintf(&uri_option, "--uri=%s", uri) < 0 ||
                asprintf(&journal_variable, "JOURNAL_STREAM=%s", journal ? journal : "") < 0)
                return -ENOMEM;
        char *argv[] = { (char *) path, (char *) "--backend=libvirt", uri_option,
                events ? (char *) "--events" : NULL, NULL };
        char *environment[] = { (char *) "PATH=/usr/bin:/bin", (char *) "LANG=C.UTF-8", (char *) "HOME=/",
                journal ? journal_variable : NULL, NULL };

        return subprocess_spawn(argv, environment, fd, WORKER_FD, ret);
}

int hypervisor_spawn(const char *path, const char *uri, bool events, int *ret_fd, pid_t *ret_pid) {
        int fds[2];

        if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
                return -errno;
        _cleanup_close_ int ours = fds[0], theirs = fds[1];
        int r = start(path, uri, events, theirs, ret_pid);
        if (r >= 0)
                *ret_fd = TAKE(ours, -1);
        return r;
}

static int spawn(const char *path, const char *uri, int *ret_fd, pid_t *ret_pid) {
        return hypervisor_spawn(path, uri, false, ret_fd, ret_pid);
}

int hypervisor_new(sd_event *event, const char *worker_path, const char *uri, Backend **ret) {
        static const QueueKind kind = { .name = "libvirt",
                .can = UINT32_MAX,
                .spawn_error = "no worker process could be started",
                .unresponsive_error = "libvirt does not answer",
                .spawn = spawn,
                .free_slot = client_slots_request };

        return queue_new(event, &kind, worker_path, uri, ret);
}
