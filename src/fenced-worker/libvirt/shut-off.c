/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Decides whether a domain that is shut off here may have migrated to, or been started on, another host. */

#include "basic/file-io.h"
#include "basic/names.h"
#include "libvirt/backend.h"
#include "qemu/hook-state.h"
#include "qemu/procfs.h"
#include "storage/storage.h"

#include <dirent.h>
#include <stdio.h>

/* Paths only mean something if libvirt and we see the same files. */
static bool is_this_host(const Libvirt *libvirt) {
        const char *authority = strstr(libvirt->uri, "://");

        return authority && authority[3] == '/';
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        const Libvirt *libvirt = userdata;
        virStoragePoolPtr storage_pool =
                libvirt->connection ? virStoragePoolLookupByName(libvirt->connection, pool) : NULL;
        virStorageVolPtr storage_volume =
                storage_pool ? virStorageVolLookupByName(storage_pool, volume) : NULL;
        char *path = storage_volume ? virStorageVolGetPath(storage_volume) : NULL;

        if (storage_volume)
                (void) virStorageVolFree(storage_volume);
        if (storage_pool)
                (void) virStoragePoolFree(storage_pool);
        return path;
}

static bool has_local_storage(const Libvirt *libvirt, const char *xml, char why[static STORAGE_WHY_SIZE]) {
        const StorageHost host = { .root = "", .find_volume = find_volume, .userdata = (void *) libvirt };
        bool here = is_this_host(libvirt);

        (void) snprintf(why, STORAGE_WHY_SIZE, "%s",
                here ? "libvirt did not report its disks" : "its disks are on another host");
        return here && xml && storage_is_local(xml, &host, why);
}

/* A domain that is not running, as libvirt or its files show it. */
typedef struct Stopped {
        virDomainPtr domain;
        const char *xml; /* without `domain` */
        uint64_t
                killed_usec; /* if the hook has yet to see the end of an instance that we have killed (CLOCK_BOOTTIME) */
} Stopped;

static bool is_local_domain(
        const Libvirt *libvirt, const Stopped *stopped, char why[static STORAGE_WHY_SIZE]) {
        _cleanup_free_ char *xml = stopped->domain && is_this_host(libvirt)
                                           ? virDomainGetXMLDesc(stopped->domain, VIR_DOMAIN_XML_INACTIVE)
                                           : NULL;

        return has_local_storage(libvirt, xml ?: stopped->xml, why);
}

/* If corosync is running, a host cluster probably migrates and starts the guests. */
static bool corosync_runs(void) {
        _cleanup_(closedirp) DIR *dir = opendir(PROC_DIR);
        ProcessStat stat;
        pid_t pid = 0;

        while (dir && process_next(dir, &pid) > 0)
                if (process_stat(dirfd(dir), pid, &stat) >= 0 && streq(stat.comm, "corosync"))
                        return true;
        return !dir;
}

static bool stopped_here_recently(const Job *job, MigrationState state, uint64_t stopped_usec) {
        uint64_t within_usec = job->input.ended_here_usec;

        return state == MIGRATION_STOPPED_HERE && within_usec > 0 &&
               stopped_usec + within_usec >= now_boottime() && !corosync_runs();
}

MigrationState libvirt_migration_state(const Libvirt *libvirt, const char *uuid, uint64_t *ret_usec) {
        MigrationState state = MIGRATION_UNKNOWN;

        *ret_usec = 0;
        if (libvirt->proof_method == PROOF_BY_PIDFD)
                state = migration_state_read(&marker_paths, uuid, ret_usec);
        if (state == MIGRATION_OTHER_HOST && stale_marker_is_recorded(STALE_MARKER_DIR, &marker_paths, uuid))
                state = *ret_usec > 0 ? MIGRATION_STOPPED_HERE : MIGRATION_UNKNOWN;
        return state;
}

