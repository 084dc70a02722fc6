/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses and edits power.conf, which lists the power devices of hosts; see fenced-power(8). */

#include "agents/agent-run.h"
#include "ipc/power-protocol.h"

enum { POWER_CONF_DEVICES_MAX = 64, POWER_SETTINGS_MAX = 40, POWER_VALUE_SIZE = 512, POWER_PROBE_PORT = 22 };

/* How a device tells which machine it belongs to. */
typedef enum DeviceProtocol { PROTOCOL_OTHER = 0, PROTOCOL_IPMI, PROTOCOL_REDFISH } DeviceProtocol;

typedef struct HostDevice {
        char host[POWER_NAME_SIZE];
        char agent[AGENT_NAME_SIZE];
        DeviceProtocol protocol;
        /* "name=value" lines, each name once and in its current spelling; includes passwords */
        char options[OPTIONS_SIZE];
        char plug[PLUG_SIZE];
        bool may_power_off;
        char probe_address[POWER_NAME_SIZE]; /* "": those of the job */
        unsigned probe_port;
        uint64_t tested; /* host_device_test_mark() at its real test, or 0 */
        uint32_t tested_delay_msec; /* from the command to the loss of power, in that test */

        unsigned line; /* of Host= */
        unsigned seen; /* a bit for each key that it may have only once */
        size_t n_settings;
        struct {
                size_t start, end;
        } settings[POWER_SETTINGS_MAX]; /* its lines in the file */
} HostDevice;

typedef struct PowerConf {
        ConfOrigin origin;
        size_t n_devices;
        HostDevice devices[POWER_CONF_DEVICES_MAX];
} PowerConf;

/* Returns 0, -ENOMEM, or -EBADMSG with *ret_error. power_conf_free() wipes the options. */
int power_conf_parse(const char *path, const char *text, size_t size, PowerConf **ret, ConfError *ret_error);
/* The same for an open file, whose text is wiped. */
int power_conf_read(int fd, const char *path, PowerConf **ret, ConfError *ret_error);
PowerConf *power_conf_free(PowerConf *c);
DEFINE_CLEANUP(PowerConf *, power_conf_free)

/* The host's device with this index, or NULL. */
const HostDevice *power_conf_find(const PowerConf *c, const char *host, size_t index);
size_t power_conf_count(const PowerConf *c, const char *host);

/* Returns the text with `settings` in the place of those of `old`, or at the end if that is NULL. Comments stay. NULL: out of memory. */
char *power_conf_replace(const char *text, const HostDevice *old, const char *settings);

/* The lines of the device in that text. only_settings: without Host= and the results of a test. NULL: out of memory. */
char *host_device_lines(const char *text, const HostDevice *d, bool only_settings);

/* Copies the value as the agent reads it. False, and "", if the option is not set. */
bool host_device_option(const HostDevice *d, const char *name, char ret[static POWER_VALUE_SIZE]);

/* For an option that is on or off. */
bool host_device_flag(const HostDevice *d, const char *name, bool by_default);

/* A hash of the host's system UUID, the agent, and the options that are not secret. Never 0. power.conf stores it, so it must not change. */
uint64_t host_device_binding(const HostDevice *d, const char *system_uuid);

/* The value of Tested=. A test makes up for a missing system UUID only if the device had none then. */
uint64_t host_device_test_mark(const HostDevice *d, const char *system_uuid, bool has_uuid);
bool host_device_is_tested(const HostDevice *d, const char *system_uuid);

/* The BMC key of IPMI 2.0, from hexadecimal_kg=. False unless ipmitool can take it from its environment, as a string. */
enum { IPMI_KEY_SIZE = 21 };
bool ipmi_key_parse(const char *hexadecimal, char ret[static IPMI_KEY_SIZE]);

DeviceProtocol power_agent_protocol(const char *agent);

/* In these, `option` is "NAME=VALUE". The name is returned in its current spelling. */
void power_option_name(const char *option, char ret[static AGENT_NAME_SIZE]);
bool power_option_is_secret(const char *option);
/* Why a device with this agent cannot have it, or NULL. Also NULL if the agent itself is refused. It does not wipe its copy of the value. */
const char *power_option_refusal(const char *agent, const char *option);
