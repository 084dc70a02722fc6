/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/activity.h"

#include "basic/file-io.h"
#include "qemu/domain-files.h"
#include "qemu/timed-call.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#define CHECKPOINT_DIR "/var/lib/libvirt/qemu/checkpoint"

#define FILE_USEC (500 * USEC_PER_MSEC)
/* Once the domain is dead, giving up saves nothing. */
#define FILE_AFTER_EXIT_USEC (2 * USEC_PER_SEC)

/* The functions for timed_call_start() get the domain's name in `uri`. */
static TimedCall *start_for_name(int (*function)(LibvirtCall *call), const char *name) {
        return timed_call_start(function, &(LibvirtCall){ .uri = (char *) name });
}

static int call_read_log(LibvirtCall *call) {
        return (int) domain_log_read(call->uri, &call->xml);
}

static Activity read_log(const char *name, uint64_t usec, char ret_start_time[static LOG_TIME_SIZE]) {
        _cleanup_(timed_call_freep) TimedCall *call = start_for_name(call_read_log, name);
        const LibvirtCall *log = timed_call_wait(call, now_monotonic() + usec);

        if (!log || log->value < 0)
                return ACTIVITY_UNKNOWN;
        log_start_time(log->xml, (size_t) log->value, ret_start_time);
        return log_activity(log->xml, (size_t) log->value);
}

bool log_rules_out_migration(const char *name) {
        Activity activity = read_log(name, FILE_USEC, (char[LOG_TIME_SIZE]){});

        return activity == ACTIVITY_QUIET || activity == ACTIVITY_SAVE;
}

static bool is_split(const char *uuid) {
        return migration_state_read(&marker_paths, uuid, NULL) == MIGRATION_SPLIT_BRAIN;
}

ActivitySample activity_sample(const char *name, const char *uuid) {
        ActivitySample sample = {};

        (void) migration_marker_stamp(&marker_paths, uuid, sample.marker_stamp);
        if (domain_status_read(name, &sample.status) < 0)
                return sample;
        sample.activity = is_split(uuid) ? ACTIVITY_MIGRATION : status_activity(&sample.status);
        if (sample.activity == ACTIVITY_QUIET)
                sample.activity = read_log(name, FILE_USEC, sample.start_time);
        return sample;
}

/* The hook writes its markers before libvirt removes the status, so they are read after it. */
bool activity_stayed_quiet(const char *name, const char *uuid, const ActivitySample *before) {
        char start_time[LOG_TIME_SIZE] = "", stamp[MARKER_STAMP_SIZE];
        DomainStatus status;

        if (before->activity != ACTIVITY_QUIET)
                return false;
        int r = domain_status_read(name, &status);
        if (r != -ENOENT && (r < 0 || !streq(status.pid, before->status.pid) ||
                                    status_activity(&status) != ACTIVITY_QUIET))
                return false;
        r = migration_marker_stamp(&marker_paths, uuid, stamp);
        if ((r != -ENOENT && (r < 0 || !streq(stamp, before->marker_stamp))) || is_split(uuid))
                return false;
        return read_log(name, FILE_AFTER_EXIT_USEC, start_time) == ACTIVITY_QUIET &&
               streq(start_time, before->start_time);
}

static Presence presence_of_error(void) {
        return errno == ENOENT || errno == ENAMETOOLONG ? PRESENCE_NO : PRESENCE_UNKNOWN;
}

static int call_find_image(LibvirtCall *call) {
        char path[PATH_MAX];
        struct stat st;

        (void) snprintf(path, sizeof(path), LIBVIRT_SAVE_DIR "/%s" IMAGE_SUFFIX, call->uri);
        if (stat(path, &st) >= 0)
                return PRESENCE_YES;
        /* The sandbox may hide the target of a link. */
        return presence_of_error() == PRESENCE_NO && stat(LIBVIRT_SAVE_DIR, &st) >= 0 ? PRESENCE_NO
                                                                                      : PRESENCE_UNKNOWN;
}

static int call_find_checkpoint(LibvirtCall *call) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), CHECKPOINT_DIR "/%s", call->uri);
        _cleanup_(closedirp) DIR *dir = opendir(path);
        if (!dir)
                return presence_of_error();
        for (const struct dirent *entry; (entry = readdir(dir));)
                if (entry->d_name[0] != '.' || strstr(entry->d_name, ".xml"))
                        return PRESENCE_YES;
        return PRESENCE_NO;
}

static int call_find_departure(LibvirtCall *call) {
        ssize_t size = domain_log_read(call->uri, &call->xml);

        return size < 0                                      ? PRESENCE_UNKNOWN
               : log_has_departure(call->xml, (size_t) size) ? PRESENCE_YES
                                                             : PRESENCE_NO;
}

static Presence look_for(int (*function)(LibvirtCall *call), const char *name) {
        _cleanup_(timed_call_freep) TimedCall *call = start_for_name(function, name);
        const LibvirtCall *answer = timed_call_wait(call, now_monotonic() + FILE_USEC);

        return answer ? (Presence) answer->value : PRESENCE_UNKNOWN;
}

Presence domain_has_image(const char *name) {
        return look_for(call_find_image, name);
}

Presence domain_has_checkpoints(const char *name) {
        return look_for(call_find_checkpoint, name);
}

Presence domain_has_departed(const char *name) {
        return look_for(call_find_departure, name);
}
