/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "intent-file.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "gate/held-start.h"
#include "ipc/change-protocol.h"
#include "protocol/wire.h"
#include "state/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

enum { XML_MAX = 4 * 1024 * 1024, MARKER_NAME_SIZE = WORKER_UUID_SIZE + sizeof(UNDELIVERED_SUFFIX) };

/* Name of the marker file with this suffix next to the domain's intent file. */
static void marker_name(const char *uuid, const char *suffix, char ret[static MARKER_NAME_SIZE]) {
        (void) snprintf(ret, MARKER_NAME_SIZE, "%.36s%s", uuid, suffix);
}

static void remove_marker(const char *uuid, const char *suffix) {
        char name[MARKER_NAME_SIZE];

        marker_name(uuid, suffix, name);
        (void) state_remove(DIR_INTENTS, name);
}

static void read_content(const char *uuid, int fd, IntentRecord *ret) {
        char undelivered[MARKER_NAME_SIZE];

        intent_log_read(fd, ret);
        marker_name(uuid, UNDELIVERED_SUFFIX, undelivered);
        ret->undelivered = state_exists(DIR_INTENTS, undelivered);
}

/* 0 stands for no termination, which is not the same as one at the boot. */
static bool died_within(const IntentRecord *record, uint64_t usec) {
        return record->dead_usec != 0 && record->dead_usec + usec >= now_boottime();
}

/* Removes the files of domains that were terminated long ago, except those locked by another worker. */
static void remove_expired_files(void) {
        _cleanup_listing_ StateListing listing = state_list(DIR_INTENTS);

        for (const char *uuid; (uuid = state_next(&listing));) {
                _cleanup_close_ int fd = wire_is_uuid(uuid) ? state_open(DIR_INTENTS, uuid, O_RDWR) : -1;
                IntentRecord record;

                if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0)
                        continue;
                read_content(uuid, fd, &record);
                bool is_idle = record.phase == INTENT_COMPLETED || record.phase == INTENT_NONE;
                bool is_recent = died_within(&record, DEFINITION_KEEP_SEC * USEC_PER_SEC);

                if (is_idle && !is_recent) {
                        remove_marker(uuid, UNDELIVERED_SUFFIX);
                        remove_marker(uuid, REPLIED_SUFFIX);
                        remove_marker(uuid, DELAYED_SUFFIX);
                        (void) state_remove(DIR_INTENTS, uuid);
                }
        }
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

int intent_open(const char *uuid, IntentFile *ret) {
        _cleanup_close_ int fd = -1;

        *ret = INTENT_FILE_CLOSED;
        COPY_STRING(ret->uuid, uuid);
        if (!state_exists(DIR_INTENTS, uuid))
                remove_expired_files();
        do {
                safe_close(fd);
                fd = state_open(DIR_INTENTS, uuid, O_RDWR | O_CREAT);
                if (fd < 0) {
                        log_full_errno(fd == -ENOENT ? LOG_DEBUG : LOG_WARNING, fd,
                                "Cannot create an intent file in " INTENT_LOG_DIR ": %m");
                        return 0;
                }
                if (flock(fd, LOCK_EX | LOCK_NB) < 0)
                        return -errno;
        } while (!is_linked(fd));
        read_content(uuid, fd, &ret->content);
        ret->xml = read_xml(fd);
        ret->fd = TAKE(fd, -1);
        return 0;
}

bool intent_each(bool (*each)(const char *uuid, void *userdata), void *userdata) {
        _cleanup_listing_ StateListing listing = state_list(DIR_INTENTS);
        bool all = true;

        for (const char *name; (name = state_next(&listing));)
                if (wire_is_uuid(name))
                        all = each(name, userdata) && all;
        return all;
}

static int write_marker(const char *uuid, const char *suffix) {
        char name[MARKER_NAME_SIZE];

        marker_name(uuid, suffix, name);
        return state_touch(DIR_INTENTS, name, 0);
}

