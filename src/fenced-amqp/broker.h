/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A connection to an AMQP 0-9-1 broker. Each host has an exclusive auto-delete queue, so two hosts cannot share a
 * name. */

#include "settings.h"

typedef struct Broker Broker;

typedef enum BrokerEventKind {
        BROKER_IDLE,
        BROKER_MESSAGE, /* for this host */
        BROKER_RETURNED, /* a sent message was unroutable */
        BROKER_OTHER, /* call broker_read() again */
} BrokerEventKind;

typedef struct BrokerEvent {
        BrokerEventKind kind;
        uint32_t node; /* RETURNED: the unreachable node */
        const uint8_t *bytes; /* MESSAGE; valid until the next call */
        size_t n;
} BrokerEvent;

enum { BROKER_WHY_SIZE = 200 };

/* Blocks for a few seconds at most. Errors are described in `why`. -EADDRINUSE: another host uses our name, or the
 * broker has not yet noticed that our previous connection was lost. -EHOSTUNREACH: no connection. -EKEYREJECTED: its
 * certificate. -EACCES: the login. -EPERM: the permissions of the user. */
int broker_connect(const Settings *settings, Broker **ret, char why[static BROKER_WHY_SIZE]);
/* Flushes pending messages if the broker still responds. */
Broker *broker_free(Broker *b);

int broker_fd(const Broker *b);
/* True if it runs on this host. */
bool broker_is_local(const Broker *b);
/* Milliseconds after which broker_read() must be called even without input. */
int broker_poll_timeout(const Broker *b);

/* node: 0 for all hosts. -errno: the connection is lost.
 *
 * Call it right after broker_read(), which fails once the broker's heartbeat is overdue. In that state, librabbitmq 0.11 would wait here
 * without a timeout. */
int broker_send(Broker *b, uint32_t node, const void *bytes, size_t n);
/* Does not block. -errno: the connection is lost, or the broker has stopped confirming messages; see `why`. */
int broker_read(Broker *b, BrokerEvent *ret, char why[static BROKER_WHY_SIZE]);
/* False while too many messages are unconfirmed; call broker_read() then. */
bool broker_is_ready(const Broker *b);

/* The node that a routing key addresses, or 0. */
uint32_t routing_key_node(const void *bytes, size_t n);
