/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Paths, user names and D-Bus names shared by several programs. */

#include "config.h"

#define AMQP_SOCKET_PATH       "/run/fence-virt/amqp.sock" /* link-protocol.h */
#define CALLBACK_SOCKET_PATH   "/run/fence-virt/callback.sock" /* callback-protocol.h */
#define CLUSTER_SOCKET_PATH    "/run/fence-virt/cluster.sock" /* link-protocol.h */
#define CHANGE_SOCKET_PATH     "/run/fence-virt/change.sock" /* change-protocol.h */
#define DELEGATE_SOCKET_PATH   "/run/fence-virt/delegate.sock" /* worker-protocol.h */
#define MANAGER_SOCKET_PATH    "/run/fence-virt/manager.sock" /* worker-protocol.h */
#define OUTAGE_SOCKET_PATH     "/run/fence-virt/outage.sock" /* outage-protocol.h */
#define POWER_SOCKET_PATH      "/run/fence-virt/power.sock" /* power-protocol.h */
#define VERDICT_SOCKET_PATH    "/run/fence-virt/verdict.sock" /* verdict-protocol.h */
#define EXEC_SOCKET_DIR        "/run/fence-virt"
#define EXEC_SOCKET_NAME       "exec.sock"
#define EXEC_SOCKET_PATH       EXEC_SOCKET_DIR "/" EXEC_SOCKET_NAME
#define EXECUTOR_UNIT          "fence-virt-exec.service"
#define START_SERVICE_UNIT     "fence-virt-start.service"
#define GATE_SERVICE_UNIT      "fence-virt-gate.service"
#define SERIAL_SOCKET_UNIT     "fence-virt-listen@serial.socket"
#define VSOCK_SOCKET_UNIT      "fence-virt-listen@vsock.socket"
#define TCP_SOCKET_UNIT        "fence-virt-listen@tcp.socket"
#define MULTICAST_SOCKET_UNIT  "fence-virt-listen@multicast.socket"
#define MULTICAST_SERVICE_UNIT "fence-virt-listen@multicast.service"
#define STATUS_NOT_READY       "Not ready: " /* prefix of its STATUS= when it cannot start */
#define PACEMAKER_SOCKET_PATH \
        "/run/fence-virt/pacemaker.sock" /* fence-virt-pacemaker@.service writes to it */
#define HOSTS_SOCKET_NAME    "hosts.sock" /* in EXEC_RUN_DIR: host-command.h */
#define NODE_USERS_NAME      "node-users" /* there: node-users.h */
#define POLKIT_UNUSABLE_NAME "polkit-unusable" /* there: restricted-socket.h */
#define ENABLED_DIR          "/etc/systemd/system/sockets.target.wants"
#define AMQP_ENABLED_PATH    ENABLED_DIR "/fence-virt-amqp.socket"
#define CLUSTER_ENABLED_PATH ENABLED_DIR "/fence-virt-cluster.socket"
#define UNDELIVERED_SUFFIX   ".unheard" /* in INTENT_LOG_DIR: the result was not delivered yet */
#define REPLIED_SUFFIX       ".replied" /* there: when it was first sent (CLOCK_BOOTTIME), once it is delivered */
#define DELAYED_SUFFIX       ".delayed" /* there: the last kill has waited for a write after the exit */
#define CHANNELS_PATH        CONFDIR "/channels.conf" /* read by the hook */
#define AMQP_CONF            CONFDIR "/amqp.conf" /* contains a password */
#define AMQP_KEY             CONFDIR "/keys/amqp.key" /* authenticates peer messages */
#define AMQP_CERTIFICATE     CONFDIR "/amqp.pem" /* a certificate and its key */
#define DELEGATE_CONF        CONFDIR "/delegate.conf" /* contains passwords */
#define MANAGER_CONF         CONFDIR "/manager.conf" /* contains a password */
#define POWER_CONF           CONFDIR "/power.conf" /* contains passwords */
#define LEGACY_KEY_PATH      "/etc/cluster/fence_xvm.key"
#define LEGACY_KEY_NONE      "none" /* the executor's credential if that file is missing */

/* The ID by which its peers know a host is derived from this and the machine ID. */
#define HOST_ID_APPLICATION "5f2c810b7d6e4a319c551e40b392d768"

/* Namespace of our element in a domain's metadata. */
#define METADATA_URI "https://fence-virt.org/xmlns/libvirt/1"
/* libvirt sorts its scripts with strcmp(), so this one follows every name of ASCII letters, digits and dashes. */
#define HOOK_SCRIPT_PATH        LIBVIRT_CONFDIR "/hooks/qemu.d/z~fence-virt"
#define HOOK_DAEMON_SCRIPT_PATH LIBVIRT_CONFDIR "/hooks/daemon.d/50-fence-virt"
#define HOOK_PROGRAM_PATH       SBINDIR "/fence-virt-hook"

