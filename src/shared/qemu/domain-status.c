/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-status.h"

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

static const char *find_last(const char *p, const char *end, const char *wanted) {
        const char *found = NULL;

        while ((p = memmem(p, (size_t) (end - p), wanted, strlen(wanted))))
                found = p++;
        return found;
}

bool log_has_open_migration(const char *log, size_t size) {
        const char *end = log + size, *start = find_last(log, end, ": starting up libvirt version");

        if (!start)
                start = log;
        return find_last(start, end, ": initiating migration\n") &&
               !find_last(start, end, ": shutting down, reason=shutdown\n");
}
