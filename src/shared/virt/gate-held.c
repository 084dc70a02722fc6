/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate-held.h"

#include "file-io.h"
#include "text-file.h"

#include <limits.h>
#include <strings.h>

/* See "Files" in docs/host-states.md. */
enum { INVENTORY_FLAG_RUNNING = 1 << 1 };

static const char *marker(const char *directory, const char *uuid, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s", directory, uuid);
        return ret;
}

int held_add(const char *uuid, bool once) {
        char path[PATH_MAX];

        if (!uuid[0])
                return -EINVAL;
        /* Without a sync, which would delay the boot. An orderly shutdown keeps the file. */
        int r = once ? gate_marker_create(marker(GATE_HELD_ONCE_DIR, uuid, path), false) : 0;
        return r < 0 ? r : gate_marker_create(marker(GATE_HELD_DIR, uuid, path), false);
}

void held_remove(const char *uuid) {
        char path[PATH_MAX];

        (void) unlink(marker(GATE_HELD_DIR, uuid, path));
        (void) unlink(marker(GATE_HELD_ONCE_DIR, uuid, path));
}

bool held_is_once(const char *uuid) {
        char path[PATH_MAX];

        return access(marker(GATE_HELD_ONCE_DIR, uuid, path), F_OK) == 0;
}

bool held_exists(const char *uuid) {
        char path[PATH_MAX];

        return access(marker(GATE_HELD_DIR, uuid, path), F_OK) == 0 || held_is_once(uuid);
}

bool gate_is_overridden(void) {
        char text[sizeof(GATE_OVERRIDDEN)];

        return read_file_string(AT_FDCWD, GATE_DIR "/" GATE_OPEN, O_NOFOLLOW, text, sizeof(text)) > 0 &&
               strcmp(text, GATE_OVERRIDDEN) == 0;
}

typedef struct RunningDomain {
        const char *uuid, *name;
        uint64_t node;
} RunningDomain;

/* False unless the line is that of a running domain. */
static bool parse_running(char *line, RunningDomain *d) {
        d->uuid = strsep(&line, " ");
        char *numbers = strsep(&line, "\t");
        uint64_t seen, flags;

        (void) strsep(&line, "\t"); /* the labels */
        d->name = line;
        return line && text_take_number(&numbers, UINT64_MAX, &seen) &&
               text_take_number(&numbers, UINT32_MAX, &flags) &&
               text_take_number(&numbers, UINT32_MAX, &d->node) && flags & INVENTORY_FLAG_RUNNING;
}

static bool line_runs_elsewhere(char *line, const char *uuid, const char *name) {
        RunningDomain d;

        return parse_running(line, &d) && d.node != 0 && d.node != UINT32_MAX &&
               (strcasecmp(d.uuid, uuid) == 0 || strcmp(d.name, name) == 0);
}

bool inventory_text_runs_elsewhere(const char *text, const char *uuid, const char *name) {
        _cleanup_free_ char *copy = strdup(text);

        for (char *rest = copy; rest;)
                if (line_runs_elsewhere(strsep(&rest, "\n"), uuid, name))
                        return true;
        return !copy;
}

static bool read_inventory(char **ret) {
        return text_file_read(EXEC_RUN_DIR "/inventory.pending", ret) >= 0 ||
               text_file_read(STATE_DIR "/inventory", ret) >= 0;
}

bool held_was_seen_elsewhere(const char *uuid, const char *name) {
        _cleanup_free_ char *text = NULL;

        return read_inventory(&text) && inventory_text_runs_elsewhere(text, uuid, name);
}

int inventory_count_running(uint32_t node) {
        _cleanup_free_ char *text = NULL;
        char word[16];
        int n = 0;

        if (node == 0 || !read_inventory(&text))
                return -ENODATA;
        (void) snprintf(word, sizeof(word), " %u ", node);
        for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                RunningDomain d;

                if (starts_with(line, "complete ") && strstr(line, word))
                        return n;
                n += parse_running(line, &d) && d.node == node;
        }
        return -ENODATA;
}
