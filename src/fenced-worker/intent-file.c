/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "intent-file.h"
#include "file-io.h"
#include "log.h"
#include "names.h"
#include "start-lock.h"
#include "wire.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>

#define CANCELLED_SUFFIX ".nostart"

enum { XML_MAX = 4 * 1024 * 1024, MARKER_NAME_SIZE = WORKER_UUID_SIZE + sizeof(UNDELIVERED_SUFFIX) };

/* Name of the marker file with this suffix next to the domain's intent file. */
static void marker_name(const char *uuid, const char *suffix, char ret[static MARKER_NAME_SIZE]) {
        (void) snprintf(ret, MARKER_NAME_SIZE, "%.36s%s", uuid, suffix);
}

static void remove_marker(int dir, const char *uuid, const char *suffix) {
        char name[MARKER_NAME_SIZE];

        marker_name(uuid, suffix, name);
        (void) unlinkat(dir, name, 0);
}

static void read_content(int dir, const char *uuid, int fd, IntentRecord *ret) {
        char undelivered[MARKER_NAME_SIZE];

        intent_log_read(fd, ret);
        marker_name(uuid, UNDELIVERED_SUFFIX, undelivered);
        ret->undelivered = faccessat(dir, undelivered, F_OK, 0) >= 0;
}

/* Removes the files of domains that were terminated long ago, except those locked by another worker. */
static void remove_expired_files(const char *directory) {
        _cleanup_(closedirp) DIR *dir = opendir(directory);
        const struct dirent *e;

        while (dir && (e = readdir(dir))) {
                _cleanup_close_ int fd =
                        wire_is_uuid(e->d_name) ? openat(dirfd(dir), e->d_name, O_RDWR | O_CLOEXEC) : -1;
                IntentRecord b;

                if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0)
                        continue;
                read_content(dirfd(dir), e->d_name, fd, &b);
                bool is_idle = b.phase == INTENT_COMPLETED || b.phase == INTENT_NONE;

                if (is_idle && !start_lock_is_held(dirfd(dir), e->d_name) &&
                        b.dead_usec + REPEAT_USEC < now_boottime()) {
                        remove_marker(dirfd(dir), e->d_name, UNDELIVERED_SUFFIX);
                        remove_marker(dirfd(dir), e->d_name, START_LOCK_SUFFIX);
                        remove_marker(dirfd(dir), e->d_name, CANCELLED_SUFFIX);
                        (void) unlinkat(dirfd(dir), e->d_name, 0);
                }
        }
}

static int open_directory(const char *path) {
        if (mkdir(path, 0700) < 0 && errno != EEXIST)
                return -errno;
        int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        return fd < 0 ? -errno : fd;
}

/* Another worker may have unlinked the file before we acquired the lock. */
static bool is_linked(int fd) {
        struct stat st;

        return fstat(fd, &st) >= 0 && st.st_nlink > 0;
}

static char *read_xml(int fd) {
        struct stat st;
        size_t size;

        if (fstat(fd, &st) < 0 || st.st_size <= (off_t) sizeof(IntentRecord) || st.st_size > XML_MAX)
                return NULL;
        size = (size_t) st.st_size - sizeof(IntentRecord);
        _cleanup_free_ char *xml = calloc(1, size + 1);
        return xml && pread(fd, xml, size, sizeof(IntentRecord)) == (ssize_t) size ? TAKE(xml, NULL) : NULL;
}

