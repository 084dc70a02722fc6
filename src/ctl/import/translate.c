/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/translate.h"

#include "channel/unit-name.h"
#include "conf/conf-list.h"
#include "conf/corosync-conf.h"
#include "ipc/callback-protocol.h"
#include "policy/policy.h"
#include "policy/settings.h"
#include "protocol/wire.h"
#include "util/output.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>

enum { FILE_NAME_SIZE = 49 };

typedef struct Translation {
        const char *path;
        const LegacyConf *old;
        bool *handled; /* for each node: it was translated or has a note */
        Plan *plan;
        ConfError *error;
        char key[FILE_NAME_SIZE]; /* the name of the key: key:NAME */
        size_t n_groups; /* written so far */
        bool warned_about_case;
} Translation;

static const LegacyNode *mark_handled(Translation *t, const LegacyNode *node) {
        if (node)
                t->handled[node - t->old->nodes] = true;
        return node;
}

/* Like legacy_conf_find(), but marks the node as handled: the caller must translate it or add a note. An empty setting
 * gets its note here and is treated as missing. */
static const LegacyNode *translation_find(Translation *t, const LegacyNode *parent, const char *name) {
        const LegacyNode *node = mark_handled(t, legacy_conf_find(t->old, parent, name));

        if (!node || *node->value)
                return node;
        plan_note(t->plan, node->line, "%s: fence_virtd cannot read an empty value; using the default",
                node->name);
        return NULL;
}

static const LegacyNode *translation_find_block(Translation *t, const LegacyNode *parent, const char *name) {
        return mark_handled(t, legacy_conf_find_block(t->old, parent, name));
}

/* Starts a section in IMPORTED_CONF. */
static void translation_section(Translation *t, const char *name) {
        plan_write(
                t->plan, IMPORTED_CONF, "%s[%s]\n", plan_has_file(t->plan, IMPORTED_CONF) ? "\n" : "", name);
}

/* Derives a file name: truncates the text, and replaces all but letters, digits, '-' and '_' with '_'. */
static void translation_file_name(const char *text, char ret[static FILE_NAME_SIZE]) {
        static const char good[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
        size_t n = 0;

        for (; text[n] && n < FILE_NAME_SIZE - 1; n++)
                ret[n] = text[n];
        ret[n] = '\0';
        for (size_t i = strspn(ret, good); i < n; i += strspn(ret + i, good))
                ret[i] = '_';
}

/* Translates fence_virtd's listener settings into unit drop-ins, authentication settings and a key. */

enum { ENDPOINT_SIZE = INET6_ADDRSTRLEN + sizeof("[]:65535") };

static unsigned take_port(Translation *t, const LegacyNode *block) {
        const LegacyNode *port = translation_find(t, block, "port");
        const char *reason;
        unsigned n = 0;

        if (!port)
                return WIRE_PORT;
        if (conf_parse_unsigned(port->value, &n, &reason) >= 0 && n > 0 && n <= UINT16_MAX)
                return n;
        plan_note(t->plan, port->line, "%s: \"%s\" is not a valid port; using %d", port->name, port->value,
                WIRE_PORT);
        return WIRE_PORT;
}

/* Formats the address for ListenStream=. ipv4, ipv6: fence_virtd's default addresses. */
static int take_endpoint(Translation *t, const LegacyNode *block, const char *ipv4, const char *ipv6,
        char ret[static ENDPOINT_SIZE]) {
        const LegacyNode *family = translation_find(t, block, "family"),
                         *address = translation_find(t, block, "address");
        bool is_ipv6 = family && strcasecmp(family->value, "ipv6") == 0;
        const char *text = is_ipv6 ? ipv6 : ipv4;
        unsigned port = take_port(t, block);
        struct in6_addr bytes;

        if (address && inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address->value, &bytes) != 1) {
                /* fence_virtd resolves host names, but not for multicast groups */
                if (streq(t->plan->transport, "tcp"))
                        return conf_refuse(t->error, t->path, address->line,
                                "\"%s\" is not an %s address; use a numeric address", address->value,
                                is_ipv6 ? "IPv6" : "IPv4");
                plan_note(t->plan, address->line, "%s: \"%s\" is not an %s address; using %s", address->name,
                        address->value, is_ipv6 ? "IPv6" : "IPv4", text);
                address = NULL;
        }
        if (address && is_ipv6 && IN6_IS_ADDR_MC_LINKLOCAL(&bytes))
                return conf_refuse(t->error, t->path, address->line,
                        "fence-virt does not support the link-local group %s; use ff05::3:1 here and in the guests",
                        address->value);
        if (address)
                text = address->value;
        if (is_ipv6)
                (void) snprintf(ret, ENDPOINT_SIZE, "[%s]:%u", text, port);
        else
                (void) snprintf(ret, ENDPOINT_SIZE, "%s:%u", text, port);
        return 0;
}

