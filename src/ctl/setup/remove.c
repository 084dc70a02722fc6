/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl remove: removes domains from a group, or the whole group. */

#include "setup/membership.h"
#include "setup/site.h"
#include "verbs.h"

#include <stdio.h>

static int remove_domain(Membership *m, const char *word) {
        Identity id = membership_identify(m, word);
        const ConfWord *member = group_file_member(&m->group, id);
        int r = 0;

        if (!member)
                report_warning(&m->t, "Members= in %s does not have %s.", m->group.path, word);
        for (; r >= 0 && member; member = group_file_member(&m->group, id))
                r = membership_drop(m, member);
        return r;
}

static int edit_group(Membership *m, char *const *domains) {
        const ConfWords *members = &m->group.words[GROUP_MEMBERS];
        int r = *domains ? membership_require_valid(m) : 0;

        while (r >= 0 && !*domains && members->n > 0)
                r = membership_drop(m, members->list);
        for (; r >= 0 && *domains; domains++)
                r = remove_domain(m, *domains);
        return r;
}

static int remove_from_group(Membership *m, char *const *domains) {
        if (!m->old) {
                report_warning(&m->t, "There is no group %s.", m->group.name);
                return 0;
        }
        int r = edit_group(m, domains);
        if (r < 0)
                return r;
        r = membership_store(m);
        if (r < 0)
                return r;
        r = membership_activate(m, false);
        if (r >= 0 && role_of_process() != ROLE_PEER)
                fence_device_report(m, false);
        return r;
}

int verb_remove(int argc, char *argv[]) {
        Membership m = {};
        bool all_hosts = false;
        const Option options[] = {
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&m.t.dry_run),
                { "no-channel", NULL, "do not change any domain", .flag = &m.no_channel },
                OPTION_JSON(&m.t.json),
                {},
        };
        const Syntax syntax = { "remove GROUP [DOMAIN...] [OPTION...]",
                "Removes these domains from the group, or all of them, and reloads. Deletes a group that has no\n"
                "member left, and the channel of a domain that is in no other group.",
                options, "Example: fence-virtctl remove web web3" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if (n == 0)
                return options_usage_error(&syntax);
        if (all_hosts && role_of_process() == ROLE_ALONE)
                return all_hosts_run(&m.t, argc, argv, NULL);
        r = membership_begin(&m, operands[0]);
        return membership_end(&m, r < 0 ? r : remove_from_group(&m, operands + 1));
}
