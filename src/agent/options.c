/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "options.h"
#include "basic/log.h"
#include "basic/names.h"
#include "io.h"
#include "protocol/extension.h"
#include "serial-device.h"
#include "transport.h"

#include <arpa/inet.h>
#include <getopt.h>
#include <sys/socket.h>

/* --- the values of single options --- */

/* Accepts only digits. strtoul() would also accept "-1" and " 1". */
static int parse_digits(const char *value, unsigned long maximum, unsigned long *ret) {
        unsigned long n = 0;

        if (!*value)
                return -EINVAL;
        for (const char *p = value; *p; p++) {
                if (*p < '0' || *p > '9')
                        return -EINVAL;
                n = n * 10 + (unsigned long) (*p - '0');
                if (n > maximum)
                        return -ERANGE;
        }
        *ret = n;
        return 0;
}

static int log_invalid(const char *noun, const char *value) {
        return log_error_errno(EINVAL, "Invalid %s: '%s'", noun, value);
}

static int parse_number(const OptionRow *row, const char *value, Options *o) {
        unsigned long n;

        if (parse_digits(value, row->maximum, &n) < 0 || n < row->minimum)
                return log_invalid(row->noun, value);
        *(unsigned *) ((char *) o + row->offset) = (unsigned) n;
        return 0;
}

static int parse_string(const OptionRow *row, const char *value, Options *o) {
        if (!*value)
                return log_invalid(row->noun, value);
        *(const char **) ((char *) o + row->offset) = value;
        return 0;
}

/* Pacemaker's spellings. */
static bool is_false(const char *value) {
        static const char *const words[] = { "0", "n", "no", "off", "false" };

        for (size_t i = 0; value && i < ELEMENTSOF(words); i++)
                if (strcasecmp(value, words[i]) == 0)
                        return true;
        return false;
}

/* `value` is NULL on the command line, and for "name" without "=1" on standard input. */
static int parse_flag(const OptionRow *row, const char *value, Options *o) {
        *(bool *) ((char *) o + row->offset) = !is_false(value);
        return 0;
}

static int parse_debug(const OptionRow *row, const char *value, Options *o) {
        unsigned long n = !is_false(value);

        if (value)
                (void) parse_digits(value, 1000, &n);
        o->debug = value ? (unsigned) n : o->debug + 1;
        return 0;
}

typedef struct ActionName {
        const char *name;
        AgentTask task;
        Action action;
} ActionName;

static const ActionName *find_action(const char *name) {
        static const ActionName names[] = {
                { "null", TASK_REQUEST, ACTION_NULL },
                { "off", TASK_REQUEST, ACTION_OFF },
                { "reboot", TASK_REQUEST, ACTION_REBOOT },
                { "on", TASK_REQUEST, ACTION_ON },
                { "status", TASK_REQUEST, ACTION_STATUS },
                { "monitor", TASK_REQUEST, ACTION_MONITOR },
                { "list", TASK_REQUEST, ACTION_LIST },
                { "list-status", TASK_REQUEST, ACTION_LIST },
                { "metadata", TASK_METADATA, ACTION_NULL },
                { "validate-all", TASK_VALIDATE, ACTION_NULL },
        };

        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                if (strcasecmp(name, names[i].name) == 0)
                        return &names[i];
        return NULL;
}

int parse_action(const OptionRow *row, const char *value, Options *o) {
        const ActionName *a = find_action(value);

        if (!a)
                return log_error_errno(EINVAL, "Unsupported operation: %s", value);
        o->task = a->task;
        o->action = a->action;
        return 0;
}

static int log_two_domains(void) {
        return log_error_errno(EINVAL, "Domain/UUID may not be specified more than once");
}

static int parse_target(const OptionRow *row, const char *value, Options *o) {
        if (o->target)
                return log_two_domains();
        if (!*value)
                return log_error_errno(EINVAL, "Invalid domain name");
        if (strlen(value) > WIRE_TARGET_MAX)
                return log_error_errno(ENAMETOOLONG, "Invalid domain name: '%s' (%m)", value);
        if (!wire_target_is_valid(value))
                return log_error_errno(
                        EINVAL, "Invalid domain name: '%s' (not UTF-8, or with control characters)", value);
        o->target = value;
        return 0;
}

