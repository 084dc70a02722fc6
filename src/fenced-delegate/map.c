/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "map.h"
#include "agents/agent-run.h"
#include "basic/hash.h"
#include "basic/utf8.h"
#include "conf/conf-list.h"
#include "conf/secret-file.h"
#include "protocol/wire.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <stdio.h>

static int refuse_line(const char **reason, const char *why) {
        *reason = why;
        return -EINVAL;
}

/* Each Agent= starts a new agent, to which the following settings apply. */
static int parse_agent(const char *value, void *target, const char **reason) {
        char name[AGENT_NAME_SIZE];
        const char *why = agent_parse_name(value, name);
        Map *map = target;

        if (why)
                return refuse_line(reason, why);
        if (map->n_agents == AGENTS_MAX)
                return refuse_line(reason, "at most 32 agents are allowed");
        (void) snprintf(map->agents[map->n_agents++].name, sizeof(map->agents->name), "%s", name);
        return 0;
}

static Agent *last_agent(Map *map, const char **reason) {
        *reason = "write Agent= above this line";
        return map->n_agents > 0 ? &map->agents[map->n_agents - 1] : NULL;
}

static int parse_option(const char *value, void *target, const char **reason) {
        Agent *agent = last_agent(target, reason);

        return agent ? agent_add_option(agent->options, value, reason) : -EINVAL;
}

static int parse_only_host(const char *value, void *target, const char **reason) {
        Agent *agent = last_agent(target, reason);

        return agent ? conf_parse_bool(value, &agent->only_host, reason) : -EINVAL;
}

