/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "options-table.h"
#include "address.h"
#include "names.h"

#include <string.h>
#include <strings.h>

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
        { '?', .parse = parse_flag, .offset = offsetof(Options, help), .text = "Help (alternate)" },
        { 'h', .parse = parse_flag, .offset = offsetof(Options, help), .text = "Help" },
        { 'V', .parse = parse_flag, .offset = offsetof(Options, version),
                .text = "Display version and exit" },
};

const Program *program_by_path(const char *path) {
        static const Program xvm = { "fence_xvm", "diaprCcknHuot?hVw", .hidden = 'T', .multicast = true };
        static const Program virt = { "fence_virt", "dDPApnHot?hVTSCckw", .hidden = 'u' };
        const char *slash = strrchr(path, '/');

        return strcmp(slash ? slash + 1 : path, xvm.name) == 0 ? &xvm : &virt;
}

static bool takes(const Program *p, const OptionRow *row) {
        return !row->letter || row->letter == p->hidden || strchr(p->shown, row->letter);
}

const OptionRow *option_by_letter(const Program *p, int letter) {
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->letter == letter && takes(p, row))
                        return row;
        return NULL;
}

const OptionRow *option_by_name(const Program *p, const char *name) {
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++)
                if (row->name && takes(p, row) &&
                        (strcasecmp(row->name, name) == 0 ||
                                (row->alias && strcasecmp(row->alias, name) == 0)))
                        return row;
        return NULL;
}
