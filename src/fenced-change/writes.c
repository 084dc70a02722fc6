/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "writes.h"

#include "barriers.h"
#include "basic/child.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "locks.h"
#include "qemu/change.h"
#include "qemu/helper-record.h"
#include "servers.h"
#include "state/files.h"

#include <assert.h>
#include <libxml/parser.h>
#include <stdio.h>
#include <sys/wait.h>

/* The child that observes a disk locks the byte at its hash. So storage that hangs keeps only one, however often we are asked. */
#define OBSERVERS_NAME "observers"
#define SEARCH_USEC    (500 * USEC_PER_MSEC)
#define PAUSE_MIN_USEC 250
#define PAUSE_MAX_USEC (100 * USEC_PER_MSEC)

enum { IDLE_ATTEMPTS = 10 }; /* between two pauses, if only an idle moment is evidence */

static int observe_device(const QemuDomain *qemu, const RecordedDisk *disk) {
        const InstanceIds guest = disk_record_get_ids(qemu, disk->key.qemu_pid);
        int r = 0;

        /* The commands of a SCSI generic device keep no open file. */
        if (guest.private_dev != 0 && !streq(disk->target, HOSTDEV_TARGET))
                return barrier_device_idle(disk) ?: locks_left_device(disk, &guest);
        for (int i = 0; r == 0 && i < IDLE_ATTEMPTS; i++)
                r = barrier_device_idle(disk);
        return r;
}

/* Returns 1 once the writes have ended, 0 if it should be called again, or a negative errno. */
static int observe(const QemuDomain *qemu, const RecordedDisk *disk, WriteEnd end, ConnectionWatch *watch) {
        switch (end) {
        case WRITE_END_WRITEBACK:
                return disk->device != 0 ? barrier_writeback(disk)
                                         : barrier_for_each_device(disk, barrier_writeback);
        case WRITE_END_DEVICE_IDLE:
                return disk->device != 0 ? observe_device(qemu, disk)
                                         : barrier_for_each_device(disk, barrier_device_idle);
        case WRITE_END_FILE_IDLE:
                return barrier_file_idle(disk);
        case WRITE_END_FILE_SYNCED:
                return barrier_file_synced(disk);
        case WRITE_END_CONNECTIONS:
                return server_end_connections(qemu, disk, watch);
        default:
                assert(end == WRITE_END_SERVER_ANSWERS);
                return server_has_recovered(disk);
        }
}

/* Healthy storage takes a round trip, and dead storage minutes. */
static uint64_t pause_after(uint64_t began_usec) {
        return min_usec(PAUSE_MIN_USEC + (now_monotonic() - began_usec) / 8, PAUSE_MAX_USEC);
}

static void observe_until_end(
        const QemuDomain *qemu, const RecordedDisk *disk, WriteEnd end, ConnectionWatch *watch) {
        uint64_t began_usec = now_monotonic();
        int r, logged = 0;

        /* An administrator may remove the entry of storage that is gone for good. */
        while ((r = observe(qemu, disk, end, watch)) <= 0 && disk_record_has(qemu, disk->key)) {
                if (r < 0 && r != TAKE(logged, r))
                        log_warning_errno(r,
                                "Cannot tell whether the writes of domain %s to its disk %s (%s) have ended, trying again: %m",
                                qemu->uuid, disk->target, disk->place);
                sleep_usec(pause_after(began_usec));
        }
        disk_record_remove(qemu, disk->key);
        disk_record_prune(qemu);
}

