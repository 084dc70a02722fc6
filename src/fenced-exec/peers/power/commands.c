/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The commands behind "fence-virtctl host NAME power" and "power-off". */

#include "basic/log.h"
#include "peers/power/private.h"

#include <inttypes.h>

/* Outlasts the pause between two calls of an operator's command. */
#define ATTEND_USEC (3 * USEC_PER_SEC)
/* From the last moment for the operator's command until the power has gone. */
#define EFFECT_USEC (15 * USEC_PER_SEC)

int peer_power_describe(const Peer *p, FILE *f) {
        const HostState *h = peer_state(p);
        PeerDescription description = { peer_power_job(p, POWER_JOB_CHECK), h->synced ? h->record.boot : 0,
                peer_turn_length(p) * TURN_SEND_PARTS / TURN_PARTS, h->record.node,
                peer_has_borrowed_uuid(p) };

        if (host_is_in_maintenance(h))
                description.maintenance_boot = h->record.boot;
        FOR_EACH_PEER_DEVICE(device, p) {
                const PowerDevice *state = device_state(device);

                /* A doubt disables the device only with its next reply. */
                if (power_device_is_trusted(state, state->verified) &&
                        !power_device_is_doubted(h, state->key))
                        description.trusted[device->index] = state->verified;
        }
        COPY_STRING(description.job.system_uuid, peer_unique_uuid(p));
        (void) fwrite(&description, sizeof(description), 1, f);
        return 0;
}

static int list_devices(const Peer *p, FILE *f) {
        DeviceHealth devices[POWER_DEVICES_MAX];
        size_t n = peer_device_health(p, devices);
        const char *name = peer_state(p)->name;
        int error = 0;

        if (n == 0)
                (void) fprintf(f, "This host has no power device for %s.", name);
        for (const DeviceHealth *device = devices; device < devices + n; device++) {
                (void) fprintf(f, "%s%s ", device > devices ? "\n" : "", device->agent);
                if (device->state != DEVICE_STATE_WORKING) {
                        (void) fprintf(f, "does not work: %s.", device->problem);
                        error = EIO;
                } else if (device->obstacle[0])
                        (void) fprintf(f, "reads the power of %s, but %s.", name, device->obstacle);
                else if (device->may_power_off)
                        (void) fprintf(f, "works, and may power off %s.%s", name,
                                device->is_tested ? "" : " That is untested.");
                else
                        (void) fprintf(f, "works, and only reads the power of %s.", name);
        }
        return error;
}

int peer_power_note(Peer *p, const DeviceNote *note, FILE *f) {
        HostState *h = peer_state(p);
        PowerDevice *device = power_find_device(h, note->key);
        bool is_doubted = power_device_is_doubted(h, note->key);

        switch (note->event) {
        case DEVICE_EVENT_SET_UP:
                if (is_doubted) {
                        (void) fprintf(f,
                                "This device may switch another machine, or %s may have a second supply. It must pass the real test: add --test-by-power-off",
                                h->name);
                        return EPERM;
                }
                if (device)
                        power_enable_device(device);
                peer_accept_uuid(p);
                return 0;
        case DEVICE_EVENT_TEST_BEGUN:
                power_doubt_device(h, note->key);
                return is_doubted ? EALREADY : 0;
        case DEVICE_EVENT_TEST_VOID:
                power_end_doubt(h, note->key);
                return 0;
        case DEVICE_EVENT_REFUSED:
                if (device)
                        device->has_refused = true;
                return 0;
        case DEVICE_EVENT_TEST_PASSED:
                power_end_doubt(h, note->key);
                if (device)
                        device->has_refused = false;
                peer_accept_uuid(p);
                return 0;
        default:
                (void) fputs("Unknown event of a power device.", f);
                return EINVAL;
        }
}

static void begin_check(Peer *p) {
        if (!p->hosts->power->is_configured)
                hosts_power_configure(p->hosts);
        peer_restart_checks(p);
}

