/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/destroy.h"

#include "basic/hash.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/pidfd.h"
#include "basic/wait.h"
#include "qemu/activity.h"
#include "qemu/helper-record.h"
#include "qemu/helper-search.h"
#include "qemu/hung-qemu.h"
#include "state/files.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>

/* Each destroy locks the byte at the hash of its UUID. */
#define DESTROYS_NAME "destroys"
/* Between two looks at libvirt's call. */
#define POLL_USEC   (25 * USEC_PER_MSEC)
#define SEARCH_USEC (500 * USEC_PER_MSEC)

typedef struct Destroying {
        QemuDomain qemu;
        DestroyHandler handler;
        DomainFiles before;
        Activity activity; /* then */
        bool knows_helpers;
        uint64_t alive_usec; /* when QEMU was last seen alive (CLOCK_BOOTTIME) */
        virDomainPtr domain; /* NULL without libvirt, as are the calls */
        TimedCall *destroy, *probe;
} Destroying;

/* `uri` is UUID/NAME. */
static int call_search_helpers(LibvirtCall *call) {
        char *name = strchr(call->uri, '/');

        *name++ = '\0';
        const QemuDomain qemu = qemu_domain(name, call->uri);
        return -helper_search(&qemu, true);
}

static int search_helpers_in_thread(const QemuDomain *qemu) {
        char both[DOMAIN_UUID_SIZE + DOMAIN_NAME_SIZE];

        (void) snprintf(both, sizeof(both), "%.36s/%s", qemu->uuid, qemu->name);
        _cleanup_(timed_call_freep) TimedCall *call =
                timed_call_start(call_search_helpers, &(LibvirtCall){ .uri = both });
        const LibvirtCall *answer = timed_call_wait(call, now_monotonic() + SEARCH_USEC);
        return answer ? -answer->value : -ETIME;
}

bool destroy_record_helpers(const char *name, const char *uuid) {
        const QemuDomain qemu = qemu_domain(name, uuid);
        int r = helper_search(&qemu, false);

        if (r == -EWOULDBLOCK)
                r = search_helpers_in_thread(&qemu);
        if (r < 0)
                log_warning_errno(r,
                        "Cannot record the helper processes of domain %s, so only libvirt can end it: %m. Check /run and /var/lib/libvirt",
                        uuid);
        return r >= 0;
}

/* The helpers are recorded even without a QEMU, since libvirt is about to delete their PID files. */
static int open_processes(Destroying *destroying, HungQemu *ret) {
        destroying->knows_helpers = destroy_record_helpers(destroying->qemu.name, destroying->qemu.uuid);
        destroying->alive_usec = now_boottime();
        return hung_qemu_open(&destroying->qemu, ret);
}

/* Only after the exit: QEMU needs its helpers to flush, and to complete a migration. */
static void kill_remaining(const HungQemu *process, const Destroying *destroying) {
        hung_qemu_kill_children(process);
        helper_record_kill(&destroying->qemu, process->pid, destroying->alive_usec);
}

static int call_destroy(LibvirtCall *call) {
        return virDomainDestroyFlags(call->domain, 0);
}

/* Needs the domain's lock, but not its job. */
static int call_is_active(LibvirtCall *call) {
        return virDomainIsActive(call->domain);
}

/* The domain is locked if libvirtd accepts a connection, but does not answer a query about the domain on it. */
static DestroyProgress check_progress(bool probes_lock, void *userdata) {
        Destroying *destroying = userdata;

        if (timed_call_wait(destroying->destroy, 0))
                return DESTROY_RETURNED;
        if (destroying->activity == ACTIVITY_QUIET)
                return DESTROY_MAY_KILL;
        if (timed_call_wait(destroying->probe, 0))
                destroying->probe = timed_call_free(destroying->probe);
        if (timed_call_is_connected(destroying->probe))
                return DESTROY_MAY_KILL;
        if (probes_lock && !destroying->probe)
                destroying->probe = timed_call_start(call_is_active,
                        &(LibvirtCall){ .domain = destroying->domain, .how = CALL_ON_NEW_CONNECTION });
        return DESTROY_CALLED;
}

static bool may_have_checkpoints(void *userdata) {
        return domain_has_checkpoints(((const Destroying *) userdata)->qemu.name) != PRESENCE_NO;
}

static void watch_process(const HungQemu *process, Destroying *destroying) {
        hung_qemu_watch(process, &(HungRules){ HUNG_QEMU_GRACE_USEC, HUNG_QEMU_FLUSH_USEC, check_progress,
                                         may_have_checkpoints, destroying });
        if (destroying->handler.lingers && !hung_qemu_exits_within(process, POLL_USEC))
                destroying->handler.lingers(&destroying->qemu);
}

/* QEMU can write to its PID file, but not to the status. The hook cannot tell that a migration was aborted, and so gets a record. */
static void sample_activity(Destroying *destroying, const HungQemu *process) {
        const DomainFiles *files = &destroying->before;

        destroying->before = domain_files_read(destroying->qemu.name, destroying->qemu.uuid);
        destroying->activity = strtol(files->status.pid, NULL, 10) == process->pid ? files_activity(files)
                                                                                   : ACTIVITY_UNKNOWN;
        if (destroying->activity == ACTIVITY_QUIET && files->log.migration_usec > 0)
                (void) log_mark_record(DIR_ABORTED, destroying->qemu.name, files->log.migration_usec);
}

