/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-start.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/marker.h"
#include "basic/text-file.h"
#include "protocol/wire.h"

#include <inttypes.h>

/* The record of an automatic start is empty, and has the time of its file. Any other has two lines: one of these words with the name, and
 * the numbers of format_record(). Release 0.4.0 wrote only the first line, and only for a restart. */
#define RESTART "restart "
#define START   "start "
/* On a single host, it put this and the end of the permit before that. */
#define ALONE "alone "

enum { NUMBERS_SIZE = 200, RECORD_SIZE = sizeof(RESTART) + DOMAIN_NAME_SIZE + NUMBERS_SIZE };

static bool take_numbers(char **text, const uint64_t *limits, size_t n, uint64_t *ret) {
        for (size_t i = 0; i < n; i++)
                if (!*text || !text_take_number(text, limits[i], &ret[i]))
                        return false;
        return true;
}

/* Root builds paths from the name. One that libvirt's QEMU driver would reject counts as unknown, and a lookup of the UUID supplies it. */
static void take_name(const char *text, char ret[static DOMAIN_NAME_SIZE]) {
        copy_string_sized(ret, DOMAIN_NAME_SIZE, text && !strchr(text, '/') ? text : "");
}

static const char *format_record(const HeldStart *held, char ret[static RECORD_SIZE]) {
        (void) snprintf(ret, RECORD_SIZE, "%s%s\n%d %" PRIu64 " %" PRIu64 " %d %" PRIu64 " %" PRIu64 " %d",
                held_is_automatic(held) ? START : RESTART, held->name, (int) held->kind, held->id,
                held->accepted_usec, (int) held->permit, held->permit_end_usec, held->not_before_usec,
                held->is_transient);
        return ret;
}

/* Advances *text past the record. Leaves what the text does not say. */
static bool parse_record(char **text, HeldStart *held) {
        static const uint64_t limits[] = { _HELD_KIND_MAX - 1, UINT64_MAX, UINT64_MAX, _PERMIT_MAX - 1,
                UINT64_MAX, UINT64_MAX, 1 };
        uint64_t n[ELEMENTSOF(limits)], alone_usec = 0;
        char *line = strsep(text, "\n");

        if (line && starts_with(line, ALONE)) {
                line += strlen(ALONE);
                (void) text_take_number(&line, UINT64_MAX, &alone_usec);
        }
        if (!line || (!starts_with(line, RESTART) && !starts_with(line, START)))
                return false;
        take_name(strchr(line, ' ') + 1, held->name);
        if (!take_numbers(&(char *){ strsep(text, "\n") }, limits, ELEMENTSOF(limits), n) ||
                n[0] == HELD_NONE || n[1] == 0) {
                held->kind = starts_with(line, RESTART) ? HELD_RESTART : HELD_ONCE;
                held->permit = alone_usec == 0            ? PERMIT_NONE
                               : alone_usec == UINT64_MAX ? PERMIT_DISKS
                                                          : PERMIT_KILL;
                held->permit_end_usec = alone_usec;
                return true;
        }
        held->kind = (HeldKind) n[0];
        held->id = n[1];
        held->accepted_usec = n[2];
        held->permit = (StartPermit) n[3];
        held->permit_end_usec = n[4];
        held->not_before_usec = n[5];
        held->is_transient = n[6];
        return true;
}

/* HELD_NONE unless the file has a text. `id` is 0 if there is no file. */
static HeldStart read_file_in(const char *directory, const char *uuid) {
        HeldStart held = { .id = marker_time(directory, uuid) };
        _cleanup_free_ char *text = held.id != 0 ? marker_read(directory, uuid) : NULL;

        COPY_STRING(held.uuid, uuid);
        held.accepted_usec = held.id;
        (void) parse_record(&(char *){ text }, &held);
        return held;
}

/* A report has three lines: the name, the reason, and the numbers. The hook and release 0.4.0 write only the first ones.
 * Release 0.5.0 lacks the last number. */
