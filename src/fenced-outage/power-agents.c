/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "power-agents.h"

#include "agents/fence-agents.h"
#include "basic/text-file.h"

#include <regex.h>

typedef struct Device {
        const char *agent;
        const char *bad_option; /* which makes it succeed without a power cut */
        bool sets_onoff, sets_other_method;
        bool has_list, lists_node, ignores_list;
} Device;

static bool is_one_of(const char *word, const char *const *list) {
        while (*list && strcasecmp(word, *list) != 0)
                list++;
        return *list;
}

#define ONE_OF(word, ...) is_one_of(word, (const char *const[]){ __VA_ARGS__, NULL })

/* A suspended host is the one that gets fenced, so an agent that skips it does not count unless the operator lists it. */
static bool is_allowed(const FenceDevices *d, const char *agent) {
        AgentKind kind = fence_agent_find(agent)->kind;

        return kind == AGENT_POWER || kind == AGENT_WATCHDOG ||
               (kind != AGENT_FABRIC && text_has_line(d->site_agents, "", agent));
}

/* Also matches the plugs of a host map, which errs on the safe side. */
static bool mentions(const char *list, const char *node) {
        while (*list) {
                size_t n = strcspn(list, " \t\n,;:=");

                if (n == strlen(node) && strncasecmp(list, node, n) == 0)
                        return true;
                list += n + (list[n] != '\0');
        }
        return false;
}

static xmlNodePtr dereference(xmlNodePtr element) {
        const char *id = xml_get(element, "id-ref");

        return *id ? xml_first(element, "//*[@id=$id]", id) : element;
}

static void read_option(
        Device *device, const char *name, const char *value, const char *node, bool conditional) {
        if (ONE_OF(name, "pcmk_host_list", "pcmk_host_map") && *value) {
                device->has_list = device->has_list || !conditional;
                device->lists_node = device->lists_node || mentions(value, node);
        } else if (ONE_OF(name, "pcmk_host_check") && !ONE_OF(value, "static-list"))
                device->ignores_list = true;
        else if (ONE_OF(name, "method") && !ONE_OF(value, "onoff"))
                device->sets_other_method = true;
        else if (streq(name, "method"))
                device->sets_onoff = device->sets_onoff || !conditional;
        else if ((ONE_OF(name, "action", "pcmk_off_action", "pcmk_reboot_action") &&
                         !ONE_OF(value, "", "off", "reboot", "poweroff", "reset")) ||
                 /* The agents test only whether these are present, so "false" enables them too. */
                 (ONE_OF(name, "network_fencing", "network-fencing", "missing_as_off", "missing-as-off") &&
                         *value))
                device->bad_option = name;
}

/* Reads all attribute sets, whichever of them Pacemaker would apply. */
static void read_options(Device *device, xmlNodePtr resource, const char *node) {
        _cleanup_nodes_ xmlXPathObjectPtr sets =
                xml_select(resource, "ancestor-or-self::*/instance_attributes", "");

        for (int i = 0; xml_item(sets, i); i++) {
                xmlNodePtr set = dereference(xml_item(sets, i));
                _cleanup_nodes_ xmlXPathObjectPtr pairs = xml_select(set, "nvpair", "");

                for (int k = 0; xml_item(pairs, k); k++) {
                        xmlNodePtr pair = dereference(xml_item(pairs, k));
                        const char *own_name = xml_get(xml_item(pairs, k), "name");

                        read_option(device, *own_name ? own_name : xml_get(pair, "name"),
                                xml_get(pair, "value"), node, xml_first(set, "rule", ""));
                }
        }
}

static Device read_device(xmlNodePtr primitive, const char *node) {
        xmlNodePtr template = xml_first(primitive, "//template[@id=$id]", xml_get(primitive, "template"));
        Device device = { .agent = xml_get(template ? template : primitive, "type") };

        read_options(&device, template, node);
        read_options(&device, primitive, node);
        return device;
}

/* With method=cycle, a reboot succeeds as soon as the command is accepted. sbd has no other way to reboot, and waits. */
static bool may_cycle(const Device *device) {
        const FenceAgent *agent = fence_agent_find(device->agent);

        return agent->kind != AGENT_WATCHDOG &&
               (device->sets_other_method || (agent->cycles_by_default && !device->sets_onoff));
}

static bool may_target(const Device *device) {
        return !device->has_list || device->lists_node || device->ignores_list;
}

static bool is_sbd(const Device *device) {
        return fence_agent_find(device->agent)->kind == AGENT_WATCHDOG;
}

static bool cuts_power(const FenceDevices *d, const Device *device) {
        return *device->agent && is_allowed(d, device->agent) && !device->bad_option && !may_cycle(device);
}

static bool could_cut_power(const Device *device) {
        AgentKind kind = fence_agent_find(device->agent)->kind;

        return *device->agent && kind != AGENT_FABRIC && kind != AGENT_NO_POWER;
}

