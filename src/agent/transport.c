/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "transport.h"
#include "transport-multicast.h"
#include "transport-serial.h"
#include "transport-stream.h"

const Transport *transport_choose(const Options *o) {
        static const Transport tcp = { "tcp", KEY_REQUIRED, tcp_request };
        static const Transport vsock = { "vsock", KEY_UNLESS_ABSENT, vsock_request };
        static const Transport device = { "serial device", KEY_UNUSED, device_request };
        static const Transport channel = { "VM channel", KEY_UNUSED, channel_request };
        static const Transport multicast = { "multicast", KEY_REQUIRED, multicast_request };

        return o->host              ? &tcp
               : o->cid != 0        ? &vsock
               : o->device          ? &device
               : o->channel_address ? &channel
               : o->multicast       ? &multicast
                                    : NULL;
}
