/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/job.h"
#include "basic/ellipsize.h"
#include "protocol/wire.h"
#include "worker/outcome.h"

#include <poll.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <sys/socket.h>

enum { MAC_DIGITS = 12 };

static WorkerEvent event_of(const Job *job, WorkerEventKind kind) {
        return (WorkerEvent){ .kind = kind, .job = job->input.kind, .id = job->input.id };
}

void job_reset(Job *job) {
        job->result = event_of(job, WORKER_EVENT_RESULT);
}

/* Returns 1, or 0 if the executor disconnected before the first byte. */
static int receive_all(int fd, void *data, size_t size) {
        size_t n = 0;

        while (n < size) {
                ssize_t n_bytes = recv(fd, (char *) data + n, size - n, MSG_DONTWAIT);

                if (n_bytes == 0)
                        return n == 0 ? 0 : -EPIPE;
                if (n_bytes > 0) {
                        n += (size_t) n_bytes;
                        continue;
                }
                int r = errno == EINTR || errno == EAGAIN ? job_wait(fd) : -errno;
                if (r < 0)
                        return r;
        }
        return 1;
}

/* The same for one message. */
static int receive_message(Job *job, IpcType type, void *body, size_t size) {
        IpcHeader header;
        int r = job_wait(job->fd); /* also if the message is there, since it dispatches libvirt's events */

        if (r < 0)
                return r;
        r = receive_all(job->fd, &header, sizeof(header));
        if (r <= 0)
                return r;
        r = ipc_check(&header, type, size);
        if (r < 0)
                return r;
        r = receive_all(job->fd, body, size);
        return r == 0 ? -EPIPE : r;
}

int job_read(int fd, Job *ret) {
        Job job = { .fd = fd };
        int r = receive_message(&job, IPC_WORKER_JOB, &job.input, sizeof(job.input));

        if (r <= 0)
                return r;
        job_reset(&job);
        *ret = job;
        return 1;
}

_printf_(2, 0) static void format_message(Job *job, const char *format, va_list ap) {
        ellipsize_v(job->result.message, sizeof(job->result.message), format, ap);
        utf8_make_printable(job->result.message, strlen(job->result.message));
}

void job_set_message(Job *job, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        format_message(job, format, ap);
        va_end(ap);
}

int job_set_result(Job *job, WorkerResult result, const char *format, ...) {
        va_list ap;

        job->result.result = (uint32_t) result;
        va_start(ap, format);
        format_message(job, format, ap);
        va_end(ap);
        return 0;
}

int job_fail_errno(Job *job, int error, const char *format, ...) {
        va_list ap;

        job->result.result = WORKER_FAILED;
        va_start(ap, format);
        format_message(job, format, ap);
        va_end(ap);
        return error;
}

void job_refuse(Job *job, const ConfError *error) {
        if (error->line > 0)
                job_set_result(
                        job, WORKER_UNREACHABLE, "%s:%u: %s", error->path, error->line, error->message);
        else
                job_set_result(job, WORKER_UNREACHABLE, "%s: %s", error->path, error->message);
}

void job_succeed(Job *job, WorkerResult result, const char *proof) {
        bool on = result == WORKER_ON || result == WORKER_ALREADY_ON || result == WORKER_REBOOTED;

        assert(job->input.kind == WORKER_JOB_ACT);
        job->result.result = (uint32_t) result;
        job->result.power = on ? POWER_ON : POWER_OFF;
        job->result.message[0] = '\0';
        if (result != WORKER_ON && result != WORKER_ALREADY_ON)
                COPY_STRING(job->result.act.proof, proof);
}

static bool fence_request_is_valid(const FenceRequest *request) {
        return request->action < _ACTION_MAX && action_changes_power((Action) request->action) &&
               IS_TEXT(request->uuid) && wire_is_uuid(request->uuid) && IS_TEXT(request->target) &&
               IS_TEXT(request->name) && IS_TEXT(request->backend) && IS_TEXT(request->group) &&
               requester_is_valid(&request->requester);
}

