/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Any device but IPMI and Redfish, through its fence agent. */

#include "driver.h"

#include <stdio.h>

/* What fence-agents' library writes both for a wrong password and for a device that does not answer. */
#define LOGIN_FAILURE "Unable to connect/login"

static void make_options(const Connection *c, char ret[static OPTIONS_SIZE + ADDRESS_TEXT_SIZE]) {
        char *p = ret;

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
static int run(Connection *c, const char *action, char **ret_output) {
        char options[OPTIONS_SIZE + ADDRESS_TEXT_SIZE];
        AgentRun agent = { .name = c->settings->agent,
                .options = options,
                .action = action,
                .plug = c->settings->plug,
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

static DevicePower agent_read(Connection *c) {
        _cleanup_free_ char *output = NULL;
        uint64_t began_usec = now_monotonic();

        if (!connection_verify(c, ""))
                return DEVICE_UNKNOWN;
        int status = run(c, "status", &output);
        c->command_usec = now_monotonic() - began_usec;
        return status == 0 ? DEVICE_ON : agent_reports_off(status, output) ? DEVICE_OFF : DEVICE_UNKNOWN;
}

/* An agent reads the status before it sends its command, and waits for the effect. */
static CommandResult agent_command(
        Connection *c, DevicePower wanted, bool (*may_send)(void *userdata), void *userdata) {
        _cleanup_free_ char *output = NULL;

        if (!connection_verify(c, "") || (may_send && !may_send(userdata)))
                return COMMAND_NOT_SENT;
        int status = run(c, wanted == DEVICE_ON ? "on" : "off", &output);
        if (status == 0)
                return strcasestr(output, "already o") ? COMMAND_NEEDLESS : COMMAND_ACCEPTED;
        if (status == -ETIMEDOUT && c->job->kind == POWER_JOB_OFF)
                (void) connection_fail(c, DEVICE_FAILURE_SILENT,
                        "The agent took too long. If this recurs, raise TurnSec= on all hosts");
        return c->failure == DEVICE_FAILURE_LOGIN_OR_SILENT || status == -ENOENT ? COMMAND_NOT_SENT
                                                                                 : COMMAND_UNCERTAIN;
}

const Driver agent_driver = { agent_read, agent_command };
