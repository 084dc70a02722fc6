/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "bmc-reply.h"
#include "protocol/wire.h"

#include <fnmatch.h>
#include <json-c/json.h>
#include <stdio.h>

#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-:%~+"
#define DEFAULT_PORT    ":443"

DEFINE_CLEANUP(json_object *, json_object_put)
DEFINE_CLEANUP(json_tokener *, json_tokener_free)

/* Redfish */

static bool is_path_of(const char *text, const char *characters) {
        return text && *text == '/' && text[1] != '/' && !text[strspn(text, characters)] &&
               strlen(text) < POWER_VALUE_SIZE;
}

bool redfish_is_path(const char *text) {
        return is_path_of(text, PATH_CHARACTERS);
}

const char *redfish_strip_origin(const char *link, const char *origin) {
        const char *own = starts_with(link, "//") ? strstr(origin, "//") : origin;
        size_t n = strlen(own);

        /* Either may spell out the default port. */
        if (n > strlen(DEFAULT_PORT) && streq(own + n - strlen(DEFAULT_PORT), DEFAULT_PORT))
                n -= strlen(DEFAULT_PORT);
        if (strncasecmp(link, own, n) != 0)
                return link;
        const char *path = link + n + (starts_with(link + n, DEFAULT_PORT "/") ? strlen(DEFAULT_PORT) : 0);
        return *path == '/' ? path : link;
}

static json_object *parse_object(const char *body, size_t size) {
        _cleanup_(json_tokener_freep) json_tokener *tokener = json_tokener_new();

        if (!tokener || size > REDFISH_BODY_MAX)
                return NULL;
        _cleanup_(json_object_putp) json_object *o = json_tokener_parse_ex(tokener, body, (int) size);
        bool is_whole = o && json_tokener_get_parse_end(tokener) == size;
        return is_whole && json_object_is_type(o, json_type_object) ? TAKE(o, NULL) : NULL;
}

static json_object *member(json_object *o, const char *key, json_type type) {
        json_object *value = NULL;

        return json_object_object_get_ex(o, key, &value) && json_object_is_type(value, type) ? value : NULL;
}

/* "" for any other value, and for a string that contains a NUL. */
static const char *string_of(json_object *value) {
        const char *text = json_object_is_type(value, json_type_string) ? json_object_get_string(value) : "";

        return strlen(text) == (size_t) json_object_get_string_len(value) ? text : "";
}

static const char *string_member(json_object *o, const char *key) {
        return string_of(member(o, key, json_type_string));
}

static bool take_path(
        json_object *o, const char *key, const char *origin, char ret[static POWER_VALUE_SIZE]) {
        const char *path = redfish_strip_origin(string_member(o, key), origin);

        if (!redfish_is_path(path))
                return false;
        copy_string_sized(ret, POWER_VALUE_SIZE, path);
        return true;
}

bool redfish_parse_root(
        const char *body, size_t size, const char *origin, char ret[static POWER_VALUE_SIZE]) {
        _cleanup_(json_object_putp) json_object *root = parse_object(body, size);

        return take_path(member(root, "Systems", json_type_object), "@odata.id", origin, ret);
}

/* False if the system is left out. A page may repeat one, if the collection has changed since the last page. */
static bool add_system(RedfishSystems *systems, json_object *link, const char *origin) {
        char path[POWER_VALUE_SIZE];

        if (!take_path(link, "@odata.id", origin, path))
                return false;
        for (size_t i = 0; i < systems->n; i++)
                if (streq(systems->paths[i], path))
                        return true;
        if (systems->n == REDFISH_SYSTEMS_MAX)
                return false;
        copy_string_sized(systems->paths[systems->n++], POWER_VALUE_SIZE, path);
        return true;
}

