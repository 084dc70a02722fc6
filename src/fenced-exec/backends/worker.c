/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/worker.h"
#include "protocol/wire.h"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

enum { READ_CHUNK = 256 * 1024 };

struct Worker {
        sd_event_source *io;
        sd_event_source *child; /* NULL if the process is not our child */
        const WorkerOwner *owner; /* NULL once abandoned */
        void *userdata;
        IpcHeader header;
        WorkerEvent event; /* read together with the header */
        WorkerRecord *records; /* of `event`, or NULL */
        uint8_t *next; /* destination of the next received byte */
        size_t missing; /* bytes of the event, or of its records */
        int fd;
};

/* A Worker with a process lives as long as its child event source, which the event loop owns after worker_abandon(). */
static void worker_destroy(void *userdata) {
        Worker *w = userdata;

        sd_event_source_disable_unref(w->io);
        safe_close(w->fd);
        free(w->records);
        free(w);
}

static void worker_lost(Worker *w, const char *why) {
        const WorkerOwner *owner = TAKE(w->owner, NULL);

        sd_event_source_set_enabled(w->io, SD_EVENT_OFF);
        if (owner)
                owner->lost(why, w->userdata);
}

/* A stopped worker counts as lost, or it would keep its job until the deadline. */
static int on_child(sd_event_source *s, const siginfo_t *si, void *userdata) {
        Worker *w = userdata;

        if (si->si_code == CLD_STOPPED) {
                (void) sd_event_source_set_enabled(s, SD_EVENT_ONESHOT);
                worker_lost(w, "the worker was stopped");
                return 0;
        }
        worker_lost(w, si->si_code == CLD_EXITED ? "the worker exited" : "the worker was killed");
        return sd_event_source_set_floating(s, false); /* frees it; sd-event reaps the process */
}

static bool fits_job(const WorkerEvent *event) {
        switch (event->kind) {
        case WORKER_EVENT_READY:
        case WORKER_EVENT_DEAD:
        case WORKER_EVENT_PERMIT_ENDED:
        case WORKER_EVENT_START_RECORDED:
        case WORKER_EVENT_WAITING:
                return event->job == WORKER_JOB_ACT && event->n_records == 0;
        case WORKER_EVENT_ABSENT:
                return event->job == WORKER_JOB_ABSENCE && event->n_records == 0;
        case WORKER_EVENT_RESULT:
                return event->job > 0 && event->job < _WORKER_JOB_MAX &&
                       event->n_records <= WORKER_RECORDS_MAX;
        case WORKER_EVENT_DOMAIN:
                return event->job == 0 && event->n_records == 1;
        case WORKER_EVENT_ANY_DOMAIN:
                return event->job == 0 && event->n_records == 0;
        default:
                return false;
        }
}

static bool report_is_valid(const WorkerEvent *event) {
        switch (event->job) {
        case WORKER_JOB_ACT:
                return event->act.migration < _WORKER_MIGRATION_MAX;
        case WORKER_JOB_RESOLVE:
                return event->resolve.obstacle < N_OBSTACLES;
        default:
                return event->backend.problem < N_ENGINE_PROBLEMS;
        }
}

static bool event_is_valid(const WorkerEvent *event) {
        return fits_job(event) && report_is_valid(event) && event->result < _WORKER_RESULT_MAX &&
               event->power <= POWER_NOT_HERE;
}

static void sanitize(char *s, size_t size) {
        s[size - 1] = 0;
        utf8_make_printable(s, strlen(s));
}

static void expect_bytes(Worker *w, void *next, size_t size) {
        w->next = next;
        w->missing = size;
}

static void expect_event(Worker *w) {
        static_assert(offsetof(Worker, event) == offsetof(Worker, header) + sizeof(IpcHeader), "no padding");

        expect_bytes(w, (uint8_t *) w + offsetof(Worker, header), sizeof(w->header) + sizeof(w->event));
}

