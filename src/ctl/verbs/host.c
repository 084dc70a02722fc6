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
        "This host is not connected to other hosts. To connect them, see: fence-virtctl connect --help"

enum { TIMEOUT_SEC = 10 };

typedef struct Subcommand {
        const char *name;
        const char *options; /* those that it takes besides --json, each between spaces */
        HostVerb verb; /* 0 for those of setup/ */
} Subcommand;

static const Subcommand list_subcommand = { "", "", HOST_LIST };
static const Subcommand subcommands[] = {
        { "confirm-off", " force ", HOST_OFF },
        { "unknown", "", HOST_UNKNOWN },
        { "forget", "", HOST_FORGET },
        { "power-off", " force yes " },
        { "power-on", "" },
        { "power",
                " may-power-off probe test-by-power-off force new-password all-hosts remove cancel dry-run " },
        {},
};

static const Subcommand *find_subcommand(const char *word) {
        for (const Subcommand *subcommand = subcommands; subcommand->name; subcommand++)
                if (streq(subcommand->name, word))
                        return subcommand;
        return NULL;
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

/* "power off" and the like, with a state or an operation in place of the agent. */
static bool is_two_word_guess(char **operands, size_t n) {
        static const char *const words[] = { "off", "on", "down", "up", "reboot", "reset", "cycle", NULL };

        for (const char *const *word = words; n == 3 && streq(operands[1], "power") && *word; word++)
                if (streq(operands[2], *word))
                        return true;
        return false;
}

static bool is_peer(const char *name) {
        HostCommand command = { .verb = HOST_DESCRIBE };
        HostReply reply;

        COPY_STRING(command.name, name);
        return has_peer_socket() && host_command(&command, 1, &reply) >= 0 && reply.error == 0;
}

/* A guessed verb must do nothing: one real verb cuts the power, and another only asserts that it is cut. Any of the first operands may be
 * the host, so a command is printed only for one that the executor knows. */
static int refuse_verb(char **operands, size_t n) {
        size_t n_candidates = n < 3 ? n : 3, i = 0;

        while (i < n_candidates && !is_peer(operands[i]))
                i++;
        if (i == n_candidates) {
                log_error(
                        "Expected the name of another host, and then power-off, power-on, confirm-off or another verb. Nothing was changed.");
                log_error("To list the hosts, run: fence-virtctl host");
                log_error("For the verbs, see fence-virtctl host --help.");
                return EXIT_USAGE;
        }
        _cleanup_free_ char *word = shell_quote(operands[i]);
        if (i == 1 && find_subcommand(operands[0])) {
                log_error("The host comes before the verb. Nothing was changed.");
                log_error("Begin the command with: fence-virtctl host %s %s", word, operands[0]);
                return EXIT_USAGE;
        }
        if (i > 0 || n == 1)
                log_error("Expected the host, and then a verb. Nothing was changed.");
        else if (is_two_word_guess(operands, n))
                log_error("Unknown verb \"power %s\". Nothing was changed.", operands[2]);
        else
                log_error("Unknown verb \"%s\". Nothing was changed.", operands[1]);
        log_error("To cut the power of %s through its power device, run: fence-virtctl host %s power-off",
                operands[i], word);
        log_error("To switch it on, run: fence-virtctl host %s power-on", word);
        log_error("If you have seen that it has no power, run: fence-virtctl host %s confirm-off", word);
        log_error("For the other verbs, see fence-virtctl host --help.");
        return EXIT_USAGE;
}

static const Option *find_misplaced_option(const Option *options, const Subcommand *subcommand) {
        for (const Option *option = options; option->name; option++) {
                _cleanup_free_ char *word = text_format(" %s ", option->name);
                bool is_given = option->flag ? *option->flag : *option->string != NULL;

                if (is_given && !streq(option->name, "json") && !strstr(subcommand->options, word))
                        return option;
        }
        return NULL;
}

int verb_host(int argc, char *argv[]) {
        PowerOptions power = { .argc = argc, .argv = argv };
        bool confirmed = false;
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
                        "test although it may run guests; power-off although it may be in service; confirm-off against the evidence",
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
        const Subcommand *subcommand = n == 0   ? &list_subcommand
                                       : n >= 2 ? find_subcommand(operands[1])
                                                : NULL;
        if (!subcommand || is_two_word_guess(operands, n))
                return refuse_verb(operands, n);
        const Option *misplaced = find_misplaced_option(options, subcommand);
        if (misplaced)
                return options_error(&syntax, "--%s does not apply to %s.", misplaced->name,
                        n == 0 ? "the list of hosts" : subcommand->name);
        if (streq(subcommand->name, "power"))
                return host_power(&power, operands[0], operands + 2);
        if (n > 2)
                return options_error(
                        &syntax, "%s takes one host, and nothing after the verb.", subcommand->name);
        const SwitchOptions switching = { power.json, power.force, confirmed };
        if (streq(subcommand->name, "power-off"))
                return host_switch_off(operands[0], &switching);
        if (streq(subcommand->name, "power-on"))
                return host_switch_on(operands[0], &switching);
        HostCommand command = { .verb = subcommand->verb };
        if (n > 0) {
                COPY_STRING(command.operand, operands[0]);
                COPY_STRING(command.user, operator_name());
        }
        return send_command(&command, power.force, power.json);
}

bool has_peer_socket(void) {
        return access(CLUSTER_SOCKET_PATH, F_OK) == 0 || access(AMQP_SOCKET_PATH, F_OK) == 0;
}
