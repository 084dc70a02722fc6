/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "transport-serial.h"
#include "basic/child.h"
#include "basic/log.h"
#include "io.h"
#include "serial-device.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

/* --- cancelling on exit --- */

[[noreturn]] static void wait_for_parent(const CancelOnExit *helper, int parent, int fd) {
        static const int signals[] = { SIGHUP, SIGINT, SIGTERM };
        char unneeded;

        for (size_t i = 0; i < ELEMENTSOF(signals); i++)
                (void) signal(signals[i], SIG_IGN);
        /* The reader of stdout and stderr must not have to wait for the child. */
        child_close_fds(parent, fd);
        if (read(parent, &unneeded, 1) != 1)
                helper->cancel(helper->userdata);
        _exit(0);
}

void cancel_on_exit_setup(CancelOnExit *helper, int fd, void (*cancel)(void *userdata), void *userdata) {
        int pipes[2];

        *helper = (CancelOnExit){ .cancel = cancel, .userdata = userdata, .child = -1, .fd = -1 };
        if (pipe2(pipes, O_CLOEXEC) < 0) {
                log_full_errno(
                        LOG_DEBUG, errno, "Failed to create a pipe for the cancel-on-exit helper: %m");
                return;
        }
        helper->child = fork(); /* not child_fork(): it must outlive the agent */
        if (helper->child == 0) {
                (void) setpgid(0, 0);
                wait_for_parent(helper, pipes[0], fd);
        }
        if (helper->child < 0)
                log_full_errno(LOG_DEBUG, errno, "Failed to fork the cancel-on-exit helper: %m");
        else
                (void) setpgid(helper->child, 0); /* the child does the same: either may be first */
        (void) close(pipes[0]);
        helper->fd = pipes[1];
}

void cancel_on_exit_finish(CancelOnExit *helper, bool needed) {
        if (helper->child < 0 && needed)
                helper->cancel(helper->userdata);
        if (helper->child >= 0 && !needed)
                (void) !write(helper->fd, "", 1);
        helper->fd = safe_close(helper->fd);
        if (helper->child >= 0)
                (void) waitpid(helper->child, NULL, 0);
}

/* --- sessions --- */

/* The line is considered idle after this time without input. */
#define QUIET_USEC (50 * USEC_PER_MSEC)
/* A restarted host has lost the request; a host that is still processing it detects the duplicate frame. */
#define RETRANSMIT_USEC  (2 * USEC_PER_SEC)
#define CONNECT_USEC_MAX (4 * USEC_PER_SEC)
#define REPLUG_USEC_MAX  (5 * USEC_PER_SEC)
#define CANCEL_USEC_MAX  (500 * USEC_PER_MSEC)

enum { N_NULL = 2 };

typedef struct SerialSession {
        int fd;
        uint64_t deadline;
        uint64_t retransmit_usec;
        bool reconnects; /* the host may reconnect after a hangup; never true for a socket */
        bool disconnected; /* the kernel reports that the host side is not connected */
        bool got_reply; /* a reply of any kind has arrived */
        bool synchronising; /* "null" is pending and always fails, so any other reply is stale */
} SerialSession;

/* Waits for the host to reconnect if `error` is a hangup (EIO on a tty) and it can. Otherwise returns `error`. */
static int wait_for_host(SerialSession *s, int error) {
        if ((error != -ECONNRESET && error != -EIO) || !s->reconnects)
                return error;
        s->disconnected = true;
        log_debug("The host side of the line is not connected; waiting");
        while (wait_interval(IO_POLL_USEC, s->deadline)) {
                struct pollfd p = { .fd = s->fd };
                int r = poll_until(&p, 1, now_monotonic());

                if (r < 0)
                        return r;
                if (!(p.revents & POLLHUP)) {
                        s->disconnected = false;
                        return 0;
                }
                /* A virtio port that was unplugged reports POLLHUP too, and for good. */
                if (read(s->fd, &(char){ 0 }, 0) < 0 && errno == ENODEV)
                        return -ENODEV;
        }
        return -ETIMEDOUT;
}

/* Discards input until the line is idle. */
static int drain_input(SerialSession *s) {
        uint8_t buffer[512];
        ssize_t n;

        do {
                do
                        n = io_read_some(
                                s->fd, buffer, sizeof(buffer), deadline_within(s->deadline, QUIET_USEC));
                while (n > 0 && now_monotonic() < s->deadline);
                if (n == -ETIMEDOUT || n > 0)
                        return 0;
                n = wait_for_host(s, (int) n);
        } while (n >= 0);
        return (int) n;
}

int serial_make_frame(const RequestSpec *spec, uint8_t ret[static WIRE_SERIAL_SIZE]) {
        Request request;
        int r = request_build(spec, &request);

        if (r < 0)
                return r;
        request.hash = HASH_NONE;
        request.flags = extension_wants_early_reply(&request) ? EXTENSION_FLAG_EARLY_REPLY : 0;
        return wire_encode_serial(&request, ret);
}

