/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks up a domain and maps its libvirt state to a power state. */

#include "basic/names.h"
#include "libvirt/backend.h"
#include "libvirt/call-limit.h"
#include "qemu/labels-xml.h"

int libvirt_lookup(Libvirt *libvirt, Job *job, virDomainPtr (*lookup)(virConnectPtr, const char *),
        const char *text, virDomainPtr *ret) {
        virDomainPtr domain = lookup(libvirt->connection, text);

        if (!domain && libvirt_error_code() == VIR_ERR_NO_DOMAIN)
                return 0;
        if (!domain)
                return libvirt_fail(libvirt, job, "Cannot look up the domain");
        *ret = domain;
        return 1;
}

int libvirt_lookup_target(Libvirt *libvirt, Job *job, virDomainPtr *ret) {
        return libvirt_lookup(libvirt, job, virDomainLookupByUUIDString, job->input.request.uuid, ret);
}

int libvirt_list_domains(Libvirt *libvirt, Job *job, unsigned flags) {
        libvirt->listed.n = virConnectListAllDomains(libvirt->connection, &libvirt->listed.domains, flags);
        return libvirt->listed.n < 0 ? libvirt_fail(libvirt, job, "Cannot list the domains") : 0;
}

void domain_list_done(DomainList *list) {
        for (int i = 0; i < list->n; i++)
                (void) virDomainFree(list->domains[i]);
        free(list->domains);
        *list = (DomainList){};
}

/* In every state but "shut off" a process exists, or may exist. */
static PowerState power_of(virDomainPtr domain, int state, int reason) {
        int active;

        switch (state) {
        case VIR_DOMAIN_SHUTOFF:
                return reason == VIR_DOMAIN_SHUTOFF_MIGRATED ? POWER_NOT_HERE : POWER_OFF;
        case VIR_DOMAIN_NOSTATE:
        case VIR_DOMAIN_CRASHED: /* some drivers keep a process for the post-mortem */
                active = virDomainIsActive(domain);
                return active == 0 ? POWER_OFF : active == 1 ? POWER_ON : POWER_UNKNOWN;
        default:
                return POWER_ON;
        }
}

void libvirt_labels(const Job *job, virDomainPtr domain, char ret[static WORKER_LABELS_SIZE]) {
        static_assert((int) WORKER_LABELS_SIZE == LABELS_SIZE, "see labels.h");

        labels_set_flaw(ret, LABELS_UNREAD);
        if (!(job->input.flags & WORKER_JOB_LABELS))
                return;
        call_limit_renew(); /* a list has many of these */
        _cleanup_free_ char *xml = virDomainGetMetadata(
                domain, VIR_DOMAIN_METADATA_ELEMENT, METADATA_URI, VIR_DOMAIN_AFFECT_CURRENT);
        if (xml)
                labels_from_metadata(xml, ret);
        else if (libvirt_error_code() == VIR_ERR_NO_DOMAIN_METADATA)
                memset(ret, 0, WORKER_LABELS_SIZE);
}

int libvirt_describe(Libvirt *libvirt, Job *job, virDomainPtr domain, int *ret_reason) {
        const char *name = virDomainGetName(domain);
        int state, reason;
        char uuid[VIR_UUID_STRING_BUFLEN];

        if (!name || strlen(name) >= sizeof(job->result.name) || virDomainGetUUIDString(domain, uuid) < 0)
                return job_fail_errno(job, -EIO, "The domain's name is too long");
        if (virDomainGetState(domain, &state, &reason, 0) < 0) {
                bool gone = libvirt_error_code() == VIR_ERR_NO_DOMAIN;
                int r = libvirt_fail(libvirt, job, "Cannot get the domain's state");

                return r == -EIO && gone ? -ENOENT : r;
        }
        COPY_STRING(job->result.name, name);
        COPY_STRING(job->result.uuid, uuid);
        libvirt_labels(job, domain, job->result.labels);
        job->result.state = (uint32_t) state;
        job->result.power = (uint32_t) power_of(domain, state, reason);
        if (job->result.power == POWER_UNKNOWN)
                job_set_message(job, "libvirt cannot tell whether the domain is running");
        if (job->result.power == POWER_NOT_HERE)
                job_set_message(job, MIGRATED_AWAY);
        if (ret_reason)
                *ret_reason = reason;
        return 0;
}

int libvirt_fail_found(Job *job, QemuFound found, pid_t pid) {
        switch (found) {
        case QEMU_RUNNING:
                return job_fail(job, "libvirt says shut off, but QEMU process %d still exists", (int) pid);
        case QEMU_EXITING:
                return job_fail(job,
                        "libvirt says shut off, but QEMU process %d is still exiting and may belong to the domain",
                        (int) pid);
        default:
                return job_fail(job, "libvirt says shut off, but checking for a QEMU process failed: %s",
                        strerror(errno));
        }
}

/* Shows a hung monitor command, but not a job that waits for something else. */
static bool monitor_is_stuck(virDomainPtr domain) {
        virDomainControlInfo info = {};

        return virDomainGetControlInfo(domain, &info, 0) >= 0 && info.state == VIR_DOMAIN_CONTROL_OCCUPIED &&
               info.stateTime * USEC_PER_MSEC >= KILL_BUDGET_USEC;
}

char *libvirt_xml_unless_stuck(Libvirt *libvirt, virDomainPtr domain, unsigned flags, bool *ret_stuck) {
        TimedCall *query = NULL;

        if (libvirt->version < VERSION_XML_NEEDS_JOB || virDomainGetID(domain) == (unsigned) -1)
                return virDomainGetXMLDesc(domain, flags);
        if (!monitor_is_stuck(domain))
                query = timed_call_get_xml(&(LibvirtCall){
                        .domain = domain, .flags = flags, .read_only = libvirt->is_read_only });
        LibvirtCall *answer = timed_call_wait(query, now_monotonic() + KILL_BUDGET_USEC);
        char *xml = answer ? TAKE(answer->xml, NULL) : NULL;
        if (!answer && ret_stuck)
                *ret_stuck = true;
        libvirt_abandon(libvirt, query);
        return xml;
}

QemuDomain libvirt_qemu_domain(const Job *job) {
        return qemu_domain(job->result.name, job->result.uuid);
}
