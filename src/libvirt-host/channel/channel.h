/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the fence channels in a domain's XML. The hook starts units for them, and workers use them to identify the
 * requester. No I/O. */

#include "basic/xml.h"
#include "channel/unit-name.h"
#include "protocol/wire.h"

enum {
        DOMAIN_XML_MAX = 1024 * 1024,
        SOCKETS_MAX = 16,
};

#define CHANNEL_NAME   "org.fencevirt.0"
#define CHANNEL_DIR    "/run/fence-virt" /* only root creates sockets there */
#define CHANNEL_VM_DIR CHANNEL_DIR "/vm"
#define CHANNEL_SHARED CHANNEL_DIR "/serial.sock"

typedef struct Sockets {
        char paths[SOCKETS_MAX][SOCKET_PATH_SIZE]; /* normalized, without duplicates */
        size_t n;
} Sockets;

typedef struct Channels {
        char uuid[WIRE_UUID_SIZE + 1]; /* in lower case */
        char dac_label
                [128]; /* "USER:GROUP" of its QEMU, or "". libvirt generates a dynamic one after the "prepare" hook */
        Sockets binds; /* QEMU listens there */
        Sockets connects; /* QEMU connects to them */
        bool own_socket; /* `connects` has CHANNEL_VM_DIR/UUID.sock */
        const char *unserved; /* why a channel for fencing is not served; NULL: all are. Static */
        const char *flaw; /* why a served channel will stop working; NULL: none is known. Static */
        bool unassigned; /* QEMU will listen on a socket whose path libvirt chooses at the start */
        bool has_name; /* a virtio channel of any type is named CHANNEL_NAME */
        bool has_controller; /* for virtio channels, with a free port */
        /* The other ways in which the host can tell that a request is this domain's: */
        bool has_vsock;
        bool has_volatile_tpm; /* libvirt deletes its state when a transient domain stops */
} Channels;

/* Reads a <domain>, also inside libvirt's <domstatus>. Serial, console and channel devices of type
 * unix are for fencing
 *
 *   by name   if they are virtio channels named CHANNEL_NAME
 *   by path   if their socket lies directly in one of bind_directories (may be NULL), or if they
 *             connect to a socket below CHANNEL_DIR. Below CHANNEL_VM_DIR it must be the domain's own
 *
 * -EMSGSIZE: more than DOMAIN_XML_MAX bytes. -EBADMSG: libvirt does not write such XML; *ret_reason
 * is a static sentence. -ENOMEM. */
int channels_parse(
        const char *xml, size_t size, char *const *bind_directories, Channels *ret, const char **ret_reason);

/* The same for a document that is parsed already, in which a tab of a path has become a space. Returns NULL, or that sentence. */
const char *channels_read(xmlDocPtr document, char *const *bind_directories, Channels *ret);

/* True if one of the channels uses this socket. path: as reported by the kernel. */
bool channels_have(const Channels *channels, const char *path);

/* True if the domain has a channel that is served. */
bool channels_any(const Channels *channels);
