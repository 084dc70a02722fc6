/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "agents/power-conf.h"
#include "agents/fence-agents.h"
#include "basic/file-io.h"
#include "basic/hash.h"
#include "conf/conf-list.h"

#include <arpa/inet.h>
#include <stdio.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

typedef enum Key {
        KEY_REPEATABLE = 0,
        KEY_AGENT = 1,
        KEY_MAY_POWER_OFF = 2,
        KEY_PROBE = 4,
        KEY_TESTED = 8,
        KEY_TESTED_DELAY = 16,
} Key;

/* These agents are not run: fenced-power speaks their protocols, and ignores their timeouts. */
#define COMMON_OPTIONS \
        " ip ipport username password disable_timeout login_timeout power_timeout power_wait retry_on shell_timeout stonith_status_sleep "
static const struct {
        const char *agents, *options, *refusal;
} protocols[] = {
        [PROTOCOL_IPMI] = { " fence_idrac fence_ilo3 fence_ilo4 fence_ilo5 fence_imm fence_ipmilan fence_ipmilanplus ",
                COMMON_OPTIONS "auth cipher hexadecimal_kg ipmitool_timeout lanplus method privlvl target ",
                "an IPMI device takes ip, ipport, username, password, lanplus, cipher, privlvl, auth, target, hexadecimal_kg and timeouts; remove this option" },
        [PROTOCOL_REDFISH] = { " fence_redfish ",
                COMMON_OPTIONS "auth redfish_uri ssl ssl_insecure ssl_secure systems_uri ",
                "a Redfish device takes ip, ipport, username, password, auth, ssl_insecure, redfish_uri, systems_uri and timeouts; remove this option" },
};

/* words begins and ends with a space. */
static bool is_among(const char *word, const char *words) {
        char spaced[AGENT_NAME_SIZE + 2];

        (void) snprintf(spaced, sizeof(spaced), " %.63s ", word);
        return strstr(words, spaced);
}

DeviceProtocol power_agent_protocol(const char *agent) {
        for (DeviceProtocol p = PROTOCOL_IPMI; p <= PROTOCOL_REDFISH; p++)
                if (is_among(agent, protocols[p].agents))
                        return p;
        return PROTOCOL_OTHER;
}

static int refuse(const char **reason, const char *why) {
        *reason = why;
        return -EINVAL;
}

/* Adds the setting that is being parsed to the last device. NULL, with a reason, if it cannot have one. */
static HostDevice *add_setting(PowerConf *c, Key key, const char **reason) {
        HostDevice *d = c->n_devices > 0 ? &c->devices[c->n_devices - 1] : NULL;

        if (!d || d->seen & key) {
                *reason = d ? "this device has that setting already; begin each device with Host="
                            : "write Host= above this line";
                return NULL;
        }
        if (d->n_settings == POWER_SETTINGS_MAX) {
                *reason = "this device has too many options";
                return NULL;
        }
        d->seen |= key;
        d->settings[d->n_settings].start = c->origin.start;
        d->settings[d->n_settings++].end = c->origin.end;
        return d;
}

/* What CONF_SCALAR does, which CONF_LOCATED excludes. */
static char *scalar(const char *value, char buffer[static POWER_VALUE_SIZE]) {
        (void) snprintf(buffer, POWER_VALUE_SIZE, "%s", value);
        (void) conf_scalar_clean(buffer);
        return buffer;
}

static bool is_host_name(const char *name) {
        return *name && *name != '-' && !name[strspn(name, NAME_CHARACTERS ":")] &&
               strlen(name) < POWER_NAME_SIZE;
}

static int parse_host(const char *value, void *target, const char **reason) {
        char name[POWER_VALUE_SIZE];
        PowerConf *c = target;

        if (!is_host_name(scalar(value, name)))
                return refuse(reason, "expected one host's name, as fence-virtctl host lists it");
        if (power_conf_count(c, name) == POWER_DEVICES_MAX)
                return refuse(reason, "a host may have at most two devices; remove one");
        if (c->n_devices == POWER_CONF_DEVICES_MAX)
                return refuse(reason, "at most 64 devices are allowed");
        HostDevice *d = &c->devices[c->n_devices++];
        memcpy(d->host, name, strlen(name) + 1);
        d->probe_port = POWER_PROBE_PORT;
        d->line = c->origin.positions->line;
        (void) add_setting(c, KEY_REPEATABLE, reason);
        return 0;
}