/* Does nothing if another child has the disk. */
static int start_observer(const QemuDomain *qemu, const RecordedDisk *disk, WriteEnd end) {
        _cleanup_close_ int fd = state_open(DIR_CHANGE_RUN, OBSERVERS_NAME, O_RDWR | O_CREAT);
        uint32_t hash = hash32_add(disk->key.source + disk->key.part, qemu->uuid);
        struct flock range = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = hash / 2, .l_len = 1 };

        if (fd < 0 || fcntl(fd, F_OFD_SETLK, &range) < 0)
                return fd < 0 ? fd : errno == EAGAIN ? 0 : -errno;
        pid_t pid = child_fork(fd);
        if (pid == 0) {
                ConnectionWatch watch = {};

                observe_until_end(qemu, disk, end, &watch);
                safe_close(fd);
                server_reset_aborted(&watch);
                _exit(EXIT_SUCCESS);
        }
        return pid < 0 ? pid : 0;
}

typedef struct Pass {
        bool is_pending;
        int error;
} Pass;

/* The disks of a running instance stay in the record. Whether that may run is not our question. */
static int visit_disk(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        InstanceState state = instance_state(qemu, disk->key.qemu_pid);
        Pass *pass = userdata;

        if (state == INSTANCE_RUNNING)
                return 0;
        bool has_ended = state != INSTANCE_EXITING && helper_record_wait(qemu, disk->key.qemu_pid, 0) > 0;
        WriteEnd end = write_end_of(disk->traits, state == INSTANCE_GONE);

        assert(end != WRITE_END_NEEDLESS);
        if (has_ended && state == INSTANCE_GONE && end == WRITE_END_EXIT) {
                disk_record_remove(qemu, disk->key);
                return 0;
        }
        pass->is_pending = true;
        int r = has_ended && end != WRITE_END_EXIT ? start_observer(qemu, disk, end) : 0;
        pass->error = pass->error ?: r;
        return 0;
}

/* `uri` is UUID/NAME. */
static int call_search_disks(LibvirtCall *call) {
        char *name = strchr(call->uri, '/');

        *name++ = '\0';
        const QemuDomain qemu = qemu_domain(name, call->uri);
        return -disk_search("", &qemu, (DiskSearchScope) call->flags);
}

/* In a thread, because a local file system can hang too. */
static int search_disks(const QemuDomain *qemu, DiskSearchScope scope, uint64_t deadline_usec) {
        char both[DOMAIN_UUID_SIZE + DOMAIN_NAME_SIZE];
        uint64_t least_usec = now_monotonic() + SEARCH_USEC;

        (void) snprintf(both, sizeof(both), "%.36s/%s", qemu->uuid, qemu->name);
        xmlInitParser(); /* before a second thread uses it */
        _cleanup_(timed_call_freep) TimedCall *call =
                timed_call_start(call_search_disks, &(LibvirtCall){ .uri = both, .flags = scope });
        const LibvirtCall *answer =
                timed_call_wait(call, deadline_usec > least_usec ? deadline_usec : least_usec);
        return answer ? -answer->value : -ETIME;
}

ChangeReply writes_await(const QemuDomain *qemu, DiskSearchScope scope, uint64_t deadline_usec) {
        uint64_t began_usec = now_monotonic();
        int r = search_disks(qemu, scope, deadline_usec);
        Pass pass;

        if (r < 0)
                return change_refuse(r == -ETIME ? VIR_ERR_RESOURCE_BUSY : VIR_ERR_SYSTEM_ERROR,
                        "its disks cannot be recorded in %s: %s", state_dir_path(qemu->helpers),
                        strerror(-r));
        do {
                while (waitpid(-1, NULL, WNOHANG) > 0)
                        ;
                pass = (Pass){};
                r = disk_record_each(qemu, visit_disk, &pass);
                if (r >= 0 && !pass.is_pending) {
                        disk_record_prune(qemu);
                        return (ChangeReply){};
                }
        } while (wait_interval(pause_after(began_usec), deadline_usec));
        if (r < 0 || pass.error < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR, "its disks cannot be observed: %s",
                        strerror(-(r < 0 ? r : pass.error)));
        return change_refuse(VIR_ERR_OPERATION_TIMEOUT, "a write may still be on its way");
}

void writes_await_observers(void) {
        while (wait(NULL) > 0 || errno == EINTR)
                ;
}