static void take_count(RedfishSystems *systems, json_object *page) {
        json_object *value = json_object_object_get(page, "Members@odata.count");
        int64_t count = json_object_is_type(value, json_type_int) ? json_object_get_int64(value) : -1;

        if (value && count < 0)
                systems->has_gap = true;
        else if (value && (uint64_t) count > systems->n_announced)
                systems->n_announced = (uint64_t) count;
}

static void take_next_link(RedfishSystems *systems, json_object *page, const char *origin, bool has_grown) {
        json_object *value = json_object_object_get(page, "Members@odata.nextLink")
                                     ?: json_object_object_get(page, "@odata.nextLink");
        const char *link = redfish_strip_origin(string_of(value), origin);

        systems->next[0] = '\0';
        if (!value ||
                (json_object_is_type(value, json_type_string) && json_object_get_string_len(value) == 0))
                return;
        if (has_grown && is_path_of(link, PATH_CHARACTERS "?$&=,;"))
                COPY_STRING(systems->next, link);
        else
                systems->has_gap = true;
}

bool redfish_parse_systems(const char *body, size_t size, const char *origin, RedfishSystems *systems) {
        _cleanup_(json_object_putp) json_object *page = parse_object(body, size);
        json_object *members = member(page, "Members", json_type_array);
        size_t n_before = systems->n;

        if (!members)
                return false;
        for (size_t i = 0; i < json_object_array_length(members); i++)
                if (!add_system(systems, json_object_array_get_idx(members, i), origin))
                        systems->has_gap = true;
        take_count(systems, page);
        take_next_link(systems, page, origin, systems->n > n_before);
        return systems->n > 0;
}

bool redfish_systems_are_complete(const RedfishSystems *systems) {
        return !systems->has_gap && !systems->next[0] && systems->n >= systems->n_announced;
}

/* A system that is on its way from one state to the other may be running, and one that has suspended itself can resume its guests. */
static DevicePower parse_power_state(const char *state) {
        static const char *const on[] = { "On", "PoweringOn", "PoweringOff", "Paused", "Sleeping",
                "Hibernating" };

        for (size_t i = 0; i < ELEMENTSOF(on); i++)
                if (strcasecmp(state, on[i]) == 0)
                        return DEVICE_ON;
        return strcasecmp(state, "Off") == 0 ? DEVICE_OFF : DEVICE_UNKNOWN;
}

static bool allows(json_object *action, const char *type) {
        json_object *types = member(action, "ResetType@Redfish.AllowableValues", json_type_array);

        for (size_t i = 0; types && i < json_object_array_length(types); i++)
                if (streq(string_of(json_object_array_get_idx(types, i)), type))
                        return true;
        return false;
}

/* OpenBMC reports the state of the host's firmware as the system's PowerState. If that firmware does not answer while the BMC boots, the
 * system is "Off" and "Disabled", although it runs. Other services are not asked for their chassis, which may be "On" for ever. */
static void take_chassis(json_object *system, const char *origin, char ret[static POWER_VALUE_SIZE]) {
        json_object *links = member(member(system, "Links", json_type_object), "Chassis", json_type_array);

        if (links && streq(string_member(member(system, "Status", json_type_object), "State"), "Disabled"))
                (void) take_path(json_object_array_get_idx(links, 0), "@odata.id", origin, ret);
}

bool redfish_parse_system(const char *body, size_t size, const char *origin, RedfishSystem *ret) {
        _cleanup_(json_object_putp) json_object *system = parse_object(body, size);
        json_object *action = member(
                member(system, "Actions", json_type_object), "#ComputerSystem.Reset", json_type_object);
        const char *uuid = string_member(system, "UUID");

        if (!system)
                return false;
        *ret = (RedfishSystem){ .power = parse_power_state(string_member(system, "PowerState")),
                .on_type = allows(action, "ForceOn") && !allows(action, "On") ? "ForceOn" : "On" };
        if (wire_is_uuid(uuid))
                COPY_STRING(ret->uuid, uuid);
        (void) take_path(action, "target", origin, ret->reset);
        if (ret->power == DEVICE_OFF)
                take_chassis(system, origin, ret->chassis);
        return true;
}

