/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl host [NAME VERB]: lists the peer hosts, or sets the state of one. setup/ has the verbs for its power. */

#include "basic/log.h"
#include "basic/names.h"
#include "health/health.h"
#include "health/host-views.h"
#include "ipc/host-command.h"
#include "protocol/wire.h"
#include "setup/power-switch.h"
#include "util/host-settings.h"
#include "util/waiting.h"
#include "verbs.h"

#include <stdio.h>
#include <systemd/sd-journal.h>

#define NO_PEERS \
        "This host is not connected to other hosts. To connect them, run: fence-virtctl connect HOST HOST..."

enum { TIMEOUT_SEC = 10 };

static bool parse_command(char **operands, size_t n, HostCommand *ret) {
        static const char *const verbs[] = {
                [HOST_OFF] = "confirm-off", [HOST_UNKNOWN] = "unknown", [HOST_FORGET] = "forget"
        };

        *ret = (HostCommand){ .verb = HOST_LIST };
        for (uint32_t verb = HOST_OFF; n == 2 && verb <= HOST_FORGET; verb++)
                if (streq(operands[1], verbs[verb])) {
                        ret->verb = verb;
                        COPY_STRING(ret->operand, operands[0]);
                        COPY_STRING(ret->user, operator_name());
                        return true;
                }
        return n == 0;
}

static int list_as_json(void) {
        _cleanup_(health_done) Health h = {};
        int r = health_load_scope(HEALTH_TIMEOUT_USEC, SCOPE_HOST, TRY_NOTHING, &h);

        if (r < 0)
                return health_report_error(r, true);
        if (!h.executor_answered)
                return output_error(true, "executor-unavailable", "%s", h.summary);
        if (!backend_kind_has_peers(h.facts->executor.backend))
                return output_error(true, "failed", NO_PEERS);
        json_object *document = output_document();
        json_object_object_add(document, "hosts", health_hosts_to_json(&h));
        put_string(document, "gate", start_gate_names[h.facts->executor.gate]);
        output_print(document);
        return EXIT_SUCCESS;
}

static void print_reply(HostReply *reply, bool json) {
        if (json && reply->error != 0)
                (void) output_error(true, "failed", "%s", reply->text);
        else if (json) {
                json_object *document = output_document();

                put_string(document, "message", reply->text);
                output_print(document);
        } else
                for (char *rest = reply->text, *line; (line = strsep(&rest, "\n"));) {
                        utf8_make_printable(line, strlen(line));
                        (void) fprintf(reply->error != 0 ? stderr : stdout, "%s\n", line);
                }
}

/* The executor has this socket only while it uses other hosts. */
static int report_no_reply(int error, bool json) {
        if (error == -EACCES)
                return output_error(
                        json, "permission-denied", "Permission denied. Run this command as root.");
        if (!has_peer_socket())
                return output_error(json, "executor-unavailable", NO_PEERS);
        return output_error(json, "executor-unavailable", EXECUTOR_UNIT " %s. See fence-virtctl status.",
                error == -ETIMEDOUT ? "does not answer" : "is not running, or does not use the other hosts");
}

static int refuse_confirmation(const char *name, const char *evidence, bool json) {
        HostReply reply = { .error = EBUSY };

        (void) snprintf(reply.text, sizeof(reply.text),
                "Refused: %s seems to be running.\n%s\nFor the cure, run fence-virtctl. If this evidence is wrong, add --force.",
                name, evidence);
        print_reply(&reply, json);
        return EXIT_FAILURE;
}

static int refuse_in_maintenance(const char *name, bool json) {
        HostReply reply = { .error = EBUSY };

        (void) snprintf(reply.text, sizeof(reply.text),
                "This host is in maintenance, so it cannot tell whether %s runs. First run: fence-virtctl maintenance --end",
                name);
        print_reply(&reply, json);
        return EXIT_FAILURE;
}

static void record_override(const char *name, char *evidence) {
        for (char *c = evidence; (c = strstr(c, "\n  "));)
                memmove(c, c + 2, strlen(c + 2) + 1);
        (void) sd_journal_send("MESSAGE=%s was confirmed as off with --force, against this evidence:%s",
                name, evidence + 1, "PRIORITY=%d", LOG_WARNING, "SYSLOG_IDENTIFIER=fence-virtctl", NULL);
}

static int send_command(const HostCommand *command, bool force, bool json) {
        _cleanup_free_ char *evidence =
                command->verb == HOST_OFF && has_peer_socket() ? host_find_evidence(command->name) : NULL;
        HostReply reply;

        if (evidence && !force)
                return refuse_confirmation(command->name, evidence, json);
        if (command->verb == HOST_OFF && maintenance_load(DIR_GATE).stage != MAINTENANCE_NONE) {
                if (!force)
                        return refuse_in_maintenance(command->name, json);
                text_append(&evidence, "\n", "  This host is in maintenance.");
        }
        if (json && command->verb == HOST_LIST)
                return list_as_json();
        WAITING_FOR(TIMEOUT_SEC * USEC_PER_SEC, EXECUTOR_UNIT);
        int r = host_command(command, has_peer_socket() ? TIMEOUT_SEC : 1, &reply);
        if (r < 0)
                return report_no_reply(r, json);
        print_reply(&reply, json);
        if (reply.error != 0)
                return EXIT_FAILURE;
        if (evidence)
                record_override(command->name, evidence);
        if (command->verb == HOST_OFF && !json)
                log_warning(
                        "Warning: if %s still runs, its guests can now run twice, which destroys their data. To withdraw the confirmation, run: fence-virtctl host %s unknown",
                        command->name, command->name);
        /* So that the operator's next command finds the gate open. */
        if (command->verb != HOST_LIST)
                (void) host_command(&(HostCommand){ .verb = HOST_SETTLED }, TIMEOUT_SEC, &reply);
        return EXIT_SUCCESS;
}