/* Accepts "none" for transports without a hash. options_check() refuses it for the others. */
static int parse_hash(const OptionRow *row, const char *value, Options *o) {
        for (HashType h = HASH_NONE; h < _HASH_MAX; h++)
                if (strcasecmp(value, hash_type_to_string(h)) == 0) {
                        *(HashType *) ((char *) o + row->offset) = h;
                        return 0;
                }
        return log_error_errno(EINVAL, "Unsupported hash: %s", value);
}

static int parse_key(const OptionRow *row, const char *value, Options *o) {
        if (!*value)
                return log_invalid("key file", value);
        o->key_file = value;
        o->has_key_file = true;
        return 0;
}

static int parse_family(const OptionRow *row, const char *value, Options *o) {
        if (strcasecmp(value, "auto") == 0)
                o->family = AF_UNSPEC;
        else if (strcasecmp(value, "ipv4") == 0)
                o->family = AF_INET;
        else if (strcasecmp(value, "ipv6") == 0)
                o->family = AF_INET6;
        else
                return log_error_errno(EINVAL, "Unsupported family: '%s'", value);
        return 0;
}

static int parse_group(const OptionRow *row, const char *value, Options *o) {
        struct in_addr v4;
        struct in6_addr v6;

        bool is_v4_group = inet_pton(AF_INET, value, &v4) == 1 && IN_MULTICAST(ntohl(v4.s_addr));
        bool is_v6_group = inet_pton(AF_INET6, value, &v6) == 1 && IN6_IS_ADDR_MULTICAST(&v6);
        if (!is_v4_group && !is_v6_group)
                return log_invalid("multicast address", value);
        o->group = value;
        return 0;
}

static int parse_line(const OptionRow *row, const char *value, Options *o) {
        if (serial_line_parse(value, NULL) < 0)
                return log_invalid("serial parameters", value);
        o->line_parameters = value;
        return 0;
}

/* --- the table --- */

#define STRING(f) .parse = parse_string, .offset = offsetof(Options, f)
#define HASH(f)   .parse = parse_hash, .offset = offsetof(Options, f), .fallback = "sha256"
#define NUMBER(f, n, min, max)                                                                \
        .parse = parse_number, .offset = offsetof(Options, f), .noun = (n), .minimum = (min), \
        .maximum = (max)

