/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-status.h"

#include <assert.h>
#include <libxml/xmlreader.h>
#include <limits.h>
#include <stdio.h>

static void take_attribute(xmlTextReader *reader, const char *name, char *ret, size_t size) {
        xmlChar *value = xmlTextReaderGetAttribute(reader, (const xmlChar *) name);

        (void) snprintf(ret, size, "%s", value ? (const char *) value : "");
        xmlFree(value);
}

static void take_element(xmlTextReader *reader, const char *name, DomainStatus *status) {
        if (streq(name, "job")) {
                status->has_job = true;
                take_attribute(reader, "async", status->job, sizeof(status->job));
                take_attribute(reader, "phase", status->phase, sizeof(status->phase));
                take_attribute(reader, "asyncStarted", status->job_id, sizeof(status->job_id));
        } else if (streq(name, "devices"))
                status->complete = true;
}

static int read_status(xmlTextReader *reader, DomainStatus *status) {
        int r;

        do /* skip comments */
                r = xmlTextReaderRead(reader);
        while (r == 1 && xmlTextReaderNodeType(reader) != XML_READER_TYPE_ELEMENT);
        if (r != 1 || !streq((const char *) xmlTextReaderConstName(reader), "domstatus"))
                return -EBADMSG;
        take_attribute(reader, "state", status->state, sizeof(status->state));
        take_attribute(reader, "reason", status->reason, sizeof(status->reason));
        take_attribute(reader, "pid", status->pid, sizeof(status->pid));
        r = xmlTextReaderRead(reader);
        while (r == 1 && xmlTextReaderDepth(reader) > 0) {
                if (xmlTextReaderNodeType(reader) == XML_READER_TYPE_ELEMENT)
                        take_element(reader, (const char *) xmlTextReaderConstName(reader), status);
                r = xmlTextReaderNext(reader); /* skip its children */
        }
        return r == 1 && status->state[0] ? 0 : -EBADMSG;
}