/* Writes why the device fails cuts_power(), and the remedy. */
static void reject_device(
        const FenceDevices *d, const char *id, const Device *device, char ret[static REJECTION_SIZE]) {
        const FenceAgent *agent = fence_agent_find(device->agent);

        if (device->bad_option)
                (void) snprintf(ret, REJECTION_SIZE, "device %.64s sets %.64s; remove that option", id,
                        device->bad_option);
        else if (is_allowed(d, device->agent) && may_cycle(device))
                (void) snprintf(ret, REJECTION_SIZE,
                        "device %.64s reboots without waiting for the power to go; set method=onoff on it",
                        id);
        else if (agent->kind == AGENT_CRASH_WITNESS)
                (void) snprintf(ret, REJECTION_SIZE,
                        "device %.32s uses %.16s, which takes an unauthenticated message as proof of a crash; "
                        "if no guest or stranger can send one, add it to PowerAgents=",
                        id, device->agent);
        else if (!could_cut_power(device))
                (void) snprintf(ret, REJECTION_SIZE,
                        "device %.48s uses %.32s, which %s; put it in a fencing level with a power device",
                        id, device->agent,
                        agent->kind == AGENT_FABRIC ? "only cuts storage or network access"
                                                    : "cuts no power");
        else if (agent->also_off)
                (void) snprintf(ret, REJECTION_SIZE,
                        "device %.48s uses %.24s, which reports %.32s machines as off; to accept that, add it to PowerAgents=",
                        id, device->agent, agent->also_off);
        else if (agent->flaw)
                (void) snprintf(ret, REJECTION_SIZE,
                        "device %.48s uses %.24s, which %.48s; to accept that, add it to PowerAgents=", id,
                        device->agent, agent->flaw);
        else
                (void) snprintf(ret, REJECTION_SIZE,
                        "device %.40s uses %.40s, which is not a known power agent; only if it is one, or always fails, add it to PowerAgents=",
                        id, device->agent);
}

/* All devices of a level must succeed, so one that cuts power is enough. Returns false if one does that without sbd. */
static bool check_level(
        const FenceDevices *d, xmlNodePtr level, const char *node, char ret[static REJECTION_SIZE]) {
        _cleanup_free_ char *ids = strdup(xml_get(level, "devices"));
        char rejection[REJECTION_SIZE];
        bool has_sbd = false;

        (void) snprintf(rejection, sizeof(rejection),
                "level %.9s (%.120s) has no known power agent; add one", xml_get(level, "index"),
                xml_get(level, "devices"));
        for (char *rest = ids, *id; (id = strsep(&rest, ","));) {
                xmlNodePtr primitive = xml_first(level, "//primitive[@id=$id]", id);
                const Device device = read_device(primitive, node);

                if (cuts_power(d, &device) && !is_sbd(&device))
                        return false;
                if (cuts_power(d, &device) || (!primitive && streq(id, "watchdog")))
                        has_sbd = true;
                else if (could_cut_power(&device))
                        reject_device(d, id, &device, rejection);
                else if (fence_agent_find(device.agent)->kind == AGENT_NO_POWER &&
                         streq(id, xml_get(level, "devices")))
                        (void) snprintf(rejection, sizeof(rejection),
                                "level %.9s has only %.32s, whose success proves nothing; if it always fails, "
                                "add it to PowerAgents=, and otherwise add a power agent to that level",
                                xml_get(level, "index"), device.agent);
        }
        if (!has_sbd)
                memcpy(ret, rejection, sizeof(rejection));
        return true;
}

static bool level_targets(xmlNodePtr level, const char *node) {
        const char *pattern = xml_get(level, "target-pattern"),
                   *attribute = xml_get(level, "target-attribute");
        regex_t regex;

        if (*attribute) {
                xmlNodePtr host = xml_first(level, "//nodes/node[@uname=$id]", node),
                           pair = xml_first(host, "instance_attributes/nvpair[@name=$id]", attribute);

                return pair && xml_is(pair, "value", xml_get(level, "target-value"));
        }
        if (!*pattern || regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) != 0)
                return strcasecmp(xml_get(level, "target"), node) == 0;
        bool matches = regexec(&regex, node, 0, NULL, 0) == 0;
        regfree(&regex);
        return matches;
}

/* Returns whether the node has levels. Pacemaker then uses no other device. */
static bool check_levels(
        const FenceDevices *d, const char *node, char ret[static REJECTION_SIZE], bool *needs_sbd) {
        _cleanup_nodes_ xmlXPathObjectPtr levels =
                xml_select(d->configuration, "fencing-topology/fencing-level", "");
        bool any = false;
        xmlNodePtr level;

        for (int i = 0; (level = xml_item(levels, i)); i++) {
                if (!level_targets(level, node))
                        continue;
                any = true;
                if (check_level(d, level, node, ret))
                        *needs_sbd = true;
        }
        return any;
}

static xmlXPathObjectPtr select_devices(const FenceDevices *d) {
        return xml_select(d->configuration,
                "resources//primitive[@class='stonith' or @template=//template[@class='stonith']/@id]", "");
}

