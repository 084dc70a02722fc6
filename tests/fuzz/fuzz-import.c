/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the importer with all legacy formats. It must either fail with a printable message or generate only files that
 * fence-virt accepts. */

#include <string.h>

#include "channel/channels-conf.h"
#include "fuzz-file.h"
#include "import/translate.h"
#include "policy/policy-data.h"
#include "policy/settings.h"

static int parse_word(const char *value, void *target, const char **reason) {
        return *value && !strpbrk(value, " \t") ? 0 : -EINVAL;
}

/* For unit files: an empty value resets a list, and ExecStart= has several words. */
static int parse_any(const char *value, void *target, const char **reason) {
        return 0;
}

static const ConfItem unit_items[] = {
        { "Socket", "ExecStartPre", parse_any },
        { "Socket", "ListenStream", parse_any, 0, CONF_REPEATABLE },
        { "Socket", "ListenDatagram", parse_any, 0, CONF_REPEATABLE },
        { "Socket", "ListenNetlink", parse_any, 0, CONF_REPEATABLE },
        { "Service", "ExecStart", parse_any, 0, CONF_REPEATABLE },
        { "Service", "Environment", parse_word },
};

static void check_file(Policy *p, const PlanFile *file) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_(channels_conf_done) ChannelsConf channels = {};
        size_t size = strlen(file->text);
        ConfError e;
        char nothing;
        int r;

        if (starts_with(file->path, GROUPS_DIR))
                r = policy_parse_group(p, "group", file->path, file->text, size, &e);
        else if (streq(file->path, IMPORTED_CONF))
                r = settings_load(
                        fuzz_write("imported.conf", file->text, size), "/nonexistent", &settings, &e);
        else if (streq(file->path, CHANNELS_PATH))
                r = channels_conf_read(fuzz_write("channels.conf", file->text, size), &channels, &e);
        else
                r = conf_parse(
                        file->path, file->text, size, unit_items, ELEMENTSOF(unit_items), &nothing, &e);
        check(r == 0);
}

static void check_plan(const Plan *plan) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_DENY);

        check(p && plan->transport);
        for (size_t i = 0; i < plan->n_files; i++)
                check_file(p, &plan->files[i]);
        check(!plan->allows_all || p->n_groups == 0);
        for (size_t i = 0; i < plan->n_notes; i++) {
                check(plan->notes[i].text[0] && (i == 0 || plan->notes[i - 1].line <= plan->notes[i].line));
                check(utf8_is_printable((const uint8_t *) plan->notes[i].text, strlen(plan->notes[i].text)));
        }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(legacy_conf_done) LegacyConf old = {};
        _cleanup_(plan_done) Plan plan = {};
        ConfError e = {};
        int r = legacy_conf_read("old.conf", (const char *) data, size, &old, &e);

        if (r == 0)
                r = translate("old.conf", &old, &plan, &e);
        check(r == 0 || r == -EBADMSG);
        if (r == 0)
                check_plan(&plan);
        else
                check(e.message[0] && utf8_is_printable((const uint8_t *) e.message, strlen(e.message)));
        return 0;
}