/* fence_virtd can run without authentication. fence-virt cannot, so guests that use "none" are locked out. */
static HashType take_hash(Translation *t, const LegacyNode *block, const char *name, const char *option) {
        const LegacyNode *hash = translation_find(t, block, name);

        if (!hash)
                return HASH_SHA256;
        for (HashType type = HASH_NONE; type < _HASH_MAX; type++)
                if (strcasecmp(hash->value, hash_type_to_string(type)) == 0) {
                        if (type == HASH_NONE) {
                                plan_lose(t->plan, PLAN_LOSES_GUESTS_WITHOUT_KEY, hash->line);
                                plan_note(t->plan, hash->line,
                                        "%s: fence-virt requires authentication; remove \"%s none\" from "
                                        "the guests' agents",
                                        hash->name, option);
                        }
                        return type;
                }
        plan_note(t->plan, hash->line, "%s: \"%s\" is not a known hash; using sha256", hash->name,
                hash->value);
        return HASH_SHA256;
}

static void write_authentication(Translation *t, HashType packet, HashType challenge) {
        if (packet == HASH_NONE)
                packet = HASH_SHA1; /* the weakest that fence-virt accepts */
        if (challenge == HASH_NONE)
                challenge = HASH_SHA256;
        if (packet != HASH_SHA256 || challenge != HASH_SHA256)
                translation_section(t, "Authentication");
        if (packet != HASH_SHA256)
                plan_write(t->plan, IMPORTED_CONF, "MinimumHash=%s\n", hash_type_to_string(packet));
        if (challenge != HASH_SHA256)
                plan_write(
                        t->plan, IMPORTED_CONF, "MulticastChallenge=%s\n", hash_type_to_string(challenge));
}

/* fence-virt loads the key in /etc/cluster automatically as "fence_xvm", so a copied key needs a different name. */
static void take_key(Translation *t, const LegacyNode *block) {
        const LegacyNode *file = translation_find(t, block, "key_file");
        const char *path = file ? file->value : LEGACY_KEY_PATH, *slash = strrchr(path, '/');
        char base[FILE_NAME_SIZE], name[FILE_NAME_SIZE];

        t->plan->legacy_key = text_format("%s", path);
        COPY_STRING(t->key, "fence_xvm");
        if (streq(path, LEGACY_KEY_PATH))
                return;
        COPY_STRING(base, slash ? slash + 1 : path);
        base[strcspn(base, ".")] = '\0';
        translation_file_name(base, name);
        COPY_STRING(t->key, *name && !streq(name, "fence_xvm") ? name : "imported");
        t->plan->new_key = text_format(CONFDIR "/keys/%s.key", t->key);
}

static void write_socket(Translation *t, const char *lines) {
        char path[128];

        (void) snprintf(path, sizeof(path), UNIT_DROPIN, t->plan->transport, "socket");
        plan_write(t->plan, path, "%s", lines);
}

static void allow_own_host(Translation *t, const char *path) {
        plan_write(t->plan, path,
                "[Service]\n# As with fence_virtd, fence_xvm works on this host too. To prevent that, empty this file.\n"
                "Environment=" ALLOW_LOCAL_VARIABLE "=1\n");
}