void intent_save(IntentFile *intent) {
        IntentRecord record = intent->content;

        /* It belongs to one kill. */
        if (record.phase != INTENT_KILL)
                record.progress = (StoredProgress){};
        memcpy(record.version, INTENT_LOG_VERSION, sizeof(INTENT_LOG_VERSION));
        if (intent->fd >= 0 && pwrite(intent->fd, &record, sizeof(record), 0) != (ssize_t) sizeof(record))
                log_warning(
                        "Cannot write the intent file of %s: if this worker dies, the operation will not be resumed.",
                        intent->uuid);
}

static void drop_xml(IntentFile *intent) {
        if (intent->xml)
                explicit_bzero(intent->xml, strlen(intent->xml));
        free(TAKE(intent->xml, NULL));
}

/* The definition is stored after the record in the same file. */
void intent_keep_xml(IntentFile *intent, char *xml) {
        size_t size = strlen(xml);

        drop_xml(intent);
        intent->xml = xml;
        if (intent->fd >= 0 &&
                (size > XML_MAX || pwrite(intent->fd, xml, size, sizeof(intent->content)) != (ssize_t) size))
                log_warning(
                        "Cannot save the definition of %s: if this worker dies, the domain will not be restarted.",
                        intent->uuid);
}

void intent_remove_xml(IntentFile *intent) {
        drop_xml(intent);
        if (intent->fd >= 0 && ftruncate(intent->fd, sizeof(intent->content)) < 0)
                log_warning_errno(errno, "Cannot remove the saved definition of %s: %m", intent->uuid);
}

void intent_close(IntentFile *intent) {
        drop_xml(intent);
        intent->fd = safe_close(intent->fd);
}

void intent_record_termination(IntentFile *intent, const char *uri, const FenceRequest *request,
        const char *proof, IntentPhase next) {
        IntentRecord *record = &intent->content;

        record->phase = next;
        record->dead_usec = now_boottime();
        record->request = *request;
        record->started = false;
        memcpy(record->dead_request_id, request->id, sizeof(record->dead_request_id));
        memcpy(record->dead_idempotency_key, request->idempotency_key, sizeof(record->dead_idempotency_key));
        COPY_STRING(record->uri, uri);
        COPY_STRING(record->proof, proof);
        /* Before the termination is saved, or an undelivered reply could pass for a delivered one. */
        record->undelivered = write_marker(intent->uuid, UNDELIVERED_SUFFIX) >= 0;
        intent_save(intent);
}

/* The executor may remove the marker at any moment, so this must not create it. The time only grows, and so covers the old one. */
void intent_renew_undelivered(const char *uuid) {
        char name[MARKER_NAME_SIZE];

        marker_name(uuid, UNDELIVERED_SUFFIX, name);
        _cleanup_close_ int fd = state_open(DIR_INTENTS, name, O_WRONLY);
        if (fd >= 0)
                (void) dprintf(fd, "%" PRIu64, now_boottime());
}

static bool reply_is_lost(const IntentRecord *record) {
        char name[MARKER_NAME_SIZE];

        if (!record->undelivered || record->dead_usec == 0)
                return false;
        marker_name(record->request.uuid, UNDELIVERED_SUFFIX, name);
        uint64_t sent_usec = state_read_number(DIR_INTENTS, name);
        return (sent_usec > record->dead_usec ? sent_usec : record->dead_usec) + INTENT_UNDELIVERED_USEC >=
               now_boottime();
}

void intent_set_delayed(const char *uuid, bool is_delayed) {
        if (is_delayed)
                (void) write_marker(uuid, DELAYED_SUFFIX);
        else
                remove_marker(uuid, DELAYED_SUFFIX);
}

bool intent_is_delayed(const char *uuid) {
        char name[MARKER_NAME_SIZE];

        static_assert(sizeof(DELAYED_SUFFIX) <= sizeof(UNDELIVERED_SUFFIX), "see MARKER_NAME_SIZE");
        marker_name(uuid, DELAYED_SUFFIX, name);
        return state_exists(DIR_INTENTS, name);
}

