/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Client of fenced-change. Workers have read-only access to the local libvirt, like any user, so fenced-change makes
 * their changes. On a remote connection, a worker has the identity given in the URI and makes changes itself. */

#include "event-loop.h"
#include "libvirt-backend.h"
#include "names.h"
#include "unix-connect.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

/* Blocks until the change is done, usually 0.2 s for a kill. Events are dispatched in the meantime. */
static ChangeReply change_call(Libvirt *l, const ChangeRequest *q) {
        ChangeReply a;

        if (ipc_send(l->change_fd, IPC_FRAMED, IPC_CHANGE_REQUEST, q, sizeof(*q), 0) >= 0 &&
                loop_wait(l->change_fd, NULL, UINT64_MAX) > 0 &&
                ipc_recv(l->change_fd, IPC_CHANGE_REPLY, &a, sizeof(a), 0, NULL) >= 0) {
                a.message[sizeof(a.message) - 1] = '\0';
                return a;
        }
        l->change_fd = safe_close(l->change_fd);
        return change_refuse(VIR_ERR_SYSTEM_ERROR, "Lost the connection to libvirt");
}

static ChangeReply change_reconnect(Libvirt *l) {
        ChangeRequest q = { .kind = CHANGE_CONNECT };
        ChangeReply a;

        safe_close(l->change_fd);
        l->change_fd = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET);
        if (l->change_fd < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR,
                        "cannot reach " CHANGE_SOCKET_PATH
                        ": %s. Try systemctl start fence-virt-change.socket",
                        strerror(-l->change_fd));
        (void) snprintf(q.uri, sizeof(q.uri), "%s", l->uri);
        a = change_call(l, &q);
        if (a.error != 0)
                l->change_fd = safe_close(l->change_fd);
        return a;
}

/* libvirt is running, but requires a password even from root. */
static bool needs_password(const ChangeReply *a) {
        return a->error == VIR_ERR_AUTH_FAILED || a->error == VIR_ERR_AUTH_CANCELLED ||
               a->error == VIR_ERR_AUTH_UNAVAILABLE;
}

/* Connects if necessary. The socket is readable if fenced-change has exited. */
static ChangeReply change_connect(Libvirt *l) {
        uint64_t first_try = now_monotonic();
        ChangeReply a;

        if (l->change_fd >= 0 && loop_wait(l->change_fd, NULL, 0) == 0)
                return (ChangeReply){};
        do
                a = change_reconnect(l);
        while (a.error != 0 && !needs_password(&a) && loop_wait_for_restart(first_try));
        return a;
}

bool libvirt_activate_daemon(Libvirt *l) {
        ChangeReply a = change_connect(l);

        return a.error == 0 || needs_password(&a);
}

void libvirt_check_change(Libvirt *l, Job *j) {
        int kept = TAKE(l->change_fd, -1); /* another worker would need a new connection */
        ChangeReply a = l->is_read_only ? change_reconnect(l) : (ChangeReply){};

        safe_close(TAKE(l->change_fd, kept));
        if (a.error != 0)
                job_set_message(j, "%s%s", a.message,
                        needs_password(&a) ? ". libvirt needs a password, see fenced-change(8)" : "");
        else if (l->proof_method == PROOF_UNAVAILABLE)
                job_set_message(j,
                        "Termination of its domains cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there");
}

ChangeReply libvirt_change(Libvirt *l, const char *uuid, ChangeKind kind) {
        ChangeRequest q = { .kind = kind };
        ChangeReply a;

        if (!l->is_read_only)
                return change_domain(l->connection, NULL, kind, uuid, l->budget_end_usec);
        (void) snprintf(q.uuid, sizeof(q.uuid), "%s", uuid);
        a = change_connect(l);
        if (a.error != 0)
                return a;
        uint64_t now = now_monotonic(), left = now < l->budget_end_usec ? l->budget_end_usec - now : 0;
        q.budget = (uint8_t) (1 + left / CHANGE_BUDGET_UNIT_USEC);
        return change_call(l, &q);
}

int libvirt_begin(Libvirt *l, Job *j) {
        ChangeReply a = l->is_read_only ? change_connect(l) : (ChangeReply){};

        if (a.error == 0)
                return job_begin(j);
        (void) job_fail(j, "Nothing was done: %s%s", a.message,
                needs_password(&a) ? ". libvirt needs a password, see fenced-change(8)" : "");
        return -EIO;
}