static HeldReport read_report(const char *uuid, char ret_name[static DOMAIN_NAME_SIZE]) {
        static const uint64_t limits[] = { UINT64_MAX, _START_STAGE_MAX - 1, _START_CAUSE_MAX - 1,
                UINT32_MAX, UINT64_MAX, 1, UINT64_MAX, INT32_MAX };
        _cleanup_free_ char *text = marker_read(GATE_WAITING_DIR, uuid);
        uint64_t n[ELEMENTSOF(limits)];
        HeldReport report = {};
        char *rest = text;

        take_name(strsep(&rest, "\n"), ret_name);
        COPY_STRING(report.reason, strsep(&rest, "\n") ?: "");
        if (!take_numbers(&rest, limits, ELEMENTSOF(limits), n) ||
                (n[1] == START_STAGE_DROPPED && start_cause_class((StartCause) n[2]) < START_IS_OBSOLETE))
                return report;
        report.progress = (StartProgress){ n[0], (StartStage) n[1], (StartCause) n[2], (unsigned) n[3], n[4],
                n[5], n[6], (int32_t) n[7] };
        (void) text_take_number(&rest, UINT64_MAX, &report.progress.refused_usec);
        return report;
}

HeldReport held_report_read(const HeldStart *held) {
        HeldReport report = read_report(held->uuid, (char[DOMAIN_NAME_SIZE]){});

        if (report.progress.id != 0 && report.progress.id != held->id)
                report = (HeldReport){};
        report.progress.id = held->id;
        return report;
}

StartProgress held_last_progress(const char *uuid) {
        return read_report(uuid, (char[DOMAIN_NAME_SIZE]){}).progress;
}

void held_report_write(const HeldStart *held, const HeldReport *report) {
        char text[DOMAIN_NAME_SIZE + HELD_REASON_SIZE + NUMBERS_SIZE];
        const StartProgress *p = &report->progress;

        (void) snprintf(text, sizeof(text),
                "%s\n%.*s\n%" PRIu64 " %d %d %u %" PRIu64 " %d %" PRIu64 " %d %" PRIu64, held->name,
                (int) strcspn(report->reason, "\n"), report->reason, p->id, (int) p->stage, (int) p->cause,
                p->n_attempts, p->attempt_usec, p->is_unanswered, p->retry_usec, (int) p->pid,
                p->refused_usec);
        (void) marker_write(GATE_WAITING_DIR, held->uuid, text, false);
}

HeldStart held_read(const char *uuid) {
        if (!wire_is_uuid(uuid))
                return (HeldStart){};
        HeldStart held = read_file_in(GATE_HELD_DIR, uuid);
        if (held.kind != HELD_NONE)
                return held;
        const HeldStart stored = read_file_in(GATE_HELD_ONCE_DIR, uuid);
        if (stored.kind != HELD_NONE)
                return held_after_boot(stored);
        if (!held_exists(uuid) || (held.id == 0 && stored.id == 0))
                return (HeldStart){};
        if (held.id == 0)
                held = stored;
        held.kind = stored.id != 0 ? HELD_ONCE : HELD_AUTOSTART;
        (void) read_report(uuid, held.name);
        return held;
}

bool held_exists(const char *uuid) {
        return wire_is_uuid(uuid) &&
               (marker_exists(GATE_HELD_DIR, uuid) || marker_exists(GATE_HELD_ONCE_DIR, uuid));
}

void held_each(void (*visit)(const HeldStart *held, void *userdata), void *userdata) {
        static const char *const directories[] = { GATE_HELD_ONCE_DIR, GATE_HELD_DIR };

        for (size_t i = 0; i < ELEMENTSOF(directories); i++) {
                _cleanup_(closedirp) DIR *dir = opendir(directories[i]);

                for (const struct dirent *entry; dir && (entry = readdir(dir));) {
                        bool comes_later = i == 0 && marker_exists(GATE_HELD_DIR, entry->d_name);
                        const HeldStart held = held_read(entry->d_name);

                        if (held.kind != HELD_NONE && !comes_later)
                                visit(&held, userdata);
                }
        }
}

/* The clock may have been set since. A record in /run is not older than the boot, and the ID of a request's is its CLOCK_BOOTTIME. */
uint64_t held_age(const HeldStart *held) {
        uint64_t now_usec = clock_usec(CLOCK_REALTIME), uptime_usec = now_boottime(),
                 age_usec = now_usec > held->accepted_usec ? now_usec - held->accepted_usec : 0;

        if (held->id <= uptime_usec && read_file_in(GATE_HELD_DIR, held->uuid).id == held->id)
                return uptime_usec - held->id;
        return age_usec > uptime_usec && marker_exists(GATE_HELD_DIR, held->uuid) ? uptime_usec : age_usec;
}

