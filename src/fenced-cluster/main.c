/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Relays opaque messages between the executors of a cluster (link-protocol.h) through corosync. It holds no key.
 *
 * One process serves one executor and exits when it disconnects; corosync then notifies the other hosts. */

#include "basic/log.h"
#include "ipc/link-relay.h"

#include <corosync/cpg.h>
#include <endian.h>

/* retry intervals */
#define COROSYNC_USEC USEC_PER_SEC
#define FULL_USEC     (5 * USEC_PER_MSEC)

typedef struct Relay {
        int executor;
        cpg_handle_t corosync;
        uint32_t self;
        LinkPacket packet; /* from the executor */
        size_t n_message; /* not sent yet; 0: none */
        bool failed; /* the executor has missed an event */
        uint64_t watchdog_usec; /* for link_poll() */
} Relay;

static void notify_executor(Relay *c, LinkKind kind, uint32_t node, const void *message, size_t n) {
        c->failed = c->failed || link_send(c->executor, kind, node, message, n) < 0;
}

static Relay *relay_of(cpg_handle_t corosync) {
        void *c = NULL;

        (void) cpg_context_get(corosync, &c);
        return c;
}

/* Each CPG message starts with the destination's node ID. */
static void on_deliver(cpg_handle_t corosync, const struct cpg_name *group, uint32_t node, uint32_t pid,
        void *message, size_t size) {
        Relay *c = relay_of(corosync);
        uint32_t to;

        if (size <= sizeof(to) || size > sizeof(to) + LINK_MESSAGE_MAX)
                return;
        memcpy(&to, message, sizeof(to));
        if (le32toh(to) == c->self)
                notify_executor(c, LINK_MESSAGE, node, (char *) message + sizeof(to), size - sizeof(to));
}

static bool has_node(const struct cpg_address *list, size_t n, uint32_t node) {
        for (size_t i = 0; i < n; i++)
                if (list[i].nodeid == node)
                        return true;
        return false;
}

/* On joining, report all members. An exiting process may leave the group after its successor has joined. */
static void on_change(cpg_handle_t corosync, const struct cpg_name *group, const struct cpg_address *members,
        size_t n_members, const struct cpg_address *left, size_t n_left, const struct cpg_address *joined,
        size_t n_joined) {
        Relay *c = relay_of(corosync);
        bool is_first = has_node(joined, n_joined, c->self);

        for (size_t i = 0; i < n_left; i++) {
                if (has_node(members, n_members, left[i].nodeid))
                        continue;
                /* Its own corosync has sent these, so that host was running. */
                if (left[i].reason == CPG_REASON_LEAVE || left[i].reason == CPG_REASON_PROCDOWN)
                        notify_executor(c, LINK_LEAVING, left[i].nodeid, NULL, 0);
                notify_executor(c, LINK_LEFT, left[i].nodeid, NULL, 0);
        }
        if (is_first) {
                joined = members;
                n_joined = n_members;
        }
        for (size_t i = 0; i < n_joined; i++)
                if (joined[i].nodeid != c->self)
                        notify_executor(c, LINK_JOINED, joined[i].nodeid, NULL, 0);
}

/* Returns 0 if the executor disconnects first. */
static int wait_for_corosync(Relay *c) {
        union {
                cpg_model_data_t any;
                cpg_model_v1_data_t v1;
        } model = {
                .v1 = { .model = CPG_MODEL_V1, .cpg_deliver_fn = on_deliver, .cpg_confchg_fn = on_change }
        };
        struct pollfd executor = { .fd = c->executor };
        bool logged = false;
        cs_error_t e;

        while ((e = cpg_model_initialize(&c->corosync, CPG_MODEL_V1, &model.any, c)) != CS_OK) {
                if (e ==
                        CS_ERR_ACCESS) /* corosync was down when ExecStartPre= tried to authorize this user */
                        return log_error_errno(EACCES, "corosync denied access to this user, retrying");
                if (!logged)
                        log_warning("corosync is not running. Other hosts cannot be reached.");
                logged = true;
                if (link_poll(&executor, 1, now_monotonic() + COROSYNC_USEC, &c->watchdog_usec) > 0)
                        return 0;
        }
        return 1;
}

static int join(Relay *c) {
        static const struct cpg_name group = { .length = 14, .value = "fenced-cluster" };
        cs_error_t e;

        if (cpg_local_get(c->corosync, &c->self) != CS_OK)
                return log_error_errno(EPROTO, "Cannot get the local node ID from corosync");
        notify_executor(c, LINK_SELF, c->self, NULL, 0);
        while ((e = cpg_join(c->corosync, &group)) == CS_ERR_TRY_AGAIN)
                (void) link_poll(NULL, 0, now_monotonic() + FULL_USEC, &c->watchdog_usec);
        return e == CS_OK ? 1
                          : log_error_errno(
                                    EPROTO, "Cannot join the corosync process group (error %d)", (int) e);
}

/* Returns 0 if the executor has disconnected. */
static int read_message(Relay *c) {
        ssize_t n = link_read(c->executor, &c->packet);

        if (n <= 0)
                return n == -EINTR ? 1 : (int) n;
        c->n_message = (size_t) n;
        return 1;
}

static int send_message(Relay *c) {
        uint32_t to = htole32(c->packet.header.node);
        const struct iovec parts[] = { { &to, sizeof(to) }, { c->packet.message, c->n_message } };

        cs_error_t e = cpg_mcast_joined(c->corosync, CPG_TYPE_AGREED, parts, ELEMENTSOF(parts));
        if (e == CS_ERR_TRY_AGAIN) /* its queue is full */
                return 0;
        c->n_message = 0;
        return e == CS_OK ? 0
                          : log_error_errno(
                                    EPROTO, "Cannot send a message through corosync (error %d)", (int) e);
}

static int relay_loop(Relay *c) {
        struct pollfd fds[] = { { .events = POLLIN }, { .fd = c->executor } };

        if (cpg_fd_get(c->corosync, &fds[0].fd) != CS_OK)
                return log_error_errno(EPROTO, "Cannot get the file descriptor of the corosync connection");
        for (;;) {
                fds[1].events = c->n_message > 0 ? 0 : POLLIN;
                uint64_t deadline = c->n_message > 0 ? now_monotonic() + FULL_USEC : UINT64_MAX;
                int r = link_poll(fds, ELEMENTSOF(fds), deadline, &c->watchdog_usec);
                if (r < 0)
                        return log_error_errno(r, "poll() failed: %m");
                if (fds[0].revents && cpg_dispatch(c->corosync, CS_DISPATCH_ALL) != CS_OK)
                        return log_error_errno(EPROTO, "Lost the connection to corosync");
                if (c->failed)
                        return log_error_errno(ENOBUFS, "Cannot send to the executor");
                if (fds[1].revents) {
                        r = c->n_message == 0 ? read_message(c) : 0; /* POLLHUP */
                        if (r <= 0)
                                return r;
                }
                r = c->n_message > 0 ? send_message(c) : 0;
                if (r < 0)
                        return r;
        }
}

static int run(Relay *c) {
        c->executor = link_accept("fence-virt-cluster.socket");
        if (c->executor < 0)
                return c->executor;
        int r = wait_for_corosync(c);
        if (r > 0)
                r = join(c);
        if (r <= 0)
                return r;
        r = relay_loop(c);
        /* Flush: corosync discards the unread messages of a process that has exited. */
        if (r == 0)
                (void) cpg_finalize(c->corosync);
        return r;
}

int main(void) {
        Relay c = {};

        log_parse_environment();
        return run(&c) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