int status_parse(const char *xml, size_t size, DomainStatus *ret) {
        xmlTextReader *reader;
        DomainStatus status = {};
        int r;

        if (size > INT_MAX)
                return -EBADMSG;
        reader = xmlReaderForMemory(
                xml, (int) size, NULL, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
        if (!reader)
                return -ENOMEM;
        r = read_status(reader, &status);
        xmlFreeTextReader(reader);
        if (r >= 0)
                *ret = status;
        return r;
}

bool status_has_local_job(const DomainStatus *status) {
        /* Up to libvirt 11.3, only "snapshot" starts QEMU. */
        return streq(status->job, "snapshot") || streq(status->job, "backup") ||
               streq(status->job, "dump") || streq(status->job, "save");
}

StartKind status_start_kind(const DomainStatus *status) {
        if (streq(status->job, "start"))
                return START_BOOT;
        if (!status_has_local_job(status))
                return START_ARRIVAL;
        /* libvirt loads a memory image as it does an incoming migration. */
        return streq(status->state, "running") || streq(status->reason, "migration") ? START_BOOT
                                                                                     : START_UNDECIDED;
}

StopKind status_stop_kind(const DomainStatus *status) {
        if (streq(status->job, "migration out"))
                return STOP_MIGRATED;
        if (streq(status->job, "migration in"))
                return STOP_BEFORE_ARRIVAL;
        /* libvirt 9.0 also reverts under "start", and first stops the running guest. */
        if (!status->complete || (streq(status->job, "start") && !streq(status->state, "running")))
                return STOP_BEFORE_START;
        return status->has_job ? STOP_HERE : STOP_UNSEEN;
}

RestartState status_restart_state(const DomainStatus *status) {
        /* In these phases the other host has not been told to run the guest, and never will be. */
        static const char *const copying[] = { "none", "begin3", "perform2", "perform3" };

        if (streq(status->job, "migration in"))
                return streq(status->state, "running") ? RESTART_SETTLED : RESTART_UNSETTLED;
        if (streq(status->job, "start"))
                return RESTART_SETTLED;
        if (!streq(status->job, "migration out")) /* the libvirtd that drove the migration may have died */
                return streq(status->state, "paused") && streq(status->reason, "migration")
                               ? RESTART_FROZEN
                               : RESTART_SETTLED;
        for (size_t i = 0; i < ELEMENTSOF(copying); i++)
                if (streq(status->phase, copying[i]))
                        return RESTART_SETTLED;
        return RESTART_UNSETTLED;
}

typedef struct ActivityRow {
        const char *name, *reason; /* reason: NULL for any */
        Activity activity;
} ActivityRow;

static Activity find_activity(const ActivityRow *rows, size_t n, const char *name, const char *reason) {
        for (const ActivityRow *row = rows; row < rows + n; row++)
                if (streq(row->name, name) && (!row->reason || streq(row->reason, reason)))
                        return row->activity;
        return ACTIVITY_UNKNOWN;
}

Activity status_activity(const DomainStatus *status) {
        static const ActivityRow jobs[] = {
                { "", NULL, ACTIVITY_QUIET },
                { "none", NULL, ACTIVITY_QUIET },
                { "backup", NULL, ACTIVITY_QUIET },
                { "dump", NULL, ACTIVITY_QUIET },
                { STATUS_JOB_MIGRATION_IN, NULL, ACTIVITY_MIGRATION },
                { STATUS_JOB_MIGRATION_OUT, NULL, ACTIVITY_MIGRATION },
                { "save", NULL, ACTIVITY_SAVE },
                { "start", NULL, ACTIVITY_START },
                /* It cannot move the guest, and libvirt resumes no snapshot by itself. */
                { "snapshot", NULL, ACTIVITY_QUIET },
        };
        static const ActivityRow states[] = {
                { "running", "unknown", ACTIVITY_QUIET },
                { "running", "booted", ACTIVITY_QUIET },
                { "running", "migrated", ACTIVITY_QUIET },
                { "running", "restored", ACTIVITY_QUIET },
                { "running", "from snapshot", ACTIVITY_QUIET },
                { "running", "unpaused", ACTIVITY_QUIET },
                { "running", "save canceled", ACTIVITY_QUIET },
                { "running", "wakeup", ACTIVITY_QUIET },
                { "running", "crashed", ACTIVITY_QUIET },
                { "running", "migration canceled", ACTIVITY_MIGRATION },
                { "running", "post-copy", ACTIVITY_MIGRATION },
                { "running", "post-copy failed", ACTIVITY_MIGRATION },
                { "paused", "unknown", ACTIVITY_QUIET },
                { "paused", "user", ACTIVITY_QUIET },
                { "paused", "dump", ACTIVITY_QUIET },
                { "paused", "ioerror", ACTIVITY_QUIET },
                { "paused", "watchdog", ACTIVITY_QUIET },
                { "paused", "from snapshot", ACTIVITY_QUIET },
                { "paused", "shutdown", ACTIVITY_QUIET },
                { "paused", "panicked", ACTIVITY_QUIET },
                { "paused", "api error", ACTIVITY_QUIET },
                { "paused", "migration", ACTIVITY_MIGRATION },
                { "paused", "post-copy", ACTIVITY_MIGRATION },
                { "paused", "post-copy failed", ACTIVITY_MIGRATION },
                { "paused", "save", ACTIVITY_SAVE },
                { "paused", "starting up", ACTIVITY_START },
                { "paused", "snapshot", ACTIVITY_QUIET },
                { "shutdown", NULL, ACTIVITY_QUIET },
                { "crashed", NULL, ACTIVITY_QUIET },
                { "pmsuspended", NULL, ACTIVITY_QUIET },
        };
        Activity activity = find_activity(jobs, ELEMENTSOF(jobs), status->job, "");
        /* An internal snapshot pauses the domain as a save does. */
        bool is_internal_snapshot = streq(status->job, "snapshot") && streq(status->reason, "save");

        if (activity == ACTIVITY_QUIET && !is_internal_snapshot)
                activity = find_activity(states, ELEMENTSOF(states), status->state, status->reason);
        return activity == ACTIVITY_QUIET && !status->complete ? ACTIVITY_START : activity;
}

const char *activity_describe(Activity activity) {
        static const char *const texts[_ACTIVITY_MAX] = {
                [ACTIVITY_UNKNOWN] = "its status file and its log do not rule out a migration",
                [ACTIVITY_MIGRATION] = "it may be migrating, or have migrated",
                [ACTIVITY_SAVE] = "it is being saved",
                [ACTIVITY_START] = "it is being started or restored",
                [ACTIVITY_QUIET] = "it is quiet",
        };

        assert(activity < _ACTIVITY_MAX);
        return texts[activity];
}
