/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Relays opaque messages between the executors of a site (link-protocol.h) through an AMQP broker. It holds no key.
 *
 * One process serves one executor. If the broker is lost, it reports that all hosts have left, and reconnects. */

#include "basic/hash.h"
#include "basic/log.h"
#include "basic/names.h"
#include "broker.h"
#include "ipc/link-relay.h"
#include "peers.h"

#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <systemd/sd-daemon.h>

/* Reconnect back-off. It is randomized, because all hosts lose the broker at the same moment. */
enum { BACKOFF_MIN_MSEC = 500, BACKOFF_MAX_MSEC = 4000 };
/* How long the broker may take to notice that our previous connection was lost. */
#define CONFLICT_GRACE_USEC (20 * USEC_PER_SEC)

typedef struct Relay {
        int executor;
        Settings settings;
        Broker *broker;
        bool established; /* the broker has accepted a message */
        bool is_blocked; /* it has confirmed none since, and keeps our old connection until it reads again */
        uint32_t self;
        uint64_t incarnation; /* see FrameHeader */
        Peers peers;
        int connect_error; /* an errno, or 0 if the last attempt has succeeded */
        unsigned backoff_msec;
        uint64_t conflict_usec; /* since when our name is in use; 0: it is not */
        uint64_t watchdog_usec; /* for link_poll() */
        char why[BROKER_WHY_SIZE]; /* the last logged connection error */
        LinkPacket packet;
} Relay;

/* After an error the executor has missed an event and must reconnect. */
static int notify_executor(const Relay *relay, LinkKind kind, uint32_t node, const void *message, size_t n) {
        int r = link_send(relay->executor, kind, node, message, n);

        return r < 0 ? log_error_errno(r, "Cannot send to the executor: %m") : 0;
}

/* --- the broker --- */

/* node: 0 for all. A lost connection is detected by the next read. */
static void send_frame(const Relay *relay, uint32_t node, FrameType kind, const void *message, size_t n) {
        const FrameHeader frame_header = {
                .kind = kind, .node = relay->self, .incarnation = relay->incarnation
        };
        uint8_t frame[FRAME_HEADER_SIZE + LINK_MESSAGE_MAX];

        frame_header_write(&frame_header, frame);
        if (n > 0)
                memcpy(frame + FRAME_HEADER_SIZE, message, n);
        (void) broker_send(relay->broker, node, frame, FRAME_HEADER_SIZE + n);
}

static int send_hello(Relay *relay) {
        if (getentropy(&relay->incarnation, sizeof(relay->incarnation)) < 0)
                return log_error_errno(errno, "Cannot get random bytes: %m");
        send_frame(relay, 0, FRAME_HELLO, NULL, 0);
        return 0;
}

static int add_peer(Relay *relay, const FrameHeader *header) {
        return peers_add(&relay->peers, header->node, header->incarnation)
                       ? notify_executor(relay, LINK_JOINED, header->node, NULL, 0)
                       : 0;
}

static int remove_peer(Relay *relay, uint32_t node) {
        return peers_remove(&relay->peers, node) ? notify_executor(relay, LINK_LEFT, node, NULL, 0) : 0;
}

static int process_frame(Relay *relay, const uint8_t *bytes, size_t size) {
        FrameHeader header;
        int r;

        if (frame_header_read(bytes, size, &header) < 0 || header.node == relay->self)
                return 0;
        switch (header.kind) {
        case FRAME_HELLO:
                r = add_peer(relay, &header);
                send_frame(relay, header.node, FRAME_HELLO_REPLY, NULL, 0);
                return r;
        case FRAME_HELLO_REPLY:
                return add_peer(relay, &header);
        case FRAME_LEAVE:
                if (!peers_contains(&relay->peers, header.node, header.incarnation))
                        return 0;
                r = notify_executor(relay, LINK_LEAVING, header.node, NULL, 0);
                return r < 0 ? r : remove_peer(relay, header.node);
        case FRAME_MESSAGE:
                if (!peers_contains(
                            &relay->peers, header.node, header.incarnation)) /* we had considered it lost */
                        return send_hello(relay);
                return size - FRAME_HEADER_SIZE > LINK_MESSAGE_MAX
                               ? 0
                               : notify_executor(relay, LINK_MESSAGE, header.node, bytes + FRAME_HEADER_SIZE,
                                         size - FRAME_HEADER_SIZE);
        default:
                return 0;
        }
}

/* Reports that no peer is reachable. why: "" if connected, but no peer has been discovered yet. */
static int report_no_peers(Relay *relay, const char *why) {
        if (streq(why, relay->why))
                return 0;
        if (why[0])
                log_warning("Guests on other hosts cannot be fenced: %s.", why);
        COPY_STRING(relay->why, why);
        relay->peers.n = 0;
        return notify_executor(relay, LINK_LEFT, 0, why, strlen(why));
}

/* A broker with a resource alarm accepts connections but no messages, so wait for its first event. */
static int mark_established(Relay *relay) {
        if (relay->established)
                return 0;
        relay->established = true;
        relay->is_blocked = false;
        relay->conflict_usec = 0;
        relay->backoff_msec = BACKOFF_MIN_MSEC;
        log_info("Connected to %s as %s, node %u.", relay->settings.url, relay->settings.name, relay->self);
        int r = report_no_peers(relay, "");
        if (r < 0 || !broker_is_local(relay->broker))
                return r;
        return notify_executor(relay, LINK_BROKER_IS_LOCAL, 0, NULL, 0);
}

