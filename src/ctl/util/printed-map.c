/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/printed-map.h"
#include "state/files.h"
#include "util/output.h"

#define FILE_PREFIX "map-"

int printed_map_store(const char *group, const HostMapEntry *entries, size_t n) {
        _cleanup_free_ char *file = text_format(FILE_PREFIX "%s", group), *text = NULL;

        for (size_t i = 0; i < n; i++) {
                if (!entries[i].name || !entries[i].uuid || strchr(entries[i].name, '\n'))
                        continue;
                _cleanup_free_ char *line = text_format("%s %s\n", entries[i].uuid, entries[i].name);
                text_append(&text, "", line);
        }
        return text ? state_write(DIR_CTL_STATE, file, text, 0) : state_remove(DIR_CTL_STATE, file);
}

void printed_maps_each(void (*visit)(const char *group, const char *name, const char *uuid, void *userdata),
        void *userdata) {
        _cleanup_listing_ StateListing listing = state_list(DIR_CTL_STATE);

        for (const char *file; (file = state_next(&listing));) {
                _cleanup_free_ char *text =
                        starts_with(file, FILE_PREFIX) ? state_text(DIR_CTL_STATE, file) : NULL;

                for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                        const char *uuid = strsep(&line, " ");

                        if (line && wire_is_uuid(uuid))
                                visit(file + strlen(FILE_PREFIX), line, uuid, userdata);
                }
        }
}
