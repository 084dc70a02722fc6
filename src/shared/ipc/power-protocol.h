/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol of fenced-power, over SOCK_SEQPACKET. A connection carries one job for one power device of one host, and one reply. The
 * service reports what the device and the host's kernel answer; the caller decides what follows from that. Times are CLOCK_BOOTTIME. */

#include "audit/fence-request.h"
#include "basic/hash.h"
#include "ipc/ipc.h"

enum { POWER_DEVICES_MAX = 2, POWER_NAME_SIZE = 64, POWER_ADDRESSES_MAX = 8, POWER_MESSAGE_SIZE = 512 };

/* Follows any advice to type a system UUID. */
#define SYSTEM_UUID_WARNING \
        "With a wrong UUID, another machine is powered off, and running guests count as fenced. Verify it with --test-by-power-off"

/* A job replies within this time, whatever the device does. The second is for the jobs that send a command. */
#define POWER_READ_USEC   (40 * USEC_PER_SEC)
#define POWER_SWITCH_USEC (90 * USEC_PER_SEC)
/* A host that was powered off stays off for this long at most, so that its peers can read that. */
#define POWER_STAY_OFF_USEC (60 * USEC_PER_SEC)

/* In fifths of a turn: a power-off is ordered in the first, its command is sent by the third, and the rest is for the power to go. */
enum { TURN_PARTS = 5, TURN_BEGIN_PARTS = 1, TURN_SEND_PARTS = 3 };
/* From the start of a turn until fenced-power runs. */
#define POWER_START_USEC (500 * USEC_PER_MSEC)

/* The shortest turn in which a device can power a host off. The arguments are those of PowerReply. */
static inline uint64_t power_shortest_turn(uint32_t command_msec, uint32_t delay_msec) {
        uint64_t to_send = (POWER_START_USEC + command_msec * USEC_PER_MSEC) * TURN_PARTS / TURN_SEND_PARTS,
                 to_act = delay_msec * USEC_PER_MSEC * TURN_PARTS / (TURN_PARTS - TURN_SEND_PARTS);

        return to_send > to_act ? to_send : to_act;
}

typedef enum PowerJobKind : uint32_t {
        /* The operator's real test. As POWER_JOB_OFF, but for a host that answers the probe, and it measures the device. After its reply,
         * it waits for IPC_POWER_ON, the end of the connection or POWER_STAY_OFF_USEC. It then switches the host on, and replies again.
         *
         * It needs a candidate: root may attach to any job a memfd whose text replaces power.conf. */
        POWER_JOB_TEST = 1,
        /* As POWER_JOB_READ, for a host that is up. Unless it has a candidate, it stores what the later jobs need: see learned.h. */
        POWER_JOB_CHECK,
        /* Verifies the device's identity, reads its status, and probes the host for at least two seconds unless its kernel answers. */
        POWER_JOB_READ,
        /* Verifies the identity again, and sends "off", unless the digest differs, anything answers the probe, or the caller has
         * disconnected. It repeats the command while the device is busy, but sends nothing after send_by_usec. Then it reads until the power
         * is off, for a few seconds. It writes the audit records. */
        POWER_JOB_OFF,
        /* Verifies the identity, and sends "on" unless the device reports that already. The second kind records no failure. */
        POWER_JOB_ON,
        POWER_JOB_ON_AGAIN,
        /* Only shows that the service starts: its reply is empty. */
        POWER_JOB_TRIAL,
        /* For root only. Each is one half of POWER_JOB_TEST with the saved device, and needs no MayPowerOff=yes. */
        POWER_JOB_OPERATOR_OFF,
        POWER_JOB_OPERATOR_ON,
        _POWER_JOB_MAX,
} PowerJobKind;

typedef struct PowerJob {
        PowerJobKind kind;
        uint32_t device; /* index among the host's devices, in the order of power.conf */
        char host[POWER_NAME_SIZE]; /* its node name */
        char system_uuid
                [40]; /* as the host has declared it, in lower case; "" if it has none that identifies it */
        char addresses[POWER_ADDRESSES_MAX]
                      [POWER_NAME_SIZE]; /* probed unless power.conf names another; "" for none */

        /* POWER_JOB_OFF */
        uint64_t digest, send_by_usec;
        FenceRequest
                request; /* the cause, with the name and UUID of its target. A reading has only its trace */
} PowerJob;

