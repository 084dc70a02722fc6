/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through an oVirt engine. */

#include "basic/log.h"
#include "engine.h"
#include "settings.h"
#include "worker/serve.h"

static void manager_close(void *state) {
        Engine *engine = state;

        engine_log_out(engine);
        (void) http_free(engine->http);
        settings_done(&engine->settings);
        free(engine);
}

/* Succeeds even without valid settings; each job then fails with the configuration error. */
static int manager_open(const char *credentials, void **ret) {
        Engine *engine = calloc(1, sizeof(*engine));
        int r = engine ? settings_read(credentials, &engine->settings, &engine->conf_error) : -ENOMEM;

        if (r >= 0)
                r = http_new(engine->settings.ca_file, &engine->http);
        if (r < 0 && r != -EBADMSG) {
                free(engine);
                return r;
        }
        *ret = engine;
        return 0;
}

static void (*const handlers[_WORKER_JOB_MAX])(Engine *engine, Job *job) = {
        [WORKER_JOB_PING] = engine_ping,
        [WORKER_JOB_RESOLVE] = engine_resolve,
        [WORKER_JOB_ACT] = engine_act,
        [WORKER_JOB_LIST] = engine_list,
};

static void manager_run(void *state, Job *job) {
        Engine *engine = state;
        const char *misspelt = settings_misspelt_group(&engine->settings, job->input.request.group);

        if (!handlers[job->input.kind])
                job_fail(job, "The oVirt backend cannot run jobs of type %u", job->input.kind);
        else if (engine->conf_error.path[0])
                job_refuse(job, &engine->conf_error);
        else if (misspelt && (job->input.kind == WORKER_JOB_ACT || job->input.kind == WORKER_JOB_RESOLVE))
                job_fail(job, "Group=%s in manager.conf names no group. Correct it to %s, or remove it",
                        misspelt, job->input.request.group);
        else {
                engine->login = settings_login(&engine->settings, job->input.request.group);
                handlers[job->input.kind](engine, job);
        }
}

static void manager_idle(void *state) {
        Engine *engine = state;

        if (!engine->conf_error.path[0])
                engine_idle(engine);
}

static const WorkerBackend backend_manager = {
        .name = "manager",
        .open = manager_open,
        .run = manager_run,
        .idle = manager_idle,
        .close = manager_close,
        .defers_sigterm = true,
};

int main(int argc, char **argv) {
        log_parse_environment();
        if (argc == 3 && streq(argv[1], "--check"))
                return settings_check(argv[2]);
        return serve_socket(&backend_manager, "fence-virt-manager.socket");
}
