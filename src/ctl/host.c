/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl host [NAME off|unknown|forget]: lists the peer hosts or sets the state of one. */

#include "host-command.h"
#include "log.h"
#include "names.h"
#include "verbs.h"
#include "wire.h"

#include <stdio.h>
#include <string.h>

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

int verb_host(int argc, char *argv[]) {
        HostCommand command;
        HostReply reply;

        if (parse(argc, argv, &command) < 0) {
                log_error(
                        "Usage: fence-virtctl host [NAME off|unknown|forget], with a node name, address or node ID");
                return EXIT_USAGE;
        }
        int r = host_command(&command, has_peer_socket() ? TIMEOUT_SEC : 1, &reply);
        if (r < 0) {
                log_error_errno(r, "Failed to send the host command to " EXECUTOR_UNIT ": %m. %s",
                        r == -EACCES ? "Run this command as root."
                                     : "This needs the cluster or AMQP backend; see fence-virtctl status.");
                return EXIT_FAILURE;
        }
        for (char *rest = reply.text, *line; (line = strsep(&rest, "\n"));) {
                utf8_make_printable(line, strlen(line));
                (void) fprintf(reply.error != 0 ? stderr : stdout, "%s\n", line);
        }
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