static void feed_byte(const SerialSession *s, SerialReader *reader, uint8_t byte) {
        ReplyParser *rp = reader->parser;

        serial_reader_feed(reader, byte);
        if (!s->synchronising || reply_parser_want(rp) > 0 ||
                (rp->state == PARSER_COMPLETE && rp->verdict == VERDICT_FAILED))
                return;
        reply_parser_restart(rp);
        serial_reader_start(reader, rp);
}

/* Returns -ETIMEDOUT when it is time to retransmit. */
static int read_reply(SerialSession *s, SerialReader *reader) {
        uint64_t until = deadline_within(s->deadline, s->retransmit_usec);

        while (reply_parser_want(reader->parser) > 0) {
                uint8_t buffer[512];
                ssize_t n = io_read_some(s->fd, buffer, sizeof(buffer), until);

                if (n < 0)
                        return (int) n;
                for (ssize_t i = 0; i < n; i++)
                        feed_byte(s, reader, buffer[i]);
                if (reader->parser->state != PARSER_CODE) /* a list is arriving */
                        until = deadline_within(s->deadline, s->retransmit_usec);
        }
        s->got_reply = true;
        return 0;
}

/* Sends a request and reads the reply. Retransmits after a reconnect or a timeout. */
static int exchange_request(SerialSession *s, const RequestSpec *spec, ReplyParser *ret) {
        uint8_t frame[WIRE_SERIAL_SIZE];
        SerialReader reader;
        int r = serial_make_frame(spec, frame);

        if (r < 0)
                return r;
        serial_reader_start(&reader, ret);
        for (;;) {
                r = io_write(s->fd, frame, sizeof(frame), s->deadline);
                if (r >= 0)
                        r = read_reply(s, &reader);
                if (r >= 0)
                        return 0;
                r = wait_for_host(s, r);
                if (r < 0 && (r != -ETIMEDOUT || now_monotonic() >= s->deadline))
                        return r;
                if (ret->state != PARSER_CODE) { /* discard a partial list */
                        reply_parser_restart(ret);
                        serial_reader_start(&reader, ret);
                }
                log_debug("Retransmitting: %s", action_to_string(spec->action));
        }
}

/* Uses a new sequence number each time, because fence_virtd ignores a request that it has just answered. */
static int send_null(SerialSession *s, const RequestSpec *spec, ExtensionKind kind) {
        const Extension extension = spec->seqno ? request_refer(spec, kind) : (Extension){};
        const RequestSpec null = { .options = spec->options,
                .action = ACTION_NULL,
                .extension = extension.kind != EXTENSION_NONE ? &extension : NULL };
        ReplyParser parser;
        int r;

        reply_parser_start(&parser, ACTION_NULL);
        s->synchronising = true;
        r = exchange_request(s, &null, &parser);
        s->synchronising = false;
        return r;
}

/* Flushes stale replies. Replies carry no request ID, and a host that was stuck may still answer an earlier agent.
 * Hosts reply in order and "null" fails at once, so it serves as a barrier. It is sent twice because the first failure
 * may itself be stale, and one at a time because a new request may supersede a pending one. The parts of a report follow
 * each other without a pause, since a stale reply costs only that report. */
static int synchronise(SerialSession *s, const RequestSpec *spec, ExtensionKind announcement) {
        int r = spec->extension && spec->extension->part > 0 ? 0 : drain_input(s);

        for (unsigned i = 0; i < N_NULL && r >= 0 && action_has_target(spec->action); i++) {
                r = send_null(s, spec, announcement);
                if (r >= 0)
                        r = drain_input(s);
        }
        return r;
}

static void fail_session(const SerialSession *s, const RequestSpec *spec, int error, ReplyParser *ret) {
        if (error == -ETIMEDOUT && s->reconnects && (s->disconnected || !s->got_reply))
                reply_parser_fail(ret, VERDICT_NO_REPLY,
                        "No %s on %s. On the host, check that fence-virt-listen@serial.socket is running "
                        "and that the domain XML connects the port to it",
                        s->disconnected ? "host connected" : "reply", spec->options->device);
        else if (error == -ETIMEDOUT)
                reply_parser_fail(ret, VERDICT_NO_REPLY, "No answer from the host in time");
        else if (error == -ECONNRESET)
                reply_parser_fail(ret, VERDICT_NO_REPLY, "The host closed the connection");
        else
                reply_parser_fail(
                        ret, VERDICT_NO_REPLY, "Lost the connection to the host: %s", strerror(-error));
}

uint64_t serial_cancel_usec(uint64_t deadline) {
        return min_usec(usec_until(deadline) / 8, CANCEL_USEC_MAX);
}

/* Any null cancels a request that holds the line, and the extension one that is pending. The reply confirms delivery, and
 * must not be left for the next agent. */
