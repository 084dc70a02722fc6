/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What the handlers know about a domain while libvirt does not answer. */

#include "basic/file-io.h"
#include "basic/marker.h"
#include "gate/start-lock.h"
#include "libvirt/backend.h"
#include "protocol/wire.h"
#include "qemu/hook-state.h"
#include "qemu/labels-xml.h"

#include <stdio.h>

enum { REPORTS_SIZE_MAX = 256 * 1024 * 1024 };

void direct_domains_done(DirectDomains *domains) {
        free(domains->buffer);
        free(domains->list);
        *domains = (DirectDomains){};
}

#define IS_TERMINATED(field) memchr(field, '\0', sizeof(field))

static bool report_is_valid(const DomainReport *report) {
        return IS_TERMINATED(report->name) && IS_TERMINATED(report->uuid) && IS_TERMINATED(report->labels) &&
               wire_is_uuid(report->uuid) && report->activity < _ACTIVITY_MAX &&
               report->image < _PRESENCE_MAX;
}

static int parse_reports(DirectDomains *domains, size_t size) {
        for (const char *p = domains->buffer, *end = p + size; p < end;) {
                DirectDomain domain = { .xml = "" };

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
                DirectDomain *list = array_grow(domains->list, domains->n, sizeof(*list));
                if (!list)
                        return -ENOMEM;
                domains->list = list;
                list[domains->n++] = domain;
        }
        return 0;
}

int direct_read(Libvirt *libvirt, const char *target, ReadDepth depth, DirectDomains *ret) {
        ChangeRequest request = { .kind = CHANGE_READ_FILES, .depth = depth };
        _cleanup_(direct_domains_done) DirectDomains domains = {};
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
        domains.can_signal = !streq(reply.message, CHANGE_CANNOT_SIGNAL);
        *ret = TAKE(domains, (DirectDomains){});
        return 0;
}

const DirectDomain *direct_find(const DirectDomains *domains, const char *uuid) {
        for (size_t i = 0; i < domains->n; i++)
                if (uuid_equal(domains->list[i].report.uuid, uuid))
                        return &domains->list[i];
        return NULL;
}

int direct_refuse(Job *job, const char *why) {
        job_set_result(job, WORKER_UNREACHABLE,
                "libvirt does not answer, and is needed for this domain: %s. Check libvirtd or virtqemud",
                why);
        return -ENOTCONN;
}

int direct_check_start(const Libvirt *libvirt, Job *job, const QemuDomain *qemu, bool is_cleaned_up) {
        char file[sizeof(HOOK_JOB_PREFIX) + WORKER_UUID_SIZE];

        (void) snprintf(file, sizeof(file), HOOK_JOB_PREFIX "%.36s", qemu->uuid);
        /* The site's hooks may run before ours. */
        if (qemu_hook_precedes_start(qemu) || marker_time(HOOK_RUN_DIR, file) != 0 ||
                start_lease_read(GATE_LEASE_DIR, qemu->uuid).is_held)
                return direct_refuse(job, activity_describe(ACTIVITY_START));
        if (is_cleaned_up && !silence_is_total(libvirt))
                return direct_refuse(job, "libvirt is busy with it, and may be starting it");
        return 0;
}

int direct_describe(const Libvirt *libvirt, Job *job, const DirectDomain *domain) {
        const DomainReport *report = &domain->report;
        const QemuDomain qemu = qemu_domain(report->name, report->uuid);
        pid_t pid = 0;

        COPY_STRING(job->result.name, report->name);
        COPY_STRING(job->result.uuid, report->uuid);
        COPY_STRING(job->result.labels, report->labels);
        if (!(job->input.flags & WORKER_JOB_LABELS))
                labels_set_flaw(job->result.labels, LABELS_UNREAD);
        /* The process table blocks on the command line of any hung process. */
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &pid);
        QemuFound found = pidfd >= 0 && pid == report->pid ? QEMU_RUNNING : qemu_find(&qemu, &pid);
        if (found == QEMU_RUNNING) {
                job->result.power = POWER_ON;
                job->result.state = report->has_status ? report->state : VIR_DOMAIN_NOSTATE;
                return 0;
        }
        if (found != QEMU_NONE)
                return direct_refuse(job, found == QEMU_EXITING ? "a QEMU is still exiting"
                                                                : "the process table cannot be read");
        if (report->has_status && report->activity != ACTIVITY_QUIET)
                return direct_refuse(job, activity_describe((Activity) report->activity));
        if (direct_check_start(libvirt, job, &qemu, !report->has_status && !report->is_being_destroyed) < 0)
                return -ENOTCONN;
        if (!report->has_status && report->departure == PRESENCE_UNKNOWN &&
                hook_report_read(HOOK_REPORT_PATH).state != HOOK_ACTIVE)
                return direct_refuse(job, "neither its log nor our hook rules out a migration");
        job->result.power = report->departure == PRESENCE_YES ? POWER_NOT_HERE : POWER_OFF;
        job->result.state = VIR_DOMAIN_SHUTOFF;
        if (job->result.power == POWER_NOT_HERE)
                job_set_message(job, MIGRATED_AWAY);
        return 0;
}

int direct_check_image(Job *job, const DirectDomain *domain) {
        if (domain->report.image == PRESENCE_YES)
                return direct_refuse(job, "it has a managed save image");
        if (domain->report.image != PRESENCE_NO && hook_report_read(HOOK_REPORT_PATH).state != HOOK_ACTIVE)
                return direct_refuse(
                        job, "it may have a managed save image, and libvirt does not call our hook");
        return 0;
}
