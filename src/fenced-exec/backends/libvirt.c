/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/libvirt.h"
#include "backends/worker.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/subprocess.h"
#include "basic/unix-connect.h"
#include "ipc/change-protocol.h"
#include "qemu/daemon-uri.h"

#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>

static int on_slot_reply(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        ChangeReply reply;

        if (ipc_recv(fd, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0) < 0)
                return sd_event_source_set_enabled(s, SD_EVENT_OFF);
        if (reply.error == 0) /* that shows that libvirt responds */
                queue_on_activity(userdata);
        return 0;
}

static int send_slot_request(Backend *b, sd_event_source **ret) {
        ChangeRequest request = { .kind = CHANGE_FREE_SLOT };
        DaemonUri daemon;

        if (!daemon_uri_parse(b->address, &daemon))
                return 0;
        COPY_STRING(request.uri, b->address);
        _cleanup_close_ int fd = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (fd < 0)
                return fd;
        int r = ipc_send(fd, IPC_CHANGE_REQUEST, &request, sizeof(request), 0);
        if (r < 0)
                return r;
        r = sd_event_add_io(b->event, ret, fd, EPOLLIN, on_slot_reply, b);
        if (r < 0)
                return r;
        TAKE(fd, -1);
        return sd_event_source_set_io_fd_own(*ret, true);
}

/* libvirtd accepts a limited number of connections (max_clients), and unprivileged clients can hold all of them. New workers then cannot
 * connect until fenced-change frees a slot. *ret stays NULL if the URI does not name a local daemon. */
static void request_client_slot(Backend *b, sd_event_source **ret) {
        int r = send_slot_request(b, ret);

        if (r < 0)
                log_full_errno(LOG_DEBUG, r,
                        "Failed to request a connection slot for %s from fenced-change: %m", b->address);
}

static int spawn_process(const char *path, const char *uri, bool events, int fd, pid_t *ret) {
        const char *journal = getenv("JOURNAL_STREAM");
        _cleanup_free_ char *uri_option = NULL, *journal_variable = NULL;
        char level_variable[sizeof(LOG_LEVEL_VARIABLE "=0")];

        if (asprintf(&uri_option, "--uri=%s", uri) < 0 ||
                asprintf(&journal_variable, "JOURNAL_STREAM=%s", journal ? journal : "") < 0)
                return -ENOMEM;
        /* A worker may outlast the level debug, so each job tells it whether to trace. */
        (void) snprintf(level_variable, sizeof(level_variable), LOG_LEVEL_VARIABLE "=%c",
                '0' + (log_get_max_level() < LOG_INFO ? log_get_max_level() : LOG_INFO));
        const char *const argv[] = { path, uri_option, events ? "--events" : NULL, NULL };
        char *environment[] = { (char *) "PATH=/usr/bin:/bin", (char *) "LANG=C.UTF-8", (char *) "HOME=/",
                level_variable, journal ? journal_variable : NULL, NULL };

        return subprocess_spawn(
                argv, environment, (const int[]){ -1, -1, -1, [WORKER_FD] = fd }, SPAWN_UNBLOCKED, ret);
}

/* Returns the worker's socket. events: it reports lifecycle events instead of executing jobs. */
static int spawn_worker(const char *path, const char *uri, bool events, pid_t *ret_pid) {
        int fds[2];

        if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
                return -errno;
        _cleanup_close_ int ours = fds[0], theirs = fds[1];
        int r = spawn_process(path, uri, events, theirs, ret_pid);
        return r < 0 ? r : TAKE(ours, -1);
}

static int spawn_job_worker(const char *path, const char *uri, pid_t *ret_pid) {
        return spawn_worker(path, uri, false, ret_pid);
}

int hypervisor_new(sd_event *event, const char *worker_path, const char *uri, Backend **ret) {
        static const QueueKind kind = { .name = "libvirt",
                .supported_jobs = UINT32_MAX,
                .spawn_error = "no worker process could be started",
                .unresponsive_error = "libvirt does not answer",
                .spawn = spawn_job_worker,
                .free_slot = request_client_slot,
                .may_recheck = true };

        return queue_new(event, &kind, worker_path, uri, ret);
}

static Backend *find_by_uri(const Backends *backends, const char *uri) {
        for (size_t i = 0; i < backends->n; i++)
                if (streq(backends->list[i]->address, uri))
                        return backend_ref(backends->list[i]);
        return NULL;
}

int libvirt_load(Backends *backends, sd_event *event, const char *worker_path, const Settings *settings) {
        Backend *list[BACKENDS_MAX];
        size_t n;

        for (n = 0; settings->uris[n]; n++) {
                list[n] = find_by_uri(backends, settings->uris[n]);
                int r = list[n] ? 0 : hypervisor_new(event, worker_path, settings->uris[n], &list[n]);
                if (r < 0) {
                        while (n > 0)
                                backend_unref(list[--n]);
                        return r;
                }
        }
        for (size_t i = 0; i < n; i++)
                queue_configure(list[i], settings);
        backends_replace(backends, list, n);
        return 0;
}

#define RESPAWN_USEC USEC_PER_SEC

struct DomainEvents {
        DomainEvents *next;
        Backend *backend;
        const char *worker_path;
        DomainEventHandler handler;
        void *userdata;
        Worker *worker;
        sd_event_source *spawn_timer;
        bool lost;
};

static void on_domain_event(const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        const DomainEvents *events = userdata;
        bool is_named = event->kind == WORKER_EVENT_DOMAIN && wire_is_uuid(records[0].uuid);

        events->handler(is_named ? &records[0] : NULL, events->userdata);
}

static void on_event_worker_lost(const char *why, void *userdata) {
        DomainEvents *events = userdata;

        if (events->worker)
                worker_abandon(TAKE(events->worker, NULL));
        events->lost = true;
        event_arm(events->spawn_timer, event_now(events->backend->event) + RESPAWN_USEC);
}

static int on_spawn_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        static const WorkerOwner owner = { .event = on_domain_event, .lost = on_event_worker_lost };
        DomainEvents *events = userdata;
        pid_t pid;

        if (events->lost)
                events->handler(NULL, events->userdata);
        int fd = spawn_worker(events->worker_path, events->backend->address, true, &pid);
        if (fd < 0 || worker_new(events->backend->event, fd, pid, &owner, events, &events->worker) < 0)
                on_event_worker_lost(NULL, events);
        return 0;
}

int domain_events_add(DomainEvents **list, Backend *b, const char *worker_path, DomainEventHandler handler,
        void *userdata) {
        DomainEvents *events = malloc(sizeof(*events));

        if (!events)
                return -ENOMEM;
        *events = (DomainEvents){ *list, backend_ref(b), worker_path, handler, userdata };
        *list = events;
        return sd_event_add_time(
                b->event, &events->spawn_timer, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_spawn_timer, events);
}

DomainEvents *domain_events_free(DomainEvents *list) {
        while (list) {
                DomainEvents *events = TAKE(list, list->next);

                if (events->worker)
                        worker_abandon(events->worker);
                sd_event_source_disable_unref(events->spawn_timer);
                backend_unref(events->backend);
                free(events);
        }
        return NULL;
}