/* The texts are those of fence_virt 4.12, except where those are wrong. */
const OptionRow option_rows[OPTIONS_MAX] = {
        { 'd', "debug", .type = "boolean", .parse = parse_debug,
                .text = "Specify (stdin) or increment (command line) debug level" },
        { 'i', "ip_family", .argument = "<family>", .fallback = "auto", .parse = parse_family,
                .text = "IP Family ([auto], ipv4, ipv6)" },
        { 'a', "multicast_address", .argument = "<address>", .parse = parse_group,
                .text = "Multicast address (default=225.0.0.12 / ff05::3:1)" },
        { 'D', "serial_device", .argument = "<device>", STRING(device), .noun = "serial device",
                .text = "Serial device" },
        { 'P', "serial_params", .argument = "<param>", .fallback = "115200,8N1", .parse = parse_line,
                .text = "Serial Parameters (default=115200,8N1)" },
        { 'A', "channel_address", .argument = "<address>", STRING(channel_address),
                .noun = "channel address", .text = "VM Channel IP address (usually 10.0.2.179)" },
        { 'p', "ipport", .argument = "<port>", NUMBER(port, "port", 1, UINT16_MAX), .fallback = "1229",
                .text = "TCP, Multicast, VMChannel, or VM socket port (default=1229)" },
        { 'r', "retrans", .argument = "<retrans>", NUMBER(retransmit_tenths, "retransmit time", 1, 864000),
                .fallback = "20", .text = "Multicast retransmit time (in 1/10sec; default=20)" },
        { 'T', "ipaddr", .argument = "<address>", STRING(host), .noun = "address",
                .text = "Host to ask by TCP: its IPv4 or IPv6 address, or its name" },
        { 'S', "vsock", .argument = "<cid>", .type = "integer",
                NUMBER(cid, "CID", VSOCK_CID_HOST, UINT32_MAX - 1),
                .text = "vm socket CID to connect to in vsock mode (without a key: 2 only, port 929)" },
        { 'C', "auth", .argument = "<auth>", HASH(auth), .text = "Authentication (sha1, [sha256], sha512)" },
        { 'c', "hash", .argument = "<hash>", HASH(hash),
                .text = "Packet hash strength (sha1, [sha256], sha512)" },
        { 'k', "key_file", .argument = "<file>", .fallback = LEGACY_KEY_PATH, .parse = parse_key,
                .text = "Shared key file (default=" LEGACY_KEY_PATH ")" },
        { 'n', "plug", .argument = "<domain>", .parse = parse_target, .required = true, .obsoletes = "port",
                .text = "Virtual Machine (domain name) to fence" },
        { 'H', "port", .argument = "<domain>", .parse = parse_target, .required = true, .deprecated = true,
                .text = "Virtual Machine (domain name) to fence" },
        { 0, "domain", .argument = "<domain>", .parse = parse_target, .deprecated = true,
                .text = "Virtual Machine (domain name) to fence (deprecated; use port)" },
        { 'N', "node_names", .type = "boolean", .parse = parse_flag, .offset = offsetof(Options, node_names),
                .text = "Name cluster nodes instead of domains. The host translates them, so the device needs no map" },
        { 'u', "use_uuid", .fallback = "0", .parse = parse_flag, .offset = offsetof(Options, use_uuid),
                .text = "Treat [domain] as UUID instead of domain name. This is provided for compatibility with "
                        "older fence_xvmd installations." },
        { 'o', "action", "option", .argument = "<operation>", .fallback = "reboot", .parse = parse_action,
                .text = "Fencing action (null, off, on, [reboot], status, list, list-status, monitor, "
                        "validate-all, metadata)" },
        { 't', "timeout", .argument = "<timeout>", NUMBER(timeout_sec, "timeout", 1, 86400),
                .fallback = "30", .text = "Fencing timeout (in seconds; default=30)" },
        { 'w', "delay", .argument = "<delay>", NUMBER(delay_sec, "delay", 0, 86400), .fallback = "0",
                .text = "Fencing delay (in seconds; default=0)" },
        { 'W', "isolation_delay", .argument = "<delay>",
                NUMBER(isolation_delay_sec, "isolation delay", 0, 86400),
                .text = "Further delay if this node has lost its network, so that the other one survives (in seconds; default: longer than the cluster's delays)" },
        { 'O', "start_if_off", .type = "boolean", .parse = parse_flag,
                .offset = offsetof(Options, start_if_off),
                .text = "After a successful reboot, start a domain that is still off" },
        { '?', .parse = parse_flag, .offset = offsetof(Options, help), .text = "Help (alternate)" },
        { 'h', .parse = parse_flag, .offset = offsetof(Options, help), .text = "Help" },
        { 'V', .parse = parse_flag, .offset = offsetof(Options, version),
                .text = "Display version and exit" },
};

/* The names that the agents of fence-agents use, where they have such an option. "--port" is missing on purpose: the parameter of
 * that name is the domain. */
static const struct LongOption {
        const char *name;
        char letter; /* of the option that it sets */
        const char *argument; /* as help shows it; NULL: none */
        const char *value; /* for one without an argument */
} long_options[] = {
        { "action", 'o', "<operation>" },
        { "plug", 'n', "<domain>" },
        { "node-names", 'N' },
        { "ip", 'T', "<address>" },
        { "ipport", 'p', "<port>" },
        { "inet4-only", 'i', .value = "ipv4" },
        { "inet6-only", 'i', .value = "ipv6" },
        { "key-file", 'k', "<file>" },
        { "delay", 'w', "<delay>" },
        { "isolation-delay", 'W', "<delay>" },
        { "start-if-off", 'O' },
        { "power-timeout", 't', "<timeout>" },
        { "timeout", 't', "<timeout>" },
        { "verbose", 'd' },
        { "verbose-level", 'd', "<level>" },
        { "help", 'h' },
        { "version", 'V' },
};

/* getopt_long() returns this plus the index in long_options, which no letter can be. */
enum { FIRST_LONG_CODE = 256 };