/* No BindToDevice=: it would stop the socket when libvirt restarts the network. */
static void take_interface(Translation *t, const LegacyNode *block) {
        const LegacyNode *interface = translation_find(t, block, "interface");
        char path[128];

        if (!interface)
                return;
        if (strcasecmp(interface->value, "none") == 0 || strlen(interface->value) >= IF_NAMESIZE ||
                strpbrk(interface->value, " \"'\\%$*?[]{};/")) {
                plan_note(t->plan, interface->line,
                        "%s: \"%s\" is not an interface name; listening on all interfaces, as fence_virtd did",
                        interface->name, interface->value);
                return;
        }
        t->plan->interface = text_format("%s", interface->value);
        (void) snprintf(path, sizeof(path), UNIT_DROPIN, "multicast", "service");
        plan_write(t->plan, path,
                "[Service]\nExecStart=\nExecStart=" LIBEXECDIR
                "/fenced-listen --transport=multicast --interface=%s\n",
                interface->value);
}

static int translate_multicast(Translation *t, const LegacyNode *listener, const LegacyNode *block) {
        char endpoint[ENDPOINT_SIZE], lines[256];

        int r = take_endpoint(t, block, "225.0.0.12", "ff05::3:1", endpoint);
        if (r < 0)
                return r;
        /* An empty ListenDatagram= removes the other sockets of the unit as well. */
        (void) snprintf(lines, sizeof(lines),
                "\n[Socket]\nListenDatagram=\nListenDatagram=%s\nListenNetlink=route\nListenNetlink=route 1\n",
                endpoint);
        if (!streq(endpoint, "225.0.0.12:1229") && !streq(endpoint, "[ff05::3:1]:1229"))
                write_socket(t, lines);
        take_interface(t, block);
        allow_own_host(t, LOCAL_LISTENER_DROPIN);
        allow_own_host(t, LOCAL_CALLBACK_DROPIN);
        HashType packet = take_hash(t, block, "hash", "-c"), challenge = take_hash(t, block, "auth", "-C");
        write_authentication(t, packet, challenge);
        translation_section(t, "Multicast");
        plan_write(t->plan, IMPORTED_CONF,
                "# As with fence_virtd, guests may be anywhere. If all are on Linux bridges of this host, delete\n"
                "# this line, and nobody else can ask.\n"
                "LocalGuestsOnly=no\n");
        return 0;
}

/* For TCP and vsock, fence_virtd treats "auth" as an alias of "hash", and the challenge is always sha256. */
static void take_stream_hash(Translation *t, const LegacyNode *block) {
        HashType hash = take_hash(t, block, "hash", "-c");

        if (legacy_conf_find(t->old, block, "auth"))
                hash = take_hash(t, block, "auth", "-c");
        write_authentication(t, hash, HASH_SHA256);
}

static int translate_tcp(Translation *t, const LegacyNode *listener, const LegacyNode *block) {
        char endpoint[ENDPOINT_SIZE], lines[256];

        int r = take_endpoint(t, block, "127.0.0.1", "::1", endpoint);
        if (r < 0)
                return r;
        (void) snprintf(lines, sizeof(lines), "\n[Socket]\nListenStream=\nListenStream=%s\n", endpoint);
        if (!streq(endpoint, "0.0.0.0:1229") && !streq(endpoint, "[::]:1229"))
                write_socket(t, lines);
        take_stream_hash(t, block);
        return 0;
}

static int translate_vsock(Translation *t, const LegacyNode *listener, const LegacyNode *block) {
        unsigned port = take_port(t, block);
        char lines[256];

        (void) snprintf(lines, sizeof(lines),
                "\n[Socket]\nListenStream=\nListenStream=vsock::%u\nListenStream=vsock::929\n", port);
        if (port != WIRE_PORT)
                write_socket(t, lines);
        take_stream_hash(t, block);
        if (translation_find_block(t, legacy_top(t->old), "groups"))
                plan_note(t->plan, listener->line,
                        "%s: over vsock, fence-virt also accepts guests without a key: the CID identifies the domain",
                        listener->name);
        return 0;
}