int held_add_automatic(const char *uuid, const char *name, bool once) {
        if (!wire_is_uuid(uuid))
                return -EINVAL;
        if (!marker_exists(GATE_HELD_DIR, uuid)) {
                (void) marker_write(GATE_WAITING_DIR, uuid, name, false);
                /* This start replaces one from before the boot, which a fence of that time would cancel. */
                if (read_file_in(GATE_HELD_ONCE_DIR, uuid).kind == HELD_RESTART)
                        (void) marker_remove(GATE_HELD_ONCE_DIR, uuid, false);
        }
        /* Without a sync, which would delay the boot. An orderly shutdown keeps the file. */
        int r = once ? marker_touch(GATE_HELD_ONCE_DIR, uuid, false) : 0;
        return r < 0 ? r : marker_touch(GATE_HELD_DIR, uuid, false);
}

int held_add(const HeldStart *held) {
        char text[RECORD_SIZE];

        if (!wire_is_uuid(held->uuid))
                return -EINVAL;
        int r = marker_write(GATE_HELD_DIR, held->uuid, format_record(held, text), false);
        if (r != -ENOSPC || held->kind == HELD_ON)
                return r;
        /* An empty file needs no space, and makes systemd start the service. */
        r = marker_write(GATE_HELD_ONCE_DIR, held->uuid, text, false);
        if (r >= 0)
                r = marker_remove(GATE_HELD_DIR, held->uuid, false);
        return r < 0 ? r : marker_touch(GATE_HELD_DIR, held->uuid, false);
}

int held_store(const HeldStart *held) {
        char text[RECORD_SIZE];

        if (held->kind != HELD_RESTART || held->permit == PERMIT_KILL ||
                !marker_exists(GATE_HELD_DIR, held->uuid))
                return 0;
        int r = marker_write(GATE_HELD_ONCE_DIR, held->uuid, format_record(held, text), true);
        /* An "off" may have removed it meanwhile. */
        return marker_exists(GATE_HELD_DIR, held->uuid)
                       ? r
                       : marker_remove(GATE_HELD_ONCE_DIR, held->uuid, true);
}

enum { STANDBY_NAME_SIZE = 1 + DOMAIN_UUID_SIZE };

static const char *standby_name(const char *uuid, char ret[static STANDBY_NAME_SIZE]) {
        (void) snprintf(ret, STANDBY_NAME_SIZE, ".%.36s", uuid);
        return ret;
}

int standby_add(const HeldStart *held) {
        char name[STANDBY_NAME_SIZE], text[RECORD_SIZE];

        return marker_write(GATE_HELD_DIR, standby_name(held->uuid, name), format_record(held, text), false);
}

int standby_remove(const char *uuid) {
        char name[STANDBY_NAME_SIZE];

        return wire_is_uuid(uuid) ? marker_remove(GATE_HELD_DIR, standby_name(uuid, name), false) : 0;
}

bool standby_exists(const char *uuid) {
        char name[STANDBY_NAME_SIZE];

        return wire_is_uuid(uuid) && marker_exists(GATE_HELD_DIR, standby_name(uuid, name));
}