static void deliver_event(Worker *w) {
        _cleanup_free_ WorkerRecord *records = TAKE(w->records, NULL);
        WorkerEvent event = w->event; /* a copy, because the owner may abandon *w */

        expect_event(w);
        sanitize(event.name, sizeof(event.name));
        sanitize(event.uuid, sizeof(event.uuid));
        sanitize(event.labels, sizeof(event.labels));
        sanitize(event.message, sizeof(event.message));
        if (event.job == WORKER_JOB_ACT)
                sanitize(event.act.proof, sizeof(event.act.proof));
        for (size_t i = 0; records && i < event.n_records; i++) {
                sanitize(records[i].name, sizeof(records[i].name));
                sanitize(records[i].uuid, sizeof(records[i].uuid));
                sanitize(records[i].labels, sizeof(records[i].labels));
                sanitize(records[i].port, sizeof(records[i].port));
        }
        w->owner->event(&event, records, w->userdata);
}

static int on_io(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        Worker *w = userdata;
        ssize_t n = recv(fd, w->next, w->missing < READ_CHUNK ? w->missing : READ_CHUNK, MSG_DONTWAIT);

        if (n < 0 && (errno == EAGAIN || errno == EINTR))
                return 0;
        if (n <= 0) {
                worker_lost(w, "the worker closed its connection");
                return 0;
        }
        w->next += n;
        w->missing -= (size_t) n;
        /* Check the header as soon as it is complete: another version's event may be shorter. */
        if (!w->records && w->missing <= sizeof(w->event) &&
                ipc_check(&w->header, IPC_WORKER_EVENT, sizeof(w->event)) < 0) {
                worker_lost(w, "the worker uses a different protocol version");
                return 0;
        }
        if (w->missing > 0)
                return 0;
        if (!event_is_valid(&w->event))
                worker_lost(w, "the worker sent an invalid event");
        else if (w->records || w->event.n_records == 0)
                deliver_event(w);
        else {
                w->records = calloc(w->event.n_records, sizeof(*w->records));
                if (w->records)
                        expect_bytes(w, w->records, w->event.n_records * sizeof(*w->records));
                else
                        worker_lost(w, "out of memory");
        }
        return 0;
}

int worker_new(sd_event *event, int fd, pid_t pid, const WorkerOwner *owner, void *userdata, Worker **ret) {
        Worker *w = calloc(1, sizeof(*w));
        int r = w ? 0 : -ENOMEM;

        if (w) {
                *w = (Worker){ .owner = owner, .userdata = userdata, .fd = TAKE(fd, -1) };
                expect_event(w);
                r = sd_event_add_io(event, &w->io, w->fd, EPOLLIN, on_io, w);
        }
        if (r >= 0 && pid > 0)
                r = sd_event_add_child(event, &w->child, pid, WEXITED | WSTOPPED, on_child, w);
        if (r < 0) {
                if (pid > 0) {
                        (void) kill(pid, SIGKILL);
                        (void) waitpid(pid, NULL, 0);
                }
                safe_close(fd);
                if (w)
                        worker_destroy(w);
                return r;
        }
        if (w->child)
                (void) sd_event_source_set_destroy_callback(w->child, worker_destroy);
        *ret = w;
        return 0;
}

/* A worker has one job at a time, so the socket buffer is empty and a short write means that the worker is broken. */
int worker_send(Worker *w, IpcType type, const void *message, size_t size) {
        return ipc_send(w->fd, type, message, size, MSG_DONTWAIT) < 0 ? -EIO : 0;
}

void worker_hang_up(Worker *w) {
        (void) shutdown(w->fd, SHUT_WR);
}

void worker_abandon(Worker *w) {
        pid_t pid;

        if (!w->child) {
                worker_destroy(w);
                return;
        }
        w->owner = NULL;
        sd_event_source_set_enabled(w->io, SD_EVENT_OFF);
        w->fd = safe_close(w->fd);
        /* The process has not been reaped, or *w would be freed, so the PID cannot have been reused. */
        if (sd_event_source_get_child_pid(w->child, &pid) >= 0)
                (void) kill(pid, SIGKILL);
        (void) sd_event_source_set_floating(w->child, true);
        sd_event_source_unref(w->child);
}
