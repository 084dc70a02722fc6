/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Relays opaque messages between the executors of a site (link-protocol.h) through an AMQP broker. It holds no key.
 *
 * One process serves one executor. If the broker is lost, it reports that all hosts have left, and reconnects. */

#include "broker.h"
#include "link-relay.h"
#include "log.h"
#include "names.h"
#include "node-number.h"
#include "peers.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>

/* Reconnect back-off. It is randomized, because all hosts lose the broker at the same moment. */
enum { BACKOFF_MIN_MSEC = 500, BACKOFF_MAX_MSEC = 4000 };
/* How long the broker may take to notice that our previous connection was lost. */
#define CONFLICT_GRACE_USEC (20 * USEC_PER_SEC)

typedef struct Relay {
        int executor;
        Settings settings;
        Broker *broker;
        bool established; /* the broker has accepted a message */
        uint32_t self;
        uint64_t incarnation; /* see FrameHeader */
        Peers peers;
        unsigned backoff_msec;
        uint64_t conflict_usec; /* since when our name is in use; 0: it is not */
        char why[BROKER_WHY_SIZE]; /* the last logged connection error */
        LinkPacket packet;
} Relay;

/* After an error the executor has missed an event and must reconnect. */
static int notify_executor(const Relay *c, LinkKind kind, uint32_t node, const void *message, size_t n) {
        int r = link_send(c->executor, kind, node, message, n);

        return r < 0 ? log_error_errno(r, "Cannot send to the executor: %m") : 0;
}

/* --- the broker --- */

/* node: 0 for all. A lost connection is detected by the next read. */
static void send_frame(const Relay *c, uint32_t node, FrameType kind, const void *message, size_t n) {
        const FrameHeader frame_header = { .kind = kind, .node = c->self, .incarnation = c->incarnation };
        uint8_t frame[FRAME_HEADER_SIZE + LINK_MESSAGE_MAX];

        frame_header_write(&frame_header, frame);
        if (n > 0)
                memcpy(frame + FRAME_HEADER_SIZE, message, n);
        (void) broker_send(c->broker, node, frame, FRAME_HEADER_SIZE + n);
}

static int send_hello(Relay *c) {
        if (getrandom(&c->incarnation, sizeof(c->incarnation), 0) != sizeof(c->incarnation))
                return log_error_errno(errno, "Cannot get random bytes: %m");
        send_frame(c, 0, FRAME_HELLO, NULL, 0);
        return 0;
}

static int add_peer(Relay *c, const FrameHeader *n) {
        return peers_add(&c->peers, n->node, n->incarnation)
                       ? notify_executor(c, LINK_JOINED, n->node, NULL, 0)
                       : 0;
}

static int remove_peer(Relay *c, uint32_t node) {
        return peers_remove(&c->peers, node) ? notify_executor(c, LINK_LEFT, node, NULL, 0) : 0;
}

static int process_frame(Relay *c, const uint8_t *bytes, size_t size) {
        FrameHeader n;
        int r;

        if (frame_header_read(bytes, size, &n) < 0 || n.node == c->self)
                return 0;
        switch (n.kind) {
        case FRAME_HELLO:
                r = add_peer(c, &n);
                send_frame(c, n.node, FRAME_HELLO_REPLY, NULL, 0);
                return r;
        case FRAME_HELLO_REPLY:
                return add_peer(c, &n);
        case FRAME_LEAVE:
                return peers_contains(&c->peers, n.node, n.incarnation) ? remove_peer(c, n.node) : 0;
        case FRAME_MESSAGE:
                if (!peers_contains(&c->peers, n.node, n.incarnation)) /* we had considered it lost */
                        return send_hello(c);
                return size - FRAME_HEADER_SIZE > LINK_MESSAGE_MAX
                               ? 0
                               : notify_executor(c, LINK_MESSAGE, n.node, bytes + FRAME_HEADER_SIZE,
                                         size - FRAME_HEADER_SIZE);
        default:
                return 0;
        }
}

/* Reports that no peer is reachable. why: "" if connected, but no peer has been discovered yet. */
static int report_no_peers(Relay *c, const char *why) {
        if (strcmp(why, c->why) == 0)
                return 0;
        if (why[0])
                log_warning("Guests on other hosts cannot be fenced: %s.", why);
        (void) snprintf(c->why, sizeof(c->why), "%s", why);
        c->peers.n = 0;
        return notify_executor(c, LINK_LEFT, 0, why, strlen(why));
}

/* A broker with a resource alarm accepts connections but no messages, so wait for its first event. */
static int mark_established(Relay *c) {
        if (c->established)
                return 0;
        c->established = true;
        c->conflict_usec = 0;
        c->backoff_msec = BACKOFF_MIN_MSEC;
        log_info("Connected to %s as %s, node %u.", c->settings.url, c->settings.name, c->self);
        return report_no_peers(c, "");
}

