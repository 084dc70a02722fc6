/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/firewall/nftables.h"
#include "util/output.h"

typedef struct NftTable {
        json_object *objects; /* of the whole ruleset */
        const char *family, *name;
        const GuestPacket *packet;
} NftTable;

/* What the packet has for the left side of a comparison. */
typedef struct Field {
        Match is_present; /* MATCH_MAYBE if the value is not known */
        const char *word; /* NULL for the destination port */
} Field;

static json_object *child(json_object *parent, const char *key) {
        return json_object_object_get(parent, key);
}

/* An object such as { "accept": null } has the key, but no child. */
static bool has_key(json_object *parent, const char *key) {
        return json_object_object_get_ex(parent, key, NULL);
}

/* NULL unless the object at this index is of this kind, and in the table. */
static json_object *table_object(const NftTable *table, size_t index, const char *kind) {
        json_object *object = child(json_object_array_get_idx(table->objects, index), kind);

        if (!streq(get_string(object, "family"), table->family) ||
                !streq(get_string(object, "table"), table->name))
                return NULL;
        return object;
}

static Field meta_field(const char *key, const GuestPacket *packet) {
        if (streq(key, "iifname") || streq(key, "iif"))
                return (Field){ MATCH_YES, packet->interface };
        if (streq(key, "l4proto"))
                return (Field){ MATCH_YES, packet->protocol };
        if (streq(key, "nfproto"))
                return (Field){ MATCH_YES, packet->is_ipv6 ? "ipv6" : "ipv4" };
        if (streq(key, "pkttype"))
                return (Field){ MATCH_YES, packet->is_multicast ? "multicast" : "host" };
        return (Field){ MATCH_MAYBE };
}

static Field payload_field(json_object *payload, const GuestPacket *packet) {
        const char *header = get_string(payload, "protocol"), *name = get_string(payload, "field");

        if (streq(header, packet->protocol) || streq(header, "th"))
                return (Field){ streq(name, "dport") ? MATCH_YES : MATCH_MAYBE };
        if (streq(header, packet->is_ipv6 ? "ip6" : "ip")) {
                bool is_protocol = streq(name, "protocol") || streq(name, "nexthdr");

                return (Field){ is_protocol ? MATCH_YES : MATCH_MAYBE, packet->protocol };
        }
        bool may_be_present = !*header || streq(header, "ether") || streq(header, "vlan");
        return (Field){ may_be_present ? MATCH_MAYBE : MATCH_NO };
}

static Field find_field(json_object *expression, const GuestPacket *packet) {
        if (has_key(expression, "meta"))
                return meta_field(get_string(child(expression, "meta"), "key"), packet);
        if (has_key(expression, "payload"))
                return payload_field(child(expression, "payload"), packet);
        if (streq(get_string(child(expression, "ct"), "key"), "state"))
                return (Field){ MATCH_YES, "new" };
        return (Field){ MATCH_MAYBE };
}

static bool is_number(json_object *value) {
        return json_object_is_type(value, json_type_int);
}

static Match match_element(const Field *field, json_object *element, unsigned port) {
        if (has_key(element, "elem"))
                element = child(child(element, "elem"), "val");
        json_object *range = child(element, "range");

        if (field->word && json_object_is_type(element, json_type_string))
                return match_if(interface_matches(json_object_get_string(element), '*', field->word));
        if (!field->word && is_number(element))
                return match_if(json_object_get_int64(element) == port);
        if (field->word || array_length(range) != 2)
                return MATCH_MAYBE;
        json_object *low = json_object_array_get_idx(range, 0), *high = json_object_array_get_idx(range, 1);
        if (!is_number(low) || !is_number(high))
                return MATCH_MAYBE;
        return match_if(json_object_get_int64(low) <= port && port <= json_object_get_int64(high));
}

/* NULL if the value is no reference to a set or map of the table. */
static json_object *find_named(const NftTable *table, const char *kind, json_object *value) {
        const char *name = get_string(value, NULL);

        for (size_t i = 0; *name == '@' && i < array_length(table->objects); i++) {
                json_object *object = table_object(table, i, kind);

                if (object && streq(get_string(object, "name"), name + 1))
                        return object;
        }
        return NULL;
}

static Match match_value(const NftTable *table, const Field *field, json_object *value) {
        json_object *named = find_named(table, "set", value);
        Match best = MATCH_NO;

        if (named && !has_key(named, "elem"))
                return MATCH_NO;
        if (named)
                value = child(named, "elem");
        else if (*get_string(value, NULL) == '@')
                return MATCH_MAYBE;
        else if (has_key(value, "set"))
                value = child(value, "set");
        if (!json_object_is_type(value, json_type_array))
                return match_element(field, value, table->packet->port);
        for (size_t i = 0; i < array_length(value); i++) {
                Match match = match_element(field, json_object_array_get_idx(value, i), table->packet->port);

                if (match > best)
                        best = match;
        }
        return best;
}

