/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Resource limits and timeouts for unauthenticated clients. Tests use smaller limits to run faster. */

#include "basic/base.h"

enum {
        SOCKETS_MAX = 16, /* passed by systemd */
        ACCEPTS_PER_WAKEUP = 64,
        DATAGRAMS_PER_WAKEUP = 64,
        DRAIN_MAX = 64 * 1024, /* bytes that are read and dropped after the reply */
        READS_PER_WAKEUP = 32, /* of a channel, at most one frame each */
        REPLY_MAX = 4 * 1024 * 1024, /* bytes, enough for a list of 32000 domains */
        REPLIES_MAX = 64 * 1024 * 1024, /* bytes of all unread replies, see listener_hold_reply() */
};

typedef struct ListenerLimits {
        unsigned connections; /* connections, or channels */
        unsigned idle_per_address; /* connections of one address without a complete packet */
        uint64_t packet_usec; /* from accept to the last byte of the packet */
        uint64_t handshake_usec; /* from accept or datagram to the guest's last byte before COMMIT */
        uint64_t connect_usec; /* for connecting to a guest */
        uint64_t write_usec; /* from the executor's answer until the guest has the reply */
        uint64_t drain_usec; /* from then until the guest closes. Also the timeout of a report */
        uint64_t pause_usec; /* see listener_pause() */

        /* For channels only. */
        unsigned channels_per_process;
        uint64_t frame_usec; /* from the first byte of a frame to the last */
        uint64_t unanswered_usec; /* from an unanswered request to the next one */
        uint64_t repeat_usec; /* an identical request this soon after the reply is a retransmission */
        uint64_t consumed_poll_usec; /* interval for checking whether the guest has read the reply */
        uint64_t report_usec; /* between two reports about a channel */
} ListenerLimits;

#define LIMITS_DEFAULT                                    \
        ((ListenerLimits){                                \
                .connections = 512,                       \
                .idle_per_address = 128,                  \
                .packet_usec = 3 * USEC_PER_SEC,          \
                .handshake_usec = 10 * USEC_PER_SEC,      \
                .connect_usec = 3 * USEC_PER_SEC,         \
                .write_usec = 10 * USEC_PER_SEC,          \
                .drain_usec = 2 * USEC_PER_SEC,           \
                .pause_usec = 100 * USEC_PER_MSEC,        \
                .channels_per_process = 8,                \
                .frame_usec = USEC_PER_SEC,               \
                .unanswered_usec = 100 * USEC_PER_MSEC,   \
                .repeat_usec = USEC_PER_SEC,              \
                .consumed_poll_usec = 10 * USEC_PER_MSEC, \
                .report_usec = 10 * USEC_PER_SEC,         \
        })
