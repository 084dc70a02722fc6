/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "transport-stream.h"
#include "basic/log.h"
#include "io.h"

/* Long enough for three SYNs: the kernel retransmits after 1 s and 3 s. */
#define CONNECT_USEC_MAX (3200 * USEC_PER_MSEC)

int stream_start(const RequestSpec *spec, GuestHandshake *ret) {
        uint8_t random[WIRE_FX2_RANDOM_SIZE];
        int r = random_bytes(random, sizeof(random));

        if (r < 0)
                return r;
        handshake_start(ret, spec->key, spec->options->auth, random);
        return 0;
}

bool stream_derive_keys(const RequestSpec *spec, ReplyParser *rp) {
        int r = auth_key_derive(spec->key);

        if (r < 0)
                reply_parser_fail(rp, VERDICT_FAILED, "Cannot use the key: %s", auth_key_error_hint(r));
        return r >= 0;
}

static int make_packet(const RequestSpec *spec, WireKind kind, uint8_t ret[static WIRE_PACKET_SIZE]) {
        Request request;
        int r = request_build(spec, &request);

        if (r < 0)
                return r;
        return request_build_packet(spec, &request, kind, ret);
}

static void fail_no_reply(ReplyParser *rp, int error) {
        const char *none = rp->state == PARSER_CODE ? "without a reply" : "before its reply was complete";

        if (error == -ETIMEDOUT)
                reply_parser_fail(
                        rp, VERDICT_NO_REPLY, "The host accepted the request, but did not reply in time");
        else if (error == -ECONNRESET)
                reply_parser_fail(
                        rp, VERDICT_NO_REPLY, "The host accepted the request, but disconnected %s", none);
        else
                reply_parser_fail(rp, VERDICT_NO_REPLY,
                        "Lost the connection while waiting for the host's reply: %s", strerror(-error));
}

static int read_reply(int fd, uint64_t deadline, ReplyParser *ret) {
        uint8_t buffer[128 * WIRE_RECORD_SIZE];
        size_t have = 0, used = 0, want;

        while ((want = reply_parser_want(ret)) > 0) {
                ssize_t n;

                if (have - used >= want) {
                        reply_parser_feed(ret, buffer + used);
                        used += want;
                        continue;
                }
                memmove(buffer, buffer + used, have - used);
                have -= used;
                used = 0;
                n = io_read_some(fd, buffer + have, sizeof(buffer) - have, deadline);
                if (n < 0)
                        return (int) n;
                have += (size_t) n;
        }
        return 0;
}

void stream_finish(int fd, const RequestSpec *spec, const GuestHandshake *handshake, ReplyParser *ret) {
        int r;

        log_debug(handshake->fx2 ? "Host authenticated (FX2: the reply is authenticated too)"
                                 : "Host authenticated (v1: a man in the middle can forge the reply)");
        if (handshake->fx2)
                reply_parser_expect_tag(ret, handshake->key, &handshake->transcript);
        r = io_write(fd, handshake->response, sizeof(handshake->response), spec->deadline);
        if (r >= 0)
                r = read_reply(fd, spec->deadline, ret);
        if (r < 0) {
                fail_no_reply(ret, r);
                ret->retry = handshake->fx2 ? RETRY_DISCONNECTED : RETRY_IN_DOUBT;
        }
}

void stream_session_unsigned(int fd, const RequestSpec *spec, ReplyParser *ret) {
        uint8_t packet[WIRE_PACKET_SIZE];
        int r = make_packet(spec, WIRE_UNSIGNED, packet);

        if (r < 0) {
                reply_parser_fail(ret, VERDICT_FAILED, "Failed to build the request: %s", strerror(-r));
                return;
        }
        r = io_write(fd, packet, sizeof(packet), spec->deadline);
        if (r >= 0)
                r = read_reply(fd, spec->deadline, ret);
        if (r == -ECONNRESET || r == -EPIPE)
                reply_parser_fail(ret, VERDICT_NO_REPLY,
                        "The host disconnected without a reply: this guest's CID is unknown, or a key is "
                        "required and %s does not exist",
                        spec->options->key_file);
        else if (r < 0)
                fail_no_reply(ret, r);
        /* Only fence-virt listens on VSOCK_PORT_UNSIGNED, and it detects duplicates. */
        if (r < 0)
                ret->retry = vsock_port(spec->options, false) == VSOCK_PORT_UNSIGNED ? RETRY_DISCONNECTED
                                                                                     : RETRY_IN_DOUBT;
}

static void fail_handshake(ReplyParser *rp, int error) {
        if (error == -ETIMEDOUT)
                reply_parser_fail(rp, VERDICT_FAILED, "Timed out waiting for response");
        else if (error == -ECONNRESET || error == -EPIPE)
                reply_parser_fail(rp, VERDICT_FAILED,
                        "The host disconnected during authentication: wrong key, hash not accepted, or duplicate request");
        else
                reply_parser_fail(
                        rp, VERDICT_FAILED, "Lost the connection to the host: %s", strerror(-error));
        rp->retry = RETRY_DISCONNECTED; /* hosts do not act before the guest has authenticated */
}