static int set_agent(HostDevice *d, const char *value, const char **reason) {
        char name[POWER_VALUE_SIZE];
        const FenceAgent *agent =
                agent_parse_name(scalar(value, name), d->agent) ? NULL : fence_agent_find(d->agent);
        if (!agent || (agent->kind != AGENT_POWER && !agent->counts_after_test))
                return refuse(reason,
                        "expected an agent whose \"off\" proves that the power is off, such as fence_ipmilan, fence_redfish or fence_apc_snmp; "
                        "see fenced-power(8)");
        d->protocol = power_agent_protocol(d->agent);
        return 0;
}

static int parse_agent(const char *value, void *target, const char **reason) {
        HostDevice *d = add_setting(target, KEY_AGENT, reason);

        return d ? set_agent(d, value, reason) : -EINVAL;
}

/* Agents accept '-' for '_', and older names. */
void power_option_name(const char *option, char ret[static AGENT_NAME_SIZE]) {
        static const char *const renamed[][2] = { { "ipaddr", "ip" }, { "login", "username" },
                { "passwd", "password" }, { "port", "plug" } };

        (void) snprintf(ret, AGENT_NAME_SIZE, "%.*s", (int) strcspn(option, "="), option);
        for (char *p = ret; (p = strchr(p, '-'));)
                *p = '_';
        for (size_t i = 0; i < ELEMENTSOF(renamed); i++)
                if (streq(ret, renamed[i][0]))
                        (void) snprintf(ret, AGENT_NAME_SIZE, "%s", renamed[i][1]);
}

/* Agents strip enclosing quotation marks. */
static void unquote(const char *value, size_t n, char ret[static POWER_VALUE_SIZE]) {
        bool is_quoted = n >= 2 && value[0] == '"' && value[n - 1] == '"';

        (void) snprintf(ret, POWER_VALUE_SIZE, "%.*s", (int) n - 2 * is_quoted, value + is_quoted);
}

/* Agents ignore the case. */
static bool parse_flag(const char *value, bool *ret) {
        static const char *const words[] = { "0", "1", "no", "yes", "off", "on", "false", "true" };

        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                if (strcasecmp(value, words[i]) == 0) {
                        *ret = i % 2;
                        return true;
                }
        return false;
}

bool ipmi_key_parse(const char *hexadecimal, char ret[static IPMI_KEY_SIZE]) {
        const char *digits = hexadecimal + (starts_with(hexadecimal, "0x") ? 2 : 0);
        size_t n = strlen(digits) / 2;

        if (n == 0 || n >= IPMI_KEY_SIZE || strspn(digits, "0123456789abcdefABCDEF") != 2 * n ||
                digits[2 * n])
                return false;
        memset(ret, 0, IPMI_KEY_SIZE);
        for (size_t i = 0; i < n; i++) {
                ret[i] = (char) strtoul((char[]){ digits[2 * i], digits[2 * i + 1], '\0' }, NULL, 16);
                if (ret[i] && i > 0 && !ret[i - 1])
                        return false;
        }
        return true;
}

static const char *check_ipmi_key(const char *value) {
        char key[IPMI_KEY_SIZE];
        bool is_valid = ipmi_key_parse(value, key);

        explicit_bzero(key, sizeof(key));
        return is_valid
                       ? NULL
                       : "expected up to 40 hexadecimal digits, with the byte 00 only at the end; change the key in the BMC otherwise";
}

static const char *check_bmc_option(const HostDevice *d, const char *name, const char *value) {
        if (!is_among(name, protocols[d->protocol].options))
                return protocols[d->protocol].refusal;
        if (is_among(name, " username password "))
                return NULL;
        if (streq(name, "hexadecimal_kg"))
                return check_ipmi_key(value);
        /* These become part of a command line or a URL. */
        if (!*value || *value == '-' || value[strspn(value, NAME_CHARACTERS ":[]/%")])
                return "expected a single word as the option's value; put a comment on a line of its own";
        if (is_among(name, " lanplus ssl_insecure ") && !parse_flag(value, &(bool){ false }))
                return "expected 1 or 0 as the option's value";
        if (d->protocol == PROTOCOL_REDFISH && streq(name, "auth") && strcasecmp(value, "session") != 0 &&
                strcasecmp(value, "basic") != 0)
                return "expected auth=basic or auth=session";
        if (strstr(name, "_uri") && *value != '/')
                return "expected a path, such as /redfish/v1/Systems/1";
        return NULL;
}