void serial_cancel(void *cancellation) {
        _cleanup_(serial_device_close) SerialDevice d = { .fd = -1 };
        const Cancellation *c = cancellation;
        SerialSession s = {
                .fd = c->fd, .deadline = now_monotonic() + c->limit_usec, .retransmit_usec = c->limit_usec
        };

        if (c->fd < 0) {
                /* If this fails, the host cancels the request when it misses the polls. */
                if (serial_device_open(c->spec->options, s.deadline, &d) < 0)
                        return;
                s.fd = d.fd;
        }
        (void) send_null(&s, c->spec, EXTENSION_CANCEL);
}

/* The host cannot see the agent exit. Unless cancelled, it could act long after the agent has reported failure. */
static int exchange_or_cancel(SerialSession *s, const RequestSpec *spec, ReplyParser *ret) {
        Cancellation cancellation = { spec, s->fd, serial_cancel_usec(s->deadline) };
        CancelOnExit helper;
        int r;

        s->deadline -= cancellation.limit_usec;
        cancel_on_exit_setup(&helper, s->fd, serial_cancel, &cancellation);
        r = exchange_request(s, spec, ret);
        cancel_on_exit_finish(&helper, r < 0);
        return r;
}

/* The distribution's agent would take a part of a late list for its next reply. */
static bool needs_cancel(Action action) {
        return action_changes_power(action) || action == ACTION_LIST;
}

static void run_session(SerialSession *s, const RequestSpec *spec, ReplyParser *ret) {
        RetryClass retry = RETRY_DISCONNECTED;
        int r = synchronise(s, spec, ret->may_be_pending ? EXTENSION_ANNOUNCE_POLLS : EXTENSION_ANNOUNCE);

        if (r >= 0) {
                retry = RETRY_IN_DOUBT; /* fence_virtd would not detect a duplicate */
                r = needs_cancel(spec->action) ? exchange_or_cancel(s, spec, ret)
                                               : exchange_request(s, spec, ret);
        }
        if (r < 0)
                fail_session(s, spec, r, ret);
        if (r < 0 && (!s->reconnects || r == -ENODEV))
                ret->retry = retry;
}

void serial_session(int fd, const RequestSpec *spec, uint64_t retransmit_usec, ReplyParser *ret) {
        SerialSession s = {
                .fd = fd, .deadline = spec->deadline, .retransmit_usec = retransmit_usec, .reconnects = true
        };

        run_session(&s, spec, ret);
}

/* The host repairs a disconnected port by unplugging it and plugging in another. */
static void wait_for_new_port(const RequestSpec *spec) {
        uint64_t until = deadline_within(spec->deadline, REPLUG_USEC_MAX);
        _cleanup_(serial_device_close) SerialDevice d = { .fd = -1 };

        while (serial_device_open(spec->options, until, &d) < 0 && wait_interval(IO_POLL_USEC, until))
                log_debug("%s was unplugged; waiting", spec->options->device);
}

void device_request(const RequestSpec *spec, ReplyParser *ret) {
        _cleanup_(serial_device_close) SerialDevice d = { .fd = -1 };
        int r = serial_device_open(spec->options, spec->deadline, &d);

        if (r == -EBUSY)
                reply_parser_fail(ret, VERDICT_NO_REPLY,
                        "Cannot open serial device %s: device is busy (in use by another program)",
                        spec->options->device);
        else if (r < 0)
                reply_parser_fail(ret, VERDICT_NO_REPLY, "Cannot open serial device %s: %s",
                        spec->options->device, strerror(-r));
        else
                serial_session(d.fd, spec, RETRANSMIT_USEC, ret);
        serial_device_close(&d);
        if (ret->retry != RETRY_NEVER)
                wait_for_new_port(spec);
}

bool device_answers(const RequestSpec *spec) {
        _cleanup_(serial_device_close) SerialDevice d = { .fd = -1 };
        SerialSession s = {
                .deadline = spec->deadline, .retransmit_usec = RETRANSMIT_USEC, .reconnects = true
        };
        int r;

        if (serial_device_open(spec->options, spec->deadline, &d) < 0)
                return false;
        s.fd = d.fd;
        r = send_null(&s, spec, EXTENSION_NONE);
        if (r < 0 && d.is_tty)
                (void) tcsetattr(d.fd, TCSANOW, &d.before);
        return r >= 0;
}

void channel_request(const RequestSpec *spec, ReplyParser *ret) {
        const Options *o = spec->options;
        SocketAddress addresses[ENDPOINTS_MAX];
        _cleanup_close_ int fd =
                endpoint_resolve(o->channel_address, (uint16_t) o->port, spec->deadline, addresses);
        SerialSession s;

        if (fd > 0)
                fd = endpoint_connect(addresses, deadline_within(spec->deadline, CONNECT_USEC_MAX));
        if (fd < 0) {
                reply_parser_fail(ret, VERDICT_NO_REPLY, "Failed to connect to %s:%u: %s",
                        o->channel_address, o->port, strerror(-fd));
                ret->retry = retry_class_from_errno(fd);
                return;
        }
        s = (SerialSession){ .fd = fd, .deadline = spec->deadline, .retransmit_usec = RETRANSMIT_USEC };
        run_session(&s, spec, ret);
}
