/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks a peer's devices while it is up, and keeps the result for the log and the health model. */

#include "basic/log.h"
#include "basic/names.h"
#include "peers/power/private.h"

/* Between checks of a device that works, and of one that does not. */
#define CHECK_USEC        (3600 * USEC_PER_SEC)
#define FAILED_CHECK_USEC (60 * USEC_PER_SEC)
/* Instead, times the number of failures in a row, so that a warning does not outlast a short fault. */
#define REPEATED_CHECK_USEC (10 * USEC_PER_SEC)
/* Instead, if its agent does not say whether the login was refused. */
#define DOUBTFUL_LOGIN_CHECK_USEC (600 * USEC_PER_SEC)

static bool is_disabled(const PeerDevice *device) {
        return device->reply.digest != 0 && device_state(device)->disabled == device->reply.digest;
}

static bool has_passed_check(const PeerDevice *device) {
        const PowerReply *reply = &device->reply;

        return reply->power == DEVICE_ON && reply->probe == PROBE_ANSWERED && !reply->is_unprepared;
}

/* A reading shows that a BMC works again, but not that a device without a UUID feeds this host. */
void device_doubt_if_disabled(const PeerDevice *device) {
        const PowerReply *reply = &device->reply;
        bool lacks_uuid = reply->is_outlet || (reply->power != DEVICE_UNKNOWN && !reply->has_uuid);

        if (is_disabled(device) && lacks_uuid)
                power_doubt_device(peer_state(device->peer), device_state(device)->key);
}

static void describe_problem(const PeerDevice *device, char *text, size_t size) {
        const Peer *p = device->peer;
        const char *name = peer_state(p)->name;

        if (peer_has_borrowed_uuid(p))
                (void) snprintf(text, size, BORROWED_UUID_FORMAT, name);
        else if (is_disabled(device) && power_device_is_doubted(peer_state(p), device_state(device)->key))
                (void) snprintf(text, size,
                        "it has not passed its last real test, or has said \"off\" while %s was up, and is not used. It may switch another machine, or "
                        "the host may have a second supply. Check its address, name all outlets in plug=, and repeat the command "
                        "\"fence-virtctl host %s power\" with --test-by-power-off",
                        name, name);
        else if (is_disabled(device))
                (void) snprintf(text, size,
                        "it said \"off\" while %s was up, and is not used. Repair it, and repeat the command \"fence-virtctl host %s power\" with its agent and options",
                        name, name);
        else if (device->has_reply && !peer_system_uuid(p)[0])
                (void) snprintf(text, size,
                        "%s has declared no system UUID of its own. Write its BMC's UUID to " CONFDIR
                        "/system-uuid there and run: systemctl reload fence-virt-exec. " SYSTEM_UUID_WARNING,
                        name);
        else if (!has_passed_check(device))
                (void) snprintf(text, size, "%s", device_error(device));
}

/* Sets and logs the result of a check. */
static void judge_device(PeerDevice *device) {
        const char *name = peer_state(device->peer)->name;
        char problem[sizeof(device->check.problem)] = "";

        if (device->has_reply) {
                device->check.exists = device->reply.digest != 0;
                device->check.reply = device->reply;
        } else if (!device->check.exists && (device->index == 0 || device_state(device)->verified != 0)) {
                device->check.exists = true;
                COPY_STRING(device->check.reply.agent, "fenced-power");
        }
        if (device->check.exists)
                describe_problem(device, problem, sizeof(problem));
        device->check.is_done = true;
        device->check.state = is_disabled(device)        ? DEVICE_STATE_DISABLED
                              : has_passed_check(device) ? DEVICE_STATE_WORKING
                                                         : DEVICE_STATE_FAILING;
        if (problem[0] && !streq(problem, device->check.problem))
                log_warning("Warning: the power device %s of %s does not work: %s.",
                        device->check.reply.agent, name, problem);
        else if (!problem[0] && device->check.problem[0] && device->check.exists)
                log_notice("The power device %s of %s works again.", device->check.reply.agent, name);
        memcpy(device->check.problem, problem, sizeof(problem));
}

