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
/* What another process of this host must get in order to continue the trace. */
Trace trace_pass_on(Trace trace);

/* Writes one line if the trace is on, unless it repeats the last one, so a polling loop may call this. Never blocks, and preserves errno.
 * Only for the main thread. */
void trace_log(Trace trace, const char *format, ...) _printf_(2, 3);

/* The journal priority of the lines, for a program whose unit drops LOG_DEBUG. */
void trace_set_priority(int priority);

/* The journal part of trace_log(). journald has one short queue for the whole host, and libvirtd blocks when that is full. So a process
 * adds nothing while journald is behind, and has no other process add anything. */
#define TRACE_BEHIND_USEC (250 * USEC_PER_MSEC)

typedef struct TraceOutput {
        Journal *journal;
        int priority;
        uint64_t n_lost; /* since the last line that was sent */
        uint64_t read_usec; /* when a line was last sent with all earlier ones read */
} TraceOutput;

bool trace_output_is_behind(const TraceOutput *output, uint64_t now_usec);
void trace_output_send(TraceOutput *output, Trace trace, const char *text, uint64_t now_usec);
