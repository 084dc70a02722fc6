/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One job and its answer. A backend reads `request` and fills `result`. A list also has `records`.
 * Until it is filled, `result` says WORKER_FAILED without a message. */

#include "audit.h"
#include "base.h"
#include "conf.h"
#include "worker-protocol.h"

/* How long a granted order may take, even if nobody waits for it any more. If storage hangs, a
 * process may take that long to die. Whoever asks again then gets the answer at once. */
#define JOB_FINISH_USEC (3600 * USEC_PER_SEC)

typedef struct Job {
        IpcFraming framing; /* of the request, and so of all replies */
        WorkerJob request;
        WorkerEvent result;
        WorkerRecord *records; /* owned; result.n_records of them */
        int fd; /* not owned; -1: there is no executor to ask, and everything is granted */
        Audit *audit; /* not owned */
        uint64_t lock_expiry_usec; /* of the start lock (CLOCK_BOOTTIME); 0: none is needed */
        bool granted; /* the domain may have been changed */
} Job;

/* Waits until fd is readable, for as long as it takes. 1 or negative errno. Programs with an event
 * loop have their own. */
int job_wait(int fd);

/* Waits for the next job and reads it. 1: *ret is a job, not checked yet. 0: the executor hung up.
 * Negative errno: half a job, or our end is broken. */
int job_read(int fd, Job *ret);

/* Clears the answer. */
void job_reset(Job *j);

/* True if the fields make sense and the deadline has not passed. Otherwise sets the answer. */
bool job_check(Job *j);

/* Asks the executor whether the domain may be changed, and waits for its answer. Asks once for each
 * job; later calls succeed at once. From then on the job has JOB_FINISH_USEC, and this process
 * outlives the executor. On a negative errno the answer is set, and nothing may be changed. */
int job_begin(Job *j);

/* Waits until other hosts are as far as this one. On false the answer is set. */
bool job_wait_for_others(Job *j);

/* May a domain that was killed for a reboot be started again? Yes when the executor is gone. */
bool job_may_start_again(Job *j);
/* The same for a domain that may need the start lock, which only the executor can take. */
Restart job_ask_restart(Job *j, bool needs_lock);

/* Writes the audit record of an order that was granted. */
void job_record(Job *j);

/* Sets the message of the answer: one line, printable, cut to size. */
void job_set_message(Job *j, const char *format, ...) _printf_(2, 3);

/* job_set_message() and WORKER_FAILED. Always returns 0. */
int job_fail(Job *j, const char *format, ...) _printf_(2, 3);

/* Answers WORKER_UNREACHABLE, so that the executor shows in its status line what is wrong in a file. */
void job_refuse(Job *j, const ConfError *e);

/* Sets an answer that claims success, without a message. proof: how a death was seen. */
void job_succeed(Job *j, WorkerResult result, const char *proof);

/* Writes the answer and the records. 0 or negative errno. */
int job_send_result(Job *j);

/* Frees what a job owns. */
void job_done(Job *j);