uint64_t intent_reply_time(const IntentFile *intent) {
        char name[MARKER_NAME_SIZE];

        static_assert(sizeof(REPLIED_SUFFIX) <= sizeof(UNDELIVERED_SUFFIX), "see MARKER_NAME_SIZE");
        marker_name(intent->uuid, REPLIED_SUFFIX, name);
        uint64_t usec = state_read_number(DIR_INTENTS, name);
        return usec > intent->content.dead_usec ? usec : intent->content.dead_usec;
}

static bool terminated_within(const IntentRecord *record, const char *uri, uint64_t usec) {
        return died_within(record, usec) && streq(record->uri, uri);
}

bool intent_is_repeated(const IntentRecord *record, const char *uri, const FenceRequest *request) {
        return streq(record->uri, uri) &&
               fence_request_repeats(request, record->dead_idempotency_key, record->dead_usec);
}

bool intent_was_killed(const IntentRecord *record, const char *uri) {
        return !record->started && ((record->only_here && terminated_within(record, uri, REPEAT_USEC)) ||
                                           (streq(record->uri, uri) && reply_is_lost(record)));
}

bool intent_may_be_last(const IntentRecord *record, const char *uri) {
        return !record->started && record->phase != INTENT_KILL &&
               terminated_within(record, uri, DEFINITION_KEEP_SEC * USEC_PER_SEC);
}

static bool has_not_ended(const char *uuid, void *userdata) {
        const char *name = userdata;
        IntentRecord record;

        intent_log_peek(uuid, &record);
        return record.dead_usec == 0 || record.started || !streq(record.request.name, name);
}

bool intent_has_ended(const char *name) {
        return !intent_each(has_not_ended, (void *) name);
}

bool intent_is_unfinished(const IntentRecord *record, const char *uri) {
        return (record->phase == INTENT_KILL || record->phase == INTENT_START) && streq(record->uri, uri);
}

bool intent_find_killed(const char *uri, const char *target, IntentRecord *ret) {
        _cleanup_listing_ StateListing listing = state_list(DIR_INTENTS);
        bool found = false;

        for (const char *uuid; (uuid = state_next(&listing));) {
                IntentRecord record;

                if (!wire_is_uuid(uuid) || (wire_is_uuid(target) && strcasecmp(uuid, target) != 0))
                        continue;
                _cleanup_close_ int fd = state_open(DIR_INTENTS, uuid, O_RDONLY);
                if (fd < 0)
                        continue;
                read_content(uuid, fd, &record);
                bool is_relevant = intent_was_killed(&record, uri) || intent_is_unfinished(&record, uri) ||
                                   (record.was_transient && intent_may_be_last(&record, uri));
                bool is_target = wire_is_uuid(target) || streq(record.request.name, target);
                bool is_newest = !found || record.request.received_usec > ret->request.received_usec;

                if (!is_relevant || !is_target || !is_newest)
                        continue;
                found = true;
                *ret = record;
        }
        return found;
}

bool instance_is_ours_since(const char *uuid, uint64_t usec) {
        const StartProgress progress = held_last_progress(uuid);

        return progress.n_attempts > 0 && progress.attempt_usec >= usec &&
               (progress.stage == START_STAGE_DONE || progress.is_unanswered);
}

bool instance_is_restart(const DomainInstance *instance, const IntentRecord *last) {
        return last->request.action == ACTION_REBOOT && last->started && last->run.pid == instance->pid &&
               instance->started_usec < last->dead_usec + START_REQUEST_USEC;
}

bool instance_is_later(
        const DomainInstance *instance, const FenceRequest *request, const IntentRecord *last) {
        bool is_of_last = last->phase == INTENT_START || (last->started && last->run.pid == instance->pid);
        bool was_accepted_earlier = is_of_last ? last->request.received_usec <= request->received_usec
                                               : instance_is_ours_since(request->uuid, 0);

        if (fence_request_wish(request) == ACTION_OFF && was_accepted_earlier)
                return false;
        return instance->started_usec > request->received_usec + 20 * USEC_PER_MSEC;
}