static int parse_trust_off(const char *value, void *target, const char **reason) {
        Agent *agent = last_agent(target, reason);

        return agent ? conf_parse_bool(value, &agent->trust_off, reason) : -EINVAL;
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

/* Removes blanks from the end, and returns the last word if there are several. */
static char *trim(char *s) {
        char *end = s, *last = NULL;

        for (char *p = s; *p;) {
                size_t n = utf8_blank_length(p);

                if (n == 0 && p > end)
                        last = p;
                p += n > 0 ? n : 1;
                if (n == 0)
                        end = p;
        }
        *end = '\0';
        return last;
}

static bool is_quoted(const char *s) {
        return *s == '"' || *s == '\'';
}

/* Parses "NAME" or "NAME UUID". Without a UUID, uses the plug if that is one, or else derives one from the name. */
static bool take_names(Machine *machine, const char *names, size_t n) {
        char text[DOMAIN_NAME_SIZE + DOMAIN_UUID_SIZE + 16];

        if (n >= sizeof(text))
                return false;
        memcpy(text, names, n);
        text[n] = '\0';
        char *last = trim(text);
        if (last && (wire_is_uuid(last) || conf_list_dashless_uuid(last, machine->uuid))) {
                if (!machine->uuid[0])
                        memcpy(machine->uuid, last, sizeof(machine->uuid));
                *last = '\0';
                (void) trim(text);
        } else if (wire_is_uuid(machine->plug))
                memcpy(machine->uuid, machine->plug, sizeof(machine->uuid));
        if (is_quoted(text))
                (void) conf_scalar_clean(text);
        if (strlen(text) >= sizeof(machine->name))
                return false;
        memcpy(machine->name, text, strlen(text) + 1);
        if (!machine->uuid[0])
                make_uuid(machine->name, machine->uuid);
        for (char *c = machine->uuid; *c; c++)
                *c = (char) tolower((unsigned char) *c);
        return machine->name[0] && !wire_is_uuid(machine->name);
}

/* An unquoted plug keeps what looks like a comment: cutting "Server # 2" would fence another machine. */
static int take_plug(Machine *machine, const char *plug, const char **reason) {
        while (utf8_blank_length(plug) > 0)
                plug += utf8_blank_length(plug);
        _cleanup_free_ char *written = strdup(plug), *clean = strdup(plug);
        if (!written || !clean)
                return -ENOMEM;
        (void) trim(written);
        bool glued = conf_scalar_clean(clean) != NULL;
        plug = is_quoted(plug) && *clean != *plug ? clean : written;
        if (!*plug || strlen(plug) >= sizeof(machine->plug))
                return refuse_line(
                        reason, "write Domain=NAME=PLUG, where PLUG is what the agent calls the machine");
        if (strpbrk(plug, ",\""))
                return refuse_line(reason, "fence agents split a plug at a comma and strip quotation marks");
        memcpy(machine->plug, plug, strlen(plug) + 1);
        if (streq(plug, clean))
                return 0;
        *reason = "# or ; may begin a comment or be part of the plug; put the plug in quotes";
        return glued ? CONF_WARNING : CONF_OBJECTION;
}

typedef enum MachineKey { KEY_NAME, KEY_UUID, KEY_PLUG, KEY_COUNT } MachineKey;

static const char *key_of(const Machine *machine, MachineKey key) {
        if (key == KEY_PLUG)
                return machine->plug;
        return key == KEY_NAME ? machine->name : machine->uuid;
}

/* Enters the machine that follows the last one into a hash table. False if another machine has the same key. */
static bool index_machine(Map *map, MachineKey key) {
        const Machine *machine = &map->machines[map->n_machines];
        uint16_t *slots = map->slots[key];
        size_t i = node_number(key_of(machine, key)) % ELEMENTSOF(*map->slots);

        for (; slots[i] != 0; i = (i + 1) % ELEMENTSOF(*map->slots)) {
                const Machine *other = &map->machines[slots[i] - 1];

                if (streq(key_of(machine, key), key_of(other, key)) &&
                        (key != KEY_PLUG || machine->agent == other->agent))
                        return false;
        }
        slots[i] = (uint16_t) (map->n_machines + 1);
        return true;
}

static int parse_domain(const char *value, void *target, const char **reason) {
        Map *map = target;
        const Agent *agent = last_agent(map, reason);
        size_t n_names = strcspn(value, "=");
        Machine *machine = &map->machines[map->n_machines];

        if (!agent)
                return -EINVAL;
        if (map->n_machines == MACHINES_MAX)
                return refuse_line(reason, "at most 4096 domains are allowed");
        *machine = (Machine){ .agent = agent };
        int r = take_plug(machine, value + n_names + (value[n_names] == '='), reason);
        if (r < 0)
                return r;
        while (utf8_blank_length(value) > 0)
                value += utf8_blank_length(value);
        if (!take_names(machine, value, strcspn(value, "=")))
                return refuse_line(reason, "write Domain=NAME=PLUG, or Domain=NAME UUID=PLUG");
        for (MachineKey key = 0; key < KEY_COUNT; key++)
                if (!index_machine(map, key))
                        return refuse_line(reason, "another line has the same name, UUID or plug");
        map->n_machines++;
        return r;
}

static const ConfItem items[] = {
        { "Delegate", "Agent", parse_agent, 0, CONF_SCALAR | CONF_REPEATABLE },
        { "Delegate", "Option", parse_option, 0, CONF_SECRET | CONF_REPEATABLE },
        { "Delegate", "OnlyHost", parse_only_host, 0, CONF_SCALAR | CONF_REPEATABLE },
        { "Delegate", "Domain", parse_domain, 0, CONF_REPEATABLE },
        { "Delegate", "TrustOff", parse_trust_off, 0, CONF_SCALAR | CONF_REPEATABLE },
};

static int check_map(const Map *map, const char *path, ConfError *ret_error) {
        for (const Agent *agent = map->agents; agent < map->agents + map->n_agents; agent++)
                if (agent_sees_one_host(agent->name) && !agent->only_host)
                        return conf_refuse(ret_error, path, 0,
                                "%s queries only one host. Set OnlyHost=yes if no other host can run these domains, or use "
                                "another agent",
                                agent->name);
        if (map->n_machines > 0)
                return 0;
        return conf_refuse(ret_error, path, 0,
                "has no domain. Write: [Delegate], Agent=fence_..., Option=NAME=VALUE for each option, and Domain=NAME=PLUG "
                "for each domain; see fenced-delegate(8)");
}

static int read_source(const SecretSource *source, void *ret, ConfError *ret_error) {
        _cleanup_(map_freep) Map *map = calloc(1, sizeof(*map));

        if (map)
                map->machines = calloc(MACHINES_MAX + 1, sizeof(*map->machines));
        if (!map || !map->machines)
                return -ENOMEM;
        int r = secret_source_parse(source, items, ELEMENTSOF(items), map, ret_error);
        int k = r < 0 ? r : check_map(map, source->shown, ret_error);
        if (k < 0)
                return k;
        *(Map **) ret = TAKE(map, NULL);
        return r;
}

static int verify_agents(const void *map, ConfError *ret_error) {
        const Map *m = *(Map *const *) map;

        for (const Agent *agent = m->agents; agent < m->agents + m->n_agents; agent++)
                if (agent_verify(agent->name, DELEGATE_USER, "delegate.conf", ret_error) < 0)
                        return -EBADMSG;
        return 0;
}

static void release_map(void *map) {
        (void) map_free(TAKE(*(Map **) map, NULL));
}

static const SecretFile file = { "delegate.conf", DELEGATE_USER, read_source, verify_agents, release_map };

int map_new(const char *directory, Map **ret, ConfError *ret_error) {
        return secret_file_load(&file, directory, (void *) ret, ret_error);
}

int map_check(const char *directory) {
        Map *map = NULL;

        return secret_file_check(&file, directory, (void *) &map);
}

Map *map_free(Map *map) {
        if (map) {
                for (size_t i = 0; i < map->n_agents; i++)
                        explicit_bzero(&map->agents[i], sizeof(map->agents[i]));
                free(map->machines);
        }
        free(map);
        return NULL;
}

const Machine *map_find(const Map *map, const char *target) {
        for (const Machine *machine = map->machines; machine < map->machines + map->n_machines; machine++)
                if (streq(machine->name, target) || uuid_equal(machine->uuid, target))
                        return machine;
        return NULL;
}
