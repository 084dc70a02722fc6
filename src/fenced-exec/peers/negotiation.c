/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/negotiation.h"

void negotiation_offer(PeerMessage *hello) {
        static const uint8_t range[] = { PEER_VERSION_MIN, PEER_VERSION_MAX };

        message_put_extension(hello, PEER_TAG_VERSIONS, range, sizeof(range));
}

int negotiation_accept(PeerMessage *hello) {
        uint8_t range[] = { 1, 1 }; /* version 1 announces no range */

        if (message_get_extension(hello, PEER_TAG_VERSIONS, range, sizeof(range)) < 0)
                return -EPROTONOSUPPORT;
        int version = range[1] < PEER_VERSION_MAX ? range[1] : PEER_VERSION_MAX;
        return version >= range[0] && version >= PEER_VERSION_MIN ? version : -EPROTONOSUPPORT;
}