static uint64_t time_to_next_check(PeerDevice *device) {
        if (device->reply.failure == DEVICE_FAILURE_LOGIN_OR_SILENT)
                return DOUBTFUL_LOGIN_CHECK_USEC;
        bool works =
                device->has_reply && (!device->check.exists || device->check.state == DEVICE_STATE_WORKING);
        device->n_failed_checks = works ? 0 : device->n_failed_checks + 1;
        if (works)
                return CHECK_USEC;
        /* Three unanswered probes in a row end the trust in the device. */
        uint64_t usec = device->reply.probe == PROBE_ANSWERED ? device->n_failed_checks * REPEATED_CHECK_USEC
                                                              : UINT64_MAX;
        return usec < FAILED_CHECK_USEC ? usec : FAILED_CHECK_USEC;
}

static void finish_check(PeerDevice *device, uint64_t now_usec) {
        Peer *p = device->peer;

        if (device->has_reply)
                power_verify(&p->hosts->states, peer_state(p), device->index, &device->reading);
        device_doubt_if_disabled(device);
        device->step = DEVICE_IDLE;
        judge_device(device);
        device->check_usec = now_usec + time_to_next_check(device);
}

static void await_pong(PeerDevice *device) {
        device->step = DEVICE_AWAITS_PONG;
}

void peer_restart_checks(Peer *p) {
        FOR_EACH_PEER_DEVICE(device, p) {
                if (device->step == DEVICE_CHECKING || device->step == DEVICE_AWAITS_PONG)
                        device_cancel_job(device);
                device->check_usec = 0;
        }
        hosts_changed(p->hosts);
}

static bool has_declared(const HostState *h) {
        return h->synced && !h->copy_is_outdated && (h->record.digest == 0 || host_has_current_copy(h));
}

static bool peer_was_up_for_check(const PeerDevice *device) {
        return peer_state(device->peer)->power.view_asked_usec > device->reading.ended_usec;
}

static void update_check(PeerDevice *device, uint64_t now_usec) {
        uint64_t paused_usec = device_state(device)->paused_usec;

        if (device->step == DEVICE_AWAITS_PONG && peer_was_up_for_check(device))
                finish_check(device, now_usec);
        if (device->step != DEVICE_IDLE && device->step != DEVICE_READING)
                return;
        if (device->check_usec < paused_usec && now_usec < paused_usec) {
                /* The pause may have begun with a reading of the lost host. */
                if (device->check_usec == 0 && device->reply.power == DEVICE_UNKNOWN)
                        judge_device(device);
                device->check_usec = paused_usec;
        }
        if (now_usec < device->check_usec)
                power_wake_at(device->peer->hosts, device->check_usec);
        else
                device_start_job(
                        device, DEVICE_CHECKING, peer_power_job(device->peer, POWER_JOB_CHECK), await_pong);
}

void peer_update_checks(Peer *p, uint64_t now_usec) {
        if (!has_declared(peer_state(p)))
                return;
        if (!streq(p->control->checked_uuid, peer_system_uuid(p))) {
                COPY_STRING(p->control->checked_uuid, peer_system_uuid(p));
                peer_restart_checks(p);
        }
        FOR_EACH_PEER_DEVICE(device, p)
                update_check(device, now_usec);
}

/* The results */

/* The reply that describes its settings. While the peer is lost, there are no checks, but the settings can change. */
static const PowerReply *known_reply(const PeerDevice *device) {
        bool has_reading = !peer_state(device->peer)->connected && device->reply.digest != 0;

        return has_reading || !device->check.exists ? &device->reply : &device->check.reply;
}

/* Its new settings cannot be verified until the peer returns. */
static bool was_edited_during_loss(const PeerDevice *device) {
        uint64_t verified = device_state(device)->verified, digest = device->reply.digest;

        return !peer_state(device->peer)->connected && verified != 0 && digest != 0 && digest != verified &&
               !peer_has_borrowed_uuid(device->peer);
}

/* There are no checks while the peer is lost, so a reading replaces the last one. */
static bool was_read_during_loss(const PeerDevice *device) {
        return !peer_state(device->peer)->connected && device->reply.digest != 0 &&
               device_state(device)->reading.ticket.began_usec > device->peer->control->up_usec;
}

static bool has_recovered(const PeerDevice *device) {
        return was_read_during_loss(device) && device->reply.power != DEVICE_UNKNOWN;
}

/* Before the first check, that is what an earlier executor has found. */
bool device_is_usable(const PeerDevice *device) {
        const PowerDevice *state = device_state(device);

        if (!power_device_is_trusted(state, state->verified) || was_edited_during_loss(device) ||
                peer_has_borrowed_uuid(device->peer))
                return false;
        if (has_recovered(device))
                return true;
        return device->check.is_done ? device->check.exists && device->check.state == DEVICE_STATE_WORKING
                                     : device->peer->hosts->power->is_configured;
}

