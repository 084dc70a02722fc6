/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses what BMCs reply, which is untrusted. No I/O. */

#include "agents/power-conf.h"
#include "conf/system-uuid.h"

/* Of one Redfish reply, and of the systems on all pages of a collection. */
enum { REDFISH_BODY_MAX = 1024 * 1024, REDFISH_SYSTEMS_MAX = 1024 };

/* A path on the same server, which can be put into a URL and a message as it is. */
bool redfish_is_path(const char *text);

/* The rest of a link that begins with this origin, "https://HOST[:PORT]", or with its "//HOST[:PORT]". Any other link is returned as it is. */
const char *redfish_strip_origin(const char *link, const char *origin);

/* The three parsers return false for anything but a complete JSON object that has what they look for. They take no link to another origin. */

/* The service root. *ret: the path of its systems. */
bool redfish_parse_root(
        const char *body, size_t size, const char *origin, char ret[static POWER_VALUE_SIZE]);

/* The pages of the collection that have been read so far. Begins zeroed, and is too large for the stack. */
typedef struct RedfishSystems {
        size_t n;
        uint64_t n_announced; /* the largest Members@odata.count */
        bool has_gap; /* a member or a next link was unusable, or there are more than REDFISH_SYSTEMS_MAX */
        char next[POWER_VALUE_SIZE]; /* the path and query of the next page, or "" */
        char paths[REDFISH_SYSTEMS_MAX][POWER_VALUE_SIZE]; /* all different */
} RedfishSystems;

/* Adds a page. There is a next page only on that server, and only if this one had a new member, so following
 * them ends. */
bool redfish_parse_systems(const char *body, size_t size, const char *origin, RedfishSystems *systems);
bool redfish_systems_are_complete(const RedfishSystems *systems);

typedef struct RedfishSystem {
        char uuid[SYSTEM_UUID_SIZE]; /* "" if it has none */
        DevicePower power;
        char reset[POWER_VALUE_SIZE]; /* the path of its reset action; "" if it has none */
        const char *on_type; /* the ResetType that switches it on */
        char chassis[POWER_VALUE_SIZE]; /* the path of the chassis that must confirm its "off", or "" */
} RedfishSystem;

bool redfish_parse_system(const char *body, size_t size, const char *origin, RedfishSystem *ret);
/* *ret_is_on: it has power, and contains no other system, for which that power could be. */
bool redfish_parse_chassis(const char *body, size_t size, bool *ret_is_on);

/* The path of a new session, from the Location header or else the body. It may be on another server. */
bool redfish_parse_session(
        const char *location, const char *body, size_t size, char ret[static POWER_VALUE_SIZE]);

/* These take the output of "ipmitool raw". */
bool ipmi_parse_guid(const char *output, char ret[static SYSTEM_UUID_SIZE]);
[[nodiscard]] DevicePower ipmi_parse_chassis_status(const char *output);

typedef enum IpmiError {
        IPMI_ERROR_OTHER = 0,
        IPMI_ERROR_SILENCE, /* to the first packet */
        /* The BMC has answered that, but not a later one. */
        IPMI_ERROR_LOGIN_STALLED,
        IPMI_ERROR_ACTIVATION_IGNORED, /* which is also how IPMI 1.5 refuses a password */
        IPMI_ERROR_COMMAND_UNANSWERED,
        /* The BMC has refused a step of the login, */
        IPMI_ERROR_CIPHER,
        IPMI_ERROR_LOGIN,
        IPMI_ERROR_PRIVILEGE,
        /* or any step, */
        IPMI_ERROR_BUSY,
        /* or the command. */
        IPMI_ERROR_REFUSED, /* not supported, or not allowed */
        IPMI_ERROR_UNSPECIFIED,
} IpmiError;

typedef struct IpmiFailure {
        IpmiError error;
        char line[200]; /* that shows it */
} IpmiFailure;

/* For the standard error of an "ipmitool -v raw" that has failed. */
IpmiFailure ipmi_parse_error(const char *errors);
