/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Gives domains a channel and takes it away, as steps of a transaction. See fence-virt-channels(5). */

#include "setup/domains.h"

/* The form of channel that works for a domain, given libvirt's capabilities and the domain's XML. No I/O. */
const char *channel_device_xml(const char *capabilities, const char *domain);

/* Enables and starts the socket that channels connect to. */
int channel_socket_enable(Transaction *t);

/* Does nothing to a domain that has a working channel of any form, and attaches a disconnected one again. Returns 1 if the
 * domain runs without a connected channel afterwards. */
int channel_device_add(Transaction *t, const Domain *d, char *const *bind_directories);

/* A QEMU that reconnects by itself has done so within this time. */
#define CHANNEL_CONNECT_USEC (3 * USEC_PER_SEC)

/* Returns a connection to the shared socket, or a negative errno. It is opened before that time, and shows afterwards whether a QEMU could
 * have stayed connected: while the listener cannot start, systemd drops every connection. */
int channel_probe_open(void);
bool channel_probe_is_connected(int probe);

/* Unplugs the live channel and plugs it in again. Returns 0 if the domain has none of the form that channel_device_add() makes, else 1. */
int channel_device_reattach(Transaction *t, const Domain *d, int probe);

/* True if that was interrupted, and has left the running domain without a channel. Calling it again completes it. Needs no libvirt daemon. */
bool channel_device_is_unplugged(const char *domain);

/* Removes only a channel of the form that channel_device_add() makes. */
int channel_device_remove(Transaction *t, const Domain *d, char *const *bind_directories);
