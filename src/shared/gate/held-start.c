/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-start.h"

#include "basic/file-io.h"
#include "basic/marker.h"
#include "basic/text-file.h"
#include "protocol/wire.h"

#include <inttypes.h>

/* The name follows. The files of the other kinds are empty. */
#define RESTART "restart "
/* HeldStart.alone_until_usec and a space follow, and then the above. */
#define ALONE "alone "

int held_add(const char *uuid, const char *name, bool once) {
        if (!wire_is_uuid(uuid))
                return -EINVAL;
        if (!marker_exists(GATE_WAITING_DIR, uuid))
                (void) marker_write(GATE_WAITING_DIR, uuid, name, false);
        /* This start replaces one from before the boot, which a fence of that time would cancel. */
        if (!marker_exists(GATE_HELD_DIR, uuid) && held_read(uuid).kind == HELD_RESTART)
                (void) marker_remove(GATE_HELD_ONCE_DIR, uuid, false);
        /* Without a sync, which would delay the boot. An orderly shutdown keeps the file. */
        int r = once ? marker_touch(GATE_HELD_ONCE_DIR, uuid, false) : 0;
        return r < 0 ? r : marker_touch(GATE_HELD_DIR, uuid, false);
}

static int write_restart(const char *directory, const char *uuid, const char *name, bool durable) {
        char text[sizeof(RESTART) + DOMAIN_NAME_SIZE];

        (void) snprintf(text, sizeof(text), RESTART "%s", name);
        return wire_is_uuid(uuid) ? marker_write(directory, uuid, text, durable) : -EINVAL;
}

int held_add_restart(const char *uuid, const char *name, uint64_t alone_until_usec) {
        char text[sizeof(ALONE) + 32 + sizeof(RESTART) + DOMAIN_NAME_SIZE];

        if (alone_until_usec == 0 || !wire_is_uuid(uuid))
                return write_restart(GATE_HELD_DIR, uuid, name, false);
        (void) snprintf(text, sizeof(text), ALONE "%" PRIu64 " " RESTART "%s", alone_until_usec, name);
        return marker_write(GATE_HELD_DIR, uuid, text, false);
}

int held_store(const HeldStart *held) {
        if (held->kind != HELD_RESTART || held->alone_until_usec > 0 ||
                !marker_exists(GATE_HELD_DIR, held->uuid))
                return 0;
        int r = write_restart(GATE_HELD_ONCE_DIR, held->uuid, held->name, true);
        /* An "off" may have removed it meanwhile. */
        return marker_exists(GATE_HELD_DIR, held->uuid) ? r : held_remove(held->uuid);
}

int held_remove(const char *uuid) {
        if (!wire_is_uuid(uuid))
                return 0;
        int r = marker_remove(GATE_HELD_DIR, uuid, false), k = marker_remove(GATE_HELD_ONCE_DIR, uuid, true);

        (void) marker_remove(GATE_WAITING_DIR, uuid, false);
        return r < 0 ? r : k;
}

bool held_exists(const char *uuid) {
        return wire_is_uuid(uuid) &&
               (marker_exists(GATE_HELD_DIR, uuid) || marker_exists(GATE_HELD_ONCE_DIR, uuid));
}

uint64_t held_time(const char *uuid) {
        return marker_time(GATE_HELD_DIR, uuid) ?: marker_time(GATE_HELD_ONCE_DIR, uuid);
}

static bool read_restart(const char *directory, HeldStart *held) {
        _cleanup_free_ char *text = marker_read(directory, held->uuid);
        char *rest = text;

        if (text && starts_with(text, ALONE)) {
                rest += strlen(ALONE);
                (void) text_take_number(&rest, UINT64_MAX, &held->alone_until_usec);
        }
        if (!rest || !starts_with(rest, RESTART))
                return false;
        COPY_STRING(held->name, rest + strlen(RESTART));
        return true;
}

HeldStart held_read(const char *uuid) {
        HeldStart held = {};

        if (!held_exists(uuid))
                return held;
        COPY_STRING(held.uuid, uuid);
        _cleanup_free_ char *waiting = marker_read(GATE_WAITING_DIR, uuid);
        char *reason = waiting;
        if (waiting)
                COPY_STRING(held.name, strsep(&reason, "\n"));
        if (reason)
                COPY_STRING(held.reason, reason);
        if (read_restart(GATE_HELD_DIR, &held) || read_restart(GATE_HELD_ONCE_DIR, &held))
                held.kind = HELD_RESTART;
        else
                held.kind = marker_exists(GATE_HELD_ONCE_DIR, uuid) ? HELD_ONCE : HELD_AUTOSTART;
        return held;
}

void held_set_reason(const HeldStart *held) {
        char text[sizeof(held->name) + sizeof(held->reason)];

        (void) snprintf(text, sizeof(text), "%s\n%s", held->name, held->reason);
        (void) marker_write(GATE_WAITING_DIR, held->uuid, text, false);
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

void held_note_start(const char *uuid, bool is_held) {
        if (wire_is_uuid(uuid))
                (void) (is_held ? marker_touch : marker_remove)(GATE_MADE_UP_DIR, uuid, false);
}

bool held_made_last_start(const char *uuid) {
        return marker_exists(GATE_MADE_UP_DIR, uuid);
}
