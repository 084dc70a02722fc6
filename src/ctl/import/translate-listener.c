/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Translates fence_virtd's listener settings into unit drop-ins, authentication settings and a key. */

#include "import/translation.h"
#include "wire.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define UNIT_DROPIN "/etc/systemd/system/fence-virt-listen@%s.%s.d/imported.conf"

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
                if (strcmp(t->plan->transport, "tcp") == 0)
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
                        if (type == HASH_NONE)
                                plan_note(t->plan, hash->line,
                                        "%s: fence-virt requires authentication; remove \"%s none\" from "
                                        "the guests' agents",
                                        hash->name, option);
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

        plan_set(t->plan, &t->plan->legacy_key, "%s", path);
        (void) snprintf(t->key, sizeof(t->key), "fence_xvm");
        if (strcmp(path, LEGACY_KEY_PATH) == 0)
                return;
        (void) snprintf(base, sizeof(base), "%s", slash ? slash + 1 : path);
        base[strcspn(base, ".")] = '\0';
        translation_file_name(base, name);
        (void) snprintf(
                t->key, sizeof(t->key), "%s", *name && strcmp(name, "fence_xvm") != 0 ? name : "imported");
        plan_set(t->plan, &t->plan->new_key, CONFDIR "/keys/%s.key", t->key);
}

static void write_socket(Translation *t, const char *lines) {
        char path[128];

        (void) snprintf(path, sizeof(path), UNIT_DROPIN, t->plan->transport, "socket");
        plan_write(t->plan, path, "%s", lines);
}

/* Swaps the daemons in one systemd transaction; two commands would leave a gap without a listener. */
static void write_conflict(Translation *t) {
        write_socket(t, "[Unit]\n"
                        "# Starting this socket stops fence_virtd: both use the same address.\n"
                        "After=fence_virtd.service\n"
                        "Conflicts=fence_virtd.service\n");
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
        plan_set(t->plan, &t->plan->interface, "%s", interface->value);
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
        if (strcmp(endpoint, "225.0.0.12:1229") != 0 && strcmp(endpoint, "[ff05::3:1]:1229") != 0)
                write_socket(t, lines);
        take_interface(t, block);
        take_key(t, block);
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
        if (strcmp(endpoint, "0.0.0.0:1229") != 0 && strcmp(endpoint, "[::]:1229") != 0)
                write_socket(t, lines);
        take_key(t, block);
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
        take_key(t, block);
        take_stream_hash(t, block);
        if (translation_find_block(t, legacy_top(t->old), "groups"))
                plan_note(t->plan, listener->line,
                        "%s: over vsock, fence-virt also accepts guests without a key: the CID identifies the domain",
                        listener->name);
        return 0;
}

static int translate_serial(Translation *t, const LegacyNode *listener, const LegacyNode *block) {
        const LegacyNode *path = translation_find(t, block, "path");

        if (path && *path->value == '/') {
                _cleanup_free_ char *word = translation_quote(t, path->value);

                plan_write(t->plan, CHANNELS_PATH, "[Channels]\nBindDirectory=%s\n", word ? word : "");
        } else
                plan_note(t->plan, path ? path->line : listener->line,
                        "%s: set the directory of the guests' sockets in " CHANNELS_PATH
                        ", see fence-virt-channels(5)",
                        path ? path->name : listener->name);
        return 0;
}

int translate_listener(Translation *t, const LegacyNode *listener) {
        static const struct {
                const char *transport;
                int (*translate)(Translation *t, const LegacyNode *listener, const LegacyNode *block);
        } table[] = {
                { "multicast", translate_multicast },
                { "tcp", translate_tcp },
                { "vsock", translate_vsock },
                { "serial", translate_serial },
        };
        const LegacyNode *listeners = translation_find_block(t, legacy_top(t->old), "listeners");

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                if (strcasecmp(table[i].transport, listener->value) == 0) {
                        t->plan->transport = table[i].transport;
                        write_conflict(t);
                        return table[i].translate(
                                t, listener, translation_find_block(t, listeners, listener->value));
                }
        return conf_refuse(t->error, t->path, listener->line,
                "fence-virt has no listener \"%.32s\"; it has multicast, tcp, vsock and serial",
                listener->value);
}
