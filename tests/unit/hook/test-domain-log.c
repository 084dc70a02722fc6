/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What libvirt's log says alone, and together with the status. */

#include <criterion/criterion.h>

#include "qemu/quiet.h"

#define START \
        "2026-12-17 08:09:28.086+0000: starting up libvirt version: 9.0.0, qemu version: 7.2, hostname: h1\n"
#define INCOMING "-incoming defer \\\n-msg timestamp=on\n"
#define UUID(n)  "-uuid 00000000-0000-4000-8000-00000000000" #n " \\\n"
#define MIGRATE  "2026-12-17 08:09:57.841+0000: initiating migration\n"
#define SIGNAL   "2026-12-17T08:10:10.730705Z qemu-system-x86_64: terminating on signal 15 from pid 831\n"
#define END(why) "2026-12-17 08:10:10.931+0000: shutting down, reason=" why "\n"

#define START_USEC   UINT64_C(1797494968086000)
#define MIGRATE_USEC UINT64_C(1797494997841000)

static LogInstance parse(const char *log) {
        return log_last_instance(log, strlen(log));
}

Test(domain_log, the_end_shows_whether_the_guest_may_have_left) {
        static const struct {
                const char *log;
                LogEnd want;
        } table[] = {
                { "", LOG_END_UNKNOWN },
                { START SIGNAL END("destroyed"), LOG_END_HERE },
                { START MIGRATE SIGNAL END("destroyed"), LOG_END_MIGRATION },
                { START MIGRATE END("crashed") SIGNAL, LOG_END_MIGRATION },
                { START MIGRATE END("migrated"), LOG_END_DEPARTED },
                { START MIGRATE END("saved"), LOG_END_MIGRATION },
                /* only a running guest can shut itself down */
                { START MIGRATE SIGNAL END("shutdown"), LOG_END_HERE },
                { START INCOMING END("shutdown"), LOG_END_HERE },
                { START INCOMING END("saved"), LOG_END_HERE },
                { START INCOMING END("failed"), LOG_END_ARRIVAL },
                { START INCOMING END("destroyed"), LOG_END_ARRIVAL },
                { START INCOMING, LOG_END_ARRIVAL },
                /* a resume */
                { START UUID(1) END("saved") START UUID(1) INCOMING, LOG_END_HERE },
                { START UUID(1) END("saved") START UUID(1) INCOMING END("destroyed"), LOG_END_HERE },
                { START UUID(1) END("saved") START UUID(1) INCOMING END("failed"), LOG_END_ARRIVAL },
                { START UUID(1) END("saved") START UUID(1) INCOMING MIGRATE, LOG_END_MIGRATION },
                { START UUID(1) END("saved") START UUID(2) INCOMING, LOG_END_ARRIVAL },
                { START UUID(1) MIGRATE END("saved") START UUID(1) INCOMING, LOG_END_ARRIVAL },
                { START UUID(1) END("migrated") START UUID(1) INCOMING, LOG_END_ARRIVAL },
                { START END("saved") START INCOMING, LOG_END_ARRIVAL },
                /* earlier instances */
                { START MIGRATE END("migrated") START END("destroyed"), LOG_END_HERE },
                { START INCOMING END("failed") START END("destroyed"), LOG_END_HERE },
                { START END("shutdown") START MIGRATE END("destroyed"), LOG_END_MIGRATION },
                { START MIGRATE END("migrated") START END("failed") START END("failed"), LOG_END_DEPARTED },
                { START END("failed"), LOG_END_HERE },
                /* only part of a log */
                { "0: initiating migration\n" END("destroyed"), LOG_END_MIGRATION },
                { "initiating migration\n" END("destroyed"), LOG_END_HERE },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const LogInstance guest = log_last_guest(table[i].log, strlen(table[i].log));

                cr_expect_eq(log_end(&guest, 0), table[i].want, "%s", table[i].log);
        }
        cr_expect_eq(log_end(&(LogInstance){}, 0), LOG_END_UNKNOWN);
}

Test(domain_log, only_the_migration_that_was_aborted_is_closed) {
        const LogInstance instance = parse(START MIGRATE END("destroyed"));

        cr_expect_eq(instance.start_usec, START_USEC);
        cr_expect_eq(log_mark(&instance), MIGRATE_USEC);
        cr_expect_eq(log_end(&instance, MIGRATE_USEC), LOG_END_HERE);
        cr_expect_eq(log_end(&instance, MIGRATE_USEC - USEC_PER_MSEC), LOG_END_MIGRATION);
}

static DomainFiles running(const char *log, uint64_t status_usec) {
        return (DomainFiles){ .has_status = PRESENCE_YES,
                .status = { .state = "running", .reason = "booted", .pid = "171", .complete = true },
                .status_usec = status_usec,
                .has_space = true,
                .log = parse(log),
                .has_marker = PRESENCE_NO };
}

