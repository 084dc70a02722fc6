/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The extensions of the guest protocol: docs/internals/fx2.md, section 10. No I/O.
 *
 * Each is a text in the target field, so that an old host still decodes the request, and replies with a failure. Only the wish for an
 * early reply is a flag, which an old host ignores. */

#include "protocol/wire.h"

enum {
        EXTENSION_NODE_MAX = WIRE_TARGET_MAX - 3, /* bytes of a node's name in a request */
        EXTENSION_ANNOUNCED_NODE_MAX = EXTENSION_NODE_MAX - 8, /* and in an announcement */
        EXTENSION_PART_MAX = EXTENSION_ANNOUNCED_NODE_MAX - 2, /* bytes of a report in one request */
        EXTENSION_POLL_REPLY_SIZE = WIRE_SERIAL_REPLY_SIZE + 4 + 1,
};

/* The values are the letters on the wire. */
typedef enum ExtensionKind {
        EXTENSION_NONE = 0,
        EXTENSION_NODE = 'N', /* any action but null: domains are called by the names of their nodes */

        /* These are null requests about another request. */
        EXTENSION_ANNOUNCE = 'A', /* it follows, and is meant for this node */
        EXTENSION_ANNOUNCE_POLLS = 'W', /* the same, and the host may reply REPLY_PENDING to it */
        EXTENSION_POLL = 'P', /* asks for its result */
        EXTENSION_CANCEL = 'C',
        EXTENSION_REPORT = 'R', /* it is a monitor, and `node` has a part of the text of node-report.h */
} ExtensionKind;

typedef struct Extension {
        ExtensionKind kind;
        uint8_t seqno[4]; /* of the other request */
        char node[EXTENSION_NODE_MAX + 1]; /* may be "", unless the action needs a target */
        uint8_t part; /* EXTENSION_REPORT: 0 opens the report, and has no text */
} Extension;

/* EXTENSION_NONE for any text that is not a valid extension of this action. */
Extension extension_decode(Action action, const char *target);

/* Reads 2 * size lower-case hex digits. */
bool extension_decode_hex(const char *text, uint8_t *ret, size_t size);

/* -EINVAL if the result could not be decoded. */
int extension_encode(const Extension *e, Action action, char ret[static WIRE_TARGET_MAX + 1]);

/* In the reboot of a node: the requester needs only the kill. This flag has no other meaning for the name of a node. */
enum { EXTENSION_FLAG_EARLY_REPLY = WIRE_FLAG_UUID };

bool extension_wants_early_reply(const Request *request);

/* The code by which a host says that it has understood EXTENSION_NODE. */
uint8_t extension_node_reply(Reply reply);
/* The reverse. False for any other code. */
bool extension_decode_node_reply(uint8_t code, uint8_t *ret);

/* The reply to a poll repeats the poll's own sequence number, so that no stale reply can be taken for it. */
void extension_encode_poll_reply(
        const uint8_t seqno[static 4], uint8_t code, uint8_t ret[static EXTENSION_POLL_REPLY_SIZE]);
bool extension_decode_poll_reply(
        const uint8_t bytes[static EXTENSION_POLL_REPLY_SIZE], const uint8_t seqno[static 4], uint8_t *ret);
