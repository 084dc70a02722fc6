/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-start.h"

#include "basic/hash.h"
#include "basic/text-file.h"
#include "protocol/wire.h"
#include "state/files.h"

#include <inttypes.h>

/* The record of an automatic start is empty, and has the time of its file. Any other has two lines: one of these words with the name, and
 * the numbers of format_record(). A stored restart may have only the first line. */
#define RESTART "restart "
#define START   "start "
/* This and the end of its permit may precede that line. */
#define ALONE "alone "

enum { NUMBERS_SIZE = 200, RECORD_SIZE = sizeof(RESTART) + DOMAIN_NAME_SIZE + NUMBERS_SIZE };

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
        if (!text_take_numbers(&(char *){ strsep(text, "\n") }, limits, ELEMENTSOF(limits), n) ||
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
static HeldStart read_file_in(StateDir directory, const char *uuid) {
        HeldStart held = { .id = state_time(directory, uuid) };
        _cleanup_free_ char *text = held.id != 0 ? state_text(directory, uuid) : NULL;

        COPY_STRING(held.uuid, uuid);
        held.accepted_usec = held.id;
        (void) parse_record(&(char *){ text }, &held);
        return held;
}

/* A report has three lines: the name, the reason, and the numbers. The hook writes only the first ones. */
static HeldReport read_report(const char *uuid, char ret_name[static DOMAIN_NAME_SIZE]) {
        static const uint64_t limits[] = { UINT64_MAX, _START_STAGE_MAX - 1, _START_CAUSE_MAX - 1,
                UINT32_MAX, UINT64_MAX, 1, UINT64_MAX, INT32_MAX, UINT64_MAX };
        _cleanup_free_ char *text = state_text(DIR_REPORTS, uuid);
        uint64_t n[ELEMENTSOF(limits)];
        HeldReport report = {};
        char *rest = text;

        take_name(strsep(&rest, "\n"), ret_name);
        COPY_STRING(report.reason, strsep(&rest, "\n") ?: "");
        if (!text_take_numbers(&rest, limits, ELEMENTSOF(limits), n) ||
                (n[1] == START_STAGE_DROPPED && start_cause_class((StartCause) n[2]) < START_IS_OBSOLETE))
                return report;
        report.progress = (StartProgress){ n[0], (StartStage) n[1], (StartCause) n[2], (unsigned) n[3], n[4],
                n[5], n[6], (int32_t) n[7], .refused_usec = n[8] };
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
        (void) state_write(DIR_REPORTS, held->uuid, text, 0);
}

HeldStart held_read(const char *uuid) {
        if (!wire_is_uuid(uuid))
                return (HeldStart){};
        HeldStart held = read_file_in(DIR_HELD, uuid);
        if (held.kind != HELD_NONE)
                return held;
        const HeldStart stored = read_file_in(DIR_HELD_STORED, uuid);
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
        return wire_is_uuid(uuid) && (state_exists(DIR_HELD, uuid) || state_exists(DIR_HELD_STORED, uuid));
}

static void visit_directory(
        StateDir dir, void (*visit)(const HeldStart *held, void *userdata), void *userdata) {
        _cleanup_listing_ StateListing listing = state_list(dir);

        for (const char *uuid; (uuid = state_next(&listing));) {
                bool comes_later = dir == DIR_HELD_STORED && state_exists(DIR_HELD, uuid);
                const HeldStart held = held_read(uuid);

                if (held.kind != HELD_NONE && !comes_later)
                        visit(&held, userdata);
        }
}

void held_each(void (*visit)(const HeldStart *held, void *userdata), void *userdata) {
        visit_directory(DIR_HELD_STORED, visit, userdata);
        visit_directory(DIR_HELD, visit, userdata);
}

/* The clock may have been set since. A record in /run is not older than the boot, and the ID of a request's is its CLOCK_BOOTTIME. */
uint64_t held_age(const HeldStart *held) {
        uint64_t now_usec = clock_usec(CLOCK_REALTIME), uptime_usec = now_boottime(),
                 age_usec = now_usec > held->accepted_usec ? now_usec - held->accepted_usec : 0;

        if (held->id <= uptime_usec && read_file_in(DIR_HELD, held->uuid).id == held->id)
                return uptime_usec - held->id;
        return age_usec > uptime_usec && state_exists(DIR_HELD, held->uuid) ? uptime_usec : age_usec;
}

int held_add_automatic(const char *uuid, const char *name, bool once) {
        if (!wire_is_uuid(uuid))
                return -EINVAL;
        if (!state_exists(DIR_HELD, uuid)) {
                (void) state_write(DIR_REPORTS, uuid, name, 0);
                /* This start replaces one from before the boot, which a fence of that time would cancel. */
                if (read_file_in(DIR_HELD_STORED, uuid).kind == HELD_RESTART)
                        (void) state_remove(DIR_HELD_STORED, uuid);
        }
        /* Without a sync, which would delay the boot. An orderly shutdown keeps the file. */
        int r = once ? state_touch(DIR_HELD_STORED, uuid, STATE_NO_SYNC) : 0;
        return r < 0 ? r : state_touch(DIR_HELD, uuid, 0);
}

int held_add(const HeldStart *held) {
        char text[RECORD_SIZE];

        if (!wire_is_uuid(held->uuid))
                return -EINVAL;
        int r = state_write(DIR_HELD, held->uuid, format_record(held, text), 0);
        if (r != -ENOSPC || held->kind == HELD_ON)
                return r;
        /* An empty file needs no space, and makes systemd start the service. */
        r = state_write(DIR_HELD_STORED, held->uuid, text, STATE_NO_SYNC);
        if (r >= 0)
                r = state_remove(DIR_HELD, held->uuid);
        return r < 0 ? r : state_touch(DIR_HELD, held->uuid, 0);
}

int held_store(const HeldStart *held) {
        char text[RECORD_SIZE];

        if (held->kind != HELD_RESTART || held->permit == PERMIT_KILL || !state_exists(DIR_HELD, held->uuid))
                return 0;
        int r = state_write(DIR_HELD_STORED, held->uuid, format_record(held, text), 0);
        /* An "off" may have removed it meanwhile. */
        return state_exists(DIR_HELD, held->uuid) ? r : state_remove_synced(DIR_HELD_STORED, held->uuid);
}

enum { STANDBY_NAME_SIZE = 1 + DOMAIN_UUID_SIZE };

static const char *standby_name(const char *uuid, char ret[static STANDBY_NAME_SIZE]) {
        (void) snprintf(ret, STANDBY_NAME_SIZE, ".%.36s", uuid);
        return ret;
}

int standby_add(const HeldStart *held) {
        char name[STANDBY_NAME_SIZE], text[RECORD_SIZE];

        return state_write(DIR_HELD, standby_name(held->uuid, name), format_record(held, text), 0);
}

int standby_remove(const char *uuid) {
        char name[STANDBY_NAME_SIZE];

        return wire_is_uuid(uuid) ? state_remove(DIR_HELD, standby_name(uuid, name)) : 0;
}

bool standby_exists(const char *uuid) {
        char name[STANDBY_NAME_SIZE];

        return wire_is_uuid(uuid) && state_exists(DIR_HELD, standby_name(uuid, name));
}

int standby_activate(const char *uuid) {
        char name[STANDBY_NAME_SIZE];

        return state_rename(DIR_HELD, standby_name(uuid, name), DIR_HELD, uuid, RENAME_NOREPLACE);
}

/* The starter turns a record into a standby record, and the hook turns that back. The removals follow that order, so that neither move can
 * take the start past them. */
int held_cancel(const char *uuid) {
        if (!wire_is_uuid(uuid))
                return 0;
        int r = state_remove(DIR_HELD, uuid);
        if (r >= 0)
                r = standby_remove(uuid);
        if (r >= 0)
                r = state_remove(DIR_HELD, uuid);
        int k = state_remove_synced(DIR_HELD_STORED, uuid);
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
        int r = held->kind == HELD_ON ? 0 : state_remove_synced(DIR_HELD_STORED, held->uuid);
        if (r < 0)
                return r;
        const HeldStart current = read_file_in(DIR_HELD, held->uuid);
        return current.kind == HELD_NONE || current.id == held->id ? state_remove(DIR_HELD, held->uuid) : 0;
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

static void note_start(const char *file, bool is_alive) {
        if (is_alive)
                (void) state_touch(DIR_STARTED, file, 0);
        /* An empty file needs no space. */
        if (state_write_number(DIR_STARTED_RUN, file, now_boottime()) < 0 &&
                state_remove(DIR_STARTED_RUN, file) >= 0)
                (void) state_touch(DIR_STARTED_RUN, file, 0);
}

void held_note_instance(const char *uuid, const char *name, bool is_ours, bool is_alive) {
        char file[NAME_FILE_SIZE];

        if (!wire_is_uuid(uuid))
                return;
        note_start(uuid, is_alive);
        note_start(name_file(name, file), is_alive);
        /* A script of the site can still fail the start, so the service removes its own record. */
        if (is_ours)
                return;
        (void) held_remove(uuid);
        (void) state_remove(DIR_REPORTS, uuid);
        held_each(remove_if_named, (void *) name);
        dropped_each(remove_dropped_if_named, (void *) name);
}

static uint64_t age_of_start(const char *file) {
        uint64_t usec = state_read_number(DIR_STARTED_RUN, file), uptime_usec = now_boottime();

        if (usec != 0 && usec <= uptime_usec)
                return uptime_usec - usec;
        uint64_t now_usec = clock_usec(CLOCK_REALTIME);
        usec = state_time(DIR_STARTED, file);
        if (usec == 0 || usec > now_usec)
                return UINT64_MAX;
        bool is_of_this_boot = state_exists(DIR_STARTED_RUN, file);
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
        return state_write(DIR_DROPPED, held->uuid, text, 0);
}

int dropped_remove(const char *uuid) {
        return state_remove(DIR_DROPPED, uuid);
}

void dropped_each(void (*visit)(const DroppedStart *dropped, void *userdata), void *userdata) {
        _cleanup_listing_ StateListing listing = state_list(DIR_DROPPED);

        for (const char *uuid; (uuid = state_next(&listing));) {
                _cleanup_free_ char *text = state_text(DIR_DROPPED, uuid);
                DroppedStart dropped = {};
                char *rest = text;

                if (!parse_record(&rest, &dropped.held))
                        continue;
                COPY_STRING(dropped.held.uuid, uuid);
                COPY_STRING(dropped.reason, rest ?: "");
                visit(&dropped, userdata);
        }
}
