/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Decides whether a domain that is shut off here may have migrated to, or been started on, another host. */

#include "file-io.h"
#include "libvirt-backend.h"
#include "migration-state.h"
#include "names.h"
#include "procfs.h"
#include "storage/storage.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

/* Paths only mean something if libvirt and we see the same files. */
static bool is_this_host(const Libvirt *l) {
        const char *authority = strstr(l->uri, "://");

        return authority && authority[3] == '/';
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        const Libvirt *l = userdata;
        virStoragePoolPtr p = virStoragePoolLookupByName(l->connection, pool);
        virStorageVolPtr v = p ? virStorageVolLookupByName(p, volume) : NULL;
        char *path = v ? virStorageVolGetPath(v) : NULL;

        if (v)
                (void) virStorageVolFree(v);
        if (p)
                (void) virStoragePoolFree(p);
        return path;
}

static bool has_local_storage(const Libvirt *l, const char *xml, char why[static STORAGE_WHY_SIZE]) {
        const StorageHost host = { .root = "", .find_volume = find_volume, .userdata = (void *) l };
        bool here = is_this_host(l);

        (void) snprintf(why, STORAGE_WHY_SIZE, "%s",
                here ? "libvirt did not report its disks" : "its disks are on another host");
        return here && xml && storage_is_local(xml, &host, why);
}

static bool is_local_domain(const Libvirt *l, virDomainPtr d, char why[static STORAGE_WHY_SIZE]) {
        _cleanup_free_ char *xml = is_this_host(l) ? virDomainGetXMLDesc(d, VIR_DOMAIN_XML_INACTIVE) : NULL;

        return has_local_storage(l, xml, why);
}

/* If corosync is running, a host cluster probably migrates and starts the guests. */
static bool corosync_runs(void) {
        _cleanup_(closedirp) DIR *dir = opendir(PROC_DIR);
        ProcessStat stat;
        pid_t pid = 0;

        while (dir && process_next(dir, &pid) > 0)
                if (process_stat(dirfd(dir), pid, &stat) >= 0 && strcmp(stat.comm, "corosync") == 0)
                        return true;
        return !dir;
}

static bool stopped_here_recently(const Job *j, MigrationState w, uint64_t when_usec) {
        uint64_t within = j->request.ended_here_usec;

        return w == MIGRATION_STOPPED_HERE && within > 0 && when_usec + within >= now_boottime() &&
               !corosync_runs();
}

MigrationState libvirt_migration_state(const Libvirt *l, const char *uuid, uint64_t *ret_usec) {
        MigrationState w = MIGRATION_UNKNOWN;

        *ret_usec = 0;
        if (l->proof_method == PROOF_BY_PIDFD)
                w = migration_state_read(&marker_paths, uuid, ret_usec);
        if (w == MIGRATION_OTHER_HOST && stale_marker_is_recorded(STALE_MARKER_DIR, &marker_paths, uuid))
                w = *ret_usec > 0 ? MIGRATION_STOPPED_HERE : MIGRATION_UNKNOWN;
        return w;
}

bool libvirt_has_migrated_away(const Libvirt *l, const char *uuid) {
        MigrationState w = libvirt_migration_state(l, uuid, &(uint64_t){ 0 });

        return w == MIGRATION_OTHER_HOST || w == MIGRATION_SPLIT_BRAIN;
}

void libvirt_check_shut_off(Libvirt *l, Job *j, virDomainPtr d, bool to_start, const IntentRecord *intent) {
        char why[STORAGE_WHY_SIZE];
        uint64_t when;
        MigrationState w = libvirt_migration_state(l, j->result.uuid, &when);

        if (w == MIGRATION_OTHER_HOST || w == MIGRATION_SPLIT_BRAIN) {
                j->result.power = POWER_NOT_HERE;
                j->result.migration = WORKER_MIGRATION_RECENT;
                job_set_message(j,
                        "Migrated to another host and may be running there. If it is not, start it here with virsh");
        } else if (j->request.flags & WORKER_JOB_ONLY_HOST || is_local_domain(l, d, why) ||
                   (!to_start && stopped_here_recently(j, w, when)))
                j->result.power = POWER_OFF;
        else if (intent && intent_was_killed(intent, l->uri)) {
                j->result.power = POWER_OFF;
                j->result.result = WORKER_ALREADY_FENCED;
        } else {
                j->result.power = POWER_NOT_HERE;
                job_set_message(j,
                        "Shut off here, but may run on another host: %s. If no other host runs it, set OnlyHost=yes "
                        "(fence-virt.conf(5))",
                        why);
        }
}

bool libvirt_definition_is_shared(const Libvirt *l, const char *xml) {
        char why[STORAGE_WHY_SIZE];

        return !has_local_storage(l, xml, why);
}

bool libvirt_is_shared(Libvirt *l, virDomainPtr d) {
        _cleanup_free_ char *xml =
                is_this_host(l) ? libvirt_xml_unless_stuck(l, d, VIR_DOMAIN_XML_INACTIVE, NULL) : NULL;

        return libvirt_definition_is_shared(l, xml);
}
