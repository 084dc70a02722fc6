/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "serial-poll.h"
#include "basic/log.h"
#include "io.h"
#include "serial-device.h"
#include "transport-serial.h"

/* The pause between polls is a fraction of the time that the request has taken so far. It is longer if polls are slow,
 * as when many agents compete for the device. */
#define PAUSE_USEC_MIN         (20 * USEC_PER_MSEC)
#define PAUSE_USEC_MAX         (500 * USEC_PER_MSEC)
#define CROWDED_PAUSE_USEC_MAX (2 * USEC_PER_SEC)
enum { PAUSE_FRACTION = 16, CROWDED_FACTOR = 2 };

#define POLL_REPLY_USEC (2 * USEC_PER_SEC)
/* One lost poll proves nothing. After that, the host may be another one, which does not know polls. */
enum { UNANSWERED_MAX = 2 };

/* Skips anything but the reply to this poll. */
static int read_poll_reply(int fd, const uint8_t seqno[static 4], uint64_t deadline, uint8_t *ret) {
        uint8_t window[EXTENSION_POLL_REPLY_SIZE] = {};

        do {
                memmove(window, window + 1, sizeof(window) - 1);
                int r = io_read(fd, window + sizeof(window) - 1, 1, deadline);
                if (r < 0)
                        return r;
                if (extension_decode_poll_reply(window, seqno, ret))
                        return 0;
        } while (now_monotonic() < deadline);
        return -ETIMEDOUT;
}

/* Returns the host's code, or a negative errno if it does not answer. */
static int poll_host(const RequestSpec *spec, uint64_t deadline) {
        _cleanup_(serial_device_close) SerialDevice d = { .fd = -1 };
        const Extension poll = request_refer(spec, EXTENSION_POLL);
        uint8_t seqno[4], frame[WIRE_SERIAL_SIZE], code = REPLY_UNKNOWN_REQUEST;
        const RequestSpec null = {
                .options = spec->options, .action = ACTION_NULL, .seqno = seqno, .extension = &poll
        };

        /* The host replaces a port that it has lost, so a missing device may come back. */
        if (serial_device_open(spec->options, deadline, &d) < 0)
                return REPLY_PENDING;
        uint64_t until = deadline_within(deadline, POLL_REPLY_USEC);
        if (request_make_seqno(seqno) < 0 || serial_make_frame(&null, frame) < 0 ||
                io_write(d.fd, frame, sizeof(frame), until) < 0 ||
                read_poll_reply(d.fd, seqno, until, &code) < 0)
                return -EIO;
        return code;
}

static uint64_t pause_usec(uint64_t request_usec, uint64_t poll_usec) {
        uint64_t usual = min_usec(request_usec / PAUSE_FRACTION, PAUSE_USEC_MAX),
                 crowded = min_usec(poll_usec * CROWDED_FACTOR, CROWDED_PAUSE_USEC_MAX);
        uint64_t longer = usual > crowded ? usual : crowded;

        return longer > PAUSE_USEC_MIN ? longer : PAUSE_USEC_MIN;
}

/* Returns the last code of the host: REPLY_PENDING after a timeout. */
static uint8_t await_result(const RequestSpec *spec, uint64_t began) {
        Cancellation cancellation = { spec, -1, serial_cancel_usec(spec->deadline) };
        uint64_t deadline = spec->deadline - cancellation.limit_usec, poll_usec = 0;
        unsigned n_unanswered = 0;
        uint8_t code = REPLY_PENDING;
        CancelOnExit helper;

        log_debug("The request is pending; releasing the device between polls");
        cancel_on_exit_setup(&helper, -1, serial_cancel, &cancellation);
        while (code == REPLY_PENDING) {
                (void) wait_interval(pause_usec(now_monotonic() - began, poll_usec), deadline);
                uint64_t now = now_monotonic();
                if (now >= deadline)
                        break;
                int r = poll_host(spec, deadline);
                poll_usec = now_monotonic() - now;
                n_unanswered = r < 0 ? n_unanswered + 1 : 0;
                if (r >= 0)
                        code = (uint8_t) r;
                else if (n_unanswered >= UNANSWERED_MAX && now_monotonic() < deadline)
                        code = REPLY_UNKNOWN_REQUEST;
        }
        cancel_on_exit_finish(&helper, code == REPLY_PENDING);
        return code;
}

void polled_request(const RequestSpec *spec, ReplyParser *ret) {
        uint64_t began = now_monotonic();

        ret->may_be_pending = spec->seqno && action_has_target(spec->action);
        for (device_request(spec, ret); ret->verdict == VERDICT_PENDING;) {
                uint8_t code = await_result(spec, began);

                reply_parser_restart(ret);
                if (code == REPLY_PENDING)
                        reply_parser_fail(ret, VERDICT_NO_REPLY, "No answer from the host in time");
                else if (code != REPLY_UNKNOWN_REQUEST)
                        reply_parser_feed(ret, &code);
                else {
                        log_debug("The host does not know the request; sending it again");
                        device_request(spec, ret);
                }
        }
}
