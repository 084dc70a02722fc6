/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/files.h"

#include "basic/names.h"
#include "protocol/wire.h"

static void take_status(Observer *o, const DomainReport *report, bool can_signal) {
        o->facts.status = (StatusFacts){ .exists = report->has_status ? PRESENCE_YES : PRESENCE_NO,
                .activity = report->activity,
                .job = report->job,
                .is_running = report->state == VIR_DOMAIN_RUNNING,
                .is_incoming = report->is_incoming,
                .is_being_destroyed = report->is_being_destroyed,
                .can_signal = can_signal,
                .pid = report->pid };
}

static void take_definition(Observer *o, const ReportedDomain *reported) {
        const DomainReport *report = &reported->report;

        o->reported = reported;
        o->facts.definition = LOOKUP_FOUND;
        COPY_STRING(o->name, report->name);
        COPY_STRING(o->uuid, report->uuid);
        if (o->job->input.flags & WORKER_JOB_LABELS)
                COPY_STRING(o->labels, report->labels);
        o->state = report->state;
}

void observer_take_report(Observer *o, const ReportedDomain *reported) {
        o->facts.observed |= 1U << SOURCE_DEFINITION | 1U << SOURCE_STATUS;
        take_definition(o, reported);
        take_status(o, &reported->report, o->reports.can_signal);
}

/* A domain with the subject as its name comes first in the reports. */
static Lookup find_report(const Observer *o, const ReportedDomain **ret) {
        const Reports *reports = &o->reports;

        if (o->subject == SUBJECT_NAME || !wire_is_uuid(o->text)) {
                *ret = reports->list;
                return reports->n > 0 ? LOOKUP_FOUND : LOOKUP_NOT_FOUND;
        }
        *ret = reports_find(reports, o->text);
        if (o->subject == SUBJECT_UUID || reports->n == 0 || *ret == reports->list)
                return *ret ? LOOKUP_FOUND : LOOKUP_NOT_FOUND;
        return *ret ? LOOKUP_AMBIGUOUS : LOOKUP_UUID_AS_NAME;
}

void observe_definition(Observer *o) {
        const ReportedDomain *reported = NULL;

        o->reported = NULL;
        reports_done(&o->reports);
        if (reports_read(o->libvirt, o->text, o->subject == SUBJECT_NAME ? READ_STATUS : READ_DEFINITIONS,
                    &o->reports) < 0)
                return;
        o->facts.definition = find_report(o, &reported);
        if (o->facts.definition == LOOKUP_FOUND)
                take_definition(o, reported);
}

void observe_status(Observer *o) {
        _cleanup_(reports_done) Reports reports = {};

        /* The lookup has also searched the status files. */
        if (!o->name[0] && o->facts.definition == LOOKUP_NOT_FOUND)
                o->facts.status.exists = PRESENCE_NO;
        if (!o->name[0] || reports_read(o->libvirt, o->name, READ_STATUS, &reports) < 0)
                return;
        const ReportedDomain *reported = reports_find(&reports, o->uuid);
        /* Without a status there is no report, and only the lookup has told of a destroy or clean-up. */
        const DomainReport none = { .is_being_destroyed =
                                            o->reported && o->reported->report.is_being_destroyed };
        take_status(o, reported ? &reported->report : &none, reports.can_signal);
}

void observe_image_file(Observer *o) {
        _cleanup_(reports_done) Reports reports = {};

        if (!o->name[0] || reports_read(o->libvirt, o->name, READ_IMAGES, &reports) < 0)
                return;
        const ReportedDomain *reported = reports_find(&reports, o->uuid);
        o->facts.image_file = reported ? reported->report.image : PRESENCE_UNKNOWN;
}

/* The domain was deleted and defined again, and has not run since. For an undefined one, the log may show its successor instead. */
static bool is_log_of_namesake(const Observer *o, const char *logged_uuid) {
        bool is_defined = o->facts.libvirt.lookup == LOOKUP_FOUND || o->facts.definition == LOOKUP_FOUND;

        return is_defined && wire_is_uuid(logged_uuid) && !uuid_equal(logged_uuid, o->uuid);
}

void observe_log(Observer *o) {
        ChangeRequest request = { .kind = CHANGE_READ_LOG };

        COPY_STRING(request.uri, o->name);
        job_trace(o->job, "Waiting for fenced-change to read the log of the domain.");
        const ChangeReply reply = libvirt_ask_helper(o->libvirt, &request, NULL);
        uint32_t end = reply.log.end;
        uint64_t mark = reply.log.mark;
        if (reply.error != 0 || end >= _LOG_END_MAX || !IS_TEXT(reply.log.uuid) || !o->name[0])
                return;
        /* A namesake that is known to have left may still be the guest that a request means. */
        if (end != LOG_END_DEPARTED && is_log_of_namesake(o, reply.log.uuid))
                end = LOG_END_HERE;
        o->facts.log = (LogFacts){ .end = (uint8_t) end,
                .is_accounted = end > LOG_END_HERE && mark > 0 &&
                                (mark == log_mark_read(DIR_WATCHED, o->uuid) ||
                                        mark == log_mark_read(DIR_KILLED, o->uuid)),
                .mark = mark };
}
