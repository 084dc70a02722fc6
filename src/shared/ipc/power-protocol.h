/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol of fenced-power, over SOCK_SEQPACKET. A connection carries one job for one power device of one host, and one reply. The
 * service reports what the device and the host's kernel answer; the caller decides what follows from that. Times are CLOCK_BOOTTIME. */

#include "audit/fence-request.h"
#include "ipc/ipc.h"

enum { POWER_DEVICES_MAX = 2, POWER_NAME_SIZE = 64, POWER_ADDRESSES_MAX = 8, POWER_MESSAGE_SIZE = 512 };

/* A job replies within this time, whatever the device does. */
#define POWER_READ_USEC (40 * USEC_PER_SEC)
#define POWER_OFF_USEC  (90 * USEC_PER_SEC)
/* After POWER_JOB_OFF, the host is switched on again after this time at the latest. */
#define POWER_STAY_OFF_USEC (60 * USEC_PER_SEC)

typedef enum PowerJobKind {
        /* Verifies the device's identity, reads its status, and probes the host for at least two seconds unless it answers. */
        POWER_JOB_READ = 1,
        /* Verifies the identity again, and runs the agent's "off", unless the digest differs, the probe is answered, send_by_usec has passed or
         * the caller has disconnected. Kills the agent at send_by_usec, then reads as above until the power is off, or for 30 s.
         *
         * If it was this job that cut the power, it waits after its reply for IPC_POWER_ON, or for POWER_STAY_OFF_USEC even if the caller
         * disconnects, and switches the host on. It writes the audit records. */
        POWER_JOB_OFF = 2,
        /* The operator's real test. As POWER_JOB_OFF, but for a host that answers the probe. It switches the host on as soon as the caller
         * disconnects, and sends a second reply after that attempt.
         *
         * It needs a candidate: root may attach to any job a memfd whose text replaces power.conf. */
        POWER_JOB_TEST = 3,
} PowerJobKind;

typedef struct PowerJob {
        uint32_t kind; /* PowerJobKind */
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

typedef enum DevicePower {
        DEVICE_UNKNOWN = 0, /* also whenever the identity was not verified */
        DEVICE_ON,
        DEVICE_OFF,
} DevicePower;

typedef enum ProbeResult {
        PROBE_FAILED = 0, /* this host could not send it */
        PROBE_ANSWERED, /* accepted or refused, at any address */
        PROBE_SILENT, /* at every address */
} ProbeResult;

typedef enum PowerOffResult {
        POWER_OFF_UNKNOWN = 0, /* the command may have reached the device */
        POWER_OFF_NOT_BEGUN,
        POWER_OFF_STILL_ON, /* the device never ceased to report "on" */
        POWER_OFF_FOUND_OFF,
        POWER_OFF_DONE, /* the job now waits to switch the host on */
} PowerOffResult;

typedef struct PowerReply {
        /* Identifies the device and the probe: a hash of the agent, the options that are not secret, the system UUID, and the probed addresses.
         * 0: there is no such device */
        uint64_t digest;
        uint32_t n_devices; /* that power.conf lists for the host */
        uint32_t may_power_off;
        uint32_t power; /* DevicePower */
        uint32_t probe; /* ProbeResult */
        uint32_t off; /* PowerOffResult */
        uint32_t status_msec; /* how long the agent's "status" took */
        char agent[POWER_NAME_SIZE];
        /* Why the power is unknown, else why the probe was not answered, with the remedy; no secrets and no final period */
        char message[POWER_MESSAGE_SIZE];
} PowerReply;
