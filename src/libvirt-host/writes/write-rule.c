/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "writes/write-rule.h"

/* The lock keeps a successor's QEMU out while the lease lasts, and the server refuses the write afterwards. So the write must keep the lock. One
 * that a thread makes directly does not: SIGKILL ends the wait for it, the exit drops the lock, and the client sends it again without. */
static bool is_guarded_by_lock(DiskTraits disk) {
        return disk.is_leased && (!disk.is_direct || disk.is_asynchronous);
}

WriteEnd write_end_of(DiskTraits disk, bool has_exited) {
        if (disk.is_private || is_guarded_by_lock(disk))
                return WRITE_END_NEEDLESS;
        switch (disk.medium) {
        /* The kernel goes on sending what a closed socket holds. */
        case MEDIUM_CONNECTION:
                return has_exited ? WRITE_END_CONNECTIONS : WRITE_END_EXIT;
                /* It may hold a write for longer than the kernel remembers the connection. */
        case MEDIUM_STALLED_SERVER:
                return WRITE_END_SERVER_ANSWERS;
                /* Only the last process that closes a device writes its dirty pages. */
        case MEDIUM_DEVICE:
                if (!has_exited || !disk.is_awaited)
                        return WRITE_END_DEVICE_IDLE;
                return disk.is_direct ? WRITE_END_EXIT : WRITE_END_WRITEBACK;
        /* A signal does not end the wait for a request that the device or the FUSE server has. A cluster file system writes dirty pages
         * before it lets another host at the file, and the close of a FUSE file waits for the server's flush. */
        case MEDIUM_DEVICE_FS:
        case MEDIUM_FUSE:
                return has_exited && disk.is_awaited ? WRITE_END_EXIT : WRITE_END_FILE_IDLE;
        /* SIGKILL ends the wait for a write, and so does the timeout of a soft mount. The write goes on. */
        case MEDIUM_NETWORK_FS:
                return WRITE_END_FILE_SYNCED;
        default:
                return WRITE_END_EXIT;
        }
}
