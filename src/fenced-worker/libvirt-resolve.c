/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Resolves a name or UUID to a domain and its verified power state. */

#include "libvirt-backend.h"
#include "names.h"
#include "qemu-process.h"
#include "wire.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* The requester takes "off" as permission to proceed, so libvirt's state is checked against the process table. */
static void verify_off(Libvirt *l, Job *j) {
        QemuDomain p = libvirt_qemu_domain(j);
        QemuFound found = QEMU_NONE;
        pid_t pid = 0;

        if (j->result.power == POWER_OFF && l->proof_method == PROOF_BY_PIDFD)
                found = qemu_find(&p, &pid);
        if (found == QEMU_NONE)
                return;
        j->result.power = found == QEMU_RUNNING ? POWER_ON : POWER_UNKNOWN;
        (void) libvirt_fail_found(j, found, pid);
}

/* If libvirtd dies while it prepares a start or a migration, the domain stays "paused" for ever, without a process. */
static void verify_paused(const Libvirt *l, Job *j) {
        enum { PREPARE_SEC = 3 };
        const QemuDomain p = libvirt_qemu_domain(j);
        char status[sizeof(QEMU_PIDS_DIR "/.xml") + WORKER_NAME_SIZE];
        struct stat st;
        pid_t pid;

        if (j->result.state != VIR_DOMAIN_PAUSED || l->proof_method != PROOF_BY_PIDFD)
                return;
        (void) snprintf(status, sizeof(status), QEMU_PIDS_DIR "/%s.xml", j->result.name);
        if (stat(status, &st) < 0 || time(NULL) < st.st_mtime + PREPARE_SEC ||
                qemu_find(&p, &pid) != QEMU_NONE)
                return;
        j->result.power = POWER_UNKNOWN;
        job_set_message(j,
                "libvirt says running, but the domain has no QEMU. Remove %s, and restart libvirtd", status);
}

static void check_migration(Libvirt *l, Job *j, virDomainPtr d, int reason) {
        const char *obstacle = libvirt_migration_obstacle(l, j, d, reason);

        if (!obstacle)
                return;
        memcpy(j->result.proof, WORKER_MIGRATING, sizeof(WORKER_MIGRATING));
        job_set_message(j, "%s", obstacle);
}

/* "Off" implies local storage, but a host on which the domain once ran may have a copy of its disks. */
static bool may_have_disk_copies(const Libvirt *l, const Job *j) {
        return j->result.power == POWER_OFF && l->proof_method == PROOF_BY_PIDFD &&
               !(j->request.flags & WORKER_JOB_ONLY_HOST) &&
               migration_state_has_migrated(&marker_paths, j->result.uuid);
}

/* libvirt drops a transient domain when it stops. A request that is retried after a missed reply, or that arrives
 * during the reboot, still refers to that domain. */
static int find_killed(const Libvirt *l, Job *j) {
        IntentRecord b;

        j->result.message[0] = '\0';
        if (!intent_find_killed(INTENT_LOG_DIR, l->uri, j->request.target, &b)) {
                j->result.result = WORKER_NOT_FOUND;
                return 0;
        }
        bool dead = intent_was_killed(&b, l->uri);
        if (dead && libvirt_has_migrated_away(l, b.request.uuid))
                b.only_here = false; /* it was created again since */
        if (!dead)
                job_set_message(j, "The domain is being destroyed or restarted");
        else if (!b.only_here)
                job_set_message(
                        j, "The domain was destroyed here, but may have been started on another host");
        j->result.result = WORKER_FOUND;
        j->result.power = !dead ? POWER_UNKNOWN : b.only_here ? POWER_OFF : POWER_NOT_HERE;
        j->result.state = dead ? VIR_DOMAIN_SHUTOFF : VIR_DOMAIN_NOSTATE;
        memcpy(j->result.name, b.request.name, sizeof(j->result.name));
        memcpy(j->result.uuid, b.request.uuid, sizeof(j->result.uuid));
        memcpy(j->result.labels, b.labels, sizeof(j->result.labels));
        j->result.migration = may_have_disk_copies(l, j);
        return 0;
}

int libvirt_resolve(Libvirt *l, Job *j) {
        const char *target = j->request.target;
        _cleanup_domain_ virDomainPtr by_name = NULL, by_uuid = NULL;
        char uuid[VIR_UUID_STRING_BUFLEN] = "";
        int reason = 0;

        if (libvirt_resolve_slow_start(l, j))
                return 0;
        int r = libvirt_lookup(l, j, virDomainLookupByName, target, &by_name);
        if (r >= 0 && wire_is_uuid(target))
                r = libvirt_lookup(l, j, virDomainLookupByUUIDString, target, &by_uuid);
        if (r < 0)
                return r;
        if (by_name && wire_is_uuid(target)) {
                (void) virDomainGetUUIDString(by_name, uuid);
                /* a domain must not get another one's requests by having its UUID as a name */
                if (!by_uuid)
                        return job_set_result(j, WORKER_NOT_FOUND,
                                "No domain has the UUID %s. Ignoring the domain that has it as its name",
                                target);
                if (strcasecmp(uuid, target) != 0)
                        return job_set_result(j, WORKER_AMBIGUOUS,
                                "%s is the UUID of one domain and the name of another", target);
        }
        virDomainPtr d = by_uuid ? by_uuid : by_name;
        r = d ? libvirt_describe(l, j, d, &reason) : -ENOENT;
        if (r == -ENOENT)
                return find_killed(l, j);
        if (r < 0)
                return r;
        j->result.migration = j->result.power == POWER_NOT_HERE || libvirt_is_incoming(l, j, d, reason);
        verify_off(l, j);
        verify_paused(l, j);
        if (j->result.power == POWER_OFF && j->request.flags & WORKER_JOB_HAS_PEERS &&
                virDomainHasManagedSaveImage(d, 0) > 0)
                memcpy(j->result.proof, WORKER_SAVED, sizeof(WORKER_SAVED));
        if (j->result.power == POWER_OFF)
                libvirt_check_shut_off(l, j, d, false, NULL);
        if (may_have_disk_copies(l, j))
                j->result.migration = WORKER_MIGRATION_RECENT;
        if (j->request.flags & WORKER_JOB_CHECK_CHANGE)
                check_migration(l, j, d, reason);
        j->result.result = WORKER_FOUND;
        return 0;
}
