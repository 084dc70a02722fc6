/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl: dispatches the verbs. */

#include "basic/log.h"
#include "basic/names.h"
#include "verbs.h"
#include "version.h"

#include <stdio.h>

typedef struct Verb {
        const char *name, *arguments, *help;
        int (*run)(int argc, char *argv[]);
} Verb;

static const Verb verbs[] = {
        { "status", "", "Show readiness, listeners, groups and recent fencing", verb_status },
        { "add", "GROUP DOMAIN...", "Let domains fence each other", verb_add },
        { "remove", "GROUP [DOMAIN]", "Remove domains from a group, or the whole group", verb_remove },
        { "connect", "HOST...", "Connect hosts with corosync, over ssh", verb_connect },
        { "test", "GROUP [--real]", "Check a group, or watch a real fence by its cluster", verb_test },
        { "doctor", "", "Find out why fencing would fail, and how to repair it", verb_doctor },
        { "explain", "FROM ACTION TO", "Show the rule that allows or denies a request", verb_explain },
        { "history", "[DOMAIN]", "Show who fenced whom", verb_history },
        { "key", "VERB [NAME]", "Manage the keys: list, new, rotate", verb_key },
        { "check", "", "Check the configuration in " CONFDIR, verb_check },
        { "host", "[NAME VERB]", "List the other hosts, or mark one: off (no power), unknown, forget",
                verb_host },
        { "metrics", "", "Print the status as OpenMetrics text", verb_metrics },
        { "import", "FILE [--apply]", "Import the configuration of fence_virtd or fence_xvmd", verb_import },
};

static void print_help(FILE *f) {
        (void) fputs("Usage: fence-virtctl [VERB [ARGUMENTS]]\n\n", f);
        for (size_t i = 0; i < ELEMENTSOF(verbs); i++)
                (void) fprintf(f, "  %s %-*s %s\n", verbs[i].name, 22 - (int) strlen(verbs[i].name),
                        verbs[i].arguments, verbs[i].help);
        (void) fputs(
                "\nExamples:\n"
                "  fence-virtctl                                         the same as status\n"
                "  fence-virtctl add web web1=node1 web2=node2           let two guests fence each other\n"
                "  fence-virtctl connect kvm1 kvm2                       let guests on two hosts do that\n"
                "  fence-virtctl import /etc/fence_virt.conf             show what would be written\n"
                "  fence-virtctl import /etc/fence_virt.conf --apply     write it\n"
                "\nSee fence-virtctl(8).\n",
                f);
}

int main(int argc, char *argv[]) {
        const char *verb = argc > 1 ? argv[1] : "status";

        if (streq(verb, "--help") || streq(verb, "-h")) {
                print_help(stdout);
                return EXIT_SUCCESS;
        }
        if (streq(verb, "--version")) {
                (void) puts("fence-virtctl " BUILD_VERSION);
                return EXIT_SUCCESS;
        }
        if (starts_with(verb, "--timeout"))
                return verb_status(argc, argv);
        if (streq(verb, "--json")) {
                /* "--json VERB" is "VERB --json" */
                bool has_verb = argc > 2 && argv[2][0] != '-';

                if (!has_verb)
                        return verb_status(argc, argv);
                verb = argv[1] = TAKE(argv[2], argv[1]);
        }
        for (size_t i = 0; i < ELEMENTSOF(verbs); i++)
                if (streq(verb, verbs[i].name))
                        return verbs[i].run(argc - 1, argv + 1);
        log_error("Unknown verb \"%s\".", verb);
        print_help(stderr);
        return EXIT_USAGE;
}
