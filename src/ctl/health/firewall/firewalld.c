/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* firewalld tries the policies with a negative priority, the rules of the zone, the other policies, and then the zone's target. */

#include "health/firewall/firewalld.h"
#include "util/output.h"

/* The text after the word, or NULL. */
static const char *after(const char *text, const char *word) {
        const char *p = strstr(text, word);

        return p ? p + strlen(word) : NULL;
}

RichRule firewalld_rich_rule(const char *rule, const char *protocol, unsigned port) {
        const char *ports = after(rule, " port port=\""), *used = after(rule, " protocol=\""),
                   *whole = after(rule, " protocol value=\"");
        bool has_port = ports && used && starts_with(used, protocol) && port_list_has(ports, port);
        bool is_ours = has_port || strstr(rule, " service name=\"fence-virt\"") ||
                       (whole && starts_with(whole, protocol));
        bool is_general = !ports && !whole && !strstr(rule, " service ") && !strstr(rule, " icmp-");
        bool has_address = strstr(rule, " source") || strstr(rule, " destination ");

        if (!is_ours && !is_general)
                return strstr(rule, " service ") && strstr(rule, " accept") ? RICH_RULE_MAY_OPEN
                                                                            : RICH_RULE_OTHER;
        if (strstr(rule, " accept"))
                return has_address ? RICH_RULE_MAY_OPEN : RICH_RULE_OPENS;
        if (has_address || !(strstr(rule, " reject") || strstr(rule, " drop")))
                return RICH_RULE_OTHER;
        return is_ours ? RICH_RULE_REJECTS_PORT : RICH_RULE_REJECTS_ALL;
}

static const char *item(json_object *array, size_t index) {
        return index < array_length(array) ? get_string(json_object_array_get_idx(array, index), NULL) : "";
}

static bool has_word(json_object *settings, const char *key, const char *word) {
        json_object *array = json_object_object_get(settings, key);

        for (size_t i = 0; i < array_length(array); i++)
                if (streq(item(array, i), word))
                        return true;
        return false;
}

bool firewalld_lists_port(json_object *settings, const GuestPacket *packet) {
        json_object *ports = json_object_object_get(settings, "ports");

        for (size_t i = 0; i < array_length(ports); i++) {
                json_object *pair = json_object_array_get_idx(ports, i);

                if (streq(item(pair, 1), packet->protocol) && port_list_has(item(pair, 0), packet->port))
                        return true;
        }
        return has_word(settings, "protocols", packet->protocol);
}

bool firewalld_policy_is_for_host(json_object *settings) {
        return has_word(settings, "egress_zones", "HOST");
}

/* key: the list of services in the settings. */
static bool service_lists_port(
        json_object *all, json_object *settings, const char *key, const GuestPacket *packet) {
        json_object *names = json_object_object_get(settings, key),
                    *services = json_object_object_get(all, "services");

        for (size_t i = 0; i < array_length(names); i++)
                if (firewalld_lists_port(json_object_object_get(services, item(names, i)), packet))
                        return true;
        return false;
}

static bool lists_port(json_object *all, json_object *settings, const GuestPacket *packet) {
        json_object *names = json_object_object_get(settings, "services"),
                    *services = json_object_object_get(all, "services");

        if (firewalld_lists_port(settings, packet) || service_lists_port(all, settings, "services", packet))
                return true;
        for (size_t i = 0; i < array_length(names); i++)
                if (service_lists_port(
                            all, json_object_object_get(services, item(names, i)), "includes", packet))
                        return true;
        return false;
}

/* A zone has them under another key than a policy. */
static json_object *rich_rules(json_object *settings) {
        return json_object_object_get(settings, "rich_rules")
                       ?: json_object_object_get(settings, "rules_str");
}

/* The first with this effect, or NULL. */
static const char *find_rich_rule(json_object *settings, RichRule effect, const GuestPacket *packet) {
        json_object *rules = rich_rules(settings);
        const char *other_family = packet->is_ipv6 ? " family=\"ipv4\"" : " family=\"ipv6\"";

        for (size_t i = 0; i < array_length(rules); i++)
                if (!strstr(item(rules, i), other_family) &&
                        firewalld_rich_rule(item(rules, i), packet->protocol, packet->port) == effect)
                        return item(rules, i);
        return NULL;
}

