/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-model.h"

#include <arpa/inet.h>

int address_family_of(const char *address) {
        struct in6_addr bytes;

        if (inet_pton(AF_INET, address, &bytes) > 0)
                return AF_INET;
        return inet_pton(AF_INET6, address, &bytes) > 0 ? AF_INET6 : AF_UNSPEC;
}

bool address_normalize(const char *address, char ret[static INET6_ADDRSTRLEN]) {
        int family = address_family_of(address);
        struct in6_addr bytes = {};

        if (family == AF_UNSPEC || inet_pton(family, address, &bytes) <= 0)
                return false;
        if (family == AF_INET ? bytes.s6_addr[0] == IN_LOOPBACKNET
                              : IN6_IS_ADDR_LOOPBACK(&bytes) || IN6_IS_ADDR_LINKLOCAL(&bytes))
                return false;
        return inet_ntop(family, &bytes, ret, INET6_ADDRSTRLEN);
}

char *connect_plan_add_host(ConnectPlan *p, char *argument, Wish wish) {
        char *address = argument;
        char *name = strsep(&address, "="), *at = strrchr(name, '@');
        ConnectHost new = { .name = at ? at + 1 : name, .user = at ? name : NULL, .wish = wish };

        if (at)
                *at = '\0';
        if (p->n == NODES_MAX)
                return text_format("Cannot connect more than %d hosts.", NODES_MAX);
        if (!*new.name || strlen(new.name) >= NODE_NAME_SIZE || !node_name_is_plain(new.name))
                return text_format(
                        "Invalid host name \"%s\": use 1 to %d letters, digits, '.', '_' and '-'.", new.name,
                        NODE_NAME_SIZE - 1);
        if (new.user && (!*new.user || *new.user == '-'))
                return text_format("Invalid user name \"%s\" for %s.", new.user, new.name);
        if (address && !address_normalize(address, new.address))
                return text_format(
                        "Invalid address \"%s\" for %s: give an IPv4 or IPv6 address that the other hosts can reach.",
                        address, new.name);
        FOR_EACH_HOST(h, p)
                if (strcasecmp(h->name, new.name) == 0)
                        return text_format("%s is named twice.", new.name);
        p->hosts[p->n++] = new;
        return NULL;
}

void connect_plan_clear(ConnectPlan *p) {
        FOR_EACH_HOST(h, p) {
                free(TAKE(h->warning, NULL));
                free(TAKE(h->listed, NULL));
                memset(h->needs, 0, sizeof(h->needs));
                h->is_established = h->is_source = h->is_known = false;
                h->before = (Node){};
                h->node = NULL;
        }
        free(TAKE(p->conf, NULL));
        p->nodes = (Nodes){};
        p->key_host = 0;
}

void connect_plan_done(ConnectPlan *p) {
        connect_plan_clear(p);
        FOR_EACH_HOST(h, p) {
                bytes_done(&h->facts);
                bytes_done(&h->state);
                free(h->silence);
        }
}

bool connect_plan_needs(const ConnectPlan *p, ConnectStep step) {
        FOR_EACH_HOST(h, p)
                if (h->needs[step])
                        return true;
        return false;
}

bool host_sees_node(const ConnectHost *h, uint32_t id) {
        _cleanup_free_ char *text = text_format("%u", id);

        return facts_have(h->state, "member", text);
}

bool host_sees_state(const ConnectHost *witness, const char *name, const char *state) {
        _cleanup_free_ char *found = facts_find(witness->state, "peer:%s", name);

        return facts_have(witness->state, "has", "peers") && streq(found ?: "", state);
}

bool host_sees_down(const ConnectHost *witness, const char *name) {
        return host_sees_state(witness, name, "") || host_sees_state(witness, name, "down") ||
               host_sees_state(witness, name, "maintenance");
}

bool host_is_stranger(const ConnectHost *h, const ConnectHost *witness, uint32_t id) {
        _cleanup_free_ char *known = facts_find(witness->facts, "host-id:%u", id);

        return h != witness && h->facts.data && known && !facts_have(h->facts, "host-id", known);
}

void command_append_host(char **command, const ConnectHost *h, const char *name, const char *address) {
        _cleanup_free_ char *word = text_format("%s%s%s%s%s", h->user ?: "", h->user ? "@" : "", name,
                                    *address ? "=" : "", address),
                            *quoted = shell_quote(word);

        text_append(command, " ", quoted);
}

char *connect_plan_command(const ConnectPlan *p) {
        char *command = text_format("fence-virtctl connect");

        FOR_EACH_HOST(h, p)
                if (h->wish == WISH_CONNECTED)
                        command_append_host(&command, h, h->name, h->address);
        FOR_EACH_HOST(h, p)
                if (h->wish == WISH_REMOVED) {
                        text_append(&command, " ", "--remove");
                        command_append_host(&command, h, h->name, h->address);
                }
        return command;
}
