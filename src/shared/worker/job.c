/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "job.h"
#include "ellipsize.h"
#include "outcome.h"
#include "wire.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>

void job_reset(Job *j) {
        j->result = (WorkerEvent){ .kind = WORKER_EVENT_RESULT, .id = j->request.id };
}

/* Returns 1, or 0 if the executor disconnected before the first byte. */
static int receive_all(int fd, void *data, size_t size) {
        size_t n = 0;

        while (n < size) {
                int r = job_wait(fd);

                if (r < 0)
                        return r;
                ssize_t k = recv(fd, (char *) data + n, size - n, MSG_DONTWAIT);

                if (k < 0 && (errno == EINTR || errno == EAGAIN))
                        continue;
                if (k < 0)
                        return -errno;
                if (k == 0)
                        return n == 0 ? 0 : -EPIPE;
                n += (size_t) k;
        }
        return 1;
}

/* The same for one message. Sets j->framing. */
static int receive_message(Job *j, IpcType type, void *body, size_t size) {
        IpcHeader h;
        size_t have = 0;
        int r = receive_all(j->fd, &h, sizeof(h));

        if (r <= 0)
                return r;
        j->framing = h.magic == IPC_MAGIC ? IPC_FRAMED : IPC_BARE;
        if (j->framing == IPC_BARE) {
                memcpy(body, &h, sizeof(h));
                have = sizeof(h);
        } else {
                r = ipc_check(&h, type, size);
                if (r < 0)
                        return r;
        }
        r = receive_all(j->fd, (char *) body + have, size - have);
        return r == 0 ? -EPIPE : r;
}

int job_read(int fd, Job *ret) {
        Job j = { .fd = fd };
        int r = receive_message(&j, IPC_WORKER_JOB, &j.request, sizeof(j.request));

        if (r <= 0)
                return r;
        job_reset(&j);
        *ret = j;
        return 1;
}

_printf_(2, 0) static void format_message(Job *j, const char *format, va_list ap) {
        ellipsize_v(j->result.message, sizeof(j->result.message), format, ap);
        utf8_make_printable(j->result.message, strlen(j->result.message));
}

void job_set_message(Job *j, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        format_message(j, format, ap);
        va_end(ap);
}

int job_set_result(Job *j, WorkerResult result, const char *format, ...) {
        va_list ap;

        j->result.result = (uint32_t) result;
        va_start(ap, format);
        format_message(j, format, ap);
        va_end(ap);
        return 0;
}

int job_fail(Job *j, const char *format, ...) {
        va_list ap;

        j->result.result = WORKER_FAILED;
        va_start(ap, format);
        format_message(j, format, ap);
        va_end(ap);
        return 0;
}

int job_fail_errno(Job *j, int error, const char *format, ...) {
        va_list ap;

        j->result.result = WORKER_FAILED;
        va_start(ap, format);
        format_message(j, format, ap);
        va_end(ap);
        return error;
}

void job_refuse(Job *j, const ConfError *error) {
        if (error->line > 0)
                job_set_result(j, WORKER_UNREACHABLE, "%s:%u: %s", error->path, error->line, error->message);
        else
                job_set_result(j, WORKER_UNREACHABLE, "%s: %s", error->path, error->message);
}

void job_succeed(Job *j, WorkerResult result, const char *proof) {
        bool on = result == WORKER_ON || result == WORKER_ALREADY_ON || result == WORKER_REBOOTED;

        j->result.result = (uint32_t) result;
        j->result.power = on ? POWER_ON : POWER_OFF;
        j->result.message[0] = '\0';
        if (result != WORKER_ON && result != WORKER_ALREADY_ON)
                (void) snprintf(j->result.proof, sizeof(j->result.proof), "%s", proof);
}

static bool is_text(const char *s, size_t size) {
        const char *end = memchr(s, '\0', size);

        return end && utf8_is_printable((const uint8_t *) s, (size_t) (end - s));
}

#define IS_TEXT(field) is_text(field, sizeof(field))

static bool requester_is_valid(const Requester *r) {
        return IS_TEXT(r->transport) && IS_TEXT(r->source) && IS_TEXT(r->key) && IS_TEXT(r->key_file) &&
               IS_TEXT(r->protocol) && IS_TEXT(r->uuid) && IS_TEXT(r->name) && IS_TEXT(r->labels) &&
               IS_TEXT(r->port) && IS_TEXT(r->likely_uuid) && IS_TEXT(r->filter);
}

static bool fence_request_is_valid(const FenceRequest *f) {
        return f->action < _ACTION_MAX && action_changes_power((Action) f->action) && IS_TEXT(f->uuid) &&
               wire_is_uuid(f->uuid) && IS_TEXT(f->target) && IS_TEXT(f->name) && IS_TEXT(f->backend) &&
               IS_TEXT(f->group) && requester_is_valid(&f->requester);
}

