/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/remote.h"
#include "backends/worker-queue.h"
#include "basic/unix-connect.h"

#include <sys/socket.h>

/* Longer than any request: one slow agent says nothing about other platforms, so their requests must not fail. */
#define DELEGATE_CONNECT_TIMEOUT_USEC (3600 * USEC_PER_SEC)

enum {
        REMOTE_JOBS = 1U << WORKER_JOB_PING | 1U << WORKER_JOB_RESOLVE | 1U << WORKER_JOB_LIST |
                      1U << WORKER_JOB_ACT,
};

/* Does not block: if systemd does not accept the connection, the backend becomes unresponsive. */
static int connect_worker(const char *path, const char *address, pid_t *ret_pid) {
        return unix_connect(path, SOCK_STREAM | SOCK_NONBLOCK);
}

static const char no_socket[] = "fence-virt-manager.socket is not running",
                  no_answer[] = "the engine does not answer";

static const struct {
        const char *address;
        QueueKind kind;
} remotes[_BACKEND_KIND_MAX] = {
        [BACKEND_RHEVM] = { "RHEV-M",
                { "rhevm", REMOTE_JOBS, no_socket, no_answer, connect_worker, .is_platform = true } },
        [BACKEND_OVIRT] = { "oVirt",
                { "ovirt", REMOTE_JOBS, no_socket, no_answer, connect_worker, .is_platform = true } },
        [BACKEND_DELEGATE] = { "Fence agents",
                { "delegate", REMOTE_JOBS, "fence-virt-delegate.socket is not running",
                        "no fence agent answers", connect_worker, .is_platform = true } },
};

int remote_backend_new(sd_event *event, const char *socket_path, const Settings *settings, Backend **ret) {
        Settings adjusted = *settings;
        BackendKind kind = settings->backend;

        int r = queue_new(event, &remotes[kind].kind, socket_path, remotes[kind].address, ret);
        if (r < 0)
                return r;
        if (kind == BACKEND_DELEGATE)
                adjusted.connect_timeout_usec = DELEGATE_CONNECT_TIMEOUT_USEC;
        queue_configure(*ret, &adjusted);
        return 0;
}
