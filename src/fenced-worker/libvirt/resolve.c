/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Resolves a name or UUID to a domain and its verified power state. */

#include "basic/names.h"
#include "libvirt/backend.h"
#include "protocol/wire.h"

#include <stdio.h>
#include <sys/stat.h>

/* The requester takes "off" as permission to proceed, so libvirt's state is checked against the process table. */
static void verify_off(Libvirt *libvirt, Job *job) {
        QemuDomain qemu = libvirt_qemu_domain(job);
        QemuFound found = QEMU_NONE;
        pid_t pid = 0;

        if (job->result.power == POWER_OFF && libvirt->proof_method == PROOF_BY_PIDFD)
                found = qemu_find(&qemu, &pid);
        if (found == QEMU_NONE)
                return;
        job->result.power = found == QEMU_RUNNING ? POWER_ON : POWER_UNKNOWN;
        (void) libvirt_fail_found(job, found, pid);
}

/* If libvirtd dies while it prepares a start or a migration, the domain stays "paused" for ever, without a process. */
static void verify_paused(const Libvirt *libvirt, Job *job) {
        enum { PREPARE_SEC = 3 };
        const QemuDomain qemu = libvirt_qemu_domain(job);
        char status[sizeof(QEMU_PIDS_DIR "/.xml") + WORKER_NAME_SIZE];
        struct stat st;
        pid_t pid;

        if (job->result.state != VIR_DOMAIN_PAUSED || libvirt->proof_method != PROOF_BY_PIDFD)
                return;
        (void) snprintf(status, sizeof(status), QEMU_PIDS_DIR "/%s.xml", job->result.name);
        if (stat(status, &st) < 0 || time(NULL) < st.st_mtime + PREPARE_SEC ||
                qemu_find(&qemu, &pid) != QEMU_NONE)
                return;
        job->result.power = POWER_UNKNOWN;
        job_set_message(job,
                "libvirt says running, but the domain has no QEMU. Remove %s, and restart libvirtd", status);
}

static void check_migration(Libvirt *libvirt, Job *job, virDomainPtr domain, int reason) {
        const char *obstacle = libvirt_migration_obstacle(libvirt, job, domain, reason);

        if (!obstacle)
                return;
        memcpy(job->result.proof, WORKER_MIGRATING, sizeof(WORKER_MIGRATING));
        job_set_message(job, "%s", obstacle);
}

/* "Off" implies local storage, but a host on which the domain once ran may have a copy of its disks. */
static bool may_have_disk_copies(const Libvirt *libvirt, const Job *job) {
        return job->result.power == POWER_OFF && libvirt->proof_method == PROOF_BY_PIDFD &&
               !(job->input.flags & WORKER_JOB_ONLY_HOST) &&
               migration_state_has_migrated(&marker_paths, job->result.uuid);
}

/* libvirt drops a transient domain when it stops. A request that is retried after a missed reply, or that arrives
 * during the reboot, still refers to that domain. */
static int find_killed(const Libvirt *libvirt, Job *job) {
        IntentRecord record;

        job->result.message[0] = '\0';
        if (!intent_find_killed(INTENT_LOG_DIR, libvirt->uri, job->input.target, &record)) {
                job->result.result = WORKER_NOT_FOUND;
                return 0;
        }
        bool dead = intent_was_killed(&record, libvirt->uri);
        if (dead && libvirt_has_migrated_away(libvirt, record.request.uuid))
                record.only_here = false; /* it was created again since */
        if (!dead)
                job_set_message(job, "The domain is being destroyed or restarted");
        else if (!record.only_here)
                job_set_message(
                        job, "The domain was destroyed here, but may have been started on another host");
        job->result.result = WORKER_FOUND;
        job->result.power = !dead ? POWER_UNKNOWN : record.only_here ? POWER_OFF : POWER_NOT_HERE;
        job->result.state = dead ? VIR_DOMAIN_SHUTOFF : VIR_DOMAIN_NOSTATE;
        memcpy(job->result.name, record.request.name, sizeof(job->result.name));
        memcpy(job->result.uuid, record.request.uuid, sizeof(job->result.uuid));
        memcpy(job->result.labels, record.labels, sizeof(job->result.labels));
        job->result.migration = may_have_disk_copies(libvirt, job);
        return 0;
}

