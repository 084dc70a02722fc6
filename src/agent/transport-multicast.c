/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "transport-multicast.h"
#include "callback.h"
#include "datagram.h"
#include "io.h"
#include "log.h"
#include "transport-stream.h"

#include <arpa/inet.h>
#include <string.h>

#define GROUP_V4 "225.0.0.12"
#define GROUP_V6 "ff05::3:1"

/* The host that runs the domain calls back at once; other hosts delay their callback by this time. */
#define REPLY_DELAY_USEC USEC_PER_SEC
/* How long to keep trying other hosts when one that lacks the domain has replied. */
#define OTHERS_USEC (10 * USEC_PER_SEC)
/* A host looks up the domain and calls back for each address, so the secondary ones are used only if no host has authenticated by then. */
#define SECONDARY_DELAY_USEC (20 * USEC_PER_MSEC)

static void group_address(const Options *o, Address *ret) {
        /* parse_group() has checked o->group. */
        const char *text = o->group ? o->group : o->family == AF_INET6 ? GROUP_V6 : GROUP_V4;
        Address a = {};

        if (strchr(text, ':')) {
                a.v6 = (struct sockaddr_in6){ .sin6_family = AF_INET6,
                        .sin6_port = htons((uint16_t) o->port) };
                (void) inet_pton(AF_INET6, text, &a.v6.sin6_addr);
        } else {
                a.v4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t) o->port) };
                (void) inet_pton(AF_INET, text, &a.v4.sin_addr);
        }
        *ret = a;
}

/* Waits while another agent uses the port. The guest's firewall may block any other port. */
static int listen_when_free(Callbacks *c, const RequestSpec *spec, int family) {
        int r;

        while ((r = callbacks_listen(c, family, (uint16_t) spec->options->port)) == -EADDRINUSE &&
                io_pause(spec->deadline))
                log_debug("Port %u was in use; trying again", spec->options->port);
        return r;
}

static void fail_unanswered(const Callbacks *c, int send_error, ReplyParser *ret) {
        if (send_error < 0)
                reply_parser_fail(
                        ret, VERDICT_FAILED, "Could not send the request: %s", strerror(-send_error));
        else if (c->n_refused > 0)
                reply_parser_fail(ret, VERDICT_FAILED,
                        "Timed out waiting for response (%u called back; the last: %s)", c->n_refused,
                        c->reason);
        else
                reply_parser_fail(ret, VERDICT_FAILED, "Timed out waiting for response");
}

/* Retransmits until a host has authenticated, then reads its reply. Returns false, with the error in *ret, if none
 * did. */
static bool wait_for_host(const RequestSpec *spec, const Request *request, const Address *group, Sent *sent,
        ReplyParser *ret) {
        _cleanup_(callbacks_done) Callbacks callbacks;
        _cleanup_close_ int fd = -1;
        Handshake client;
        int r;

        callbacks_init(&callbacks);
        r = listen_when_free(&callbacks, spec, group->any.sa_family);
        if (r < 0) {
                reply_parser_fail(ret, VERDICT_NO_REPLY, "Failed to listen: %s", strerror(-r));
                return false;
        }
        do {
                uint64_t now = now_monotonic(),
                         until = min_usec(spec->deadline,
                                 now + spec->options->retransmit_tenths * (USEC_PER_SEC / 10));

                r = datagram_send_all(spec, request, group, SOURCES_PRIMARY, sent);
                if (!stream_derive_keys(spec, ret))
                        return false;
                bool answered = callbacks_wait(
                        &callbacks, spec, sent, min_usec(until, now + SECONDARY_DELAY_USEC), &fd, &client);
                if (!answered) {
                        if (datagram_send_all(spec, request, group, SOURCES_SECONDARY, sent) >= 0)
                                r = 0;
                        answered = callbacks_wait(&callbacks, spec, sent, until, &fd, &client);
                }
                if (answered) {
                        stream_finish(fd, spec, &client, ret);
                        return true;
                }
        } while (now_monotonic() < spec->deadline);
        fail_unanswered(&callbacks, r, ret);
        return false;
}

/* After a delayed failure, the domain may still be running on a host that is restarting its services. */
static bool may_be_elsewhere(const RequestSpec *spec, const ReplyParser *a, uint64_t began) {
        uint64_t now = now_monotonic();

        return action_changes_power(spec->action) && a->state == PARSER_COMPLETE &&
               a->verdict == VERDICT_FAILED && now >= began + REPLY_DELAY_USEC && now < began + OTHERS_USEC;
}

void multicast_request(const RequestSpec *spec, ReplyParser *ret) {
        uint64_t began = now_monotonic();
        ReplyParser refused = {};
        Sent sent = {};
        Request request;
        Address group;
        int r;

        group_address(spec->options, &group);
        r = request_build(spec, &request);
        if (r < 0) {
                reply_parser_fail(ret, VERDICT_FAILED, "Failed to build the request: %s", strerror(-r));
                return;
        }
        while (wait_for_host(spec, &request, &group, &sent, ret) && may_be_elsewhere(spec, ret, began)) {
                if (refused.state != PARSER_COMPLETE)
                        log_info(
                                "The host that replied does not have %s or failed to act on it. Trying other hosts",
                                spec->options->target);
                refused = *ret;
                reply_parser_start(ret, spec->action);
                (void) io_pause(spec->deadline); /* the same host may answer again, at once */
        }
        if (refused.state == PARSER_COMPLETE && ret->state != PARSER_COMPLETE &&
                ret->verdict == VERDICT_FAILED)
                *ret = refused;
}
