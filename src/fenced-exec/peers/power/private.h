/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shared by the files behind control.h. Times are CLOCK_BOOTTIME. */

#include "peers/power/control.h"
#include "peers/power/forecast.h"

/* A check is CHECKING and then AWAITS_PONG, which proves that the peer was up meanwhile. */
typedef enum DeviceStep {
        DEVICE_IDLE = 0,
        DEVICE_CHECKING,
        DEVICE_AWAITS_PONG,
        DEVICE_READING,
        DEVICE_POWERING_OFF,
        DEVICE_POWERING_ON,
} DeviceStep;

typedef struct DeviceCheck {
        bool is_done; /* otherwise nothing is known */
        bool exists;
        PowerReply reply;
        DeviceState state;
        char problem[POWER_MESSAGE_SIZE];
} DeviceCheck;

typedef struct PeerDevice PeerDevice;
/* The step is DEVICE_IDLE again, and the reply and the reading are set. */
typedef void (*DeviceJobDone)(PeerDevice *device);

/* One of the places for a peer's power devices in power.conf. */
struct PeerDevice {
        Peer *peer;
        size_t index;

        /* jobs.c */
        DeviceStep step;
        DeviceJobDone done;
        sd_event_source *io, *timer;
        bool has_reply; /* otherwise the service has failed, which says nothing about the device */
        PowerReply reply; /* to the last job */
        PowerReading reading;

        /* checks.c */
        uint64_t check_usec; /* when the next check is due; 0 until the current one has ended */
        unsigned n_failed_checks; /* in a row */
        DeviceCheck check; /* the last one */
};

struct PeerControl {
        PeerDevice devices[POWER_DEVICES_MAX];
        char checked_uuid[SYSTEM_UUID_SIZE];
        uint64_t connected_usec, pinged_usec; /* its HELLO; our last PING */
        uint64_t up_usec; /* when it was last connected */
        bool had_method; /* Pacemaker had, at up_usec or since. Its own may still act, so a failed poll must not allow a power-off */

        /* commands.c */
        uint64_t
                operator_usec; /* until then, an operator is powering the peer off, and no request begins a power-off */

        /* loss.c */
        PowerVerdict verdict; /* the latest that has a reason, in this loss */
        char reason[POWER_MESSAGE_SIZE];
        char spent_reason[POWER_MESSAGE_SIZE]; /* the result of peer_verdict_reason() for POWER_SPENT */
        bool was_requested; /* a fence has waited here for this loss */
        uint32_t logged_verdicts; /* 1 << PowerVerdict */
        WantedPower logged_wanted;
        FenceRequest cause; /* of the wanted power; empty after a restart */
        uint64_t send_by_usec; /* of the last power-off */
        char switch_error[POWER_MESSAGE_SIZE]; /* of the last command for the wanted power, or "" */
};

struct HostsPower {
        bool is_configured; /* power.conf exists */
        PowerView view; /* as last sent */
        sd_event_source *timer;
        uint64_t wake_usec;
        uint64_t pause_end_usec; /* 0 unless the power-off is paused */
};

#define FOR_EACH_PEER_DEVICE(device, p)                     \
        for (PeerDevice * (device) = (p)->control->devices; \
                (device) < (p)->control->devices + POWER_DEVICES_MAX; (device)++)

static inline PowerDevice *device_state(const PeerDevice *device) {
        return &peer_state(device->peer)->power.devices[device->index];
}

static inline void power_wake_at(const Hosts *hosts, uint64_t usec) {
        if (usec < hosts->power->wake_usec)
                hosts->power->wake_usec = usec;
}

/* jobs.c */

PowerJob peer_power_job(const Peer *p, PowerJobKind kind);
/* Replaces the device's job. If the new one cannot be sent, `done` is called before this returns. */
void device_start_job(PeerDevice *device, DeviceStep step, PowerJob job, DeviceJobDone done);
void device_cancel_job(PeerDevice *device);
/* The reply still comes, and tells whether the job had begun. */
void device_withdraw_job(const PeerDevice *device);
/* Why its last job has failed. */
const char *device_error(const PeerDevice *device);
/* The same for a device that has worked until its host was lost. */
const char *device_error_in_loss(const PeerDevice *device);
bool peer_turn_suffices(const Peer *p, const PowerReply *reply);

/* checks.c */

void peer_update_checks(Peer *p, uint64_t now_usec);
void peer_restart_checks(Peer *p);
bool device_is_usable(const PeerDevice *device);
/* After a reading that may have disabled it. */
void device_doubt_if_disabled(const PeerDevice *device);
/* See DeviceHealth. */
const char *device_obstacle(const PeerDevice *device);
/* As a clause, if the peer has usable devices and all of them lack MayPowerOff=yes. Otherwise NULL. */
const char *peer_why_devices_only_read(const Peer *p);
ExpectedReading device_expected_reading(const PeerDevice *device);
size_t peer_device_health(const Peer *p, DeviceHealth ret[static POWER_DEVICES_MAX]);

/* loss.c */

/* All but the request. */
PowerConditions peer_power_conditions(const Peer *p);
/* As a clause; NULL if it lasts only a few seconds. */
const char *peer_verdict_reason(const Peer *p, PowerVerdict verdict);
void peer_update_loss(Peer *p, uint64_t now_usec);

/* outlook.c */

/* VIEW_READS and VIEW_SWITCHES, for this host's devices. */
uint32_t peer_own_abilities(const Peer *p);

/* pause.c */

/* Blocks. Returns the stored end of the pause, or 0. */
uint64_t power_pause_load(void);
/* Ends a pause that has expired, and otherwise wakes up for that. */
void hosts_update_pause(Hosts *hosts, uint64_t now_usec);

/* views.c */

void hosts_send_pings(Hosts *hosts);

/* For judging devices. While a change of TurnSec= awaits its acknowledgement, that is the new value. */
static inline uint64_t peer_turn_length(const Peer *p) {
        return peer_state(p)->power.turn_usec ?: p->hosts->dispatcher->rules.settings->turn_usec;
}
