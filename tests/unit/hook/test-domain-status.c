/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "qemu/domain-status.h"

#define DEVICES   "<devices><device alias='balloon0'/></devices>"
#define JOB(more) "<job type='none' " more " flags='0x101' asyncStarted='1797494972524'></job>"

/* As libvirt 9.0 writes a status, with these attributes and private elements. */
static DomainStatus parse(const char *attributes, const char *elements) {
        char xml[2048];
        DomainStatus s = {};

        (void) snprintf(xml, sizeof(xml),
                "<!--\nWARNING: THIS IS AN AUTO-GENERATED FILE.\n-->\n\n"
                "<domstatus %s pid='171'>\n  <taint flag='high-privileges'/>\n"
                "  <monitor path='/var/lib/libvirt/qemu/domain-1-a/monitor.sock' type='unix'/>\n  %s\n"
                "  <domain type='qemu' id='1'>\n    <name>a &amp; b</name>\n"
                "    <metadata><x:job xmlns:x='urn:x' async='migration out'/></metadata>\n"
                "    <devices><emulator>/usr/bin/qemu-system-x86_64</emulator></devices>\n  </domain>\n"
                "</domstatus>\n",
                attributes, elements);
        cr_assert_eq(status_parse(xml, strlen(xml), &s), 0, "%s", xml);
        return s;
}

Test(domain_status, shows_how_a_domain_stopped) {
        static const struct {
                const char *what, *attributes, *elements;
                StopKind want;
        } table[] = {
                { "destroyed", "state='shutdown' reason='unknown'",
                        "<job type='destroy' async='none'/>" DEVICES, STOP_HERE },
                { "QEMU was killed", "state='running' reason='booted'",
                        "<job type='destroy' async='none'/>" DEVICES, STOP_HERE },
                { "saved", "state='paused' reason='save'", JOB("async='save'") DEVICES, STOP_HERE },
                { "migrated", "state='paused' reason='migration'",
                        JOB("async='migration out' phase='confirm3'") DEVICES, STOP_MIGRATED },
                { "arrival cancelled", "state='shutdown' reason='unknown'",
                        JOB("async='migration in' phase='finish3'"), STOP_BEFORE_ARRIVAL },
                { "arrived, but cancelled", "state='paused' reason='migration'",
                        JOB("async='migration in' phase='finish3'") DEVICES, STOP_BEFORE_ARRIVAL },
                { "the migrating client died", "state='shutdown' reason='unknown'",
                        "<job type='destroy' async='none'/>", STOP_BEFORE_START },
                { "its source was destroyed", "state='paused' reason='migration'",
                        "<job type='destroy' async='none'/>", STOP_BEFORE_START },
                { "QEMU did not start", "state='paused' reason='starting up'", JOB("async='start'"),
                        STOP_BEFORE_START },
                { "the guest was not started", "state='paused' reason='starting up'",
                        JOB("async='start'") DEVICES, STOP_BEFORE_START },
                { "reverted by libvirt 9.0", "state='running' reason='migrated'",
                        JOB("async='start'") DEVICES, STOP_HERE },
                { "QEMU ended without libvirtd", "state='running' reason='booted'", DEVICES, STOP_UNSEEN },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                DomainStatus s = parse(table[i].attributes, table[i].elements);

                cr_expect_eq(status_stop_kind(&s), table[i].want, "%s", table[i].what);
        }
}

Test(domain_status, distinguishes_a_start_from_an_incoming_migration) {
        static const struct {
                const char *what, *attributes, *elements;
                StartKind want;
        } table[] = {
                { "started", "state='running' reason='booted'", JOB("async='start'") DEVICES, START_BOOT },
                { "started paused", "state='paused' reason='user'", JOB("async='start'") DEVICES,
                        START_BOOT },
                { "restored", "state='paused' reason='migration'", JOB("async='start'") DEVICES,
                        START_BOOT },
                { "reverted to disks", "state='running' reason='booted'", JOB("async='snapshot'") DEVICES,
                        START_BOOT },
                { "reverted to a memory image", "state='paused' reason='migration'", JOB("async='snapshot'"),
                        START_BOOT },
                { "reverted to an internal snapshot, or deleting one", "state='paused' reason='user'",
                        JOB("async='snapshot'") DEVICES, START_UNDECIDED },
                { "for a backup", "state='paused' reason='user'", JOB("async='backup'") DEVICES,
                        START_UNDECIDED },
                { "migrated", "state='paused' reason='migration'",
                        JOB("async='migration in' phase='prepare'"), START_ARRIVAL },
                { "an unknown job", "state='running' reason='booted'", JOB("async='teleport'"),
                        START_ARRIVAL },
                { "no job", "state='running' reason='booted'", "", START_ARRIVAL },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                DomainStatus s = parse(table[i].attributes, table[i].elements);

                cr_expect_eq(status_start_kind(&s), table[i].want, "%s", table[i].what);
        }
        cr_expect(streq(parse("state='paused'", JOB("async='snapshot'")).job_id, "1797494972524"));
}

