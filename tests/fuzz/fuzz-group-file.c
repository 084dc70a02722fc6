/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the reader with which fence-virtctl edits group files. Each word lies within its assignment, and that within the file.
 * Also fuzzes the readers with which "explain" finds lines. */

#include "fuzz.h"
#include "verbs/explain-rules.h"

static void fuzz_lines(const GroupFile *g, const uint8_t *data, size_t size) {
        static const ConfItem item = { "Policy", "Never", never_list_parse, 0,
                CONF_LIST | CONF_LOCATED | CONF_REPEATABLE };
        const PolicyDomain domain = { "web1", "", "infra" };
        _cleanup_(citations_done) Citations rules = {};
        _cleanup_(never_list_done) NeverList never = {};

        cite_domain(&rules, g, "web1", &domain, true);
        cite_source(&rules, g, "192.0.2.7");
        cite_source(&rules, g, "2001:db8::7");
        if (size > 0 && conf_parse("fence-virt.conf", (const char *) data, size, &item, 1, &never,
                                &(ConfError){}) >= 0) {
                check(never.entry_words.n == never.entries.n && never.alias_words.n == never.aliases.n);
                cite_never(&rules, &never, "web1", &domain);
        }
        for (size_t i = 0; i < rules.n; i++)
                check(rules.list[i].line >= 1 && rules.list[i].line <= size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(group_file_done) GroupFile g = {};

        log_set_max_level(-1);
        check(group_file_parse("web", "web.conf", size > 0 ? (const char *) data : "", size, &g) == 0);
        for (GroupKey key = 0; key < _GROUP_KEY_MAX; key++)
                for (size_t i = 0; i < g.words[key].n; i++) {
                        const ConfWord *w = &g.words[key].list[i];

                        check(g.error >= 0 && w->text[0] && w->line >= 1);
                        check(w->setting_start <= w->start && w->start < w->end &&
                                w->end <= w->setting_end && w->setting_end <= size);
                }
        fuzz_lines(&g, data, size);
        return 0;
}