const Program *program_by_path(const char *path) {
        static const Program xvm = { "fence_xvm", "diaprCcknHuot?hVwNO", .hidden = 'T', .multicast = true };
        static const Program virt = { "fence_virt", "dDPApnHot?hVTSCckwNWO", .hidden = 'u' };
        const char *slash = strrchr(path, '/');

        return streq(slash ? slash + 1 : path, xvm.name) ? &xvm : &virt;
}

static bool program_has_option(const Program *p, const OptionRow *row) {
        return !row->letter || row->letter == p->hidden || strchr(p->shown, row->letter);
}

const OptionRow *option_by_letter(const Program *p, int letter) {
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->letter == letter && program_has_option(p, row))
                        return row;
        return NULL;
}

static const OptionRow *option_by_name(const Program *p, const char *name) {
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->name && program_has_option(p, row) &&
                        (strcasecmp(row->name, name) == 0 ||
                                (row->alias && strcasecmp(row->alias, name) == 0)))
                        return row;
        return NULL;
}

/* --- standard input --- */

/* Parses the parameters on standard input, as Pacemaker passes them and as people type them. */

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

/* Parameters that are evaluated together, after the last line: Pacemaker writes them in no particular order. */
typedef enum Deferred { PLUG, PORT, DOMAIN, NODENAME, ACTION, OPTION, N_DEFERRED } Deferred;

static const char *const deferred_names[N_DEFERRED] = { "plug", "port", "domain", "nodename", "action",
        "option" };

typedef struct InputState {
        const char *values[N_DEFERRED];
        unsigned line;
        unsigned doubtful_line; /* the first ignored line that may have been meant as the action */
} InputState;

/* Returns the length of the blank at the start of the text, or 0. A byte order mark counts as one. */
static size_t blank_length(const char *s) {
        static const char *const blanks[] = { " ", "\t", "\v", "\f", "\xc2\xa0", "\xef\xbb\xbf" };

        for (size_t i = 0; i < ELEMENTSOF(blanks); i++)
                if (starts_with(s, blanks[i]))
                        return strlen(blanks[i]);
        return 0;
}

static char *strip_blanks(char *s) {
        size_t n;

        while ((n = blank_length(s)) > 0)
                s += n;
        char *end = s;
        for (char *p = s; *p; p += n > 0 ? n : 1) {
                n = blank_length(p);
                if (n == 0)
                        end = p + 1;
        }
        *end = 0;
        return s;
}

static int defer_parameter(InputState *in, Deferred d, const char *value) {
        bool is_action = d == ACTION || d == OPTION;

        if (!*value && !is_action)
                return 0;
        if (in->values[d] && is_action && strcasecmp(in->values[d], value) != 0)
                return log_error_errno(EINVAL, "Line %u: %s=%s contradicts the earlier %s=%s; remove one",
                        in->line, deferred_names[d], value, deferred_names[d], in->values[d]);
        if (in->values[d] && d <= DOMAIN && !streq(in->values[d], value))
                return log_two_domains();
        in->values[d] = value;
        return 0;
}

static void mark_doubtful(InputState *in) {
        if (in->doubtful_line == 0)
                in->doubtful_line = in->line;
}

static void ignore_unknown(InputState *in, const char *name, const char *value) {
        log_error("Parse error: Ignoring unknown option '%s'", name);
        if (!value || name[strspn(name, NAME_CHARACTERS)] || strncasecmp(name, "act", strlen("act")) == 0 ||
                find_action(value))
                mark_doubtful(in);
}

static int parse_parameter(InputState *in, Options *o, char *line) {
        char *name = strip_blanks(line), *value = strchr(name, '=');

        if (!*name || *name == '#')
                return 0;
        if (value) {
                *value++ = 0;
                name = strip_blanks(name);
                value = strip_blanks(value);
                if (strcasestr(value, "action=")) /* several parameters on one line */
                        mark_doubtful(in);
        }
        /* Older cluster managers add these. */
        if (strcasecmp(name, "self") == 0 || strcasecmp(name, "agent") == 0)
                return 0;
        for (Deferred d = 0; d < N_DEFERRED; d++)
                if (strcasecmp(name, deferred_names[d]) == 0 && (value || d == NODENAME))
                        return defer_parameter(in, d, value ? value : "");
        const OptionRow *row = option_by_name(o->program, name);
        if (!row) {
                ignore_unknown(in, name, value);
                return 0;
        }
        if (!value && row->argument)
                return log_error_errno(
                        EINVAL, "Line %u: %s has no value; write %s=VALUE", in->line, name, name);
        /* Pacemaker passes a parameter that was cleared with an empty value. */
        return value && !*value ? 0 : row->parse(row, value, o);
}

