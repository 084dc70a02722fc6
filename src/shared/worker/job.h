/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A worker's job. The backend reads `input` and fills in `result`, and `records` for a list. Until then, `result` is
 * WORKER_FAILED without a message. */

#include "audit/audit.h"
#include "conf/conf.h"
#include "ipc/worker-protocol.h"

/* How long a granted operation may take, even if no requester is waiting any more. A process can take that long to die
 * on hung storage. A repeated request then gets the result immediately. */
#define JOB_FINISH_USEC (3600 * USEC_PER_SEC)

typedef struct Job {
        WorkerJob input;
        WorkerEvent result;
        WorkerRecord *records; /* owned; result.n_records of them */
        int fd; /* not owned; -1: there is no executor to ask, and everything is granted */
        const struct Job *
                resumer; /* or NULL: the job that finishes this one for a lost worker, and whose requester counts */
        Audit *audit; /* not owned */
        bool has_asked; /* the executor has been sent an event, so the job cannot begin anew */
        bool granted; /* the domain may have been changed */
} Job;

/* Waits without a timeout until fd is readable. Returns 1 or a negative errno. Programs with an event loop define their
 * own. */
int job_wait(int fd);

/* Reads the next job, without validating it. Returns 1, 0 if the executor has disconnected, or a negative errno for a
 * truncated job or a socket error. */
int job_read(int fd, Job *ret);

#define job_trace(job, ...) trace_request(&(job)->input.request, __VA_ARGS__)

/* Clears the result. */
void job_reset(Job *job);

/* True if the job is well-formed and its deadline has not passed. Otherwise sets the result. */
bool job_check(Job *job);

/* Requests the grant to change the domain, and waits for it. Later calls for the same job succeed immediately. From
 * then on the job has JOB_FINISH_USEC, and this process outlives the executor. On a negative errno the result is set,
 * and nothing may be changed. */
int job_begin(Job *job);

/* For a granted "on": true if the requester has gone, or the executor. */
bool job_is_abandoned(const Job *job);
/* For a reboot that waits for its start. False if the executor has exited, since the agent then asks the next one. */
bool job_has_lost_requester(const Job *job);

/* Waits until the other hosts have reached the same point. On false the result is set. */
bool job_wait_for_peers(Job *job);

/* Asks whether a domain that was killed for a reboot may be restarted. True if the executor has exited. */
bool job_may_start_again(Job *job);
/* The same for a domain that another host may run. With peers, that needs the start lock, which only the executor can take. *ret_wait_usec:
 * how long the executor leaves the reply to this worker, or 0 if it has exited. */
Restart job_ask_restart(Job *job, bool is_shared, uint64_t *ret_wait_usec);
/* Ends the wait of *ret_wait_usec, because the start's permit has ended. */
void job_release_reply(Job *job);
/* Lets the executor answer the reboot now. The result of the job still follows the start. */
void job_allow_early_reply(Job *job);

/* ACT: gives the executor a reason for the requests whose deadline passes from now on. */
void job_explain_wait(Job *job, const char *why);

/* Writes the audit record, if the job was granted. */
void job_record(Job *job);

/* Sets the result's message, made printable and ellipsized to fit. */
void job_set_message(Job *job, const char *format, ...) _printf_(2, 3);

/* job_set_message() with a result, or with WORKER_FAILED. These always return 0. */
int job_set_result(Job *job, WorkerResult result, const char *format, ...) _printf_(3, 4);
#define job_fail(job, ...) job_set_result(job, WORKER_FAILED, __VA_ARGS__)
/* job_fail() that returns `error`. */
int job_fail_errno(Job *job, int error, const char *format, ...) _printf_(3, 4);

/* Reports a configuration error as WORKER_UNREACHABLE, so that the executor shows it in its status line. */
void job_refuse(Job *job, const ConfError *e);

/* Sets a successful result without a message. proof: how termination was verified. */
void job_succeed(Job *job, WorkerResult result, const char *proof);

/* Sends the result and the records. Returns 0 or a negative errno. */
int job_send_result(Job *job);

/* Frees what a job owns. */
void job_done(Job *job);
