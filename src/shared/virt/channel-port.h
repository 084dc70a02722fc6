/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Internal interface: channel-xml.c parses a domain's ports, and channel.c selects those for fencing. */

#include "channel.h"

typedef struct Port {
        bool is_unix, connects, binds;
        bool named; /* a virtio channel named CHANNEL_NAME */
        bool reconnects, keeps_owner; /* <reconnect enabled='yes'>, and no relabelling by the DAC driver */
        char path[SOCKET_PATH_SIZE];
        int path_error; /* of path_normalize(). -ENOENT: libvirt has not chosen a path yet */
} Port;

/* Adds the port if it is for fencing. c->uuid must be set. */
void channels_add_port(Channels *c, const Port *p, char *const *bind_directories);
