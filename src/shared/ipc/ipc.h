/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The header of all messages between the programs of one host (*-protocol.h). They speak only their own release, and refuse any other
 * version instead of misreading its structs. hold-units keeps two releases apart during an upgrade. */

#include "basic/base.h"

#include <assert.h>
#include <sys/uio.h>

/* Increment the version when the layout or the meaning of any message changes. */
enum { IPC_MAGIC = 0xf5a7, IPC_VERSION = 2 };

typedef enum IpcType : uint16_t {
        IPC_WORKER_JOB = 1,
        IPC_WORKER_GRANT = 2,
        IPC_WORKER_EVENT = 3,
        IPC_CHANGE_REQUEST = 4,
        IPC_CHANGE_REPLY = 5,
        IPC_CALLBACK_REQUEST = 6,
        IPC_CALLBACK_REPLY = 7,
        IPC_LINK = 10,
        IPC_OUTAGE_QUERY = 11,
        IPC_OUTAGE_REPLY = 12,
        IPC_HOST_COMMAND = 13,
        IPC_HOST_REPLY = 14,
        IPC_POWER_JOB = 15,
        IPC_POWER_REPLY = 16,
        IPC_POWER_ON = 17, /* without a body */
        IPC_VERDICT_QUERY = 18,
        IPC_VERDICT = 19,
} IpcType;

typedef struct IpcHeader {
        uint16_t magic, version;
        IpcType type;
        uint16_t size; /* of the struct that follows, without the records or the peer message behind it */
} IpcHeader;
static_assert(sizeof(IpcHeader) == 8, "the header is the same in all versions");

IpcHeader ipc_header(IpcType type, size_t size);

/* -EPROTONOSUPPORT, which is logged with the remedy: another version. -EBADMSG: another type or size. */
int ipc_check(const IpcHeader *h, IpcType type, size_t size);

/* Sends one message. flags: for sendmsg(). -EIO if a stream took only a part. */
int ipc_send(int fd, IpcType type, const void *body, size_t size, int flags);

/* Extracts the body from a packet of n bytes. */
int ipc_unpack(const void *packet, size_t n, IpcType type, void *ret, size_t size);

/* Receives and unpacks a SOCK_SEQPACKET message. flags: for recv(). -ECONNRESET at the end of the connection. */
int ipc_recv(int fd, IpcType type, void *ret, size_t size, int flags);

/* ipc_send() and ipc_recv() with a descriptor attached; -1 for none. */
int ipc_send_with_fd(int fd, IpcType type, const void *body, size_t size, int flags, int attached);
int ipc_recv_with_fd(int fd, IpcType type, void *ret, size_t size, int flags, int *ret_attached);

typedef struct IpcAttached {
        int fd; /* owned; -1: none */
        bool truncated; /* there were more descriptors, which the kernel has closed */
} IpcAttached;

/* Transfer any bytes with at most one descriptor. Return the number of bytes, or a negative errno. */
ssize_t ipc_send_bytes(int fd, const struct iovec *parts, size_t n_parts, int flags, int attached);
ssize_t ipc_recv_bytes(int fd, void *buffer, size_t size, int flags, IpcAttached *ret);
