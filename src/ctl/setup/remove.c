/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl remove: removes domains from a group, or the whole group. */

#include "setup/all-hosts.h"
#include "setup/fence-device.h"
#include "verbs.h"

#include <getopt.h>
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
        if (r >= 0)
                r = membership_store(m);
        if (r >= 0)
                r = membership_activate(m, false);
        if (r >= 0 && role_of_process() != ROLE_PEER)
                fence_device_report(m, false);
        return r;
}

static void print_help(FILE *f) {
        (void) fputs(
                "Usage: fence-virtctl remove GROUP [DOMAIN...] [OPTION...]\n\n"
                "Removes these domains from the group, or all of them, and reloads. Deletes a group that has no\n"
                "member left, and the channel of a domain that is in no other group.\n\n"
                "  --all-hosts   do the same on each connected host, over ssh\n"
                "  --dry-run     show what would change\n"
                "  --no-channel  do not change any domain\n"
                "  --json        print the result as JSON\n\n"
                "Example: fence-virtctl remove web web3\n",
                f);
}

int verb_remove(int argc, char *argv[]) {
        static const struct option options[] = {
                { "all-hosts", no_argument, NULL, 'A' },
                { "dry-run", no_argument, NULL, 'n' },
                { "help", no_argument, NULL, 'h' },
                { "json", no_argument, NULL, 'j' },
                { "no-channel", no_argument, NULL, 'c' },
                {},
        };
        Membership m = {};
        bool all_hosts = false;

        for (int option; (option = getopt_long(argc, argv, "h", options, NULL)) >= 0;)
                switch (option) {
                case 'A':
                        all_hosts = role_of_process() == ROLE_ALONE;
                        break;
                case 'c':
                        m.no_channel = true;
                        break;
                case 'j':
                        m.t.json = true;
                        break;
                case 'n':
                        m.t.dry_run = true;
                        break;
                case 'h':
                        print_help(stdout);
                        return EXIT_SUCCESS;
                default:
                        return EXIT_USAGE;
                }
        if (argc == optind) {
                print_help(stderr);
                return EXIT_USAGE;
        }
        if (all_hosts)
                return all_hosts_run(&m.t, argc, argv, NULL);
        int r = membership_begin(&m, argv[optind]);
        return membership_end(&m, r < 0 ? r : remove_from_group(&m, argv + optind + 1));
}