static bool target_is_valid(const WorkerJob *r) {
        const char *t = r->target;

        if (!memchr(t, '\0', sizeof(r->target)))
                return false;
        switch (r->kind) {
        case WORKER_JOB_RESOLVE:
                return t[0] != '\0' && utf8_is_printable((const uint8_t *) t, strlen(t));
        case WORKER_JOB_ABSENCE:
                return wire_is_uuid(t);
        case WORKER_JOB_IDENTIFY_PROCESS:
                return t[0] == '/' && r->subject > 0 && r->subject <= INT32_MAX;
        case WORKER_JOB_IDENTIFY_PORT:
                return t[0] != '\0' && strlen(t) < WORKER_PORT_SIZE;
        default:
                return t[0] == '\0';
        }
}

static bool domain_is_valid(const WorkerJob *r) {
        if (r->kind != WORKER_JOB_IDENTIFY_PORT && r->kind != WORKER_JOB_IDENTIFY_CID)
                return r->domain[0] == '\0';
        return memchr(r->domain, '\0', sizeof(r->domain)) &&
               (r->domain[0] == '\0' || wire_is_uuid(r->domain));
}

bool job_check(Job *j) {
        const WorkerJob *r = &j->request;

        if (r->kind < WORKER_JOB_PING || r->kind >= _WORKER_JOB_MAX)
                job_fail(j, "Malformed job: unknown kind %u", r->kind);
        else if (r->kind == WORKER_JOB_ACT ? !fence_request_is_valid(&r->request) : r->request.action != 0)
                job_fail(j, "Malformed job: invalid request for kind %u", r->kind);
        else if (r->subject != 0 && r->kind != WORKER_JOB_IDENTIFY_PROCESS &&
                 r->kind != WORKER_JOB_IDENTIFY_CID)
                job_fail(j, "Malformed job: unexpected subject for kind %u", r->kind);
        else if (r->flags & ~(uint32_t) _WORKER_JOB_FLAGS_ALL)
                job_fail(j, "Malformed job: unknown flags %#x", r->flags);
        else if (!target_is_valid(r) || !domain_is_valid(r))
                job_fail(j, "Malformed job: invalid target for kind %u", r->kind);
        else if (now_monotonic() >= r->deadline_usec)
                job_fail(j, "The deadline had passed before the job began; nothing was started");
        else
                return true;
        return false;
}

static int send_all(int fd, const void *data, size_t size) {
        const char *p = data;

        while (size > 0) {
                ssize_t k = TEMP_FAILURE_RETRY(send(fd, p, size, MSG_NOSIGNAL));

                if (k < 0)
                        return -errno;
                p += k;
                size -= (size_t) k;
        }
        return 0;
}

/* Returns `granted` of the executor's reply, or a negative errno if the executor has exited. */
static int ask_executor(Job *j, WorkerEventKind what, PowerState power) {
        WorkerEvent e = { .kind = what, .id = j->request.id, .power = power };
        WorkerGrant grant;

        memcpy(e.proof, j->result.proof, sizeof(e.proof));
        memcpy(e.labels, j->result.labels, sizeof(e.labels));
        int r = ipc_send(j->fd, j->framing, IPC_WORKER_EVENT, &e, sizeof(e), 0);

        if (r < 0)
                return r;
        r = receive_message(j, IPC_WORKER_GRANT, &grant, sizeof(grant));
        if (r <= 0)
                return r == 0 ? -EPIPE : r;
        return grant.id == j->request.id && grant.granted <= RESTART_UNLOCKED ? (int) grant.granted : 0;
}

int job_begin(Job *j) {
        if (j->granted)
                return 0;
        if (now_monotonic() >= j->request.deadline_usec)
                return job_fail_errno(j, -ETIME, "The deadline passed before anything was started");
        int r = j->fd < 0 ? 1 : ask_executor(j, WORKER_EVENT_READY, POWER_UNKNOWN);

        if (r < 0)
                return job_fail_errno(j, r, "The executor exited; nothing was started");
        if (r != 1)
                return job_fail_errno(j, -EPERM, "The grant was refused; nothing was started");
        (void) prctl(PR_SET_PDEATHSIG, 0);
        j->granted = true;
        j->request.deadline_usec = now_monotonic() + JOB_FINISH_USEC;
        return 0;
}

bool job_wait_for_peers(Job *j) {
        if (ask_executor(j, WORKER_EVENT_READY, POWER_UNKNOWN) == 1)
                return true;
        job_fail(j, "The executor exited");
        return false;
}

Restart job_ask_restart(Job *j, bool needs_lock) {
        int r = j->fd < 0 ? -EPIPE
                          : ask_executor(j, WORKER_EVENT_DEAD, needs_lock ? POWER_NOT_HERE : POWER_OFF);

        return r >= 0 ? (Restart) r : needs_lock ? RESTART_UNLOCKED : RESTART_YES;
}

bool job_may_start_again(Job *j) {
        return job_ask_restart(j, false) == RESTART_YES;
}

void job_record(Job *j) {
        if (!j->granted)
                return;
        outcome_record(j->audit, &j->request.request, &j->result);
        j->result.recorded = 1;
}

int job_send_result(Job *j) {
        int r = ipc_send(j->fd, j->framing, IPC_WORKER_EVENT, &j->result, sizeof(j->result), 0);

        return r < 0 ? r : send_all(j->fd, j->records, j->result.n_records * sizeof(WorkerRecord));
}

void job_done(Job *j) {
        free(TAKE(j->records, NULL));
}