static const char *check_option(const HostDevice *d, const char *name, const char *value) {
        char earlier[POWER_VALUE_SIZE];
        bool is_repeated = streq(name, "plug") ? d->plug[0] : host_device_option(d, name, earlier);

        explicit_bzero(earlier, sizeof(earlier));
        if (is_repeated)
                return "this device has that option already; keep one of the two";
        if (streq(name, "plug") && (strstr(value, " #") || strstr(value, " ;")))
                return "the agent receives the rest of the line; move the comment to a line of its own";
        if (streq(name, "delay"))
                return "the hosts take turns instead of a delay; remove the option";
        if (streq(name, "method") && strcasecmp(value, "onoff") != 0)
                return "method=cycle reports success before the power is off; remove the option";
        return d->protocol == PROTOCOL_OTHER ? NULL : check_bmc_option(d, name, value);
}

static int add_option(HostDevice *d, const char *option, const char **reason) {
        char name[AGENT_NAME_SIZE], value[POWER_VALUE_SIZE], line[AGENT_NAME_SIZE + POWER_VALUE_SIZE];
        const char *equals = strchr(option, '=');

        if (!d->agent[0])
                return refuse(reason, "write Agent= above this line");
        if (*option == '"' || *option == '\'')
                return refuse(reason, "only the value may be quoted; write Option=NAME=\"VALUE\"");
        if (!equals || equals - option >= AGENT_NAME_SIZE)
                return refuse(reason, "write Option=NAME=VALUE, with a name from the agent's man page");
        if (strlen(equals) >= POWER_VALUE_SIZE)
                return refuse(reason, "the option's value is longer than 510 bytes");
        power_option_name(option, name);
        unquote(equals + 1, strlen(equals + 1), value);
        (void) snprintf(line, sizeof(line), "%s%s", name, equals);
        *reason = check_option(d, name, value);
        int r = *reason ? -EINVAL : 0;
        if (r >= 0 && streq(name, "plug"))
                memcpy(d->plug, value, strlen(value) + 1);
        else if (r >= 0)
                r = agent_add_option(d->options, line, reason);
        explicit_bzero(value, sizeof(value));
        explicit_bzero(line, sizeof(line));
        return r;
}

static int parse_option(const char *option, void *target, const char **reason) {
        HostDevice *d = add_setting(target, KEY_REPEATABLE, reason);

        return d ? add_option(d, option, reason) : -EINVAL;
}

const char *power_option_refusal(const char *agent, const char *option) {
        HostDevice d = {};
        const char *reason = NULL;

        return set_agent(&d, agent, &reason) >= 0 && add_option(&d, option, &reason) < 0 ? reason : NULL;
}

static int parse_may_power_off(const char *value, void *target, const char **reason) {
        HostDevice *d = add_setting(target, KEY_MAY_POWER_OFF, reason);
        char word[POWER_VALUE_SIZE];

        return d ? conf_parse_bool(scalar(value, word), &d->may_power_off, reason) : -EINVAL;
}

static int parse_probe(const char *value, void *target, const char **reason) {
        HostDevice *d = add_setting(target, KEY_PROBE, reason);
        char text[POWER_VALUE_SIZE], *address = text;
        struct in6_addr ipv6;

        if (!d)
                return -EINVAL;
        char *port = strrchr(scalar(value, text), ':');
        if (port && (strchr(port, ']') || inet_pton(AF_INET6, text, &ipv6) > 0))
                port = NULL;
        if (port)
                *port++ = '\0';
        size_t n = strlen(text);
        if (n > 2 && text[0] == '[' && text[n - 1] == ']') {
                text[n - 1] = '\0';
                address++;
        }
        bool is_valid = *address ? is_host_name(address) &&
                                           (!strchr(address, ':') || inet_pton(AF_INET6, address, &ipv6) > 0)
                                 : port != NULL;
        if (!is_valid || (port && conf_parse_unsigned(port, &d->probe_port, reason) < 0) ||
                d->probe_port == 0 || d->probe_port > UINT16_MAX)
                return refuse(reason,
                        "expected ADDRESS, ADDRESS:PORT, [IPV6-ADDRESS]:PORT or :PORT, with a port from 1 to 65535");
        memcpy(d->probe_address, address, strlen(address) + 1);
        return 0;
}

