/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What ends the writes of a guest to one of its disks, once its QEMU has exited or halted (qemu/halted.h). No I/O. */

#include "basic/base.h"

typedef enum DiskMedium {
        MEDIUM_NETWORK_FS = 0, /* NFS, SMB, CephFS, and any file system that we do not know */
        MEDIUM_DEVICE_FS, /* a file system on this host's block devices, also GFS2 and OCFS2 */
        MEDIUM_FUSE,
        MEDIUM_DEVICE,
        MEDIUM_CONNECTION, /* QEMU or nbdkit is the client of a storage server */
        MEDIUM_STALLED_SERVER, /* one that has not closed such a connection */
        MEDIUM_OTHER, /* a device that QEMU passes through, or a directory */
        N_MEDIA,
} DiskMedium;

typedef struct DiskTraits {
        DiskMedium medium;
        bool is_private; /* no other host and no other guest can reach it */
        bool is_direct; /* its writes bypass the page cache */
        bool is_asynchronous; /* Linux AIO or io_uring */
        bool is_awaited; /* QEMU cannot exit while the kernel has an asynchronous request for it */
        bool is_leased; /* it is the guest's own boot image, and an NFS 4 server refuses the writes of a client that has lost its lock */
} DiskTraits;

typedef enum WriteEnd {
        WRITE_END_EXIT = 0, /* QEMU has exited */
        WRITE_END_NEEDLESS, /* a late write would harm nobody */
        WRITE_END_WRITEBACK, /* the device has no dirty pages */
        WRITE_END_DEVICE_IDLE, /* the same, and it answers, and has no write in flight */
        WRITE_END_FILE_IDLE, /* QEMU's open file is released, or its file system has no write in flight */
        WRITE_END_FILE_SYNCED, /* the server answers, and the client has completed the writes to that file */
        WRITE_END_CONNECTIONS, /* no connection to the servers has outlived its process */
        WRITE_END_SERVER_ANSWERS, /* it serves a new connection */
} WriteEnd;

/* has_exited: and not only halted, with its files open and its requests pending. */
[[nodiscard]] WriteEnd write_end_of(DiskTraits disk, bool has_exited);
