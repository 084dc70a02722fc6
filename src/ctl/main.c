/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl: dispatches the verbs. */

#include "basic/log.h"
#include "basic/names.h"
#include "conf/suggestion.h"
#include "verbs.h"
#include "version.h"

#include <stdio.h>

typedef struct Verb {
        const char *name, *arguments, *help; /* only the name for those that units and other hosts run */
        int (*run)(int argc, char *argv[]);
} Verb;

static int verb_help(int argc, char *argv[]);

static const Verb verbs[] = {
        { "status", "", "Show readiness, listeners, groups and recent fencing", verb_status },
        { "add", "GROUP DOMAIN...", "Let domains fence each other", verb_add },
        { "remove", "GROUP [DOMAIN]", "Remove domains from a group, or the whole group", verb_remove },
        { "connect", "HOST...", "Connect hosts with corosync, over ssh", verb_connect },
        { "test", "GROUP [--real]", "Check a group, or watch a real fence by its cluster", verb_test },
        { "doctor", "", "Find out why fencing would fail, and how to repair it", verb_doctor },
        { "explain", "FROM ACTION TO", "Show the rule that allows or denies a request", verb_explain },
        { "dismiss", "NAME", "Discard a wrong objection to the fence of a domain", verb_dismiss },
        { "history", "[DOMAIN]", "Show who fenced whom, and what happened to the hosts", verb_history },
        { "key", "VERB [NAME]", "Manage the keys: list, new, rotate, remove", verb_key },
        { "check", "", "Check the configuration in " CONFDIR, verb_check },
        { "host", "[NAME VERB]", "List the other hosts, or act on one: power-off, confirm-off, ...",
                verb_host },
        { "maintenance", "[--end]", "Take this host out of service, or bring it back", verb_maintenance },
        { "pause", "DURATION|--end", "Power no host off for a while, for work on the network", verb_pause },
        { "gate", "[VERB [DOMAIN]]", "List the held starts, or decide: boot, resume, cancel, open",
                verb_gate },
        { "metrics", "", "Print the status as OpenMetrics text", verb_metrics },
        { "import", "FILE [--apply]", "Import the configuration of fence_virtd or fence_xvmd", verb_import },
        { "help", "[VERB]", "Show this text, or the options of a verb", verb_help },
        { PORT_TEST_VERB, .run = verb_port_test },
        { "reattach", .run = verb_reattach },
        { "serve-verdict", .run = verb_serve_verdict },
        { "verdict", .run = verb_verdict },
};

static void print_help(void) {
        (void) puts("Usage: fence-virtctl [VERB [ARGUMENTS]]\n");
        for (size_t i = 0; i < ELEMENTSOF(verbs) && verbs[i].help; i++)
                printf("  %s %-*s %s\n", verbs[i].name, 22 - (int) strlen(verbs[i].name), verbs[i].arguments,
                        verbs[i].help);
        (void) puts(
                "\nExamples:\n"
                "  fence-virtctl                                         the same as status\n"
                "  fence-virtctl add web web1=node1 web2=node2           let two guests fence each other\n"
                "  fence-virtctl connect kvm1 kvm2                       let guests on two hosts do that\n"
                "  fence-virtctl import /etc/fence_virt.conf             show what would be written\n"
                "  fence-virtctl import /etc/fence_virt.conf --apply     write it\n"
                "\nSee fence-virtctl(8).");
}

static int run_verb(const char *name, int argc, char *argv[]) {
        Suggestion nearest = {};

        for (size_t i = 0; i < ELEMENTSOF(verbs); i++) {
                if (streq(name, verbs[i].name))
                        return verbs[i].run(argc, argv);
                if (verbs[i].help)
                        suggestion_consider(&nearest, name, verbs[i].name);
        }
        if (*name == '-')
                log_error("%.*s must follow a verb that has this option. For help, run: fence-virtctl help",
                        (int) strcspn(name, "="), name);
        else if (nearest.name[0])
                log_error("Unknown verb \"%s\". Did you mean %s?", name, nearest.name);
        else
                log_error("Unknown verb \"%s\". For help, run: fence-virtctl help", name);
        return EXIT_USAGE;
}

static int verb_help(int argc, char *argv[]) {
        if (argc > 1 && argv[1][0] != '-')
                return run_verb(argv[1], 2, (char *[]){ argv[1], (char[]){ "--help" }, NULL });
        print_help();
        return EXIT_SUCCESS;
}

int main(int argc, char *argv[]) {
        const char *verb = argc > 1 ? argv[1] : "status";

        log_parse_environment();
        if (streq(verb, "--help") || streq(verb, "-h")) {
                print_help();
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
        return run_verb(verb, argc - 1, argv + 1);
}
