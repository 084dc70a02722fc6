/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Commands of fence-virtctl and fenced-gate to the executor, over SOCK_SEQPACKET. Root only. */

#include "ipc/power-protocol.h"

typedef enum HostVerb {
        HOST_LIST = 1,
        HOST_OFF,
        HOST_UNKNOWN,
        HOST_FORGET,
        /* Enter maintenance. name: the digest of the declaration whose domains are not running, in decimal. The caller holds the
         * lock of gate.h until it has the reply */
        HOST_LEAVE,
        HOST_SETTLED, /* EAGAIN until connected peers have acknowledged our state, or while the gate is opening */
        /* May a held domain start? name: its UUID, a space, and its name. 0: yes, and the text is when the start lock expires
         * (CLOCK_BOOTTIME in decimal, 0 for never). EEXIST: it runs on another host. EAGAIN: undecided. Otherwise: ask again later */
        HOST_START,
        HOST_DESCRIBE, /* the reply has a PeerDescription in place of the text */
        /* Checks the peer's power devices. EAGAIN until the check has ended. Then the text describes each, and EIO says that one does not work */
        HOST_CHECK_POWER,
        HOST_CANCEL_POWER, /* stop switching the peer off or on. EALREADY: this host does neither */
} HostVerb;

typedef enum LeaveFlags {
        LEAVE_SHUTDOWN = 1 << 0,
        LEAVE_EMPTY = 1 << 1, /* no domain at all is running or saved */
} LeaveFlags;

typedef enum CheckPowerFlags {
        CHECK_POWER_BEGIN = 1 << 0, /* begin a new check, and reply 0 at once */
        /* These go with that. All but the last are shifted left by the index of a device. */
        CHECK_POWER_ENABLE = 1 << 1, /* trust a disabled BMC again if it passes */
        CHECK_POWER_TESTED =
                1 << 3, /* it has passed the real test, which also enables an outlet, and voids a refusal */
        CHECK_POWER_REFUSED = 1 << 5, /* it has refused the power-off of the real test */
        CHECK_POWER_MISWIRED = 1 << 7, /* the host has kept running while the device was off */
        CHECK_POWER_LOG_IN = 1 << 9, /* also ask a device that has just refused the login */
} CheckPowerFlags;

typedef struct HostCommand {
        uint32_t verb, flags;
        char name[256];
} HostCommand;

typedef struct HostReply {
        uint32_t error; /* errno, or 0 */
        char text[16380]; /* for the operator */
} HostReply;

typedef struct PeerDescription {
        PowerJob job; /* for its first device */
        uint64_t boot; /* 0 unless it is connected */
        uint64_t send_usec; /* the first TURN_SEND_PARTS of a turn */
        uint32_t node;
} PeerDescription;

static_assert(sizeof(HostCommand) == 264, "see IPC_VERSION");
static_assert(sizeof(HostReply) == 16384, "see IPC_VERSION");

/* Retries until the timeout while the executor is not listening or replies EAGAIN. Negative errno: no reply. */
int host_command(const HostCommand *command, unsigned timeout_sec, HostReply *ret);
