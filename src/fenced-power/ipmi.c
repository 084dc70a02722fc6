/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* IPMI, through ipmitool. That gets the password and the BMC key in its environment. */

#include "basic/subprocess.h"
#include "bmc-reply.h"
#include "driver.h"

#include <signal.h>
#include <stdio.h>

#define IPMITOOL "/usr/bin/ipmitool"

/* A power-off takes the GUID, the status and the command. */
enum { ARGUMENTS_MAX = 40, REQUESTS_FOR_COMMAND = 3 };

/* As with fence_ipmilan. Until the BMC has answered, there are fewer tries, or its silence would take half a minute to show. */
#define TIMEOUT_SEC "2"
#define TRIES       "4"
#define FIRST_TRIES "2"

/* Without a suite, ipmitool asks the BMC for its list, and waits ten seconds or more for those that have none. */
static const char *const ciphers[] = { "17", "3" };

/* The network function, the command and its data. */
typedef const char *const IpmiRequest[4];

static IpmiRequest get_system_guid = { "6", "0x37" }, get_chassis_status = { "0", "1" },
                   power_down = { "0", "2", "0" }, power_up = { "0", "2", "1" };

typedef struct Call {
        Subprocess tool;
        int status; /* of subprocess_run() */
        IpmiFailure failure; /* unless that is 0 */
        bool has_answered; /* an earlier call, or a step of this one */
} Call;

static void call_done(Call *call) {
        subprocess_done(&call->tool);
}

static bool uses_lanplus(const HostDevice *d) {
        return host_device_flag(
                d, "lanplus", starts_with(d->agent, "fence_ilo") || streq(d->agent, "fence_ipmilanplus"));
}

/* Returns whether there is a BMC key. */
static bool export_secrets(const HostDevice *d) {
        char value[POWER_VALUE_SIZE], key[IPMI_KEY_SIZE] = "";

        (void) host_device_option(d, "password", value);
        (void) setenv("IPMI_PASSWORD", value, 1);
        bool has_key = host_device_option(d, "hexadecimal_kg", value) && ipmi_key_parse(value, key);
        (void) setenv("IPMI_KGKEY", key, 1);
        explicit_bzero(value, sizeof(value));
        explicit_bzero(key, sizeof(key));
        return has_key;
}

/* cipher: use it, and lanplus, instead of the device's settings; or NULL. */
static void run_tool(Connection *c, IpmiRequest request, const char *cipher, Call *ret) {
        static const char *const flags[][2] = { { "target", "-t" }, { "username", "-U" }, { "auth", "-A" },
                { "privlvl", "-L" }, { "ipmitool_timeout", "-N" }, { "cipher", "-C" } };
        const AddressText address = address_format(&c->learned->device);
        const Endpoint at = device_endpoint(c->settings);
        const char *argv[ARGUMENTS_MAX] = { IPMITOOL, "-v", "-E", "-R",
                ret->has_answered ? TRIES : FIRST_TRIES, "-N", TIMEOUT_SEC, "-H", address.text, "-I",
                cipher || uses_lanplus(c->settings) ? "lanplus" : "lan" },
                   **next = argv;
        char values[ELEMENTSOF(flags)][POWER_VALUE_SIZE];
        uint64_t began_usec = now_monotonic();

        while (*next)
                next++;
        if (at.port[0]) {
                *next++ = "-p";
                *next++ = at.port;
        }
        if (export_secrets(c->settings))
                *next++ = "-K";
        for (size_t k = 0; k < ELEMENTSOF(flags); k++) {
                (void) host_device_option(c->settings, flags[k][0], values[k]);
                const char *value = cipher && streq(flags[k][0], "cipher") ? cipher : values[k];
                if (!*value)
                        continue;
                *next++ = flags[k][1];
                *next++ = value;
        }
        *next++ = "raw";
        for (size_t k = 0; request[k]; k++)
                *next++ = request[k];

        trace_request(&c->job->request, "Waiting for ipmitool (raw %s %s) for %s.", request[0], request[1],
                c->settings->host);
        call_done(ret);
        ret->tool = (Subprocess){ .path = IPMITOOL,
                .argv = argv,
                .input = "",
                .deadline_usec = c->deadline_usec,
                .watch = c->watch,
                .stop_signal = SIGINT }; /* for which it closes its session */
        ret->status = subprocess_run(&ret->tool);
        ret->tool.argv = NULL;
        ret->failure = ret->status > 0 ? ipmi_parse_error(ret->tool.errors) : (IpmiFailure){};
        ret->has_answered = ret->has_answered || ret->status == 0 || ret->failure.error > IPMI_ERROR_SILENCE;
        /* The fastest answer, since a lost packet makes no BMC slow. */
        uint64_t command_usec = REQUESTS_FOR_COMMAND * (now_monotonic() - began_usec);
        if (ret->status == 0 && (c->command_usec == 0 || command_usec < c->command_usec))
                c->command_usec = command_usec;
}

