/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Maps bridge ports to domains. */

#include "domain-xml.h"
#include "libvirt-backend.h"

#include <stdio.h>
#include <string.h>

static bool same_text(const char *value, void *userdata) {
        return strcmp(value, userdata) == 0;
}

static bool has_port(const char *xml, const WorkerJob *what) {
        return domain_xml_any_port(xml, same_text, (void *) what->target);
}

/* The record array grows in steps of this size. */
enum { STEP = 64 };

static void add_record(Job *j, const WorkerRecord *record) {
        size_t n = j->result.n_records;

        if (n >= WORKER_RECORDS_MAX)
                return;
        if (n % STEP == 0) {
                WorkerRecord *larger = realloc(j->records, (n + STEP) * sizeof(*larger));

                if (!larger)
                        return;
                j->records = larger;
        }
        j->records[j->result.n_records++] = *record;
}

static bool is_clean(virNWFilterBindingPtr b) {
        _cleanup_free_ char *xml = virNWFilterBindingGetXMLDesc(b, 0);

        return xml && filter_xml_is_clean(xml);
}

/* Lists the ports whose active nwfilter prevents address spoofing. Does not block on any domain. If libvirt cannot tell
 * (virtqemud lacks the call), no port is listed. */
static void list_clean_ports(Libvirt *l, Job *j) {
        virNWFilterBindingPtr *list = NULL;
        int n = virConnectListAllNWFilterBindings(l->connection, &list, 0);

        for (int i = 0; i < n; i++) {
                const char *port = virNWFilterBindingGetPortDev(list[i]);
                WorkerRecord record = {};

                if (port && strlen(port) < sizeof(record.port) && is_clean(list[i])) {
                        (void) snprintf(record.port, sizeof(record.port), "%s", port);
                        add_record(j, &record);
                }
                (void) virNWFilterBindingFree(list[i]);
        }
        free(list);
}

static bool is_listed(const Job *j, size_t n, const char *port) {
        for (size_t i = 0; i < n; i++)
                if (strcmp(j->records[i].port, port) == 0)
                        return true;
        return false;
}

int libvirt_identify_port(Libvirt *l, Job *j) {
        _cleanup_domain_ virDomainPtr d = NULL;

        if (l->proof_method != PROOF_BY_PIDFD)
                return libvirt_refuse(j, "only a domain of qemu:///system can be identified by its port");
        int r = libvirt_find(l, j, has_port, &d);
        if (r == 0)
                return libvirt_refuse(
                        j, "LocalGuestsOnly=yes, and no running domain has its port on the bridge");
        if (r > 0)
                r = libvirt_check_running(l, j, d);
        if (r <= 0)
                return r;
        list_clean_ports(l, j);
        if (!is_listed(j, j->result.n_records, j->request.target))
                j->result.n_records = 0;
        j->result.result = WORKER_FOUND;
        return 0;
}

typedef struct Listing {
        Job *job;
        virDomainPtr domain;
        size_t n_clean;
} Listing;

static bool add_port(const char *port, void *userdata) {
        Listing *l = userdata;
        const char *name = virDomainGetName(l->domain);
        WorkerRecord r = { .state = is_listed(l->job, l->n_clean, port) };

        if (!name || strlen(name) >= sizeof(r.name) || strlen(port) >= sizeof(r.port) ||
                virDomainGetUUIDString(l->domain, r.uuid) < 0)
                return false;
        (void) snprintf(r.name, sizeof(r.name), "%s", name);
        (void) snprintf(r.port, sizeof(r.port), "%s", port);
        add_record(l->job, &r);
        return false;
}

/* Only this host's QEMU domains have ports on its bridges. */
int libvirt_list_ports(Libvirt *l, Job *j) {
        Listing listing = { .job = j };

        if (l->proof_method == PROOF_BY_PIDFD) {
                l->n_listed =
                        virConnectListAllDomains(l->connection, &l->listed, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
                if (l->n_listed < 0)
                        return libvirt_fail(l, j, "Cannot list the domains");
                list_clean_ports(l, j);
        }
        listing.n_clean = j->result.n_records;
        for (int i = 0; i < l->n_listed; i++) {
                _cleanup_free_ char *xml = libvirt_xml_unless_stuck(l, l->listed[i], 0, NULL);

                listing.domain = l->listed[i];
                if (xml)
                        (void) domain_xml_any_port(xml, add_port, &listing);
        }
        j->result.n_records -= (uint32_t) listing.n_clean;
        if (listing.n_clean > 0)
                memmove(j->records, j->records + listing.n_clean, j->result.n_records * sizeof(*j->records));
        j->result.result = WORKER_OK;
        return 0;
}
