/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "map.h"
#include "forbidden-options.h"
#include "wire.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define WORD "abcdefghijklmnopqrstuvwxyz0123456789_"

static int refuse(const char **reason, const char *why) {
        *reason = why;
        return -EINVAL;
}

/* Each Agent= starts a new agent, to which the following settings apply. */
static int parse_agent(const char *value, void *target, const char **reason) {
        size_t n = strlen(AGENTS_DIR);
        const char *name = strncmp(value, AGENTS_DIR, n) == 0 ? value + n : value, *why;
        Map *m = target;

        if (strncmp(name, "fence_", 6) != 0 || name[strspn(name, WORD)] ||
                strlen(name) >= sizeof(m->agents->name))
                return refuse(reason, "expected a fence agent in " AGENTS_DIR ", such as fence_pve");
        why = agent_forbidden_reason(name);
        if (why)
                return refuse(reason, why);
        if (m->n_agents == AGENTS_MAX)
                return refuse(reason, "at most 32 agents are allowed");
        (void) snprintf(m->agents[m->n_agents++].name, sizeof(m->agents->name), "%s", name);
        return 0;
}

static Agent *last_agent(Map *m, const char **reason) {
        *reason = "write Agent= above this line";
        return m->n_agents > 0 ? &m->agents[m->n_agents - 1] : NULL;
}

