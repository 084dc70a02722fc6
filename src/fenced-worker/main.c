/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-worker: executes the executor's jobs on one libvirt connection. */

#include "audit/audit.h"
#include "basic/log.h"
#include "jobs/run.h"
#include "libvirt/event-loop.h"
#include "libvirt/events.h"
#include "libvirt/lookup.h"
#include "worker/serve.h"

#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>

static void backend_idle(void *state) {
        Libvirt *libvirt = state;

        domain_list_done(&libvirt->listed);
        libvirt->job_query = libvirt_abandon(libvirt, libvirt->job_query);
        if (libvirt->is_spent)
                libvirt_disconnect(libvirt);
}

static void backend_run(void *state, Job *job) {
        libvirt_run(state, job);
}

static const char *arg_uri;
static bool arg_events;

static int parse_argv(int argc, char *argv[]) {
        static const struct option options[] = {
                { "events", no_argument, NULL, 'e' },
                { "uri", required_argument, NULL, 'u' },
                {},
        };
        int c;

        while ((c = getopt_long(argc, argv, "", options, NULL)) >= 0)
                switch (c) {
                case 'e':
                        arg_events = true;
                        break;
                case 'u':
                        arg_uri = optarg;
                        break;
                default:
                        return -EINVAL;
                }
        if (!arg_uri || optind != argc) {
                log_error(
                        "Usage: fenced-worker --uri=URI (started by fenced-exec, with a socket as descriptor %d)",
                        WORKER_FD);
                return -EINVAL;
        }
        return 0;
}

/* A worker outlives its executor only to finish a granted operation; see job_begin(). The executor may have died before
 * prctl(), so the parent PID is compared with that of the socket's creator. */
static int die_with_parent(void) {
        struct ucred creator = {};
        socklen_t size = sizeof(creator);

        /* programs that libvirt spawns (ssh, for remote hosts) must not inherit the socket */
        if (fcntl(WORKER_FD, F_SETFD, FD_CLOEXEC) < 0)
                return log_error_errno(errno, "Descriptor %d is not the executor's socket: %m", WORKER_FD);
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0)
                return log_error_errno(errno, "prctl(PR_SET_PDEATHSIG) failed: %m");
        if (getsockopt(WORKER_FD, SOL_SOCKET, SO_PEERCRED, &creator, &size) < 0)
                return log_error_errno(errno, "Descriptor %d is not the executor's socket: %m", WORKER_FD);
        if (creator.pid != getppid())
                return log_error_errno(ESRCH, "The executor (process %d) is gone", (int) creator.pid);
        return 0;
}

static int set_up(Audit **ret_audit) {
        int r = audit_new(NULL, NULL, ret_audit);

        if (r < 0)
                return r;
        r = loop_init();
        return r < 0 ? r : libvirt_initialize();
}

int main(int argc, char *argv[]) {
        static const WorkerBackend backend = {
                .name = "libvirt", .run = backend_run, .idle = backend_idle, .rejoin = die_with_parent
        };
        _cleanup_(audit_freep) Audit *audit = NULL;
        int r;

        log_parse_environment();
        if (parse_argv(argc, argv) < 0)
                return EXIT_FAILURE;
        if (die_with_parent() < 0)
                return EXIT_FAILURE;
        /* libvirt may write to its socket after libvirtd has exited */
        if (signal(SIGPIPE, SIG_IGN) == SIG_ERR) {
                (void) log_error_errno(errno, "Cannot ignore SIGPIPE: %m");
                return EXIT_FAILURE;
        }
        r = set_up(&audit);
        if (r < 0) {
                (void) log_error_errno(r, "Cannot set up libvirt for %s: %m", arg_uri);
                return EXIT_FAILURE;
        }
        Libvirt libvirt = { .uri = arg_uri, .change_fd = -1, .opener_fd = -1 };

        r = arg_events ? libvirt_report_events(&libvirt) : serve(&backend, &libvirt, audit);
        libvirt_disconnect(&libvirt);
        return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
