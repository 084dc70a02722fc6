/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Exchanges authenticated messages with the peers through the relay, fenced-cluster or fenced-amqp. */

#include "peers/link/cluster-config.h"
#include "peers/link/message.h"

#include <systemd/sd-event.h>

typedef struct PeerLink PeerLink;

typedef struct PeerLinkHandler {
        /* A membership event. LINK_LEFT for node 0: all peers are unreachable */
        void (*changed)(LinkKind what, uint32_t node, void *userdata);
        /* An authenticated message, addressed to this host or broadcast */
        void (*message)(uint32_t node, const MessageHeader *head, PeerMessage *l, void *userdata);
        /* A message was dropped: -EBADMSG or -EPROTONOSUPPORT, as from message_open() */
        void (*rejected)(uint32_t node, int error, void *userdata);
} PeerLinkHandler;

/* Connects to the relay at this path, and reconnects after a disconnect. Borrows path and cluster. */
int peer_link_new(sd_event *event, const char *path, const Cluster *cluster, const PeerLinkHandler *handler,
        void *userdata, PeerLink **ret);
PeerLink *peer_link_free(PeerLink *link);
DEFINE_CLEANUP(PeerLink *, peer_link_free)

/* Of this executor. See MessageHeader. */
uint64_t peer_link_incarnation(const PeerLink *link);

/* True while this host is a member of corosync, or connected to the broker. */
bool peer_link_is_up(const PeerLink *link);
/* True if the broker ran on this host when the relay last connected to it. */
bool peer_link_has_broker(const PeerLink *link);

/* Why all peers are unreachable; "" if they are not, or if the reason is unknown. */
const char *peer_link_last_error(const PeerLink *link);

/* After the cluster's key has changed. Takes over the previous one, and uses it with each of these nodes until that has sent a message
 * with the new key, or leaves or joins. */
void peer_link_keep_key(PeerLink *link, AuthKey *previous, const uint32_t *nodes, size_t n);
/* The key of the messages to this node. */
const AuthKey *peer_link_key(const PeerLink *link, uint32_t node);

/* Starts a message and fills in the sender's fields. */
void peer_link_begin(PeerLink *link, const MessageHeader *head, PeerMessage *ret);
/* Signs and sends a message. A failure closes the connection to the relay, so that all peers leave and rejoin and no
 * message is lost unnoticed. */
void peer_link_send(PeerLink *link, uint32_t node, PeerMessage *m);
/* Waits until the relay has forwarded all messages. Nothing can be sent afterwards. */
void peer_link_close(PeerLink *link);
/* Reconnects to the transport, so that all peers leave and join again. */
void peer_link_reset(const PeerLink *link);