static int translate_serial(Translation *t, const LegacyNode *listener, const LegacyNode *block) {
        const LegacyNode *path = translation_find(t, block, "path");
        char directory[SOCKET_PATH_SIZE];

        if (path && path_normalize(path->value, strlen(path->value), directory) >= 0) {
                _cleanup_free_ char *word = must(conf_list_quote(path->value));

                plan_write(t->plan, CHANNELS_PATH, "[Channels]\nBindDirectory=%s\n", word);
        } else {
                plan_lose(t->plan, PLAN_LOSES_SERIAL_SOCKETS, path ? path->line : listener->line);
                plan_note(t->plan, path ? path->line : listener->line,
                        "%s: guests cannot fence until BindDirectory= in " CHANNELS_PATH
                        " names the directory of their sockets (absolute, without \"..\", short enough for a "
                        "socket). Set it before the swap, see fence-virt-channels(5)",
                        path ? path->name : listener->name);
        }
        return 0;
}

static int translate_listener(Translation *t, const LegacyNode *listener) {
        static const struct {
                const char *transport;
                int (*translate)(Translation *t, const LegacyNode *listener, const LegacyNode *block);
                bool has_key;
        } table[] = {
                { "multicast", translate_multicast, true },
                { "tcp", translate_tcp, true },
                { "vsock", translate_vsock, true },
                { "serial", translate_serial, false },
        };
        const LegacyNode *listeners = translation_find_block(t, legacy_top(t->old), "listeners");

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                if (strcasecmp(table[i].transport, listener->value) == 0) {
                        const LegacyNode *block = translation_find_block(t, listeners, listener->value);

                        t->plan->transport = table[i].transport;
                        if (table[i].has_key)
                                take_key(t, block);
                        write_socket(
                                t, table[i].has_key && !t->plan->new_key ? SWAP_LINES_WITH_KEY : SWAP_LINES);
                        return table[i].translate(t, listener, block);
                }
        return conf_refuse(t->error, t->path, listener->line,
                "fence-virt has no listener \"%.32s\"; it has multicast, tcp, vsock and serial",
                listener->value);
}

/* Translates fence_virtd's access rules:
 *
 *   - Without groups, every holder of the key may do everything.
 *   - With groups, an address may fence the "uuid" entries of the groups that list it as "ip". A group without
 *     "ip" allows nothing, except over serial ports, where its "uuid" entries may fence each other. */

/* A group that is being translated. */
typedef struct ImportedGroup {
        const LegacyNode *block;
        char path[sizeof(GROUPS_DIR) + FILE_NAME_SIZE + 32];
        const char *key; /* of the line that is being written */
        size_t column;
        bool has_members, has_sources;
} ImportedGroup;

/* suffixes: the last number that was appended to each base name. */
static void choose_path(Translation *t, NameIndex *suffixes, ImportedGroup *g) {
        const LegacyNode *name = translation_find(t, g->block, "name");
        char base[FILE_NAME_SIZE];

        translation_file_name(name                                  ? name->value
                              : g->block->value && *g->block->value ? g->block->value
                                                                    : "group",
                base);
        (void) snprintf(g->path, sizeof(g->path), GROUPS_DIR "/%s.conf", base);
        size_t n = name_index_get(suffixes, 0, base);
        while (plan_has_file(t->plan, g->path))
                (void) snprintf(g->path, sizeof(g->path), GROUPS_DIR "/%s-%zu.conf", base, ++n + 1);
        name_index_set(suffixes, 0, base, n);
}

/* Appends to the list that is being written, and repeats its key before a line gets too long. */
static void add_word(Translation *t, ImportedGroup *g, const char *key, const char *word) {
        bool continues = g->key && streq(g->key, key) && g->column + 1 + strlen(word) < CONF_LINE_MAX;

        if (continues)
                plan_write(t->plan, g->path, " %s", word);
        else
                plan_write(t->plan, g->path, "%s\n%s=%s", g->key ? "" : "[Group]", key, word);
        g->column = (continues ? g->column : strlen(key)) + 1 + strlen(word);
        g->key = key;
}