static bool check_devices(
        const FenceDevices *d, const char *node, char ret[static REJECTION_SIZE], bool *needs_sbd) {
        _cleanup_nodes_ xmlXPathObjectPtr primitives = select_devices(d);
        bool any = false;
        xmlNodePtr primitive;

        for (int i = 0; (primitive = xml_item(primitives, i)); i++) {
                const Device device = read_device(primitive, node);

                if (!may_target(&device))
                        continue;
                any = true;
                if (is_sbd(&device))
                        *needs_sbd = true;
                if (!cuts_power(d, &device))
                        reject_device(d, xml_get(primitive, "id"), &device, ret);
        }
        return any;
}

/* stonith_admin --register bypasses the CIB. So does --register-level, which can add such a device to the CIB's levels. */
static void check_registered(const FenceDevices *d, char ret[static REJECTION_SIZE]) {
        _cleanup_nodes_ xmlXPathObjectPtr ids =
                xml_select(d->registered, "//item[@name='device']/text()", "");

        for (int i = 0; xml_item(ids, i); i++) {
                const char *id = (const char *) xml_item(ids, i)->content;

                if (!streq(id, "watchdog") && !xml_first(d->configuration, "//primitive[@id=$id]", id))
                        (void) snprintf(ret, REJECTION_SIZE,
                                "device %.48s is not in the CIB; run stonith_admin --deregister %.48s", id,
                                id);
        }
}

static bool has_watchdog_timeout(const FenceDevices *d) {
        _cleanup_nodes_ xmlXPathObjectPtr timeouts = xml_select(d->configuration,
                "crm_config//nvpair[@name='stonith-watchdog-timeout' or @name='fencing-watchdog-timeout']",
                "");

        for (int i = 0; xml_item(timeouts, i); i++)
                if (strpbrk(xml_get(xml_item(timeouts, i), "value"), "123456789"))
                        return true;
        return false;
}

/* With a watchdog timeout, Pacemaker may succeed by waiting even if the node has devices. The device "watchdog" limits that
 * to the nodes that it lists. */
static bool may_wait_for_watchdog(const FenceDevices *d, const char *node) {
        const Device device =
                read_device(xml_first(d->configuration, "//primitive[@id=$id]", "watchdog"), node);

        return has_watchdog_timeout(d) && (!streq(device.agent, "fence_watchdog") || may_target(&device));
}

static bool has_watchdog(const FenceDevices *d) {
        return has_watchdog_timeout(d) &&
               xml_first(
                       d->configuration, "crm_config//nvpair[@name='have-watchdog' and @value='true']", "");
}

bool power_agents_check(const FenceDevices *d, const char *node, char ret[static REJECTION_SIZE]) {
        bool needs_sbd = may_wait_for_watchdog(d, node);

        ret[0] = '\0';
        if (!check_levels(d, node, ret, &needs_sbd) && !check_devices(d, node, ret, &needs_sbd) &&
                !has_watchdog(d))
                (void) snprintf(ret, REJECTION_SIZE, "Pacemaker has no fence device for it");
        check_registered(d, ret);
        return needs_sbd;
}

/* Pacemaker ignores the case of the value. */
#define ROLE_IS(relation) \
        "nvpair[@name='target-role' and translate(@value, 'STOPED', 'stoped')" relation "'stopped']"

/* The role may be that of a group or clone. With any other value on the way, the device counts as enabled. */
static bool is_disabled(xmlNodePtr primitive) {
        return xml_first(primitive, "ancestor-or-self::*/meta_attributes[not(rule)]/" ROLE_IS("="), "") &&
               !xml_first(primitive, "ancestor-or-self::*/meta_attributes/" ROLE_IS("!="), "");
}

/* All devices of a level must succeed. */
static bool level_is_enabled(xmlNodePtr level) {
        _cleanup_free_ char *ids = strdup(xml_get(level, "devices"));

        for (char *rest = ids, *id; (id = strsep(&rest, ","));)
                if (is_disabled(xml_first(level, "//primitive[@id=$id]", id)))
                        return false;
        return true;
}

bool power_agents_may_fence(const FenceDevices *d, const char *node) {
        _cleanup_nodes_ xmlXPathObjectPtr primitives = select_devices(d),
                                          levels = xml_select(
                                                  d->configuration, "fencing-topology/fencing-level", "");
        char unknown_device[REJECTION_SIZE] = "";
        bool has_levels = false;
        xmlNodePtr item;

        for (int i = 0; (item = xml_item(levels, i)); i++) {
                if (level_targets(item, node) && level_is_enabled(item))
                        return true;
                has_levels = has_levels || level_targets(item, node);
        }
        for (int i = 0; !has_levels && (item = xml_item(primitives, i)); i++) {
                const Device device = read_device(item, node);

                if (may_target(&device) && !is_disabled(item))
                        return true;
        }
        check_registered(d, unknown_device);
        return unknown_device[0] || may_wait_for_watchdog(d, node);
}
