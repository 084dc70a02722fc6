/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The agent's options. Parsing, help and metadata are all driven by one table. */

#include "protocol/action.h"
#include "protocol/wire.h"

#include <limits.h>
#include <stdio.h>

typedef enum AgentTask {
        TASK_REQUEST, /* send Options.action to a host */
        TASK_METADATA,
        TASK_VALIDATE,
} AgentTask;

typedef struct Program {
        const char *name;
        const char *shown; /* the letters of its options, in the order of help and metadata */
        char hidden; /* the letter of an option that works, but is not shown */
        bool multicast;
} Program;

#define ISOLATION_DELAY_AUTO UINT_MAX

/* Strings point into argv or into the text given to options_parse_input(), or are static. */
typedef struct Options {
        const Program *program;
        bool help, version;
        unsigned debug;
        AgentTask task;
        Action action;
        const char *target; /* NULL when none was given */
        bool list_target_only; /* a device for one domain must not offer Pacemaker the others */
        bool use_uuid;
        bool node_names; /* the target and a list have the names of nodes */
        const char *meant_node; /* nodename= of Pacemaker; NULL when none was given */
        unsigned timeout_sec, delay_sec, isolation_delay_sec;
        bool start_if_off;
        bool is_from_input; /* as Pacemaker calls the agent */
        unsigned retransmit_tenths;
        unsigned port;
        HashType hash; /* of the packet */
        HashType auth; /* of the challenges */
        const char *key_file;
        bool has_key_file; /* a key file was named or found, so it must be readable */
        int family; /* AF_UNSPEC: the family of `group` */
        const char *group; /* NULL: the family's default */
        const char *host; /* tcp, NULL when none was given */
        const char *optional_host; /* ipaddr= of fence_xvm: see discover_optional_host() */
        unsigned cid; /* vsock, 0 when none was given */
        const char *device; /* serial, NULL when none was given */
        const char *line_parameters;
        const char *channel_address; /* VM channel, NULL when none was given */
        bool multicast;
} Options;

/* Returns fence_xvm if `path` ends in this name, otherwise fence_virt. */
const Program *program_by_path(const char *path);

/* Sets every option to its default. */
void options_init(Options *o, const Program *program);

/* The functions that return `unsigned` log every error and return the number of errors. */
unsigned options_parse_arguments(Options *o, int argc, char *argv[]);

/* Parses "name=value" lines in place. Unknown names are only logged, because Pacemaker adds its own, unless one may be a
 * mistyped action. An empty value means the default, except for the action. */
unsigned options_parse_input(Options *o, char *text);

/* Checks combinations of options, for instance that an action has the domain it needs. */
unsigned options_check(const Options *o);

void options_print_usage(const Program *p, FILE *f);
void options_print_metadata(const Program *p, FILE *f);

/* The option table, for options.c and its tests. */

/* Unused rows are zero. */
enum { OPTIONS_MAX = 27 };

typedef struct OptionRow OptionRow;

/* Sets an option, or logs an error and returns a negative errno. `value` may be NULL if it takes no argument. */
typedef int OptionParser(const OptionRow *row, const char *value, Options *o);

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): each row begins with its letter and its name */
struct OptionRow {
        char letter; /* 0: standard input only */
        const char *name; /* on standard input; NULL: command line only */
        const char *alias; /* an older name on standard input */
        const char *argument; /* as help shows it; NULL: none */
        const char *type; /* for the metadata; NULL: "string" */
        const char *fallback; /* the default, for the metadata; NULL: none */
        const char *text;
        const char *obsoletes; /* the name of the option that this one replaces */
        bool required, deprecated; /* the help does not show deprecated options */
        OptionParser *parse;
        size_t offset; /* of the value in Options */
        unsigned minimum, maximum; /* of a number */
        const char *noun; /* for "Invalid %s" */
};

extern const OptionRow option_rows[OPTIONS_MAX];

/* Look up a program's option by letter, or case-insensitively by name or alias. */
const OptionRow *option_by_letter(const Program *p, int letter);

OptionParser parse_action;