static void add_member(Translation *t, ImportedGroup *g, const LegacyNode *uuid) {
        if (strlen(uuid->value) >= IMPORT_NAME_SIZE || policy_word_is_label(uuid->value)) {
                plan_note(t->plan, uuid->line,
                        "%s: \"%s\" is not valid in Members=; if a domain has this name, add its UUID instead",
                        uuid->name, uuid->value);
                return;
        }
        if (!wire_is_uuid(uuid->value) && !t->warned_about_case) {
                t->warned_about_case = true;
                plan_note(t->plan, uuid->line,
                        "%s: names are case-sensitive, unlike in fence_virtd. "
                        "Compare them with: virsh list --all --name",
                        uuid->name);
        }
        _cleanup_free_ char *word = must(conf_list_quote(uuid->value));
        add_word(t, g, "Members", word);
        g->has_members = true;
}

/* fence_virtd compares the requester's address or CID as text, so only the canonical form ever matched. */
static bool find_source(const char *transport, const char *ip, char ret[static INET6_ADDRSTRLEN]) {
        struct in6_addr address;

        if (streq(transport, "vsock")) {
                unsigned cid = 0;

                if (conf_parse_unsigned(ip, &cid, &(const char *){ NULL }) < 0 || *ip == '0' || cid < 3 ||
                        cid == UINT32_MAX)
                        return false;
                (void) snprintf(ret, INET6_ADDRSTRLEN, "cid:%s", ip);
                return true;
        }
        if (streq(transport, "serial"))
                return false;
        for (int i = 0; i < 2; i++) {
                int family = i == 0 ? AF_INET : AF_INET6;

                if (inet_pton(family, ip, &address) != 1 ||
                        !inet_ntop(family, &address, ret, INET6_ADDRSTRLEN) || strcasecmp(ip, ret) != 0)
                        continue;
                /* an IPv4 guest on an IPv6 socket */
                return family == AF_INET || !IN6_IS_ADDR_V4MAPPED(&address) ||
                       inet_ntop(AF_INET, &address.s6_addr[12], ret, INET6_ADDRSTRLEN);
        }
        return false;
}

static void add_source(Translation *t, ImportedGroup *g, const char *source) {
        add_word(t, g, "Sources", source);
        g->has_sources = true;
}

static void add_ip(Translation *t, ImportedGroup *g, const LegacyNode *ip) {
        char source[INET6_ADDRSTRLEN];

        if (find_source(t->plan->transport, ip->value, source))
                add_source(t, g, source);
        else
                plan_note(t->plan, ip->line,
                        "%s: \"%s\" matches no requester over %s, so this line allows nothing", ip->name,
                        ip->value, t->plan->transport);
}

/* Calls `add` for all settings of the group that have this name, and returns their number. */
static size_t for_each_setting(Translation *t, ImportedGroup *g, const char *name,
        void (*add)(Translation *t, ImportedGroup *g, const LegacyNode *node)) {
        size_t n = 0;

        for (size_t i = g->block->first_child; i > 0; i = t->old->nodes[i].next)
                if (strcasecmp(t->old->nodes[i].name, name) == 0 && !t->old->nodes[i].is_block &&
                        *t->old->nodes[i].value) {
                        t->handled[i] = true;
                        n++;
                        if (add)
                                add(t, g, &t->old->nodes[i]);
                }
        return n;
}

static void note_missing(Translation *t, const ImportedGroup *g) {
        const char *transport = t->plan->transport;

        if (!g->has_members)
                plan_note(t->plan, g->block->line, "group: lists no domain, so it allows nothing");
        else if (streq(transport, "serial") || streq(transport, "vsock"))
                plan_note(t->plan, g->block->line,
                        "group: its domains may now fence each other over %s, whether listed by name or by UUID",
                        transport);
        else if (!g->has_sources)
                plan_note(t->plan, g->block->line,
                        "group: without ip =, fence_virtd denies every request over %s, and so does fence-virt. "
                        "To allow any holder of the key, add Sources=key:%s to %s",
                        transport, t->key, g->path);
}

