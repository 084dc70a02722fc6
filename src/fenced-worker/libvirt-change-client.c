/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* On this host, workers may only look at domains, as everybody may; fenced-change makes the
 * changes. On other hosts a worker is whoever the URI says, and makes the changes itself. */

#include "event-loop.h"
#include "libvirt-backend.h"
#include "names.h"
#include "unix-connect.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

/* Blocks until the change is done, usually 0.2 s for a kill. Meanwhile events are received. */
static ChangeReply ask(Libvirt *l, const ChangeRequest *q) {
        ChangeReply a;

        if (ipc_send(l->changer, IPC_FRAMED, IPC_CHANGE_REQUEST, q, sizeof(*q), 0) >= 0 &&
                loop_wait(l->changer, NULL, UINT64_MAX) > 0 &&
                ipc_recv(l->changer, IPC_CHANGE_REPLY, &a, sizeof(a), 0, NULL) >= 0) {
                a.message[sizeof(a.message) - 1] = '\0';
                return a;
        }
        l->changer = safe_close(l->changer);
        return change_refuse(VIR_ERR_SYSTEM_ERROR, "The connection to libvirt broke");
}

static ChangeReply meet_anew(Libvirt *l) {
        ChangeRequest q = { .kind = CHANGE_CONNECT };
        ChangeReply a;

        safe_close(l->changer);
        l->changer = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET);
        if (l->changer < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR,
                        "cannot reach " CHANGE_SOCKET_PATH
                        ": %s. Try systemctl start fence-virt-change.socket",
                        strerror(-l->changer));
        (void) snprintf(q.uri, sizeof(q.uri), "%s", l->uri);
        a = ask(l, &q);
        if (a.error != 0)
                l->changer = safe_close(l->changer);
        return a;
}

/* libvirt runs, but does not let root in without a password. */
static bool is_locked(const ChangeReply *a) {
        return a->error == VIR_ERR_AUTH_FAILED || a->error == VIR_ERR_AUTH_CANCELLED ||
               a->error == VIR_ERR_AUTH_UNAVAILABLE;
}

/* Connects unless connected. If fenced-change has ended meanwhile, the socket is readable. */
static ChangeReply meet(Libvirt *l) {
        uint64_t first_try = now_monotonic();
        ChangeReply a;

        if (l->changer >= 0 && loop_wait(l->changer, NULL, 0) == 0)
                return (ChangeReply){};
        do
                a = meet_anew(l);
        while (a.error != 0 && !is_locked(&a) && loop_wait_for_restart(first_try));
        return a;
}

bool libvirt_wake(Libvirt *l) {
        ChangeReply a = meet(l);

        return a.error == 0 || is_locked(&a);
}

ChangeReply libvirt_change(Libvirt *l, const char *uuid, ChangeKind kind) {
        ChangeRequest q = { .kind = kind };
        ChangeReply a;

        if (!l->guarded)
                return change_domain(l->connection, NULL, kind, uuid);
        (void) snprintf(q.uuid, sizeof(q.uuid), "%s", uuid);
        a = meet(l);
        return a.error != 0 ? a : ask(l, &q);
}

int libvirt_begin(Libvirt *l, Job *j) {
        ChangeReply a = l->guarded ? meet(l) : (ChangeReply){};

        if (a.error == 0)
                return job_begin(j);
        (void) job_fail(j, "Nothing was done: %s%s", a.message,
                is_locked(&a) ? ". libvirt wants a password, see fenced-change(8)" : "");
        return -EIO;
}
