/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Recognises libvirt URIs of daemons that run as root on this host, like qemu:///system. */

#include "basic/base.h"

enum { DAEMON_SOCKET_SIZE = 108, DAEMON_NAME_SIZE = 24 };

typedef struct DaemonUri {
        char driver[16]; /* "qemu" */
        char socket[DAEMON_SOCKET_SIZE]; /* if the URI names one, else "" */
} DaemonUri;

/* False for other URIs, parameters other than socket= and mode=, sockets outside /run/libvirt. */
bool daemon_uri_parse(const char *uri, DaemonUri *ret);

/* The path of the daemon's socket. Like libvirt, prefers the driver's own daemon to libvirtd. */
void daemon_uri_socket(const DaemonUri *u, char ret[static DAEMON_SOCKET_SIZE]);

/* The daemon that the host is set up to run for this URI, such as "libvirtd" or "virtqemud", even while it is stopped. Advice must name
 * that one: starting libvirtd's units stops all modular daemons. root: "", or a test's directory. */
void daemon_uri_daemon(const DaemonUri *u, const char *root, char ret[static DAEMON_NAME_SIZE]);

/* Returns the URI for a read-only connection to the same daemon, since libvirt does not add "-ro" to an explicit
 * socket. The caller frees the result. NULL if out of memory. */
char *daemon_uri_read_only(const char *uri);

/* True for the path of a daemon's read-only socket in /run/libvirt. */
bool daemon_socket_is_read_only(const char *path);

/* True for the one libvirt instance whose files and processes are where we look for them. */
bool uri_is_local_qemu(const char *uri);
