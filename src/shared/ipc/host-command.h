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
         * lock of gate.h until it has the reply. The text of a success is a warning, or empty */
        HOST_LEAVE,
        HOST_SETTLED, /* EAGAIN until connected peers have acknowledged our state, or while the gate is opening */
        /* May a held domain start? name: its UUID, a space, and its name. flags: the age of its record in milliseconds. 0: yes, and the
         * text is when the start lock expires (CLOCK_BOOTTIME in decimal, 0 for never). EEXIST: another host runs it, or has started it in that
         * time. EAGAIN: undecided. Otherwise: ask again later */
        HOST_START,
        HOST_DESCRIBE, /* the reply has a PeerDescription in place of the text */
        /* Checks the peer's power devices. EAGAIN until the check has ended. Then the text describes each, and EIO says that one does not work */
        HOST_CHECK_POWER,
        HOST_CANCEL_POWER, /* stop switching the peer off or on. EALREADY: this host does neither */
        HOST_NOTE_DEVICE, /* see DeviceNote */
        HOST_PAUSE, /* the pause of POWER_PAUSE_NAME has changed. operand: its end, in decimal */
        HOST_COUNT_SERVING, /* the text is the number of peers that this host has left in service by its last maintenance, in decimal */
        HOST_EXPECT_LEAVE, /* `user` is about to stop corosync, or with "", has done so */
        /* The steps of "host NAME power-off", with SwitchFlags. The text of the first is what the operator should know before answering */
        HOST_MAY_SWITCH_OFF,
        HOST_TAKE_TURN, /* EAGAIN until this host's turn. The text is the job's send_by_usec, in decimal */
        HOST_AWAIT_EVIDENCE, /* EAGAIN until the peer counts as down. ENODATA: no device can show that */
        HOST_MAY_SWITCH_ON,
} HostVerb;

typedef enum SwitchFlags {
        SWITCH_FORCE = 1 << 0, /* although the peer may be in service */
        SWITCH_IS_SLOW = 1 << 1, /* the device cannot get its command within a turn */
        SWITCH_PEER_ANSWERS = 1 << 2, /* the probe */
} SwitchFlags;

typedef enum LeaveFlags {
        LEAVE_SHUTDOWN = 1 << 0,
} LeaveFlags;

typedef enum CheckPowerFlags {
        CHECK_POWER_BEGIN = 1 << 0, /* begin a new check, and reply 0 at once */
        CHECK_POWER_LOG_IN = 1 << 9, /* also ask a device that has just refused the login */
} CheckPowerFlags;

/* What the operator has done with a power device. The next check shows the effect. */
typedef enum DeviceEvent : uint64_t {
        DEVICE_EVENT_SET_UP = 1, /* trust it again if it passes the check. EPERM: it needs the real test */
        /* It needs the real test from now on, so that it is not trusted if nobody sees the result. EALREADY: it did before */
        DEVICE_EVENT_TEST_BEGUN,
        DEVICE_EVENT_TEST_VOID, /* undoes that: the test has switched nothing */
        DEVICE_EVENT_TEST_PASSED,
        DEVICE_EVENT_REFUSED, /* it has not executed the power-off of the test */
} DeviceEvent;

typedef struct DeviceNote {
        uint64_t key; /* see ListedDevice */
        DeviceEvent event;
} DeviceNote;

typedef struct HostCommand {
        uint32_t verb, flags;
        union {
                char name[256];
                struct {
                        char host[POWER_NAME_SIZE]; /* the name, which is short for this verb */
                        DeviceNote note;
                };
                /* HOST_OFF, HOST_UNKNOWN, HOST_FORGET, HOST_PAUSE, HOST_EXPECT_LEAVE and HOST_TAKE_TURN */
                struct {
                        char operand[192];
                        char user[64]; /* who has given the command */
                };
        };
} HostCommand;

/* In ROOT_ACCEPTED_DIR: until when this host powers no other one off (CLOCK_REALTIME in microseconds, in decimal), or 0. */
#define POWER_PAUSE_NAME     "power-pause"
#define POWER_PAUSE_MAX_USEC (24 * 3600 * USEC_PER_SEC)

/* For an operator's power-off, until its command is sent, unless a turn limits that. */
#define OPERATOR_SEND_USEC (45 * USEC_PER_SEC)

typedef struct HostReply {
        uint32_t error; /* errno, or 0 */
        char text[16380]; /* for the operator */
} HostReply;

typedef struct PeerDescription {
        PowerJob job; /* for its first device */
        uint64_t boot; /* 0 unless it is connected */
        uint64_t send_usec; /* the first TURN_SEND_PARTS of a turn */
        uint32_t node;
        uint32_t
                has_borrowed_uuid; /* another machine has declared it first. Setting up a device accepts it */
        uint64_t
                maintenance_boot; /* the boot in which it has entered maintenance; 0 unless it is in maintenance */
        uint64_t trusted[POWER_DEVICES_MAX]; /* the digests of the devices that count, or 0 */
} PeerDescription;

/* Takes the peer's name. With the longest one, it still fits POWER_MESSAGE_SIZE. */
#define BORROWED_UUID_FORMAT                                                                                    \
        "The host is a new machine or installation with the system UUID of an earlier one. On other hardware, " \
        "write its own BMC's UUID (for a PDU, any new one) to " CONFDIR                                         \
        "/system-uuid there, and reload fence-virt-exec. On the same, "                                         \
        "run here: fence-virtctl host %s power --remove. Then set its devices up again. " SYSTEM_UUID_WARNING

static_assert(sizeof(HostCommand) == 264, "see IPC_VERSION");
static_assert(sizeof(HostReply) == 16384, "see IPC_VERSION");

/* Retries until the timeout while the executor is not listening or replies EAGAIN. Negative errno: no reply. */
int host_command(const HostCommand *command, unsigned timeout_sec, HostReply *ret);