static bool suite_is_accepted(const Call *call) {
        return call->status == 0 || call->failure.error >= IPMI_ERROR_LOGIN ||
               call->failure.error == IPMI_ERROR_COMMAND_UNANSWERED;
}

/* Makes the first request with each suite until the BMC accepts one, and returns that. A refused suite is not a failed login. */
static const char *find_cipher(Connection *c, Call *ret) {
        for (size_t k = 0; k < ELEMENTSOF(ciphers); k++) {
                run_tool(c, get_system_guid, ciphers[k], ret);
                if (suite_is_accepted(ret))
                        return ciphers[k];
                if (ret->status < 0 || ret->failure.error == IPMI_ERROR_SILENCE)
                        break;
        }
        return NULL;
}

static bool chooses_cipher(const HostDevice *d) {
        return uses_lanplus(d) && !host_device_option(d, "cipher", (char[POWER_VALUE_SIZE]){});
}

static void call_bmc(Connection *c, IpmiRequest request, Call *ret) {
        char *cipher = c->learned->cipher;

        if (!chooses_cipher(c->settings) || *cipher) {
                run_tool(c, request, *cipher ? cipher : NULL, ret);
                /* New firmware may have dropped the suite. */
                if (!*cipher || request != get_system_guid || ret->failure.error != IPMI_ERROR_CIPHER)
                        return;
        }
        assert(request == get_system_guid);
        copy_string_sized(cipher, CIPHER_SIZE, find_cipher(c, ret) ?: "");
}

static bool explain_cipher(Connection *c, const char *host) {
        _cleanup_(call_done) Call call = {};
        const char *cipher = chooses_cipher(c->settings) ? NULL : find_cipher(c, &call);

        if (cipher)
                return connection_fail(c,
                        call.failure.error == IPMI_ERROR_LOGIN ? DEVICE_FAILURE_LOGIN
                                                               : DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s refuses this cipher suite or IPMI version. It accepts lanplus=1 cipher=%s; use these options",
                        host, cipher);
        return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                "The BMC at %.64s refuses the cipher suites 17 and 3. Enable one of them in the BMC, or name another with lanplus=1 cipher=",
                host);
}

/* For a call that has failed. Returns false. */
static bool explain(Connection *c, const Call *call) {
        const Endpoint at = device_endpoint(c->settings);

        if (!call->has_answered && (call->status == -ETIMEDOUT || call->failure.error == IPMI_ERROR_SILENCE))
                return connection_fail(c, DEVICE_FAILURE_SILENT,
                        "No BMC answers at %.64s. Check the address in ip= and ipport=, and that IPMI over LAN is enabled%s",
                        at.host, uses_lanplus(c->settings) ? "" : "; most BMCs also need lanplus=1");
        if (call->status < 0 && call->status != -ETIMEDOUT)
                return connection_fail(c, DEVICE_FAILURE_NOT_ASKED, "Failed to run " IPMITOOL ": %s%s",
                        strerror(-call->status), call->status == -ENOENT ? ". Install ipmitool" : "");
        switch (call->status == -ETIMEDOUT ? IPMI_ERROR_SILENCE : call->failure.error) {
        case IPMI_ERROR_SILENCE: /* also the deadline, at an unknown step */
        case IPMI_ERROR_LOGIN_STALLED:
        case IPMI_ERROR_ACTIVATION_IGNORED:
                return connection_fail(c, DEVICE_FAILURE_BUSY,
                        "The BMC at %.64s has stopped answering. Check the user name, since some BMCs ignore the login of an unknown user. "
                        "If it is right and this recurs, check the BMC's network, or raise ipmitool_timeout=",
                        at.host);
        case IPMI_ERROR_COMMAND_UNANSWERED:
                return connection_fail(c, DEVICE_FAILURE_BUSY,
                        "The BMC at %.64s has stopped answering. If that recurs, check its network, or raise ipmitool_timeout=",
                        at.host);
        case IPMI_ERROR_PRIVILEGE:
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s refuses the privilege level. Set privlvl=operator if the user is no administrator, and give the user that privilege",
                        at.host);
        case IPMI_ERROR_LOGIN:
                return connection_fail(c, DEVICE_FAILURE_LOGIN,
                        "The BMC at %.64s refuses the user name or password. Correct them, and check that the account is not locked",
                        at.host);
        case IPMI_ERROR_CIPHER:
                return explain_cipher(c, at.host);
        case IPMI_ERROR_BUSY:
                return connection_fail(c, DEVICE_FAILURE_BUSY, "The BMC at %.64s is busy: %.200s", at.host,
                        call->failure.line);
        case IPMI_ERROR_REFUSED:
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s refuses the command: %.200s. Give the user the privilege Operator, and remove privlvl=user",
                        at.host, call->failure.line);
        default:
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "Failed to query the BMC at %.64s: %.200s. Check the device's options", at.host,
                        call->failure.line);
        }
}