bool redfish_parse_chassis(const char *body, size_t size, bool *ret_is_on) {
        _cleanup_(json_object_putp) json_object *chassis = parse_object(body, size);
        json_object *systems =
                member(member(chassis, "Links", json_type_object), "ComputerSystems", json_type_array);

        if (!chassis)
                return false;
        *ret_is_on = parse_power_state(string_member(chassis, "PowerState")) == DEVICE_ON &&
                     (!systems || json_object_array_length(systems) <= 1);
        return true;
}

/* BMCs spell their own name and port in any way, and some omit the first slash. */
static bool take_path_of_url(const char *url, char ret[static POWER_VALUE_SIZE]) {
        const char *authority = strstr(url, "//"), *path = authority ? strchrnul(authority + 2, '/') : url;

        path += *path == '/';
        return *path && snprintf(ret, POWER_VALUE_SIZE, "/%s", path) < POWER_VALUE_SIZE &&
               redfish_is_path(ret);
}

bool redfish_parse_session(
        const char *location, const char *body, size_t size, char ret[static POWER_VALUE_SIZE]) {
        _cleanup_(json_object_putp) json_object *session = size > 0 ? parse_object(body, size) : NULL;

        return take_path_of_url(location, ret) || take_path_of_url(string_member(session, "@odata.id"), ret);
}

/* IPMI */

/* The output is bytes like " 0a 1b". Returns their number, or 0 if there is anything else, or more than fit. */
static size_t parse_bytes(const char *output, uint8_t *ret, size_t n_max) {
        size_t n = 0;

        for (; *(output += strspn(output, " \n")); output += 2) {
                if (n == n_max || strspn(output, "0123456789abcdef") != 2)
                        return 0;
                ret[n++] = (uint8_t) strtoul((char[]){ output[0], output[1], '\0' }, NULL, 16);
        }
        return n;
}

bool ipmi_parse_guid(const char *output, char ret[static SYSTEM_UUID_SIZE]) {
        uint8_t bytes[16];

        if (parse_bytes(output, bytes, sizeof(bytes)) != sizeof(bytes))
                return false;
        for (size_t i = 0; i < sizeof(bytes); i++)
                ret += snprintf(ret, 4, i == 4 || i == 6 || i == 8 || i == 10 ? "-%02x" : "%02x", bytes[i]);
        return true;
}

/* The reply has three bytes and an optional fourth. The lowest bit of the first is the power. */
DevicePower ipmi_parse_chassis_status(const char *output) {
        uint8_t bytes[16];

        if (parse_bytes(output, bytes, sizeof(bytes)) < 3)
                return DEVICE_UNKNOWN;
        return bytes[0] & 1 ? DEVICE_ON : DEVICE_OFF;
}