/* Processes all pending events. */
static int process_broker(Relay *relay) {
        char why[BROKER_WHY_SIZE] = "";
        BrokerEvent event;

        for (;;) {
                int r = broker_read(relay->broker, &event, why);
                if (r < 0) {
                        relay->is_blocked = relay->is_blocked || r == -ETIMEDOUT;
                        relay->broker = broker_free(relay->broker);
                        return report_no_peers(relay, why);
                }
                if (event.kind == BROKER_IDLE)
                        return 0;
                r = mark_established(relay);
                if (r < 0)
                        return r;
                if (event.kind == BROKER_MESSAGE)
                        r = process_frame(relay, event.bytes, event.n);
                else if (event.kind == BROKER_RETURNED)
                        r = remove_peer(relay, event.node);
                if (r < 0)
                        return r;
        }
}

/* --- connecting --- */

static void increase_backoff(Relay *relay) {
        relay->backoff_msec =
                relay->backoff_msec < BACKOFF_MAX_MSEC / 2 ? relay->backoff_msec * 2 : BACKOFF_MAX_MSEC;
}

static int report_name_conflict(Relay *relay) {
        uint64_t now = now_monotonic();
        char why[BROKER_WHY_SIZE];

        if (relay->conflict_usec == 0)
                relay->conflict_usec = now;
        relay->backoff_msec = BACKOFF_MIN_MSEC;
        if (relay->is_blocked || now < relay->conflict_usec + CONFLICT_GRACE_USEC)
                return 0;
        (void) snprintf(why, sizeof(why),
                "another host on the broker is named %.64s. Set a different Name= in " AMQP_CONF,
                relay->settings.name);
        return report_no_peers(relay, why);
}

/* fence-virtctl status chooses the cure by it. */
static void set_connect_error(Relay *relay, int error) {
        relay->connect_error = error;
        (void) sd_notifyf(false, "ERRNO=%d", error);
}

static int connect_broker(Relay *relay) {
        char why[BROKER_WHY_SIZE] = "";

        /* Without a name server, the attempt can take minutes. The status must not blame the peers meanwhile. */
        if (relay->connect_error == 0)
                set_connect_error(relay, EHOSTUNREACH);
        int r = broker_connect(&relay->settings, &relay->broker, why);
        set_connect_error(relay, -r);
        increase_backoff(relay);
        relay->established = false;
        if (r >= 0)
                return send_hello(relay);
        return r == -EADDRINUSE ? report_name_conflict(relay) : report_no_peers(relay, why);
}

/* A random delay between half of the back-off and all of it. */
static int jittered_backoff(const Relay *relay) {
        unsigned random = 0;

        if (getentropy(&random, sizeof(random)) < 0)
                random = 0;
        return (int) (relay->backoff_msec / 2 + random % (relay->backoff_msec / 2 + 1));
}

/* --- the executor --- */

/* Returns 0 if the executor has disconnected. Without a broker, its messages are dropped. */
static int process_executor(Relay *relay) {
        ssize_t n = link_read(relay->executor, &relay->packet);

        if (n <= 0)
                return n == -EINTR ? 1 : (int) n;
        if (relay->broker)
                send_frame(
                        relay, relay->packet.header.node, FRAME_MESSAGE, relay->packet.message, (size_t) n);
        return 1;
}

static int relay_loop(Relay *relay) {
        int r = notify_executor(relay, LINK_SELF, relay->self, NULL, 0);

        if (r < 0)
                return r;
        for (r = connect_broker(relay); r >= 0;) {
                struct pollfd fds[] = { { .fd = relay->executor, .events = POLLIN },
                        { .fd = relay->broker ? broker_fd(relay->broker) : -1, .events = POLLIN } };

                if (relay->broker && !broker_is_ready(relay->broker))
                        fds[0].fd = -1;
                int msec = relay->broker ? broker_poll_timeout(relay->broker) : jittered_backoff(relay);
                int n = link_poll(fds, ELEMENTSOF(fds), now_monotonic() + (uint64_t) msec * USEC_PER_MSEC,
                        &relay->watchdog_usec);
                if (n < 0)
                        return log_error_errno(n, "poll() failed: %m");
                if (relay->broker) /* first, see broker_send() */
                        r = process_broker(relay);
                else if (n == 0)
                        r = connect_broker(relay);
                if (r < 0)
                        return r;
                r = n > 0 && fds[0].revents ? process_executor(relay) : 1;
                if (r <= 0)
                        return r;
        }
        return r;
}

static int run(Relay *relay) {
        const char *credentials = getenv("CREDENTIALS_DIRECTORY");
        ConfError e = {};

        relay->executor = link_accept("fence-virt-amqp.socket");
        if (relay->executor < 0)
                return relay->executor;
        int r = settings_read(credentials ? credentials : "", &relay->settings, &e);
        if (r < 0) {
                log_error("%s:%u: %s", e.path, e.line, e.message);
                return r;
        }
        relay->self = node_number(relay->settings.name);
        /* So that the first connection is reported, too. */
        COPY_STRING(relay->why, "not connected yet");
        r = relay_loop(relay);
        if (relay->broker && r == 0)
                send_frame(relay, 0, FRAME_LEAVE, NULL, 0);
        relay->broker = broker_free(relay->broker);
        settings_done(&relay->settings);
        return r;
}

int main(int argc, char **argv) {
        static Relay relay = { .backoff_msec = BACKOFF_MIN_MSEC };

        log_parse_environment();
        if (argc == 3 && streq(argv[1], "--check"))
                return settings_check(argv[2]);
        /* Keep the password out of core dumps: librabbitmq and OpenSSL do not wipe their copies. */
        if (prctl(PR_SET_DUMPABLE, 0) < 0 || signal(SIGPIPE, SIG_IGN) == SIG_ERR)
                return EXIT_FAILURE;
        return run(&relay) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
