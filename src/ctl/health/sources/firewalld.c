/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Asks firewalld for its settings, and converts them to JSON. Each call takes it some milliseconds. */

#include "health/firewall/firewalld.h"
#include "health/rules/path.h"
#include "health/sources/sources.h"
#include "util/waiting.h"

#define FIREWALLD      "org.fedoraproject.FirewallD1"
#define FIREWALLD_PATH "/org/fedoraproject/FirewallD1"

enum { DEPTH_MAX = 8 };

static json_object *read_value(sd_bus_message *m, unsigned depth);

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static json_object *read_dictionary(sd_bus_message *m, unsigned depth) {
        json_object *object = must(json_object_new_object());
        const char *key;

        while (sd_bus_message_enter_container(m, 'e', NULL) > 0 && sd_bus_message_read(m, "s", &key) > 0) {
                json_object_object_add(object, key, read_value(m, depth));
                if (sd_bus_message_exit_container(m) < 0)
                        break;
        }
        return object;
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static json_object *read_container(sd_bus_message *m, char type, const char *contents, unsigned depth) {
        if (type == 'v')
                return read_value(m, depth);
        if (*contents == '{')
                return read_dictionary(m, depth);

        json_object *array = must(json_object_new_array());
        for (json_object *item; sd_bus_message_at_end(m, false) == 0 && (item = read_value(m, depth));)
                json_object_array_add(array, item);
        return array;
}

/* NULL for a type that no setting of interest has. */
/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static json_object *read_value(sd_bus_message *m, unsigned depth) {
        const char *contents, *text;
        int32_t number;
        char type;

        if (sd_bus_message_peek_type(m, &type, &contents) <= 0)
                return NULL;
        if (type == 's' && sd_bus_message_read(m, "s", &text) > 0)
                return must(json_object_new_string(text));
        if (type == 'i' && sd_bus_message_read(m, "i", &number) > 0)
                return must(json_object_new_int(number));
        if (!contents || depth >= DEPTH_MAX || sd_bus_message_enter_container(m, type, contents) <= 0) {
                (void) sd_bus_message_skip(m, NULL);
                return NULL;
        }
        json_object *value = read_container(m, type, contents, depth + 1);
        while (sd_bus_message_skip(m, NULL) > 0)
                continue;
        (void) sd_bus_message_exit_container(m);
        return value;
}

typedef struct FirewalldClient {
        Gathering *gathering;
        json_object *services;
        bool has_failed; /* so that its answers are incomplete */
} FirewalldClient;

/* argument: NULL if the method has none. */
static json_object *call(
        FirewalldClient *c, const char *interface, const char *method, const char *argument) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;

        if (!c->has_failed)
                c->has_failed = sd_bus_call_method(c->gathering->bus, FIREWALLD, FIREWALLD_PATH, interface,
                                        method, NULL, &reply, argument ? "s" : "", argument) < 0;
        return reply ? read_value(reply, 0) : NULL;
}

/* Returns its settings. */
static json_object *add_service(FirewalldClient *c, const char *name) {
        if (!json_object_object_get(c->services, name))
                json_object_object_add(c->services, name, call(c, FIREWALLD, "getServiceSettings2", name));
        return json_object_object_get(c->services, name);
}

static bool lists_all_ports(const HostFacts *f, json_object *settings) {
        for (UnitId listener = UNIT_TCP; listener <= UNIT_MULTICAST; listener++) {
                const GuestPacket packet = listener_packet(f, listener);

                if (facts_have_transport(f, listener) && !firewalld_lists_port(settings, &packet))
                        return false;
        }
        return true;
}

/* settings: of a zone or policy. */
static void add_services(FirewalldClient *c, json_object *settings) {
        json_object *names = json_object_object_get(settings, "services");

        if (lists_all_ports(&c->gathering->facts, settings))
                return;
        for (size_t i = 0; i < array_length(names); i++) {
                json_object *service = add_service(c, get_string(json_object_array_get_idx(names, i), NULL));
                json_object *includes = json_object_object_get(service, "includes");

                for (size_t k = 0; k < array_length(includes); k++)
                        (void) add_service(c, get_string(json_object_array_get_idx(includes, k), NULL));
        }
}

static void add_zone(FirewalldClient *c, json_object *zones, const char *name) {
        if (json_object_object_get(zones, name))
                return;
        json_object *settings = call(c, FIREWALLD ".zone", "getZoneSettings2", name);
        json_object_object_add(zones, name, settings);
        add_services(c, settings);
}

static void add_zones(FirewalldClient *c, json_object *zones, const char *default_zone) {
        json_object *active =
                gathering_keep_json(c->gathering, call(c, FIREWALLD ".zone", "getActiveZones", NULL));

        add_zone(c, zones, default_zone);
        if (!json_object_is_type(active, json_type_object))
                return;
        json_object_object_foreach(active, name, bindings) {
                if (bindings)
                        add_zone(c, zones, name);
        }
}

static void add_policies(FirewalldClient *c, json_object *policies) {
        json_object *active =
                gathering_keep_json(c->gathering, call(c, FIREWALLD ".policy", "getActivePolicies", NULL));

        if (!json_object_is_type(active, json_type_object))
                return;
        json_object_object_foreach(active, name, zones) {
                if (!firewalld_policy_is_for_host(zones))
                        continue;
                json_object *settings = call(c, FIREWALLD ".policy", "getPolicySettings", name);
                json_object_object_add(policies, name, settings);
                add_services(c, settings);
        }
}

json_object *gather_firewalld(Gathering *g) {
        json_object *all = gathering_keep_json(g, must(json_object_new_object()));
        FirewalldClient c = { g, put_object(all, "services") };
        WAITING_FOR(0, "firewalld");

        json_object_object_add(all, "default_zone", call(&c, FIREWALLD, "getDefaultZone", NULL));
        add_zones(&c, put_object(all, "zones"), get_string(all, "default_zone"));
        add_policies(&c, put_object(all, "policies"));
        return c.has_failed ? NULL : all;
}
