/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl remove: removes domains or keys from a group, or the whole group. */

#include "setup/membership.h"
#include "setup/site.h"
#include "verbs.h"

#include <stdio.h>

static int remove_domain(Membership *m, const char *argument) {
        _cleanup_free_ char *word = NULL;

        int r = membership_resolve(m, argument, &word);
        if (r < 0)
                return r;
        Identity id = membership_identify(m, word);
        const ConfWord *member = group_file_member(&m->group, id);
        if (!member)
                report_warning(&m->t, "Members= in %s does not have %s.", m->group.path, word);
        for (; r >= 0 && member; member = group_file_member(&m->group, id))
                r = membership_drop(m, member);
        return r;
}

static int remove_key(Membership *m, const char *name) {
        int r = membership_drop_key(m, name);

        if (r == 0)
                report_warning(&m->t, "Sources= in %s does not have key:%s.", m->group.path, name);
        return r;
}

static int edit_group(Membership *m, char *const *domains, const char *const *keys) {
        const ConfWords *members = &m->group.words[GROUP_MEMBERS];
        bool everything = !*domains && !*keys;
        int r = everything ? 0 : membership_require_valid(m);

        while (r >= 0 && everything && members->n > 0)
                r = membership_drop(m, members->list);
        for (; r >= 0 && *domains; domains++)
                r = remove_domain(m, *domains);
        for (; r >= 0 && *keys; keys++)
                r = remove_key(m, *keys);
        return r;
}

/* No failure, so that the command can be repeated. */
static void warn_of_missing_group(Membership *m, char *const *operands) {
        const GroupFile *meant = membership_find_group(m, m->group.name);

        (void) put_array(m->t.document, "access");
        if (!meant) {
                report_warning(&m->t, "There is no group %s.", m->group.name);
                return;
        }
        _cleanup_free_ char *words = shell_quote(meant->name);
        for (char *const *word = operands; *word; word++) {
                _cleanup_free_ char *quoted = shell_quote(*word);

                text_append(&words, " ", quoted);
        }
        report_warning(&m->t,
                "There is no group %s. To remove that member of %s, run: fence-virtctl remove %s%s",
                m->group.name, meant->name, words, role_of_process() == ROLE_ALONE ? "" : " --all-hosts");
}

static int remove_from_group(Membership *m, char *const *operands, const char *const *keys) {
        if (!m->old) {
                warn_of_missing_group(m, operands);
                return 0;
        }
        int r = edit_group(m, operands + 1, keys);
        if (r < 0)
                return r;
        membership_compare(m);
        r = membership_store(m);
        if (r < 0)
                return r;
        r = membership_activate(m, false);
        if (r >= 0 && role_of_process() != ROLE_PEER)
                fence_device_report(m, false);
        return r;
}

int verb_remove(int argc, char *argv[]) {
        _cleanup_free_ const char **keys = must(calloc((size_t) argc, sizeof(*keys)));
        Membership m = {};
        bool all_hosts = false;
        const Option options[] = {
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&m.t.dry_run),
                { "key", "NAME", "take this key out of the group", .list = keys },
                { "no-channel", NULL, "do not change any domain", .flag = &m.no_channel },
                OPTION_JSON(&m.t.json),
                {},
        };
        const Syntax syntax = { "remove GROUP [DOMAIN...] [OPTION...]",
                "Removes these domains and keys from the group, and reloads. If none is named, removes all members.\n"
                "Deletes a group that has no member left, and the channel of a domain that is in no other group.",
                options, "Example: fence-virtctl remove web web3" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if (n == 0)
                return options_usage_error(&syntax);
        if (all_hosts && role_of_process() == ROLE_ALONE)
                return all_hosts_run(&m.t, &(RepeatedCommand){ argc, argv });
        operands[0] = group_name_of_argument(operands[0]);
        r = membership_begin(&m, operands[0]);
        return membership_end(&m, r < 0 ? r : remove_from_group(&m, operands, keys));
}