#define EXEC_USER     "fence-virt"
#define DELEGATE_USER "fence-virt-delegate" /* of fenced-delegate */
#define MANAGER_USER  "fence-virt-manager" /* of fenced-manager */
#define OUTAGE_USER   "fence-virt-outage" /* of fenced-outage */
#define POWER_USER    "fence-virt-power" /* of fenced-power */
#define LISTEN_GROUP  "fence-virt-listen" /* of all listeners; their users differ */

/* The private bus between listeners and executor.
 *
 *   Open   (h peer, a{sv} origin) -> (t session)
 *          peer: the accepted connection, with the request still unread: 176 bytes, 74 for serial.
 *          origin: "transport" (s: "tcp", "serial", "vsock"). vsock also accepts packets without a hash, authenticated
 *          by the CID alone. For serial and vsock, returns once the executor has identified the requester's domain.
 *          Unknown keys of origin are ignored.
 *   OpenDatagram (ay packet, h socket, a{sv} origin) -> (t session, h call)
 *          The same for "multicast". packet: 176 bytes. socket: the UDP socket. origin: also "source" (ay: 4 or 16
 *          address bytes), "ifindex" (u) and "arrival" (t: when the kernel received it, CLOCK_MONOTONIC). If this host
 *          has masqueraded the datagram, "source" is the packet's callback address. call: delivers the
 *          connection to the guest (callback-protocol.h).
 *   Prove  (t session, ay guest_challenge) -> (ay response, ay challenge)
 *          64 bytes each.
 *   Commit (t session, h peer) -> (ay reply)
 *          peer: the accepted connection, or for multicast the one to the guest. reply: all bytes to send to the guest.
 *          Needs no Prove for serial, nor for a packet without a hash. For multicast, the listener first passes on the
 *          datagrams that have arrived, since one of them may be from the agent that has accepted this connection.
 *   Abort  (t session) -> ()
 *          The guest has disconnected. Ignored for an unknown session.
 *   Report (y reason, h evidence, a{sv} origin) -> ()
 *          Reports a RefusalReason, for the audit log only.
 *
 * The executor reads the request and the guest's response from the guest's connection itself, so that a listener cannot
 * forge them. They must be readable when Open and Commit are called. A datagram has no connection, but has a MAC.
 *
 * Each method may be called once per session, in this order. A session ends with the bus connection that opened it.
 * After Commit the executor watches the peer; if that disconnects, a request that has not started is cancelled.
 *
 * After any error the listener closes the guest's connection without a reply. BUS_ERROR_REFUSED: the guest is refused,
 * left to another host, or its session has ended.
 * BUS_ERROR_DUPLICATE: another session already has this request. Any other error is an internal failure. */
#define BUS_PATH            "/org/fencevirt1"
#define BUS_INTERFACE       "org.fencevirt1.Session"
#define BUS_ERROR_REFUSED   "org.fencevirt1.Error.Refused"
#define BUS_ERROR_DUPLICATE "org.fencevirt1.Error.Duplicate"
#define BUS_ERROR_BUSY      "org.fencevirt1.Error.Busy"
#define BUS_ERROR_UNREACHED "org.fencevirt1.Error.Unreached"

/* The management interface on the system bus, for root and users authorized by polkit; see org.fencevirt1(5).
 *
 *   Explain (s requester, s action, s target) -> (b allowed, s group, s reason, s name, s uuid) */
#define MANAGER_NAME            "org.fencevirt1"
#define MANAGER_INTERFACE       "org.fencevirt1.Manager"
#define WITNESS_INTERFACE       "org.fencevirt1.Witnesses" /* not public, and only for root */
#define POLKIT_ACTION_EXPLAIN   "org.fencevirt1.explain"
#define POLKIT_ACTION_LOG_LEVEL "org.fencevirt1.set-log-level"

#define ORIGIN_TRANSPORT "transport"
#define ORIGIN_SOURCE    "source"
#define ORIGIN_IFINDEX   "ifindex"
#define ORIGIN_ARRIVAL   "arrival"

/* Why a listener rejected a request before authentication. The values are sent over the bus; bus-server.c in
 * fenced-exec has a message for each. */
typedef enum RefusalReason {
        REFUSED_SIZE = 1, /* not exactly one packet */
        REFUSED_SYNTAX, /* not canonical, see wire.h */
        REFUSED_NOT_TO_GROUP, /* a datagram sent to a host address instead of the multicast group */
        REFUSED_INTERFACE, /* a datagram from an interface that is not served */
        REFUSED_CALLBACK_ADDRESS, /* the callback address is not the sender's, or is the host's */
        REFUSED_CALLBACK_PORT, /* a port below 1024 that is not 1229 */
        _REFUSAL_REASON_MAX,
} RefusalReason;

#define LIBVIRT_STATUS_DIR "/run/libvirt/qemu" /* the status and the PID file of each running domain */
#define LIBVIRT_DRIVER_PID_PATH \
        LIBVIRT_STATUS_DIR "/driver.pid" /* written and locked by the daemon that runs the QEMU driver */

/* Not configurable, but may be a link or a mount point. An image belongs to a name: libvirt renames no domain that has one. */
#define LIBVIRT_SAVE_DIR "/var/lib/libvirt/qemu/save"
#define IMAGE_SUFFIX     ".save"
