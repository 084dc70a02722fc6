/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/lookup.h"

#include "basic/names.h"
#include "libvirt/call-limit.h"
#include "libvirt/silence.h"
#include "qemu/labels-xml.h"

int libvirt_lookup(Libvirt *libvirt, Job *job, virDomainPtr (*lookup)(virConnectPtr, const char *),
        const char *text, virDomainPtr *ret) {
        silence_await_hook(libvirt, text);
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
        silence_await_hook(libvirt, "");
        libvirt->listed.n = virConnectListAllDomains(libvirt->connection, &libvirt->listed.domains, flags);
        return libvirt->listed.n < 0 ? libvirt_fail(libvirt, job, "Cannot list the domains") : 0;
}

void domain_list_done(DomainList *list) {
        for (int i = 0; i < list->n; i++)
                (void) virDomainFree(list->domains[i]);
        free(list->domains);
        *list = (DomainList){};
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