static int translate_group(Translation *t, NameIndex *suffixes, const LegacyNode *block) {
        ImportedGroup g = { .block = block };

        if (for_each_setting(t, &g, "uuid", NULL) + for_each_setting(t, &g, "ip", NULL) == 0)
                return conf_refuse(t->error, t->path, block->line,
                        "empty group, which makes fence_virtd ignore all groups above it; remove it and import again");
        choose_path(t, suffixes, &g);
        (void) for_each_setting(t, &g, "uuid", add_member);
        if (g.has_members && ++t->n_groups > IMPORT_GROUPS_MAX)
                return conf_refuse(t->error, t->path, block->line,
                        "there are more than %d groups; merge or remove some", IMPORT_GROUPS_MAX);
        if (g.has_members) {
                (void) for_each_setting(t, &g, "ip", add_ip);
                if (translation_find(t, block, LEGACY_ANY_KEY)) {
                        char source[sizeof("key:") + FILE_NAME_SIZE];

                        (void) snprintf(source, sizeof(source), "key:%s", t->key);
                        add_source(t, &g, source);
                }
                plan_write(t->plan, g.path, "\n");
        }
        note_missing(t, &g);
        return 0;
}

static int translate_groups(Translation *t) {
        const LegacyNode *groups = translation_find_block(t, legacy_top(t->old), "groups");
        _cleanup_(name_index_done) NameIndex suffixes = {};
        size_t n = 0;

        for (size_t i = groups ? groups->first_child : 0; i > 0; i = t->old->nodes[i].next)
                if (strcasecmp(t->old->nodes[i].name, "group") == 0 && t->old->nodes[i].is_block) {
                        int r = translate_group(t, &suffixes, &t->old->nodes[i]);

                        if (r < 0)
                                return r;
                        t->handled[i] = true;
                        n++;
                }
        t->plan->allows_all = n == 0;
        if (n == 0) {
                translation_section(t, "Policy");
                plan_write(t->plan, IMPORTED_CONF, "Default=allow\n");
        }
        return 0;
}

/* The backend, and the whole file */

/* Settings without a counterpart, and why they are not needed. */
static const struct {
        const char *block, *name, *why;
} dropped[] = {
        { "fence_virtd", "module_path", "fence-virt has no modules" },
        { "fence_virtd", "debug", "every request is logged to the journal: journalctl -t fence-virt" },
        { "fence_virtd", "foreground", "systemd runs fence-virt" },
        { "fence_virtd", "wait_for_init", "fence-virt always waits for libvirt" },
        { "fence_virtd", "wait_for_backend", "fence-virt always waits for libvirt" },
        { "fence_virtd", "name_mode", "fence-virt accepts both domain names and UUIDs" },
        { "fence_virtd", "use_uuid", "fence-virt accepts both domain names and UUIDs" },
        { "fence_virtd", "log_facility", "fence-virt writes to the journal" },
        { "fence_virtd", "log_level", "fence-virt writes to the journal" },
        { "cpg", "name_mode", "fence-virt accepts both domain names and UUIDs" },
        { "checkpoint", "name_mode", "fence-virt accepts both domain names and UUIDs" },
        { "serial", "mode", "fence-virt serves serial ports and channels" },
        { "serial", "uri", "fence-virt serves all domains of the local libvirtd" },
};

/* Returns false if fence-virt cannot use it. */
static bool translate_uri(Translation *t, const LegacyNode *uri) {
        const char *authority = strstr(uri->value, "://");

        if (authority && authority[3] != '/') {
                plan_note(t->plan, uri->line,
                        "%s: fence-virt has no network access to a remote libvirtd; install it on that host too",
                        uri->name);
                return false;
        }
        if (strpbrk(uri->value, " \\")) {
                plan_note(t->plan, uri->line,
                        "%s: \"%s\" is not valid in URI=: it contains a space or a backslash", uri->name,
                        uri->value);
                return false;
        }
        _cleanup_free_ char *word = must(conf_list_quote(uri->value));
        plan_write(t->plan, IMPORTED_CONF, "URI=%s\n", word);
        if (strstr(uri->value, ":///session"))
                plan_note(t->plan, uri->line,
                        "%s: fence-virt cannot reach the libvirt of a user's session. Before the swap, let fence_virsh do that as "
                        "this user: see \"Guests of a user session\" in the guide migration.md",
                        uri->name);
        return true;
}