static int parse_tested(const char *value, void *target, const char **reason) {
        HostDevice *d = add_setting(target, KEY_TESTED, reason);
        char word[POWER_VALUE_SIZE];

        if (!d)
                return -EINVAL;
        if (strlen(scalar(value, word)) != 16 || word[strspn(word, "0123456789abcdef")])
                return refuse(reason,
                        "expected the 16 digits that fence-virtctl host NAME power --test-by-power-off writes; remove the line");
        d->tested = strtoull(word, NULL, 16);
        return 0;
}

static int parse_tested_delay(const char *value, void *target, const char **reason) {
        HostDevice *d = add_setting(target, KEY_TESTED_DELAY, reason);
        char word[POWER_VALUE_SIZE];
        uint64_t usec = 0;

        if (!d)
                return -EINVAL;
        if (conf_parse_sec(scalar(value, word), &usec, reason) < 0 || usec > POWER_SWITCH_USEC)
                return refuse(reason,
                        "expected the time that --test-by-power-off writes, of at most 90s; remove the line");
        d->tested_delay_msec = (uint32_t) (usec / USEC_PER_MSEC);
        return 0;
}

static const ConfItem items[] = {
        { "Power", "Host", parse_host, 0, CONF_LOCATED | CONF_REPEATABLE },
        { "Power", "Agent", parse_agent, 0, CONF_LOCATED | CONF_REPEATABLE },
        { "Power", "Option", parse_option, 0, CONF_LOCATED | CONF_REPEATABLE | CONF_SECRET },
        { "Power", "MayPowerOff", parse_may_power_off, 0, CONF_LOCATED | CONF_REPEATABLE },
        { "Power", "Probe", parse_probe, 0, CONF_LOCATED | CONF_REPEATABLE },
        { "Power", "Tested", parse_tested, 0, CONF_LOCATED | CONF_REPEATABLE },
        { "Power", "TestedDelaySec", parse_tested_delay, 0, CONF_LOCATED | CONF_REPEATABLE },
};

static int check_device(const PowerConf *c, const HostDevice *d, const char *path, ConfError *ret_error) {
        const HostDevice *first = power_conf_find(c, d->host, 0);
        char address[POWER_VALUE_SIZE];

        if (!d->agent[0])
                return conf_refuse(
                        ret_error, path, d->line, "the device of %s has no agent; add Agent=", d->host);
        if (d->probe_address[0] && host_device_option(d, "ip", address) &&
                strcasecmp(address, d->probe_address) == 0)
                return conf_refuse(ret_error, path, d->line,
                        "the probe of %s goes to its device, which also answers while the host is off; probe an address of the host itself",
                        d->host);
        if (d->protocol != PROTOCOL_OTHER && !host_device_option(d, "ip", address))
                return conf_refuse(ret_error, path, d->line,
                        "%s needs the address of the BMC; add the option ip=ADDRESS", d->agent);
        if (first != d && streq(first->agent, d->agent))
                return conf_refuse(ret_error, path, d->line,
                        "%s has two devices with %s; keep one of the two", d->host, d->agent);
        return 0;
}

int power_conf_parse(
        const char *path, const char *text, size_t size, PowerConf **ret, ConfError *ret_error) {
        _cleanup_(power_conf_freep) PowerConf *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        int r = conf_parse(path, text, size, items, ELEMENTSOF(items), c, ret_error);
        for (size_t i = 0; r >= 0 && i < c->n_devices; i++)
                r = check_device(c, &c->devices[i], path, ret_error);
        if (r < 0)
                return r;
        *ret = TAKE(c, NULL);
        return 0;
}

int power_conf_read(int fd, const char *path, PowerConf **ret, ConfError *ret_error) {
        _cleanup_free_ char *text = NULL;
        ssize_t n = read_all_alloc(fd, CONF_FILE_MAX, &text);

        if (n < 0)
                return conf_refuse_access(ret_error, path, "cannot be read", (int) n);
        int r = power_conf_parse(path, text, (size_t) n, ret, ret_error);
        explicit_bzero(text, (size_t) n);
        return r;
}

