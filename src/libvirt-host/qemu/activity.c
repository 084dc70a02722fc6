/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/activity.h"

#include "basic/file-io.h"
#include "qemu/domain-files.h"
#include "qemu/timed-call.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define CHECKPOINT_DIR "/var/lib/libvirt/qemu/checkpoint"

#define FILE_USEC (500 * USEC_PER_MSEC)
/* Once the domain is dead, giving up saves nothing. */
#define FILE_AFTER_EXIT_USEC (2 * USEC_PER_SEC)

enum { STATUS_SPACE = 1024 * 1024 }; /* for the new file, beside the old one */

/* The functions for timed_call_start() get the domain's name in `uri`. */
static TimedCall *start_for_name(int (*function)(LibvirtCall *call), const char *name) {
        return timed_call_start(function, &(LibvirtCall){ .uri = (char *) name });
}

static int call_read_log(LibvirtCall *call) {
        return (int) domain_log_read(call->uri, &call->xml);
}

/* Returns 0 or a negative errno. */
static int read_log(
        const char *name, uint64_t usec, LogInstance (*parse)(const char *, size_t), LogInstance *ret) {
        _cleanup_(timed_call_freep) TimedCall *call = start_for_name(call_read_log, name);
        const LibvirtCall *log = timed_call_wait(call, now_monotonic() + usec);

        if (!log || log->value < 0)
                return log ? log->value : -ETIME;
        *ret = parse(log->xml, (size_t) log->value);
        return 0;
}

static Presence presence_of(int r) {
        return r >= 0 ? PRESENCE_YES : r == -ENOENT ? PRESENCE_NO : PRESENCE_UNKNOWN;
}

static bool has_space(const char *directory) {
        struct statvfs fs;

        return statvfs(directory, &fs) >= 0 &&
               (fs.f_blocks == 0 || (uint64_t) fs.f_bfree * fs.f_frsize >= STATUS_SPACE) &&
               (fs.f_files == 0 || fs.f_ffree > 0);
}

/* The hook writes its markers before libvirt removes the status, so they are read after it. */
static DomainFiles read_files(const char *name, const char *uuid, uint64_t usec) {
        DomainFiles files = {};

        files.has_status = presence_of(domain_status_read_dated(name, &files.status, &files.status_usec));
        if (files.status_usec > clock_usec(CLOCK_REALTIME))
                files.status_usec = 0;
        files.has_space = has_space(LIBVIRT_STATUS_DIR);
        files.has_marker = presence_of(migration_marker_stamp(uuid, files.marker_stamp));
        files.is_split = migration_state_read(uuid, NULL) == MIGRATION_SPLIT_BRAIN;
        (void) read_log(name, usec, log_last_instance, &files.log);
        return files;
}

DomainFiles domain_files_read(const char *name, const char *uuid) {
        return read_files(name, uuid, FILE_USEC);
}

DomainFiles domain_files_read_after_exit(const char *name, const char *uuid) {
        return read_files(name, uuid, FILE_AFTER_EXIT_USEC);
}

LogEnd domain_log_end(const char *name, LogInstance *ret_guest) {
        LogInstance guest = {};
        int r = read_log(name, FILE_USEC, log_last_guest, &guest);

        *ret_guest = guest;
        return r == -ENOENT ? LOG_END_HERE : log_end(&guest, log_mark_read(DIR_ABORTED, name));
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