Test(domain_status, shows_whether_a_migration_was_settled) {
        static const struct {
                const char *what, *attributes, *elements;
                RestartState want;
        } table[] = {
                { "it runs", "state='running' reason='booted'", "", RESTART_SETTLED },
                { "it has arrived", "state='running' reason='migrated'", DEVICES, RESTART_SETTLED },
                { "paused by its user", "state='paused' reason='user'", "", RESTART_SETTLED },
                { "being restored", "state='paused' reason='migration'", JOB("async='start'"),
                        RESTART_SETTLED },
                { "being saved", "state='paused' reason='save'", JOB("async='save'"), RESTART_SETTLED },
                { "about to be copied", "state='running' reason='booted'",
                        JOB("async='migration out' phase='begin3'"), RESTART_SETTLED },
                { "being copied", "state='running' reason='booted'",
                        JOB("async='migration out' phase='perform3'"), RESTART_SETTLED },
                { "switching over", "state='paused' reason='migration'",
                        JOB("async='migration out' phase='perform3'"), RESTART_SETTLED },
                { "copied", "state='paused' reason='migration'",
                        JOB("async='migration out' phase='perform3_done'"), RESTART_UNSETTLED },
                { "copied, and libvirtd exited cleanly", "state='paused' reason='migration'",
                        JOB("async='migration out' phase='confirm3_cancelled'"), RESTART_UNSETTLED },
                { "gone", "state='paused' reason='migration'", JOB("async='migration out' phase='confirm3'"),
                        RESTART_UNSETTLED },
                { "post-copy failed", "state='paused' reason='postcopy failed'",
                        JOB("async='migration out' phase='postcopy_failed'"), RESTART_UNSETTLED },
                { "in an unknown phase", "state='paused' reason='migration'",
                        JOB("async='migration out' phase='perform9'"), RESTART_UNSETTLED },
                { "paused, because the migrating client died", "state='paused' reason='migration'", "",
                        RESTART_FROZEN },
                { "the same, with another job", "state='paused' reason='migration'",
                        "<job type='modify' async='none'/>", RESTART_FROZEN },
                { "waiting for its memory", "state='paused' reason='migration'",
                        JOB("async='migration in' phase='prepare'"), RESTART_UNSETTLED },
                { "about to resume here", "state='running' reason='migrated'",
                        JOB("async='migration in' phase='finish3'"), RESTART_SETTLED },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                DomainStatus s = parse(table[i].attributes, table[i].elements);

                cr_expect_eq(status_restart_state(&s), table[i].want, "%s", table[i].what);
        }
}

Test(domain_status, an_invalid_status_is_rejected) {
        static const char *const table[] = {
                "",
                "domstatus",
                "<domain type='qemu'><uuid/></domain>",
                "<domstatus pid='1'><a/></domstatus>",
                "<domstatus state='running'><a></domstatus>",
                "<domstatus state='running'><a/>",
                "<domstatus state='running'><job type='none' async='start'",
        };
        DomainStatus s = { .complete = true };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(status_parse(table[i], strlen(table[i]), &s), -EBADMSG, "%s", table[i]);
        cr_expect(s.complete, "untouched");
}

Test(domain_status, only_known_states_and_jobs_are_quiet) {
        static const struct {
                const char *attributes, *elements;
                Activity want;
        } table[] = {
                { "state='running' reason='booted'", DEVICES, ACTIVITY_QUIET },
                { "state='running' reason='migrated'", JOB("async='backup'") DEVICES, ACTIVITY_QUIET },
                { "state='paused' reason='ioerror'", DEVICES, ACTIVITY_QUIET },
                { "state='shutdown' reason='unknown'", "<job type='destroy' async='none'/>" DEVICES,
                        ACTIVITY_QUIET },
                { "state='running' reason='booted'", JOB("async='migration out'") DEVICES,
                        ACTIVITY_MIGRATION },
                { "state='running' reason='post-copy'", DEVICES, ACTIVITY_MIGRATION },
                { "state='running' reason='migration canceled'", DEVICES, ACTIVITY_MIGRATION },
                { "state='paused' reason='migration'", DEVICES, ACTIVITY_MIGRATION },
                { "state='paused' reason='user'", JOB("async='save'") DEVICES, ACTIVITY_SAVE },
                { "state='running' reason='booted'", JOB("async='snapshot'") DEVICES, ACTIVITY_QUIET },
                { "state='paused' reason='snapshot'", JOB("async='snapshot'") DEVICES, ACTIVITY_QUIET },
                { "state='paused' reason='save'", JOB("async='snapshot'") DEVICES, ACTIVITY_QUIET },
                { "state='paused' reason='save'", DEVICES, ACTIVITY_SAVE },
                { "state='paused' reason='starting up'", JOB("async='snapshot'") DEVICES, ACTIVITY_START },
                { "state='paused' reason='migration'", JOB("async='snapshot'") DEVICES, ACTIVITY_MIGRATION },
                { "state='paused' reason='starting up'", DEVICES, ACTIVITY_START },
                { "state='running' reason='booted'", "", ACTIVITY_START },
                { "state='running' reason='teleported'", DEVICES, ACTIVITY_UNKNOWN },
                { "state='running' reason='booted'", JOB("async='teleport'") DEVICES, ACTIVITY_UNKNOWN },
                { "state='shutoff' reason='unknown'", DEVICES, ACTIVITY_UNKNOWN },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const DomainStatus status = parse(table[i].attributes, table[i].elements);

                cr_expect_eq(status_activity(&status), table[i].want, "%s %s", table[i].attributes,
                        table[i].elements);
                cr_expect_str_eq(status.pid, "171");
        }
}