/* A guessed verb must do neither: one cuts the power, and the other only asserts that it is cut. */
static int refuse_verb(const char *name, const char *verb) {
        _cleanup_free_ char *word = shell_quote(name);

        log_error("Unknown verb \"%s\". Nothing was changed.", verb);
        log_error("To cut the power of %s through its power device, run: fence-virtctl host %s power-off",
                name, word);
        log_error("If you have seen that it has no power, run: fence-virtctl host %s confirm-off", word);
        log_error("For the other verbs, see fence-virtctl host --help.");
        return EXIT_USAGE;
}

int verb_host(int argc, char *argv[]) {
        PowerOptions power = { .argc = argc, .argv = argv };
        bool confirmed = false;
        HostCommand command;
        const Option options[] = {
                { "may-power-off", NULL, "also power the host off when it hangs, which stops all its guests",
                        .flag = &power.may_power_off },
                { "probe", "ADDRESS[:PORT]",
                        "where its kernel answers TCP. Default: its cluster addresses, port 22",
                        .string = &power.probe },
                { "test-by-power-off", NULL,
                        "really power the host off and on now, which proves the device; a PDU needs this",
                        .flag = &power.test },
                { "force", NULL,
                        "test although it runs guests; power-off without a majority; confirm-off against the evidence",
                        .flag = &power.force },
                { "yes", NULL, "power-off without the question", .flag = &confirmed },
                { "new-password", NULL, "change only the password of the saved device",
                        .flag = &power.new_password },
                { "all-hosts", NULL, "set up, change or remove the device on every other host, over ssh",
                        .flag = &power.all_hosts },
                { "remove", NULL, "remove the device with this agent, or all", .flag = &power.remove },
                { "cancel", NULL, "stop repeating a power-off or power-on", .flag = &power.cancel },
                { "dry-run", NULL, "verify the device, but save or remove nothing", .flag = &power.dry_run },
                OPTION_JSON(&power.json),
                {},
        };
        const Syntax syntax = {
                "host [NAME power-off|power-on|confirm-off|unknown|forget|power], with a node name, address or node ID",
                "  fence-virtctl host                   list the other hosts and their states\n"
                "  fence-virtctl host kvm2 power-off    cut the power of kvm2 through its power device; its guests then count as off\n"
                "  fence-virtctl host kvm2 power-on     switch it on again\n"
                "  fence-virtctl host kvm2 confirm-off  switch nothing, but confirm that kvm2 has no power; its guests then count as off\n"
                "  fence-virtctl host kvm2 unknown      withdraw that\n"
                "  fence-virtctl host kvm2 forget       confirm that a removed host runs no members again; they then count as off\n"
                "  fence-virtctl host kvm2 power        check and list the power devices of kvm2\n"
                "  fence-virtctl host kvm2 power [OPTION...] AGENT OPTION=VALUE...\n"
                "                                       verify and save a BMC or PDU of kvm2; reads its password from standard input",
                options,
                "Example: fence-virtctl host kvm2 power --may-power-off fence_ipmilan ip=10.0.1.2 username=fence lanplus=1",
                "Unknown or incomplete option. The agent's options are written as OPTION=VALUE. See fence-virtctl host --help."
        };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        const char *verb = n >= 2 ? operands[1] : "";
        bool switches_off = streq(verb, "power-off");
        if (confirmed && !switches_off)
                return options_usage_error(&syntax);
        if (n == 3 && streq(verb, "power") && streq(operands[2], "off"))
                return refuse_verb(operands[0], "power off");
        if (streq(verb, "power"))
                return host_power(&power, operands[0], operands + 2);
        bool has_power_options = power.may_power_off || power.probe || power.test || power.all_hosts ||
                                 power.remove || power.cancel || power.dry_run || power.new_password;
        if (has_power_options || (n != 0 && n != 2))
                return options_usage_error(&syntax);
        const SwitchOptions switching = { power.json, power.force, confirmed };
        if (switches_off)
                return host_switch_off(operands[0], &switching);
        if (streq(verb, "power-on"))
                return power.force ? options_usage_error(&syntax) : host_switch_on(operands[0], &switching);
        if (!parse_command(operands, n, &command))
                return refuse_verb(operands[0], verb);
        if (power.force && command.verb != HOST_OFF)
                return options_usage_error(&syntax);
        return send_command(&command, power.force, power.json);
}

bool has_peer_socket(void) {
        return access(CLUSTER_SOCKET_PATH, F_OK) == 0 || access(AMQP_SOCKET_PATH, F_OK) == 0;
}