static bool is_same(const char *a, const char *b) {
        return a && b && streq(a, b);
}

/* Unless the device has that very parameter, Pacemaker adds the node's name or its entry in pcmk_host_map: as port= up
 * to 3.0.0, and as plug= since 3.0.1. Only the name can be told from a configured value. */
static void drop_added_domain(InputState *in) {
        const char **v = in->values;

        for (Deferred d = PLUG; d <= PORT; d++)
                if (is_same(v[d], v[NODENAME]) && (v[d == PLUG ? PORT : PLUG] || v[DOMAIN])) {
                        v[d] = NULL;
                        return;
                }
}

static int take_domain(InputState *in, Options *o) {
        Deferred chosen = N_DEFERRED;

        drop_added_domain(in);
        for (Deferred d = PLUG; d <= DOMAIN; d++) {
                if (!in->values[d])
                        continue;
                if (chosen == N_DEFERRED)
                        chosen = d;
                if (is_same(in->values[d], in->values[chosen]))
                        continue;
                int r = log_two_domains();
                if (in->values[NODENAME])
                        log_error("%s=%s contradicts %s=%s. Name the domain of %s only in pcmk_host_map, or "
                                  "only in one parameter of the device",
                                deferred_names[chosen], in->values[chosen], deferred_names[d], in->values[d],
                                in->values[NODENAME]);
                return r;
        }
        return chosen == N_DEFERRED ? 0 : parse_target(NULL, in->values[chosen], o);
}

/* action= wins over its old name, which Pacemaker would pass on from the device even for "monitor". */
static int take_action(const InputState *in, Options *o) {
        const char *action = in->values[ACTION] ? in->values[ACTION] : in->values[OPTION];

        if (action)
                return parse_action(NULL, action, o);
        if (in->doubtful_line > 0)
                return log_error_errno(EINVAL,
                        "Line %u is not understood and there is no action=, so the default (reboot) is not used. "
                        "Write one NAME=VALUE on each line, such as action=status",
                        in->doubtful_line);
        return 0;
}

unsigned options_parse_input(Options *o, char *text) {
        unsigned n_errors = 0;
        InputState in = {};

        while (*text) {
                char *line = text, *end = text + strcspn(text, "\r\n");

                text = end + (*end != 0) + (end[0] == '\r' && end[1] == '\n');
                *end = 0;
                in.line++;
                n_errors += parse_parameter(&in, o, line) < 0;
        }
        n_errors += take_action(&in, o) < 0;
        o->is_from_input = true;
        o->meant_node = in.values[NODENAME];
        /* The other parameters may have the name from a map that the device has kept. */
        if (o->node_names && o->meant_node)
                n_errors += parse_target(NULL, o->meant_node, o) < 0;
        else
                n_errors += take_domain(&in, o) < 0;
        if (o->program->multicast)
                o->optional_host = TAKE(o->host, NULL);
        /* "dynamic" asks Pacemaker to fill in the node. */
        o->list_target_only = o->target && strcasecmp(o->target, "dynamic") != 0;
        return n_errors;
}

/* --- the command line --- */

void options_init(Options *o, const Program *program) {
        *o = (Options){ .program = program,
                .family = AF_UNSPEC,
                .multicast = program->multicast,
                .isolation_delay_sec = ISOLATION_DELAY_AUTO };
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->fallback)
                        (void) row->parse(row, row->fallback, o);
        o->has_key_file = false;
}

