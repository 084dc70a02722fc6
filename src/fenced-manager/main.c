/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through an oVirt engine. */

#include "engine.h"
#include "serve.h"
#include "settings.h"

#include <stdio.h>
#include <string.h>

static void manager_close(void *state) {
        Engine *e = state;

        engine_log_out(e);
        (void) http_free(e->http);
        settings_done(&e->settings);
        free(e);
}

/* Succeeds even without valid settings; each job then fails with the configuration error. */
static int manager_open(const char *credentials, void **ret) {
        Engine *e = calloc(1, sizeof(*e));
        int r = e ? settings_read(credentials, &e->settings, &e->conf_error) : -ENOMEM;

        if (r >= 0)
                r = http_new(e->settings.ca_file, &e->http);
        if (r < 0 && r != -EBADMSG) {
                free(e);
                return r;
        }
        *ret = e;
        return 0;
}

static void (*const handlers[_WORKER_JOB_MAX])(Engine *e, Job *j) = {
        [WORKER_JOB_PING] = engine_ping,
        [WORKER_JOB_RESOLVE] = engine_resolve,
        [WORKER_JOB_ACT] = engine_act,
        [WORKER_JOB_LIST] = engine_list,
};

static void manager_run(void *state, Job *j) {
        Engine *e = state;
        const char *misspelt = settings_misspelt_group(&e->settings, j->request.request.group);

        if (!handlers[j->request.kind])
                job_fail(j, "The oVirt backend cannot run jobs of type %u", j->request.kind);
        else if (e->conf_error.path[0])
                job_refuse(j, &e->conf_error);
        else if (misspelt && (j->request.kind == WORKER_JOB_ACT || j->request.kind == WORKER_JOB_RESOLVE))
                job_fail(j, "Group=%s in manager.conf names no group. Correct it to %s, or remove it",
                        misspelt, j->request.request.group);
        else {
                e->login = settings_login(&e->settings, j->request.request.group);
                handlers[j->request.kind](e, j);
        }
}

static void manager_idle(void *state) {
        Engine *e = state;

        if (!e->conf_error.path[0])
                engine_idle(e);
}

static const Backend backend_manager = {
        .name = "manager",
        .open = manager_open,
        .run = manager_run,
        .idle = manager_idle,
        .close = manager_close,
        .defers_sigterm = true,
};

int main(int argc, char **argv) {
        if (argc == 3 && strcmp(argv[1], "--check") == 0)
                return settings_check(argv[2]);
        return serve_socket(&backend_manager, "fence-virt-manager.socket");
}