static bool target_is_valid(const WorkerJob *input) {
        const char *t = input->target;

        if (!memchr(t, '\0', sizeof(input->target)))
                return false;
        switch (input->kind) {
        case WORKER_JOB_RESOLVE:
                return t[0] != '\0' && utf8_is_printable((const uint8_t *) t, strlen(t));
        case WORKER_JOB_ABSENCE:
                return wire_is_uuid(t);
        case WORKER_JOB_IDENTIFY_PROCESS:
                return t[0] == '/' && input->subject > 0 && input->subject <= INT32_MAX;
        case WORKER_JOB_IDENTIFY_PORT:
                return t[0] != '\0' && strlen(t) < WORKER_PORT_SIZE;
        case WORKER_JOB_IDENTIFY_MAC:
                return strlen(t) == MAC_DIGITS && strspn(t, "0123456789abcdef") == MAC_DIGITS;
        default:
                return t[0] == '\0';
        }
}

static bool domain_is_valid(const WorkerJob *input) {
        if (input->kind != WORKER_JOB_IDENTIFY_PORT && input->kind != WORKER_JOB_IDENTIFY_MAC &&
                input->kind != WORKER_JOB_IDENTIFY_CID)
                return input->domain[0] == '\0';
        return memchr(input->domain, '\0', sizeof(input->domain)) &&
               (input->domain[0] == '\0' || wire_is_uuid(input->domain));
}

bool job_check(Job *job) {
        const WorkerJob *input = &job->input;

        if (input->kind < WORKER_JOB_PING || input->kind >= _WORKER_JOB_MAX)
                job_fail(job, "Malformed job: unknown kind %u", input->kind);
        else if (input->kind == WORKER_JOB_ACT ? !fence_request_is_valid(&input->request)
                                               : input->request.action != 0)
                job_fail(job, "Malformed job: invalid request for kind %u", input->kind);
        else if (input->subject != 0 && input->kind != WORKER_JOB_IDENTIFY_PROCESS &&
                 input->kind != WORKER_JOB_IDENTIFY_CID)
                job_fail(job, "Malformed job: unexpected subject for kind %u", input->kind);
        else if (input->flags & ~(uint32_t) _WORKER_JOB_FLAGS_ALL)
                job_fail(job, "Malformed job: unknown flags %#x", input->flags);
        else if (!target_is_valid(input) || !domain_is_valid(input))
                job_fail(job, "Malformed job: invalid target for kind %u", input->kind);
        else if (now_monotonic() >= input->deadline_usec)
                job_fail(job, "The deadline had passed before the job began; nothing was started");
        else
                return true;
        return false;
}

static int send_all(int fd, const void *data, size_t size) {
        const char *p = data;

        while (size > 0) {
                ssize_t n_bytes = TEMP_FAILURE_RETRY(send(fd, p, size, MSG_NOSIGNAL));

                if (n_bytes < 0)
                        return -errno;
                p += n_bytes;
                size -= (size_t) n_bytes;
        }
        return 0;
}

static int tell_executor(const Job *job, const WorkerEvent *event) {
        return job->fd < 0 ? -EPIPE : ipc_send(job->fd, IPC_WORKER_EVENT, event, sizeof(*event), 0);
}

/* -EBADMSG: the executor's reply is not valid. Any other negative errno: it has exited. */
static int ask_executor(Job *job, const WorkerEvent *event, WorkerGrant *ret) {
        WorkerGrant grant;

        job_trace(job, "Waiting for the executor to %s.",
                event->kind == WORKER_EVENT_DEAD ? "allow the restart" : "grant the next step");
        job->has_asked = true;
        int r = tell_executor(job, event);
        if (r < 0)
                return r;
        r = receive_message(job, IPC_WORKER_GRANT, &grant, sizeof(grant));
        if (r <= 0)
                return r == 0 ? -EPIPE : r;
        if (grant.id != job->input.id || grant.restart > RESTART_UNLOCKED)
                return -EBADMSG;
        *ret = grant;
        return 0;
}