/* The "off" of an outlet counts only after the BMC has been asked. */
static bool is_held_by_bmc(const PeerDevice *outlet) {
        FOR_EACH_PEER_DEVICE(bmc, outlet->peer) {
                const PowerDevice *state = device_state(bmc);

                if (outlet->check.reply.is_outlet && !bmc->check.reply.is_outlet && bmc->check.is_done &&
                        bmc->check.exists && power_device_is_trusted(state, state->verified) &&
                        bmc->check.reply.failure == DEVICE_FAILURE_NOT_ASKED)
                        return true;
        }
        return false;
}

const char *device_obstacle(const PeerDevice *device) {
        if (is_held_by_bmc(device))
                return "the off of its outlet counts only after its BMC was asked, which is not possible; repair or remove the BMC";
        if (!known_reply(device)->may_power_off)
                return "";
        if (device_state(device)->has_refused)
                return "its power device has refused the last power-off; let the account switch the power, and test the device";
        if (!peer_turn_suffices(device->peer, known_reply(device)))
                return "its power device is too slow for TurnSec=; setting it up again names the value that it needs";
        return "";
}

const char *peer_why_devices_only_read(const Peer *p) {
        const char *why = NULL;

        FOR_EACH_PEER_DEVICE(device, p) {
                if (!device_is_usable(device))
                        continue;
                if (known_reply(device)->may_power_off)
                        return NULL;
                why = "its power device lacks MayPowerOff=yes on this host";
        }
        return why;
}

/* As in its last check, or as it has since the peer was lost. */
ExpectedReading device_expected_reading(const PeerDevice *device) {
        const Peer *p = device->peer;
        const PowerReply *reply = known_reply(device);
        bool is_read = !peer_backend(p)->off && !peer_state(p)->connected && reply == &device->reply &&
                       device_state(device)->reading.ticket.began_usec > p->control->up_usec;
        ExpectedReading expected = { .digest = device_state(device)->verified,
                .may_power_off = reply->may_power_off && !device_obstacle(device)[0],
                .is_outlet = reply->is_outlet,
                .failure = DEVICE_FAILURE_NONE,
                .probe = is_read ? (ProbeResult) reply->probe : PROBE_SILENT };

        if ((is_read || !device_is_usable(device)) && reply->failure != DEVICE_FAILURE_NONE)
                expected.failure = (DeviceFailure) reply->failure;
        else if (!device_is_usable(device))
                expected.failure = DEVICE_FAILURE_BAD_REPLY;
        return expected;
}

size_t peer_device_health(const Peer *p, DeviceHealth ret[static POWER_DEVICES_MAX]) {
        size_t n = 0;

        FOR_EACH_PEER_DEVICE(device, p) {
                bool is_checked = device->check.is_done && device->check.exists,
                     was_edited = was_edited_during_loss(device);
                const PowerReply *reply = known_reply(device);

                if (!reply->agent[0] || (!is_checked && !was_edited && !device_is_usable(device)))
                        continue;
                bool has_powered_off =
                        p->tested_digest != 0 && p->tested_digest == device_state(device)->verified;
                DeviceHealth *health = &ret[n++];
                *health = (DeviceHealth){ .agent = reply->agent,
                        .state = is_checked ? device->check.state : DEVICE_STATE_UNCHECKED,
                        .may_power_off = reply->may_power_off,
                        .is_tested =
                                (reply->is_tested || has_powered_off) && !device_state(device)->has_refused,
                        .needs_test = power_device_is_doubted(peer_state(p), device_state(device)->key),
                        .problem = is_checked ? device->check.problem : "",
                        .obstacle = device_obstacle(device) };
                if (was_edited) {
                        health->state = DEVICE_STATE_FAILING;
                        health->problem =
                                "its options or probe have changed, and can be verified only while the host is up. To use it now, undo that change in power.conf";
                } else if (has_recovered(device) && device_is_usable(device)) {
                        health->state = DEVICE_STATE_WORKING;
                        health->problem = "";
                } else if (reply->failure == DEVICE_FAILURE_LOGIN && !health->problem[0]) {
                        health->state = DEVICE_STATE_FAILING;
                        health->problem = reply->message;
                }
        }
        return n;
}
