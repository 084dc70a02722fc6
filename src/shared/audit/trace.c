/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "audit/trace.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/utf8.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum { TEXT_SIZE = 1024 };

/* Like the log level, these belong to the process. */
static TraceOutput own_output = { .priority = LOG_DEBUG };
static uint64_t last_hash;

void trace_set_priority(int priority) {
        own_output.priority = priority;
}

bool trace_is_on(Trace trace) {
        return trace.forced || log_get_max_level() >= LOG_DEBUG;
}

bool trace_has_request(Trace trace) {
        return !audit_id_is_null(trace.id);
}

Trace trace_pass_on(Trace trace) {
        trace.forced = trace_is_on(trace) && !trace_output_is_behind(&own_output, now_monotonic());
        return trace;
}

static struct iovec field_of(const char *text) {
        return (struct iovec){ (char *) text, strlen(text) };
}

static int send_line(const TraceOutput *output, Trace trace, const char *text) {
        char message[TEXT_SIZE + 128], identifier[64], request[64], id[AUDIT_ID_SIZE], lost[64] = "";
        char priority[sizeof("PRIORITY=0")];

        if (output->n_lost > 0)
                (void) snprintf(
                        lost, sizeof(lost), " (%" PRIu64 " earlier lines were lost)", output->n_lost);
        (void) snprintf(message, sizeof(message), "MESSAGE=%.*s%s", TEXT_SIZE, text, lost);
        utf8_make_printable(message, strlen(message));
        (void) snprintf(
                identifier, sizeof(identifier), "SYSLOG_IDENTIFIER=%s", program_invocation_short_name);
        (void) snprintf(priority, sizeof(priority), "PRIORITY=%c", '0' + output->priority);
        audit_id_text(trace.id, id);
        (void) snprintf(request, sizeof(request), "FENCE_REQUEST_ID=%s", id);

        const struct iovec fields[] = { field_of(message), field_of(priority), field_of(identifier),
                field_of(request) };
        return journal_send(fields, trace_has_request(trace) ? 4 : 3, output->journal);
}

bool trace_output_is_behind(const TraceOutput *output, uint64_t now_usec) {
        bool is_late = output->n_lost > 0 || now_usec >= output->read_usec + TRACE_BEHIND_USEC;

        return is_late && output->journal && journal_has_unread(output->journal);
}

void trace_output_send(TraceOutput *output, Trace trace, const char *text, uint64_t now_usec) {
        if (!journal_has_unread(output->journal))
                output->read_usec = now_usec;
        if (trace_output_is_behind(output, now_usec) || send_line(output, trace, text) < 0)
                output->n_lost++;
        else
                output->n_lost = 0;
}

static void write_line(Trace trace, const char *text) {
        char id[AUDIT_ID_SIZE];

        audit_id_text(trace.id, id);
        uint64_t hash = hash64_add(hash64_add(HASH64_INIT, id), text);
        if (TAKE(last_hash, hash) == hash)
                return;
        if (!log_is_to_journal())
                log_unfiltered(LOG_DEBUG, "%s: %s", id, text);
        else if (own_output.journal || journal_new_lossy(JOURNAL_SOCKET_PATH, &own_output.journal) >= 0)
                trace_output_send(&own_output, trace, text, now_monotonic());
        else
                own_output.n_lost++;
}

void trace_log(Trace trace, const char *format, ...) {
        char text[TEXT_SIZE];
        int saved = errno;
        va_list ap;

        if (!trace_is_on(trace))
                return;
        va_start(ap, format);
        (void) vsnprintf(text, sizeof(text), format, ap);
        va_end(ap);
        write_line(trace, text);
        errno = saved;
}
