/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Any device but IPMI and Redfish, through its fence agent. */

#include "driver.h"

#include <stdio.h>

/* What fence-agents' library writes both for a wrong password and for a device that does not answer. */
#define LOGIN_FAILURE "Unable to connect/login"

/* Under Pacemaker, an agent has no timeouts of its own either. */
#define NO_TIMEOUTS "disable_timeout=1\n"

enum { ALL_OPTIONS_SIZE = OPTIONS_SIZE + ADDRESS_TEXT_SIZE + sizeof(NO_TIMEOUTS) };

static void make_options(const Connection *c, char ret[static ALL_OPTIONS_SIZE]) {
        char *p = stpcpy(ret, NO_TIMEOUTS); /* a later line overrides it */

        for (const char *line = c->settings->options, *end; *line; line = end) {
                end = strchr(line, '\n') + 1;
                if (c->avoids_name && starts_with(line, "ip="))
                        p = stpcpy(stpcpy(stpcpy(p, "ip="), address_format(&c->learned->device).text), "\n");
                else
                        p = mempcpy(p, line, (size_t) (end - line));
        }
        *p = '\0';
}

/* Returns like agent_run(). */
static int run(Connection *c, const char *action, const char *plug, char **ret_output) {
        char options[ALL_OPTIONS_SIZE];
        AgentRun agent = { .name = c->settings->agent,
                .options = options,
                .action = action,
                .plug = plug,
                .deadline_usec = c->deadline_usec,
                .watch = c->watch };

        trace_request(
                &c->job->request, "Waiting for %s (%s) for %s.", agent.name, action, c->settings->host);
        make_options(c, options);
        int status = agent_run(&agent, ret_output);
        explicit_bzero(options, sizeof(options));
        if (status == 0 || agent_reports_off(status, *ret_output))
                return status;
        if (status < 0 && status != -ETIMEDOUT)
                (void) connection_fail(c, DEVICE_FAILURE_NOT_ASKED, "%s", agent.message);
        else
                (void) connection_fail(c,
                        strstr(agent.message, LOGIN_FAILURE) ? DEVICE_FAILURE_LOGIN_OR_SILENT
                                                             : DEVICE_FAILURE_SILENT,
                        "%.400s. Check the device's address, user name, password and other options",
                        agent.message);
        return status;
}

static DevicePower read_plug(Connection *c, const char *plug) {
        _cleanup_free_ char *output = NULL;
        int status = run(c, "status", plug, &output);

        return status == 0 ? DEVICE_ON : agent_reports_off(status, output) ? DEVICE_OFF : DEVICE_UNKNOWN;
}

/* For several outlets, an agent says "on" as soon as one is, and then switches none on. So those are taken singly. Returns the next one. */
static const char *take_outlet(const Connection *c, char **rest) {
        char separator[POWER_VALUE_SIZE];

        return strsep(rest, host_device_option(c->settings, "plug_separator", separator) ? separator : ",");
}

static void find_outlet_that_is_off(Connection *c) {
        char plugs[PLUG_SIZE], *rest = plugs;

        COPY_STRING(plugs, c->settings->plug);
        for (const char *outlet; (outlet = take_outlet(c, &rest)) && !streq(outlet, c->settings->plug);) {
                DevicePower power = read_plug(c, outlet);

                if (power == DEVICE_OFF)
                        COPY_STRING(c->outlet_that_is_off, outlet);
                if (power != DEVICE_ON)
                        break;
        }
        c->failure = DEVICE_FAILURE_NONE;
        c->message[0] = '\0';
}

static DevicePower agent_read(Connection *c) {
        uint64_t began_usec = now_monotonic();

        if (!connection_verify(c, ""))
                return DEVICE_UNKNOWN;
        DevicePower power = read_plug(c, c->settings->plug);
        if (power != DEVICE_UNKNOWN)
                c->command_usec = now_monotonic() - began_usec;
        if (power == DEVICE_ON && c->job->kind == POWER_JOB_CHECK)
                find_outlet_that_is_off(c);
        return power;
}

/* An agent reads the status before and after its command, and reports any failure of either like one of its login. */
static CommandResult switch_plug(Connection *c, const char *action, const char *plug) {
        _cleanup_free_ char *output = NULL;
        int status = run(c, action, plug, &output);

        if (status == 0)
                return strcasestr(output, "already o") ? COMMAND_NEEDLESS : COMMAND_ACCEPTED;
        if (status == -ETIMEDOUT && c->job->kind == POWER_JOB_OFF)
                (void) connection_fail(c, DEVICE_FAILURE_SILENT,
                        "The agent took too long. If this recurs, raise TurnSec= on all hosts");
        return status == -ENOENT ? COMMAND_NOT_SENT : COMMAND_UNCERTAIN;
}

/* A reading could not settle an uncertain result for one of several outlets, so that counts as a failure, and is repeated. */
static CommandResult switch_outlets_on(Connection *c) {
        CommandResult all = COMMAND_NEEDLESS;
        char plugs[PLUG_SIZE], *rest = plugs;

        COPY_STRING(plugs, c->settings->plug);
        for (const char *outlet; (outlet = take_outlet(c, &rest));) {
                CommandResult result = switch_plug(c, "on", outlet);

                if (result != COMMAND_ACCEPTED && result != COMMAND_NEEDLESS)
                        return streq(outlet, c->settings->plug) ? result : COMMAND_NOT_SENT;
                if (result == COMMAND_ACCEPTED)
                        all = result;
        }
        return all;
}

static CommandResult agent_command(
        Connection *c, DevicePower wanted, bool (*may_send)(void *userdata), void *userdata) {
        if (!connection_verify(c, "") || (may_send && !may_send(userdata)))
                return COMMAND_NOT_SENT;
        return wanted == DEVICE_ON ? switch_outlets_on(c) : switch_plug(c, "off", c->settings->plug);
}

const Driver agent_driver = { agent_read, agent_command };