/* Processes all pending events. */
static int process_broker(Relay *c) {
        char why[BROKER_WHY_SIZE] = "";
        BrokerEvent event;

        for (;;) {
                int r = broker_read(c->broker, &event, why);
                if (r < 0) {
                        c->broker = broker_free(c->broker);
                        return report_no_peers(c, why);
                }
                if (event.kind == BROKER_IDLE)
                        return 0;
                r = mark_established(c);
                if (r >= 0 && event.kind == BROKER_MESSAGE)
                        r = process_frame(c, event.bytes, event.n);
                else if (r >= 0 && event.kind == BROKER_RETURNED)
                        r = remove_peer(c, event.node);
                if (r < 0)
                        return r;
        }
}

/* --- connecting --- */

static void increase_backoff(Relay *c) {
        c->backoff_msec = c->backoff_msec < BACKOFF_MAX_MSEC / 2 ? c->backoff_msec * 2 : BACKOFF_MAX_MSEC;
}

static int report_name_conflict(Relay *c) {
        uint64_t now = now_monotonic();
        char why[BROKER_WHY_SIZE];

        if (c->conflict_usec == 0)
                c->conflict_usec = now;
        c->backoff_msec = BACKOFF_MIN_MSEC;
        if (now < c->conflict_usec + CONFLICT_GRACE_USEC)
                return 0;
        (void) snprintf(why, sizeof(why),
                "another host on the broker is named %.64s. Set a different Name= in " AMQP_CONF,
                c->settings.name);
        return report_no_peers(c, why);
}

static int connect_broker(Relay *c) {
        char why[BROKER_WHY_SIZE] = "";

        int r = broker_connect(&c->settings, &c->broker, why);
        increase_backoff(c);
        c->established = false;
        if (r >= 0)
                return send_hello(c);
        return r == -EADDRINUSE ? report_name_conflict(c) : report_no_peers(c, why);
}

/* A random delay between half of the back-off and all of it. */
static int jittered_backoff(const Relay *c) {
        unsigned random = 0;

        if (getrandom(&random, sizeof(random), 0) < 0)
                random = 0;
        return (int) (c->backoff_msec / 2 + random % (c->backoff_msec / 2 + 1));
}

/* --- the executor --- */

/* Returns 0 if the executor has disconnected. Without a broker, its messages are dropped. */
static int process_executor(Relay *c) {
        ssize_t n = link_read(c->executor, &c->packet);

        if (n <= 0)
                return n == -EINTR ? 1 : (int) n;
        if (c->broker)
                send_frame(c, c->packet.header.node, FRAME_MESSAGE, c->packet.message, (size_t) n);
        return 1;
}

static int relay_loop(Relay *c) {
        for (;;) {
                struct pollfd fds[] = { { .fd = c->executor, .events = POLLIN },
                        { .fd = c->broker ? broker_fd(c->broker) : -1, .events = POLLIN } };

                if (c->broker && !broker_is_ready(c->broker))
                        fds[0].fd = -1;
                int n = poll(fds, ELEMENTSOF(fds),
                        c->broker ? broker_poll_timeout(c->broker) : jittered_backoff(c));
                if (n < 0 && errno != EINTR)
                        return log_error_errno(errno, "poll() failed: %m");
                int r = n > 0 && fds[0].revents ? process_executor(c) : 1;
                if (r <= 0)
                        return r;
                if (c->broker)
                        r = process_broker(c);
                else if (n == 0)
                        r = connect_broker(c);
                if (r < 0)
                        return r;
        }
}

static int run(Relay *c) {
        const char *credentials = getenv("CREDENTIALS_DIRECTORY");
        ConfError e = {};

        c->executor = link_accept("fence-virt-amqp.socket");
        if (c->executor < 0)
                return c->executor;
        int r = settings_read(credentials ? credentials : "", &c->settings, &e);
        if (r < 0) {
                log_error("%s:%u: %s", e.path, e.line, e.message);
                return r;
        }
        c->self = node_number(c->settings.name);
        /* So that the first connection is reported, too. */
        (void) snprintf(c->why, sizeof(c->why), "not connected yet");
        r = notify_executor(c, LINK_SELF, c->self, NULL, 0);
        if (r >= 0)
                r = connect_broker(c);
        if (r >= 0)
                r = relay_loop(c);
        if (c->broker && r == 0)
                send_frame(c, 0, FRAME_LEAVE, NULL, 0);
        c->broker = broker_free(c->broker);
        settings_done(&c->settings);
        return r;
}

int main(int argc, char **argv) {
        static Relay c = { .backoff_msec = BACKOFF_MIN_MSEC };

        if (argc == 3 && strcmp(argv[1], "--check") == 0)
                return settings_check(argv[2]);
        /* Keep the password out of core dumps: librabbitmq and OpenSSL do not wipe their copies. */
        if (prctl(PR_SET_DUMPABLE, 0) < 0 || signal(SIGPIPE, SIG_IGN) == SIG_ERR)
                return EXIT_FAILURE;
        return run(&c) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