static void add_comparison(
        const NftTable *table, json_object *left, const char *op, json_object *right, FilterRule *rule) {
        const Field field = find_field(left, table->packet);

        if (field.is_present != MATCH_YES)
                filter_rule_require(rule, field.is_present);
        else if (streq(op, "!="))
                filter_rule_require(rule, match_negate(match_value(table, &field, right)));
        else if (streq(op, "==") || streq(op, "in"))
                filter_rule_require(rule, match_value(table, &field, right));
        else
                filter_rule_require(rule, MATCH_MAYBE);
}

/* False if the statement is no verdict. A program behind a queue may accept. */
static bool set_verdict(json_object *statement, FilterRule *rule) {
        static const struct {
                const char *key;
                FilterAction action;
        } verdicts[] = {
                { "accept", FILTER_ACCEPT },
                { "queue", FILTER_ACCEPT },
                { "drop", FILTER_DROP },
                { "reject", FILTER_DROP },
                { "return", FILTER_RETURN },
                { "jump", FILTER_JUMP },
                { "goto", FILTER_GOTO },
        };

        for (size_t i = 0; i < ELEMENTSOF(verdicts); i++)
                if (has_key(statement, verdicts[i].key)) {
                        rule->action = verdicts[i].action;
                        rule->target = get_string(child(statement, verdicts[i].key), "target");
                        return true;
                }
        return false;
}

/* Each entry of a verdict map becomes a rule. */
static void add_verdict_map(
        const NftTable *table, json_object *map, const FilterRule *conditions, Ruleset *set) {
        json_object *data = child(map, "data"), *named = find_named(table, "map", data);
        json_object *entries = named ? child(named, "elem") : child(data, "set");

        for (size_t i = 0; i < array_length(entries); i++) {
                json_object *entry = json_object_array_get_idx(entries, i);
                FilterRule rule = *conditions;

                if (array_length(entry) != 2)
                        continue;
                add_comparison(table, child(map, "key"), "==", json_object_array_get_idx(entry, 0), &rule);
                if (set_verdict(json_object_array_get_idx(entry, 1), &rule))
                        ruleset_add(set, &rule);
        }
}

static void add_rule(const NftTable *table, json_object *object, Ruleset *set) {
        FilterRule rule = { .chain = get_string(object, "chain"), .match = MATCH_YES };
        json_object *statements = child(object, "expr");

        for (size_t i = 0; i < array_length(statements); i++) {
                json_object *statement = json_object_array_get_idx(statements, i),
                            *match = child(statement, "match");

                if (set_verdict(statement, &rule))
                        break;
                if (match)
                        add_comparison(table, child(match, "left"), get_string(match, "op"),
                                child(match, "right"), &rule);
                else if (has_key(statement, "vmap"))
                        add_verdict_map(table, child(statement, "vmap"), &rule, set);
                else if (!has_key(statement, "counter") && !has_key(statement, "log"))
                        filter_rule_require(&rule, MATCH_MAYBE);
        }
        ruleset_add(set, &rule);
}

static bool is_dormant(const NftTable *table) {
        for (size_t i = 0; i < array_length(table->objects); i++) {
                json_object *object = child(json_object_array_get_idx(table->objects, i), "table"),
                            *flags = child(object, "flags");

                if (flags && streq(get_string(object, "family"), table->family) &&
                        streq(get_string(object, "name"), table->name))
                        return strstr(json_object_get_string(flags), "dormant");
        }
        return false;
}

static Passage judge_chain(const NftTable *table, json_object *chain) {
        _cleanup_(ruleset_done) Ruleset set = {};

        if (is_dormant(table))
                return PASSAGE_OPEN;
        for (size_t i = 0; i < array_length(table->objects); i++) {
                json_object *rule = table_object(table, i, "rule");

                if (rule)
                        add_rule(table, rule, &set);
        }
        return ruleset_judge(&set, get_string(chain, "name"), !streq(get_string(chain, "policy"), "drop"));
}

bool nftables_is_chain_of_iptables(const char *family, const char *table, const char *chain) {
        return (streq(family, "ip") || streq(family, "ip6")) && streq(table, "filter") &&
               streq(chain, "INPUT");
}

/* A packet has to pass every base chain of its hook. */
NftablesVerdict nftables_judge(json_object *document, const GuestPacket *packet, bool skips_iptables) {
        json_object *objects = child(document, "nftables");
        NftablesVerdict worst = {};

        for (size_t i = 0; i < array_length(objects); i++) {
                json_object *chain = child(json_object_array_get_idx(objects, i), "chain");
                const NftTable table = { objects, get_string(chain, "family"), get_string(chain, "table"),
                        packet };
                const char *name = get_string(chain, "name");

                if (!streq(get_string(chain, "hook"), "input") ||
                        streq(table.name, NFTABLES_FIREWALLD_TABLE))
                        continue;
                if (!streq(table.family, "inet") && !streq(table.family, packet->is_ipv6 ? "ip6" : "ip"))
                        continue;
                if (skips_iptables && nftables_is_chain_of_iptables(table.family, table.name, name))
                        continue;
                Passage passage = judge_chain(&table, chain);
                if (passage > worst.passage)
                        worst = (NftablesVerdict){ passage, table.family, table.name, name };
        }
        return worst;
}
