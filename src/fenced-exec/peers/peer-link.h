/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Seals messages and gives them to fenced-cluster, which takes them to other hosts. */

#include "peers/cluster.h"
#include "peers/message.h"

#include <systemd/sd-event.h>

typedef struct PeerLink PeerLink;

typedef struct PeerLinkHandler {
        /* fenced-cluster says who is there. LINK_LEFT for node 0: nobody can be reached */
        void (*changed)(LinkKind what, uint32_t node, void *userdata);
        /* Somebody with the key has written this, to us or to everybody */
        void (*message)(uint32_t node, const MessageHeader *head, PeerMessage *l, void *userdata);
        /* A message was dropped: -EBADMSG or -EPROTONOSUPPORT, as from message_open() */
        void (*rejected)(uint32_t node, int error, void *userdata);
} PeerLinkHandler;

/* Connects to fenced-cluster at this path, and again when it ends. Borrows path and cluster. */
int peer_link_new(sd_event *event, const char *path, const Cluster *cluster, const PeerLinkHandler *handler,
        void *userdata, PeerLink **ret);
PeerLink *peer_link_free(PeerLink *p);
DEFINE_CLEANUP(PeerLink *, peer_link_free)

/* Of this executor. See MessageHeader. */
uint64_t peer_link_incarnation(const PeerLink *p);

/* Why nobody can be reached; "": somebody can, or the reason is not known. */
const char *peer_link_last_error(const PeerLink *p);

/* Starts a message. The sender is filled in. */
void peer_link_begin(PeerLink *p, const MessageHeader *head, PeerMessage *ret);
/* Seals and sends. A message that cannot be sent ends the connection to fenced-cluster: then all hosts are
 * gone and come back, and nobody has missed something without knowing it. */
void peer_link_send(PeerLink *p, uint32_t node, PeerMessage *l);
/* Waits until corosync has taken all messages. Nothing can be sent any more. */
void peer_link_close(PeerLink *p);
/* Reconnects to the transport, so that all peers leave and join again. */
void peer_link_reset(const PeerLink *p);