/* ipmitool begins its message alike for a missing reply and for any completion code, and appends the text of the latter. */
static IpmiError classify_line(const char *line) {
        /* The first match counts. */
        static const struct {
                const char *pattern;
                IpmiError error;
        } symptoms[] = {
                { "Unable to send RAW command * rsp=0xc[04])*", IPMI_ERROR_BUSY },
                { "Unable to send RAW command * rsp=0xd[0125])*",
                        IPMI_ERROR_BUSY }, /* updating, initializing */
                { "Unable to send RAW command * rsp=0xc[1c])*",
                        IPMI_ERROR_REFUSED }, /* invalid command or data */
                { "Unable to send RAW command * rsp=0xd[46])*",
                        IPMI_ERROR_REFUSED }, /* no privilege; disabled */
                { "Unable to send RAW command * rsp=0xff)*", IPMI_ERROR_UNSPECIFIED },
                { "Unable to send RAW command * rsp=*", IPMI_ERROR_OTHER },
                { "Unable to send RAW command *", IPMI_ERROR_COMMAND_UNANSWERED },

                { "Get Auth Capabilities error", IPMI_ERROR_SILENCE },
                { "Get Auth Capabilities command failed", IPMI_ERROR_SILENCE },
                { "*no response from RAKP*", IPMI_ERROR_LOGIN_STALLED },
                { "Get Session Challenge command failed", IPMI_ERROR_LOGIN_STALLED },
                { "Set Session Privilege Level to * failed", IPMI_ERROR_LOGIN_STALLED },
                { "Activate Session command failed", IPMI_ERROR_ACTIVATION_IGNORED },

                { "> RAKP 2 HMAC is invalid", IPMI_ERROR_LOGIN },
                { "> RAKP 4 message has invalid integrity check value", IPMI_ERROR_LOGIN }, /* the BMC key */
                { "RAKP ? message indicates an error : invalid integrity check value", IPMI_ERROR_LOGIN },
                { "RAKP 2 message indicates an error : unauthorized name", IPMI_ERROR_LOGIN },
                { "RAKP 2 message indicates an error : invalid name length", IPMI_ERROR_LOGIN },
                { "Invalid user name", IPMI_ERROR_LOGIN },
                { "NULL user name not enabled", IPMI_ERROR_LOGIN },
                { "*password is longer*", IPMI_ERROR_LOGIN },

                { "*insufficient resources*", IPMI_ERROR_BUSY }, /* it has no free session */
                { "RAKP ? message indicates an error : *role*", IPMI_ERROR_PRIVILEGE },
                { "Activate Session error:*rivilege level*", IPMI_ERROR_PRIVILEGE },
                { "Set Session Privilege Level to * failed: Unknown (0x8[01])", IPMI_ERROR_PRIVILEGE },
                { "Set Session Privilege Level to * failed: Insufficient*", IPMI_ERROR_PRIVILEGE },

                { "Error in open session response*", IPMI_ERROR_CIPHER },
                { "Unsupported cipher suite*", IPMI_ERROR_CIPHER },
                { "* algorithm 0x* is not what we requested*", IPMI_ERROR_CIPHER },
                { "Authentication type * not supported", IPMI_ERROR_CIPHER },
                { "No supported authtypes found", IPMI_ERROR_CIPHER },

                /* Any other refusal of a step may pass. */
                { "Get Auth Capabilities *: *", IPMI_ERROR_BUSY },
                { "Get Session Challenge command failed: *", IPMI_ERROR_BUSY },
                { "Activate Session error:*", IPMI_ERROR_BUSY },
                { "RAKP ? message indicates an error*", IPMI_ERROR_BUSY },
                { "Set Session Privilege Level to * failed: *", IPMI_ERROR_BUSY },
        };

        for (size_t i = 0; i < ELEMENTSOF(symptoms); i++)
                if (fnmatch(symptoms[i].pattern, line, 0) == 0)
                        return symptoms[i].error;
        return IPMI_ERROR_OTHER;
}

/* ipmitool repeats a login that has stalled, so the last symptom counts. */
IpmiFailure ipmi_parse_error(const char *errors) {
        IpmiFailure last = {};

        for (size_t n; *(errors += strspn(errors, "\n")); errors += n) {
                IpmiFailure next;

                n = strcspn(errors, "\n");
                (void) snprintf(next.line, sizeof(next.line), "%.*s", (int) n, errors);
                next.error = classify_line(next.line);
                /* It takes a late reply to the earlier attempt for one with a wrong password. */
                if (last.error == IPMI_ERROR_LOGIN_STALLED && next.error == IPMI_ERROR_LOGIN)
                        continue;
                if (next.error != IPMI_ERROR_OTHER || starts_with(next.line, "Unable to send RAW") ||
                        (last.error == IPMI_ERROR_OTHER &&
                                !starts_with(next.line, "Error: Unable to establish") &&
                                !starts_with(next.line, "Close Session")))
                        last = next;
        }
        return last;
}
