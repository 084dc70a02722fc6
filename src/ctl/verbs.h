/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "util/options.h"

/* The verbs of fence-virtctl. Each gets its own name as argv[0] and returns the exit status. */

int verb_add(int argc, char *argv[]);
int verb_check(int argc, char *argv[]);
int verb_connect(int argc, char *argv[]);
int verb_dismiss(int argc, char *argv[]);
int verb_doctor(int argc, char *argv[]);
int verb_explain(int argc, char *argv[]);
int verb_gate(int argc, char *argv[]);
int verb_history(int argc, char *argv[]);
int verb_host(int argc, char *argv[]);
int verb_import(int argc, char *argv[]);
int verb_key(int argc, char *argv[]);
int verb_maintenance(int argc, char *argv[]);
int verb_metrics(int argc, char *argv[]);
int verb_pause(int argc, char *argv[]);
int verb_port_test(int argc, char *argv[]);
int verb_reattach(int argc, char *argv[]);
int verb_remove(int argc, char *argv[]);
int verb_serve_verdict(int argc, char *argv[]);
int verb_status(int argc, char *argv[]);
int verb_test(int argc, char *argv[]);
int verb_verdict(int argc, char *argv[]);

#define PORT_TEST_VERB "port-test"

typedef struct PowerOptions {
        bool json, dry_run, may_power_off, remove, test, force, cancel, all_hosts, new_password;
        const char *probe;
        int argc; /* the whole command, for --all-hosts */
        char **argv;
} PowerOptions;

/* "host NAME power". words: the agent and its options, which end with NULL. */
int host_power(const PowerOptions *flags, const char *host, char **words);

/* What speaks against the confirmation that this host is off, as indented lines that the caller frees; or NULL. Takes up to five seconds. */
char *host_find_evidence(const char *name);

typedef struct HostAnswer {
        const char *host;
        bool is_local; /* it was not asked */
        struct json_object *document; /* NULL if it did not answer */
        const char *error; /* then: why not */
} HostAnswer;

/* Runs fence-virtctl with these arguments on each peer, over ssh, and calls `each` for every host. Returns NULL, or why the hosts cannot be
 * listed; the caller frees that. */
char *all_hosts_ask(const char *const arguments[], void (*each)(const HostAnswer *answer, void *userdata),
        void *userdata);

/* True if the socket of the corosync or AMQP transport exists. */
bool has_peer_socket(void);