PowerConf *power_conf_free(PowerConf *c) {
        if (c)
                explicit_bzero(c->devices, c->n_devices * sizeof(*c->devices));
        free(c);
        return NULL;
}

const HostDevice *power_conf_find(const PowerConf *c, const char *host, size_t index) {
        for (const HostDevice *d = c->devices; d < c->devices + c->n_devices; d++)
                if (streq(d->host, host) && index-- == 0)
                        return d;
        return NULL;
}

size_t power_conf_count(const PowerConf *c, const char *host) {
        size_t n = 0;

        while (power_conf_find(c, host, n))
                n++;
        return n;
}

char *power_conf_replace(const char *text, const HostDevice *old, const char *settings) {
        static const char header[] = "[Power]\n";
        size_t n = strlen(text), done = 0;
        char *result = malloc(n + sizeof(header) + strlen(settings) + 2), *p = result;

        if (!result)
                return NULL;
        for (size_t i = 0; old && i < old->n_settings; i++) {
                p = mempcpy(p, text + done, old->settings[i].start - done);
                p = stpcpy(p, i == 0 ? settings : "");
                done = old->settings[i].end;
        }
        p = stpcpy(p, text + done);
        if (old)
                return result;
        if (n > 0)
                p = stpcpy(p, text[n - 1] == '\n' ? "\n" : "\n\n");
        (void) stpcpy(
                stpcpy(p, starts_with(text, header) || strstr(text, "\n[Power]") ? "" : header), settings);
        return result;
}

char *host_device_lines(const char *text, const HostDevice *d, bool only_settings) {
        char *result = calloc(1, strlen(text) + d->n_settings + 1), *p = result;

        for (size_t i = only_settings; result && i < d->n_settings; i++) {
                const char *line = text + d->settings[i].start;

                if (only_settings && starts_with(line + strspn(line, " \t"), "Tested"))
                        continue;
                p = mempcpy(p, line, d->settings[i].end - d->settings[i].start);
                if (p[-1] != '\n')
                        *p++ = '\n';
        }
        return result;
}

bool host_device_option(const HostDevice *d, const char *name, char ret[static POWER_VALUE_SIZE]) {
        size_t n = strlen(name);

        *ret = '\0';
        for (const char *line = d->options; *line; line = strchr(line, '\n') + 1)
                if (starts_with(line, name) && line[n] == '=') {
                        unquote(line + n + 1, strcspn(line + n + 1, "\n"), ret);
                        return true;
                }
        return false;
}

bool host_device_flag(const HostDevice *d, const char *name, bool by_default) {
        char value[POWER_VALUE_SIZE];
        bool flag = by_default;

        (void) host_device_option(d, name, value);
        (void) parse_flag(value, &flag);
        return flag;
}

uint64_t host_device_binding(const HostDevice *d, const char *system_uuid) {
        uint64_t hash = hash64_add(
                hash64_add(hash64_add(hash64_add(HASH64_INIT, system_uuid), d->agent), "="), d->plug);

        /* A sum, so that the order of the options does not matter. */
        for (const char *line = d->options; *line; line = strchr(line, '\n') + 1) {
                char name[AGENT_NAME_SIZE], value[POWER_VALUE_SIZE];

                if (power_option_is_secret(line))
                        continue;
                power_option_name(line, name);
                (void) host_device_option(d, name, value);
                hash += hash64_add(hash64_add(hash64_add(HASH64_INIT, name), "="), value);
        }
        return hash ? hash : 1;
}

uint64_t host_device_test_mark(const HostDevice *d, const char *system_uuid, bool has_uuid) {
        uint64_t binding = host_device_binding(d, system_uuid);

        return has_uuid ? hash64_add(binding, "uuid") : binding;
}

bool host_device_is_tested(const HostDevice *d, const char *system_uuid) {
        return d->tested == host_device_test_mark(d, system_uuid, false) ||
               d->tested == host_device_test_mark(d, system_uuid, true);
}

bool power_option_is_secret(const char *option) {
        static const char *const parts[] = { "pass", "secret", "token", "community", "key", "_kg" };
        char name[AGENT_NAME_SIZE];

        power_option_name(option, name);
        if (strstr(name, "script") || strstr(name, "file") || strstr(name, "path"))
                return false;
        for (size_t i = 0; i < ELEMENTSOF(parts); i++)
                if (strcasestr(name, parts[i]))
                        return true;
        return false;
}
