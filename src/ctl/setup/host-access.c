/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/host-access.h"
#include "basic/log.h"
#include "state/directories.h"
#include "util/host-settings.h"

#define UNKNOWN "Cannot tell who gains or loses access: %s."

/* The list is shallow. */
static GroupFile *apply_plan(const GroupFiles *old, const AccessPlan *plan, size_t *ret_n) {
        GroupFile *list = must(calloc(old->n + plan->n_groups + 1, sizeof(*list)));
        const GroupFiles replaced = { (GroupFile *) plan->groups, plan->n_groups };
        size_t n = 0;

        for (size_t i = 0; i < old->n; i++)
                if (!group_files_find(&replaced, old->list[i].name))
                        list[n++] = old->list[i];
        for (size_t i = 0; i < plan->n_groups; i++)
                if (plan->groups[i].words[GROUP_MEMBERS].n > 0)
                        list[n++] = plan->groups[i];
        *ret_n = n;
        return list;
}

static int compare(const AccessPlan *plan, const Settings *s, Access *ret, ConfError *ret_error) {
        _cleanup_(group_files_done) GroupFiles old = {}, last_good = {};

        int r = group_files_load(GROUP_FILES_DIR, &old);
        if (r < 0)
                return r;
        AccessRules rules[] = { [BEFORE] = { old.list, old.n, s->policy_default },
                [AFTER] = {
                        .policy_default = plan->allows_all ? POLICY_DEFAULT_ALLOW : s->policy_default } };
        _cleanup_free_ GroupFile *planned = apply_plan(&old, plan, &rules[AFTER].n_groups);
        rules[AFTER].groups = planned;
        r = access_compare(rules, &s->never, plan->keys, plan->domains, ret, ret_error);
        if (r != -EBADMSG)
                return r;

        /* The command may remove an invalid group. Until then, the executor uses its last valid copy. */
        r = group_files_load(LAST_GOOD_CONF_DIR "/groups.d", &last_good);
        if (r < 0)
                return r;
        rules[BEFORE].groups = last_good.list;
        rules[BEFORE].n_groups = last_good.n;
        return access_compare(rules, &s->never, plan->keys, plan->domains, ret, ret_error);
}

char *host_access_compare(const AccessPlan *plan, Access *ret) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_free_ char *error = NULL;
        char text[CONF_ERROR_SIZE];
        ConfError why = {};

        if (host_settings_load(&settings, &error) < 0)
                return text_format(UNKNOWN, error);
        int level = log_mute_warnings(); /* "check" shows the warnings */
        int r = compare(plan, settings, ret, &why);
        log_set_max_level(level);
        if (r >= 0)
                return NULL;
        return text_format(
                UNKNOWN, r == -EBADMSG ? conf_error_format(&why, text, sizeof(text)) : strerror(-r));
}

bool host_access_report(Transaction *t, const AccessPlan *plan, Access *ret) {
        _cleanup_free_ char *why = host_access_compare(plan, ret);

        if (why) {
                put_null(t->document, "access");
                report_warning(t, "%s", why);
                return false;
        }
        access_put(ret, t->document);
        for (size_t i = 0; i < ret->n_rows; i++) {
                _cleanup_free_ char *text = access_describe(ret, &ret->rows[i]);

                report_access(t, "%s", text);
        }
        return true;
}

void access_print(const Access *a) {
        for (size_t i = 0; i < a->n_rows; i++) {
                _cleanup_free_ char *text = access_describe(a, &a->rows[i]);

                output_labelled(COLOUR_NONE, ACCESS_LABEL, " %s", text);
        }
}