Test(domain_log, a_migration_counts_unless_the_status_is_newer) {
        static const struct {
                const char *log;
                uint64_t status_usec;
                Activity want;
        } table[] = {
                { START SIGNAL END("destroyed"), START_USEC, ACTIVITY_QUIET },
                { MIGRATE END("migrated") START, START_USEC, ACTIVITY_QUIET },
                { START MIGRATE, START_USEC, ACTIVITY_MIGRATION },
                { START MIGRATE, MIGRATE_USEC, ACTIVITY_MIGRATION },
                { START MIGRATE, MIGRATE_USEC + USEC_PER_SEC, ACTIVITY_QUIET },
                { START MIGRATE, 0, ACTIVITY_MIGRATION },
                { START "yesterday: initiating migration\n", MIGRATE_USEC, ACTIVITY_MIGRATION },
                /* a SIGTERM that libvirt has not sent looks like a shutdown */
                { MIGRATE SIGNAL END("shutdown"), START_USEC, ACTIVITY_MIGRATION },
                { END("migrated"), MIGRATE_USEC, ACTIVITY_MIGRATION },
                { START END("saved"), START_USEC, ACTIVITY_SAVE },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const DomainFiles files = running(table[i].log, table[i].status_usec);

                cr_expect_eq(files_activity(&files), table[i].want, "row %zu", i);
        }
}

Test(domain_log, a_rotated_log_suffices_only_while_the_status_can_be_written) {
        DomainFiles files = running("", START_USEC);

        cr_expect_eq(files_activity(&files), ACTIVITY_QUIET);
        files.has_space = false;
        cr_expect_eq(files_activity(&files), ACTIVITY_UNKNOWN);
        files.log = parse(START);
        cr_expect_eq(files_activity(&files), ACTIVITY_QUIET);
}

Test(domain_log, the_status_alone_rules_out_no_migration) {
        DomainFiles files = running(START, START_USEC);

        cr_expect_eq(files_job(&files), STATUS_JOB_OTHER);
        files.log = (LogInstance){};
        cr_expect_eq(files_activity(&files), ACTIVITY_UNKNOWN);
        cr_expect_eq(files_job(&files), STATUS_JOB_UNCONFIRMED);
}

Test(domain_log, a_migration_that_begins_during_the_kill_is_noticed_whatever_the_status_says) {
        const DomainFiles before = running(START, START_USEC),
                          ended = running(START SIGNAL END("destroyed"), MIGRATE_USEC + USEC_PER_SEC),
                          left = running(START MIGRATE END("destroyed"), MIGRATE_USEC + USEC_PER_SEC);

        cr_expect(files_stayed_quiet(&before, &ended));
        cr_expect_not(files_stayed_quiet(&before, &left));
}

#define SIGNAL_FROM(pid) \
        "qemu-system-x86_64: terminating on signal 15 from pid " pid " (<unknown process>)\n"

Test(domain_log, only_a_crash_after_the_signal_of_libvirt_is_a_mistaken_kill) {
        static const struct {
                const char *log;
                bool want;
        } table[] = {
                { START SIGNAL_FROM("831") END("crashed"), true },
                { START SIGNAL_FROM("8310") END("crashed"), false },
                { START SIGNAL_FROM("831") END("destroyed"), false },
                { START SIGNAL_FROM("831") END("shutdown"), false },
                { START END("crashed"), false },
                { START END("crashed") SIGNAL_FROM("831"), false },
                { START SIGNAL_FROM("831") END("crashed") START END("crashed"), false },
                { SIGNAL_FROM("831") END("crashed"), false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(log_shows_mistaken_kill(table[i].log, strlen(table[i].log), 831), table[i].want,
                        "%s", table[i].log);
}

Test(domain_log, a_start_was_killed_only_if_qemu_has_exited_without_an_error) {
        static const struct {
                const char *error;
                bool was_killed;
        } rows[] = {
                { "internal error: process exited while connecting to monitor", true },
                { "internal error: QEMU unexpectedly closed the monitor (vm='web2')", true },
                { "internal error: qemu unexpectedly closed the monitor: qemu: a\nqemu: terminating on signal 15 from pid 7",
                        true },
                { "internal error: qemu unexpectedly closed the monitor: qemu: warning: host doesn't support a feature",
                        true },
                { "internal error: process exited while connecting to monitor: qemu: warning: a\nqemu: Failed to get \"write\" lock",
                        false },
                { "Hook script execution failed: internal error", false },
                { "", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(start_error_shows_kill(rows[i].error), rows[i].was_killed, "%s", rows[i].error);
}

Test(domain_log, a_stop_that_is_not_logged_is_old_only_after_a_boot) {
        const uint64_t now = START_USEC + 3600 * USEC_PER_SEC, early = START_USEC - 1, late = START_USEC + 1;
        const LogInstance stopped = parse(START END("crashed")), started = parse(START), rotated = parse("");

        cr_expect_eq(log_stopped_since(&stopped, early, now), UINT64_C(1797495010931000));
        cr_expect_eq(log_stopped_since(&started, early, now), now);
        cr_expect_eq(log_stopped_since(&started, late, now), START_USEC);
        cr_expect_eq(log_stopped_since(&rotated, early, now), 1);
        const LogInstance failed = parse(START END("failed"));
        cr_expect_eq(log_stopped_since(&failed, early, now), 1, "it has never run");
        cr_expect_eq(log_stopped_since(&(LogInstance){}, early, now), 0);
}