static bool has_stayed_quiet(const Destroying *destroying) {
        if (destroying->activity != ACTIVITY_QUIET)
                return false;
        const DomainFiles after = domain_files_read_after_exit(destroying->qemu.name, destroying->qemu.uuid);
        return files_stayed_quiet(&destroying->before, &after);
}

static bool exits_before_return(const HungQemu *process, TimedCall *destroy) {
        while (!timed_call_wait(destroy, 0))
                if (hung_qemu_exits_within(process, POLL_USEC))
                        return true;
        return false;
}

static bool helpers_exit_before_return(const HungQemu *process, const Destroying *destroying) {
        int r = 0;

        while (r == 0 && !timed_call_wait(destroying->destroy, 0))
                r = helper_record_wait(&destroying->qemu, process->pid, POLL_USEC);
        return r > 0;
}

static void watch_destroy(const HungQemu *process, Destroying *destroying) {
        watch_process(process, destroying);
        if (!exits_before_return(process, destroying->destroy))
                return;
        kill_remaining(process, destroying);
        if (destroying->handler.exited && destroying->knows_helpers && has_stayed_quiet(destroying) &&
                helpers_exit_before_return(process, destroying))
                destroying->handler.exited(&destroying->qemu);
}

TimedCall *destroy_watched(virDomainPtr domain, const char *uuid, DestroyHandler handler) {
        Destroying destroying = { qemu_domain(virDomainGetName(domain), uuid), handler, .domain = domain };
        _cleanup_(hung_qemu_close) HungQemu process = { .pidfd = -1 };

        if (!destroying.qemu.name || open_processes(&destroying, &process) < 0)
                return NULL;
        sample_activity(&destroying, &process);
        destroying.destroy =
                timed_call_start(call_destroy, &(LibvirtCall){ .domain = domain, .how = CALL_ALONE });
        if (!destroying.destroy)
                return NULL;
        /* Without a thread, the wait below makes the call, and libvirt acts alone. */
        if (timed_call_has_begun(destroying.destroy))
                watch_destroy(&process, &destroying);
        if (timed_call_wait(destroying.destroy, UINT64_MAX)->value >= 0 ||
                hung_qemu_exits_within(&process, 0))
                kill_remaining(&process, &destroying);
        helper_record_prune(&destroying.qemu);
        timed_call_free(destroying.probe);
        return destroying.destroy;
}

static struct flock range_of(const char *uuid, short type) {
        return (struct flock){
                .l_type = type, .l_whence = SEEK_SET, .l_start = node_number(uuid) / 2, .l_len = 1
        };
}

int destroy_announce(const char *uuid) {
        _cleanup_close_ int fd = state_open(DIR_CHANGE_RUN, DESTROYS_NAME, O_RDONLY | O_CREAT);
        struct flock range = range_of(uuid, F_RDLCK);

        return fd >= 0 && fcntl(fd, F_OFD_SETLK, &range) >= 0 ? TAKE(fd, -1) : -1;
}

bool destroy_is_pending(const char *uuid) {
        _cleanup_close_ int fd = state_open(DIR_CHANGE_RUN, DESTROYS_NAME, O_RDONLY);
        struct flock range = range_of(uuid, F_WRLCK);

        return fd >= 0 && fcntl(fd, F_OFD_GETLK, &range) >= 0 && range.l_type != F_UNLCK;
}

void destroy_await(const char *uuid) {
        while (destroy_is_pending(uuid))
                sleep_usec(POLL_USEC);
}

static SignalResult refuse(const char *why, const char **ret_why) {
        *ret_why = why;
        return SIGNAL_REFUSED;
}

SignalResult destroy_by_signals(
        const char *name, const char *uuid, DestroyHandler handler, const char **ret_why) {
        Destroying destroying = { qemu_domain(name, uuid), handler };
        _cleanup_(hung_qemu_close) HungQemu process = { .pidfd = -1 };

        if (open_processes(&destroying, &process) < 0)
                return refuse("its PID file does not name its QEMU", ret_why);
        if (!destroying.knows_helpers)
                return refuse("its helper processes cannot be recorded", ret_why);
        sample_activity(&destroying, &process);
        if (destroying.activity != ACTIVITY_QUIET)
                return refuse(activity_describe(destroying.activity), ret_why);
        if (pidfd_send_signal(process.pidfd, SIGTERM, NULL, 0) < 0 && errno != ESRCH)
                return refuse("fenced-change may not send signals to its QEMU", ret_why);
        watch_process(&process, &destroying);
        if (!hung_qemu_exits_within(&process, UINT64_MAX))
                return SIGNAL_UNPROVEN;
        kill_remaining(&process, &destroying);
        /* Before the wait, during which libvirt may return and start the next instance. */
        bool was_quiet = has_stayed_quiet(&destroying);
        int r = helper_record_wait(&destroying.qemu, process.pid, UINT64_MAX);
        helper_record_prune(&destroying.qemu);
        return was_quiet && r > 0 ? SIGNAL_PROVEN : SIGNAL_UNPROVEN;
}
