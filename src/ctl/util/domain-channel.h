/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Inspects the fence channel of a domain of this host. Read-only access to libvirt suffices. */

#include "channel/channel.h"

#include <libvirt/libvirt.h>

typedef enum ChannelLink {
        LINK_UNKNOWN, /* no live channel, or the caller may not inspect QEMU, which needs root */
        LINK_DISCONNECTED,
        LINK_CONNECTED, /* to a process on the host. The guest need not have opened the port */
} ChannelLink;

typedef struct DomainChannel {
        bool running, persistent;
        bool defined; /* the persistent definition has a channel */
        bool live; /* the running QEMU has one */
        /* The details of both: .unserved and .flaw say what is wrong with a channel. Zeroed if there is none. */
        Channels definition, instance;
} DomainChannel;

/* Blocks while libvirt does. bind_directories: of channels_conf_load(). -EIO: see virGetLastErrorMessage(). */
int domain_channel_inspect(virDomainPtr domain, char *const *bind_directories, DomainChannel *ret);

/* Reads libvirt's status file instead, which needs root and cannot hang. Sets only `live` and `instance`. False if there is no readable one. */
bool domain_channel_read_live(const char *name, char *const *bind_directories, DomainChannel *ret);

/* Asks the kernel whether the QEMU process of the domain with this name holds a connection on one of its channels.
 * libvirt does not know that. For qemu:///system only. */
ChannelLink domain_channel_link(const char *name, const DomainChannel *c);

/* True if the live channel has the form that `add` makes, and its socket is open to QEMU. If such a channel stays disconnected, it has to
 * be attached again: libvirt 9.0 does not pass <reconnect> to QEMU in a hot-plug, so any exit of the listener ends the connection for good. */
bool domain_channel_can_reattach(const DomainChannel *c);
