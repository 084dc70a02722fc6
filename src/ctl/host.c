/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl host NAME off: the administrator has made sure that another host has no power. */

#include "corosync-conf.h"
#include "host-state-protocol.h"
#include "log.h"
#include "names.h"
#include "node-number.h"
#include "unix-connect.h"
#include "verbs.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

static int usage(void) {
        log_error("Usage: fence-virtctl host NAME off, with a name from " COROSYNC_CONF " or [Amqp] Hosts=");
        return EXIT_USAGE;
}

/* 0: there is no such node. */
static uint32_t find_node(const char *name) {
        ConfError error = {};
        Nodes nodes = {};

        if (nodes_read(COROSYNC_CONF, &nodes, &error) < 0)
                log_error("%s: %s", error.path, error.message);
        for (size_t i = 0; i < nodes.n; i++)
                if (strcmp(nodes.list[i].name, name) == 0)
                        return nodes.list[i].id;
        return 0;
}

/* fenced-outage may first tell us what it tells everybody. */
static int ask(const char *path, const HostStateQuery *q, HostStateReply *ret) {
        static const struct timeval patience = { .tv_sec = 20 };
        _cleanup_close_ int fd = unix_connect(path, SOCK_SEQPACKET);

        if (fd < 0)
                return fd;
        if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) < 0)
                return -errno;
        int r = ipc_send(fd, IPC_FRAMED, IPC_HOST_STATE_QUESTION, q, sizeof(*q), 0);
        if (r < 0)
                return r;
        do
                r = ipc_recv(fd, IPC_HOST_STATE_ANSWER, ret, sizeof(*ret), 0, NULL);
        while (r >= 0 && ret->number != q->number);
        return r;
}

static int say_without_cluster(const char *name, const HostStateReply *a) {
        if (a->kind == HOST_STATE_DOWN)
                printf("Leave %s without power for ten minutes. Until then, its guests count as off from here. Type the same on the other "
                       "hosts.\n",
                        name);
        else if (a->kind == HOST_STATE_UP)
                log_error(
                        "Nothing was done: %s is connected to the broker, so it runs. If it has just lost its power, try again in half a "
                        "minute.",
                        name);
        else
                log_error("[Amqp] Hosts= has no host \"%s\".", name);
        return a->kind == HOST_STATE_DOWN ? EXIT_SUCCESS : EXIT_FAILURE;
}

int verb_host(int argc, char *argv[]) {
        HostStateQuery q = { .number = 1, .is_off = 1 };
        HostStateReply a = {};

        if (argc != 3 || strcmp(argv[2], "off") != 0)
                return usage();
        q.node = node_number(argv[1]);
        if (ask(WORDS_SOCKET_PATH, &q, &a) >= 0)
                return say_without_cluster(argv[1], &a);
        q.node = find_node(argv[1]);
        if (q.node == 0) {
                log_error(COROSYNC_CONF " has no node \"%s\".", argv[1]);
                return EXIT_FAILURE;
        }
        int r = ask(OUTAGE_SOCKET_PATH, &q, &a);
        if (r < 0) {
                log_error_errno(r, "Cannot ask fence-virt-outage.service: %m");
                return EXIT_FAILURE;
        }
        if (a.kind != HOST_STATE_DOWN) {
                log_error("Nothing was done: %s.",
                        a.kind == HOST_STATE_UP
                                ? "this host is in the cluster, so it runs"
                                : "we have lost the majority of the cluster, and it may run there");
                return EXIT_FAILURE;
        }
        printf("From here, the guests of %s now count as off, until it is back. Type the same on the other hosts.\n",
                argv[1]);
        return EXIT_SUCCESS;
}
