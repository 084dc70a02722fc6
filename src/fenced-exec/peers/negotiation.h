/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Version negotiation of the peer protocol (docs/peer-protocol.md). Pure. */

#include "peers/message.h"

enum { PEER_VERSION_MIN = 1, PEER_VERSION_STATES = 3, PEER_VERSION_DECLARATIONS = 4, PEER_VERSION_MAX = 4 };

/* Tags of extension fields */
enum { PEER_TAG_VERSIONS = 1, PEER_TAG_SURVEY = 2, PEER_TAG_GROUPS = 3 };

/* Adds the range of versions that this host supports to a HELLO. */
void negotiation_offer(PeerMessage *hello);

/* Returns the highest version that both the sender of this HELLO and this host support, or -EPROTONOSUPPORT. */
int negotiation_accept(PeerMessage *hello);
