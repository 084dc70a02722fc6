/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tells the operator about the peers' power devices: in the log and in the health model. */

#include "log.h"
#include "names.h"
#include "peers/hosts-private.h"

#include <string.h>

static const PowerDevice *state_of(const PeerDevice *device) {
        return &peer_state(device->peer)->power.devices[device - device->peer->devices];
}

static bool is_disabled(const PowerDevice *state, uint64_t digest) {
        return digest != 0 && state->disabled == digest;
}

static bool passed(const PeerDevice *device) {
        return device->reply.power == DEVICE_ON && device->reply.probe == PROBE_ANSWERED;
}

static void describe_problem(const PeerDevice *device, char *text, size_t size) {
        const Peer *p = device->peer;
        const char *name = peer_state(p)->name;

        if (!device->has_reply)
                (void) snprintf(text, size,
                        "fenced-power gave no result; see journalctl -u 'fence-virt-power@*', and run: systemctl start fence-virt-power.socket");
        else if (is_disabled(state_of(device), device->reply.digest))
                (void) snprintf(text, size,
                        "it said \"off\" while %s was up, and is not used. Repair it, and repeat the command \"fence-virtctl host %s power\" with its agent and options",
                        name, name);
        else if (!peer_system_uuid(p)[0])
                (void) snprintf(text, size,
                        "%s has declared no system UUID of its own. Upgrade fence-virt there, or write its BMC's UUID to " CONFDIR
                        "/system-uuid there and run: systemctl reload fence-virt-exec",
                        name);
        else if (!passed(device))
                (void) snprintf(text, size, "%s", device->reply.message);
}

bool peer_device_judge(PeerDevice *device) {
        bool is_first = device == device->peer->devices;
        char problem[sizeof(device->problem)] = "";

        if (device->has_reply) {
                device->exists = device->reply.digest != 0;
                device->may_power_off = device->reply.may_power_off;
                memcpy(device->agent, device->reply.agent, sizeof(device->agent));
        } else if (!device->exists && (is_first || state_of(device)->verified != 0)) {
                device->exists = true;
                (void) snprintf(device->agent, sizeof(device->agent), "fenced-power");
        }
        if (device->exists)
                describe_problem(device, problem, sizeof(problem));
        device->state = is_disabled(state_of(device), device->reply.digest) ? DEVICE_STATE_DISABLED
                        : passed(device)                                    ? DEVICE_STATE_WORKING
                                                                            : DEVICE_STATE_FAILING;
        if (problem[0] && strcmp(problem, device->problem) != 0)
                log_warning("Warning: the power device %s of %s does not work: %s.", device->agent,
                        peer_state(device->peer)->name, problem);
        else if (!problem[0] && device->problem[0] && device->exists)
                log_notice("The power device %s of %s works again.", device->agent,
                        peer_state(device->peer)->name);
        memcpy(device->problem, problem, sizeof(problem));
        return device->has_reply && (!device->exists || device->state == DEVICE_STATE_WORKING);
}

/* Before the first check, that is what an earlier executor has found. */
static bool is_usable(const PeerDevice *device) {
        const PowerDevice *state = state_of(device);

        if (device->is_checked)
                return device->exists && device->state == DEVICE_STATE_WORKING;
        return device->peer->all->power.is_configured && power_device_is_trusted(state, state->verified);
}

uint32_t peer_own_abilities(const Peer *p) {
        bool may_switch = !p->devices_checked && p->turn_usec == p->declaration.declaration.turn_usec;
        uint32_t flags = 0;

        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (is_usable(device))
                        flags |= VIEW_READS | (device->may_power_off && may_switch ? VIEW_SWITCHES : 0);
        return flags;
}

size_t peer_device_health(const Peer *p, DeviceHealth ret[static POWER_DEVICES_MAX]) {
        size_t n = 0;

        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (device->is_checked && device->exists)
                        ret[n++] = (DeviceHealth){ device->agent, device->state, device->may_power_off,
                                device->problem };
                else if (is_usable(device))
                        ret[n++] = (DeviceHealth){ device->reply.agent, DEVICE_STATE_UNCHECKED,
                                device->reply.may_power_off, "" };
        return n;
}

/* NULL while an "off" is on its way to become evidence. */
static const char *why_no_device(const Peer *p) {
        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (state_of(device)->found_off)
                        return NULL;
        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (is_usable(device) && device->reply.power == DEVICE_UNKNOWN && device->reply.message[0])
                        return device->reply.message;
        return "no power device that may cut its power has reported it on";
}

/* Each reason is logged once during a loss, and only if it can last. */
void peer_log_verdict(Peer *p, PowerVerdict verdict) {
        static const char *const reasons[POWER_GO + 1] = {
                [POWER_LEFT_TO_PACEMAKER] = "Pacemaker fences the hosts",
                [POWER_GATE_CLOSED] = "the start gate of this host is closed",
                [POWER_TRANSPORT_DOWN] = "this host is not connected to corosync or the broker",
                [POWER_CANNOT_LAST] = "this host lacks a majority, or cannot rely on that host's start gate",
                [POWER_SPENT] = "that was tried in the last ten minutes, or since it was last connected",
                [POWER_PROBE_NOT_SILENT] = "its kernel answers, or this host cannot send the probe",
                [POWER_TURNS_UNKNOWN] =
                        "the two hosts differ in TurnSec=, or have not compared their clocks lately",
                [POWER_LEFT_TO_WITNESS] = "another host does that, or has done it",
        };
        bool has_read =
                p->devices[0].reading.ticket.began_usec > p->up_usec && p->devices[0].step == DEVICE_IDLE;
        const char *reason = verdict == POWER_NO_DEVICE && has_read ? why_no_device(p) : reasons[verdict];

        if (verdict == POWER_NOT_LOST)
                p->logged.verdicts = 0;
        if (!reason || p->logged.verdicts & 1U << verdict || !(peer_own_abilities(p) & VIEW_READS))
                return;
        p->logged.verdicts |= 1U << verdict;
        log_notice(
                "Not powering %s off: %s. %s", peer_state(p)->name, reason, host_backend(p->host)->remedy);
}