bool libvirt_has_migrated_away(const Libvirt *libvirt, const char *uuid) {
        MigrationState state = libvirt_migration_state(libvirt, uuid, &(uint64_t){ 0 });

        return state == MIGRATION_OTHER_HOST || state == MIGRATION_SPLIT_BRAIN;
}

bool libvirt_may_run_outside(const Libvirt *libvirt, Job *job, const char *uuid) {
        if (!(job->input.flags & WORKER_JOB_HAS_PEERS) || !libvirt_has_migrated_away(libvirt, uuid) ||
                !migration_state_is_unaccounted(&marker_paths, uuid))
                return false;
        job_set_message(job,
                "It has migrated away, and no connected host has reported its arrival. If it runs nowhere, run on its last host: rm " HOOK_STATE_DIR
                "/%s",
                uuid);
        return true;
}

static void check_stopped(
        Libvirt *libvirt, Job *job, const Stopped *stopped, bool to_start, const IntentRecord *intent) {
        char why[STORAGE_WHY_SIZE];
        uint64_t stopped_usec;
        MigrationState state = libvirt_migration_state(libvirt, job->result.uuid, &stopped_usec);

        if (state == MIGRATION_UNKNOWN && stopped->killed_usec > 0) {
                state = MIGRATION_STOPPED_HERE;
                stopped_usec = stopped->killed_usec;
        }
        if (state == MIGRATION_OTHER_HOST || state == MIGRATION_SPLIT_BRAIN) {
                job->result.power = POWER_NOT_HERE;
                job->result.migration = WORKER_MIGRATION_RECENT;
                job_set_message(job,
                        "Migrated to another host and may be running there. If it is not, start it here with virsh");
        } else if (job->input.flags & WORKER_JOB_ONLY_HOST || is_local_domain(libvirt, stopped, why) ||
                   (!to_start && stopped_here_recently(job, state, stopped_usec)))
                job->result.power = POWER_OFF;
        else if (intent && !(job->input.flags & WORKER_JOB_HAS_PEERS) &&
                 intent_was_killed(intent, libvirt->uri)) {
                /* A host with peers asks them instead. */
                job->result.power = POWER_OFF;
                job->result.result = WORKER_ALREADY_FENCED;
        } else {
                job->result.power = POWER_NOT_HERE;
                job_set_message(job,
                        "Shut off here, but may run on another host: %s. If no other host runs it, set OnlyHost=yes "
                        "(fence-virt.conf(5))",
                        why);
        }
}

void libvirt_check_shut_off(
        Libvirt *libvirt, Job *job, virDomainPtr domain, bool to_start, const IntentRecord *intent) {
        check_stopped(libvirt, job, &(Stopped){ domain }, to_start, intent);
}

void direct_check_shut_off(
        Libvirt *libvirt, Job *job, const DirectDomain *domain, const IntentRecord *intent) {
        Stopped stopped = { .xml = domain->xml };
        IntentRecord last;

        intent_log_peek(INTENT_LOG_DIR, domain->report.uuid, &last);
        if (domain->report.has_status && last.run.pid == domain->report.pid && !last.started &&
                last.dead_usec > last.run.started_usec &&
                hook_report_read(HOOK_REPORT_PATH).state == HOOK_ACTIVE)
                stopped.killed_usec = last.dead_usec;
        check_stopped(libvirt, job, &stopped, false, intent);
}

bool libvirt_definition_is_shared(const Libvirt *libvirt, const char *xml) {
        char why[STORAGE_WHY_SIZE];

        return !has_local_storage(libvirt, xml, why);
}

bool libvirt_is_shared(Libvirt *libvirt, virDomainPtr domain) {
        _cleanup_free_ char *xml = is_this_host(libvirt) ? libvirt_xml_unless_stuck(libvirt, domain,
                                                                   VIR_DOMAIN_XML_INACTIVE, NULL)
                                                         : NULL;

        return libvirt_definition_is_shared(libvirt, xml);
}