static bool refuse_malformed(Connection *c, const char *what) {
        return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                "The BMC at %.64s reports a malformed %s. Update its firmware, or use fence_redfish",
                device_endpoint(c->settings).host, what);
}

/* Repeats the first request with all tries if the BMC has answered a part of it. */
static void call_first(Connection *c, Call *ret) {
        call_bmc(c, get_system_guid, ret);
        IpmiError first = ret->failure.error;

        if (first == IPMI_ERROR_LOGIN_STALLED || first == IPMI_ERROR_ACTIVATION_IGNORED ||
                first == IPMI_ERROR_COMMAND_UNANSWERED)
                call_bmc(c, get_system_guid, ret);
        /* It has answered all other packets in between. */
        if (first == IPMI_ERROR_ACTIVATION_IGNORED && ret->failure.error == first)
                ret->failure.error = IPMI_ERROR_LOGIN;
}

static bool identify(Connection *c) {
        _cleanup_(call_done) Call call = {};
        char uuid[SYSTEM_UUID_SIZE] = "";

        call_first(c, &call);
        /* OpenBMC gives an unspecified error if it has no GUID stored. */
        bool has_none =
                call.failure.error == IPMI_ERROR_REFUSED || call.failure.error == IPMI_ERROR_UNSPECIFIED;
        if (call.status != 0 && !has_none)
                return explain(c, &call);
        if (call.status == 0 && !ipmi_parse_guid(call.tool.output, uuid))
                return refuse_malformed(c, "system UUID");
        return connection_verify(c, uuid);
}

static DevicePower ipmi_read(Connection *c) {
        _cleanup_(call_done) Call call = { .has_answered = true };

        if (!identify(c))
                return DEVICE_UNKNOWN;
        call_bmc(c, get_chassis_status, &call);
        DevicePower power = call.status == 0 ? ipmi_parse_chassis_status(call.tool.output) : DEVICE_UNKNOWN;
        if (power == DEVICE_UNKNOWN)
                (void) (call.status == 0 ? refuse_malformed(c, "chassis status") : explain(c, &call));
        return power;
}

static CommandResult ipmi_command(
        Connection *c, DevicePower wanted, bool (*may_send)(void *userdata), void *userdata) {
        _cleanup_(call_done) Call call = { .has_answered = true };
        DevicePower power = ipmi_read(c);

        if (power == wanted)
                return COMMAND_NEEDLESS;
        if (power == DEVICE_UNKNOWN || (may_send && !may_send(userdata)))
                return COMMAND_NOT_SENT;
        call_bmc(c, wanted == DEVICE_ON ? power_up : power_down, &call);
        if (call.status == 0)
                return COMMAND_ACCEPTED;
        (void) explain(c, &call);
        switch (call.failure.error) {
        case IPMI_ERROR_REFUSED:
                return COMMAND_REFUSED;
        case IPMI_ERROR_OTHER:
        case IPMI_ERROR_COMMAND_UNANSWERED:
        case IPMI_ERROR_UNSPECIFIED:
                return COMMAND_UNCERTAIN;
        default:
                return COMMAND_NOT_SENT;
        }
}

const Driver ipmi_driver = { ipmi_read, ipmi_command };
