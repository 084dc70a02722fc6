/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The hosts that one command changes: runs programs there as root, over ssh, and keeps a result for each. */

#include "conf/corosync-conf.h"
#include "setup/transaction.h"
#include "util/command.h"
#include "util/output.h"

/* A way to become root on another host. */
typedef struct Login {
        const char *caller; /* the local user who runs ssh; NULL for root */
        const char *user; /* NULL: ssh's configuration decides */
        bool needs_sudo;
        bool uses_address; /* instead of the name */
} Login;

typedef struct SiteHost {
        const char *name,
                *address; /* borrowed. address may be NULL; ssh uses it if the name does not lead to a host */
        bool local;
        json_object *report; /* its entry in "hosts" of fence-virtctl-json(5) */
        Login login; /* the caller may set the user; the first command finds the rest */
        bool has_logged_in;
} SiteHost;

typedef struct Site {
        bool json, dry_run; /* set by the caller; the rest starts as zero */
        SiteHost hosts[NODES_MAX];
        size_t n;
        json_object *reports;
} Site;

/* True if the name, or else the address if there is one, is that of this host. */
bool site_is_local(const char *name, const char *address);

/* The caller keeps to NODES_MAX. The host's result starts as "unfinished". */
void site_add(Site *s, const char *name, const char *address);
void site_done(Site *s);

/* Returns NULL if the program succeeds, else why not, as lines that the caller frees. ret_output may be NULL. */
char *site_run(SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output);
/* *ret_refused: the program has run, and exited with 1. */
char *site_run_full(
        SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output, bool *ret_refused);
/* The same as site_run() for one of setup-scripts.h, which is made from the folder "scripts". arguments may be NULL. */
char *site_run_script(
        SiteHost *h, const char *script, const char *const arguments[], Bytes input, Bytes *ret_output);
/* The parts of site_run_full(), for programs that must run at the same time. */
char *site_log_in(SiteHost *h);
CommandRun site_start(const SiteHost *h, const char *const argv[], Bytes input);
char *site_finish(
        const SiteHost *h, const char *program, CommandRun run, Bytes *ret_output, bool *ret_refused);
/* The JSON object in the last line of a program's output, or NULL. Login scripts may print something before it. */
json_object *site_parse_json(Bytes output);

/* The JSON of "fence-virtctl status" there, whatever its exit status; or NULL. */
json_object *site_ask_status(SiteHost *h);

/* These add to the host's entry, and print the line unless the output is JSON. */
void site_warn(const Site *s, const SiteHost *h, const char *text);
/* command: what a dry run shows instead of `done`. */
void site_record(const Site *s, const SiteHost *h, const char *done, const char *command);

bool site_has_changed(const Site *s);
/* Adds "hosts", and "changed" if any host has. Prints and frees the document. */
void site_print(Site *s, json_object *document);
/* Like output_error(), with "hosts". Marks the host as failed, unless it is NULL. */
int site_fail(Site *s, SiteHost *h, const char *format, ...) _printf_(3, 4);

/* all-hosts.c: runs a command of fence-virtctl on this host and on each peer, after a dry run has succeeded on all of them. */

#define OPTION_ALL_HOSTS(pointer) \
        { "all-hosts", NULL, "do the same on each connected host, over ssh", .flag = (pointer) }

typedef struct RepeatedCommand {
        int argc;
        char **argv; /* begins with the verb */
        const char *
                key; /* NULL, or the file that the command creates on this host, and that the peers then get on stdin */
        Bytes input; /* otherwise for every host */
        const char *except; /* NULL, or a host on which the command is not run */
        bool is_urgent; /* run it here first, without the dry runs, and go on after a host that fails */
} RepeatedCommand;

/* options: only json and dry_run are read. Returns the exit status. */
int all_hosts_run(const Transaction *options, const RepeatedCommand *command);