/* A domain must not get another one's requests by having its UUID as a name. */
static int refuse_uuid_as_name(Job *job, bool is_uuid_of_another) {
        const char *target = job->input.target;

        if (is_uuid_of_another)
                return job_set_result(job, WORKER_AMBIGUOUS,
                        "%s is the UUID of one domain and the name of another", target);
        return job_set_result(job, WORKER_NOT_FOUND,
                "No domain has the UUID %s. Ignoring the domain that has it as its name", target);
}

int libvirt_resolve(Libvirt *libvirt, Job *job) {
        const char *target = job->input.target;
        _cleanup_domain_ virDomainPtr by_name = NULL, by_uuid = NULL;
        char uuid[VIR_UUID_STRING_BUFLEN] = "";
        int reason = 0;

        if (libvirt_resolve_slow_start(libvirt, job))
                return 0;
        int r = libvirt_lookup(libvirt, job, virDomainLookupByName, target, &by_name);
        if (r < 0)
                return r;
        if (wire_is_uuid(target))
                r = libvirt_lookup(libvirt, job, virDomainLookupByUUIDString, target, &by_uuid);
        if (r < 0)
                return r;
        if (by_name && wire_is_uuid(target)) {
                (void) virDomainGetUUIDString(by_name, uuid);
                if (!by_uuid || !uuid_equal(uuid, target))
                        return refuse_uuid_as_name(job, by_uuid);
        }
        virDomainPtr domain = by_uuid ? by_uuid : by_name;
        r = domain ? libvirt_describe(libvirt, job, domain, &reason) : -ENOENT;
        if (r == -ENOENT)
                return find_killed(libvirt, job);
        if (r < 0)
                return r;
        job->result.migration =
                job->result.power == POWER_NOT_HERE || libvirt_is_incoming(libvirt, job, domain, reason);
        verify_off(libvirt, job);
        verify_paused(libvirt, job);
        if (job->result.power == POWER_OFF && job->input.flags & WORKER_JOB_HAS_PEERS &&
                virDomainHasManagedSaveImage(domain, 0) > 0)
                memcpy(job->result.proof, WORKER_SAVED, sizeof(WORKER_SAVED));
        if (job->result.power == POWER_OFF)
                libvirt_check_shut_off(libvirt, job, domain, false, NULL);
        if (may_have_disk_copies(libvirt, job))
                job->result.migration = WORKER_MIGRATION_RECENT;
        if (job->input.flags & WORKER_JOB_CHECK_CHANGE)
                check_migration(libvirt, job, domain, reason);
        job->result.result = WORKER_FOUND;
        return 0;
}

int direct_resolve(Libvirt *libvirt, Job *job) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};
        bool has_peers = job->input.flags & WORKER_JOB_HAS_PEERS;
        const char *target = job->input.target;

        if (libvirt_resolve_slow_start(libvirt, job))
                return 0;
        int r = direct_read(libvirt, target, has_peers ? READ_IMAGES : READ_DEFINITIONS, &domains);
        if (r < 0)
                return r;
        if (domains.n == 0)
                return find_killed(libvirt, job);
        const DirectDomain *domain = &domains.list[0]; /* the one with that name comes first */
        if (wire_is_uuid(target) && !uuid_equal(domain->report.uuid, target))
                return refuse_uuid_as_name(job, direct_find(&domains, target));
        r = direct_describe(libvirt, job, domain);
        if (r < 0)
                return r;
        job->result.migration = job->result.power == POWER_NOT_HERE ||
                                (job->result.power == POWER_ON && domain->report.is_incoming);
        if (job->result.power == POWER_OFF && domain->report.image == PRESENCE_YES)
                memcpy(job->result.proof, WORKER_SAVED, sizeof(WORKER_SAVED));
        if (job->result.power == POWER_OFF)
                direct_check_shut_off(libvirt, job, domain, NULL);
        if (may_have_disk_copies(libvirt, job))
                job->result.migration = WORKER_MIGRATION_RECENT;
        job->result.result = WORKER_FOUND;
        return 0;
}