static int await_grant(Job *job, WorkerEventKind kind) {
        const WorkerEvent event = event_of(job, kind);

        return ask_executor(job, &event, &(WorkerGrant){});
}

int job_begin(Job *job) {
        if (job->granted)
                return 0;
        if (now_monotonic() >= job->input.deadline_usec)
                return job_fail_errno(job, -ETIME, "The deadline passed before anything was started");
        int r = job->fd < 0 ? 0 : await_grant(job, WORKER_EVENT_READY);

        if (r == -EBADMSG)
                return job_fail_errno(job, -EPERM, "The grant is not valid; nothing was started");
        if (r < 0)
                return job_fail_errno(job, r, "The executor exited; nothing was started");
        (void) prctl(PR_SET_PDEATHSIG, 0);
        job->granted = true;
        job->input.deadline_usec = now_monotonic() + JOB_FINISH_USEC;
        return 0;
}

static int executor_fd(const Job *job) {
        return job->resumer ? job->resumer->fd : job->fd;
}

bool job_is_abandoned(const Job *job) {
        return poll(&(struct pollfd){ executor_fd(job), POLLRDHUP }, 1, 0) > 0;
}

bool job_has_lost_requester(const Job *job) {
        struct pollfd executor = { executor_fd(job), POLLRDHUP };

        return poll(&executor, 1, 0) > 0 && executor.revents == POLLRDHUP;
}

bool job_wait_for_peers(Job *job) {
        if (await_grant(job, WORKER_EVENT_ABSENT) >= 0)
                return true;
        job_fail(job, "The executor exited");
        return false;
}

Restart job_ask_restart(Job *job, bool is_shared, uint64_t *ret_wait_usec) {
        WorkerEvent dead = event_of(job, WORKER_EVENT_DEAD);
        WorkerGrant grant = {};

        dead.act.is_shared = is_shared;
        memcpy(dead.act.proof, job->result.act.proof, sizeof(dead.act.proof));
        memcpy(dead.labels, job->result.labels, sizeof(dead.labels));
        int r = job->fd < 0 ? -EPIPE : ask_executor(job, &dead, &grant);
        *ret_wait_usec = r < 0 ? 0 : grant.wait_msec * USEC_PER_MSEC ?: SLOW_START_USEC;
        if (r >= 0)
                return (Restart) grant.restart;
        if (r == -EBADMSG)
                return RESTART_UNWANTED;
        return is_shared && job->input.flags & WORKER_JOB_HAS_PEERS ? RESTART_UNLOCKED : RESTART_YES;
}

bool job_may_start_again(Job *job) {
        return job_ask_restart(job, false, &(uint64_t){ 0 }) == RESTART_YES;
}

void job_release_reply(Job *job) {
        const WorkerEvent event = event_of(job, WORKER_EVENT_PERMIT_ENDED);

        (void) tell_executor(job, &event);
}

void job_allow_early_reply(Job *job) {
        const WorkerEvent event = event_of(job, WORKER_EVENT_START_RECORDED);

        (void) tell_executor(job, &event);
}

void job_explain_wait(Job *job, const char *why) {
        WorkerEvent event = event_of(job, WORKER_EVENT_WAITING);

        ellipsize(event.message, sizeof(event.message), "%s", why);
        (void) tell_executor(job, &event);
}

void job_record(Job *job) {
        if (!job->granted)
                return;
        outcome_record(job->audit, &job->input.request, &job->result);
        job->result.act.recorded = 1;
}

int job_send_result(Job *job) {
        int r = tell_executor(job, &job->result);

        return r < 0 ? r : send_all(job->fd, job->records, job->result.n_records * sizeof(WorkerRecord));
}

void job_done(Job *job) {
        free(TAKE(job->records, NULL));
}