/* libvirt's zone has the target ACCEPT, and a rich rule that rejects everything that the zone does not list. */
static FilterAction judge_rules(
        json_object *all, json_object *settings, const GuestPacket *packet, FirewalldVerdict *verdict) {
        if (find_rich_rule(settings, RICH_RULE_OPENS, packet))
                return FILTER_ACCEPT;
        verdict->rule = find_rich_rule(settings, RICH_RULE_REJECTS_PORT, packet);
        if (verdict->rule)
                return FILTER_DROP;
        if (lists_port(all, settings, packet))
                return FILTER_ACCEPT;
        return find_rich_rule(settings, RICH_RULE_REJECTS_ALL, packet) ? FILTER_DROP : FILTER_NOTHING;
}

static FilterAction judge_target(json_object *settings) {
        const char *target = get_string(settings, "target");

        if (streq(target, "ACCEPT"))
                return FILTER_ACCEPT;
        return strstr(target, "REJECT") || streq(target, "DROP") ? FILTER_DROP : FILTER_NOTHING;
}

/* What the first policy that decides does, of those before or after the zone. */
static FilterAction judge_policies(
        json_object *all, bool is_before, const GuestPacket *packet, FirewalldVerdict *verdict) {
        json_object *policies = json_object_object_get(all, "policies");
        FilterAction first = FILTER_NOTHING;
        int64_t first_priority = INT64_MAX;

        if (!json_object_is_type(policies, json_type_object))
                return FILTER_NOTHING;
        json_object_object_foreach(policies, name, settings) {
                int64_t priority = json_object_get_int64(json_object_object_get(settings, "priority"));
                bool has_zone = has_word(settings, "ingress_zones", verdict->zone) ||
                                has_word(settings, "ingress_zones", "ANY");
                FirewalldVerdict own = { .zone = verdict->zone, .policy = name };

                if (!has_zone || !firewalld_policy_is_for_host(settings) || (priority < 0) != is_before ||
                        priority >= first_priority)
                        continue;
                FilterAction action = judge_rules(all, settings, packet, &own) ?: judge_target(settings);
                if (action == FILTER_NOTHING)
                        continue;
                first = action;
                first_priority = priority;
                *verdict = own;
        }
        return first;
}

static bool accepts(
        json_object *all, json_object *zone, const GuestPacket *packet, FirewalldVerdict *verdict) {
        FilterAction action = judge_policies(all, true, packet, verdict);

        if (action == FILTER_NOTHING)
                action = judge_rules(all, zone, packet, verdict);
        if (action == FILTER_NOTHING)
                action = judge_policies(all, false, packet, verdict);
        if (action == FILTER_NOTHING)
                action = judge_target(zone);
        return action == FILTER_ACCEPT;
}

/* A zone that has the guest's address as a source is tried before that of the interface. */
static bool may_accept(json_object *all, json_object *own_zone, const GuestPacket *packet) {
        json_object *policies = json_object_object_get(all, "policies");

        json_object_object_foreach(json_object_object_get(all, "zones"), name, zone) {
                if (zone != own_zone && array_length(json_object_object_get(zone, "sources")) == 0)
                        continue;
                if (find_rich_rule(zone, RICH_RULE_MAY_OPEN, packet) ||
                        accepts(all, zone, packet, &(FirewalldVerdict){ .zone = name }))
                        return true;
        }
        if (!json_object_is_type(policies, json_type_object))
                return false;
        json_object_object_foreach(policies, policy, settings) {
                (void) policy;
                if (firewalld_policy_is_for_host(settings) &&
                        find_rich_rule(settings, RICH_RULE_MAY_OPEN, packet))
                        return true;
        }
        return false;
}

static bool has_interface(json_object *zone, const char *interface) {
        json_object *patterns = json_object_object_get(zone, "interfaces");

        for (size_t i = 0; i < array_length(patterns); i++)
                if (interface_matches(item(patterns, i), '+', interface) ||
                        interface_matches(item(patterns, i), '*', interface))
                        return true;
        return false;
}

FirewalldVerdict firewalld_judge(json_object *all, const GuestPacket *packet) {
        json_object *zones = json_object_object_get(all, "zones");
        FirewalldVerdict verdict = { .zone = get_string(all, "default_zone") };

        if (!json_object_is_type(zones, json_type_object))
                return verdict;
        json_object_object_foreach(zones, name, settings) {
                if (has_interface(settings, packet->interface))
                        verdict.zone = name;
        }
        json_object *zone = json_object_object_get(zones, verdict.zone);
        if (zone && !accepts(all, zone, packet, &verdict))
                verdict.passage = may_accept(all, zone, packet) ? PASSAGE_DOUBTFUL : PASSAGE_BLOCKED;
        return verdict;
}
