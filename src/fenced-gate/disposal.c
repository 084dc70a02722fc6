/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disposal.h"

#include "basic/log.h"
#include "basic/xml.h"
#include "qemu/domain-files.h"
#include "qemu/procfs.h"

#include <limits.h>

#define SNAPSHOT_DIR "/var/lib/libvirt/qemu/snapshot"
#define POLL_USEC    (5 * USEC_PER_MSEC)

static void snapshot_freep(virDomainSnapshotPtr *snapshot) {
        if (*snapshot)
                (void) virDomainSnapshotFree(*snapshot);
}

/* CLOCK_REALTIME, rounded down to a second. UINT64_MAX if it is unknown. */
static uint64_t creation_time(virDomainSnapshotPtr snapshot) {
        _cleanup_free_ char *xml = virDomainSnapshotGetXMLDesc(snapshot, 0);
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml ? xml_parse(xml, strlen(xml)) : NULL;
        _cleanup_(xmlFreep) xmlChar *seconds =
                doc ? xmlNodeGetContent(xml_child(xmlDocGetRootElement(doc), "creationTime")) : NULL;

        return seconds ? strtoull((const char *) seconds, NULL, 10) * USEC_PER_SEC : UINT64_MAX;
}

/* A revert rewrites the definition, and the file of the snapshot, which becomes the current one. So does the creation of an external snapshot,
 * but that one is new. */
bool disposal_finds_revert(virConnectPtr connection, const HeldStart *held) {
        char directory[PATH_MAX];

        if (held->kind != HELD_RESTART || !stored_definition_has_changed(held->name, held->accepted_usec))
                return false;
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, held->uuid);
        _cleanup_(snapshot_freep) virDomainSnapshotPtr current =
                domain ? virDomainSnapshotCurrent(domain, 0) : NULL;
        if (!current || creation_time(current) > held->accepted_usec)
                return false;
        (void) snprintf(directory, sizeof(directory), SNAPSHOT_DIR "/%s", held->name);
        uint64_t written_usec = domain_file_time(directory, virDomainSnapshotGetName(current));
        return written_usec >= held->accepted_usec && written_usec != UINT64_MAX;
}

/* Spares a later instance. */
static bool destroy_if_transient(virConnectPtr connection, const HeldStart *held, int pidfd) {
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, held->uuid);

        if (!domain || virDomainIsPersistent(domain) != 0 || process_exits_within(pidfd, 0))
                return false;
        log_notice("Domain %s was undefined during its restart. Destroying it.", held->name);
        if (virDomainDestroy(domain) >= 0)
                return true;
        log_warning("Failed to destroy domain %s: %s", held->name, virGetLastErrorMessage());
        return false;
}

InstanceFate disposal_watch(
        virConnectPtr connection, const HeldStart *held, int pidfd, bool was_defined, uint64_t usec) {
        uint64_t end_usec = now_monotonic() + usec;

        if (held->kind != HELD_RESTART || !was_defined)
                return process_exits_within(pidfd, usec) ? FATE_EXITED : FATE_RUNS;
        while (domain_file_time(LIBVIRT_DEFINITION_DIR, held->name) != 0) {
                if (now_monotonic() >= end_usec)
                        return FATE_RUNS;
                if (process_exits_within(pidfd, POLL_USEC))
                        return FATE_EXITED;
        }
        if (destroy_if_transient(connection, held, pidfd))
                return FATE_DELETED;
        return process_exits_within(pidfd, 0) ? FATE_EXITED : FATE_RUNS;
}
