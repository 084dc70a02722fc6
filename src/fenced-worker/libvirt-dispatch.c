/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Implements the Backend interface: dispatches each job to its handler. */

#include "libvirt-backend.h"

/* By default libvirt prints every error to stderr. We report errors in the reply instead. */
static void print_nothing(void *userdata, virErrorPtr error) {}

/* Runs after the reply is sent: freeing 5000 domains takes libvirt as long as listing them. */
static void free_listed(Libvirt *l) {
        for (int i = 0; i < l->n_listed; i++)
                (void) virDomainFree(l->listed[i]);
        free(l->listed);
        l->listed = NULL;
        l->n_listed = 0;
}

static void backend_idle(void *state) {
        Libvirt *l = state;

        free_listed(l);
        l->job_query = libvirt_abandon(l, l->job_query);
        if (l->has_stuck_call)
                libvirt_disconnect(l);
}

static void backend_close(void *state) {
        free_listed(state);
        libvirt_disconnect(state);
        free(state);
}

static int backend_open(const char *uri, void **ret) {
        Libvirt *l;

        virSetErrorFunc(NULL, print_nothing);
        if (virInitialize() < 0)
                return -EIO;
        l = calloc(1, sizeof(*l));
        if (!l)
                return -ENOMEM;
        l->uri = uri;
        l->change_fd = -1;
        l->opener_fd = -1;
        *ret = l;
        return 0;
}

static int ping(Libvirt *l, Job *j) {
        unsigned long version;

        if (virConnectGetLibVersion(l->connection, &version) < 0)
                return libvirt_fail(l, j, "Cannot get the libvirt version");
        j->result.result = WORKER_OK;
        return 0;
}

static int (*const steps[_WORKER_JOB_MAX])(Libvirt *l, Job *j) = {
        [WORKER_JOB_PING] = ping,
        [WORKER_JOB_RESOLVE] = libvirt_resolve,
        [WORKER_JOB_ACT] = libvirt_act,
        [WORKER_JOB_LIST] = libvirt_list,
        [WORKER_JOB_IDENTIFY_PROCESS] = libvirt_identify_process,
        [WORKER_JOB_IDENTIFY_CID] = libvirt_identify_cid,
        [WORKER_JOB_IDENTIFY_PORT] = libvirt_identify_port,
        [WORKER_JOB_LIST_PORTS] = libvirt_list_ports,
        [WORKER_JOB_FINISH] = libvirt_finish,
        [WORKER_JOB_LIST_SHARED] = libvirt_list_shared,
        [WORKER_JOB_ABSENCE] = libvirt_absence,
};

/* After a libvirtd restart, an idle connection is only found to be dead when it is used. So if the connection is lost
 * before anything was changed, the handler is retried on a new one. */
static void backend_run(void *state, Job *j) {
        Libvirt *l = state;

        for (int tries = 0; tries < 2; tries++) {
                job_reset(j);
                l->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
                if (libvirt_connect(l, j) < 0 || steps[j->request.kind](l, j) != -ENOTCONN)
                        return;
                free_listed(l);
                libvirt_disconnect(l);
        }
        j->result.result = WORKER_UNREACHABLE;
}

const Backend backend_libvirt = {
        .name = "libvirt",
        .open = backend_open,
        .run = backend_run,
        .idle = backend_idle,
        .report_events = libvirt_report_events,
        .close = backend_close,
};
