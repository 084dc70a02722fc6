/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the reader with which fence-virtctl edits group files. Each word lies within its assignment, and that within the file. */

#include "fuzz.h"
#include "group-file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(group_file_done) GroupFile g = {};

        log_set_max_level(-1);
        check(group_file_parse("web", "web.conf", size > 0 ? (const char *) data : "", size, &g) == 0);
        for (GroupKey key = 0; key < _GROUP_KEY_MAX; key++)
                for (size_t i = 0; i < g.words[key].n; i++) {
                        const GroupWord *w = &g.words[key].list[i];

                        check(g.error >= 0 && w->text[0] && w->line >= 1);
                        check(w->setting_start <= w->start && w->start < w->end &&
                                w->end <= w->setting_end && w->setting_end <= size);
                }
        return 0;
}