void stream_session(int fd, const RequestSpec *spec, ReplyParser *ret) {
        uint8_t hello[WIRE_PACKET_SIZE + WIRE_CHALLENGE_SIZE], proof[HANDSHAKE_PROOF_SIZE];
        int r = make_packet(spec, WIRE_STREAM, hello);
        SentPackets sent = {};
        GuestHandshake handshake;

        if (r >= 0)
                r = stream_start(spec, &handshake);
        if (r < 0) {
                reply_parser_fail(ret, VERDICT_FAILED, "Failed to build the request: %s", strerror(-r));
                return;
        }
        sent_add(&sent, hello);
        memcpy(hello + WIRE_PACKET_SIZE, handshake.challenge, sizeof(handshake.challenge));
        r = io_write(fd, hello, sizeof(hello), spec->deadline);
        if (!stream_derive_keys(spec, ret))
                return;
        if (r >= 0)
                r = io_read(fd, proof, sizeof(proof), spec->deadline);
        if (r < 0) {
                fail_handshake(ret, r);
                return;
        }
        if (!handshake_prove(&handshake, &sent, proof)) {
                reply_parser_fail(
                        ret, VERDICT_FAILED, "Invalid response to challenge: %s", handshake.reason);
                return;
        }
        stream_finish(fd, spec, &handshake, ret);
}

/* Tries the addresses in order, giving each an equal share of the remaining time. A refusal at any of them shows that the host is up. */
static int connect_any(const SocketAddress *addresses, int n, uint64_t deadline) {
        bool was_refused = false;
        int r = -EHOSTUNREACH;

        for (int i = 0; i < n; i++) {
                uint64_t share = usec_until(deadline) / (uint64_t) (n - i);

                r = endpoint_connect(addresses + i, now_monotonic() + min_usec(share, CONNECT_USEC_MAX));
                if (r >= 0)
                        return r;
                log_debug("Address %d of %d: %s", i + 1, n, strerror(-r));
                was_refused = was_refused || r == -ECONNREFUSED;
        }
        return was_refused ? -ECONNREFUSED : r;
}

void tcp_request(const RequestSpec *spec, ReplyParser *ret) {
        const Options *o = spec->options;
        SocketAddress addresses[ENDPOINTS_MAX];
        _cleanup_close_ int fd = -1;
        int n = endpoint_resolve(o->host, (uint16_t) o->port, spec->deadline, addresses);

        if (n < 0) {
                reply_parser_fail(ret, VERDICT_FAILED, "Unable to find the address of host %s: %s", o->host,
                        n == -ENOENT   ? "no such name"
                        : n == -EAGAIN ? "no name server answers"
                                       : strerror(-n));
                return;
        }
        fd = connect_any(addresses, n, spec->deadline);
        if (fd < 0) {
                bool colon = strchr(o->host, ':');

                reply_parser_fail(ret, VERDICT_FAILED, "Unable to connect to fence_virtd host %s%s%s:%u: %s",
                        colon ? "[" : "", o->host, colon ? "]" : "", o->port, strerror(-fd));
                ret->retry = retry_class_from_errno(fd);
                if (ret->retry == RETRY_UNREACHABLE && fd != -ECONNREFUSED && fd != -ECONNRESET)
                        ret->retry = RETRY_ABSENT;
                return;
        }
        stream_session(fd, spec, ret);
}

unsigned vsock_port(const Options *o, bool has_key) {
        return has_key || o->port != WIRE_PORT ? o->port : VSOCK_PORT_UNSIGNED;
}

void vsock_request(const RequestSpec *spec, ReplyParser *ret) {
        const Options *o = spec->options;
        unsigned port = vsock_port(o, spec->key);
        SocketAddress address = endpoint_vsock(o->cid, port);
        _cleanup_close_ int fd = connect_any(&address, 1, spec->deadline);

        if (fd >= 0) {
                (spec->key ? stream_session : stream_session_unsigned)(fd, spec, ret);
                return;
        }
        if (spec->key)
                reply_parser_fail(ret, VERDICT_FAILED,
                        "Unable to connect to fence_virtd at CID %u port %u: %s", o->cid, port,
                        strerror(-fd));
        else
                reply_parser_fail(ret, VERDICT_FAILED,
                        "Failed to connect to host vsock port %u: %s. Start fence-virt-listen@vsock.socket there; "
                        "if that has port %d only, update it, or copy its key to %s",
                        port, strerror(-fd), WIRE_PORT, o->key_file);
        ret->retry = retry_class_from_errno(fd);
}