static int parse_option(const char *value, void *target, const char **reason) {
        const char *equals = strchr(value, '=');
        Agent *a = last_agent(target, reason);
        size_t n = strlen(value), n_name = equals ? (size_t) (equals - value) : 0,
               used = a ? strlen(a->options) : 0;
        int r = a ? 0 : -EINVAL;

        if (r >= 0 && (n_name == 0 || strspn(value, "-" WORD "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != n_name))
                r = refuse(reason, "write Option=NAME=VALUE, with a name from the agent's man page");
        else if (r >= 0 && option_forbidden_reason(value))
                r = refuse(reason, option_forbidden_reason(value));
        else if (r >= 0 && used + n + 2 > sizeof(a->options))
                r = refuse(reason, "the options of this agent are too long");
        else if (r >= 0)
                (void) snprintf(a->options + used, sizeof(a->options) - used, "%s\n", value);
        /* Wipe conf.c's copy of the value, which an error would also print. */
        explicit_bzero((char *) value + n_name, n - n_name);
        return r;
}

static int parse_only_host(const char *value, void *target, const char **reason) {
        Agent *a = last_agent(target, reason);

        return a ? conf_parse_bool(value, &a->only_host, reason) : -EINVAL;
}

static int parse_trust_off(const char *value, void *target, const char **reason) {
        Agent *a = last_agent(target, reason);

        return a ? conf_parse_bool(value, &a->trust_off, reason) : -EINVAL;
}

/* The UUID that `uuidgen --sha1 --namespace @dns --name NAME` makes (RFC 4122, version 5). */
static void make_uuid(const char *name, char ret[static DOMAIN_UUID_SIZE]) {
        static const uint8_t dns[] = { 0x6b, 0xa7, 0xb8, 0x10, 0x9d, 0xad, 0x11, 0xd1, 0x80, 0xb4, 0x00,
                0xc0, 0x4f, 0xd4, 0x30, 0xc8 };
        uint8_t text[sizeof(dns) + DOMAIN_NAME_SIZE], h[EVP_MAX_MD_SIZE] = {};
        size_t n = strlen(name);

        memcpy(text, dns, sizeof(dns));
        memcpy(text + sizeof(dns), name, n);
        if (EVP_Digest(text, sizeof(dns) + n, h, NULL, EVP_sha1(), NULL) != 1)
                abort(); /* all machines would get the same UUID */
        h[6] = (h[6] & 0x0f) | 0x50;
        h[8] = (h[8] & 0x3f) | 0x80;
        (void) snprintf(ret, DOMAIN_UUID_SIZE,
                "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", h[0], h[1], h[2],
                h[3], h[4], h[5], h[6], h[7], h[8], h[9], h[10], h[11], h[12], h[13], h[14], h[15]);
}

/* Parses "NAME" or "NAME UUID". Without a UUID, uses the plug if that is one, or else derives one from the name. */
static bool take_names(Machine *x, const char *names, size_t n) {
        const char *uuid = wire_is_uuid(x->plug) ? x->plug : NULL;

        while (n > 0 && names[n - 1] == ' ')
                n--;
        if (n >= sizeof(x->name))
                return false;
        memcpy(x->name, names, n);
        x->name[n] = '\0';
        char *last = strrchr(x->name, ' ');
        if (last && wire_is_uuid(last + 1))
                uuid = last + 1;
        else
                last = NULL;
        if (uuid)
                for (size_t i = 0; i <= WIRE_UUID_SIZE; i++)
                        x->uuid[i] = (char) tolower(uuid[i]);
        else
                make_uuid(x->name, x->uuid);
        while (last && last > x->name && last[-1] == ' ')
                last--;
        if (last)
                *last = '\0';
        return x->name[0] && !wire_is_uuid(x->name);
}

static int parse_domain(const char *value, void *target, const char **reason) {
        Map *m = target;
        const Agent *a = last_agent(m, reason);
        const char *plug = strchr(value, '=');
        Machine *x = &m->machines[m->n_machines];

        if (!a)
                return -EINVAL;
        if (m->n_machines == MACHINES_MAX)
                return refuse(reason, "at most 4096 domains are allowed");
        plug += plug ? 1 + strspn(plug + 1, " \t") : 0;
        if (!plug || !*plug || strlen(plug) >= sizeof(x->plug))
                return refuse(
                        reason, "write Domain=NAME=PLUG, where PLUG is what the agent calls the machine");
        if (strpbrk(plug, ",\""))
                return refuse(reason, "fence agents split a plug at a comma and strip quotation marks");
        *x = (Machine){ .agent = a };
        (void) snprintf(x->plug, sizeof(x->plug), "%s", plug);
        if (!take_names(x, value, strcspn(value, "=")))
                return refuse(reason, "write Domain=NAME=PLUG, or Domain=NAME UUID=PLUG");
        for (const Machine *y = m->machines; y < x; y++)
                if (strcmp(x->name, y->name) == 0 || strcmp(x->uuid, y->uuid) == 0 ||
                        (x->agent == y->agent && strcmp(x->plug, y->plug) == 0))
                        return refuse(reason, "another line has the same name, UUID or plug");
        m->n_machines++;
        return 0;
}

static const ConfItem items[] = {
        { "Delegate", "Agent", parse_agent, 0, CONF_REPEATABLE },
        { "Delegate", "Option", parse_option, 0, CONF_REPEATABLE },
        { "Delegate", "OnlyHost", parse_only_host, 0, CONF_REPEATABLE },
        { "Delegate", "Domain", parse_domain, 0, CONF_REPEATABLE },
        { "Delegate", "TrustOff", parse_trust_off, 0, CONF_REPEATABLE },
};

static int check(const Map *m, ConfError *ret_error) {
        for (const Agent *a = m->agents; a < m->agents + m->n_agents; a++)
                if (agent_sees_one_host(a->name) && !a->only_host)
                        return conf_refuse(ret_error, DELEGATE_CONF, 0,
                                "%s queries only one host. Set OnlyHost=yes if no other host can run these domains, or use "
                                "another agent",
                                a->name);
        if (m->n_machines > 0)
                return 0;
        return conf_refuse(ret_error, DELEGATE_CONF, 0,
                "has no domain. Write: [Delegate], Agent=fence_..., Option=NAME=VALUE for each option, and Domain=NAME=PLUG "
                "for each domain; see fenced-delegate(8)");
}

int map_new(const char *directory, Map **ret, ConfError *ret_error) {
        _cleanup_(map_freep) Map *m = calloc(1, sizeof(*m));
        char path[4096];

        if (m)
                m->machines = calloc(MACHINES_MAX + 1, sizeof(*m->machines));
        if (!m || !m->machines)
                return -ENOMEM;
        (void) snprintf(path, sizeof(path), "%s/delegate.conf", directory);
        int r = conf_parse_file(path, items, ELEMENTSOF(items), m, ret_error);
        if (r == -EBADMSG) /* report the original path, not the credential's */
                (void) snprintf(ret_error->path, sizeof(ret_error->path), "%s", DELEGATE_CONF);
        if (r >= 0 || r == -ENOENT)
                r = check(m, ret_error);
        if (r < 0)
                return r;
        *ret = TAKE(m, NULL);
        return 0;
}

Map *map_free(Map *m) {
        if (m) {
                for (size_t i = 0; i < m->n_agents; i++)
                        explicit_bzero(&m->agents[i], sizeof(m->agents[i]));
                free(m->machines);
        }
        free(m);
        return NULL;
}

const Machine *map_find(const Map *m, const char *target) {
        for (const Machine *x = m->machines; x < m->machines + m->n_machines; x++)
                if (strcmp(x->name, target) == 0 || strcasecmp(x->uuid, target) == 0)
                        return x;
        return NULL;
}
