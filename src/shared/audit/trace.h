/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Debug messages with the FENCE_REQUEST_ID of their request, so that one journal match shows its steps in all processes. They are not
 * audit records: they have the identifier of their program, and are dropped rather than waited for. Never pass a secret. */

#include "audit/audit.h"

/* Travels with each job, also to other processes and hosts. */
typedef struct Trace {
        uint8_t id[16]; /* all zero: the job belongs to no request */
        uint8_t forced; /* the sender traces it, so the receiver does too, whatever its own log level */
} Trace;

bool trace_is_on(Trace trace);
bool trace_has_request(Trace trace);
/* What another process must get in order to continue the trace. */
Trace trace_pass_on(Trace trace);

/* Writes one line if the trace is on, unless it repeats the last one, so a polling loop may call this. Never blocks, and preserves errno.
 * Only for the main thread. */
void trace_log(Trace trace, const char *format, ...) _printf_(2, 3);

/* The journal priority of the lines, for a program whose unit drops LOG_DEBUG. */
void trace_set_priority(int priority);

/* The journal part of trace_log(). *n_lost counts the lines that journald did not take, until the next line reports them. */
void trace_send(Journal *journal, uint64_t *n_lost, Trace trace, const char *text);
