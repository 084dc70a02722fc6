/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One connection to a broker of AMQP 0-9-1. Each host has a queue that only this connection can read, and that vanishes with it. Two hosts
 * cannot have the same one. */

#include "settings.h"

typedef struct Broker Broker;

typedef enum BrokerNewsKind {
        BROKER_QUIET,
        BROKER_MESSAGE, /* for this host */
        BROKER_RETURNED, /* nobody has the queue to which we have sent a message */
        BROKER_OTHER, /* ask again */
} BrokerNewsKind;

typedef struct BrokerNews {
        BrokerNewsKind kind;
        uint32_t node; /* RETURNED: of the host that is not there */
        const uint8_t *bytes; /* MESSAGE; until the next call */
        size_t n;
} BrokerNews;

enum { BROKER_WHY_SIZE = 200 };

/* Blocks, for some seconds at most. -EADDRINUSE: another host has our name, or the broker has not noticed yet that we had lost the last
 * connection. Any error: why says more. */
int broker_connect(const Account *a, Broker **ret, char why[static BROKER_WHY_SIZE]);
/* Waits until the broker has taken all messages, if it still answers. */
Broker *broker_free(Broker *b);

int broker_fd(const Broker *b);
/* Call broker_read() then, even if there is nothing to read: milliseconds. */
int broker_patience(const Broker *b);

/* node: 0 for all hosts. -errno: the connection is lost. */
int broker_send(Broker *b, uint32_t node, const void *bytes, size_t n);
/* Does not wait. -errno: the connection is lost, or the broker takes no messages; why says which. */
int broker_read(Broker *b, BrokerNews *ret, char why[static BROKER_WHY_SIZE]);
/* Is there room for more messages? Else call broker_read(). */
bool broker_is_ready(const Broker *b);
