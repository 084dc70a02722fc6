/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/interfaces.h"

#include "libvirt/domain-xml.h"
#include "libvirt/lookup.h"
#include "sources/records.h"

#include <stdio.h>

/* 0 if unknown. */
static uint64_t find_stop(Observer *o) {
        bool is_active = o->domain ? virDomainGetID(o->domain) != (unsigned) -1
                                   : o->reported && o->reported->report.has_status;
        ChangeRequest request = { .kind = CHANGE_READ_LOG };
        /* The hook and the log know of the stop only once libvirt has cleaned up. */
        uint64_t now = clock_usec(CLOCK_REALTIME),
                 stopped_usec = is_active ? intent_find_stop(o) : markers_find_stop(o);

        if (stopped_usec > 0)
                return now - (now_boottime() - stopped_usec);
        if (is_active)
                return now;
        COPY_STRING(request.uri, o->name);
        const ChangeReply reply = libvirt_ask_helper(o->libvirt, &request, NULL);
        return reply.error == 0 ? reply.log.stopped_usec : 0;
}

static void find_bridge(const Libvirt *libvirt, const char *name, char ret[static WORKER_PORT_SIZE]) {
        virNetworkPtr network =
                libvirt->connection ? virNetworkLookupByName(libvirt->connection, name) : NULL;
        _cleanup_free_ char *bridge = network ? virNetworkGetBridgeName(network) : NULL;

        if (network)
                (void) virNetworkFree(network);
        (void) snprintf(ret, WORKER_PORT_SIZE, "%s", bridge ?: "");
}

/* The caller frees it. */
static char *take_current_xml(Observer *o) {
        if (!o->domain)
                return NULL;
        if (o->stored_xml && virDomainGetID(o->domain) == (unsigned) -1)
                return TAKE(o->stored_xml, NULL);
        return libvirt_xml_unless_stuck(o->libvirt, o->domain, 0, NULL);
}

void observer_report_interfaces(Observer *o) {
        _cleanup_free_ char *xml = take_current_xml(o);
        DomainInterface interfaces[WORKER_MACS_MAX];
        size_t n = domain_xml_interfaces(xml ?: o->reported ? o->reported->xml : "", interfaces);
        Job *job = o->job;

        job->records = n > 0 ? calloc(n, sizeof(*job->records)) : NULL;
        if (!job->records)
                return;
        for (size_t i = 0; i < n; i++) {
                WorkerRecord *record = &job->records[i];

                COPY_STRING(record->uuid, o->uuid);
                COPY_STRING(record->port, interfaces[i].bridge);
                record->macs[0] = interfaces[i].mac;
                if (!record->port[0] && interfaces[i].network[0])
                        find_bridge(o->libvirt, interfaces[i].network, record->port);
        }
        job->result.n_records = (uint32_t) n;
        job->result.resolve.stopped_sec = (uint32_t) ((find_stop(o) + USEC_PER_SEC - 1) / USEC_PER_SEC);
}
