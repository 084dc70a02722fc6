/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the parsers of a domain's status XML and log: their results must be consistent. */

#include <string.h>

#include "qemu/domain-log.h"
#include "qemu/domain-status.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        const char *text = (const char *) data;
        DomainStatus s = {};
        int r = status_parse(text, size, &s);

        check(r == 0 || r == -EBADMSG);
        if (r == 0) {
                check(s.state[0] && memchr(s.state, '\0', sizeof(s.state)) &&
                        memchr(s.reason, '\0', sizeof(s.reason)));
                check(memchr(s.job, '\0', sizeof(s.job)) && memchr(s.phase, '\0', sizeof(s.phase)));
                check(memchr(s.job_id, '\0', sizeof(s.job_id)));
                bool local = status_start_kind(&s) != START_ARRIVAL;
                check(!local || (status_stop_kind(&s) != STOP_MIGRATED &&
                                        status_stop_kind(&s) != STOP_BEFORE_ARRIVAL));
                check(!local || status_has_local_job(&s) || status_restart_state(&s) == RESTART_SETTLED);
                check(!local || status_has_local_job(&s) || strcmp(s.state, "running") == 0 ||
                        status_stop_kind(&s) == STOP_BEFORE_START);
        }
        const LogInstance guest = log_last_guest(text, size);
        check(log_end(&guest, 0) != LOG_END_MIGRATION || memmem(text, size, ": initiating migration\n", 23));
        /* A log without a trace of an instance says nothing, but a departure is such a trace. */
        const char departure[] = ": shutting down, reason=migrated\n";
        check(log_end(&guest, 0) != LOG_END_UNKNOWN || !memmem(text, size, departure, strlen(departure)));
        return 0;
}
