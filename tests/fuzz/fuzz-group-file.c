/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the reader with which fence-virtctl edits group files. Each word lies within its assignment, and that within the file.
 * Also fuzzes the readers with which "explain" finds lines, and "doctor" corrects them. */

#include "doctor/sed-command.h"
#include "explain-rules.h"
#include "fuzz.h"

static void fuzz_lines(const GroupFile *g, const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        const GroupWords *members = &g->words[GROUP_MEMBERS];
        _cleanup_(rules_done) Rules rules = {};

        rules_add_source(&rules, g, "192.0.2.7");
        rules_add_source(&rules, g, "2001:db8::7");
        rules_add_never(&rules, "fence-virt.conf", text, &(RuleDomain){ .shown = "web1", .name = "web1" });
        for (size_t i = 0; i < rules.n; i++)
                check(rules.list[i].line >= 1 && rules.list[i].line <= strlen(text));
        if (members->n > 0) {
                const GroupWord *last = &members->list[members->n - 1];
                _cleanup_free_ char *command = sed_command(g->path, g->text, last->start, last->end, "web2");

                check(!command || fuzz_is_printable(command, strlen(command) + 1));
        }
}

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
        fuzz_lines(&g, data, size);
        return 0;
}