int peer_power_check(Peer *p, CheckPowerFlags flags, FILE *f) {
        HostState *h = peer_state(p);

        if (flags & CHECK_POWER_LOG_IN)
                power_end_pauses(h);
        if (!h->connected) {
                (void) fprintf(f, "The power devices of %s can be checked only while it is up.", h->name);
                peer_power_print_wanted(p, f);
                return ENOTCONN;
        }
        if (flags & CHECK_POWER_BEGIN) {
                begin_check(p);
                return 0;
        }
        FOR_EACH_PEER_DEVICE(device, p)
                if (p->hosts->power->is_configured && device->check_usec == 0) {
                        (void) fprintf(f, "The check of the power devices of %s has not ended.", h->name);
                        return EAGAIN;
                }
        return list_devices(p, f);
}

int peer_power_cancel(Peer *p, FILE *f) {
        HostState *h = peer_state(p);

        switch (h->power.wanted) {
        case WANT_NOTHING:
                (void) fprintf(f, "This host is not switching the power of %s.", h->name);
                return EALREADY;
        case WANT_ON:
                (void) fprintf(f, "This host will not switch %s on again.", h->name);
                break;
        case WANT_OFF:
        case WANT_OFF_WITHDRAWN:
                (void) fprintf(f,
                        "This host no longer powers %s off, and will not switch it on. A request that needs that host off begins another power-off.",
                        h->name);
                break;
        }
        log_notice("An operator has cancelled the switching of %s.", h->name);
        power_cancel(h);
        return 0;
}

void peer_power_attend(Peer *p) {
        uint64_t end_usec = now_boottime() + ATTEND_USEC;

        if (p->control->operator_usec < end_usec)
                p->control->operator_usec = end_usec;
}

static bool is_sending_command(const Peer *p) {
        FOR_EACH_PEER_DEVICE(device, p)
                if (device->step == DEVICE_POWERING_OFF || device->step == DEVICE_POWERING_ON)
                        return true;
        return false;
}

/* The peer may be powering this host off, by itself or for another operator. Without a common clock, the operator is not kept waiting: the
 * hosts have been apart for hours, or have not met since a boot. */
static bool takes_turns(const Peer *p, uint64_t now_usec) {
        const HostState *h = peer_state(p);

        return !host_is_in_maintenance(h) && h->power.turn_usec == p->declaration.declaration.turn_usec &&
               power_knows_turns(&p->hosts->states, h, h->power.turn_usec, now_usec);
}

int peer_power_take_turn(Peer *p, SwitchFlags flags, FILE *f) {
        HostState *h = peer_state(p);
        uint64_t now_usec = now_boottime(), send_by_usec = 0;

        peer_power_attend(p);
        if (is_sending_command(p)) {
                (void) fprintf(f, "This host is still sending a command to a power device of %s. Try again.",
                        h->name);
                return EAGAIN;
        }
        if (takes_turns(p, now_usec) &&
                !power_take_turn(&p->hosts->states, h, h->power.turn_usec, now_usec, &send_by_usec)) {
                (void) fputs("The turn of this host has not come. Try again.", f);
                return EAGAIN;
        }
        if (send_by_usec == 0 || flags & SWITCH_IS_SLOW)
                send_by_usec = now_usec + OPERATOR_SEND_USEC;
        power_cancel(h);
        power_end_pauses(h); /* the operator's command has just logged in */
        p->control->operator_usec = send_by_usec + EFFECT_USEC;
        (void) fprintf(f, "%" PRIu64, send_by_usec);
        return 0;
}

void peer_power_print_wanted(const Peer *p, FILE *f) {
        const HostState *h = peer_state(p);
        const char *error = p->control->switch_error;

        if (h->power.wanted != WANT_OFF && h->power.wanted != WANT_ON)
                return;
        (void) fprintf(f, "\nThis host is switching %s %s, and tries until its power device confirms that.",
                h->name, h->power.wanted == WANT_ON ? "on again" : "off");
        if (error[0])
                (void) fprintf(f, " The last attempt failed: %s.", error);
        (void) fprintf(f, " To stop that, run: fence-virtctl host %s power --cancel", h->name);
}