static void make_getopt_table(const Program *p, struct option ret[static ELEMENTSOF(long_options) + 1]) {
        for (size_t i = 0; i < ELEMENTSOF(long_options); i++)
                if (option_by_letter(p, long_options[i].letter))
                        *ret++ = (struct option){ .name = long_options[i].name,
                                .has_arg = long_options[i].argument ? required_argument : no_argument,
                                .val = FIRST_LONG_CODE + (int) i };
        *ret = (struct option){};
}

/* code: of getopt_long(). word: the last one that it has read, whose value may be another agent's password. */
static int parse_argument(Options *o, int code, const char *word) {
        const Program *p = o->program;

        if (code >= FIRST_LONG_CODE) {
                const struct LongOption *l = &long_options[code - FIRST_LONG_CODE];
                const OptionRow *row = option_by_letter(p, l->letter);

                return row ? row->parse(row, l->argument ? optarg : l->value, o) : -EINVAL;
        }
        bool failed = code == ':' || code == '?';
        if (failed && optopt >= FIRST_LONG_CODE)
                return log_error_errno(EINVAL, "%s: option '--%s' %s", p->name,
                        long_options[optopt - FIRST_LONG_CODE].name,
                        code == ':' ? "requires an argument" : "takes no argument");
        if (failed && optopt == 0)
                return log_error_errno(
                        EINVAL, "%s: unrecognized option '%.*s'", p->name, (int) strcspn(word, "="), word);
        if (code == ':')
                return log_error_errno(EINVAL, "%s: option requires an argument -- '%c'", p->name, optopt);

        const OptionRow *row = option_by_letter(p, failed ? optopt : code);
        if (!row)
                return log_error_errno(EINVAL, "%s: invalid option -- '%c'", p->name, optopt);
        return row->parse(row, row->argument ? optarg : NULL, o);
}

unsigned options_parse_arguments(Options *o, int argc, char *argv[]) {
        const Program *p = o->program;
        struct option table[ELEMENTSOF(long_options) + 1];
        char letters[2 * OPTIONS_MAX + 2], *w = letters;
        unsigned n_errors = 0;
        int c;

        *w++ = ':'; /* getopt() must not print messages */
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                /* As a known letter, -? would look like an error, but leave optopt unchanged. */
                if (row->letter && row->letter != '?' && option_by_letter(p, row->letter)) {
                        *w++ = row->letter;
                        if (row->argument)
                                *w++ = ':';
                }
        *w = 0;

        make_getopt_table(p, table);

        optind = 0; /* restart getopt(), for callers that parse twice */
        while ((c = getopt_long(argc, argv, letters, table, NULL)) >= 0)
                n_errors += parse_argument(o, c, argv[optind - 1]) < 0;
        /* After an error, this may be the value of an unknown option. */
        if (n_errors == 0 && optind < argc) {
                log_error("%s: unexpected argument '%s'", p->name, argv[optind]);
                n_errors++;
        }
        return n_errors;
}

unsigned options_check(const Options *o) {
        const Transport *t = transport_choose(o);
        unsigned n_errors = 0;

        if (o->task == TASK_METADATA)
                return 0;
        if (!o->target && (o->task == TASK_VALIDATE ? !o->node_names : action_has_target(o->action))) {
                log_error("No %s specified!", o->node_names ? "node" : "domain");
                n_errors++;
        }
        if (o->node_names && o->target && strlen(o->target) > EXTENSION_NODE_MAX) {
                log_error("The name of a node has at most %d bytes: '%s'", EXTENSION_NODE_MAX, o->target);
                n_errors++;
        }
        if (o->group && o->family != (strchr(o->group, ':') ? AF_INET6 : AF_INET) &&
                o->family != AF_UNSPEC) {
                log_error("Multicast address %s does not match the IP family (-i, ip_family)", o->group);
                n_errors++;
        }
        if (t && t->key != KEY_UNUSED && (o->hash == HASH_NONE || o->auth == HASH_NONE)) {
                log_error("Unsupported hash: none (replies must be authenticated; use sha256)");
                n_errors++;
        }
        return n_errors;
}

/* --- help and metadata --- */

/* Prints the help and the metadata, in the layout and order of fence_virt 4.12 because scripts compare them. */

enum { HELP_WIDTH = 55 };

#define REBOOT_NOTE "NOTE: reboot-action does not power on nodes that are powered off."