typedef enum DevicePower : uint32_t {
        DEVICE_UNKNOWN = 0, /* also whenever the identity was not verified */
        DEVICE_ON,
        DEVICE_OFF,
} DevicePower;

/* Why the power is unknown. */
typedef enum DeviceFailure : uint32_t {
        DEVICE_FAILURE_NOT_ASKED = 0, /* this host could not ask the device */
        DEVICE_FAILURE_NONE,
        DEVICE_FAILURE_SILENT,
        DEVICE_FAILURE_BUSY,
        DEVICE_FAILURE_BAD_REPLY,
        DEVICE_FAILURE_LOGIN, /* the device has refused the user name or password */
        DEVICE_FAILURE_LOGIN_OR_SILENT, /* its agent does not say which */
        DEVICE_FAILURE_IDENTITY, /* it is not known to belong to the host */
        _DEVICE_FAILURE_MAX,
} DeviceFailure;

typedef enum ProbeResult : uint32_t {
        PROBE_FAILED = 0, /* this host could not send it */
        PROBE_ANSWERED, /* by the kernel: a TCP connection was accepted or refused, at any address */
        PROBE_SILENT, /* at every address */
        PROBE_ECHOED, /* only ARP, neighbor discovery or ICMP echo was answered, which a network card or a proxy can do as well */
        _PROBE_MAX,
} ProbeResult;

/* Of this host's physical ports that lead to the other. */
typedef enum Carrier : uint32_t { CARRIER_UNKNOWN = 0, CARRIER_ANY, CARRIER_NONE, _CARRIER_MAX } Carrier;

typedef enum PowerOffResult : uint32_t {
        POWER_OFF_UNCONFIRMED = 0, /* the command may have reached the device, and may still take effect */
        POWER_OFF_NOT_SENT = 1,
        POWER_OFF_REFUSED = 2, /* the account may not switch the power, or the device cannot */
        POWER_OFF_FOUND_OFF = 3,
        POWER_OFF_DONE = 4,
        _POWER_OFF_MAX,
} PowerOffResult;

/* A device in power.conf. Both are 0 for none. */
typedef struct ListedDevice {
        uint64_t digest; /* as in PowerReply */
        uint64_t key; /* identifies it among those of its host, whatever its place and options */
} ListedDevice;

/* The devices of a host have different agents. The key is stored, so it must not change. */
static inline uint64_t power_agent_key(const char *agent) {
        return hash64_add(HASH64_INIT, agent);
}

typedef struct PowerReply {
        /* Identifies the device and the probe: a hash of the agent, the options that are not secret, the system UUID, and the probed addresses.
         * 0: there is no such device */
        uint64_t digest;
        uint32_t n_devices; /* that power.conf lists for the host */
        uint32_t may_power_off;
        DevicePower power;
        ProbeResult probe;
        PowerOffResult off;
        uint32_t
                command_msec; /* how long it takes to send "off": estimated by a reading, and measured by POWER_JOB_TEST */
        char agent[POWER_NAME_SIZE];
        /* Why the power is unknown, else why the probe was not answered, with the remedy; no secrets and no final period */
        char message[POWER_MESSAGE_SIZE];

        DeviceFailure failure;
        Carrier carrier;
        uint32_t carrier_changes; /* of those ports, since this host has booted */
        uint32_t
                delay_msec; /* from the command to the loss of power, in the last real test; 0 without one */
        uint32_t is_outlet; /* the device feeds the host, rather than being a part of it */
        uint32_t is_tested;
        uint32_t has_uuid; /* the device has shown the host's system UUID */
        uint32_t
                is_unprepared; /* POWER_JOB_CHECK: the device works now, but may not once the host is lost. The message says why */
        ListedDevice listed
                [POWER_DEVICES_MAX]; /* all of the host, unless the digest is 0 and the failure DEVICE_FAILURE_NOT_ASKED */
} PowerReply;