int standby_activate(const char *uuid) {
        _cleanup_close_ int dir = open(GATE_HELD_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        char name[STANDBY_NAME_SIZE];

        return dir < 0 || renameat2(dir, standby_name(uuid, name), dir, uuid, RENAME_NOREPLACE) < 0 ? -errno
                                                                                                    : 0;
}

/* The starter turns a record into a standby record, and the hook turns that back. The removals follow that order, so that neither move can
 * take the start past them. */
int held_cancel(const char *uuid) {
        if (!wire_is_uuid(uuid))
                return 0;
        int r = marker_remove(GATE_HELD_DIR, uuid, false);
        if (r >= 0)
                r = standby_remove(uuid);
        if (r >= 0)
                r = marker_remove(GATE_HELD_DIR, uuid, false);
        int k = marker_remove(GATE_HELD_ONCE_DIR, uuid, true);
        return r < 0 ? r : k;
}

int held_remove(const char *uuid) {
        int r = held_cancel(uuid);

        (void) dropped_remove(uuid);
        return r;
}

/* The stored file goes first, since the record would otherwise seem to be from before the boot. Its sync takes a while. */
int held_remove_exactly(const HeldStart *held) {
        if (held_read(held->uuid).id != held->id)
                return 0;
        int r = held->kind == HELD_ON ? 0 : marker_remove(GATE_HELD_ONCE_DIR, held->uuid, true);
        if (r < 0)
                return r;
        const HeldStart current = read_file_in(GATE_HELD_DIR, held->uuid);
        return current.kind == HELD_NONE || current.id == held->id
                       ? marker_remove(GATE_HELD_DIR, held->uuid, false)
                       : 0;
}

enum { NAME_FILE_SIZE = 32 };

static const char *name_file(const char *name, char ret[static NAME_FILE_SIZE]) {
        (void) snprintf(ret, NAME_FILE_SIZE, "%016" PRIx64 ".name", hash64_add(HASH64_INIT, name));
        return ret;
}

static void remove_if_named(const HeldStart *held, void *userdata) {
        if (streq(held->name, userdata))
                (void) held_remove(held->uuid);
}

static void remove_dropped_if_named(const DroppedStart *dropped, void *userdata) {
        remove_if_named(&dropped->held, userdata);
}

static void note_start(const char *file) {
        char text[NUMBERS_SIZE];

        (void) snprintf(text, sizeof(text), "%" PRIu64, now_boottime());
        (void) marker_touch(GATE_STARTED_DIR, file, false);
        /* An empty file needs no space. */
        if (marker_write(GATE_STARTED_RUN_DIR, file, text, false) < 0 &&
                marker_remove(GATE_STARTED_RUN_DIR, file, false) >= 0)
                (void) marker_touch(GATE_STARTED_RUN_DIR, file, false);
}

void held_note_instance(const char *uuid, const char *name, bool is_ours) {
        char file[NAME_FILE_SIZE];

        if (!wire_is_uuid(uuid))
                return;
        note_start(uuid);
        note_start(name_file(name, file));
        /* A later hook can still fail the start, so the service removes its own record. */
        if (is_ours)
                return;
        (void) held_remove(uuid);
        (void) marker_remove(GATE_WAITING_DIR, uuid, false);
        held_each(remove_if_named, (void *) name);
        dropped_each(remove_dropped_if_named, (void *) name);
}

static uint64_t age_of_start(const char *file) {
        _cleanup_free_ char *text = marker_read(GATE_STARTED_RUN_DIR, file);
        uint64_t usec = text ? strtoull(text, NULL, 10) : 0, uptime_usec = now_boottime();

        if (usec != 0 && usec <= uptime_usec)
                return uptime_usec - usec;
        uint64_t now_usec = clock_usec(CLOCK_REALTIME);
        usec = marker_time(GATE_STARTED_DIR, file);
        if (usec == 0 || usec > now_usec)
                return UINT64_MAX;
        bool is_of_this_boot = marker_exists(GATE_STARTED_RUN_DIR, file);
        return is_of_this_boot || now_usec - usec > uptime_usec ? now_usec - usec : uptime_usec;
}

uint64_t held_instance_age(const char *uuid, const char *name) {
        char file[NAME_FILE_SIZE];
        uint64_t of_uuid = wire_is_uuid(uuid) ? age_of_start(uuid) : UINT64_MAX,
                 of_name = age_of_start(name_file(name, file));

        return of_uuid < of_name ? of_uuid : of_name;
}

bool held_has_instance_since(const char *uuid, const char *name, uint64_t usec) {
        return held_instance_age(uuid, name) < now_boottime() - usec;
}

/* The file of a dropped start has its record, and the reason on a third line. */
int dropped_add(const HeldStart *held, const char *reason) {
        char record[RECORD_SIZE], text[RECORD_SIZE + HELD_REASON_SIZE];

        (void) snprintf(text, sizeof(text), "%s\n%s", format_record(held, record), reason);
        return marker_write(GATE_DROPPED_DIR, held->uuid, text, true);
}

int dropped_remove(const char *uuid) {
        return wire_is_uuid(uuid) ? marker_remove(GATE_DROPPED_DIR, uuid, false) : 0;
}

void dropped_each(void (*visit)(const DroppedStart *dropped, void *userdata), void *userdata) {
        _cleanup_(closedirp) DIR *dir = opendir(GATE_DROPPED_DIR);

        for (const struct dirent *entry; dir && (entry = readdir(dir));) {
                _cleanup_free_ char *text =
                        wire_is_uuid(entry->d_name) ? marker_read(GATE_DROPPED_DIR, entry->d_name) : NULL;
                DroppedStart dropped = {};
                char *rest = text;

                if (!parse_record(&rest, &dropped.held))
                        continue;
                COPY_STRING(dropped.held.uuid, entry->d_name);
                COPY_STRING(dropped.reason, rest ?: "");
                visit(&dropped, userdata);
        }
}