/* Wraps the text into space-padded lines of HELP_WIDTH that start in column 24. */
static void print_text(const char *text, FILE *f) {
        for (bool first = true; *text; first = false) {
                int n = (int) strlen(text);

                if (n > HELP_WIDTH) {
                        n = HELP_WIDTH;
                        while (n > 0 && text[n] != ' ')
                                n--;
                }
                fprintf(f, "%*s%-*.*s\n", first ? 0 : 24, "", HELP_WIDTH, n, text);
                text += n;
                while (*text == ' ')
                        text++;
        }
}

static void print_long_options(const Program *p, FILE *f) {
        fputs("\nLong options, as --name=value or --name value:\n\n", f);
        for (const struct LongOption *l = long_options; l < long_options + ELEMENTSOF(long_options); l++) {
                char synopsis[32];

                if (!strchr(p->shown, l->letter))
                        continue;
                (void) snprintf(synopsis, sizeof(synopsis), "%s%s%s", l->name, l->argument ? "=" : "",
                        l->argument ?: "");
                fprintf(f, "  --%-24s -%c%s%s\n", synopsis, l->letter, l->value ? " " : "", l->value ?: "");
        }
}

void options_print_usage(const Program *p, FILE *f) {
        fprintf(f, "usage: %s [args]\n\n" REBOOT_NOTE "\n\n", p->name);
        for (const char *letter = p->shown; *letter; letter++) {
                const OptionRow *row = option_by_letter(p, *letter);

                if (!row || row->deprecated)
                        continue;
                fprintf(f, "  -%c %-17s  ", row->letter, row->argument ? row->argument : "");
                print_text(row->text, f);
        }
        print_long_options(p, f);
        fprintf(f, "\nWith no command line argument, arguments are read from standard input.\n"
                   "Arguments read from standard input take the form of:\n\n"
                   "    arg1=value1\n"
                   "    arg2=value2\n\n");
        for (const char *letter = p->shown; *letter; letter++) {
                const OptionRow *row = option_by_letter(p, *letter);

                if (!row || row->deprecated || !row->name)
                        continue;
                fprintf(f, "  %-20s  ", row->name);
                print_text(row->text, f);
        }
        fputc('\n', f);
}

static void print_parameter(const OptionRow *row, FILE *f) {
        if (!row || !row->name)
                return;
        fprintf(f, "\t<parameter name=\"%s\" unique=\"0\" required=\"%d\"", row->name, row->required);
        if (row->obsoletes)
                fprintf(f, " obsoletes=\"%s\"", row->obsoletes);
        if (row->deprecated)
                fputs(" deprecated=\"1\"", f);
        fputs(">\n\t\t<getopt mixed=\"", f);
        if (row->letter)
                fprintf(f, "-%c", row->letter);
        fprintf(f, "\" />\n\t\t<content type=\"%s\"", row->type ? row->type : "string");
        if (row->fallback)
                fprintf(f, " default=\"%s\"", row->fallback);
        fprintf(f, " />\n\t\t<shortdesc lang=\"en\">%s</shortdesc>\n\t</parameter>\n", row->text);
}

void options_print_metadata(const Program *p, FILE *f) {
        static const char *const actions[] = { "null", "on", "off", "reboot", "metadata", "status",
                "monitor", "list", "list-status", "validate-all" };

        fprintf(f,
                "<?xml version=\"1.0\" ?>\n"
                "<resource-agent name=\"%s\" shortdesc=\"Fence agent for virtual machines\">\n"
                "<longdesc>%s is an I/O Fencing agent which can be used with virtual machines.\n\n" REBOOT_NOTE
                "</longdesc>\n<vendor-url>https://libvirt.org</vendor-url>\n<parameters>\n",
                p->name, p->name);
        for (const char *letter = p->shown; *letter; letter++)
                print_parameter(option_by_letter(p, *letter), f);
        print_parameter(option_by_name(p, "domain"), f); /* this option has no letter */
        fputs("</parameters>\n<actions>\n", f);
        for (size_t i = 0; i < ELEMENTSOF(actions); i++)
                fprintf(f, "\t<action name=\"%s\" />\n", actions[i]);
        fputs("</actions>\n</resource-agent>\n", f);
}
