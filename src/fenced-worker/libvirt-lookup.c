/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks up a domain and maps its libvirt state to a power state. */

#include "labels-xml.h"
#include "libvirt-backend.h"
#include "names.h"
#include "qemu-process.h"

#include <stdio.h>
#include <string.h>

int libvirt_lookup(Libvirt *l, Job *j, virDomainPtr (*lookup)(virConnectPtr, const char *), const char *text,
        virDomainPtr *ret) {
        virDomainPtr d = lookup(l->connection, text);

        if (!d && libvirt_error_code() == VIR_ERR_NO_DOMAIN)
                return 0;
        if (!d)
                return libvirt_fail(l, j, "Cannot look up the domain");
        *ret = d;
        return 1;
}

int libvirt_lookup_target(Libvirt *l, Job *j, virDomainPtr *ret) {
        return libvirt_lookup(l, j, virDomainLookupByUUIDString, j->request.request.uuid, ret);
}

int libvirt_list_domains(Libvirt *l, Job *j, unsigned flags) {
        l->listed.n = virConnectListAllDomains(l->connection, &l->listed.domains, flags);
        return l->listed.n < 0 ? libvirt_fail(l, j, "Cannot list the domains") : 0;
}

void domain_list_done(DomainList *list) {
        for (int i = 0; i < list->n; i++)
                (void) virDomainFree(list->domains[i]);
        free(list->domains);
        *list = (DomainList){};
}

/* In every state but "shut off" a process exists, or may exist. */
static PowerState power_of(virDomainPtr d, int state, int reason) {
        int active;

        switch (state) {
        case VIR_DOMAIN_SHUTOFF:
                return reason == VIR_DOMAIN_SHUTOFF_MIGRATED ? POWER_NOT_HERE : POWER_OFF;
        case VIR_DOMAIN_NOSTATE:
        case VIR_DOMAIN_CRASHED: /* some drivers keep a process for the post-mortem */
                active = virDomainIsActive(d);
                return active == 0 ? POWER_OFF : active == 1 ? POWER_ON : POWER_UNKNOWN;
        default:
                return POWER_ON;
        }
}

void libvirt_labels(const Job *j, virDomainPtr d, char ret[static WORKER_LABELS_SIZE]) {
        static_assert((int) WORKER_LABELS_SIZE == LABELS_SIZE, "see labels.h");

        labels_set_flaw(ret, LABELS_UNREAD);
        if (!(j->request.flags & WORKER_JOB_LABELS))
                return;
        _cleanup_free_ char *xml = virDomainGetMetadata(
                d, VIR_DOMAIN_METADATA_ELEMENT, METADATA_URI, VIR_DOMAIN_AFFECT_CURRENT);
        if (xml)
                labels_from_metadata(xml, ret);
        else if (libvirt_error_code() == VIR_ERR_NO_DOMAIN_METADATA)
                memset(ret, 0, WORKER_LABELS_SIZE);
}

int libvirt_describe(Libvirt *l, Job *j, virDomainPtr d, int *ret_reason) {
        const char *name = virDomainGetName(d);
        int state, reason;
        char uuid[VIR_UUID_STRING_BUFLEN];

        if (!name || strlen(name) >= sizeof(j->result.name) || virDomainGetUUIDString(d, uuid) < 0)
                return job_fail_errno(j, -EIO, "The domain's name is too long");
        if (virDomainGetState(d, &state, &reason, 0) < 0) {
                bool gone = libvirt_error_code() == VIR_ERR_NO_DOMAIN;
                int r = libvirt_fail(l, j, "Cannot get the domain's state");

                return r == -EIO && gone ? -ENOENT : r;
        }
        (void) snprintf(j->result.name, sizeof(j->result.name), "%s", name);
        (void) snprintf(j->result.uuid, sizeof(j->result.uuid), "%s", uuid);
        libvirt_labels(j, d, j->result.labels);
        j->result.state = (uint32_t) state;
        j->result.power = (uint32_t) power_of(d, state, reason);
        if (j->result.power == POWER_UNKNOWN)
                job_set_message(j, "libvirt cannot tell whether the domain is running");
        if (j->result.power == POWER_NOT_HERE)
                job_set_message(j, "The domain has migrated to another host and may be running there");
        if (ret_reason)
                *ret_reason = reason;
        return 0;
}

int libvirt_fail_found(Job *j, QemuFound found, pid_t pid) {
        switch (found) {
        case QEMU_RUNNING:
                return job_fail(j, "libvirt says shut off, but QEMU process %d still exists", (int) pid);
        case QEMU_EXITING:
                return job_fail(j,
                        "libvirt says shut off, but QEMU process %d is still exiting and may belong to the domain",
                        (int) pid);
        default:
                return job_fail(j, "libvirt says shut off, but checking for a QEMU process failed: %s",
                        strerror(errno));
        }
}

/* Shows a hung monitor command, but not a job that waits for something else. */
static bool monitor_is_stuck(virDomainPtr d) {
        virDomainControlInfo info = {};

        return virDomainGetControlInfo(d, &info, 0) >= 0 && info.state == VIR_DOMAIN_CONTROL_OCCUPIED &&
               info.stateTime * USEC_PER_MSEC >= KILL_BUDGET_USEC;
}

char *libvirt_xml_unless_stuck(Libvirt *l, virDomainPtr d, unsigned flags, bool *ret_stuck) {
        TimedCall *query = NULL;

        if (l->version < VERSION_XML_NEEDS_JOB || virDomainGetID(d) == (unsigned) -1)
                return virDomainGetXMLDesc(d, flags);
        if (!monitor_is_stuck(d))
                query = timed_call_get_xml(
                        &(Call){ .domain = d, .flags = flags, .read_only = l->is_read_only });
        Call *answer = timed_call_wait(query, now_monotonic() + KILL_BUDGET_USEC);
        char *xml = answer ? TAKE(answer->xml, NULL) : NULL;
        if (!answer && ret_stuck)
                *ret_stuck = true;
        libvirt_abandon(l, query);
        return xml;
}

QemuDomain libvirt_qemu_domain(const Job *j) {
        return qemu_domain(j->result.name, j->result.uuid);
}
