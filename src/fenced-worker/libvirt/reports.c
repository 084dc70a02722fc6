/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/reports.h"

#include "basic/file-io.h"
#include "protocol/wire.h"

#include <stdio.h>

enum { REPORTS_SIZE_MAX = 256 * 1024 * 1024 };

void reports_done(Reports *domains) {
        free(domains->buffer);
        free(domains->list);
        *domains = (Reports){};
}

#define IS_TERMINATED(field) memchr(field, '\0', sizeof(field))

static bool report_is_valid(const DomainReport *report) {
        return IS_TERMINATED(report->name) && IS_TERMINATED(report->uuid) && IS_TERMINATED(report->labels) &&
               wire_is_uuid(report->uuid) && report->activity < _ACTIVITY_MAX &&
               report->image < _PRESENCE_MAX && report->job < _STATUS_JOB_MAX;
}

static int parse_reports(Reports *domains, size_t size) {
        for (const char *p = domains->buffer, *end = p + size; p < end;) {
                ReportedDomain domain = { .xml = "" };

                if ((size_t) (end - p) < sizeof(domain.report) || domains->n >= WORKER_DOMAINS_MAX)
                        return -EBADMSG;
                memcpy(&domain.report, p, sizeof(domain.report));
                p += sizeof(domain.report);
                size_t xml_size = domain.report.xml_size;
                if (!report_is_valid(&domain.report) || xml_size > (size_t) (end - p) ||
                        (xml_size > 0 && p[xml_size - 1]))
                        return -EBADMSG;
                if (xml_size > 0)
                        domain.xml = p;
                p += xml_size;
                ReportedDomain *list = array_grow(domains->list, domains->n, sizeof(*list));
                if (!list)
                        return -ENOMEM;
                domains->list = list;
                list[domains->n++] = domain;
        }
        return 0;
}

int reports_read(Libvirt *libvirt, const char *target, ReadDepth depth, Reports *ret) {
        ChangeRequest request = { .kind = CHANGE_READ_FILES, .depth = depth };
        _cleanup_(reports_done) Reports domains = {};
        _cleanup_close_ int fd = -1;

        COPY_STRING(request.uri, target);
        trace_log(libvirt->trace, "Waiting for fenced-change to read libvirt's files.");
        ChangeReply reply = libvirt_ask_helper(libvirt, &request, &fd);
        if (reply.error != 0 || fd < 0) {
                trace_log(libvirt->trace, "The files are of no use: %s.", reply.message);
                return -ENOTCONN;
        }
        ssize_t size = read_all_alloc(fd, REPORTS_SIZE_MAX, &domains.buffer);
        if (size < 0 || parse_reports(&domains, (size_t) size) < 0)
                return -ENOTCONN;
        domains.can_signal = reply.detail != CHANGE_CANNOT_SIGNAL;
        *ret = TAKE(domains, (Reports){});
        return 0;
}

const ReportedDomain *reports_find(const Reports *domains, const char *uuid) {
        for (size_t i = 0; i < domains->n; i++)
                if (uuid_equal(domains->list[i].report.uuid, uuid))
                        return &domains->list[i];
        return NULL;
}