/* fence_virtd reads uri, uri1, uri2 and so on, up to the first gap. */
static int translate_backend(Translation *t, const LegacyNode *daemon) {
        const LegacyNode *backend = translation_find(t, daemon, "backend"),
                         *backends = translation_find_block(t, legacy_top(t->old), "backends"),
                         *block = NULL, *uri;
        char name[16] = "uri";

        if (!backend)
                return conf_refuse(t->error, t->path, daemon->line,
                        "missing backend = in this block; fence_virtd does not start without it");
        if (strcasecmp(backend->value, "libvirt") != 0) {
                t->plan->spans_hosts = true;
                plan_note(t->plan, backend->line,
                        "%s: to also fence domains on the other hosts in " COROSYNC_CONF
                        ", install fence-virt there and run on every host: systemctl enable --now "
                        "fence-virt-cluster.socket",
                        backend->name);
                block = translation_find_block(t, backends, backend->value);
        }
        if (!block)
                block = translation_find_block(t, backends, "libvirt");
        unsigned n_usable = 0, i = 1;
        for (; (uri = translation_find(t, block, name)); i++) {
                if (i == 1)
                        translation_section(t, "Libvirt");
                if (translate_uri(t, uri))
                        n_usable++;
                else
                        plan_lose(t->plan, PLAN_LOSES_URI, uri->line);
                if (n_usable > URIS_MAX)
                        return conf_refuse(t->error, t->path, uri->line,
                                "fence-virt takes at most %d URIs; remove the others", URIS_MAX);
                (void) snprintf(name, sizeof(name), "uri%u", i);
        }
        /* Without any URI=, fence-virt would default to the domains of this host. */
        return i == 1 || n_usable > 0
                       ? 0
                       : conf_refuse(t->error, t->path, legacy_conf_find(t->old, block, "uri")->line,
                                 "no uri in this file is usable; write a local one without spaces, such as "
                                 "qemu:///system, or install fence-virt on the hosts that they refer to");
}

static const char *why_dropped(const Translation *t, const LegacyNode *node) {
        const LegacyNode *parent = &t->old->nodes[node->parent];

        for (size_t i = 0; i < ELEMENTSOF(dropped); i++)
                if (strcasecmp(dropped[i].name, node->name) == 0 &&
                        strcasecmp(dropped[i].block, parent->name) == 0)
                        return dropped[i].why;
        return "not used by fence_virtd";
}

/* Adds a note for each unhandled node. An unhandled block gets one note for all its contents. */
static void note_dropped(Translation *t) {
        for (size_t i = 1; i < t->old->n; i++) {
                const LegacyNode *node = &t->old->nodes[i], *parent = &t->old->nodes[node->parent];

                if (t->handled[i] || !t->handled[node->parent])
                        continue;
                if (streq(node->name, LEGACY_NOTE)) {
                        plan_note(t->plan, node->line, "%s", node->value);
                        continue;
                }
                const LegacyNode *last = node->is_block ? legacy_conf_find_block(t->old, parent, node->name)
                                                        : legacy_conf_find(t->old, parent, node->name);
                if (last != node)
                        plan_note(t->plan, node->line, "%s: overridden by line %u", node->name, last->line);
                else
                        plan_note(t->plan, node->line, "%s: %s", node->name, why_dropped(t, node));
        }
}

static int translate_all(Translation *t) {
        const LegacyNode *daemon = translation_find_block(t, legacy_top(t->old), "fence_virtd"),
                         *listener = translation_find(t, daemon, "listener");

        if (!listener)
                return conf_refuse(t->error, t->path, daemon ? daemon->line : 0,
                        "missing fence_virtd { listener = ...; }; fence_virtd does not start without it");
        int r = translate_backend(t, daemon);
        if (r < 0)
                return r;
        r = translate_listener(t, listener);
        return r < 0 ? r : translate_groups(t);
}

int translate(const char *path, const LegacyConf *old, Plan *ret, ConfError *ret_error) {
        _cleanup_free_ bool *handled = must(calloc(old->n, sizeof(bool)));
        _cleanup_(plan_done) Plan plan = {};
        Translation t = { .path = path, .old = old, .handled = handled, .plan = &plan, .error = ret_error };

        handled[LEGACY_TOP] = true;
        int r = translate_all(&t);
        if (r < 0)
                return r;
        note_dropped(&t);
        plan_sort_notes(&plan);
        *ret = TAKE(plan, (Plan){});
        return 0;
}
