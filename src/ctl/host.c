/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl host [NAME off|unknown|forget]: lists the peer hosts or sets the state of one. */

#include "health.h"
#include "host-command.h"
#include "log.h"
#include "names.h"
#include "verbs.h"
#include "wire.h"

#include <stdio.h>
#include <string.h>

#define USAGE \
        "Usage: fence-virtctl host [NAME off|unknown|forget|power] [--json], with a node name, address or node ID"
#define NEEDS_PEERS "This needs the cluster or AMQP backend; see fence-virtctl status."

enum { TIMEOUT_SEC = 10 };

static int parse(int argc, char *argv[], HostCommand *ret) {
        static const char *const verbs[] = {
                [HOST_OFF] = "off", [HOST_UNKNOWN] = "unknown", [HOST_FORGET] = "forget"
        };

        *ret = (HostCommand){ .verb = HOST_LIST };
        for (uint32_t verb = HOST_OFF; argc == 3 && verb <= HOST_FORGET; verb++)
                if (strcmp(argv[2], verbs[verb]) == 0) {
                        ret->verb = verb;
                        (void) snprintf(ret->name, sizeof(ret->name), "%s", argv[1]);
                        return 0;
                }
        return argc == 1 ? 0 : -EINVAL;
}

static int list_as_json(void) {
        _cleanup_(health_done) Health h = {};
        int r = health_load(HEALTH_TIMEOUT_USEC, &h);

        if (r < 0)
                return health_report_error(r, true);
        if (!h.executor_answered)
                return output_error(true, "executor-unavailable", "%s", h.summary);
        if (strcmp(h.backend, "cluster") != 0 && strcmp(h.backend, "amqp") != 0)
                return output_error(true, "failed", "Failed to list the hosts. " NEEDS_PEERS);
        json_object *document = output_document();
        json_object_object_add(document, "hosts", health_hosts_to_json(&h));
        put_string(document, "gate", h.gate[0] ? h.gate : NULL);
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

/* Removes this option from the arguments. */
static bool take_option(int *argc, char *argv[], const char *option) {
        int n = 1;

        for (int i = 1; i < *argc; i++)
                if (strcmp(argv[i], option) != 0)
                        argv[n++] = argv[i];
        argv[n] = NULL;
        return TAKE(*argc, n) != n;
}

int verb_host(int argc, char *argv[]) {
        bool json = take_option(&argc, argv, "--json");
        HostCommand command;
        HostReply reply;

        if (take_option(&argc, argv, "--help") || take_option(&argc, argv, "-h")) {
                (void) puts(USAGE
                        "\n\n"
                        "  fence-virtctl host                list the other hosts and their states\n"
                        "  fence-virtctl host kvm2 off       confirm that kvm2 has no power; its guests then count as off\n"
                        "  fence-virtctl host kvm2 unknown   withdraw that\n"
                        "  fence-virtctl host kvm2 forget    drop a host that was removed from the cluster\n"
                        "  fence-virtctl host kvm2 power     check and list the power devices of kvm2\n"
                        "  fence-virtctl host kvm2 power --remove [AGENT]\n"
                        "  fence-virtctl host kvm2 power [OPTIONS] AGENT OPTION=VALUE...\n"
                        "                                    verify and save a BMC or PDU of kvm2; reads its password from standard input\n\n"
                        "  --may-power-off         also power the host off when it hangs, which stops all its guests\n"
                        "  --probe=ADDRESS[:PORT]  where its kernel answers TCP. Default: its cluster addresses, port 22\n"
                        "  --test-by-power-off     really power the host off and on now; a PDU needs this once\n"
                        "  --force                 do that although it runs guests\n"
                        "  --dry-run               verify the device, but save or remove nothing\n\n"
                        "Example:\n"
                        "  fence-virtctl host kvm2 power --may-power-off fence_ipmilan ip=10.0.1.2 username=fence lanplus=1");
                return EXIT_SUCCESS;
        }
        for (int i = 2; i < argc; i++)
                if (strcmp(argv[i], "power") == 0)
                        return verb_host_power(argc, argv, json);
        if (parse(argc, argv, &command) < 0) {
                log_error(USAGE);
                return EXIT_USAGE;
        }
        if (json && command.verb == HOST_LIST)
                return list_as_json();
        int r = host_command(&command, has_peer_socket() ? TIMEOUT_SEC : 1, &reply);
        if (r < 0)
                return output_error(json, r == -EACCES ? "permission-denied" : "executor-unavailable",
                        "Failed to send the host command to " EXECUTOR_UNIT ": %s. %s", strerror(-r),
                        r == -EACCES ? "Run this command as root." : NEEDS_PEERS);
        print_reply(&reply, json);
        if (reply.error != 0)
                return EXIT_FAILURE;
        /* So that the operator's next command finds the gate open. */
        if (command.verb != HOST_LIST)
                (void) host_command(&(HostCommand){ .verb = HOST_SETTLED }, TIMEOUT_SEC, &reply);
        return EXIT_SUCCESS;
}

bool has_peer_socket(void) {
        return access(CLUSTER_SOCKET_PATH, F_OK) == 0 || access(AMQP_SOCKET_PATH, F_OK) == 0;
}