int intent_open(const char *directory, const char *uuid, bool wait, IntentFile *ret) {
        _cleanup_close_ int dir = open_directory(directory), fd = -1;

        *ret = INTENT_FILE_CLOSED;
        (void) snprintf(ret->uuid, sizeof(ret->uuid), "%s", uuid);
        if (dir < 0) {
                log_debug("Cannot open the intent log directory %s: %s", directory, strerror(-dir));
                return 0;
        }
        if (faccessat(dir, uuid, F_OK, 0) < 0)
                remove_expired_files(directory);
        do {
                safe_close(fd);
                fd = openat(dir, uuid, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
                if (fd < 0) {
                        log_warning_errno(errno, "Cannot create an intent file in %s: %m", directory);
                        return 0;
                }
                if (TEMP_FAILURE_RETRY(flock(fd, LOCK_EX | (wait ? 0 : LOCK_NB))) < 0)
                        return -errno;
        } while (!is_linked(fd));
        read_content(dir, uuid, fd, &ret->content);
        ret->xml = read_xml(fd);
        ret->dir = TAKE(dir, -1);
        ret->fd = TAKE(fd, -1);
        return 0;
}

bool intent_each(const char *directory, bool (*each)(const char *uuid, void *userdata), void *userdata) {
        _cleanup_(closedirp) DIR *dir = opendir(directory);
        const struct dirent *e;
        bool all = true;

        while (dir && (e = readdir(dir)))
                if (wire_is_uuid(e->d_name))
                        all = each(e->d_name, userdata) && all;
        return all;
}

static int write_marker(int dir, const char *uuid, const char *suffix) {
        char name[MARKER_NAME_SIZE];

        marker_name(uuid, suffix, name);
        remove_marker(dir, uuid, suffix); /* recreate it: its age matters */
        _cleanup_close_ int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        return fd < 0 ? -errno : 0;
}

int intent_take_start_lock(const IntentFile *f) {
        return write_marker(f->dir, f->uuid, START_LOCK_SUFFIX);
}

void intent_drop_start_lock(const IntentFile *f) {
        remove_marker(f->dir, f->uuid, START_LOCK_SUFFIX);
}

int intent_cancel_start(const char *directory, const char *uuid) {
        _cleanup_close_ int dir = open_directory(directory);

        return write_marker(dir, uuid, CANCELLED_SUFFIX);
}

bool intent_take_start_cancellation(const IntentFile *f) {
        char name[MARKER_NAME_SIZE];

        marker_name(f->uuid, CANCELLED_SUFFIX, name);
        return unlinkat(f->dir, name, 0) >= 0;
}

void intent_save(IntentFile *f) {
        IntentRecord b = f->content;

        memcpy(b.version, INTENT_LOG_VERSION, sizeof(INTENT_LOG_VERSION));
        if (f->fd >= 0 && pwrite(f->fd, &b, sizeof(b), 0) != (ssize_t) sizeof(b))
                log_warning(
                        "Cannot write the intent file of %s: if this worker dies, the operation will not be resumed.",
                        f->uuid);
}

static void drop_xml(IntentFile *f) {
        if (f->xml)
                explicit_bzero(f->xml, strlen(f->xml));
        free(TAKE(f->xml, NULL));
}

/* The definition is stored after the record in the same file. */
void intent_keep_xml(IntentFile *f, char *xml) {
        size_t size = strlen(xml);

        drop_xml(f);
        f->xml = xml;
        if (f->fd >= 0 && (size > XML_MAX || pwrite(f->fd, xml, size, sizeof(f->content)) != (ssize_t) size))
                log_warning(
                        "Cannot save the definition of %s: if this worker dies, the domain will not be restarted.",
                        f->uuid);
}

void intent_remove_xml(IntentFile *f) {
        drop_xml(f);
        if (f->fd >= 0 && ftruncate(f->fd, sizeof(f->content)) < 0)
                log_warning_errno(errno, "Cannot remove the saved definition of %s: %m", f->uuid);
}

void intent_close(IntentFile *f) {
        drop_xml(f);
        f->dir = safe_close(f->dir);
        f->fd = safe_close(f->fd);
}

void intent_record_termination(
        IntentFile *f, const char *uri, const FenceRequest *request, const char *proof, IntentPhase next) {
        IntentRecord *b = &f->content;

        b->phase = next;
        b->dead_usec = now_boottime();
        b->request = *request;
        b->started = false;
        if (next == INTENT_START)
                b->run = (DomainInstance){};
        memcpy(b->dead_request_id, request->id, sizeof(b->dead_request_id));
        memcpy(b->dead_idempotency_key, request->idempotency_key, sizeof(b->dead_idempotency_key));
        (void) snprintf(b->uri, sizeof(b->uri), "%s", uri);
        (void) snprintf(b->proof, sizeof(b->proof), "%s", proof);
        /* Before the termination is saved, or an undelivered reply could pass for a delivered one. */
        b->undelivered = write_marker(f->dir, f->uuid, UNDELIVERED_SUFFIX) >= 0;
        intent_save(f);
}

static bool terminated_within(const IntentRecord *b, const char *uri, uint64_t usec) {
        return b->dead_usec > 0 && b->dead_usec + usec >= now_boottime() && strcmp(b->uri, uri) == 0;
}

bool intent_is_repeated(const IntentRecord *b, const char *uri, const FenceRequest *request) {
        return strcmp(b->uri, uri) == 0 &&
               fence_request_repeats(request, b->dead_idempotency_key, b->dead_usec);
}

bool intent_was_killed(const IntentRecord *b, const char *uri) {
        return !b->started &&
               ((b->only_here && terminated_within(b, uri, REPEAT_USEC)) ||
                       (b->undelivered && terminated_within(b, uri, INTENT_UNDELIVERED_USEC)));
}

bool intent_is_unfinished(const IntentRecord *b, const char *uri) {
        return (b->phase == INTENT_KILL || b->phase == INTENT_START) && strcmp(b->uri, uri) == 0;
}

bool intent_find_killed(const char *directory, const char *uri, const char *target, IntentRecord *ret) {
        _cleanup_(closedirp) DIR *dir = opendir(directory);
        const struct dirent *e;
        bool found = false;

        while (dir && (e = readdir(dir))) {
                IntentRecord b;

                if (!wire_is_uuid(e->d_name) || (wire_is_uuid(target) && strcasecmp(e->d_name, target) != 0))
                        continue;
                _cleanup_close_ int fd = openat(dirfd(dir), e->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
                if (fd < 0)
                        continue;
                read_content(dirfd(dir), e->d_name, fd, &b);
                bool is_relevant = intent_was_killed(&b, uri) || intent_is_unfinished(&b, uri);
                bool is_target = wire_is_uuid(target) || streq(b.request.name, target);
                bool is_newest = !found || b.request.received_usec > ret->request.received_usec;

                if (!is_relevant || !is_target || !is_newest)
                        continue;
                found = true;
                *ret = b;
        }
        return found;
}
