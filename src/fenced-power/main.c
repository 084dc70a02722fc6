/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads and switches the power of other hosts. One process serves one job. */

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "conf/secret-file.h"
#include "power-job.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>

enum { CONNECTION_FD = 3, JOB_TIMEOUT_MSEC = 10000 };

static int read_source(const SecretSource *source, void *ret, ConfError *ret_error) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, source->path, 0);

        if (fd == -ENOENT)
                return power_conf_parse(source->shown, "", 0, ret, ret_error);
        if (fd < 0)
                return conf_refuse_access(ret_error, source->shown, "cannot be opened", fd);
        return power_conf_read(fd, source->shown, ret, ret_error);
}

static int verify(const void *settings, ConfError *ret_error) {
        const PowerConf *c = *(PowerConf *const *) settings;

        for (const HostDevice *d = c->devices; d < c->devices + c->n_devices; d++)
                if (d->protocol == PROTOCOL_OTHER &&
                        agent_verify(d->agent, POWER_USER, "power.conf", ret_error) < 0)
                        return -EBADMSG;
        return 0;
}

static void done(void *settings) {
        (void) power_conf_free(TAKE(*(PowerConf **) settings, NULL));
}

static const SecretFile file = { "power.conf", POWER_USER, read_source, verify, done };

#define TERMINATE(array) ((array)[sizeof(array) - 1] = '\0')

static void terminate_strings(PowerJob *job) {
        TERMINATE(job->host);
        TERMINATE(job->system_uuid);
        for (size_t i = 0; i < POWER_ADDRESSES_MAX; i++)
                TERMINATE(job->addresses[i]);
        TERMINATE(job->request.target);
        TERMINATE(job->request.name);
        TERMINATE(job->request.uuid);
        TERMINATE(job->request.requester.source);
        TERMINATE(job->request.requester.key);
        TERMINATE(job->request.requester.uuid);
        TERMINATE(job->request.requester.likely_uuid);
}

/* A candidate's options can run commands as this user, who can read the passwords. So the executor may not send one.
 * Nor may it send an operator's job, which overrides MayPowerOff= and the probe. */
static bool caller_is_root(void) {
        struct ucred caller;

        return getsockopt(CONNECTION_FD, SOL_SOCKET, SO_PEERCRED, &caller, &(socklen_t){ sizeof(caller) }) >=
                       0 &&
               caller.uid == 0;
}

static int receive_job(PowerJob *job, int *candidate) {
        if (poll(&(struct pollfd){ .fd = CONNECTION_FD, .events = POLLIN }, 1, JOB_TIMEOUT_MSEC) <= 0)
                return -ETIMEDOUT;
        int r = ipc_recv_with_fd(CONNECTION_FD, IPC_POWER_JOB, job, sizeof(*job), 0, candidate);
        if (r < 0)
                return r;
        if (job->kind == 0 || job->kind >= _POWER_JOB_MAX)
                return -EOPNOTSUPP;
        if (job->kind == POWER_JOB_TEST && *candidate < 0)
                return -EPERM;
        if ((*candidate >= 0 || power_job_is_operators(job)) && !caller_is_root())
                return -EPERM;
        terminate_strings(job);
        return 0;
}

static int refuse(const PowerCall *call, const ConfError *error) {
        PowerReply reply = { .off = POWER_OFF_NOT_SENT };

        (void) conf_error_format(error, reply.message, sizeof(reply.message));
        return power_job_reply(call, reply);
}

static int serve(void) {
        _cleanup_(power_conf_freep) PowerConf *conf = NULL;
        _cleanup_(audit_freep) Audit *audit = NULL;
        _cleanup_close_ int candidate = -1;
        const char *credentials = getenv("CREDENTIALS_DIRECTORY");
        EchoSockets echo;
        PowerCall call = { .fd = CONNECTION_FD, .echo = &echo };
        ConfError error = {};

        int r = echo_open(&echo);
        if (r < 0)
                return r;
        /* Keeps the passwords and the raw sockets from the agents, and the former out of core dumps. */
        if (prctl(PR_SET_DUMPABLE, 0) < 0)
                return -errno;
        r = receive_job(&call.job, &candidate);
        if (r < 0)
                return r;
        if (call.job.kind == POWER_JOB_TRIAL)
                return ipc_send(call.fd, IPC_POWER_REPLY, &(PowerReply){}, sizeof(PowerReply), 0);
        call.has_candidate = candidate >= 0;
        r = call.has_candidate ? power_conf_read(candidate, POWER_CONF, &conf, &error)
                               : secret_file_load(&file, credentials ? credentials : "", &conf, &error);
        if (r < 0)
                return r == -EBADMSG ? refuse(&call, &error) : r;
        r = audit_new(NULL, NULL, &audit);
        if (r < 0)
                return r;
        call.conf = conf;
        call.audit = audit;
        return power_job_run(&call);
}

int main(int argc, char *argv[]) {
        log_parse_environment();
        trace_set_priority(LOG_NOTICE); /* see LogLevelMax= in the unit */
        if (argc == 3 && streq(argv[1], "--check"))
                return secret_file_check(&file, argv[2], &(PowerConf *){ NULL });
        if (getsockopt(CONNECTION_FD, SOL_SOCKET, SO_TYPE, &(int){ 0 }, &(socklen_t){ sizeof(int) }) < 0) {
                log_error("No socket was passed. This program must be started by fence-virt-power.socket");
                return EXIT_FAILURE;
        }
        int r = serve();
        if (r >= 0 || r == -EPIPE || r == -ECONNRESET) /* the caller may withdraw a job */
                return EXIT_SUCCESS;
        (void) log_error_errno(r, "Failed to run a power job: %m");
        return EXIT_FAILURE;
}
